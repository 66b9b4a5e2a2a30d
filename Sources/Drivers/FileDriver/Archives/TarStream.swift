import Domain
import Driver
import Host
import Ports
import Synchronization

/// A file, and the commands that turn it into plain tar. Nothing decrypted is stored on the way.
struct TarStream {
    private let file: String
    private let decoders: [[String]]

    /// Removes one layer after another from the file's beginning; `nil` if what remains is not tar.
    static func open(_ file: String, decrypt: [String]?, of backup: BackupName) async throws(PortError) -> TarStream? {
        var stream = TarStream(file: file, decoders: [])
        while stream.decoders.count <= maxLayers {
            // A wrong key says nothing about the backup.
            let isDecrypted: Bool = decrypt != nil && stream.decoders.last == decrypt
            let head: [UInt8] = try await stream.head(
                failure: isDecrypted || stream.decoders.isEmpty ? .unavailable : .damaged
            )
            if isHeader(head) { return stream }
            if let encoding = BackupEncoding(head: head) {
                let decoder: [String] = try encoding.decoder(decrypt: decrypt, of: backup)
                stream = TarStream(file: file, decoders: stream.decoders + [decoder])
            } else if isDecrypted, head.count == blockSize {
                throw PortError(
                    .unavailable,
                    "backups.\(backup).decrypt prints no tar archive; check its key and cipher"
                )
            } else if let decrypt, stream.decoders.isEmpty, head.contains(where: { $0 >= 0x80 }) {
                // Not every cipher has a signature.
                stream = TarStream(file: file, decoders: [decrypt])
            } else {
                break
            }
        }
        return nil
    }

    /// Runs tar on it. `failure` is the code if a program rejects its input.
    func tool(_ options: [String], failure: PortError.Code) -> BackupTool {
        guard !decoders.isEmpty else {
            // In a file, tar can seek.
            let arguments: [String] = ["tar", "--force-local", "--file=\(file)"] + options
            return BackupTool(Command(arguments, environment: Self.plain), errorCodes: [2: failure])
        }
        // Checksums follow the point at which tar stops reading.
        return pipeline(into: "tar --file=- \(Self.quoted(options)) && cat >/dev/null", named: "tar", failure: failure)
    }

    private func head(failure: PortError.Code) async throws(PortError) -> [UInt8] {
        // It ends its own process group, because gpg reads on after its output is closed.
        let reader: String = """
            bytes=$(od -An -v -tu1 -w\(Self.blockSize) -N\(Self.blockSize)) && printf '\\nhead%s\\n' "$bytes" && \
            { [ ${#bytes} -lt \(4 * Self.blockSize) ] || kill 0; }
            """
        let head: Mutex<[UInt8]> = Mutex([])
        let tool: BackupTool = pipeline(into: reader, named: decoders.last?.first ?? "reading it", failure: failure)
        do throws(PortError) {
            try await tool.reduce(into: ()) { _, line in
                let fields: [Substring] = line.split(separator: " ")
                guard fields.first == "head" else { return false }
                head.withLock { $0 = fields.compactMap { UInt8($0) } }
                return true
            }
        } catch {
            guard head.withLock({ $0.count }) == Self.blockSize else { throw error }
        }
        return head.withLock { $0 }
    }

    /// sh has no `pipefail`, so each stage reports its own failure. A program that is missing or was killed, except by
    /// a closed pipe, says nothing about the backup.
    private func pipeline(into reader: String, named name: String, failure: PortError.Code) -> BackupTool {
        let stages: [String] = (decoders.map(Self.quoted) + [reader]).map { "{ { \($0); } 3>&- 4>&- || echo $? >&4; }" }
        let script: String = """
            command exec 3>&1 <"$1" || exit 1
            codes=$({ \(stages.joined(separator: " | ")); } 4>&1 >&3)
            for code in $codes; do [ $code -lt 126 ] || [ $code = 141 ] || exit 1; done
            [ -z "$codes" ] || exit 2
            """
        let command = Command(["sh", "-c", script, "sh", file], environment: Self.plain)
        return BackupTool(command, named: name, errorCodes: [2: failure])
    }

    private static func quoted(_ words: [String]) -> String { words.map(ShellText.word).joined(separator: " ") }

    /// Old formats and volume labels have no magic, but a checksum. An archive without members is all zeros.
    private static func isHeader(_ block: [UInt8]) -> Bool {
        guard block.count == blockSize else { return false }
        if block[257...].starts(with: "ustar".utf8) || block.allSatisfy({ $0 == 0 }) { return true }
        let field: Range<Int> = 148..<156
        let sum: Int = block.indices.reduce(0) { $0 + (field.contains($1) ? 0x20 : Int(block[$1])) }
        return Int(String(decoding: block[field].filter { $0 > 0x20 }, as: UTF8.self), radix: 8) == sum
    }

    private static let blockSize: Int = 512
    /// Compressed, encrypted, and compressed again for a transfer.
    private static let maxLayers: Int = 3
    private static let plain: [String: String] = ["LC_ALL": "C", "TAR_OPTIONS": ""]
}
