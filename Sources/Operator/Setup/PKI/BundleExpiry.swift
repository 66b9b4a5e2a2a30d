import Client
import Cryptography
import Domain
import FoundationEssentials
import OperatorAPI

// Hosts renew their own certificates, but not the copies in their bundles, and controllers never see those.
extension ClusterDirectory {
    /// The directory that would contain this CA, had `holdfast init` created it.
    init(containing pki: PKIDirectory) {
        let parts: [String] = pki.path.fields(separatedBy: "/")
        let root: String = pki.path.unicodeScalars.first == "/" ? "/" : ""
        let parent: String = root + parts.filter { !$0.isEmpty }.dropLast().joined(separator: "/")
        path = parent.isEmpty ? "." : parent
    }

    /// One warning for each region with bundles that expire within ``CertificateLifetime/warning``. A bundle that cannot be
    /// read is reported by the commands that need it.
    func bundleWarnings(_ times: TimeText) -> [String] {
        if let layout = (try? setUp())?.kubernetes { return secretWarnings(layout, times) }
        var due: [String: (hosts: [String], end: Timestamp)] = [:]
        for bundle in (try? hosts()) ?? [] {
            guard let end = bundle.expiry, end < times.now + CertificateLifetime.warning,
                let region = region(of: bundle)
            else { continue }
            due[region] = ((due[region]?.hosts ?? []) + [bundle.host], min(due[region]?.end ?? end, end))
        }
        return due.sorted { $0.key < $1.key }.map { region, group in
            let hosts: String = ShellText.word("\(region)=\(group.hosts.joined(separator: ","))")
            let remedy: String =
                (try? setUp())?.aws == nil
                ? "holdfast add-host \(hosts) --renew --dir \(ShellText.word(path))"
                : "\(ShellText.word(stackScript)) deploy"
            return "bundles in \(region) cannot set up a replacement host after \(times.both(group.end)): "
                + "renew them with \(remedy)"
        }
    }

    private func secretWarnings(_ layout: KubernetesLayout, _ times: TimeText) -> [String] {
        let issued: [PKIIndex.Entry] = (try? pki.index().certificates) ?? []
        let ends: [Timestamp] = layout.regions.flatMap(\.agents).compactMap { agent in
            issued.last { $0.name == agent.rawValue }?.expiresAt
        }
        guard let end = ends.min(), end < times.now + CertificateLifetime.warning else { return [] }
        return [
            "a pod that loses its volume cannot reconnect after \(times.both(end)): renew the Secrets with \(renderCommand)"
        ]
    }

    private func region(of bundle: HostModel) -> String? {
        if let pem = bundle.file("agent.crt"), case .agent(let region, _)? = try? holder(of: pem, in: bundle.host) {
            return region.rawValue
        }
        return bundle.file("controller.yaml")?.firstMatch(of: /(?m)^region: *["']?([\w.-]+)/).map { String($0.1) }
    }
}
