import Domain
import Driver
import DumpDriver
import Glibc
import Host
import Ports

/// One file of a binary log. After four magic bytes, each event begins with its time, type, server ID and size
/// (MariaDB's documentation, "2-Binlog Event Header"). The first describes the format.
struct BinaryLogFile {
    let path: String

    /// `nil` if it cannot be read, or is a link, which restic would save instead of the file.
    func describe(isAfterGap: Bool) -> LogFile? {
        var status: stat = stat()
        guard let head, lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
        return LogFile(
            path: path,
            mark: "\(path.lastPathPart)@\(Self.number(in: head, at: 4))",
            // That event has a creation time only in the first file after the server's start.
            isContinuation: !isAfterGap && Self.number(in: head, at: Self.creationOffset) == 0,
            modified: Timestamp(milliseconds: Int64(status.st_mtim.tv_sec) * 1000),
            bytes: UInt64(clamping: status.st_size)
        )
    }

    /// In seconds since 1970; `nil` if it is no binary log.
    var opened: Int? { head.map { Self.number(in: $0, at: 4) } }

    /// The offset of the first transaction from `start` on that belongs to that second or a later one; `nil` if it has none.
    func firstTransaction(since second: Int, from start: Int) throws(PortError) -> Int? {
        var status: stat = stat()
        guard stat(path, &status) == 0 else { throw PortError(.unavailable, "\(path) cannot be read") }
        // A session can set its own clock, but no transaction is later than its file.
        let times: Range<Int> = second..<max(second, status.st_mtim.tv_sec + 2)
        return try firstEvent(of: Self.transactionStarts, from: start) { time, _ in times.contains(time) }
    }

    /// The tables to which a statement from `start` on adds a column that a replay would fill with other values. Even in
    /// `ROW` format, the log has only the text of `ALTER TABLE`. MySQL refuses such a statement, but MariaDB does not.
    func tablesWithVolatileColumns(from start: Int) throws(PortError) -> [String] {
        let alteration: Regex<(Substring, Substring)> =
            #/(?i)\bALTER\s+(?:\w+\s+){0,2}TABLE\s+(?:IF\s+EXISTS\s+)?(\S+)/#.wordBoundaryKind(.simple)
        let addition: Regex<Substring> = #/(?i)\bADD\b/#.wordBoundaryKind(.simple)
        let call: Regex<Substring> =
            #/(?i)\b(?:(?:uuid\w*|sys_guid|rand)\s*\(\s*\)|(?:sysdate|random_bytes|nextval)\s*\(|next\s+value\s+for)/#
            .wordBoundaryKind(.simple)
        var tables: [String] = []
        _ = try firstEvent(of: [Self.query], from: start) { _, read in
            // The lengths of the database's name and of the session's variables, which precede it (`QUERY_EVENT`).
            let event: [UInt8] = read()
            guard event.count > Self.headerSize + 13 else { return false }
            let fields: ArraySlice<UInt8> = event.dropFirst(Self.headerSize + 13 + Self.number(in: event, at: 28) >> 16)
            let database = String(decoding: fields.prefix(Int(event[27])), as: UTF8.self)
            let statement = String(decoding: fields.dropFirst(Int(event[27]) + 1), as: UTF8.self)
            guard let match = statement.firstMatch(of: alteration), let added = statement.firstRange(of: addition),
                statement[added.upperBound...].contains(call)
            else { return false }
            let name: String = match.1.filter { $0 != "`" && $0 != "\"" }
            tables.append(name.contains(".") ? name : "\(database).\(name)")
            return false
        }
        return tables
    }

    /// The offset of the first event of these types that passes the test, which gets its time, and may read its bytes.
    private func firstEvent(of types: [UInt8], from start: Int, where test: (Int, () -> [UInt8]) -> Bool)
        throws(PortError) -> Int?
    {
        guard let file = OpenFile(at: path) else { throw PortError(.unavailable, "\(path) cannot be read") }
        var offset: Int = start
        while let block = file.bytes(at: offset, atMost: 1 << 20) {
            guard block.count >= Self.headerSize else { return nil }
            var index: Int = 0
            while index + Self.headerSize <= block.count {
                let size: Int = Self.number(in: block, at: index + 9)
                if types.contains(block[index + 4]) {
                    let place: Int = offset + index
                    let isFound: Bool = test(Self.number(in: block, at: index)) {
                        file.bytes(at: place, atMost: min(size, 1 << 20)) ?? []
                    }
                    if isFound { return place }
                }
                guard size >= Self.headerSize else {
                    throw PortError(
                        .rejected,
                        "\(path.lastPathPart) has no event at \(offset + index); choose an earlier time"
                    )
                }
                index += size
            }
            offset += index
        }
        throw PortError(.unavailable, "\(path) cannot be read")
    }

    private var head: [UInt8]? {
        let size: Int = Self.creationOffset + 4
        guard let bytes = TextFile.bytes(path, atMost: size), bytes.count >= size else { return nil }
        return bytes.starts(with: [0xFE, 0x62, 0x69, 0x6E]) ? bytes : nil
    }

    private static func number(in bytes: [UInt8], at index: Int) -> Int {
        Int(bytes[index]) | Int(bytes[index + 1]) << 8 | Int(bytes[index + 2]) << 16 | Int(bytes[index + 3]) << 24
    }

    /// The offset of the first event.
    static let start: Int = 4
    private static let headerSize: Int = 19
    private static let creationOffset: Int = 75
    private static let query: UInt8 = 2
    /// The GTID events of MySQL (named, anonymous and tagged) and of MariaDB.
    private static let transactionStarts: [UInt8] = [33, 34, 42, 162]
}
