import HTTP
import NIOPosix
import TestSupport
import Testing

/// A server with room for four connections, three from one address. A request for `/stream` keeps its connection busy.
struct ConnectionLimitTests {
    /// Opens one connection for each `ADDRESS/PATH`, in order, and prints which of them are still served.
    private static let client = """
        import socket, sys
        def ask(link, path):
            try:
                link.sendall(f"GET /{path} HTTP/1.1\\r\\n\\r\\n".encode())
                answer = b""
                while b"done" not in answer and (more := link.recv(4096)):
                    answer += more
                return b"done" in answer
            except ConnectionError:
                return False
        links = []
        for host, path in (word.split("/") for word in sys.argv[2].split()):
            link = socket.create_connection(("127.0.0.1", int(sys.argv[1])), 60, (f"127.0.0.{host}", 0))
            links.append((link, path, ask(link, path)))
        def is_open(link):
            return link.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) == bytes([1])
        print(*("open" if served and (is_open(link) if path else ask(link, path)) else "closed" for link, path, served in links))
        """

    @Test(arguments: [
        ("1/ 2/ 2/ 2/ 3/", "closed open open open open"),
        // An address at its own limit replaces one of its own.
        ("1/ 2/ 2/ 2/ 2/", "open closed open open open"),
        ("2/ 2/ 2/ 2/", "closed open open open"),
        ("2/stream 2/stream 2/ 1/ 3/", "open open closed open open"),
        ("1/ 2/stream 2/stream 2/stream 2/", "open open open open closed"),
        ("1/stream 2/stream 2/stream 2/stream 3/", "open open open open closed"),
    ])
    func aNewConnectionReplacesAnIdleOneButNeverABusyOne(connections: String, expected: String) async throws {
        let server = try await HTTP.WebServer.listen(
            host: "127.0.0.1",
            port: 0,
            maxConnections: 4,
            maxFromOneAddress: 3,
            maxBodySize: 100,
            // On one loop, a replaced connection has closed before its successor is answered.
            group: MultiThreadedEventLoopGroup.singleton.next()
        ) { request, loop in
            var reply = HTTP.WebServer.Reply(status: 200, body: "done")
            if request.target == "/stream" {
                reply.more = { (try? await Task.sleep(for: .seconds(1))).map { "." } }
            }
            return loop.makeSucceededFuture(reply)
        }
        let run = try Program("python3", "-c", Self.client, "\(server.port)", connections)
        await server.close()
        #expect(run.status == 0 && run.output.hasPrefix(expected), "\(run.output)")
    }
}
