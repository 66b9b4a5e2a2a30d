import DNS
import Dispatch
import NIOCore
import Synchronization

/// The look-ups of names on a host. Each waits for an answer of the test, as it does where the name servers are silent.
package final class LookUps: Sendable {
    package typealias Answer = Result<[SocketAddress], HostResolver.Failure>

    private let answers = Mutex<[Answer]>([])
    private let isThere = DispatchSemaphore(value: 0)

    package init() {}

    /// A resolver that asks this test.
    package func resolver(memory: Duration? = nil, nameServers: String = "/dev/null") -> HostResolver {
        HostResolver(memory: memory, nameServers: SystemNameServers(file: nameServers)) { _ in
            self.isThere.wait()
            return self.answers.withLock { $0.removeFirst() }
        }
    }

    /// Answers one look-up, the next one if none waits.
    package func answer(_ answer: Answer) {
        answers.withLock { $0.append(answer) }
        isThere.signal()
    }

    package func answer(_ address: String) throws { answer(.success([try SocketAddress(ipAddress: address, port: 0)])) }
}
