import Domain

// The active region is cut off while it may hold a permit that the leader does not wait for (safety contract, 3.9).
extension FaultSchedule {
    /// - Returns: when to do it again.
    func hidePermit(for bug: PlantedBug) -> Duration {
        guard let leader = world.leader, let follower = world.controllers.first(where: { $0.id != leader.id }) else {
            return .seconds(1)
        }
        switch bug {
        case .pausesMuteOutages:
            order(.pause, at: 0)
            after(.seconds(3)) { self.strike(.powerLoss(self.source), for: .seconds(60)) }
            return .seconds(200)
        case .resumeForgetsPermits:
            order(.pause, at: 0)
            isolateSource(at: 3000)
            order(.resume, at: 3500)
        case .permitsAreSentUnstored:
            cutFromStore(leader)
            order(.pause, at: 0)
            isolateSource(at: 1200)
        case .releasedPermitsAreTaken, .anyProcessTakesPermits:
            // The follower does not learn of the end of the pause, and keeps sending the old permit.
            order(.pause, at: 0)
            after(.seconds(3)) { self.cutFromStore(follower) }
            order(.resume, at: 3600)
            isolateSource(at: 5000, exceptFrom: follower.site)
            if bug == .releasedPermitsAreTaken {
                after(.seconds(3)) {
                    self.slow(follower.site, .region(self.source), by: .milliseconds(2500), for: .seconds(4))
                }
            } else {
                after(.seconds(5)) { for host in self.leaseHolders { self.strike(.agentKilled(host.id)) } }
            }
        default: isolateSource(at: 3000)
        }
        return .seconds(55)
    }

    private func order(_ kind: OperatorActionKind, at milliseconds: Int) {
        after(.milliseconds(milliseconds)) { self.strike(.ordered(kind, self.application)) }
    }

    private func cutFromStore(_ controller: ControllerHost) {
        strike(.cut(from: controller.site, to: .store), for: .seconds(28))
        strike(.cut(from: .store, to: controller.site), for: .seconds(28))
    }

    private func isolateSource(at milliseconds: Int, exceptFrom spared: Site? = nil) {
        after(.milliseconds(milliseconds)) {
            let sites: [Site] = self.everywhere.filter { $0 != spared }
            self.cutOutbound(self.source, to: sites, for: .seconds(25))
            self.cutInbound(self.source, from: sites, for: .seconds(25))
        }
    }
}
