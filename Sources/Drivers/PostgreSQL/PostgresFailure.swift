import Ports

/// Why a database did not answer, or refused.
package struct PostgresFailure: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Kind: Hashable, Sendable {
        /// The connection string cannot be used.
        case unusable
        /// This host could not ask, and the server may be well: its name has no address, or TLS fails.
        case notAsked
        /// There is no connection, or it broke.
        case unreachable
        /// It did not answer in time.
        case late
        /// The server refused, with a SQLSTATE (PostgreSQL 15, appendix A).
        case refused(state: String)
        /// It answered, but its state does not allow what is wanted.
        case unfit
    }

    package var kind: Kind
    /// One line, without anything secret.
    package var message: String

    package init(_ kind: Kind, _ message: String) {
        self.kind = kind
        self.message = message
    }

    package var description: String { message }

    static let emptyAnswer = PostgresFailure(.unreachable, "the answer is empty")

    /// A server, or a pooler before it, refused a connection. PgBouncer uses class 08 for a wrong password, and also where its server
    /// is gone; it says the latter before it asks for a password.
    init(refusedWith state: String, _ message: String, afterPassword: Bool) {
        let isOfPooler = state.hasPrefix("08")
        self.init(isOfPooler ? afterPassword ? .notAsked : .unreachable : .refused(state: state), message)
    }

    /// Whether it says nothing against the database: a server that answers like this is alive, and replacing it would
    /// not help.
    package var isOurs: Bool {
        switch kind {
        case .unusable, .notAsked: true
        case .unreachable, .late, .unfit: false
        case .refused(let state): Self.statesOfAsking.contains { state.hasPrefix($0) }
        }
    }

    /// Errors in the request (PostgreSQL 15, appendix A): an option or its value (0A, 22), the role, its password or
    /// `pg_hba.conf` (28), an unknown database (3D, 57P04), privileges and syntax (42). 53300 means that no connection
    /// is left for the agent; applications may have theirs. Everything else means that the server is unhealthy: it is
    /// starting or stopping, or lacks memory or space.
    private static let statesOfAsking = ["0A", "22", "28", "3D", "42", "53300", "57P04"]

    /// Whether the server, the database or the role has as many connections as it may.
    package var hasNoConnectionLeft: Bool { kind == .refused(state: "53300") }

    /// Whether the server cannot read a file or shared memory that all its databases need. Paths are not translated.
    package var isOfSharedFile: Bool {
        kind == .refused(state: Self.ioError) && message.contains("global/")
            || kind == .refused(state: "58P01") && message.contains(#/\/PostgreSQL\.\d|pg_dynshmem\//#)
    }

    fileprivate static let ioError: String = "58030"

    /// Whether the same request may succeed later.
    package var isTransient: Bool {
        switch kind {
        case .unreachable, .late, .notAsked: true
        // Rolled back, short of something, stopped by an operator or a limit (PostgreSQL 15, appendix A).
        case .refused(let state): ["40", "53", "57"].contains { state.hasPrefix($0) }
        case .unusable, .unfit: false
        }
    }

    /// Refuses a step whose epoch has ended (rule S3).
    static func requireCurrentEpoch() throws(PostgresFailure) {
        if let refusal = EpochGuard.refusal { throw PostgresFailure(.unusable, refusal) }
    }

    /// Runs a blocking probe on a thread of its own; `nil` if it succeeds.
    package static func of(_ probe: @escaping @Sendable () throws -> Void) async -> PostgresFailure? {
        do { try await DedicatedThread.run(probe) } catch { return error as? PostgresFailure }
        return nil
    }

    /// On one line: messages of libpq never contain a password, but may have many lines.
    static func line(_ text: String) -> String {
        let lines = text.split(separator: "\n").map { $0.drop { $0 == " " || $0 == "\t" } }
        return String(lines.joined(separator: " ").prefix(maxLength))
    }

    private static let maxLength = 300
}

/// A parsed message of libpq about a connection. For each error of a server it contains `SEVERITY:  SQLSTATE: message`,
/// and the location in the server's source (`PQERRORS_VERBOSE`).
struct ServerAnswer {
    /// Without codes.
    let message: String
    /// One for each server that has refused.
    let states: [String]

    init(_ text: UnsafePointer<CChar>?) {
        let text = text.map { String(cString: $0) } ?? ""
        let code = #/:  ([0-9A-Z]{5}): /#
        // A file that the server may not open has the same code as a role that lacks a privilege, but another origin.
        let isFromStorage: Bool = text.contains(#/ (?:relmapper|md|fd)\.c:\d+/#)
        let codes: [String] = text.matches(of: code).map { String($0.1) }
        let isUnreadable: Bool = isFromStorage && Set(codes).isSubset(of: ["42501", "58P01", "XX001"])
        states = isUnreadable ? codes.map { _ in PostgresFailure.ioError } : codes
        let lines = text.replacing(code, with: ":  ").split(separator: "\n")
        message = PostgresFailure.line(lines.filter { $0.firstMatch(of: /\.c:\d+$/) == nil }.joined(separator: "\n"))
    }
}
