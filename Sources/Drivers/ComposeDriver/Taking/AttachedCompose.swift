import Domain
import FileDriver
import Host
import Ports

extension Deployment {
    /// A `docker compose up` in the foreground exits when its containers stop. A systemd unit that runs it then removes or
    /// restarts them (docker/compose issue 4266).
    func requireDetached() throws(PortError) {
        for pid in try Directory(path: "/proc").entries() where Int(pid) != nil {
            guard TextFile.read("/proc/\(pid)/comm")?.trimmed == "docker-compose" else { continue }
            let words: [String] = (TextFile.read("/proc/\(pid)/cmdline") ?? "").split(separator: "\0").map(String.init)
            guard isAttached(by: words, in: Directory(resolving: "/proc/\(pid)/cwd")) else { continue }
            let remedy: String = "add --detach, and in a systemd unit Type=oneshot and RemainAfterExit=yes"
            throw PortError(
                .rejected,
                "docker compose up runs in the foreground (process \(pid)), and may exit when services stop; \(remedy)"
            )
        }
    }

    func isAttached(by words: [String], in workingDirectory: Directory) -> Bool {
        guard let up = words.firstIndex(of: "up"),
            !words[up...].contains(where: { $0.wholeMatch(of: #/-\w*d\w*|--(detach|wait|no-start)(=true)?/#) != nil })
        else { return false }
        let options: [Substring] = words[..<up].flatMap { $0.split(separator: "=", maxSplits: 1) }
        let named: [Directory] = zip(options, options.dropFirst()).compactMap { (option, value) -> Directory? in
            guard ["-f", "--file", "--project-directory"].contains(option) else { return nil }
            return Directory(resolving: value.hasPrefix("/") ? String(value) : "\(workingDirectory)/\(value)")
        }
        let own: [Directory] = files.prefix(1).map { Directory(resolving: $0) } + [directory]
        return named.isEmpty ? workingDirectory == directory : named.contains(where: own.contains)
    }
}
