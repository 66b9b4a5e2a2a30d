import Domain

/// The etcd members beside the controllers under the present faults. Elections take no time.
struct EtcdMembers {
    let world: World
    let faults: [NodeFault]

    static let alarm: String = "NOSPACE"

    /// What the controller finds when it asks each member.
    func probe(from controller: ControllerHost) -> StoreProbe {
        var members: [StoreMember] = world.controllers.map { host in
            let answers: Bool = runs(host) && world.network.canTalk(controller.site, host.site)
            let lost: [ControllerHost] = world.controllers.filter {
                serves(host, to: controller) && serves($0, to: controller) && !areConnected(host, $0)
            }
            return StoreMember(
                id: host.id.rawValue,
                name: host.id.rawValue,
                url: "https://\(host.id).example.com:2379",
                state: serves(host, to: controller) ? .healthy : answers ? .partitioned : .unreachable,
                disconnectedPeers: lost.map(\.id.rawValue),
                isPreferred: host === controller
            )
        }
        if faults.contains(.storeFull), let index = members.firstIndex(where: \.state.isInQuorum) {
            (members[index].state, members[index].detail) = (.alarm, Self.alarm)
        }
        return StoreProbe(members: members)
    }

    /// Whether the controller reaches a member that is part of a quorum.
    func serve(_ controller: ControllerHost) -> Bool { world.controllers.contains { serves($0, to: controller) } }

    private func serves(_ member: ControllerHost, to controller: ControllerHost) -> Bool {
        world.network.canTalk(controller.site, member.site)
            && world.controllers.count { areConnected(member, $0) } > world.controllers.count / 2
    }

    private func runs(_ member: ControllerHost) -> Bool {
        world.services.hasPower(member.region) && !faults.contains(.memberStopped(member.id))
    }

    private func areConnected(_ one: ControllerHost, _ other: ControllerHost) -> Bool {
        let isBlocked: Bool =
            faults.contains(.peerPortClosed) && Set(world.controllers.prefix(2).map(\.id)) == [one.id, other.id]
        return runs(one) && runs(other) && world.network.canTalk(one.site, other.site) && !isBlocked
    }
}
