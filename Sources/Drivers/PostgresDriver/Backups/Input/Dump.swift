import BackupStorage
import Domain
import Glibc

/// The output of `pg_dump` or `pg_dumpall`, as its first bytes describe it.
struct Dump: Hashable, Sendable {
    enum Format: Hashable, Sendable {
        /// SQL for one database.
        case plain
        /// SQL from `pg_dumpall`.
        case cluster
        case custom
        case directory
        case tar
    }

    var format: Format
    /// The outermost first.
    var layers: [Layer] = []
    /// `nil` for a cluster, and for SQL without `CREATE DATABASE`.
    var database: String?
    /// The major version of `pg_dump`.
    var version: Int?
    /// When `pg_dump` started; SQL files do not say.
    var created: Timestamp?
    /// Its `lc_monetary`, if Holdfast has taken it.
    var monetaryLocale: String?
    /// Whether Holdfast has stored the fingerprints of its content with it.
    var hasFingerprints: Bool = false

    /// How much of its end is examined.
    static let tailSize: Int = 1024
    /// The table of contents of the directory and tar formats.
    static let contents: String = "toc.dat"

    var isSQL: Bool { format == .plain || format == .cluster }

    init(format: Format, database: String, version: Int?) {
        (self.format, self.database, self.version) = (format, database, version)
    }

    /// `nil` for any other file. For a directory, `head` is from its `toc.dat`.
    init?(head: [UInt8]) {
        // GNU tar, which may have packed a directory, has another signature than pg_dump.
        let isTar: Bool =
            head.starts(with: "\(Self.contents)\0".utf8) && head.dropFirst(257).starts(with: "ustar\0".utf8)
        if let header = ArchiveHeader(head.dropFirst(isTar ? 512 : 0)) {
            format = isTar ? .tar : .custom
            (version, created) = (header.version, header.created)
            // The header has the name by which pg_dump has connected, which may be an alias in a pooler.
            database = Self.createdDatabase(in: head) ?? header.database
            return
        }
        guard let title = head.offset(of: "-- PostgreSQL database "), !head[..<title].contains(0) else { return nil }
        let line: ArraySlice<UInt8> = head[title...].prefix { $0 != 10 }
        switch String(decoding: line.filter { $0 != 13 }, as: UTF8.self) {
        case "-- PostgreSQL database dump": format = .plain
        case "-- PostgreSQL database cluster dump": format = .cluster
        default: return nil
        }
        let before: [UInt8] = head[..<title].filter { $0 != 13 }
        // Statements that the backup job has put first belong to the dump.
        if !before.elementsEqual("--\n".utf8), before.offset(of: ";\n") == nil { layers.append(.preamble(title)) }
        layers += line.suffix(2).filter { $0 == 13 }.map { _ in Layer.carriageReturns }
        if before.offset(of: "pg_dump: reading ") != nil { layers.append(.progressMessages) }
        version = head.line(after: "-- Dumped by pg_dump version ").flatMap { Int($0.prefix(while: \.isNumber)) }
        if format == .plain { database = Self.createdDatabase(in: Array(head[title...])) }
    }

    /// It precedes all other objects.
    private static func createdDatabase(in head: [UInt8]) -> String? {
        guard let line = Array(head.prefix(2048)).line(after: "CREATE DATABASE "),
            let end = line.firstRange(of: " WITH TEMPLATE = template0")
        else { return nil }
        let name = String(line[..<end.lowerBound])
        return name.hasPrefix("\"") ? String(name.dropFirst().dropLast()).replacing("\"\"", with: "\"") : name
    }

