extension Array where Element: Equatable {
    /// The elements without duplicates, in their original order.
    package var unique: [Element] { enumerated().filter { firstIndex(of: $1) == $0 }.map(\.element) }
}
