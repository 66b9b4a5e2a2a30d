import AgentState
import CDriverScripts
import Domain
import Driver
import FileDriver
import Glibc
import Host
import Ports

/// Freezes the processes of containers for an instant, and makes sure that they continue (safety contract, 3.17).
///
/// Their sockets stay open, so requests wait. It uses `SIGSTOP`, because `docker pause` marks a container as unhealthy until
/// its next health check, for which time proxies refuse its requests.
///
/// The processes are listed on disk first. If this one dies or hangs, a watchdog continues them. If that dies too, the list
/// makes a backup due, which begins by continuing them.
struct ServiceFreeze: Sendable {
    private let site: ComposeSite
    private let list: String
    private let stops: ServiceStops
    private var thawing: [String] { ["sh", "-c", String(cString: script_compose_thaw), "sh", list] }

    init(_ site: ComposeSite, in directories: AgentDirectories) {
        (self.site, list) = (site, directories.frozenProcesses(of: site.name))
        stops = ServiceStops(of: site.name, in: directories)
    }

    /// `tiers` are in the order in which they start. Clients are frozen before their servers.
    func hold(_ tiers: [[Container]], during work: @escaping @Sendable () async throws(PortError) -> Void)
        async throws(PortError)
    {
        let roots: [[Int32]] = tiers.reversed().map {
            $0.filter { $0.status == "running" }.map { Int32(clamping: $0.pid) }
        }
        guard !roots.joined().isEmpty else { return try await work() }
        let stores: Set<Int32> = Set(tiers.joined().filter(\.isStore).map { Int32(clamping: $0.pid) })
        let limit: Duration = site.definition.freezeLimit
        let lock: FileLock? = try await DedicatedThread.run { () throws(PortError) in
            try FileLock.take("\(list).lock", .exclusive, within: .seconds(5))
        }
        guard let lock else { throw PortError(.unavailable, "another backup has frozen the services; try again") }
        defer { lock.release() }
        let watchdog: String = #"trap '' TERM HUP INT; flock -w "$1" "$2" true; shift 2; exec "$@""#
        let detached: [String] = [
            "sh", "-c", #"setsid --fork "$@" </dev/null >/dev/null 2>&1"#, "sh", "sh", "-c", watchdog, "sh",
        ]
        let patience: String = "\(limit.components.seconds + 2)"
        _ = try await BackupTool(Command(detached + [patience, "\(list).lock"] + thawing), named: "the watchdog")
            .output(atMost: 0)
        let timeout = Precondition(every: limit) { () throws(PortError) in
            // A retry would make requests wait as long again.
            try stops.record(at: SystemTime().wall)
            throw PortError(
                .unavailable,
                "gave up after requests had waited for \(limit.text); exclude large files that keep changing, or raise \(site.setting).max_downtime"
            )
        }
        var failure: PortError?
        do throws(PortError) {
            try await timeout.hold { () async throws(PortError) in
                let frozen: [Int32] = try await freeze(roots, stores: stores)
                try await work()
                // The engine kills a health check that takes too long. If the first process is gone, another may have started.
                let mains: Set<Int32> = Set(roots.joined())
                guard frozen.allSatisfy({ ProcessStatus(of: $0)?.isAtRest ?? !mains.contains($0) }) else {
                    throw PortError(.unavailable, "a service was continued or restarted during the cut; try again")
                }
            }
        } catch {
            failure = error
        }
        try await StepContext.cleanUp { () async throws(PortError) in try await thaw() }
        if let failure { throw failure }
    }

    /// Continues what this or an earlier process has frozen.
    func thaw() async throws(PortError) {
        guard Directory(path: list).exists else { return }
        _ = try await BackupTool(Command(thawing), named: "continuing the services").output(atMost: 0)
    }

