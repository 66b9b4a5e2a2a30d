import AgentState
import Domain
import Glibc
import Host
import Ports
import PostgreSQL
import Synchronization

/// The end of an application's write permission, in files that the servers of this host read (``ServerFenceScript``).
package final class PermissionFile: Sendable {
    /// Where one copy is kept.
    struct Place: Hashable, Sendable {
        let path: String
        /// The user as whom it is written, if the directory is not the agent's own.
        var owner: String?
    }

    private struct State {
        /// `nil` until the fence has first opened or closed: what a predecessor has written stays until then.
        var end: Instant?
        /// Whether each was written the last time.
        var places: [Place: Bool] = [:]
    }

    private let state: Mutex<State> = Mutex(State())
    /// Held during a write, so that an older deadline cannot replace a newer one.
    private let writing: Mutex<Void> = Mutex(())
    private let clock = SystemTime()

    package init() {}

    package var isOpen: Bool { state.withLock { $0.end }.map { clock.instant < $0 } ?? false }

    /// Permits writes until then; ``Instant/boot`` ends the permission.
    package func set(_ end: Instant) async {
        state.withLock { $0.end = end }
        await refresh()
    }

    /// Writes every copy again.
    ///
    /// - Returns: whether none can permit more than it should.
    @discardableResult
    package func refresh() async -> Bool {
        var isSafe: Bool = true
        for place in state.withLock({ Array($0.places.keys) }) {
            let work: @Sendable () -> Bool = { self.write(to: place) }
            let isWritten: Bool
            if let owner = place.owner {
                isWritten = await DedicatedThread.run { Account(name: owner) }?.run(work) ?? false
            } else {
                isWritten = await DedicatedThread.run(work)
            }
            state.withLock { $0.places[place] = isWritten }
            isSafe = isSafe && (isWritten || access(place.path, F_OK) != 0)
        }
        return isSafe
    }

    /// Goes on with the file of an earlier agent, if there is one: a server may still follow it.
    package func resume(for application: ApplicationID, in directories: AgentDirectories) {
        let place = Place(of: application, in: directories)
        if access(place.path, F_OK) == 0 { add(place) }
    }

    /// Keeps a copy there from the next write on.
    func add(_ place: Place) { state.withLock { $0.places[place] = $0.places[place] ?? true } }

    func hasFailed(at place: Place) -> Bool { state.withLock { $0.places[place] == false } }

    private func write(to place: Place) -> Bool {
        writing.withLock { _ in
            guard let end = state.withLock({ $0.end }) else { return true }
            // The uptime is read first, so that a delay can only shorten the permission.
            guard let boot = Self.boot, let uptime = Self.uptime else { return false }
            let last: Int64 =
                end == .never
                ? ServerFenceScript.never : max(uptime + clock.instant.duration(to: end).wholeMilliseconds, 0)
            let digits: String = end == .boot ? "0" : "\(last)"
            let text: String = "\(boot) \(String(repeating: "0", count: max(Self.width - digits.count, 0)))\(digits)"
            if place.owner == nil, let slash = place.path.lastIndex(of: "/") {
                let directory: String = String(place.path[..<slash])
                if mkdir(directory, 0o755) == 0 { chmod(directory, 0o755) }
            }
            let new: String = "\(place.path).new"
            if Self.write(text, to: new, creating: true), rename(new, place.path) == 0 { return true }
            unlink(new)
            // On a full disk.
            if Self.write(text, to: place.path, creating: false) { return true }
            // A missing file permits nothing.
            unlink(place.path)
            return false
        }
    }

    private static func write(_ text: String, to path: String, creating: Bool) -> Bool {
        let file: Int32 = open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC | (creating ? O_CREAT : 0), 0o644)
        guard file >= 0 else { return false }
        defer { close(file) }
        return fchmod(file, 0o644) == 0 && pwrite(file, text, text.utf8.count, 0) == text.utf8.count
    }

    private static let boot: String? = TextFile.value(ServerFenceScript.bootFile)
    /// Every text has the same length, so that one can overwrite another.
    private static let width: Int = 19

    /// In milliseconds.
    static var uptime: Int64? {
        TextFile.read(ServerFenceScript.clockFile).flatMap { Double($0.prefix { $0 != " " }) }.map {
            Int64(($0 * 1000).rounded())
        }
    }
}

extension PermissionFile.Place {
    /// Beside the runtime directory, which only the agent may read.
    init(of application: ApplicationID, in directories: AgentDirectories) {
        self.init(path: "\(directories.runtime).permissions/\(application)")
    }
}
