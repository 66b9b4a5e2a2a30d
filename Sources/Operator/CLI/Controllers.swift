import ArgumentParser
import Client
import Domain
import OperatorAPI

/// `holdfast controllers`.
struct ControllersCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "controllers",
        abstract: "Shows the leader and the voting members; adds, removes and replaces controllers.",
        discussion: """
            Without a subcommand it lists the controllers.
            """,
        subcommands: [
            ControllersListCommand.self, ControllersAddCommand.self, ControllersRemoveCommand.self,
            ControllersReplaceCommand.self, ControllersCancelCommand.self,
        ],
        defaultSubcommand: ControllersListCommand.self
    )
}

/// `holdfast controllers list`, and `holdfast controllers` alone.
private struct ControllersListCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Shows the leader, the voting members, their votes on pending failovers, and any membership change.",
        discussion: """
            It ends with exit code 4 if there is no leader.
            """
    )

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let (view, failure) = try await connection.cluster(in: environment).answerAndFailure(to: .controllers)
        try output.show(view, in: environment, as: ControllersText.lines(view))
        if let failure { throw failure }
    }
}

/// `holdfast controllers add`.
private struct ControllersAddCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "add",
        abstract: "Adds running controllers to the voting members (1, 3 or 5 in total).",
        discussion: """
            Start the new controllers first, and name them in agent.yaml of every agent. Applications are not \
            interrupted. The change is complete when the short-lived write permissions (leases) that the old members \
            granted have expired; holdfast controllers shows the progress.

            To undo: holdfast controllers cancel while the change is under way, holdfast controllers remove \
            afterwards.
            """
    )

    @Argument(help: "The ids of the controllers to add.")
    var controllers: [ControllerID]

    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .changeControllers(.add(controllers), reason: reason.reason) }
}

/// `holdfast controllers remove`.
private struct ControllersRemoveCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Removes controllers from the voting members, so that they can be stopped.",
        discussion: """
            One, three or five members must remain. Stop the removed controllers only when holdfast controllers shows \
            that the change is complete: until then, hosts may still rely on them for permission to write. Customers \
            are not affected.

            To undo: holdfast controllers add.
            """
    )

    @Argument(help: "The ids of the controllers to remove.") var controllers: [ControllerID]
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .changeControllers(.remove(controllers), reason: reason.reason) }
}

/// `holdfast controllers replace`.
private struct ControllersReplaceCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace",
        abstract: "Replaces a voting member with another running controller.",
        discussion: """
            Use it when a controller is gone for good, or moves to another host. Start the new one first, and name it \
            in agent.yaml of every agent. Applications are not interrupted. Stop the old one only when holdfast \
            controllers shows that the change is complete.

            To undo: replace in the other direction.
            """
    )

    @Argument(help: "The voting member to remove.") var old: ControllerID
    @Argument(help: "The running controller that takes its place.") var new: ControllerID
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .changeControllers(.replace(old, with: new), reason: reason.reason) }
}

/// `holdfast controllers cancel`.
private struct ControllersCancelCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "cancel",
        abstract: "Cancels the change of voting members that is under way.",
        discussion: """
            Use it when adding, removing or replacing a controller cannot finish, for example because the new \
            controller has failed. The old members keep their votes. Applications are not interrupted.
            """
    )

    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .changeControllers(.cancel, reason: reason.reason) }
}

/// Renders controllers as text.
private enum ControllersText {
    static func lines(_ view: ControllersView) -> [StyledText] {
        var table = Table("CONTROLLER", "ROLE", "STATE", "VOTED TO MOVE", "OLD GRANTS")
        for entry in view.controllers {
            table.add(
                StyledText(entry.id.rawValue),
                role(entry, view),
                entry.isThere ? StyledText("online", .good) : StyledText("offline", .bad),
                StyledText(entry.votes.isEmpty ? "–" : entry.votes.map(\.rawValue).joined(separator: ", ")),
                oldGrants(entry)
            )
        }
        return [leader(view)] + table.lines() + (view.storeMembers.map(storeMembers) ?? []) + [foot(view)]
    }

    private static func storeMembers(_ members: [ControllersView.StoreMemberEntry]) -> [StyledText] {
        var table = Table("ETCD MEMBER", "REGION", "URL", "STATE", "NOT REACHED BY")
        for member in members {
            table.add(
                StyledText(member.name),
                StyledText(member.region?.rawValue ?? "unknown"),
                StyledText(member.url, .faint),
                state(of: member),
                member.unreachedBy.isEmpty
                    ? "–" : StyledText(member.unreachedBy.map(\.rawValue).joined(separator: ", "), .warning)
            )
        }
        return [StyledText()] + table.lines()
            + members.compactMap(\.problem).map { StyledText("✗ ", .bad) + StyledText($0) } + [StyledText()]
    }

    private static func state(of member: ControllersView.StoreMemberEntry) -> StyledText {
        switch member.state {
        case .healthy where member.disconnectedFrom.isEmpty: StyledText("healthy", .good)
        case .healthy: StyledText("not connected to \(member.disconnectedFrom.joined(separator: ", "))", .bad)
        case .almostFull: StyledText("almost full", .bad)
        case .alarm, .partitioned, .refusing, .unreachable, .unlisted: StyledText(member.state.rawValue, .bad)
        }
    }

    private static func leader(_ view: ControllersView) -> StyledText {
        guard let leader = view.leader else { return StyledText("no leader", .bad) }
        let since = view.leaderSince.map { " since \($0)" } ?? ""
        return StyledText("\(leader) leads\(since), term \(view.term)")
    }

    private static func role(_ entry: ControllersView.Entry, _ view: ControllersView) -> StyledText {
        switch entry.role {
        case .member: StyledText(entry.id == view.leader ? "leader" : "member")
        case .joining: StyledText("joining", .warning)
        case .leaving: StyledText("leaving", .warning)
        case .outside: StyledText("no vote", .faint)
        }
    }

    private static func oldGrants(_ entry: ControllersView.Entry) -> StyledText {
        guard let hasEnded = entry.hasEndedOldGrants else { return "–" }
        return hasEnded ? StyledText("ended", .good) : StyledText("not ended", .warning)
    }

    private static func foot(_ view: ControllersView) -> StyledText {
        let text =
            "controller set version \(view.setVersion), journal at \(view.position); "
            + "reported by process \(view.process) of \(view.asked)"
        return StyledText(text, .faint)
    }
}
