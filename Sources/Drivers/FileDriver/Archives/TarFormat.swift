import BackupStorage
import Domain
import Driver
import Host
import Ports

extension FileFormat {
    /// Old formats and volume labels have no magic, but a checksum. An archive without members is all zeros.
    static let tar = FileFormat("tar archive") { (head: [UInt8]) -> Bool in
        let block: ArraySlice<UInt8> = head.prefix(512)
        guard block.count == 512 else { return false }
        if block[257...].starts(with: "ustar".utf8) || block.allSatisfy({ $0 == 0 }) { return true }
        let field: Range<Int> = 148..<156
        let sum: Int = block.indices.reduce(0) { $0 + (field.contains($1) ? 0x20 : Int(block[$1])) }
        return Int(String(decoding: block[field].filter { $0 > 0x20 }, as: UTF8.self), radix: 8) == sum
    }
}

extension DecodedFile {
    /// Runs tar on it, and folds the lines as `BackupTool.reduce` does.
    func runTar<Value: Sendable>(
        _ options: [String],
        rejection: PortError.Code,
        into initial: Value,
        _ read: @escaping @Sendable (inout Value, String) -> Bool
    ) async throws(PortError) -> Value {
        try await open { stream async throws(PortError) in
            // In a file, tar can seek. In a pipe, checksums follow the point at which it stops reading.
            let words: [String] = ["tar", "--force-local", "--file=\(stream.plainFile ?? "-")"] + options
            let sink: String =
                "TAR_OPTIONS= \(ShellText.line(words))\(stream.plainFile == nil ? " && cat >/dev/null" : "")"
            return try await stream.tool(into: sink, named: "tar", rejection: rejection).reduce(into: initial, read)
        }
    }
}

/// What the suffixes of a file say.
struct ArchiveName {
    /// The last suffix before those of compressions and encryptions.
    private let suffix: String

    init(_ path: String) {
        suffix = path.lowercased().fields(separatedBy: ".").dropFirst().last { !Self.encoded.contains($0) } ?? ""
    }

    var isTar: Bool { ["tar", "tgz", "tbz", "tbz2", "txz", "tzst"].contains(suffix) }

    /// Whether it is something else that backup jobs write beside their archives.
    var isOther: Bool {
        suffix.isSidecar || ["txt", "json", "list", "lst", "index", "manifest", "snar", "sql", "dump"].contains(suffix)
    }

    private static let encoded: Set<String> = BackupEncoding.encryptionSuffixes.union(
        BackupEncoding.compressionSuffixes
    )
}
