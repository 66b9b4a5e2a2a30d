import Foundation
import PostgreSQL
import TestSupport
import Testing

@testable import PostgresFixtures

/// A server that answers is alive: what a refused connection says about it.
struct RefusedConnectionTests {
    private func failure(_ place: String) -> PostgresFailure? {
        do throws(PostgresFailure) { _ = try ServerState(of: place, writes: false, within: .seconds(20)) } catch {
            return error
        }
        return nil
    }

    /// The message may be in any language, so only the code counts.
    @Test(arguments: [
        ("28P01", true), ("28000", true), ("3D000", true), ("42501", true), ("22023", true), ("0A000", true),
        ("53300", true),
        // PgBouncer, whose server is gone.
        ("08P01", false),
        ("57P01", false), ("57P02", false), ("57P03", false), ("53200", false), ("58030", false), ("XX000", false),
    ])
    func aRefusalIsJudgedByItsCode(state: String, isOurs: Bool) throws {
        let server = try RefusingServer(with: state)
        let failure = failure("host=127.0.0.1 port=\(server.port) user=a dbname=a sslmode=disable")
        #expect(failure?.isOurs == isOurs, "\(failure as Any)")
        #expect(failure?.message.hasSuffix("致命的エラー:  だめです") == true, "\(failure as Any)")
    }

    /// PgBouncer has one code for all that it refuses.
    @Test func aPasswordThatAPoolerRefusesIsTheAgentsFault() throws {
        let server = try RefusingServer(saying: [RefusingServer.passwordRequest, RefusingServer.refusal("08P01")])
        let failure = failure("host=127.0.0.1 port=\(server.port) user=a password=b dbname=a sslmode=disable")
        #expect(failure?.kind == .notAsked, "\(failure as Any)")
    }

    @Test func serverThatClosesWithoutAnErrorIsDown() throws {
        let server = try RefusingServer(saying: [])
        let failure = failure("host=127.0.0.1 port=\(server.port) user=a dbname=a sslmode=disable")
        #expect(failure?.kind == .unreachable, "\(failure as Any)")
    }

    @Test func aServerThatTheAgentCannotTrustIsNotDown() async throws {
        let server = try PostgresServer()
        #expect(failure(server.place() + " sslmode=require")?.kind == .notAsked, "it speaks no TLS")
        let certificate = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db -keyout server.key -out server.crt"
        try server.execute(
            "COPY (SELECT) TO PROGRAM '\(certificate)'",
            "ALTER SYSTEM SET ssl = on",
            "SELECT pg_reload_conf()"
        )
        #expect(await eventually { failure(server.place() + " sslmode=require") == nil })
        for more in ["sslrootcert=/nonexistent/ca.crt", "sslrootcert=\(server.directory)/server.crt"] {
            let failure = failure(server.place() + " sslmode=verify-full \(more)")
            #expect(failure?.kind == .notAsked, "\(failure as Any)")
        }
        server.remove()
        #expect(failure(server.place() + " sslmode=verify-full sslrootcert=/nonexistent/ca.crt")?.kind == .unreachable)
    }

    @Test func aPasswordThatIsMissingIsTheAgentsFault() throws {
        let server = try RefusingServer(saying: [RefusingServer.passwordRequest])
        let failure = failure(
            "host=127.0.0.1 port=\(server.port) user=a dbname=a sslmode=disable passfile=/nonexistent"
        )
        #expect(failure?.kind == .refused(state: "28P01"), "\(failure as Any)")
    }

    @Test func serverWithoutTheWantedRoleHasAnswered() throws {
        let server = try PostgresServer(settings: ["default_transaction_read_only": "on"])
        #expect(failure(server.place() + " target_session_attrs=read-write")?.kind == .unfit)
    }

    @Test(arguments: ["host=no..name", "service=missing host=127.0.0.1", "host=127.0.0.1 sslmode=perhaps"])
    func invalidConnectionStringSaysNothingAboutTheServer(place: String) {
        #expect(failure(place + " user=a dbname=a")?.isOurs == true, "\(failure(place) as Any)")
    }
}

/// Says the same to everybody who connects, and closes the connection.
private final class RefusingServer: Sendable {
    let port: UInt16
    private let listener: Int32

    /// Refuses with that SQLSTATE.
    convenience init(with state: String) throws {
        try self.init(saying: [Self.refusal(state)])
    }

    /// Asks for a password as it is (PostgreSQL 15, 55.7).
    static let passwordRequest = message("R", [0, 0, 0, 3])

    static func refusal(_ state: String) -> [UInt8] {
        let fields = ["S致命的エラー", "C\(state)", "Mだめです", "Fauth.c", "L338", "Rauth_failed", "", ""]
        return message("E", Array(fields.joined(separator: "\0").utf8))
    }

    private static func message(_ kind: Unicode.Scalar, _ body: [UInt8]) -> [UInt8] {
        [UInt8(ascii: kind)] + withUnsafeBytes(of: UInt32(body.count + 4).bigEndian) { Array($0) } + body
    }

    /// Gives these answers to what it hears, and closes the connection.
    init(saying answers: [[UInt8]]) throws {
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        self.listener = listener
        port = freePort()
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = in_addr_t(0x7f00_0001).bigEndian
        let isBound = withUnsafePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(listener, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        try #require(isBound == 0 && listen(listener, 8) == 0)
        Thread.detachNewThread {
            while true {
                let client = accept(listener, nil, nil)
                guard client >= 0 else {
                    // Closed here: the number may belong to the next server before this thread notices.
                    close(listener)
                    return
                }
                var question = [UInt8](repeating: 0, count: 1024)
                _ = recv(client, &question, question.count, 0)
                for answer in answers {
                    _ = send(client, answer, answer.count, Int32(MSG_NOSIGNAL))
                    if answer != answers.last { _ = recv(client, &question, question.count, 0) }
                }
                close(client)
            }
        }
    }

    deinit {
        // Wakes the thread that waits for a connection.
        shutdown(listener, Int32(SHUT_RDWR))
    }
}