    /// Returns once each thread has stopped. A parent stops before its children, which it would otherwise see stopped, or
    /// wait for in `vfork`.
    private func freeze(_ tiers: [[Int32]], stores: Set<Int32>) async throws(PortError) -> [Int32] {
        let file: Int32 = open(list, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        defer { close(file) }
        func record(_ line: String) throws(PortError) {
            guard write(file, "\(line)\n", line.utf8.count + 1) == line.utf8.count + 1 else {
                throw PortError(.unavailable, "\(list) cannot be written: \(errorText(errno))")
            }
        }
        try record(TextFile.read("/proc/sys/kernel/random/boot_id")?.trimmed ?? "")
        let deadline: Instant = SystemTime().instant + Self.maxStopping
        var frozen: [Int32] = []
        for roots in tiers where !roots.isEmpty {
            let namespaces: Set<String> = Set(roots.compactMap(ProcessStatus.namespace))
            guard namespaces.count == roots.count, !namespaces.contains(ProcessStatus.namespace(of: getpid()) ?? "")
            else {
                throw PortError(
                    .unavailable,
                    "a service has ended during the backup, or Holdfast runs in its container; try again"
                )
            }
            // Without clients, a server finishes its statements. Some tables, such as MyISAM's, are intact only then.
            let settled: Instant = SystemTime().instant + Self.maxSettling
            while !stores.isDisjoint(with: roots), SystemTime().instant < settled,
                !ProcessStatus.all(in: namespaces).allSatisfy({ $0.hasOnlyThreads(in: "SITtZX") })
            {
                await DedicatedThread.pause(.milliseconds(2))
            }
            while case let active = ProcessStatus.all(in: namespaces).filter({ !$0.isAtRest }), !active.isEmpty {
                guard SystemTime().instant < deadline, !Task.isCancelled else {
                    throw PortError(
                        .unavailable,
                        "process \(active[0].id) is waiting for a disk, and cannot be frozen; try again"
                    )
                }
                let waiting: Set<Int32> = Set(active.map(\.id))
                let next: [Int32] = active.filter { !waiting.contains($0.parent) }.map(\.id)
                let new: [Int32] = next.filter { !frozen.contains($0) }
                if !new.isEmpty { try record(new.map(String.init).joined(separator: " ")) }
                frozen += new
                for id in next { kill(id, SIGSTOP) }
                await DedicatedThread.pause(.milliseconds(1))
            }
        }
        return frozen
    }

    private static let maxSettling: Duration = .milliseconds(500)
    private static let maxStopping: Duration = .seconds(5)
}

/// A process of this host, as proc_pid_stat(5) shows it.
private struct ProcessStatus {
    let id: Int32
    let parent: Int32

    init?(of id: Int32) {
        let fields: [Substring] = Self.fields(of: "/proc/\(id)")
        guard fields.count > 1, let parent = Int32(fields[1]) else { return nil }
        (self.id, self.parent) = (id, parent)
    }

    /// Whether each of its threads is stopped or dead.
    var isAtRest: Bool { hasOnlyThreads(in: "TtZX") }

    func hasOnlyThreads(in states: String) -> Bool {
        let tasks = Directory(path: "/proc/\(id)/task")
        return ((try? tasks.entries()) ?? []).allSatisfy {
            states.contains(Self.fields(of: "\(tasks)/\($0)").first ?? "X")
        }
    }

    /// Of its mounts, which a process from `docker exec` shares although it is no descendant.
    static func namespace(of id: Int32) -> String? { Directory(path: "/proc/\(id)/ns/mnt").target }

    /// The processes in these namespaces, and their descendants, which may have sandboxes of their own.
    static func all(in namespaces: Set<String>) -> [ProcessStatus] {
        var found: [Int32] = ((try? Directory(path: "/proc").entries()) ?? []).compactMap { Int32($0) }.filter {
            namespace(of: $0).map(namespaces.contains) == true
        }
        var (known, index): (Set<Int32>, Int) = (Set(found), 0)
        while index < found.count {
            let children: [Substring] = (TextFile.read("/proc/\(found[index])/task/\(found[index])/children") ?? "")
                .split(separator: " ")
            found += children.compactMap { Int32($0) }.filter { known.insert($0).inserted }
            index += 1
        }
        return found.compactMap(ProcessStatus.init)
    }

    /// The state and the parent. They follow the name of its program, which may contain anything.
    private static func fields(of entry: String) -> [Substring] {
        let bytes: [UInt8] = TextFile.bytes("\(entry)/stat", atMost: 4096) ?? []
        guard let end = bytes.lastIndex(of: UInt8(ascii: ")")) else { return [] }
        return String(decoding: bytes[end...].dropFirst().prefix(16), as: UTF8.self).split(separator: " ")
    }
}
