import Domain

// The exposure that the journal records.
extension ClusterState {
    mutating func apply(_ event: ExposureEvent) {
        switch event {
        case .hourEnded(let start, let exposures):
            // With a clock that was set back an hour would come twice.
            guard start > exposedHour else { return }
            exposedHour = start
            let told = Dictionary(exposures.map { ($0.application, $0) }) { first, _ in first }
            for application in applications.keys where applications[application]?.plan.measuresLoss ?? false {
                let exposure = told[application] ?? .quiet(application)
                applications[application]?.exposure.note(exposure, inHourFrom: start)
            }
        }
    }

    /// The record of an hour that is over.
    func event(of hour: ExposureWatch.Hour) -> JournalEvent {
        let exposures = applications.compactMap { application, state -> HourlyExposure? in
            guard state.plan.measuresLoss else { return nil }
            let seen = hour.exposures[application] ?? HourlyExposure(application: application)
            return state.exposure.notable(seen, inHourFrom: hour.start)
        }
        return .exposure(.hourEnded(start: hour.start, exposures: exposures))
    }
}

extension Plan {
    /// Whether anything measures what the loss of a region would cost.
    var measuresLoss: Bool { !gauges(of: .replicationLag).isEmpty }
}
