import Domain
import Foundation
import OperatorAPI
import Ports
import Synchronization

@testable import Client

/// A controller that answers what the test says, and keeps what it was asked.
final class FakeController: OperatorLink {
    typealias Reply = @Sendable (OperatorCommand) throws(PortError) -> OperatorAnswer

    let address: String
    /// Whether its name is known at once.
    private let isFound: Bool
    private let reply: Reply
    private let received = Mutex<[OperatorCall]>([])
    private let timeLimits = Mutex<[Duration]>([])
    /// What happens before each answer.
    let delay = Mutex<@Sendable () async -> Void>({})

    init(_ address: String = "a:7420", isFound: Bool = true, _ reply: @escaping Reply) {
        self.address = address
        self.isFound = isFound
        self.reply = reply
    }

    var asked: [OperatorCommand] { calls.map(\.command) }
    var calls: [OperatorCall] { received.withLock { $0 } }

    /// How long it was to be waited for, each time.
    var timeLimit: [Duration] { timeLimits.withLock { $0 } }

    func isFound(within limit: Duration) async -> Bool { isFound }

    func ask(_ body: [UInt8], timeLimit: Duration) async throws(PortError) -> [UInt8] {
        timeLimits.withLock { $0.append(timeLimit) }
        await delay.withLock { $0 }()
        do {
            let call = try OperatorJSON.call(from: body)
            received.withLock { $0.append(call) }
            return [UInt8](try JSONEncoder().encode(try reply(call.command)))
        } catch let error as PortError {
            throw error
        } catch {
            throw PortError(.rejected, "the test's controller does not understand: \(error)")
        }
    }
}
