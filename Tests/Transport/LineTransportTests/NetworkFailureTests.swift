import AgentProtocol
import DNS
import Domain
import Glibc
import NIOCore
import NIOEmbedded
import NIOPosix
import Ports
import TLS
import Testing

@testable import LineTransport
@testable import TransportFixtures

/// What an operator reads when no controller answers.
struct NetworkFailureTests {
    @Test(arguments: [
        (ECONNREFUSED, "connection refused"), (EHOSTUNREACH, "no route"), (ENETUNREACH, "no route"),
        (ETIMEDOUT, "timed out"), (ECONNRESET, "reset"),
    ])
    func systemErrorsAreDescribedInWords(number: Int32, message: String) {
        let text = "\(NetworkFailure(IOError(errnoCode: number, reason: "connect")))"
        #expect(text.contains(message))
        #expect(!text.contains("errno"))
    }

    @Test func timeoutErrorShowsTheLimit() {
        let text = "\(NetworkFailure(ChannelError.connectTimeout(.seconds(5))))"
        #expect(text.hasPrefix("timed out after 5000 ms"))
    }

    @Test func unreachableControllerIsNamedWithTheFix() async throws {
        let cluster = try TestCluster()
        let client = OperatorClient(cluster: TestCluster.name, tls: try TLSContext(cluster.issue(.operator)))
        // A port that was free a moment ago.
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .bind(host: "127.0.0.1", port: 0).get()
        let port = try #require(listener.localAddress?.port)
        try await listener.close()
        let refused = "cannot connect to 127.0.0.1:\(port): connection refused: nothing listens there"
        await #expect(throws: PortError(.unavailable, refused)) {
            _ = try await client.ask([1], at: NetworkAddress(host: "127.0.0.1", port: port))
        }
    }

    @Test func aNameThatDoesNotExistIsDistinguishedFromASilentNameServer() {
        let unknown = HostResolver.Failure(message: "c1.example.com has no address", isOurs: false)
        #expect("\(NetworkFailure(unknown))" == "c1.example.com has no address; correct the name")
        let silence = HostResolver.Failure(message: "the name server 192.0.2.53 does not answer", isOurs: true)
        #expect("\(NetworkFailure(silence))" == silence.message)
    }

    /// The process of an operator may end as soon as it has its answer.
    @Test func connectionIsClosedBeforeTheAnswerIsReturned() throws {
        let channel = EmbeddedChannel()
        let question = PendingRequest(
            address: NetworkAddress(host: "127.0.0.1"),
            cluster: TestCluster.name,
            body: [],
            timeout: .seconds(1),
            promise: channel.embeddedEventLoop.makePromise()
        )
        let closing = ClosingRecorder()
        try channel.pipeline.syncOperations.addHandlers([closing, FrameHandler(), OperatorConnection(question)])
        channel.connect(to: try SocketAddress(ipAddress: "127.0.0.1", port: 1), promise: nil)
        var hadClosed: Bool?
        question.promise.futureResult.assumeIsolated().whenComplete { _ in hadClosed = closing.isClosing }
        var memory = ReportMemory()
        let refusal = try FrameCodec().encode(.controller(.refusal(Refusal(.unavailable, "not now"))), &memory)
        try channel.writeInbound(ByteBuffer(bytes: refusal))
        #expect(hadClosed == true)
        _ = try? channel.finish()
    }

    private final class ClosingRecorder: ChannelOutboundHandler {
        typealias OutboundIn = ByteBuffer
        private(set) var isClosing = false

        func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
            isClosing = true
            context.close(mode: mode, promise: promise)
        }
    }
}
