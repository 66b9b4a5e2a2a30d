import Client
import Domain
import OperatorAPI
import Reports

/// Carries out what people press: once, and only if it costs what they have read.
actor ActionDispatcher {
    /// What has come of a press.
    enum Outcome: Sendable {
        case onItsWay
        case done(String, at: Timestamp)
        /// The controllers have refused it, or it is not known what they did.
        case failed(String)
        /// It was not sent.
        case heldBack(String)
    }

    struct Press: Sendable {
        let order: ConsoleAction
        var outcome = Outcome.onItsWay
    }

    private let cluster: Cluster
    private let poller: StatusPoller
    private let environment: CommandEnvironment
    /// The oldest first.
    private var presses: [(key: String, press: Press, work: Task<Void, Never>)] = []

    init(_ cluster: Cluster, _ poller: StatusPoller, in environment: CommandEnvironment) {
        self.cluster = cluster
        self.poller = poller
        self.environment = environment
    }

    /// - Parameters:
    ///   - order: what was pressed.
    ///   - key: of the form; a form that is sent again gets what came of the first time.
    ///   - seen: `nil` where no cost stood beside the button.
    /// - Returns: what has come of it within a moment.
    func take(_ order: ConsoleAction, key: String, seen: ConfirmedCost?) async -> Outcome {
        if press(key) == nil {
            let work = Task { note(await carryOut(order, seen: seen), of: key) }
            presses = presses.suffix(Self.mostKept - 1) + [(key, Press(order: order), work)]
        }
        let work = presses.first { $0.key == key }?.work
        _ = await environment.result(within: .seconds(3)) { await work?.value }
        return press(key)?.outcome ?? .onItsWay
    }

    func press(_ key: String) -> Press? { presses.first { $0.key == key }?.press }

    private func note(_ outcome: Outcome, of key: String) {
        if let index = presses.firstIndex(where: { $0.key == key }) { presses[index].press.outcome = outcome }
    }

    private func carryOut(_ order: ConsoleAction, seen: ConfirmedCost?) async -> Outcome {
        do throws(CommandFailure) {
            if let seen, let objection = try await objection(to: order, seen: seen) { return .heldBack(objection) }
            let answer = try await cluster.send(order.command)
            _ = await poller.sight(isRenewed: true)
            return .done(answer.message, at: environment.now)
        } catch {
            return .failed(error.message)
        }
    }

    private func objection(to order: ConsoleAction, seen: ConfirmedCost) async throws(CommandFailure) -> String? {
        if let move = order.move { return seen.objection(to: ConfirmedCost(try await cluster.dryRun(move))) }
        guard let status = try? await cluster.ask(.status) else {
            return "The controllers cannot tell now what it would cost"
        }
        let choices = order.choices(in: status).map(\.choice)
        return choices.isEmpty
            ? "Things have changed, and this is no longer asked" : seen.objection(to: ConfirmedCost(choices))
    }

    private static let mostKept = 1000
}

extension Cluster {
    /// One that is denied has its denials.
    func dryRun(_ move: MoveRequest) async throws(CommandFailure) -> MoveView {
        var order = move
        order.dryRun = true
        do throws(CommandFailure) {
            let answer = try await send(.move(order))
            guard case .move(let view) = answer.body else { throw .otherVersion }
            return view
        } catch {
            guard case .move(let view) = error.view, !view.denials.isEmpty else { throw error }
            return view
        }
    }
}
