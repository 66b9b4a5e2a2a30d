import ConfigurationFile
import Domain
import Glibc
import Host
import LineTransport
import Ports
import StoreEtcd
import StoreSQLite
import TLS

/// holdfast-controller --check: verifies what controller.yaml references, and starts nothing. A running controller is
/// not disturbed.
struct ControllerCheck {
    private let path: String

    init(of path: String) { self.path = path }

    /// Prints a line for each item.
    ///
    /// - Returns: whether a controller can run with this file.
    func run() async -> Bool {
        var report = SetupReport(of: path)
        report.add(assumeServiceUser())
        let (keys, file): (ControllerKeys, ControllerFile)
        do throws(PortError) {
            let contents = try ConfigurationFile.read(ControllerConfiguration.self, from: path)
            (keys, file) = (contents.own, try ControllerFile(contents.shared, in: path))
        } catch {
            report.add(.error(error.message))
            return false
        }
        report.add(.configuration(path))
        report.add(ConfigurationFile.warnings(in: path))
        await report.add { () throws(PortError) in [.ok("region \(try keys.ownRegion(in: path))")] }
        await report.add { () throws(PortError) in
            let controller = try file.tls.controller(file.id, in: file.cluster)
            return file.tls.tried(of: "controller \(controller.id)", at: SystemTime().wall).1
        }
        report.add(file.issuer.findings + file.etcdIssuer.findings)
        let directory = StoreDirectory(file.dataDirectory.path)
        let running = directory.isInUse ? "a running controller" : nil
        let isDefault = directory.path == ControllerFile.defaultDataDirectory
        let isMadeByUnit = isDefault && access("/run/systemd/system", F_OK) == 0
        report.add(.directory("data_dir", directory.path, heldBy: running, isMadeByUnit: isMadeByUnit))
        if let backups = keys.backupDirectory?.path, !backups.hasPrefix(directory.path + "/") {
            report.add(.directory("backup_dir", backups, heldBy: nil, isMadeByUnit: false))
        }
        await report.add { () throws(PortError) in
            let address = try keys.address
            return [.address("listen", address, heldBy: running, requireFree: address.requireFree)]
        }
        if keys.statusListen != nil {
            await report.add { () throws(PortError) in
                let address = try keys.statusAddress
                return [.address("status_listen", address, heldBy: running, requireFree: address.requireFree)]
            }
        }
        if let links = keys.links {
            await report.add { () throws(PortError) in
                _ = try keys.pageLinks
                let (address, tls) = (try links.address, try links.tls)
                let month = Duration.seconds(30 * 86_400)
                var warnings = (tls?.current.warnings(at: SystemTime().wall, ahead: month) ?? []).map(\.description)
                if let tls, let host = WebAddress(links.url)?.host, ServerName(host).map(tls.current.isFor) != true {
                    let refusal = "browsers that reach this port will refuse it"
                    warnings.append("it is not for \(host), the host of links.url: \(refusal)")
                }
                return [
                    .ok("links.url \(links.url), not requested"),
                    .address("links.listen", address, heldBy: running, requireFree: address.requireFree),
                ] + warnings.map { .warning("links.certificate: \($0)") }
            }
        }
        if let url = keys.deadMan?.url {
            // Only validate the URL: a request would signal that a leader is alive.
            let isValid = WebAddress(url) != nil
            report.add(
                isValid
                    ? .ok("dead_man.url \(url), not requested")
                    : .error("dead_man.url: \(url) is no URL: write https://…")
            )
        }
        if let etcd = file.etcd { await report.add { () async throws(PortError) in try await members(of: etcd, file) } }
        return !report.hasErrors
    }

    /// The controller's unit runs it as a user of its own, who must be able to read and write what root can.
    private func assumeServiceUser() -> [SetupFinding] {
        guard geteuid() == 0, let user = getpwnam(Self.serviceUser)?.pointee else { return [] }
        guard initgroups(Self.serviceUser, user.pw_gid) == 0, setgid(user.pw_gid) == 0, setuid(user.pw_uid) == 0 else {
            return [.warning("tried as root, and not as the user \(Self.serviceUser), as which the unit runs it")]
        }
        return [.ok("tried as the user \(Self.serviceUser), as which the unit runs it")]
    }

    private static let serviceUser = "holdfast"

    /// Checks each member individually: otherwise the others would mask one that is down.
    private func members(of section: EtcdSection, _ file: ControllerFile) async throws(PortError) -> [SetupFinding] {
        let settings = try section.settings
        var findings: [SetupFinding] = []
        for endpoint in settings.endpoints {
            let member = try EtcdSettings(
                endpoints: [endpoint],
                trustFile: settings.trustFile,
                identity: settings.identity,
                account: settings.account
            )
            let store = try EtcdRestore(member, cluster: file.cluster)
            do throws(PortError) {
                let found = try await store.inspect(behind: .empty)
                findings.append(finding(found, at: endpoint, section))
            } catch {
                findings.append(.error("etcd.endpoints: \(error.message)"))
            }
            store.close()
        }
        return findings
    }

    private func finding(_ found: EtcdRestore.Found, at endpoint: String, _ section: EtcdSection) -> SetupFinding {
        switch found {
        case .cluster: return .ok("etcd \(endpoint)")
        case .nothing:
            guard section.initialControllers?.isEmpty != false else {
                return .ok("etcd \(endpoint), which has nothing of this cluster yet")
            }
            return .error("etcd.initial_controllers: \(endpoint) has nothing of this cluster yet; name its controllers")
        }
    }
}
