import Domain
import Testing

@testable import Decision

struct ReportArrivalsTests {
    @Test(arguments: [10, 64, 65, 128, 150] as [UInt64])
    func onlyTheLast64ArrivalsAreKnown(count: UInt64) {
        var arrivals = ReportArrivals()
        for number in 1...count {
            arrivals.note(
                AgentReport(process: 1, number: ReportNumber(number)),
                at: Instant(sinceBoot: .seconds(number))
            )
        }
        for number in 1...count {
            var lease = LeaseReport(application: "shop", highestEpoch: 1, fencedSince: nil, remaining: nil, margin: 0)
            lease.held = ["c1": ReportNumber(number)]
            let report = AgentReport(process: 1, number: ReportNumber(count + 1), leases: [lease])
            let expected: Duration? = count - number < 64 ? .seconds(number) : nil
            #expect(arrivals.moment(before: report, as: "c1")?.sinceBoot == expected)
        }
    }
}
