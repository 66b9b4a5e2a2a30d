import Domain
import Ports
import TestSupport
import Testing
import TimeZones

@testable import OnCallCalendars

/// Who is on call by calendars as programs write them.
struct CalendarTests {
    @Test func everyWindowsZoneCanBeRead() {
        #expect(WindowsZones.names.values.filter { NamedZone($0) == nil } == [])
    }

    private static let contacts = [
        Contact(id: "ann", name: "Ann Lee", email: "ann@example.com"),
        Contact(id: "joann", name: "Joann Leeds", email: "joann@example.com"),
        Contact(id: "jorg", name: "Jörg Groß", email: "jorg@example.com"), Contact(id: "bob"),
    ]

    private static func turn(_ lines: String, at time: String, zone: String? = nil) async throws -> Turn {
        let scratch = try Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let text = "BEGIN:VCALENDAR\nVERSION:2.0\n\(lines)\nEND:VCALENDAR\n"
        try scratch.write("rota.ics", text.replacing("\n", with: "\r\n"))
        let now = try #require(Timestamp("\(time):00.000Z"))
        let rota = Rota(zone: zone, calendar: scratch.file("rota.ics"))
        return try await CalendarRotaReader().turn(by: rota, among: contacts, at: now)
    }

    private static func event(_ lines: String) -> String { "BEGIN:VEVENT\n\(lines)\nEND:VEVENT" }

    private static let week = "DTSTART:20261221T080000Z\nDTEND:20261228T080000Z"

    // MARK: Who

    @Test(arguments: [
        ("ATTENDEE:mailto:joann@example.com", "joann"),
        ("ATTENDEE;CN=\"Leeds, Joann\":mailto:jl@home.example", "joann"),
        ("SUMMARY:On call: Joann Leeds", "joann"), ("SUMMARY:joann@example.com", "joann"),
        ("SUMMARY:Bob's week", "bob"), ("ATTENDEE;CN=\"J\u{600}\":mailto:joann@example.com", "joann"),
        // PagerDuty, Opsgenie, Grafana.
        ("SUMMARY:On Call - Ann Lee - Bob's team\nATTENDEE:ann@example.com", "ann"),
        ("SUMMARY:Ann Lee (user) is on call for schedule: Primary.", "ann"), ("SUMMARY:[L1] ann@example.com", "ann"),
        // Apple and Nextcloud.
        ("SUMMARY:On call\nATTENDEE;CN=\"A; Lee\";EMAIL=ann@example.com;PARTSTAT=ACCEPTED:/aMjA/principal/", "ann"),
        (
            "ATTENDEE;PARTSTAT=DECLINED:mailto:ann@example.com\nATTENDEE;PARTSTAT=ACCEPTED:mailto:joann@example.com",
            "joann"
        ),
        (
            "SUMMARY:Ann Lee\nATTENDEE;PARTSTAT=DELEGATED;DELEGATED-TO=\"mailto:jorg@example.com\":mailto:ann@example.com",
            "jorg"
        ),
        (
            "ATTENDEE;PARTSTAT=NEEDS-ACTION:mailto:ann@example.com\nATTENDEE;PARTSTAT=ACCEPTED:mailto:joann@example.com",
            "joann"
        ),
        ("SUMMARY:On call: Ann\nATTENDEE:mailto:ann@example.com\nATTENDEE:mailto:joann@example.com", "ann"),
        ("ATTENDEE:mailto:ann@example.com\nATTENDEE:mailto:joann@example.com", "ann joann"),
    ])
    func anEventNamesWhomItsAuthorMeans(lines: String, contacts: String) async throws {
        let turn = try await Self.turn(Self.event("\(lines)\n\(Self.week)"), at: "2026-12-24T12:00")
        #expect(turn.contacts.map(\.rawValue).joined(separator: " ") == contacts)
    }

    /// Lines are folded after 75 bytes, wherever that is.
    @Test func lineMayBeFoldedInsideAMultibyteCharacter() throws {
        let bytes = Array("BEGIN:VCALENDAR\r\nSUMMARY:Jörg".utf8)
        let place = try #require(bytes.firstIndex(of: 0xC3)) + 1
        let lines = CalendarLine.lines(of: Array(bytes[..<place]) + Array("\r\n ".utf8) + Array(bytes[place...]))
        #expect(lines.last?.value == "Jörg")
    }

