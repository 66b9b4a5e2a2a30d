import Client
import Domain
import OperatorAPI

/// A proposed post-incident review as an iCalendar file (RFC 5545), for calendar and mail clients.
struct ReviewInvitation {
    let incident: IncidentView
    let contacts: [Contact]
    let now: Timestamp

    /// Two working days later, when the facts are known and not forgotten.
    var time: Timestamp {
        var (day, left) = (now.floored(to: Self.day), 2)
        while left > 0 {
            day = day + Self.day
            // 1 January 1970 was a Thursday.
            if (day.milliseconds / 86_400_000 + 3) % 7 < 5 { left -= 1 }
        }
        return day + .seconds(14 * 3600)
    }

    /// If there are attendees, the organiser is the incident commander, or else the first attendee (RFC 5546, 3.2.2).
    var text: String {
        // Several applications' plans may list the same contact.
        let guests = contacts.enumerated().filter { index, contact in
            contact.email != nil && !contacts[..<index].contains { $0.email == contact.email }
        }.map(\.element)
        let host = guests.first { $0.id.rawValue == incident.commander?.rawValue } ?? guests.first
        let attendees = guests.map { guest in
            let answer = guest == host ? "PARTSTAT=ACCEPTED" : "PARTSTAT=NEEDS-ACTION;RSVP=TRUE"
            return "ATTENDEE;ROLE=REQ-PARTICIPANT;\(answer);\(Self.address(of: guest))"
        }
        let map: [String] = incident.map.map { ["", "When it was opened:"] + MapText($0).tree.map(\.plain) } ?? []
        let report: String = (["The report: holdfast report \(incident.id)"] + map).joined(separator: "\n")
        let lines =
            [
                "BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//Holdfast//EN",
                host == nil ? "METHOD:PUBLISH" : "METHOD:REQUEST", "BEGIN:VEVENT",
                "UID:\(incident.id)-\(incident.openedAt.milliseconds)@holdfast", "SEQUENCE:0",
                "DTSTAMP:\(Self.stamp(now))", "DTSTART:\(Self.stamp(time))", "DURATION:PT1H",
                "SUMMARY:\(Self.escaped("Review of \(incident.id): \(incident.title)"))",
                "DESCRIPTION:\(Self.escaped(report))",
            ] + (host.map { ["ORGANIZER;\(Self.address(of: $0))"] } ?? []) + attendees + [
                "END:VEVENT", "END:VCALENDAR",
            ]
        return lines.map { Self.folded($0) + "\r\n" }.joined()
    }

    private static func address(of contact: Contact) -> String {
        let name = (contact.name ?? contact.id.rawValue).escaping(["\"": ""]).filter { !$0.isNewline }
        return "CN=\"\(name)\":mailto:\(contact.email ?? "")"
    }

    private static func stamp(_ time: Timestamp) -> String {
        String(time.description.filter { $0 != "-" && $0 != ":" }.prefix(15)) + "Z"
    }

    private static func escaped(_ text: String) -> String {
        text.backslashing("\\;,").split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
            .joined(separator: "\\n")
    }

    /// Lines are limited to 75 bytes; a continuation line starts with a space.
    private static func folded(_ line: String) -> String {
        var (text, length) = ("", 0)
        for scalar in line.unicodeScalars {
            if length + scalar.utf8.count > 74 { (text, length) = (text + "\r\n ", 1) }
            text.unicodeScalars.append(scalar)
            length += scalar.utf8.count
        }
        return text
    }

    private static let day = Duration.seconds(86_400)
}
