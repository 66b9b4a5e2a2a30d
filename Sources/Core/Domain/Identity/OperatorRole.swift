/// What an operator's certificate or a token allows. Each role includes those before it.
package enum OperatorRole: String, Hashable, Comparable, Codable, Sendable, CaseIterable {
    /// Run queries, and dry runs of moves and scenarios.
    case look
    /// Answer approval questions, and manage incidents, action items and reviews.
    case answer
    case act

    package static func < (left: OperatorRole, right: OperatorRole) -> Bool {
        allCases.prefix { $0 != right }.contains(left)
    }
}
