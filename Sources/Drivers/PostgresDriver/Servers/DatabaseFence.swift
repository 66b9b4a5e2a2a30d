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
    private let operation: ServerOperation
    private let stops: Bool
    private let files: ServerFiles
    private var context: StepContext { operation.context }
    private let processes: ServerProcesses

    /// - Parameters:
    ///   - operation: the server, and on whose behalf it is fenced.
    ///   - stops: whether the server is left stopped.
    package init(_ operation: ServerOperation, stops: Bool) {
        self.operation = operation
        self.stops = stops
        files = operation.files(within: Self.programTimeout)
        processes = ServerProcesses(data: files.data)
    }

    /// - Throws: why it may still accept writes, or may do so after its next start.
    package func run() async throws(PortError) {
        // A hung disk gives no answer either. A read-only server may have a pending promotion.
        let isLeftAlone = if await isReadOnly == true { await isStandbyAtRest } else { false }
        if !isLeftAlone { try await context.mutate(fence) }
        try requireNoWrites()
        context.print(isLeftAlone ? "follows another server: it takes no writes" : "no longer takes writes")
        await reportEnd()
        if stops {
            try await files.leaveStopped()
            context.print("is stopped")
        } else {
            await restartForReaders()
        }
        try requireNoWrites()
        if !isLeftAlone, try !files.isFenced {
            throw PortError(.rejected, "the server was unfenced meanwhile")
        }
    }

    /// Whether it is done; `nil` if that is unknown.
    package func isDone() async -> Bool? {
        guard let isReadOnly = await isReadOnly, let isFenced = try? files.isFenced else { return nil }
        guard !stops || processes.isEmpty else {
            context.print("not done: the server runs")
            return false
        }
        var isDone = isReadOnly && !takesWrites
        if isDone, !isFenced { isDone = await isStandbyAtRest }
        if isDone { await reportEnd() } else { operation.reportNotDone() }
        return isDone
    }

    /// Whether it follows another server and has no pending promotion, which would have ended the connection as soon as
    /// everything was applied. A busy standby is rarely seen with everything applied.
    private var isStandbyAtRest: Bool {
        get async {
            let isAtRest: Bool? = try? await context.poll(.server, within: Self.fastStopTimeout) {
                () async throws(PortError) -> Polled<Bool> in
                guard case .standby(let standby)? = try? operation.probe(), standby.isReceiving else {
                    return .done(false)
                }
                return standby.replayed == standby.received ? .done(true) : .pending("")
            }
            return isAtRest ?? false
        }
    }

    private var isReadOnly: Bool? { get async { await context.inspect { try await files.isReadOnly } } }

    /// The files may belong to another server than the one that answers.
    private func requireNoWrites() throws(PortError) {
        guard takesWrites else { return }
        let message = "the server that dsn_file leads to still takes writes: its data are not in \(files.data)"
        throw PortError(.rejected, message)
    }

    private var takesWrites: Bool { if case .primary? = try? operation.probe() { true } else { false } }

    /// It must not stop halfway: the settings alone leave a running server writable.
    private func fence() async throws(PortError) {
        let (reason, wasStandby) = (operation.reason, (try? files.isUnchangedStandby) ?? false)
        repeat {
            if (try? await files.fence(because: reason)) == nil { try await fenceOnceStopped(because: reason) }
            try await processes.end()
            // A server that was about to accept writes may have removed the mark before it stopped.
        } while try !files.isFenced
        // It may have taken writes until it stopped.
        if wasStandby, let control = try? await files.control(), (try? files.hasEndedAsStandby(control)) == true {
            try? await files.change { $0.noteStandby() }
        }
    }

    /// On a full disk, some of the server's own files may have to be removed first.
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

    /// Writes have ended, so reading a lot of WAL may take its time.
    private func reportEnd() async {
        let files = operation.files()
        guard let control = try? await files.control() else { return }
        context.output("lsn", await files.walEnd(control))
        context.output("timeline", control.timeline)
    }

    /// Lets readers continue. This is not waited for long, and its failure does not matter.
    private func restartForReaders() async {
        let deadline = SystemTime().instant + Self.maxStartTime
        do throws(PortError) { try await files.start(within: Self.maxStartTime) } catch {
            context.print("\(error.message): the server is fenced nevertheless")
            return
        }
        // In a planned move, the promotion may be waiting.
        let answer: Void? = try? await context.wait(.urgent, within: deadline - SystemTime().instant) {
            () async throws(PortError) -> String? in
            switch try? operation.probe() {
            case .fenced, .standby: return nil
            case .primary, nil: return ""
            }
        }
        context.print(answer == nil ? "does not answer yet; it will be read-only" : "answers, and is read-only")
    }

    /// How long each program may take that works on the files.
    private static let programTimeout = Duration.seconds(2)
    private static let fastStopTimeout = Duration.seconds(2)
    private static let maxStartTime = Duration.seconds(10)
}