    // MARK: When

    /// As Outlook exports one that it has no name for.
    private static let customized = """
        BEGIN:VTIMEZONE
        TZID:Customized Time Zone
        BEGIN:STANDARD
        DTSTART:16011028T030000
        RRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=10
        TZOFFSETFROM:+0200
        TZOFFSETTO:+0100
        END:STANDARD
        BEGIN:DAYLIGHT
        DTSTART:16010325T020000
        RRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=3
        TZOFFSETFROM:+0100
        TZOFFSETTO:+0200
        END:DAYLIGHT
        END:VTIMEZONE

        """
    private static let days =
        event("SUMMARY:bob\nDTSTART;VALUE=DATE:20261221\nDTEND;VALUE=DATE:20261222")
        + "\n" + event("SUMMARY:Ann Lee\nDTSTART;VALUE=DATE:20261222\nDTEND;VALUE=DATE:20261223")

    private static func daily(in zone: String) -> String {
        let times = "DTSTART;TZID=\"\(zone)\":20260601T090000\nDTEND;TZID=\"\(zone)\":20260601T170000"
        return event("SUMMARY:bob\n\(times)\nRRULE:FREQ=DAILY")
    }

    @Test(arguments: [
        // Google: 21 December in New York ends at five in the morning, UTC.
        ("X-WR-TIMEZONE:America/New_York\n\(days)", "2026-12-22T04:59", "bob until 2026-12-22T05:00"),
        ("X-WR-TIMEZONE:America/New_York\n\(days)", "2026-12-22T05:00", "ann until 2026-12-23T05:00"),
        ("\(customized)\(days)", "2026-12-21T23:00", "ann until 2026-12-22T23:00"),
        // Microsoft 365 defines only some of the zones that it names.
        (daily(in: "W. Europe Standard Time"), "2026-07-01T07:00", "bob until 2026-07-01T15:00"),
        (daily(in: "Eastern Standard Time"), "2026-12-01T13:59", " until 2026-12-01T14:00"),
        ("\(customized)\(daily(in: "Customized Time Zone"))", "2026-10-25T07:59", " until 2026-10-25T08:00"),
        ("\(customized)\(daily(in: "Customized Time Zone"))", "2026-10-24T07:00", "bob until 2026-10-24T15:00"),
    ])
    func timesAreThoseOfTheCalendarsOwnZone(lines: String, now: String, expected: String) async throws {
        let turn = try await Self.turn(lines, at: now)
        #expect("\(Self.text(of: turn))" == expected)
        #expect(turn.doubt == nil)
    }

    private static func text(of turn: Turn) -> String {
        let until = turn.until.map { String("\($0)".prefix(16)) } ?? "–"
        return "\(turn.contacts.map(\.rawValue).joined(separator: " ")) until \(until)"
    }

    @Test func withoutATimeZoneEveryPossibleOperatorIsOnCall() async throws {
        let turn = try await Self.turn(Self.days, at: "2026-12-21T23:00")
        #expect(turn.contacts == ["ann", "bob"])
        #expect(turn.doubt?.contains("zone: Europe/Berlin") == true, "\(turn.doubt ?? "")")
        let known = try await Self.turn(Self.days, at: "2026-12-21T23:00", zone: "Europe/Berlin")
        #expect(known == Turn(["ann"], until: Timestamp("2026-12-22T23:00:00.000Z")))
    }

