import Domain
import Ports
import Testing

@testable import PostgresDriver

struct RestartPolicyTests {
    /// A sample a second: `c`rashed, `u`nreadable, `s`tarting, `r`unning, shut `d`own, `n`o primary, or an `a`nswer.
    static let outages: [(samples: String, restarts: Int, fault: ServerFault?)] = [
        ("ca", 1, nil), ("cccc", 3, .lost), ("cuuu", 3, .lost), ("uuuu", 0, nil), ("nnnn", 0, nil),
        ("dddd", 0, .stopped), ("ducccc", 0, .stopped), ("dsac", 1, .recovering),
        ("ccccscs", 3, .lost), ("ccccssssss", 3, .recovering), ("cacacac", 3, .lost),
        ("c" + String(repeating: "s", count: 900), 1, .recovering),
        ("c" + String(repeating: "s", count: 900) + "c", 1, .lost),
        (String(repeating: "c", count: 40), 4, .lost),
        ("cacac" + String(repeating: "a", count: 600) + "c", 4, .recovering),
    ]

    @Test func failOpenFenceWithoutALeasePermitsNoRestart() {
        let now = Instant(sinceBoot: .seconds(10))
        let allowed = [nil, now - .seconds(1), now + .seconds(1)].map { (end: Instant?) in
            LeaseHolderStatus(
                application: "app",
                epoch: 1,
                isFenced: false,
                leaseEnd: end,
                activeUntil: .never,
                margin: 0
            ).mayRestartServers(at: now)
        }
        #expect(allowed == [false, false, true])
    }

    @Test(arguments: outages) func onlyCrashesAreRestartedAndOnlyFailedRestartsAreALoss(
        samples: String,
        restarts: Int,
        fault: ServerFault?
    ) {
        let conditions: [Character: LocalServer.Condition] = [
            "c": .crashed, "u": .unreadable, "s": .starting, "r": .running, "d": .stopped, "n": .notPrimary,
        ]
        var (policy, count) = (RestartPolicy(), 0)
        for (second, sample) in samples.enumerated() {
            let now = Instant(sinceBoot: .seconds(second))
            if let condition = conditions[sample] {
                count += policy.handle(condition, mayRestart: true, at: now) ? 1 : 0
            } else {
                _ = policy.noteAnswer(at: now)
            }
        }
        #expect(count == restarts)
        #expect(policy.fault == fault)
    }
}
