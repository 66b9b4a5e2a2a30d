import HTTP
import TestSupport
import Testing

/// What the web server refuses by itself, with a client that sends its whole request before it reads.
struct RefusedRequestTests {
    private static let client = """
        import socket, sys
        with socket.create_connection(("127.0.0.1", int(sys.argv[1])), 60) as link:
            link.sendall(eval(sys.argv[2]))
            print(b"".join(iter(lambda: link.recv(65536), b"")).decode())
        """

    @Test(arguments: [
        (#"b"POST / HTTP/1.1\r\ncontent-length: 300000\r\n\r\n" + bytes(300000) + b"GET / HTTP/1.1\r\n\r\n""#, [413]),
        (#"b"POST / HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\nc8\r\n" + bytes(200) + b"\r\nzz\r\n""#, [413]),
        (#"b"GET / HTTP/1.1\r\nx: " + b"y" * 100000 + b"\r\n\r\n""#, [431]),
        (#"b"GET / HTTP/1.1\r\ncontent-length: many\r\n\r\n""#, [400]),
        (#"b"GET / HTTP/1.1\r\n\r\nno HTTP\r\n\r\n""#, [200, 400]),
    ])
    func theProgramWordsEachRefusalAndTheConnectionEnds(request: String, statuses: [Int]) async throws {
        let server = try await HTTP.WebServer.listen(
            host: "127.0.0.1",
            port: 0,
            maxConnections: 4,
            maxBodySize: 100,
            refusal: { fault in
                var reply = HTTP.WebServer.Reply(refusing: fault)
                reply.contentType = "application/problem+json"
                return reply
            },
            answer: { _, loop in loop.makeFutureWithTask { HTTP.WebServer.Reply(status: 200, body: "") } }
        )
        let run = try Program("python3", "-c", Self.client, "\(server.port)", request)
        await server.close()
        #expect(run.output.matches(of: /HTTP\/1\.1 (\d+)/).map { Int($0.1) } == statuses, "\(run.output)")
        #expect(run.status == 0 && run.output.contains("content-type: application/problem+json"))
    }
}
