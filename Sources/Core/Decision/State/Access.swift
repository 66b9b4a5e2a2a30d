import Domain
import OperatorAPI

/// API tokens, and the idempotency keys of completed commands.
package struct Access: Sendable {
    /// By digest. Expired tokens stay until they are removed, so that their holders get a precise error.
    private var tokens: [String: TokenView] = [:]
    /// The oldest first.
    private var completedCommands: [(key: IdempotencyKey, answer: String)] = []

    var allTokens: [TokenView] { tokens.values.sorted { $0.name < $1.name } }

    package func completedCommand(like key: IdempotencyKey) -> (key: IdempotencyKey, answer: String)? {
        completedCommands.last { $0.key.text == key.text && $0.key.by == key.by }
    }

    mutating func apply(_ event: AccessEvent, at time: Timestamp) {
        switch event {
        case .tokenAdded(let name, let digest, let role, let until, let by, _):
            remove(name)
            tokens[digest] = TokenView(name: name, may: role, until: until, addedBy: by, addedAt: time)
        case .tokenRemoved(let name, _, _): remove(name)
        case .orderTaken(let key, let answer):
            completedCommands.append((key, answer))
            if completedCommands.count > Self.maxIdempotencyKeys { completedCommands.removeFirst() }
        }
    }

    /// A backup does not know which tokens were revoked after it was taken.
    mutating func removeAllTokens() { tokens = [:] }

    private mutating func remove(_ name: TokenName) { tokens = tokens.filter { $0.value.name != name } }

    private static let maxIdempotencyKeys = 1000
}

extension Access {
    package enum Admission: Hashable, Sendable {
        /// With the name for the journal.
        case admitted(OperatorName)
        case refused(OperatorAnswer)
    }

    /// The one place where roles are checked: the command line, the console and the API all come here.
    ///
    /// - Parameters:
    ///   - command: the query or command.
    ///   - name: from the certificate of the connection.
    ///   - role: from the same.
    ///   - digest: of the token that was presented, if one was.
    ///   - now: the wall-clock time.
    /// - Returns: the name to record in the journal, or the refusal.
    package func admission(
        of command: OperatorCommand,
        by name: OperatorName,
        may role: OperatorRole,
        showing digest: String?,
        at now: Timestamp
    ) -> Admission {
        let needed = command.needs.rawValue
        let token = digest.flatMap { tokens[$0] }
        if digest != nil, let refusal = Self.refusal(of: token, for: command, at: now) { return .refused(refusal) }
        guard command.needs <= role else {
            let message = """
                this needs the role \(needed), and the certificate of \(name) may only \(role.rawValue); \
                to get one: holdfast pki issue operator \(name) --renew --may \(needed)
                """
            return .refused(OperatorAnswer(refusal: .role, message))
        }
        return .admitted(token?.name.holder ?? name)
    }

    private static func refusal(of token: TokenView?, for command: OperatorCommand, at now: Timestamp)
        -> OperatorAnswer?
    {
        let remedy = "holdfast token add NAME --may \(command.needs.rawValue) --for 90d"
        guard let token else {
            return OperatorAnswer(refusal: .token, "the token is not known, or was removed; to get one: \(remedy)")
        }
        guard now < token.until else {
            return OperatorAnswer(
                refusal: .token,
                "the token \(token.name) expired at \(token.until.text); to get another: \(remedy)"
            )
        }
        guard command.needs <= token.may else {
            let lack =
                "this needs the role \(command.needs.rawValue), and the token \(token.name) may only \(token.may.rawValue)"
            return OperatorAnswer(refusal: .role, "\(lack); to get one: \(remedy)")
        }
        guard case .addToken(_, _, _, let lasts, _) = command, lasts > token.until - now else { return nil }
        return OperatorAnswer(
            refusal: .role,
            "the token \(token.name) expires at \(token.until.text), and cannot add one that lasts longer"
        )
    }
}
