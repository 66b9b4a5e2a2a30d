import AgentFile
import ConfigurationFile
import Domain
import FoundationEssentials
import Glibc
import Host
import PostgreSQL

extension ServerDefinition {
    /// What a ``ServerFence`` needs of a server that agent.yaml does not describe. It blocks.
    ///
    /// `nil` unless the probe's session is a process of this host, outside any container.
    package init?(running probe: ActivityProbe, for application: ApplicationID) {
        let files: FileManager = .default
        guard let session = probe.session(within: .seconds(5)), let backend = ProcessEntry(pid: session.process),
            let data = try? files.destinationOfSymbolicLink(atPath: "/proc/\(backend.pid)/cwd"),
            let program = try? files.destinationOfSymbolicLink(atPath: "/proc/\(backend.pid)/exe"),
            let lines = TextFile.read("\(data)/postmaster.pid")?.fields(separatedBy: "\n"), lines.count > 3,
            lines[0] == "\(backend.parent)", lines[3] == session.port
        else { return nil }
        var status = stat()
        guard stat(data, &status) == 0, let owner = Account(id: status.st_uid) else { return nil }
        let programs = ConfiguredPath(URL(filePath: program).deletingLastPathComponent().path)
        self.init(application: application, data: ConfiguredPath(data), programs: programs, owner: owner.name)
    }
}
