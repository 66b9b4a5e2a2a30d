import Domain
import OperatorAPI
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Reports

/// A button runs the command shown beside it: once, and at the cost that was displayed.
struct ConsoleActionTests {
    private let pending = PendingApproval()
    private static let yes = OperatorCommand.answer("Q-7", isApproved: true, reason: "pressed in the console")

    @Test func aResubmittedFormIsExecutedOnlyOnce() async throws {
        let controller = pending.controller()
        let visit = try await Visit(controller)
        let form = try await visit.form("approve Q-7")
        async let (first, second) = (visit.press(form), visit.press(form))
        for page in await [first, second, visit.press(form)] { #expect(page.body.contains("it is in the journal")) }
        #expect(controller.commands == [Self.yes])
    }

    @Test(arguments: [
        (Duration?(.seconds(120)), String?("The loss of 41s has become 2m")), (nil, "no longer known"),
        (.seconds(43), nil),
        (.seconds(3), nil),
    ])
    func anApprovalCoversOnlyTheDisplayedDataLoss(loss: Duration?, objection: String?) async throws {
        let controller = pending.controller()
        let visit = try await Visit(controller)
        let form = try await visit.form("approve Q-7")
        pending.status.withLock { $0 = PendingApproval.asking(loss: loss) }
        let page = await visit.press(form)
        #expect(
            page.status == (objection == nil ? 200 : 409) && page.body.contains(objection ?? "Done"),
            "\(page.body)"
        )
        #expect(controller.commands == (objection == nil ? [Self.yes] : []))
    }

    @Test func aStaleChoiceIsNotSent() async throws {
        let controller = pending.controller()
        let visit = try await Visit(controller)
        let form = try await visit.form("approve Q-7")
        pending.status.withLock { $0 = Samples.briefed([Samples.well]) }
        #expect(await visit.press(form).status == 409 && controller.commands.isEmpty)
    }

    @Test func approvalIsNotSentWhileItsCostIsUnavailable() async throws {
        let visit = try await Visit(pending.controller())
        let form = try await visit.form("approve Q-7")
        pending.status.withLock { $0 = nil }
        let page = await visit.press(form)
        #expect(page.status == 409 && page.body.contains("cannot estimate its cost right now"))
    }

    @Test func theEndOfAFreezeOfAllShowsWhatItCostsEachApplication() async throws {
        var status = Samples.briefed([Samples.held, Samples.held])
        status.freeze = FreezeView(by: "bob", reason: "audit", until: nil)
        status.applications[1].application = "blog"
        status.applications[1].briefing?.choices[1].loss = .seconds(90)
        pending.status.withLock { [status] in $0 = status }
        let visit = try await Visit(pending.controller())
        let page = await visit.get("confirm?order=unfreeze").body
        #expect(page.contains("bob has frozen all 2 applications") && page.contains("each of them automatically again"))
        #expect(page.matches(of: /(\w+): go on in/).map(\.1) == ["blog", "printapp"])
        #expect(try await visit.form("unfreeze", on: "confirm?order=unfreeze")["seen"] == "1m30s ")
    }

    @Test(arguments: ["the power comes back", "--dry-run", "-", "it's 50% & +1\nZoë"])
    func aReasonReachesTheJournalAsItWasWritten(reason: String) async throws {
        let controller = pending.controller()
        let visit = try await Visit(controller)
        var form = try await visit.form("reject Q-7", on: "confirm?order=reject+Q-7")
        form["written"] = reason
        _ = await visit.press(form)
        var note = try await visit.form("incidents note \(Samples.incident.id)", on: "incidents/INC-1")
        note["written"] = reason
        _ = await visit.press(note)
        #expect(
            controller.commands == [
                .answer("Q-7", isApproved: false, reason: reason), .note(Samples.incident.id, text: reason),
            ]
        )
    }

    @Test(arguments: ["backup /tmp/x", "init", "console", "plan apply x.yaml", "--help", "nonsense", ""])
    func onlyControllerCommandsCanBeRun(command: String) async throws {
        let controller = pending.controller()
        let visit = try await Visit(controller)
        var form = try await visit.form("approve Q-7")
        form["order"] = command
        #expect(await visit.press(form).status == 400 && controller.commands.isEmpty)
    }

    @Test func aMoveGoesWhereItsDryRunHasSaid() async throws {
        let controller = pending.controller()
        let visit = try await Visit(controller)
        var form = try await visit.form("failover printapp --to us-west-2", on: "confirm?order=failover+printapp")
        #expect(controller.commands.isEmpty)
        form["written"] = "it burns"
        _ = await visit.press(form)
        let request = MoveRequest(kind: .failover, application: "printapp", target: "us-west-2", reason: "it burns")
        #expect(controller.commands == [.move(request)])
    }

    @Test(arguments: [(60, false, "has become 1m"), (2, true, "has moved since")])
    func moveThatDiffersFromItsDryRunIsNotSent(loss: Int, hasMoved: Bool, objection: String) async throws {
        let controller = pending.controller()
        let visit = try await Visit(controller)
        var form = try await visit.form("failover printapp --to us-west-2", on: "confirm?order=failover+printapp")
        form["written"] = "it burns"
        pending.move.withLock {
            $0.loss?.loss = .seconds(loss)
            if hasMoved { $0.epoch = $0.epoch.next }
        }
        let page = await visit.press(form)
        #expect(page.status == 409 && page.body.contains(objection) && controller.commands.isEmpty)
        #expect(page.body.contains("written=it%20burns"))
    }

    @Test func aDryRunHasTheWarningsOfTheControllers() async throws {
        let page = try await Visit(pending.controller()).get("confirm?order=failover+printapp").body
        #expect(page.contains("it is allowed, with warnings") && page.contains("no hook deploy"))
    }

    @Test func deniedMoveOffersOverridesOnlyIfTheyWouldUnblockIt() async throws {
        let visit = try await Visit(pending.controller())
        pending.move.withLock { $0.denials = [Denial(.dataLoss, "the loss is unknown", override: .unknownLoss)] }
        let page = await visit.get("confirm?order=failover+printapp").body
        #expect(page.contains("<button disabled>") && page.contains("accepting that any number of writes may be lost"))
        #expect(page.contains("order=failover%20printapp%20--override%20unknown-loss&"), "\(page)")
        pending.move.withLock { $0.denials.append(Denial(.targetHealth, "it is down")) }
        #expect(await !visit.get("confirm?order=failover+printapp").body.contains("order=failover"))
    }
}
