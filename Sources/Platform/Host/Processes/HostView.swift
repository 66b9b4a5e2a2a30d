import CLinux
import Glibc
import Ports

/// The host's own view of its files, for everything that an agent runs or reads on behalf of operators.
///
/// Many settings of a systemd unit (`PrivateTmp`, `ProtectHome`, `ProtectKernelModules`, …) give a service its own
/// mounts (systemd.exec(5)). The service sees what the host mounts, but its own unmounts do not reach the host: a fence
/// that unmounts would report "closed" while the host still writes. So commands run among the mounts of the process
/// that started the agent.
package enum HostView {
    /// Why commands of this process cannot reach the host's mounts; `nil` if they can. Blocks for a moment.
    package static func defect() async -> String? {
        await DedicatedThread.run {
            do throws(PortError) {
                try enter()
                return nil
            } catch {
                return error.message
            }
        }
    }

    /// Gives the calling thread, and everything that it starts, the host's mounts and the usual umask. The thread must
    /// end with its work.
    package static func enter() throws(PortError) {
        // A thread has its own umask and mounts only when it shares them with no other. Some containers forbid that;
        // there the agent's view is the container's.
        let isAlone = unshare(holdfast_clone_fs) == 0
        if isAlone { umask(defaultUmask) }
        guard let mounts else { return }
        let here = getcwd(nil, 0)
        defer { free(here) }
        // setns(2) leads to the root directory, and paths may be relative to this one.
        guard isAlone, let here, setns(mounts, holdfast_clone_newns) == 0, chdir(here) == 0 else {
            let cause = "the agent has a private mount namespace and cannot enter the host's: \(errorText(errno))"
            throw PortError(.rejected, "\(cause); remove Private…, Protect… and Restrict… from its unit")
        }
    }

    /// The mounts of the process that started the agent, where they differ; `nil` if they are the same.
    private static let mounts: Int32? = {
        guard onlyFollowsOthers, let own = Identity("/proc/self/ns/mnt") else { return nil }
        var process = ProcessEntry(pid: getppid())
        while let ancestor = process {
            let theirs = "/proc/\(ancestor.pid)/ns/mnt"
            guard let other = Identity(theirs) else { return nil }
            if other != own {
                // With another root directory it is a container, and its commands were written for that.
                guard Identity("/proc/\(ancestor.pid)/root/") == Identity("/") else { return nil }
                let file = open(theirs, O_RDONLY | O_CLOEXEC)
                return file >= 0 ? file : nil
            }
            process = ProcessEntry(pid: ancestor.parent)
        }
        return nil
    }()

    /// Whether the mounts receive changes but pass none on, as systemd arranges it (mount_namespaces(7), `master:`).
    /// Mounts that an operator made with unshare(1) are private on purpose.
    private static var onlyFollowsOthers: Bool {
        let mounts = TextFile.read("/proc/self/mountinfo") ?? ""
        let lines = mounts.split(separator: "\n").map { $0.split(separator: " ") }
        let root = lines.last { $0.count > 6 && $0[4] == "/" } ?? []
        return root.dropFirst(6).prefix { $0 != "-" }.contains { $0.hasPrefix("master:") }
    }

    /// Identifies a file.
    private struct Identity: Equatable {
        var device: dev_t
        var number: ino_t

        /// `nil` if there is no file, or this user cannot access it.
        init?(_ path: String) {
            var status = stat()
            guard stat(path, &status) == 0 else { return nil }
            (device, number) = (status.st_dev, status.st_ino)
        }
    }

    private static let defaultUmask: mode_t = 0o022
}
