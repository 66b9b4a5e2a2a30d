import Domain
import Ports

/// Keeps wrong tokens from costing the controllers much: each has to be shown to one of them.
///
/// It delays and never refuses. Behind a proxy all callers have one address, so programs with removed tokens would lock out
/// every good token that this server has not seen yet.
actor TokenThrottle {
    private let time: any TimeSource
    private var mistakes: [(peer: String, digest: String, at: Instant)] = []
    /// The digests of those that were right last time, the newest last.
    private var right: [String] = []
    /// When the next delayed request has its turn.
    private var nextTurn = Instant.boot

    init(time: any TimeSource) { self.time = time }

    /// How long the request has to wait before a controller is asked.
    func delay(for token: Token, from peer: String) -> Duration {
        let now = time.now.instant
        mistakes.removeAll { now - $0.at >= .seconds(60) }
        // One that is sent again and again, as after its end, is no guess.
        let (digest, guessed) = (token.digest, Set(mistakes.filter { $0.peer == peer }.map(\.digest)))
        guard guessed.count >= Self.mostMistakes, !right.contains(digest) else { return .zero }
        nextTurn = min(max(nextTurn, now) + Self.spacing, now + Self.longestDelay)
        return nextTurn - now
    }

    /// - Parameters:
    ///   - status: of the answer.
    ///   - token: what was shown.
    ///   - peer: who has shown it.
    func note(_ status: Int, for token: Token, from peer: String) {
        guard status < 500 else { return }
        let digest = token.digest
        right.removeAll { $0 == digest }
        if status == 401 {
            mistakes = mistakes.suffix(Self.mostKept) + [(peer, digest, time.now.instant)]
        } else {
            right = right.suffix(Self.mostKept) + [digest]
        }
    }

    /// In a minute, from one address.
    private static let mostMistakes = 10
    private static let mostKept = 1000
    private static let spacing = Duration.milliseconds(250)
    /// With the time that controllers have for an answer, it is less than the web server waits.
    private static let longestDelay = Duration.seconds(4)
}
