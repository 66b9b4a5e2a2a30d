import Domain
import Ports

/// Limits the load that invalid tokens put on the controllers, which have to verify each one.
///
/// It delays but never rejects. Behind a proxy all callers share one address, so clients with removed tokens would lock
/// out every valid token that this server has not seen yet.
actor TokenThrottle {
    private let time: any TimeSource
    private var failures: [(peer: String, digest: String, at: Instant)] = []
    /// Digests of the tokens that were valid when last used, newest last.
    private var validDigests: [String] = []
    /// When the next delayed request may proceed.
    private var nextSlot = Instant.boot

    init(time: any TimeSource) { self.time = time }

    /// How long the request has to wait before a controller is asked.
    func delay(for token: Token, from peer: String) -> Duration {
        let now = time.now.instant
        failures.removeAll { now - $0.at >= .seconds(60) }
        // A token that is sent repeatedly, for example after it expired, counts as one guess.
        let (digest, guessed) = (token.digest, Set(failures.filter { $0.peer == peer }.map(\.digest)))
        guard guessed.count >= Self.maxFailures, !validDigests.contains(digest) else { return .zero }
        nextSlot = min(max(nextSlot, now) + Self.spacing, now + Self.maxDelay)
        return nextSlot - now
    }

    /// - Parameters:
    ///   - status: the HTTP status of the response.
    ///   - token: the token that was presented.
    ///   - peer: the client's address.
    func note(_ status: Int, for token: Token, from peer: String) {
        guard status < 500 else { return }
        let digest = token.digest
        validDigests.removeAll { $0 == digest }
        if status == 401 {
            failures = failures.suffix(Self.maxEntries) + [(peer, digest, time.now.instant)]
        } else {
            validDigests = validDigests.suffix(Self.maxEntries) + [digest]
        }
    }

    /// Per minute and client address.
    private static let maxFailures = 10
    private static let maxEntries = 1000
    private static let spacing = Duration.milliseconds(250)
    /// Added to the controllers' timeout, this stays below the web server's timeout.
    private static let maxDelay = Duration.seconds(4)
}
