import Ports
import PostgreSQL

// The agent's connection string is the only login that it can try.
extension ProductionServer {
    /// Why the running server refuses the agent's role; `nil` if it does not, or cannot be asked.
    var loginRefusal: String? {
        get async {
            guard isPrimary, let failure = await loginFailure, case .refused(let state) = failure.kind,
                state.hasPrefix("28")
            else { return nil }
            return explanation(of: failure)
        }
    }

    /// Ends a switch. `isReconfigured` says that the server may listen elsewhere than before.
    ///
    /// - Returns: a warning, if a closed fence, a stopped pooler or the load may be in the way.
    /// - Throws: ``PortError/Code/rejected`` if the connection string does not reach this server.
    func requireLogin(isReconfigured: Bool) async throws(PortError) -> String? {
        guard let failure = await loginFailure, let target = try? ConnectionString(place) else {
            try await requireOwnData()
            return nil
        }
        // Its port, socket directory and first address.
        let lines: [String] = Array(files.pidFileLines.dropFirst(3).prefix(3))
        let isListening: Bool = !target.usesSocket && lines.first == "\(target.port)" && lines.last != ""
        let isMisplaced: Bool = failure.kind == .unreachable && isReconfigured && !isListening
        guard isMisplaced || failure.isOurs && !failure.hasNoConnectionLeft else {
            return "the connection string of databases.\(name) was not verified: \(failure.message)"
        }
        throw PortError(.rejected, explanation(of: failure))
    }

    /// A name or a list of hosts may still lead to the old primary, and is not tried.
    private var loginFailure: PostgresFailure? {
        get async {
            guard let target = try? ConnectionString(place), target.hasAddress || target.isLocal,
                target.servers.count == 1
            else { return nil }
            return await PostgresFailure.of { _ = try ServerState.start(of: place, within: .seconds(5)) }
        }
    }

    private func explanation(of failure: PostgresFailure) -> String {
        let remedy: String = "correct it, its role or the server's configuration"
        return "the connection string of databases.\(name) does not work (\(failure.message)): \(remedy)"
    }
}
