/// Amounts of data for display, in decimal units.
package enum ByteText {
    /// For a table: `512 B`, `33.3 MB`. It is rounded down.
    package static func size(_ bytes: UInt64) -> String { scaled(bytes, roundsUp: false) }

    /// A lower bound in a sentence: `4096 bytes`, `33.3 MB`.
    package static func atLeast(_ bytes: UInt64) -> String { bytes <= maxExact ? "\(bytes) bytes" : size(bytes) }

    /// An upper bound in a sentence: `4096 bytes`, `33.4 MB`.
    package static func atMost(_ bytes: UInt64) -> String {
        bytes <= maxExact ? "\(bytes) bytes" : scaled(bytes, roundsUp: true)
    }

    private static func scaled(_ bytes: UInt64, roundsUp: Bool) -> String {
        let units: [(String, UInt64)] = [
            ("TB", 1_000_000_000_000), ("GB", 1_000_000_000), ("MB", 1_000_000), ("kB", 1000),
        ]
        guard let (name, unit) = units.first(where: { bytes >= $1 }) else { return "\(bytes) B" }
        let step: UInt64 = unit / 10
        let tenths: UInt64 = roundsUp ? (bytes - 1) / step + 1 : bytes / step
        return "\(tenths / 10).\(tenths % 10) \(name)"
    }

    /// Five digits can be read at a glance.
    private static let maxExact: UInt64 = 99_999
}
