import CLibPQ
import Domain
import Glibc

/// One connection to a PostgreSQL server through libpq (PostgreSQL 15, chapter 34), for one thread at a time.
///
/// It blocks that thread, but not beyond its deadline.
final class PostgresConnection {
    private let connection: OpaquePointer
    /// When everything on this connection must have ended.
    var deadline: ContinuousClock.Instant
    /// Whether the server's last message before the login succeeded was neither an error nor the end.
    private var hasAnswered = false

    /// - Parameters:
    ///   - place: a connection string (34.1.1). Its application name is ignored.
    ///   - deadline: when everything on this connection must have ended.
    ///   - replicates: whether it uses the protocol of standbys (PostgreSQL 15, 55.4).
    ///   - isUrgent: whether writes depend on it, so that ``AbandonedLogins`` must not hold it back.
    /// - Throws: why there is no connection.
    init(_ place: String, until deadline: ContinuousClock.Instant, replicates: Bool = false, isUrgent: Bool = false)
        throws(PostgresFailure)
    {
        // An error message about an invalid string would show parts of it, so the string is parsed first.
        let found = try ConnectionString(place).addresses(within: (deadline - .now) / 2)
        // Poolers refuse parameters that they do not know, regardless of the value.
        let mode = replicates ? [(name: "replication", value: "true")] : []
        let more =
            [(name: "application_name", value: ConnectionString.agentName), (name: "client_encoding", value: "UTF8")]
            + mode + found
        let (names, values) = (["dbname"] + more.map(\.name), [place] + more.map(\.value))
        // DNS may rotate the addresses.
        let server: [String] = values.flatMap { $0.fields(separatedBy: ",") }.sorted()
        guard isUrgent || AbandonedLogins.shared.waitForTurn(at: server, until: deadline) else { throw Self.late }
        guard let connection = Self.start(names, values) else {
            throw PostgresFailure(.unreachable, "this host has no memory for a connection")
        }
        self.connection = connection
        self.deadline = deadline
        // Notices would go to standard error.
        _ = PQsetNoticeReceiver(connection, { _, _ in }, nil)
        // Only verbose messages include the SQLSTATE, which identifies why a connection was refused, in any server locale.
        _ = PQsetErrorVerbosity(connection, PQERRORS_VERBOSE)
        do throws(PostgresFailure) { try finishConnecting() } catch {
            if error.kind == .late, mayHaveBackend { AbandonedLogins.shared.add(PQsocket(connection), to: server) }
            if error.kind != .late { AbandonedLogins.shared.noteRefusal(at: server) }
            throw error
        }
        AbandonedLogins.shared.noteSuccess(at: server)
    }

    deinit { PQfinish(connection) }

    /// Host and port, in the form in which a standby reports its source (`pg_stat_wal_receiver`).
    var address: String { "\(String(cString: PQhost(connection))):\(String(cString: PQport(connection)))" }

    /// The password that the server has asked for, also where it comes from a file; `nil` if it has asked for none.
    var password: String? { PQconnectionUsedPassword(connection) == 1 ? String(cString: PQpass(connection)) : nil }

    /// Runs statements as one transaction, and reads all rows of their answers.
    ///
    /// Settings must use `SET LOCAL`: behind a pooler, an application may get the session next.
    func ask(_ statements: String) throws(PostgresFailure) -> [PostgresRow] {
        try PostgresFailure.requireCurrentEpoch()
        guard PQsetnonblocking(connection, 1) == 0, PQsendQuery(connection, statements) == 1 else { throw broken }
        while true {
            let left = PQflush(connection)
            guard left >= 0 else { throw broken }
            if left == 0 { break }
            try wait(for: POLLIN | POLLOUT)
            guard PQconsumeInput(connection) == 1 else { throw broken }
        }
        var answer = Result<[PostgresRow], PostgresFailure>.success([])
        // What follows a refusal is read too, so that the connection can be used again.
        while let result = try nextResult() {
            defer { PQclear(result) }
            guard case .success(let rows) = answer else { continue }
            answer = Result { () throws(PostgresFailure) in rows + (try Self.rows(of: result)) }
        }
        return try answer.get()
    }

    // MARK: Connecting

    private static func start(_ names: [String], _ values: [String]) -> OpaquePointer? {
        let keys = names.map { strdup($0) }
        let texts = values.map { strdup($0) }
        defer { for text in keys + texts { free(text) } }
        let (first, second) = (keys + [nil], texts + [nil])
        return PQconnectStartParams(first.map { UnsafePointer($0) }, second.map { UnsafePointer($0) }, 1)
    }

    private func finishConnecting() throws(PostgresFailure) {
        guard PQstatus(connection) != CONNECTION_BAD else { throw refusedToConnect }
        var events = Int32(POLLOUT)
        while true {
            try wait(for: events)
            if events == Int32(POLLIN) { noteAnswer() }
            switch PQconnectPoll(connection) {
            case PGRES_POLLING_READING: events = Int32(POLLIN)
            case PGRES_POLLING_WRITING: events = Int32(POLLOUT)
            case PGRES_POLLING_OK: return
            case _: throw refusedToConnect
            }
        }
    }

    /// Whether the startup packet has been sent.
    private var mayHaveBackend: Bool {
        [CONNECTION_AWAITING_RESPONSE, CONNECTION_AUTH_OK].contains(PQstatus(connection))
    }

    /// Notes what can be read: libpq has no codes for failures on this side of the connection.
    private func noteAnswer() {
        var first: UInt8 = 0
        let count = recv(PQsocket(connection), &first, 1, Int32(MSG_PEEK | MSG_DONTWAIT))
        hasAnswered = count == 1 && first != UInt8(ascii: "E")
    }

