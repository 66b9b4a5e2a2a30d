import Client
import FoundationEssentials
import HTTP
import Host
import NIOCore
import Ports
import TLS

/// The network and the browser of the machine that the command runs on.
enum HostDesktop {
    static func serve(at place: Listener, answer: @escaping Desktop.Answer) async throws(PortError) -> Int {
        let tls = try context(of: place)
        do throws(ListeningFailure) {
            let server = try await WebServer.listen(
                host: place.host,
                port: place.port,
                maxConnections: 256,
                maxFromOneAddress: tls == nil ? .max : 64,
                maxBodySize: maxBodySize,
                tls: tls,
                refusal: { WebServer.Reply(PageReply(refusing: $0)) }
            ) { request, loop in
                loop.makeFutureWithTask { WebServer.Reply(await answer(PageRequest(request))) }
            }
            return server.port
        } catch {
            throw PortError(.unavailable, "cannot listen on \(place.host):\(place.port): \(error)")
        }
    }

    private static func context(of place: Listener) throws(PortError) -> ReloadableTLS? {
        guard let files = place.tls else { return nil }
        let identity = TLSConfiguration.Identity(certificateFile: files.certificate, keyFile: files.key)
        do throws(TLSError) { return ReloadableTLS(try TLSContext(.site(identity: identity))) } catch {
            throw PortError(.rejected, error.message)
        }
    }

    /// Every user can read the arguments of a program, so the browser gets a file that leads to the address and only its owner can read.
    /// Where any of this fails, the user still has the printed address.
    static func open(_ address: String) {
        let variables = ProcessInfo.processInfo.environment
        guard variables["DISPLAY"] ?? variables["WAYLAND_DISPLAY"] != nil, variables["SSH_CONNECTION"] == nil else {
            return
        }
        let files = FileManager.default
        let folder =
            "\(variables["XDG_RUNTIME_DIR"] ?? files.temporaryDirectory.path)/holdfast-console-\(UUID().uuidString)"
        let page = #"<!doctype html><title>Holdfast</title><meta http-equiv="refresh" content="0;url=\#(address)">"#
        do {
            try files.createDirectory(
                atPath: folder,
                withIntermediateDirectories: false,
                attributes: [.posixPermissions: 0o700]
            )
            try page.write(toFile: "\(folder)/console.html", atomically: false, encoding: .utf8)
        } catch {
            return
        }
        _ = DedicatedThread.startAtOnce { Spawn.runSilently(["xdg-open", "\(folder)/console.html"]) }
        Task {
            try? await Task.sleep(for: .seconds(30))
            try? FileManager.default.removeItem(atPath: folder)
        }
    }

    /// The longest plan, as JSON.
    private static let maxBodySize = 2 << 20
}

extension PageRequest {
    fileprivate init(_ request: WebServer.Request) {
        self.init(
            method: request.method,
            target: request.target,
            headers: request.headers,
            body: request.body,
            peer: request.peer
        )
    }
}

extension WebServer.Reply {
    fileprivate init(_ reply: PageReply) {
        self.init(status: reply.status, contentType: reply.type, headers: reply.headers, body: reply.body)
        more = reply.more
    }
}
