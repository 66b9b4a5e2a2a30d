import AWS
import BackupStorage
import Domain
import Driver
import FoundationEssentials
import Glibc
import Host

/// Fetches objects in pieces, a few at a time, into files of their new owner.
struct BucketFetch: Sendable {
    private typealias Piece = (file: FetchedFile, bytes: Range<Int64>)

    let client: S3Client
    let owner: Account
    let print: @Sendable (String) -> Void

    /// - Throws: an `AWSFailure` that says why a file is missing or incomplete.
    func run(_ files: [FetchedFile]) async throws {
        let total = files.reduce(0) { $0 + $1.bytes }
        var pieces = files.lazy.flatMap(Self.pieces).makeIterator()
        let start = SystemTime().instant
        var (fetched, tenths) = (Int64(0), Int64(0))
        try await withThrowingTaskGroup(of: Int64.self) { group in
            for _ in 0..<Self.atOnce {
                if let piece = pieces.next() { group.addTask { try await fetch(piece) } }
            }
            for try await bytes in group {
                fetched += bytes
                if total > 0, fetched * 10 / total > tenths {
                    tenths = fetched * 10 / total
                    let (phase, elapsed) = (
                        "fetched \(fetched.asSize) of \(total.asSize)", SystemTime().instant - start
                    )
                    print("\(PhaseProgress(phase, done: UInt64(fetched), of: UInt64(total), after: elapsed))")
                }
                if let piece = pieces.next() { group.addTask { try await fetch(piece) } }
            }
        }
    }

    private func fetch(_ piece: Piece) async throws(AWSFailure) -> Int64 {
        let bytes = piece.bytes.isEmpty ? [] : try await client.read(piece.file.key, piece.bytes)
        let (path, offset) = (piece.file.path, piece.bytes.lowerBound)
        let error = await owner.run { Self.write(bytes, to: path, at: offset) }
        guard error == 0 else { throw AWSFailure("\(path) cannot be written: \(errorText(error))", isOurs: true) }
        return Int64(bytes.count)
    }

    private static func pieces(of file: FetchedFile) -> [Piece] {
        // An empty file needs one too.
        stride(from: 0, through: max(file.bytes - 1, 0), by: Int(maxPieceSize)).map { start in
            Piece(file: file, bytes: start..<min(start + maxPieceSize, file.bytes))
        }
    }

    /// Returns 0, or `errno`.
    private static func write(_ bytes: [UInt8], to path: String, at offset: Int64) -> Int32 {
        let directory = path.fields(separatedBy: "/").dropLast().joined(separator: "/")
        try? FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        let file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        guard file >= 0 else { return errno }
        defer { close(file) }
        var done = 0
        while done < bytes.count {
            let count = bytes[done...].withUnsafeBytes { pwrite(file, $0.baseAddress, $0.count, Int(offset) + done) }
            guard count > 0 else { return errno }
            done += count
        }
        return 0
    }

    /// Each piece is in memory as a whole.
    private static let maxPieceSize: Int64 = 4 << 20
    private static let atOnce = 4
}

/// An object, and the file for it.
struct FetchedFile {
    let key: String
    let bytes: Int64
    let path: String

    /// `nil` if the key would lead out of the directory, or is that of a folder.
    static func name(of key: String, below prefix: String) -> String? {
        let parts = key.dropFirstScalars(prefix.unicodeScalars.count).fields(separatedBy: "/")
        guard !parts.contains(where: { ["", ".", ".."].contains($0) || $0.contains("\0") }) else { return nil }
        return parts.joined(separator: "/")
    }
}
