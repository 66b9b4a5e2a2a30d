import Domain

/// What the loss of each active region would cost, as this controller has seen it.
struct LossWatch: Sendable {
    /// The last hours.
    fileprivate(set) var hours = ExposureWatch()
    /// Since when the loss of an application's active region has cost more than the plan allows.
    fileprivate var exposedSince: [ApplicationID: Instant] = [:]
    /// Where it would cost clearly less than the plan allows.
    fileprivate(set) var clearlyWithinObjective: Set<ApplicationID> = []

    mutating func stopLeading() { (exposedSince, clearlyWithinObjective) = ([:], []) }
}

// The possible data loss of an active region is recorded. If it exceeds the objective, people are paged while the region still lives.
extension ControllerTurn {
    /// Every controller measures, so that any new leader can report a whole hour.
    mutating func watchExposure() {
        guard now.instant >= machine.lossWatch.hours.dueAt, !machine.isBlind(at: now.instant) else { return }
        let measured = machine.cluster.applications.values.filter(\.plan.measuresLoss)
        let sights = measured.filter(machine.isWell).map { state in
            ExposureWatch.Sight(
                application: state.plan.application,
                loss: machine.losses(of: state, at: now.instant).compactMap { $0.loss?.loss }.min(),
                limit: state.plan.objectives.rpo
            )
        }
        machine.lossWatch.hours.add(sights, at: now)
        guard machine.isLeader else { return }
        if !measured.isEmpty { recordExposure() }
        pageAboutExposure()
    }

    /// Hours that an earlier leader could not record are recorded by the next one.
    private mutating func recordExposure() {
        for hour in machine.lossWatch.hours.ended where hour.start > machine.cluster.exposedHour {
            record(machine.cluster.event(of: hour))
        }
    }

    // MARK: Pages

    private mutating func pageAboutExposure() {
        let paged = machine.cluster.pagedExposures
        for (application, state) in machine.cluster.applications {
            reviewExposure(of: application, state, isPaged: paged.contains(application))
        }
    }

    private mutating func reviewExposure(of application: ApplicationID, _ state: ApplicationState, isPaged: Bool) {
        guard let limit = state.plan.objectives.rpo, state.plan.measuresLoss else {
            machine.lossWatch.exposedSince[application] = nil
            if isPaged {
                settle(.exposure(application), "the plan no longer sets an objective, or no check measures the loss")
            }
            return
        }
        guard machine.isWell(state) else {
            machine.lossWatch.exposedSince[application] = nil
            return
        }
        let losses = machine.losses(of: state, at: now.instant)
        let best = losses.compactMap(\.loss).min { $0.loss < $1.loss }
        let least = best?.loss
        let isCovered = least.map { $0 <= limit * 4 / 5 } ?? false
        if isCovered {
            machine.lossWatch.clearlyWithinObjective.insert(application)
        } else {
            machine.lossWatch.clearlyWithinObjective.remove(application)
        }
        guard least.map({ $0 > limit }) ?? true else {
            machine.lossWatch.exposedSince[application] = nil
            // One that goes up and down about the objective is one trouble, and so are backups that come too seldom.
            guard isPaged, let least, isCovered,
                best?.origin != .backup || !machine.hasFailingBackups(application, at: now.instant)
            else { return }
            let reason = "it would cost \(least.text) of writes now; the objective is \(limit.text)"
            return settle(.exposure(application), reason)
        }
        if isPaged { return noteDivergences(of: state) }
        let since = machine.lossWatch.exposedSince[application] ?? now.instant
        machine.lossWatch.exposedSince[application] = since
        let patience = least == nil ? Self.unknownPatience : Self.exposurePatience
        guard now.instant - since >= patience else { return }
        let cost = least.map { "would cost \($0.text) of writes now" } ?? "would cost an unknown amount of writes"
        raise(
            .exposure(application),
            "\(application): the loss of \(state.assignment.region) \(cost); the objective is \(limit.text)",
            details: losses.map {
                "\($0.region): \($0.loss?.summary ?? "unknown, because some checks that measure it do not report")"
            } + machine.divergences(of: state, at: now.instant).map(\.note)
                + ["a failover would be held; holdfast objectives shows the possible loss"]
        )
    }

    /// A region that was replaced may come back when people have been paged already.
    private mutating func noteDivergences(of state: ApplicationState) {
        guard let incident = machine.cluster.openIncident(about: .exposure(state.plan.application)) else { return }
        for divergence in machine.divergences(of: state, at: now.instant)
        where !machine.cluster.hasTold(divergence.advice, about: incident.subject) {
            record(.incident(.noted(id: incident.id, text: divergence.note, by: nil)))
        }
    }

    private static var exposurePatience: Duration { .seconds(15) }
    /// A new leader, or an agent that has just started, has the numbers by then.
    private static var unknownPatience: Duration { .seconds(60) }
}

extension ControllerMachine {
    /// Whether its exposure means anything: the trouble of a region is reported separately, and standbys fall behind in it.
    func isWell(_ state: ApplicationState) -> Bool {
        standingVerdict(on: state.assignment.region, of: state.plan.application) == .healthy
            && !cluster.isBeingRecovered(state.plan.application)
    }
}

extension ClusterState {
    /// The applications of which people know it already.
    fileprivate var pagedExposures: Set<ApplicationID> {
        Set(openIncidents.compactMap { if case .exposure(let application) = $0.subject { application } else { nil } })
    }
}