    private var refusedToConnect: PostgresFailure {
        let answer = ServerAnswer(PQerrorMessage(connection))
        let hasAsked = PQconnectionUsedPassword(connection) == 1
        let refusals = answer.states.map { PostgresFailure(refusedWith: $0, answer.message, afterPassword: hasAsked) }
        // Several servers may be named, and one that works is enough.
        return refusals.first(where: \.isOurs) ?? refusals.first ?? PostgresFailure(silence, answer.message)
    }

    /// What a failed connection means when no server has said why.
    private var silence: PostgresFailure.Kind {
        // The server has let the agent in, but is not what `target_session_attrs` asks for.
        if PQparameterStatus(connection, "server_version") != nil { return .unfit }
        if PQconnectionNeedsPassword(connection) == 1 { return .refused(state: "28P01") }
        let host = String(cString: PQhost(connection))
        let hasAddress = host.hasPrefix("/") || host.hasPrefix("@") || PQhostaddr(connection).pointee != 0
        return hasAnswered || !hasAddress ? .notAsked : .unreachable
    }

    // MARK: Waiting

    private func nextResult() throws(PostgresFailure) -> OpaquePointer? {
        while PQisBusy(connection) == 1 {
            try wait(for: POLLIN)
            guard PQconsumeInput(connection) == 1 else { throw broken }
        }
        return PQgetResult(connection)
    }

    private func wait(for events: Int32) throws(PostgresFailure) {
        while true {
            let left = deadline - .now
            guard left > .zero else { throw Self.late }
            var descriptor = pollfd(fd: PQsocket(connection), events: Int16(events), revents: 0)
            if poll(&descriptor, 1, Int32(clamping: left.wholeMilliseconds + 1)) > 0 { return }
        }
    }

    private static let late = PostgresFailure(.late, "it did not answer in time")

    private var broken: PostgresFailure {
        PostgresFailure(.unreachable, ServerAnswer(PQerrorMessage(connection)).message)
    }

    // MARK: Answers

    private static func rows(of result: OpaquePointer) throws(PostgresFailure) -> [PostgresRow] {
        switch PQresultStatus(result) {
        case PGRES_TUPLES_OK, PGRES_COMMAND_OK: break
        case _:
            let state = PQresultErrorField(result, Int32(UInt8(ascii: "C"))).map { String(cString: $0) } ?? ""
            let message = PQresultErrorField(result, Int32(UInt8(ascii: "M"))).map { String(cString: $0) } ?? ""
            throw PostgresFailure(.refused(state: state), PostgresFailure.line(message))
        }
        let columns = (0..<PQnfields(result)).map { ($0, PQfname(result, $0).map { String(cString: $0) } ?? "") }
        return (0..<PQntuples(result)).map { row in
            var values: [String: String] = [:]
            for (column, name) in columns where PQgetisnull(result, row, column) == 0 {
                values[name] = PQgetvalue(result, row, column).map { String(cString: $0) }
            }
            return PostgresRow(values)
        }
    }

    /// The `name` and the integer `setting` of each row that a query selects from `pg_settings`.
    func settings(_ query: String) throws(PostgresFailure) -> [String: Int] {
        try simpleQuery(query).reduce(into: [:]) { $0[$1.text("name") ?? ""] = $1.integer("setting") }
    }

    /// Runs statements as ``ask(_:)`` does, in a transaction that nothing but the server itself has shaped.
    ///
    /// Roles and databases have their own settings for new sessions (PostgreSQL 15, 20.1.3), and behind a pooler those
    /// of other clients may be left over. They can make a healthy server appear read-only, too slow, or like a standby
    /// that cannot be queried: standbys have no `serializable`. Names are resolved in the catalog only, ahead of the
    /// application's tables and functions.
    ///
    /// - Parameters:
    ///   - statements: what can be part of a transaction.
    ///   - writes: whether they write. A standby refuses the whole transaction then.
    /// - Returns: the rows of all answers.
    /// - Throws: why there are none.
    func simpleQuery(_ statements: String, writes: Bool = false) throws(PostgresFailure) -> [PostgresRow] {
        // The server must not continue after the agent has stopped waiting.
        let left = max((deadline - .now).wholeMilliseconds, 1)
        return try ask(
            """
            SET TRANSACTION ISOLATION LEVEL READ COMMITTED\(writes ? ", READ WRITE" : ""); SET LOCAL statement_timeout = \(left);
            SET LOCAL lock_timeout = 0; SET LOCAL search_path = pg_catalog, pg_temp; \(statements)
            """
        )
    }
}

/// One row of an answer, by the names of its columns.
package struct PostgresRow: Hashable, Sendable {
    private var values: [String: String]

    init(_ values: [String: String]) { self.values = values }

    /// `nil` for NULL.
    func text(_ column: String) -> String? { values[column] }

    func number(_ column: String) -> Double? { values[column].flatMap { Double($0) } }

    func integer(_ column: String) -> Int? { values[column].flatMap { Int($0) } }

    func flag(_ column: String) -> Bool { values[column] == "t" }

    func position(_ column: String) -> LogPosition? { values[column].flatMap { LogPosition($0) } }

    func duration(_ column: String) -> Duration? {
        number(column).flatMap { $0.isFinite && abs($0) < Self.maxSeconds ? .milliseconds(Int64($0 * 1000)) : nil }
    }

    /// Thirty years of seconds.
    private static let maxSeconds = 1e9
}
