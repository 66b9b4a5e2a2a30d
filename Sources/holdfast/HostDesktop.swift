import Commands
import Foundation
import HTTP
import NIOCore
import Ports

/// The loopback interface and the browser of the machine that the command runs on.
enum HostDesktop {
    static func serve(port: Int, answer: @escaping Desktop.Answer) async throws(PortError) -> Int {
        do throws(ListeningFailure) {
            let server = try await WebServer.listen(
                host: "127.0.0.1",
                port: port,
                mostConnections: 256,
                longestBody: longestForm
            ) { request, loop in
                loop.makeFutureWithTask {
                    let reply = await answer(
                        PageRequest(
                            method: request.method,
                            target: request.target,
                            headers: request.headers,
                            body: request.body
                        )
                    )
                    return WebServer.Reply(
                        status: reply.status,
                        contentType: reply.type,
                        headers: reply.headers,
                        body: reply.body
                    )
                }
            }
            return server.port
        } catch {
            throw PortError(.unavailable, "cannot listen on 127.0.0.1:\(port): \(error)")
        }
    }

    /// Every user can read the arguments of a program, so the browser gets a file that leads to the address and only its owner can read.
    /// Where any of this fails, people have the printed address.
    static func open(_ address: String) {
        let variables = ProcessInfo.processInfo.environment
        guard variables["DISPLAY"] ?? variables["WAYLAND_DISPLAY"] != nil, variables["SSH_CONNECTION"] == nil else {
            return
        }
        let files = FileManager.default
        let folder =
            "\(variables["XDG_RUNTIME_DIR"] ?? files.temporaryDirectory.path)/holdfast-console-\(UUID().uuidString)"
        let page = #"<!doctype html><title>Holdfast</title><meta http-equiv="refresh" content="0;url=\#(address)">"#
        let opener = Process()
        opener.executableURL = URL(filePath: "/usr/bin/env")
        opener.arguments = ["setsid", "xdg-open", "\(folder)/console.html"]
        opener.standardInput = FileHandle.nullDevice
        opener.standardOutput = FileHandle.nullDevice
        opener.standardError = FileHandle.nullDevice
        do {
            try files.createDirectory(
                atPath: folder,
                withIntermediateDirectories: false,
                attributes: [.posixPermissions: 0o700]
            )
            try page.write(toFile: "\(folder)/console.html", atomically: false, encoding: .utf8)
            try opener.run()
        } catch {
            return
        }
        Task {
            try? await Task.sleep(for: .seconds(30))
            try? FileManager.default.removeItem(atPath: folder)
        }
    }

    /// A long note, with three characters for each byte.
    private static let longestForm = 256 * 1024
}
