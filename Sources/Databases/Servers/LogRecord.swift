import Domain

/// A record of a server's log, as `pg_waldump` prints it (PostgreSQL 15).
///
/// Such as `rmgr: Heap len (rec/tot): 61/61, tx: 725, lsn: 0/01528868, prev 0/01528800, desc: INSERT off 1 …`.
struct LogRecord {
    /// Which part of the server wrote it, such as `Heap` or `Transaction`.
    let manager: Substring
    /// The transaction; 0 for none.
    let transaction: UInt32
    let position: LogPosition?
    /// What it does.
    let deed: Substring

    /// `nil` for anything else that the program prints. A long log has millions of lines, so bytes are compared.
    init?(_ line: String) {
        guard line.utf8.starts(with: Self.head) else { return nil }
        let parts = line.utf8.split(separator: UInt8(ascii: ","), maxSplits: 4)
        guard parts.count == 5, let transaction = UInt32(Self.value(parts[1])) else { return nil }
        manager = Substring(parts[0].dropFirst(Self.head.count).prefix { $0 != UInt8(ascii: " ") })
        self.transaction = transaction
        position = LogPosition(String(Self.value(parts[2])))
        deed = Substring(parts[4].dropFirst(" desc: ".utf8.count))
    }

    /// The numbers of the first file that it changes: tablespace, database, and its own.
    static func relation(in deed: Substring) -> [UInt32] {
        guard let mark = deed.firstRange(of: "rel ") else { return [] }
        let path = deed[mark.upperBound...].prefix { $0.isNumber || $0 == "/" }
        return path.split(separator: "/").compactMap { UInt32($0) }
    }

    /// What follows the last blank.
    private static func value(_ part: Substring.UTF8View) -> Substring {
        Substring(part.suffix(from: part.lastIndex(of: UInt8(ascii: " ")).map(part.index(after:)) ?? part.startIndex))
    }

    private static let head = Array("rmgr: ".utf8)
}
