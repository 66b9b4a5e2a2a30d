import Domain
import Testing

@Suite struct MetricsTests {
    @Test func samplesOfOneNameStandTogetherAndLabelsStayText() {
        var metrics = Metrics()
        metrics.gauge("room", "Left.", ["disk": "/a \"b\"\\\n"], 0.5)
        metrics.gauge("unknown", "Missing.", is: nil)
        metrics.counter("moves_total", "Moves.", [:], 2)
        metrics.gauge("room", "Left.", ["disk": "/"], 1)
        let text = #"""
            # HELP holdfast_room Left.
            # TYPE holdfast_room gauge
            holdfast_room{disk="/a \"b\"\\\n"} 0.5
            holdfast_room{disk="/"} 1.0
            # HELP holdfast_moves_total Moves.
            # TYPE holdfast_moves_total counter
            holdfast_moves_total 2.0

            """#
        #expect(metrics.text == text)
    }

    @Test func bucketsOfAHistogramIncludeTheShorterOnes() {
        var (metrics, times) = (Metrics(), Histogram(bounds: [.milliseconds(500), .seconds(1)]))
        for took in [500, 750, 2000] { times.note(.milliseconds(took)) }
        metrics.histogram("took_seconds", "Took.", times)
        let values = metrics.text.split(separator: "\n").dropFirst(2).map {
            $0.trimmingPrefix("holdfast_took_seconds_")
        }
        #expect(
            values == [
                #"bucket{le="0.5"} 1.0"#, #"bucket{le="1.0"} 2.0"#, #"bucket{le="+Inf"} 3.0"#, "sum 3.25", "count 3.0",
            ]
        )
    }
}
