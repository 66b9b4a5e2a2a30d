import Domain
import Ports

/// Keeps wrong tokens from costing the controllers much: each has to be shown to one of them.
actor Guesses {
    private let time: any TimeSource
    private var mistakes: [(peer: String, digest: String, at: Instant)] = []
    /// The digests of those that were right last time, the newest last. Behind a proxy all callers have one address.
    private var right: [String] = []

    init(time: any TimeSource) { self.time = time }

    func admits(_ token: Token, from peer: String) -> Bool {
        let now = time.now.instant
        mistakes.removeAll { now - $0.at >= .seconds(60) }
        // One that is sent again and again, as after its end, is no guess.
        let (digest, guessed) = (token.digest, Set(mistakes.filter { $0.peer == peer }.map(\.digest)))
        return guessed.count < Self.mostMistakes || right.contains(digest)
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
}
