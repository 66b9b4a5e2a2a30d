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

    /// A program through which the whole file was piped.
    enum Compression: String, CaseIterable, Sendable {
        case gzip, zstd, lz4, xz, bzip2

        init?(of head: [UInt8]) {
            guard let known = Self.allCases.first(where: { head.starts(with: $0.magic) }) else { return nil }
            self = known
        }

        private var magic: [UInt8] {
            switch self {
            case .gzip: [0x1F, 0x8B]
            case .zstd: [0x28, 0xB5, 0x2F, 0xFD]
            case .lz4: [0x04, 0x22, 0x4D, 0x18]
            case .xz: [0xFD, 0x37, 0x7A, 0x58, 0x5A]
            case .bzip2: [0x42, 0x5A, 0x68]
            }
        }

        /// How many bytes contain its first block, which yields no output until it is complete.
        var firstBlock: Int64 {
            switch self {
            case .gzip, .xz: 64 << 10
            case .zstd: 256 << 10
            case .bzip2: 1 << 20
            case .lz4: 5 << 20
            }
        }
    }

    var format: Format
    var compression: Compression?
    /// The major version of `pg_dump`.
    var version: Int?
    /// When `pg_dump` started; SQL files do not say.
    var created: Timestamp?

    /// How much of its beginning and of its end is examined.
    static let headSize: Int = 65_536
    static let tailSize: Int = 512

    var isSQL: Bool { format == .plain || format == .cluster }

    /// `nil` for any other file. For a directory, `head` is from its `toc.dat`.
    init?(head: [UInt8]) {
        let isTar = head.starts(with: "toc.dat\0".utf8)
        if let header = ArchiveHeader(head.dropFirst(isTar ? 512 : 0)) {
            format = isTar ? .tar : .custom
            (version, created) = (header.version, header.created)
            return
        }
        if head.starts(with: "--\n-- PostgreSQL database dump\n".utf8) {
            format = .plain
        } else if head.starts(with: "--\n-- PostgreSQL database cluster dump\n".utf8) {
            format = .cluster
        } else {
            return nil
        }
        version = String(decoding: head, as: UTF8.self).firstMatch(of: /-- Dumped by pg_dump version (\d+)/).flatMap {
            Int($0.1)
        }
    }

    /// The comment with which SQL ends.
    var trailer: String { "-- PostgreSQL database \(format == .cluster ? "cluster " : "")dump complete" }

    /// Whether a complete file ends like this. An archive ends with a chunk of length 0.
    func mayEnd(with tail: [UInt8]) -> Bool {
        isSQL ? String(decoding: tail, as: UTF8.self).contains(trailer) : tail.suffix(5) == [0, 0, 0, 0, 0]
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
        // The database, and the version of its server.
        _ = (text(), text())
        version = Int(text().prefix(while: \.isNumber))
    }

    /// A sign, and four bytes with the lowest first.
    private mutating func number() -> Int32 {
        let bytes = rest.prefix(5)
        rest = rest.dropFirst(5)
        let value = Int32(clamping: bytes.dropFirst().reversed().reduce(0) { $0 << 8 | Int($1) })
        return bytes.first == 0 ? value : -value
    }

    private mutating func text() -> String {
        let length = max(Int(number()), 0)
        defer { rest = rest.dropFirst(length) }
        return String(decoding: rest.prefix(length), as: UTF8.self)
    }
}
