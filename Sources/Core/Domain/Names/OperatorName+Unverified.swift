extension OperatorName {
    /// A name that no certificate verifies, stripped of control characters; `nil` if nothing is left.
    package init?(unverified text: String) {
        let letters = String(text.unicodeScalars.filter { $0.properties.generalCategory != .control })
        let name = String(letters.trimmingPrefix { $0.isWhitespace }).shortened(to: Self.maxUnverifiedLength)
        guard !name.isEmpty else { return nil }
        self.init(name)
    }

    private static let maxUnverifiedLength = 100
}
