import DNS
import Domain
import Ports

/// Reads a group's tokens as any client can, without credentials (safety contract, 3.8).
struct PublicTokens {
    let group: DNSGroup
    let client: DNSClient

    /// The tokens by the name of their record. The primary knows best, and a resolver may answer from its cache.
    func read() async -> [String: DNSToken] {
        for parameter in ["server", "authoritative"] {
            let found: [[String: DNSToken]] = await inParallel(servers(in: parameter)) { server in
                await tokens { await texts(at: $0, of: server) }
            }.compactMap(\.self)
            guard !found.isEmpty else { continue }
            return found.reduce([:]) { $0.merging($1) { $0.epoch < $1.epoch ? $1 : $0 } }
        }
        return await tokens { try? await client.texts(at: $0, by: servers(in: "resolver").first) } ?? [:]
    }

    private func servers(in parameter: String) -> [DNSServerAddress] {
        guard let value = group.with[parameter] else { return [] }
        let items: [Parameter] = if case .list(let items) = value { items } else { [value] }
        return items.compactMap(\.scalarText).compactMap { DNSServerAddress($0) }
    }

    /// `nil` if the source does not answer for the first name; it is then not asked for the others.
    private func tokens(from texts: @escaping @Sendable (DNSName) async -> [String]?) async -> [String: DNSToken]? {
        let names: [DNSName] = group.records.compactMap { DNSName($0.name)?.tokenName }.unique
        guard let name = names.first, let first = await texts(name) else { return nil }
        let answers: [[String]?] = await [first] + inParallel(Array(names.dropFirst()), texts)
        var tokens: [String: DNSToken] = [:]
        for (name, answer) in zip(names, answers) {
            // Other texts may come from a wildcard.
            tokens[HostName.canonical("\(name)")] = answer?.compactMap { DNSToken($0) }.max { $0.epoch < $1.epoch }
        }
        return tokens
    }

    private func texts(at name: DNSName, of server: DNSServerAddress) async -> [String]? {
        guard let reply = try? await client.ask(DNSQuestion(name: name, type: .txt), at: server, key: nil).message,
            reply.isAuthoritative, [.noError, .noSuchName].contains(reply.responseCode)
        else { return nil }
        return DNSRecordSet(reply.answers).texts.map { String(decoding: $0.joined(), as: UTF8.self) }
    }
}
