import Domain

extension [TimedFault] {
    /// With changes of the fencing mode at random times, half of them just around another fault. Restores are left out: after one, S1 rests on the
    /// operator's statement (safety contract, 3.9).
    func withFencingChanges(in setting: Setting, span: Duration) -> [TimedFault] {
        var random = SeededRandom(seed: setting.seed, stream: .faults, of: "fencing")
        let kept: [TimedFault] = filter { timed in
            if case .glassBroken = timed.fault { false } else { !timed.fault.isLossOfControlPlane }
        }
        let kinds: [OperatorActionKind] = [
            .pause, .pause, .resume, .resume, .resume, .setFencing(.lease), .setFencing(.confirmed), .switchover(nil),
            .failover(nil), .stopAndFailOver,
        ]
        let changes: [TimedFault] = (1...random.number(in: 4...16)).map { _ in
            let time: Duration =
                kept.isEmpty || random.chance(0.5)
                ? random.duration(in: .zero...span) : random.pick(kept).at - random.duration(in: .zero...(.seconds(2)))
            return TimedFault(
                at: Swift.max(.zero, time),
                .ordered(random.pick(kinds), random.pick(setting.applications))
            )
        }
        return (kept + changes).sorted { $0.at < $1.at }
    }
}
