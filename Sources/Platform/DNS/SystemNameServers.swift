import Domain
import Glibc
import NIOCore
import Ports

/// This host's name servers (resolv.conf(5)), for reporting which of them is unresponsive.
package struct SystemNameServers: Sendable {
    private let file: String

    /// The system resolver ignores any more.
    private static let maxCount = 3
    /// A healthy server responds immediately, since the query needs no recursion.
    private static let timeout = Duration.milliseconds(500)

    package init(file: String = "/etc/resolv.conf") { self.file = file }

    /// Which servers do not answer; `nil` if all do, or none is known. It blocks its thread for up to half a second.
    var problem: String? {
        let silent = Self.silent(of: addresses)
        guard let last = silent.last else { return nil }
        return silent.count == 1
            ? "the name server \(last) in \(file) does not answer"
            : "the name servers \(silent.dropLast().joined(separator: ", ")) and \(last) in \(file) do not answer"
    }

    fileprivate var addresses: [SocketAddress] {
        guard let opened = fopen(file, "re") else { return [] }
        defer { fclose(opened) }
        var addresses: [SocketAddress] = []
        var line = [CChar](repeating: 0, count: 1024)
        while addresses.count < Self.maxCount, fgets(&line, Int32(line.count), opened) != nil {
            let text = String(decoding: line.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
            let words = text.split { $0.isWhitespace }
            guard words.count > 1, words[0] == "nameserver" else { continue }
            if let address = try? SocketAddress(ipAddress: String(words[1]), port: 53) { addresses.append(address) }
        }
        return addresses
    }

    /// Queries all servers in parallel for the name servers of the root, which each answers in some way.
    private static func silent(of servers: [SocketAddress]) -> [String] {
        guard let question = try? DNSMessage(.query, DNSQuestion(name: .root, type: .ns)).encoded() else { return [] }
        var sockets = servers.map { pollfd(fd: sendQuery(question, at: $0), events: Int16(POLLIN), revents: 0) }
        let opened = sockets.map(\.fd)
        defer { for descriptor in opened where descriptor >= 0 { close(descriptor) } }
        var hasAnswered = [Bool](repeating: false, count: servers.count)
        let end = ContinuousClock.now + timeout
        while sockets.contains(where: { $0.fd >= 0 }), end > .now {
            poll(&sockets, nfds_t(sockets.count), Int32(clamping: (end - .now).wholeMilliseconds + 1))
            for index in sockets.indices where sockets[index].revents != 0 {
                var first: UInt8 = 0
                hasAnswered[index] = recv(sockets[index].fd, &first, 1, Int32(MSG_DONTWAIT)) > 0
                // Negative descriptors are skipped.
                sockets[index].fd = -1
            }
        }
        return zip(servers, hasAnswered).filter { !$0.1 }.compactMap(\.0.ipAddress)
    }

    /// - Returns: the socket for the answer; negative where there is no way to the server.
    private static func sendQuery(_ question: [UInt8], at server: SocketAddress) -> Int32 {
        let descriptor = socket(server.protocol.rawValue, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        let isSent =
            server.withSockAddr { connect(descriptor, $0, socklen_t($1)) } == 0
            && send(descriptor, question, question.count, Int32(MSG_DONTWAIT)) == question.count
        if !isSent, descriptor >= 0 { close(descriptor) }
        return isSent ? descriptor : -1
    }
}

extension DNSClient {
    /// The TXT records at a name, as a resolver answers them to everyone.
    ///
    /// - Parameters:
    ///   - name: the owner name.
    ///   - resolver: the one to query; `nil` for those of this host, of which the first that answers counts.
    /// - Returns: the text of each; none if there is no such name.
    /// - Throws: ``PortError/Code/unavailable`` if no resolver answers.
    package func texts(at name: DNSName, by resolver: DNSServerAddress? = nil) async throws(PortError) -> [String] {
        let own = SystemNameServers().addresses.compactMap(\.ipAddress).compactMap {
            DNSServerAddress($0.contains(":") ? "[\($0)]" : $0)
        }
        for server in resolver.map({ [$0] }) ?? own {
            let result = try await answer(to: DNSQuestion(name: name, type: .txt), at: server, isRecursive: true)
            guard let message = (try? result.get())?.message, [.noError, .noSuchName].contains(message.responseCode)
            else { continue }
            return message.answers.compactMap { record in
                guard case .text(let strings) = record.data else { return nil }
                return String(decoding: strings.joined(), as: UTF8.self)
            }
        }
        throw PortError(.unavailable, "no resolver returns the TXT record \(name)")
    }
}
