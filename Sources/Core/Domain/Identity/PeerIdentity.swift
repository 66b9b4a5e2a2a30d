/// The identity of a peer, from its certificate (SPIFFE, https://spiffe.io).
package enum PeerIdentity: Hashable, Sendable {
    case agent(region: RegionID, id: AgentID)
    case controller(ControllerID)
    case `operator`(OperatorName, may: OperatorRole = .act)

    /// The identity in the form `spiffe://CLUSTER/agent/REGION/ID`.
    package func uri(cluster: String) -> String {
        switch self {
        case .agent(let region, let id): "spiffe://\(cluster)/agent/\(region)/\(id)"
        case .controller(let id): "spiffe://\(cluster)/controller/\(id)"
        case .operator(let name, .act): "spiffe://\(cluster)/operator/\(name)"
        case .operator(let name, let role): "spiffe://\(cluster)/operator/\(name)/\(role.rawValue)"
        }
    }

    /// Reads the form that ``uri(cluster:)`` writes; `nil` for another cluster and for anything else.
    package init?(uri: some StringProtocol, cluster: String) {
        let parts = uri.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count > 4, parts[0] == "spiffe:", parts[1].isEmpty, parts[2] == cluster else { return nil }
        switch (parts[3], parts.count) {
        case ("agent", 6): self = .agent(region: RegionID(parts[4]), id: AgentID(parts[5]))
        case ("controller", 5): self = .controller(ControllerID(parts[4]))
        case ("operator", 5): self = .operator(OperatorName(parts[4]))
        case ("operator", 6):
            guard let role = OperatorRole(rawValue: String(parts[5])) else { return nil }
            self = .operator(OperatorName(parts[4]), may: role)
        case (_, _): return nil
        }
        guard areNamesWellFormed else { return nil }
    }

    private var areNamesWellFormed: Bool {
        switch self {
        case .agent(let region, let id): region.isWellFormed && id.isWellFormed
        case .controller(let id): id.isWellFormed
        case .operator(let name, _): name.isWellFormed
        }
    }
}

/// A problem with a peer's certificate that needs an operator's attention.
package enum CertificateFault: Hashable, Sendable {
    /// It is accepted, but expires soon.
    case endsSoon(Timestamp)
    case expired(Timestamp)
    case notValidBefore(Timestamp)
    case revoked
    /// It was issued by another CA, so its identity is unverified.
    case foreign
}
