/// Identifies one thing that an incident's record reports, so that code compares keys and never the text.
///
/// A reader keeps and ignores kinds that it does not know, so a new kind needs no new journal format.
package struct IncidentKey: Hashable, Codable, Sendable {
    /// The kind of fact.
    package var kind: String
    /// The names and values that distinguish it from others of its kind.
    package var values: [String]

    package init(_ kind: String, _ values: any CustomStringConvertible...) {
        self.kind = kind
        self.values = values.map(\.description)
    }
}
