import Domain
import OperatorAPI

/// What the loss of a region would cost, and has cost.
extension Samples {
    /// One that keeps what it promises, one that does not, and one of which little is known.
    static let objectives = [
        ObjectivesView(
            application: "printapp",
            active: "us-east-1",
            objectives: Objectives(rto: .seconds(3600), rpo: .seconds(900), maxTolerableDowntime: .seconds(4 * 3600)),
            isLossMeasured: true,
            targets: [
                .init(
                    region: "us-west-2",
                    loss: LossEstimate(loss: .milliseconds(1900), gapBytes: 4096, sampleAge: .milliseconds(700))
                )
            ],
            recovery: recovery(isMeasured: true, longest: .seconds(754), waitsForPeople: false)
        ),
        ObjectivesView(
            application: "ledger",
            active: "us-west-2",
            objectives: Objectives(rto: .seconds(300), rpo: .seconds(60)),
            isLossMeasured: true,
            targets: [
                .init(
                    region: "us-east-1",
                    loss: LossEstimate(loss: .seconds(400), gapBytes: nil, sampleAge: .seconds(390))
                ),
                .init(region: "eu-north-1", loss: nil),
            ],
            recovery: recovery(isMeasured: false, longest: .seconds(620), waitsForPeople: true),
            divergences: [divergence]
        ),
        ObjectivesView(
            application: "blog",
            active: "us-east-1",
            objectives: Objectives(),
            isLossMeasured: false,
            targets: [.init(region: "us-west-2", loss: nil)],
            recovery: nil
        ),
    ]

    private static func recovery(isMeasured: Bool, longest: Duration, waitsForPeople: Bool) -> RecoveryView {
        RecoveryView(
            expected: .milliseconds(isMeasured ? 21_300 : 320_000),
            detection: .milliseconds(10_500),
            steps: [
                .init(step: "promote", takes: .milliseconds(5800), isMeasured: true),
                .init(step: "dns", takes: isMeasured ? .zero : .seconds(300), isMeasured: isMeasured),
            ],
            cached: .seconds(5),
            longest: longest,
            waitsForPeople: waitsForPeople
        )
    }

    private static let divergence = DivergenceView(
        region: "us-east-1",
        agent: "east-1",
        database: "main",
        end: "0/3021E88",
        activeEnd: "0/5A00148",
        timeline: 1,
        activeTimeline: 2,
        fork: "0/301CD00",
        loneBytes: 20_872
    )

    /// A standby that could not keep up yesterday, a gauge that was silent, and a leader that began in the morning.
    static let objectivesHistory = ObjectivesHistoryView(
        application: "printapp",
        objectives: Objectives(rto: .seconds(3600), rpo: .seconds(900)),
        days: [
            day("2026-11-23", "kkkkkkkk", worst: .seconds(2), watched: .seconds(8 * 3600 + 900)),
            day(
                "2026-11-22",
                "kkkkkkkkkkeekkkkkkkkkkkk",
                worst: .seconds(1320),
                exceeded: .seconds(720),
                watched: .seconds(24 * 3600)
            ),
            day(
                "2026-11-21",
                "         kkkuuukkkkkkkkk",
                worst: .seconds(270),
                unknown: .seconds(8100),
                watched: .seconds(15 * 3600 - 1200)
            ),
        ],
        recoveries: [
            .init(
                execution: "printapp-8",
                kind: .manual,
                source: "us-west-2",
                target: "us-east-1",
                began: Samples.now + .seconds(-3600),
                took: .seconds(12)
            ),
            .init(
                execution: "printapp-7",
                kind: .automatic,
                source: "us-east-1",
                target: "us-west-2",
                began: Samples.now + .seconds(-90_000),
                took: .seconds(4000),
                atLeast: .seconds(4000)
            ),
            .init(
                execution: "printapp-6",
                kind: .automatic,
                source: "us-east-1",
                target: "us-east-1",
                began: Samples.now + .seconds(-180_000),
                took: .seconds(35)
            ),
        ]
    )

    private static func day(
        _ date: String,
        _ hours: String,
        worst: Duration,
        exceeded: Duration = .zero,
        unknown: Duration = .zero,
        watched: Duration
    ) -> ExposureDay {
        let signs: [Character: ExposureDay.Hour] = ["k": .kept, "e": .exceeded, "u": .unknown]
        let known = hours.map { signs[$0] ?? .unwatched }
        return ExposureDay(
            start: Timestamp("\(date)T00:00:00.000Z") ?? now,
            hours: known + Array(repeating: .unwatched, count: 24 - known.count),
            worst: worst,
            exceeded: exceeded,
            unknown: unknown,
            watched: watched
        )
    }
}
