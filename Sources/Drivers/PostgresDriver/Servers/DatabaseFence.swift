import Driver
import Domain
import Host
import Ports
import PostgreSQL

/// Stops all writes to a server of this host, at once and permanently, and prints its results as hooks do.
///
/// First it changes the settings, so that the server is read-only after any start. Then it stops the server with all
/// its processes. So there is no state in between, and the fence can be interrupted at any moment and run again.
package struct DatabaseFence: DatabaseWork {
    private let order: ServerOperation
    private let stops: Bool
    private let files: ServerFiles
    private let processes: ServerProcesses

    /// - Parameters:
    ///   - order: the server, and on whose behalf it is fenced.
    ///   - stops: whether the server is left stopped.
    package init(_ order: ServerOperation, stops: Bool) {
        self.order = order
        self.stops = stops
        files = order.files(within: Self.longestProgram)
        processes = ServerProcesses(data: files.data)
    }

    /// - Throws: why it may still take writes, or may do so after its next start.
    package func run() async throws(PortError) {
        try order.requireCurrentEpoch()
        // A disk that hangs does not tell either. A read-only server may have been ordered to take writes.
        let isLeftAlone = if await isReadOnly == true { await isStandbyAtRest } else { false }
        if !isLeftAlone { try await fence() }
        try requireNoWrites()
        order.print(isLeftAlone ? "follows another server: it takes no writes" : "no longer takes writes")
        await tellEnd()
        if stops {
            try await files.leaveStopped()
            order.print("is stopped")
        } else {
            await comeBack()
        }
        try requireNoWrites()
        if !isLeftAlone, try !files.isFenced {
            throw PortError(.rejected, "the server was unfenced meanwhile")
        }
    }

    /// Whether it is done; `nil` where that is unknown.
    package func isDone() async -> Bool? {
        guard let isReadOnly = await isReadOnly, let isFenced = try? files.isFenced else { return nil }
        guard !stops || processes.isEmpty else {
            order.print("not done: the server runs")
            return false
        }
        var isDone = isReadOnly && !takesWrites
        if isDone, !isFenced { isDone = await isStandbyAtRest }
        if isDone { await tellEnd() } else { order.tellNotDone() }
        return isDone
    }

    /// Whether it follows another server and was not ordered to do anything else: such an order would have ended the
    /// connection as soon as everything was applied. A busy standby is rarely seen with everything applied.
    private var isStandbyAtRest: Bool {
        get async {
            let deadline = SystemTime().instant + Self.longestRush
            while case .standby(let standby)? = try? order.look(), standby.isReceiving {
                if standby.replayed == standby.received { return true }
                guard SystemTime().instant < deadline else { return false }
                await Pace().pause()
            }
            return false
        }
    }

    private var isReadOnly: Bool? {
        get async {
            do throws(PortError) { return try await files.isReadOnly } catch {
                order.print(error.message)
                return nil
            }
        }
    }

    /// The files may belong to another server than the one that answers.
    private func requireNoWrites() throws(PortError) {
        guard takesWrites else { return }
        let message = "the server that dsn_file leads to still takes writes: its data are not in \(files.data)"
        throw PortError(.rejected, message)
    }

    private var takesWrites: Bool { if case .primary? = try? order.look() { true } else { false } }

    private func fence() async throws(PortError) {
        let (reason, wasStandby) = (order.reason, (try? files.isUnchangedStandby) ?? false)
        repeat {
            if (try? await files.fence(because: reason)) == nil { try await fenceOnceStopped(because: reason) }
            try await processes.end()
            // A server that was about to take writes may have removed the mark before it stopped.
        } while try !files.isFenced
        // It may have taken writes until it stopped.
        if wasStandby, let control = try? await files.control(), (try? files.hasEndedAsStandby(control)) == true {
            try? await files.noteStandby()
        }
    }

    /// On a full disk the server's own files may have to make room first.
    private func fenceOnceStopped(because reason: String) async throws(PortError) {
        try await processes.end()
        try? await files.removeTransientFiles()
        do throws(PortError) { try await files.fence(because: reason) } catch {
            // A server that cannot be made read-only must not be started again.
            try await files.leaveStopped()
            let message = """
                \(error.message): the server is stopped, but would take writes again after a start; make its disk writable, and \
                fence it again
                """
            throw PortError(.rejected, message)
        }
    }

    /// Writes have ended, so reading a long log may take its time.
    private func tellEnd() async {
        let files = order.files()
        guard let control = try? await files.control() else { return }
        if let end = await files.logEnd(control) { order.print("::output lsn=\(end)") }
        order.print("::output timeline=\(control.timeline)")
    }

    /// Readers may go on. This is not waited for long, and its failure does not matter.
    private func comeBack() async {
        let deadline = SystemTime().instant + Self.longestStart
        do throws(PortError) { try await files.start(within: Self.longestStart) } catch {
            order.print("\(error.message): the server is fenced nevertheless")
            return
        }
        while SystemTime().instant < deadline {
            switch try? order.look() {
            case .fenced, .standby: return order.print("answers, and is read-only")
            case .primary, nil: await Pace().pause()
            }
        }
        order.print("does not answer yet; it will be read-only")
    }

    /// How long each program may take that works on the files.
    private static let longestProgram = Duration.seconds(2)
    private static let longestRush = Duration.seconds(2)
    private static let longestStart = Duration.seconds(10)
}