    /// How a binary dump was destroyed by being treated as text.
    static func mangling(of head: ContentReader.Head) -> String? {
        guard let start = head.bytes.offset(of: "PGDMP\u{1}") else { return nil }
        let isAfterText: Bool = start > 0 && !head.bytes[..<start].contains(0)
        guard start == 0 || head.bytes.starts(with: contents.utf8) || isAfterText && Dump(head: head.bytes) == nil
        else { return nil }
        if head.layers.contains(.utf16) {
            return "PowerShell has converted this binary dump to text: use pg_dump --file"
        }
        if head.bytes.line(after: "SET client_encoding = ")?.utf8.last == 13 {
            return
                "a terminal has changed the line ends in this binary dump: remove -t from docker exec, kubectl or ssh"
        }
        return isAfterText ? "messages are mixed into this binary dump: remove 2>&1 from the backup job" : nil
    }

    /// Whether it is from `pg_dumpall --globals-only`. Otherwise the dump of the last database ends just before.
    func hasOnlyGlobals(tail: [UInt8]) -> Bool {
        format == .cluster && tail.offset(of: "-- PostgreSQL database dump complete") == nil
    }

    /// The comment with which SQL ends.
    var trailer: String { "-- PostgreSQL database \(format == .cluster ? "cluster " : "")dump complete" }

    /// Whether a complete file ends like this. An archive ends with a chunk of length 0.
    func mayEnd(with tail: [UInt8]) -> Bool {
        isSQL ? tail.offset(of: trailer) != nil : tail.suffix(5) == [0, 0, 0, 0, 0]
    }

    /// The data files that a `toc.dat` names, without the suffix of their compression.
    static func dataFiles(in contents: [UInt8]) -> [String] {
        contents.ranges(of: Array(".dat".utf8)).compactMap { suffix in
            let digits = contents[..<suffix.lowerBound].reversed().prefix(10).prefix { (0x30...0x39).contains($0) }
                .count
            let start = suffix.lowerBound - digits
            // Only a whole string, which its length precedes.
            guard digits > 0, contents[..<start].suffix(5) == [0, UInt8(digits + 4), 0, 0, 0] else { return nil }
            return String(decoding: contents[start..<suffix.upperBound], as: UTF8.self)
        }
    }
}

/// The beginning of an archive (PostgreSQL 15, `pg_backup_archiver.c`, `WriteHead`).
private struct ArchiveHeader {
    private(set) var created: Timestamp?
    private(set) var version: Int?
    private(set) var database: String?
    private var rest: ArraySlice<UInt8>

    init?(_ bytes: ArraySlice<UInt8>) {
        guard bytes.starts(with: "PGDMP".utf8), let minor = bytes.dropFirst(6).first else { return nil }
        // Since archive version 1.15, the compression takes one byte.
        rest = bytes.dropFirst(minor >= 15 ? 12 : 16)
        var time = tm()
        (time.tm_sec, time.tm_min, time.tm_hour) = (number(), number(), number())
        (time.tm_mday, time.tm_mon, time.tm_year, time.tm_isdst) = (number(), number(), number(), number())
        // It is local time without a zone.
        let seconds = UInt32(exactly: mktime(&time))
        created = seconds.map { Timestamp(milliseconds: Int64($0) * 1000) }
        let name: String = text()
        database = name.isEmpty ? nil : name
        // The version of its server.
        _ = text()
        version = Int(text().prefix(while: \.isNumber))
    }

    private mutating func number() -> Int32 {
        defer { rest = rest.dropFirst(5) }
        return Int32(clamping: Int(archiveNumber: rest.prefix(5)))
    }

    private mutating func text() -> String {
        let length = max(Int(number()), 0)
        defer { rest = rest.dropFirst(length) }
        return String(decoding: rest.prefix(length), as: UTF8.self)
    }
}

extension [UInt8] {
    fileprivate func offset(of text: String) -> Int? {
        let pattern: [UInt8] = Array(text.utf8)
        return indices.first { self[$0] == pattern[0] && self[$0...].starts(with: pattern) }
    }

    /// The rest of the first line with that text.
    fileprivate func line(after text: String) -> String? {
        offset(of: text).map { String(decoding: self[($0 + text.utf8.count)...].prefix { $0 != 10 }, as: UTF8.self) }
    }
}
