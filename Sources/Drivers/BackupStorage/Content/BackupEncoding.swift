import Domain
import Ports

/// A compression or encryption around a backup. It is recognised by content, because suffixes are often wrong.
package enum BackupEncoding: String, CaseIterable, Sendable {
    case gzip, zstd, lz4, xz, bzip2, lzip, lzop
    case gpg, age, openssl

    /// How many bytes identify it.
    package static let headSize: Int = 40

    /// What the names of encrypted and of compressed files end with.
    package static let encryptionSuffixes: Set<String> = ["gpg", "pgp", "asc", "age", "enc"]
    package static let compressionSuffixes: Set<String> = [
        "gz", "gzip", "z", "bz2", "xz", "lzma", "zst", "zstd", "lz4", "lz", "lzo",
    ]

    /// `nil` if the first bytes of a file show neither.
    package init?(head: some Sequence<UInt8>) {
        let bytes: [UInt8] = Array(head.prefix(Self.headSize))
        let known: BackupEncoding? = Self.allCases.first { $0.signatures.contains { bytes.starts(with: $0) } }
        guard let encoding = known ?? (Self.isSessionKeyPacket(bytes) ? .gpg : nil) else { return nil }
        self = encoding
    }

    package var isEncryption: Bool { exampleCommand != nil }

    /// The command that removes it, from standard input to standard output.
    ///
    /// - Throws: ``PortError/Code/rejected`` if it needs the set's `decrypt` command, and there is none.
    package func decoder(decrypt: [String]?, of backup: BackupName) throws(PortError) -> [String] {
        // By default zstd refuses windows above 128 MB.
        guard let exampleCommand else { return [rawValue, "-dc"] + (self == .zstd ? ["--long=31"] : []) }
        if let decrypt { return decrypt }
        let remedy: String = "set backups.\(backup).decrypt to a command such as [\(exampleCommand)]"
        throw PortError(.rejected, "it is encrypted with \(rawValue); \(remedy)")
    }

    private var exampleCommand: String? {
        switch self {
        case .gzip, .zstd, .lz4, .xz, .bzip2, .lzip, .lzop: nil
        case .gpg: "gpg, --batch, --decrypt"
        case .age: "age, --decrypt, --identity, KEY_FILE"
        case .openssl: "openssl, enc, -d, -aes-256-cbc, -pbkdf2, -pass, \"file:KEY_FILE\""
        }
    }

    /// What its files begin with, except binary OpenPGP.
    package var signatures: [[UInt8]] {
        switch self {
        // It also reads the output of compress(1).
        case .gzip: [[0x1F, 0x8B], [0x1F, 0x9D]]
        // pzstd begins with a skippable frame.
        case .zstd: [[0x28, 0xB5, 0x2F, 0xFD], [0x50, 0x2A, 0x4D, 0x18]]
        case .lz4: [[0x04, 0x22, 0x4D, 0x18], [0x02, 0x21, 0x4C, 0x18]]
        // It also reads the output of lzma(1).
        case .xz: [[0xFD, 0x37, 0x7A, 0x58, 0x5A, 0x00], [0x5D, 0x00, 0x00]]
        case .bzip2: [Array("BZh".utf8)]
        case .lzip: [Array("LZIP\u{1}".utf8)]
        case .lzop: [[0x89, 0x4C, 0x5A, 0x4F]]
        case .gpg: [Array("-----BEGIN PGP MESSAGE".utf8)]
        case .age: [Array("age-encryption.org/".utf8), Array("-----BEGIN AGE ENCRYPTED FILE".utf8)]
        case .openssl: [Array("Salted__".utf8), Array("U2FsdGVkX1".utf8)]
        }
    }

    /// OpenPGP has no signature. A message begins with a tag, a length and a version (RFC 9580, 4.2, 5.1 and 5.3).
    private static func isSessionKeyPacket(_ bytes: [UInt8]) -> Bool {
        guard bytes.count > 3, [0x84, 0x85, 0x8C, 0xC1, 0xC3].contains(bytes[0]) else { return false }
        let hasLongLength: Bool = bytes[0] == 0x85 || bytes[0] >= 0xC0 && bytes[1] >= 192
        return (3...6).contains(bytes[hasLongLength ? 3 : 2])
    }
}
