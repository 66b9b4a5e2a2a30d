import Host
import Ports
import Synchronization

/// A server on a copy of data, for as long as it is queried.
struct ScratchServer: Sendable {
    /// PostgreSQL's own program, with the place of the data.
    let command: Command

    /// Starts it, waits until it has applied the log and accepts connections, does the work, and stops it.
    ///
    /// - Throws: the server's message where it does not start.
    func run<Value: Sendable>(
        _ work: @Sendable () async throws(PortError) -> Value
    ) async throws(PortError) -> Value {
        let server = CommandRun(command, limits: ScratchPrograms.limits)
        let (log, isOpen) = (ServerLog(), OneShot<Bool>())
        async let end = withTaskCancellationHandler {
            let end = await server.run(output: { if log.take($0) { isOpen.fulfil(true) } })
            isOpen.fulfil(false)
            return end
        } onCancel: {
            server.stop()
        }
        guard await isOpen.value else {
            let end = await end
            throw PortError(.rejected, "the server on the copy: \(log.complaint ?? end.summary)")
        }
        let result: Result<Value, PortError>
        do throws(PortError) { result = .success(try await work()) } catch { result = .failure(error) }
        server.stop()
        _ = await end
        return try result.get()
    }

    /// Its settings: little memory, only its own processes, and no log of its own kept.
    static let settings = """
        listen_addresses = ''
        unix_socket_directories = '..'
        archive_mode = off
        restore_command = 'test -f ../log/%f && cp ../log/%f %p'
        hot_standby = off
        max_wal_senders = 0
        max_logical_replication_workers = 0
        autovacuum = off
        shared_buffers = 64MB
        dynamic_shared_memory_type = mmap
        max_connections = 10
        # As many as any server has: those that were prepared come back.
        max_prepared_transactions = 1000
        max_wal_size = 256MB
        fsync = off
        full_page_writes = off
        # Copied as directories, they lead nowhere else.
        allow_in_place_tablespaces = on
        log_line_prefix = ''
        lc_messages = 'C'
        """
}

/// What a server logs while it starts.
private final class ServerLog: Sendable {
    private let state = Mutex((lines: LineCutter(), complaint: String?.none))

    /// The last reason that it gave for its end.
    var complaint: String? { state.withLock { $0.complaint } }

    /// Takes a piece of its log. Returns whether the server accepts connections.
    func take(_ piece: ArraySlice<UInt8>) -> Bool {
        state.withLock { state in
            let lines = state.lines.cut(piece)
            for line in lines where line.hasPrefix("FATAL: ") || line.hasPrefix("PANIC: ") {
                state.complaint = line.drop { $0 != " " }.trimmed
            }
            // A standby accepts "read-only connections".
            return lines.contains { $0.contains("database system is ready to accept ") }
        }
    }
}
