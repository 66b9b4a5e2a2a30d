import Client
import Domain
import OperatorAPI

/// Renders incidents as text.
package enum IncidentText {
    package static func lines(_ incidents: [IncidentView], _ times: TimeText) -> [StyledText] {
        incidents.isEmpty ? [StyledText("no incidents", .faint)] : table(incidents, times).lines()
    }

    package static func table(_ incidents: [IncidentView], _ times: TimeText) -> Table {
        var table = Table("INCIDENT", "STATE", "OPENED", "APPLICATION", "TITLE")
        for incident in incidents {
            table.add(
                StyledText(incident.id.rawValue),
                state(of: incident),
                StyledText(times.both(incident.openedAt)),
                StyledText(subject(of: incident) ?? "–"),
                StyledText(incident.title)
            )
        }
        return table
    }

    /// One incident with its timeline.
    package static func lines(_ incident: IncidentView, _ times: TimeText) -> [StyledText] {
        let subject = subject(of: incident).map { " · \($0)" } ?? ""
        let end = incident.resolvedAt.map { " · resolved \(times.both($0))" } ?? ""
        let heading = [
            StyledText(incident.id.rawValue, .strong) + StyledText(subject + " · ", .faint) + state(of: incident),
            StyledText(incident.title),
            StyledText("opened \(times.both(incident.openedAt))\(end)", .faint),
        ]
        guard !incident.timeline.isEmpty else { return heading }
        var table = Table("WHEN", "WHO", "WHAT")
        for entry in incident.timeline {
            let who = entry.by.map { StyledText($0.rawValue, .accent) } ?? StyledText("holdfast", .faint)
            let text: [StyledText] = StyledText.lines(of: entry.text).map { entry.by == nil ? $0 : $0.verbatim }
            table.add(lines: [[StyledText(times.clock(entry.at), .faint)], [who], text])
        }
        let map: [StyledText] =
            incident.map.map { ["", StyledText("when it was opened:", .faint)] + MapText($0).compact } ?? []
        return heading + map + [StyledText()] + table.lines()
    }

    private static func subject(of incident: IncidentView) -> String? {
        if let application = incident.application { return application.rawValue }
        return incident.applications.isEmpty ? nil : incident.applications.names
    }

    package static func state(of incident: IncidentView) -> StyledText {
        if incident.resolvedAt != nil { return StyledText("resolved", .good) }
        if let commander = incident.commander, commander != incident.acknowledgedBy {
            return StyledText("led by \(commander)", .warning)
        }
        return incident.acknowledgedBy.map { StyledText("acknowledged by \($0)", .warning) } ?? StyledText("open", .bad)
    }
}
