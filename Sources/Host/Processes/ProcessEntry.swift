import Glibc

/// A process as `/proc/PID/stat` shows it (proc(5)).
package struct ProcessEntry: Hashable, Sendable {
    package let pid: pid_t
    package let parent: pid_t
    /// Its state; `Z` and `X` are dead.
    package let state: Character
    /// When it started, in clock ticks since boot. With the id it identifies a process during one boot.
    package let startTicks: UInt64

    /// `nil` if there is no such process.
    package init?(pid: pid_t) {
        guard let text = TextFile.read("/proc/\(pid)/stat"), let nameEnd = text.lastIndex(of: ")") else { return nil }
        let fields = text[text.index(after: nameEnd)...].split(separator: " ")
        guard fields.count > 19, let state = fields[0].first, let parent = pid_t(fields[1]),
            let startTicks = UInt64(fields[19])
        else { return nil }
        self.pid = pid
        self.parent = parent
        self.state = state
        self.startTicks = startTicks
    }

    package var isAlive: Bool { state != "Z" && state != "X" }

    /// Whether this entry is the same process as the other, and alive.
    package func isSame(as other: ProcessEntry) -> Bool { isAlive && startTicks == other.startTicks }

    /// All processes.
    package static func all() -> [ProcessEntry] {
        guard let directory = opendir("/proc") else { return [] }
        defer { closedir(directory) }
        var entries: [ProcessEntry] = []
        while let entry = readdir(directory) {
            let name = withUnsafePointer(to: &entry.pointee.d_name) {
                $0.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
            }
            if let pid = pid_t(name), let process = ProcessEntry(pid: pid) { entries.append(process) }
        }
        return entries
    }
}
