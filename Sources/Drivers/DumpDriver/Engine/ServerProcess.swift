import Domain
import FileDriver
import FoundationEssentials
import Glibc
import Host
import Ports

/// A process, as /proc shows it. The paths that it reports are those of its own mount namespace.
package struct ServerProcess: Sendable {
    /// Its directory in /proc, as this host reaches it.
    package let entry: Directory
    package let program: String
    /// Its working directory.
    package let directory: String

    /// `nil` if it has ended, or belongs to another user.
    package init?(at entry: Directory) {
        guard let program = TextFile.read("\(entry)/comm")?.trimmed, let directory = entry.appending("cwd").target
        else {
            return nil
        }
        (self.entry, self.program, self.directory) = (entry, program, directory)
    }

    package var openFiles: [String] { entry.appending("fd").targets }

    /// The commands that stop and start this process of the host: those of its systemd unit, or else `stop` and its
    /// present command line, after `launcher` and before `options`.
    package func control(stop: [String], launcher: [String] = [], options: [String] = []) async -> [String: [String]] {
        if let unit = await unit() {
            return ["stop": ["systemctl", "stop", unit], "start": ["systemctl", "start", unit]]
        }
        let origin: Substring? = words(in: "environ").first { $0.hasPrefix("PWD=") }?.dropFirst("PWD=".count)
        // With that variable, the next discovery finds the same directory.
        let directory = String(origin ?? "/")
        let program: String = (entry.appending("exe").target ?? program).replacing(#/ \(deleted\)$/#, with: "")
        let detached: [String] = ["sh", "-c", #"setsid -f "$@" </dev/null >/dev/null 2>&1"#, "sh"]
        let arguments: ArraySlice<String> = words(in: "cmdline").dropFirst()
        // The server may have been started by this very command.
        let line: [String] = launcher + [program] + arguments + options.filter { !arguments.contains($0) }
        return ["stop": stop, "start": detached + ["env", "-C", directory, "PWD=\(directory)"] + line]
    }

    package static func absence(serving subject: String) -> PortError {
        let remedy: String = "run this as root, beside a server that is not in a container"
        return PortError(.rejected, "no process of this host serves \(subject); \(remedy)")
    }

    /// `nil` unless it is the main process of a service.
    private func unit() async -> String? {
        let groups: String = TextFile.read("\(entry)/cgroup") ?? ""
        guard let unit = groups.firstMatch(of: #/(?m)^0::/system\.slice/(?:.*/)?([^/\n]*\.service)$/#)?.1 else {
            return nil
        }
        let main: String? = try? await Place.host(named: "systemctl")
            .run(["systemctl", "show", "--value", "-p", "MainPID", String(unit)])
        return main.map { entry.path.hasSuffix("/\($0)") } == true ? String(unit) : nil
    }

    private func words(in file: String) -> [String] {
        let bytes: [UInt8] = TextFile.bytes("\(entry)/\(file)", atMost: 1 << 20) ?? []
        return bytes.split(separator: 0, omittingEmptySubsequences: false).dropLast().map {
            String(decoding: $0, as: UTF8.self)
        }
    }
}

extension Account {
    /// Runs the program that follows it as this user.
    package var launcher: [String] { id == geteuid() ? [] : setpriv }
}

extension Directory {
    package var ownerName: String? { attributes.flatMap { Account(id: $0.st_uid) }?.name }

    /// Where it leads, if it is a symbolic link.
    package var target: String? { try? FileManager.default.destinationOfSymbolicLink(atPath: path) }

    /// Where the symbolic links in it lead.
    package var targets: [String] { ((try? entries()) ?? []).compactMap { appending($0).target } }
}
