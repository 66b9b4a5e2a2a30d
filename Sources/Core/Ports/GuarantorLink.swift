import Domain

/// An agent's way to the guarantors of its leases (safety contract, 3.18).
package protocol GuarantorLink: Sendable {
    /// Sends one request, and takes the answer only from the agent that the guarantor names. Returns within seconds.
    func ask(_ guarantor: Guarantor, _ request: PromiseRequest) async throws(PortError) -> PromiseAnswer
}
