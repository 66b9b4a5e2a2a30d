import Domain

extension Notification {
    /// The displayed title, which marks drills.
    var shownTitle: String { !drill || title.hasPrefix(Self.drillMark) ? title : "\(Self.drillMark)\(title)" }

    /// The details, one per line. Lines beyond the service's limit are replaced by a count; a page keeps its command.
    func shownDetails(atMost longest: Int) -> String {
        let all = details.joined(separator: "\n")
        guard all.utf16.count > longest else { return all }
        // A page ends with its command and the line that introduces it.
        let last = details.suffix(2)
        let ending = severity == .page && last.joined(separator: "\n").utf16.count < longest / 2 ? last : []
        var (lines, length) = ([String](), ending.reduce(0) { $0 + $1.utf16.count + 1 })
        for detail in details.dropLast(ending.count) {
            length += detail.utf16.count + 1
            guard length <= longest - Self.omissionNoteLength else { break }
            lines.append(detail)
        }
        let rest = "and \(details.count - lines.count - ending.count) more: holdfast incidents"
        return (lines + [rest] + ending).joined(separator: "\n")
    }

    /// Space for the line that counts the omitted ones.
    private static let omissionNoteLength = 60
}

extension Notification.Severity {
    var sign: String {
        switch self {
        case .page: "🚨"
        case .acknowledged: "👀"
        case .note: "ℹ️"
        case .resolved: "✅"
        }
    }
}