    @Test(arguments: [
        ("2026-12-07T12:00", "bob"), ("2026-12-14T12:00", "ann"), ("2026-12-21T08:30", ""), ("2026-12-21T12:00", "ann"),
        ("2026-12-28T12:00", ""), ("2027-01-04T12:00", "jorg"), ("2027-01-06T12:00", "ann"),
        ("2027-01-11T12:00", "ann"),
    ])
    func aSeriesMayChangeForGoodAndHaveMoreDates(now: String, contacts: String) async throws {
        let calendar = [
            "UID:1\nSUMMARY:bob\nDTSTART:20261207T080000Z\nDURATION:PT9H\nRRULE:FREQ=WEEKLY\nEXDATE:20261228T080000Z",
            // From then on it is Ann, an hour later.
            "UID:1\nRECURRENCE-ID;RANGE=THISANDFUTURE:20261214T080000Z\nSUMMARY:Ann Lee\nDTSTART:20261214T090000Z\nDURATION:PT9H",
            "UID:1\nRECURRENCE-ID:20270104T080000Z\nSUMMARY:Jörg Groß\nDTSTART:20270104T090000Z\nDURATION:PT9H",
            "UID:2\nSUMMARY:Ann Lee\nDTSTART:20261202T080000Z\nDURATION:PT9H\nRDATE:20270106T080000Z",
        ].map(Self.event).joined(separator: "\n")
        #expect(try await Self.turn(calendar, at: now).contacts.map(\.rawValue).joined(separator: " ") == contacts)
    }

    @Test(arguments: [
        // Someone steps in for an afternoon.
        ("20261223T120000Z", "20261223T180000Z", "ann"),
        // Two schedules in one calendar.
        ("20261223T080000Z", "20261230T080000Z", "ann bob"), ("20261221T080000Z", "20261228T080000Z", "ann bob"),
    ])
    func ofSeveralEventsTheOneWithinAnotherCounts(start: String, end: String, contacts: String) async throws {
        let other = Self.event("SUMMARY:Ann Lee\nDTSTART:\(start)\nDTEND:\(end)")
        let turn = try await Self.turn("\(Self.event("SUMMARY:bob\n\(Self.week)"))\n\(other)", at: "2026-12-23T13:00")
        #expect(turn.contacts.map(\.rawValue).joined(separator: " ") == contacts)
    }

    // MARK: Nobody knows

    @Test(arguments: [
        ("SUMMARY:Zoe\n\(week)", "event \"Zoe\" names none of the plan's contacts"),
        (
            "SUMMARY:On call\nATTENDEE;PARTSTAT=DECLINED:mailto:ann@example.com\n\(week)",
            "have declined: invite another"
        ),
        ("SUMMARY:bob\n\(week)\nRRULE:FREQ=HOURLY", "event \"bob\" cannot be read: it repeats by FREQ=HOURLY"),
        (
            "SUMMARY:bob\nDTSTART:20261221T000000Z\nDTEND:soon",
            "event \"bob\" cannot be read: its DTEND soon is no time"
        ),
        ("SUMMARY:bob\nDTSTART:20261201T000000Z\nDURATION:P7D", "has no more events: write the next shifts"),
    ])
    func whatACalendarDoesNotSayIsNamedWithItsRemedy(event: String, message: String) async throws {
        let error = await #expect(throws: PortError.self) {
            _ = try await Self.turn(Self.event(event), at: "2026-12-24T12:00")
        }
        #expect(error?.code == .rejected && error?.message.contains(message) == true, "\(error?.message ?? "")")
    }

    /// Another program may be writing it just now.
    @Test func partiallyWrittenCalendarIsRefusedAsInvalid() throws {
        let whole = "BEGIN:VCALENDAR\r\n\(Self.event("SUMMARY:bob\n\(Self.week)"))\r\nEND:VCALENDAR\r\n"
        for length in [0, 20, whole.utf8.count - 10] {
            let error = #expect(throws: PortError.self) {
                _ = try CalendarEvents(Array(whole.utf8.prefix(length)), in: nil)
            }
            #expect(error?.code == .unavailable, "\(length)")
        }
        #expect(throws: Never.self) { _ = try CalendarEvents(Array(whole.utf8), in: nil) }
    }

    @Test func everyZoneOfWindowsIsKnownToThisHost() {
        let unknown = WindowsZones.names.filter { name, _ in
            if case .known = CalendarZones([], nil).zone(name) { false } else { true }
        }
        #expect(unknown.isEmpty && WindowsZones.names.count > 130)
    }
}
