import Host
import TestSupport
import Testing

/// A web server of a test's own in another process, which behaves as the path asked for says. Needs python3.
enum WebServer {
    /// Runs the body beside the server.
    ///
    /// - Parameters:
    ///   - identity: certificate and key for TLS; `nil` for plain HTTP.
    ///   - answersAtOnce: it answers as soon as a client connects, and reads the request afterwards.
    ///   - body: is given the server's port on 127.0.0.1.
    /// - Throws: what the body throws, or if the server does not start.
    static func with(
        identity: (certificate: String, key: String)? = nil,
        answersAtOnce: Bool = false,
        _ body: (Int) async throws -> Void
    ) async throws {
        let argv =
            [python, "-c", script, answersAtOnce ? "at once" : ""] + (identity.map { [$0.certificate, $0.key] } ?? [])
        let server = CommandRun(Command(argv), limits: CommandLimits(timeout: .seconds(300), starting: .seconds(60)))
        let (ports, input) = AsyncStream.makeStream(of: Int.self)
        try await withThrowingTaskGroup { group in
            defer { server.stop() }
            group.addTask {
                let printed = OutputTail()
                _ = await server.run(output: { piece in
                    // The port is all that it ever prints.
                    printed.append(piece)
                    if piece.last == UInt8(ascii: "\n"), let port = Int(printed.text) { input.yield(port) }
                })
                input.finish()
            }
            var started = ports.makeAsyncIterator()
            try await body(#require(await started.next()))
        }
    }

    private static let script = """
        import socket, ssl, sys, threading, time
        def answer(c, path, request):
            ok = lambda body, more=b'': c.sendall(b'HTTP/1.1 200 OK\\r\\nContent-Length: %d\\r\\n%s\\r\\n' % (len(body), more) + body)
            if path == '/ok': ok(b'all is well')
            elif path == '/echo': ok(request)
            elif path == '/empty': c.sendall(b'HTTP/1.1 204 No Content\\r\\n\\r\\n')
            elif path == '/missing': c.sendall(b'HTTP/1.1 404 Not Found\\r\\nContent-Length: 0\\r\\n\\r\\n')
            elif path == '/limited': c.sendall(b'HTTP/1.1 429 Too Many Requests\\r\\nContent-Length: 0\\r\\n\\r\\n')
            elif path == '/moved': c.sendall(b'HTTP/1.1 302 Found\\r\\nLocation: /ok\\r\\nContent-Length: 0\\r\\n\\r\\n')
            elif path == '/silent': time.sleep(600)
            elif path == '/stalls': c.sendall(b'HTTP/1.1 200 OK\\r\\nContent-Length: 100\\r\\n\\r\\nhalf'); time.sleep(600)
            elif path == '/trickles':
                c.sendall(b'HTTP/1.1 200 OK\\r\\nX: ')
                for _ in range(6000): c.sendall(b'x'); time.sleep(0.1)
            elif path == '/breaks': c.sendall(b'HTTP/1.1 200 OK\\r\\nContent-Length: 100\\r\\n\\r\\nhalf')
            elif path == '/script': c.sendall(b'HTTP/1.1 200 OK\\nContent-Type: text/plain\\r\\n\\none\\n\\ntwo\\n')
            elif path == '/slow-script':
                c.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                for byte in b'HTTP/1.1 200 OK\\r\\nServer: sh\\n\\r\\none\\n\\ntwo\\n': c.sendall(bytes([byte])); time.sleep(0.002)
            elif path == '/garbage': c.sendall(b'SSH-2.0-OpenSSH_9.2\\r\\n')
            elif path == '/until-the-end': c.sendall(b'HTTP/1.0 200 OK\\r\\n\\r\\nall is well')
            elif path == '/no-farewell': c.sendall(b'HTTP/1.0 200 OK\\r\\n\\r\\nall is well')
            elif path == '/lines':
                c.sendall(b'HTTP/1.1 200 OK\\r\\nTransfer-Encoding: chunked\\r\\n\\r\\n')
                for number in range(3): c.sendall(b'2\\r\\n%d\\n\\r\\n' % number)
                c.recv(1)
            elif path == '/chunked': c.sendall(b'HTTP/1.1 200 OK\\r\\nTransfer-Encoding: chunked\\r\\n\\r\\n6\\r\\nall is\\r\\n5\\r\\n well\\r\\n0\\r\\n\\r\\n')
            elif path == '/endless':
                c.sendall(b'HTTP/1.1 200 OK\\r\\n\\r\\n')
                while True: c.sendall(b'x' * 65536)
            elif path == '/many-headers':
                c.sendall(b'HTTP/1.1 200 OK\\r\\n')
                while True: c.sendall(b'X-Filler: ' + b'x' * 1000 + b'\\r\\n')
        def head(c):
            request = b''
            while b'\\r\\n\\r\\n' not in request:
                piece = c.recv(65536)
                if not piece: raise OSError
                request += piece
            return request
        def serve(c):
            try:
                # As a proxy it leads every tunnel to itself.
                if c.recv(7, socket.MSG_PEEK) == b'CONNECT':
                    tunnel = head(c)
                    if b'Basic YWRhOnNlY3JldA==' not in tunnel: return c.sendall(b'HTTP/1.1 407 Proxy Authentication Required\\r\\n\\r\\n')
                    c.sendall(b'HTTP/1.1 200 Connection established\\r\\n\\r\\n')
                if context: c = context.wrap_socket(c, server_side=True)
                while True:
                    request = head(c)
                    path = request.split(b' ')[1].decode().removeprefix('http://web.example.com').split('?')[0]
                    if path != '/kept': break
                    port = str(c.getpeername()[1]).encode()
                    c.sendall(b'HTTP/1.1 200 OK\\r\\nContent-Length: %d\\r\\n\\r\\n' % len(port) + port)
                answer(c, path, request)
                if context and path != '/no-farewell': c.unwrap()
            except OSError: pass
            finally: c.close()
        def answer_at_once(c):
            try:
                c.sendall(b'HTTP/1.1 200 OK\\r\\nConnection: close\\r\\nContent-Length: 3\\r\\n\\r\\nok\\n')
                head(c)
            except OSError: pass
            finally: c.close()
        context = None
        if len(sys.argv) > 2:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(sys.argv[2], sys.argv[3])
        listener = socket.create_server(('127.0.0.1', 0), backlog=64)
        print(listener.getsockname()[1], flush=True)
        talk = answer_at_once if sys.argv[1] else serve
        while True: threading.Thread(target=talk, args=(listener.accept()[0],), daemon=True).start()
        """
}
