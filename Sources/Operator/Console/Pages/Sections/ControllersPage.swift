import Client
import Domain
import OperatorAPI
import Reports

/// Holdfast's own health: controllers, etcd members and notification channels.
struct ControllersPage {
    /// `nil` without a quorum, if the maps have the members: the query would wait for every dead controller in turn.
    private let members: ControllersView?
    private let view: RenderContext

    init(_ cluster: Cluster, _ view: RenderContext) async throws(CommandFailure) {
        let asks: Bool = view.polled.acceptsActions || view.maps.isEmpty
        members = asks ? try await cluster.answerAndFailure(to: .controllers).view : nil
        self.view = view
    }

    var page: Page {
        guard let members else {
            let groups: [(String, SystemMap.Kind)] = [
                ("etcd members", .etcdMember), ("Controllers", .controller), ("Coordination store", .store),
            ]
            let sections: [HTML] = groups.map { title, kind in
                NodeList(view.maps, view) { $0.kind == kind }.section(title)
            }
            return Page(section: "Controllers and etcd", "\(each: sections)\(channels)")
        }
        let faults = NodeList(view.maps, view) {
            [.controller, .etcdMember, .store].contains($0.kind) && $0.state.isFaulty
        }
        let main: HTML = """
            \(faults.section("Problems"))\(controllers(members))\(maybe: members.storeMembers.map(store))\(channels)
            """
        return Page(section: headline(members), main)
    }

    private func headline(_ members: ControllersView) -> String {
        var parts: [String] = [
            "\(members.controllers.count(where: \.isThere)) of \(members.controllers.count) controllers online"
        ]
        if let store = members.storeMembers {
            parts.append("\(store.count(where: \.isHealthy)) of \(store.count) etcd members healthy")
        }
        if view.polled.status?.channelTrouble.isEmpty == false { parts.append("notifications failing") }
        return parts.joined(separator: ", ")
    }

    private func controllers(_ members: ControllersView) -> HTML {
        let rows: [[HTML]] = members.controllers.map { one in
            let place: ControllerPlace? = view.polled.status?.controllers.first { $0.id == one.id }?.place
            let role: String = one.role == .outside ? "no vote" : one.role.rawValue
            return [
                "<b>\(text: one.id)</b>", one.isThere ? "\(Mark.ok.html()) online" : "\(Mark.no.html()) offline",
                "\(text: place?.region.rawValue ?? "unknown")", "\(text: place?.address ?? "unknown")",
                "\(text: role)\(", <b>leader</b>", if: one.id == members.leader)",
            ]
        }
        let since: HTML? = members.leaderSince.map { " since \(view.clockAndAge($0))" }
        let leader: HTML =
            members.leader.map { "Leader: \(text: $0)\(maybe: since), term \(text: members.term)." }
            ?? "There is no leader."
        return """
            <section id="controllers"><h2>Controllers</h2><p>\(leader)</p>\
            \(HTML.table(["Controller", "State", "Region", "Address", "Role"], rows))</section>
            """
    }

    private func store(_ members: [ControllersView.StoreMemberEntry]) -> HTML {
        let rows: [[HTML]] = members.map { one in
            let mark: Mark = one.isHealthy ? .ok : one.state.isInQuorum ? .ask : .no
            let lost: [String] = one.disconnectedFrom + one.unreachedBy.map { "controller \($0)" }
            return [
                "<b>\(text: one.name)</b>",
                "\(mark.html()) \(text: one.state == .almostFull ? "almost full" : one.state.rawValue)",
                "\(text: one.region?.rawValue ?? "unknown")", "\(text: one.url)",
                "\(text: lost.isEmpty ? "–" : lost.joined(separator: ", "))",
            ]
        }
        return """
            <section id="etcd"><h2>etcd members</h2>\(HTML.table(["Member", "State", "Region", "URL", "Cut off from"], rows))\
            \(HTML.list(members.compactMap(\.problem)), if: view.maps.isEmpty)</section>
            """
    }

    private var channels: HTML {
        let list = NodeList(view.maps, view) { $0.kind == .channel }
        // Failed deliveries are known for all applications, also for those without a map in the status.
        let isPartial: Bool = view.maps.count != view.polled.status?.applications.count
        let failures: [String] = isPartial ? view.polled.status?.channelTrouble ?? [] : []
        let none: HTML = isPartial ? "<p>No delivery is failing.</p>" : "<p>No plan has a channel.</p>"
        return """
            <section id="channels"><h2>Notification channels</h2>\(HTML.list(failures.map { "Not delivered on \($0)" }))\
            \(list.html)\(none, if: list.nodes.isEmpty && failures.isEmpty)\
            <p class="soft">To send a test notification: \(HTML.command("holdfast notify test CHANNEL"))</p></section>
            """
    }
}

extension ControllersView.StoreMemberEntry {
    fileprivate var isHealthy: Bool { state == .healthy && disconnectedFrom.isEmpty && problem == nil }
}
