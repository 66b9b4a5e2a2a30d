import AgentCommands
import Domain
import Ports
import Testing

struct LeaseWatchTests {
    /// A status a letter: `o`pen, `l`ifting under a lease, `c`losing, `f`enced, `d`eposed, or `n`ever heard of a plan. A capital follows
    /// an unplanned closing. The states are `-` for pending, `h`eld, `k`ill, or `s`top gracefully.
    @Test(arguments: [
        ("clo", "--h"), ("co", "-h"), ("cf", "-k"), ("oCFLO", "hkk-h"), ("ocfd", "hsss"), ("oD", "hk"),
        ("oFOf", "hkhs"), ("nflo", "---h"), ("nfoF", "--hk"), ("nd", "-k"),
    ])
    func workersStopOnlyOnceALeaseHasEnded(statuses: String, expected: String) {
        let watch = LeaseWatch()
        var closings = 0
        let states = statuses.map { letter -> String in
            if letter.isUppercase { closings = 1 }
            let kind = letter.lowercased()
            var status = LeaseHolderStatus(
                application: "shop",
                epoch: kind == "n" ? 0 : 1,
                isFenced: kind != "o",
                leaseEnd: "ol".contains(kind) ? Instant(sinceBoot: .seconds(9)) : nil,
                activeUntil: nil,
                margin: 0
            )
            (status.isOpen, status.isDeposed, status.unplannedClosings) = (kind == "o", kind == "d", closings)
            status.fencedSince = "fdn".contains(kind) ? 1 : nil
            return switch watch.state(of: status) {
            case .pending: "-"
            case .held: "h"
            case .ended(let end): end.isPlanned ? "s" : "k"
            }
        }
        #expect(states.joined() == expected)
    }
}
