/// What an operator's certificate or a token allows. Each role includes those before it.
package enum OperatorRole: String, Hashable, Comparable, Codable, Sendable, CaseIterable {
    /// Ask, and make dry runs of moves and scenarios.
    case look
    /// Answer questions, and keep incidents, actions and reviews.
    case answer
    case act

    package static func < (left: OperatorRole, right: OperatorRole) -> Bool {
        allCases.prefix { $0 != right }.contains(left)
    }
}
