import Domain

/// What exists only on a server that another one has replaced. Only a person may have it replaced.
enum LoneWrites: Hashable {
    case none
    /// The transactions that were committed here after the fork.
    case known(LoneCommits, after: LogPosition)
    /// It cannot be told, for this reason.
    case unknown(String)

    /// What a person answers who has read how much it is: the number makes sure that no more has come since. `nil` where
    /// nothing needs to be answered.
    var answer: String? {
        switch self {
        case .none: nil
        case .known(let commits, _): commits.count == 0 ? nil : "\(commits.count)"
        case .unknown: "unknown"
        }
    }

    /// One sentence for people.
    var summary: String {
        switch self {
        case .none: return "nothing exists only here"
        case .known(let commits, let fork):
            guard commits.count > 0 else { return "nothing was committed here after the source left at \(fork)" }
            let bytes = commits.position.map { ", in \(fork.gap(to: $0)) bytes of log after \(fork)" } ?? ""
            return Self.summary(of: commits) + bytes
        case .unknown(let reason): return "it is not known what exists only here: \(reason)"
        }
    }
}

extension LoneWrites {
    /// How many they are, and from when.
    static func summary(of commits: LoneCommits) -> String {
        let (first, last) = (commits.first ?? "?", commits.last ?? "?")
        return commits.count == 1
            ? "1 transaction exists only here, committed at \(last)"
            : "\(commits.count) transactions exist only here, committed from \(first) to \(last)"
    }
}

/// Why a rejoin has not begun: it would replace what exists only on this server, and nobody has said that it may.
package struct RejoinRefusal: Hashable, Sendable {
    /// One line for people.
    package let reason: String
    /// What `--keep` has to say so that it goes on.
    package let answer: String
}
