import Glibc

/// A file in the custom format of `pg_dump` (PostgreSQL 18, `pg_backup_archiver.c` and `pg_backup_custom.c`).
///
/// Through a pipe, `pg_dump` cannot go back to record where the data of each table begins. Every job of `pg_restore` then
/// finds a table by skipping the rows before it one at a time, which takes about as long as loading them.
struct CustomArchive {
    private let descriptor: Int32
    private var position: Int = 0
    /// The bytes of the file from `windowStart` on.
    private var window: [UInt8] = []
    private var windowStart: Int = 0

    /// Adds those offsets, as `pg_dump --file` would have. An archive that is damaged, or of an unknown version, is left
    /// for `pg_restore` to judge.
    static func recordOffsets(in descriptor: Int32) {
        var archive = CustomArchive(descriptor: descriptor)
        guard let fields = archive.readContents(), let offsets = archive.readBlocks() else { return }
        for (entry, field) in fields {
            guard let offset = offsets[entry] else { continue }
            let bytes: [UInt8] = [Self.offsetSet] + withUnsafeBytes(of: Int64(offset).littleEndian) { Array($0) }
            guard pwrite(descriptor, bytes, bytes.count, field) == bytes.count else { return }
        }
    }

    private init(descriptor: Int32) { self.descriptor = descriptor }

    /// Returns the place of each missing offset, by the ID of its entry.
    private mutating func readContents() -> [Int: Int]? {
        // The signature, the version, the sizes of a number and of an offset, and the format.
        guard let head = bytes(11), head.starts(with: "PGDMP\u{1}".utf8), Self.minorVersions.contains(head[6]),
            head.suffix(3) == [4, 8, 1]
        else { return nil }
        // The compression, and the time.
        position += (head[6] >= 15 ? 1 : Self.numberSize) + 7 * Self.numberSize
        guard skipTexts(3), let count = number(), (0...Self.maxEntries).contains(count) else { return nil }
        var fields: [Int: Int] = [:]
        for _ in 0..<count {
            guard let entry = number(), number() != nil, skipTexts(4), number() != nil, skipTexts(6),
                head[6] < 16 || number() != nil, skipTexts(2)
            else { return nil }
            // Its dependencies end with a null.
            while let length = number(), length >= 0 { position += length }
            guard let offset = bytes(9) else { return nil }
            if offset[0] == Self.offsetNotSet { fields[entry] = position - 9 }
        }
        return fields
    }

    /// Returns the offset of each block of data, by the ID of its entry.
    private mutating func readBlocks() -> [Int: Int]? {
        var offsets: [Int: Int] = [:]
        while let kind = bytes(1)?.first {
            let start: Int = position - 1
            guard let entry = number(), offsets.count < Self.maxEntries else { return nil }
            offsets[entry] = start
            switch kind {
            case Self.rowsBlock: guard skipChunks() else { return nil }
            case Self.largeObjectsBlock:
                while number() != 0 { guard skipChunks() else { return nil } }
            default: return nil
            }
        }
        return offsets
    }

    /// Each chunk, usually one row, follows its length. The last one is empty.
    private mutating func skipChunks() -> Bool {
        while load(Self.numberSize) {
            let offset: Int = position - windowStart + 1
            let length = Int(
                window.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: offset, as: UInt32.self) }.littleEndian
            )
            position += Self.numberSize + length
            if length == 0 { return true }
        }
        return false
    }

    private mutating func skipTexts(_ count: Int) -> Bool {
        for _ in 0..<count {
            guard let length = number() else { return false }
            position += max(length, 0)
        }
        return true
    }

    private mutating func number() -> Int? { bytes(Self.numberSize).map { Int(archiveNumber: $0[...]) } }

    private mutating func bytes(_ count: Int) -> [UInt8]? {
        guard load(count) else { return nil }
        defer { position += count }
        return Array(window[(position - windowStart)...].prefix(count))
    }

    /// Moves the window over the next bytes, unless the file ends before.
    private mutating func load(_ count: Int) -> Bool {
        if position + count <= windowStart + window.count { return true }
        windowStart = position
        window = [UInt8](unsafeUninitializedCapacity: Self.windowSize) { [descriptor, position] buffer, filled in
            filled = max(pread(descriptor, buffer.baseAddress, Self.windowSize, position), 0)
        }
        return window.count >= count
    }

    /// Those of PostgreSQL 12 to 18.
    private static let minorVersions: ClosedRange<UInt8> = 14...16
    private static let offsetNotSet: UInt8 = 1
    private static let offsetSet: UInt8 = 2
    private static let rowsBlock: UInt8 = 1
    private static let largeObjectsBlock: UInt8 = 3
    private static let numberSize: Int = 5
    private static let windowSize: Int = 1 << 18
    private static let maxEntries: Int = 5_000_000
}

extension Int {
    /// From a sign, and four bytes with the lowest first.
    init(archiveNumber bytes: ArraySlice<UInt8>) {
        let magnitude: Int = bytes.dropFirst().reversed().reduce(0) { $0 << 8 | Int($1) }
        self = bytes.first == 0 ? magnitude : -magnitude
    }
}
