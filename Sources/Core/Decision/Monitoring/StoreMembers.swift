import Domain

/// The etcd members as all controllers see them together. A member works if any controller finds that it does.
struct StoreMembers: Sendable {
    struct Member: Sendable {
        var probed: StoreMember
        /// `nil` if unknown.
        var region: RegionID?
        /// It is named after a controller, as those of `holdfast init` are.
        var isBundled: Bool
        /// The online controllers that cannot use it although it works.
        var unreachedBy: [ControllerID]

        var id: String { probed.id }
        var works: Bool { probed.state.isInQuorum }
        var title: String { "\(probed.name)\(region.map { " in \($0)" } ?? "")" }
    }

    /// By name; empty where the store has no members, or they were not probed yet.
    let all: [Member]
    /// The (from, to) pairs of members whose connection is reported missing.
    fileprivate let missingLinks: Set<[String]>

    var majority: Int { all.count / 2 + 1 }
    var hasQuorum: Bool { all.count(where: \.works) >= majority }

    /// Either side can open the connection, so both have to miss it.
    func areConnected(_ one: Member, _ other: Member) -> Bool {
        !missingLinks.isSuperset(of: [[one.id, other.id], [other.id, one.id]])
    }

    /// The working members that are not known to be in the region.
    func survivors(ofLosing region: RegionID) -> [Member] { all.filter { $0.works && $0.region != region } }

    /// How many members could elect a leader together if the region were lost.
    ///
    /// Where regions are unknown, the worst is assumed that the guide allows: that the region holds a minority of the members.
    func quorumLeft(afterLosing region: RegionID) -> Int {
        let survivors = survivors(ofLosing: region)
        let connected = survivors.map { candidate in survivors.count { areConnected(candidate, $0) } }.max() ?? 0
        let minorityLeft = max(0, all.count - majority - all.count { $0.region == region })
        return min(connected, survivors.count - min(minorityLeft, survivors.count { $0.region == nil }))
    }

    // MARK: Faults

    /// One thing that an operator has to repair.
    struct Fault: Hashable, Sendable {
        /// What is wrong. The text stays the same while the fault lasts.
        var summary: String
        var detail: String?
        var remedy: Remedy
        var node: NodeID = .of(.store)
        var region: RegionID?
        /// No member takes writes, or soon none will.
        var stopsWrites = false

        var fact: IncidentFact { .storeFault(summary) }
        var displayText: String { "\(summary)\(detail.map { " (\($0))" } ?? ""): \(remedy.text)" }
    }

    var faults: [Fault] { all.compactMap(fault) + brokenLinks }

    func fault(of member: Member) -> Fault? {
        func fault(_ what: String, _ fix: String, run command: String? = nil, stopsWrites: Bool = false) -> Fault {
            let summary = "etcd member \(member.title) \(what)"
            return Fault(
                summary: summary,
                detail: member.probed.detail,
                remedy: command.map { .run($0, explanation: fix) } ?? .manual(fix),
                node: .of(.etcdMember, member.probed.name),
                region: member.region,
                stopsWrites: stopsWrites
            )
        }

        let shrink = "run etcdctl compact and etcdctl defrag"
        return switch member.probed.state {
        case .healthy: nil
        case .unreachable where member.isBundled:
            fault(
                "does not answer",
                "on the host of \(member.probed.name) (if etcd runs, check its log and the firewall)",
                run: "systemctl start holdfast-etcd"
            )
        case .unreachable:
            fault("does not answer", "on its host, start etcd; if it runs, check its log and the firewall")
        // Without a quorum no member knows a leader: the fault is that of the others.
        case .partitioned where all.contains { !$0.works && $0.probed.state != .partitioned } && !hasQuorum: nil
        case .partitioned:
            fault("is cut off from its peers", "open etcd's peer port between their hosts, and check its log")
        case .refusing: fault("refuses the controllers", "run holdfast-controller --check on a controller's host")
        case .unlisted:
            fault(
                "is missing from etcd.endpoints",
                "add \(member.probed.url) in each controller.yaml, and restart the controllers in turn"
            )
        case .almostFull: fault("is almost full", "\(shrink), or raise its --quota-backend-bytes", stopsWrites: true)
        case .alarm where member.probed.detail == "NOSPACE":
            fault("has raised an alarm", "\(shrink), then etcdctl alarm disarm", stopsWrites: true)
        case .alarm:
            fault(
                "has raised an alarm",
                "replace the member that etcdctl alarm list names, then run etcdctl alarm disarm",
                stopsWrites: true
            )
        }
    }

    var brokenLinks: [Fault] {
        let working = all.filter(\.works)
        return working.enumerated().flatMap { index, one in
            working[(index + 1)...].filter { !areConnected(one, $0) }.map { other in
                Fault(
                    summary: "etcd members \(one.title) and \(other.title) are not connected",
                    remedy: .manual("open etcd's peer port between their hosts; if it is open, restart one of them")
                )
            }
        }
    }
}

extension Monitoring {
    /// Without the store only this controller's own probes are fresh.
    func storeMembers(at now: Moment) -> StoreMembers {
        let others = isStoreSilent(at: now) ? [] : snapshot.publications.keys.filter { $0 != settings.id }.sorted()
        let probes = ([(settings.id, health.probe?.members)] + others.map { ($0, health(of: $0)?.storeMembers) })
            .compactMap { controller, members in
                members?.isEmpty == false ? (controller: controller, members: members ?? []) : nil
            }
        let members = (probes.first?.members ?? []).map { listed in
            let seen = probes.compactMap { probe in
                probe.members.first { $0.id == listed.id }.map { (controller: probe.controller, member: $0) }
            }
            let best =
                StoreMember.State.allCases.firstNonNil { state in seen.first { $0.member.state == state } }?.member
                ?? listed
            return StoreMembers.Member(
                probed: best,
                region: region(of: best),
                isBundled: snapshot.places[ControllerID(best.name)] != nil,
                unreachedBy: best.state.isInQuorum
                    ? seen.filter { !$0.member.state.isInQuorum }.map(\.controller).sorted() : []
            )
        }
        let links = probes.flatMap(\.members).flatMap { member in member.disconnectedPeers.map { [member.id, $0] } }
        return StoreMembers(all: members, missingLinks: Set(links))
    }

    /// etcd knows no regions. A member is where the controller is whose name it has, or whose host it shares, or that asks it first.
    private func region(of member: StoreMember) -> RegionID? {
        if let namesake = snapshot.places[ControllerID(member.name)] { return namesake.region }
        let host = WebAddress(member.url)?.host
        let relations: [(ControllerID, ControllerPlace) -> Bool] = [
            { _, place in host != nil && place.address.flatMap { HostAndPort($0) }?.host == host },
            { controller, _ in health.preferredMembers[controller] == member.id },
        ]
        let found = relations.map { isRelated in
            Set(snapshot.places.filter { isRelated($0.key, $0.value) }.map(\.value.region))
        }
        return found.first { $0.count == 1 }?.first
    }
}
