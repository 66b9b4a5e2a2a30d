/// The data-loss gate of everything that discards writes in place: a switch, an undo, and a promotion within a region
/// (safety contract, 3.7).
package struct LossLimit: Hashable, Sendable {
    private let rpo: Duration
    /// The RPO, or more if an operator has accepted that.
    package let allowed: Duration

    package init(rpo: Duration, accepted: Duration?) { (self.rpo, allowed) = (rpo, max(rpo, accepted ?? .zero)) }

    /// `nil` if the writes between these times may be discarded.
    package func denial(ofLosing start: Timestamp, until end: Timestamp) -> Denial? {
        let loss: Duration = end - start
        guard loss > allowed else { return nil }
        let offer: Duration = Self.offer(for: loss)
        let reason: String = """
            would lose \(loss.roundedText) of writes, all since \(start.text); the objective is \(rpo.text) \
            (to accept it: --accept-loss \(offer.text))
            """
        return Denial(.dataLoss, reason, acceptLoss: offer)
    }

    /// Enough time to type the command, but too little to cover an older backup by accident.
    package static func offer(for loss: Duration) -> Duration { (loss + .seconds(6 * 60)).brief }
}

/// How much a standby may lack that replaces a server of its own region. Only its agent can measure that.
package struct PromotionLimit: Hashable, Sendable {
    /// When the old server stopped taking writes.
    package let writesEnded: Timestamp
    package let allowed: Duration
    /// Where the old server's WAL ends; `nil` if no fence has reported that.
    package let sourceEnd: LogPosition?

    package init(writesEnded: Timestamp, allowed: Duration, sourceEnd: LogPosition?) {
        (self.writesEnded, self.allowed, self.sourceEnd) = (writesEnded, allowed, sourceEnd)
    }

    /// `nil` if the controller has set no limit.
    package init?(_ environment: [String: String]) {
        guard let ended = environment["HOLDFAST_WRITES_ENDED"].flatMap({ Timestamp(written: $0) }),
            let allowed = environment["HOLDFAST_MAX_LOSS_MS"].flatMap({ Int64($0) })
        else { return nil }
        let end: LogPosition? = environment["HOLDFAST_SOURCE_END"].flatMap { LogPosition($0) }
        self.init(writesEnded: ended, allowed: .milliseconds(allowed), sourceEnd: end)
    }

    package var hookParameters: [String: String] {
        var parameters: [String: String] = ["writes_ended": writesEnded.description]
        parameters["max_loss_ms"] = String(allowed.wholeMilliseconds)
        parameters["source_end"] = sourceEnd?.description
        return parameters
    }
}
