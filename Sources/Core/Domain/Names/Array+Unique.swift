extension Array where Element: Equatable {
    /// Each once, in the same order.
    package var unique: [Element] { enumerated().filter { firstIndex(of: $1) == $0 }.map(\.element) }
}
