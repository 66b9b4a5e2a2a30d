import ConfigurationFile
import Domain
import Host
import Ports
import PostgreSQL

// What `holdfast-agent --check` reports about a fence. It changes nothing.

extension FenceDefinition {
    /// Checks the fence that was built from this definition, without closing or opening it.
    package func findings(of fence: any Fence, in environment: [String: String]) async -> [SetupFinding] {
        let key = "fences.\(fence.description.application)"
        let commands = [close, open, extend, hardStop?.command].compactMap { $0?.words }
        var defects = commands.compactMap { Command($0, user: user).defect(in: environment) }
        if let fence = fence as? LayeredFence, let failure = await fence.ports.tryInstallation() {
            defects.append("the kernel would not install it: \(failure)")
        }
        await (fence as? PostgresFence)?.inspect()
        if let defect = fence.description.defect { defects.append(defect) }
        // Some defects already name the faulty setting.
        guard defects.isEmpty else { return defects.map { .error($0.hasPrefix("\(key).") ? $0 : "\(key): \($0)") } }
        let guarded =
            switch kind {
            case .nftables: "ports \((ports ?? []).map(String.init).joined(separator: ", "))"
            case .command: "its commands"
            case .postgres: "the tables of its database"
            case .stateless: "stateless, so it stops no writes"
            }
        let bound: String = isStateless ? "" : ", closed within \(fence.description.bound.text)"
        var findings: [SetupFinding] = [.ok("\(key): \(guarded)\(bound)")]
        if let defect: String = await (fence as? LayeredFence)?.ports.tryBackstop() {
            findings.append(.warning("\(key): a firewall reload can open the fence: \(defect)"))
        }
        return findings + (await gaps(of: fence.description.application, at: key))
    }

    /// What a fence in a database does not cover.
    private func gaps(of application: ApplicationID, at key: String) async -> [SetupFinding] {
        guard let text = try? connectionString(for: application) else { return [] }
        let inspection = await DedicatedThread.run { () -> TableFenceSetup.Inspection? in
            try? TableFenceSetup(at: text).inspect()
        }
        return (inspection?.gaps ?? []).map { .warning("\(key): \($0)") }
    }
}
