import Domain
import OperatorAPI

// Adding and removing tokens. ``Access`` says what they allow.
extension AdminRequests {
    /// A controller that is cut off does not know which tokens were removed, and only the leader knows all that were added.
    func admission(
        of command: OperatorCommand,
        by name: OperatorName,
        may role: OperatorRole,
        showing digest: String?,
        at now: Moment
    ) -> Access.Admission {
        let admission = cluster.access.admission(of: command, by: name, may: role, showing: digest, at: now.wall)
        let isUnknown = if case .refused(let answer) = admission { answer.refusal == .token } else { false }
        guard digest != nil, monitoring.isStoreSilent(at: now) || isUnknown && !isLeader else { return admission }
        return .refused(pointerToLeader(at: now))
    }

    mutating func addToken(
        _ name: TokenName,
        digest: String,
        may role: OperatorRole,
        lasts: Duration,
        reason: String,
        for request: RequestNumber,
        by operatorName: OperatorName
    ) {
        guard name.isWellFormed else { return answer(request, .usage, "\"\(name)\" cannot be the name of a token") }
        guard !cluster.access.allTokens.contains(where: { $0.name == name && now.wall < $0.until }) else {
            let remedy = "choose another name, or first: holdfast token remove \(name)"
            return answer(request, .refused, "there is a token \(name) already; \(remedy)")
        }
        let until = now.wall + lasts
        record(
            .access(.tokenAdded(name: name, digest: digest, may: role, until: until, by: operatorName, reason: reason))
        )
        answer(request, .done, "the token \(name) may \(role.rawValue) until \(until.text)")
    }

    mutating func removeToken(
        _ name: TokenName,
        reason: String,
        for request: RequestNumber,
        by operatorName: OperatorName
    ) {
        guard cluster.access.allTokens.contains(where: { $0.name == name }) else {
            return answer(request, .usage, "there is no token \(name)")
        }
        record(.access(.tokenRemoved(name: name, by: operatorName, reason: reason)))
        let added = cluster.access.allTokens.filter { $0.addedBy == name.holder }.map(\.name.rawValue)
        let rest = added.isEmpty ? "" : "; those that it has added stay: \(added.joined(separator: ", "))"
        answer(request, .done, "the token \(name) is removed\(rest)")
    }
}
