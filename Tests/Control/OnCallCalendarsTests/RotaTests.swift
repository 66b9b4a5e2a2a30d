import Domain
import Foundation
import Ports
import TestSupport
import Testing

@testable import OnCallCalendars

/// Who is on call, by turns and by calendars.
struct RotaTests {
    private static let contacts = [
        Contact(id: "ann", name: "Ann Lee", email: "ann@example.com"), Contact(id: "bob"),
        Contact(id: "cy", name: "Cy Young"),
    ]

    private static func turn(_ rota: Rota, at time: String) async throws -> String {
        let now = try #require(Timestamp("\(time):00.000Z"))
        let turn = try await CalendarRotaReader().turn(by: rota, among: contacts, at: now)
        let names = turn.contacts.map(\.rawValue).joined(separator: " and ")
        return "\(names.isEmpty ? "–" : names) until \(turn.until.map { String("\($0)".prefix(16)) } ?? "–")"
    }

    @Test(
        arguments: [
            // A week from Monday 9:00 in New York, which is 14:00 UTC in winter and 13:00 in summer.
            (7, "America/New_York", "2026-03-02T13:59", "– until 2026-03-02T14:00"),
            (7, "America/New_York", "2026-03-02T14:00", "ann until 2026-03-09T13:00"),
            (7, "America/New_York", "2026-03-09T13:00", "bob until 2026-03-16T13:00"),
            (7, "America/New_York", "2026-11-02T13:59", "ann until 2026-11-02T14:00"),
            (7, nil, "2026-03-09T08:59", "ann until 2026-03-09T09:00"),
            (1, "Europe/Berlin", "2028-02-29T07:59", "ann until 2028-02-29T08:00"),
            (1, "Europe/Berlin", "2028-02-29T08:00", "bob until 2028-03-01T08:00"),
        ] as [(Int, String?, String, String)]
    )
    func turnsChangeAtTheSameTimeOnTheClock(days: Int, zone: String?, now: String, expected: String) async throws {
        let rota = Rota(turns: ["ann", "bob"], every: .seconds(days * 86_400), from: "2026-03-02T09:00", zone: zone)
        #expect(try await Self.turn(rota, at: now) == expected)
    }

    private static func calendar(_ events: String...) throws -> (Scratch, Rota) {
        let scratch = try Scratch()
        let text =
            ["BEGIN:VCALENDAR", "VERSION:2.0"] + events.map { "BEGIN:VEVENT\n\($0)\nEND:VEVENT" } + ["END:VCALENDAR"]
        try scratch.write("rota.ics", text.joined(separator: "\n").replacing("\n", with: "\r\n"))
        return (scratch, Rota(zone: "Europe/Berlin", calendar: scratch.file("rota.ics")))
    }

    /// Ann from Monday to Friday, Bob on weekends, and once Cy instead of her.
    @Test(arguments: [
        ("2026-12-21T09:00", "ann until 2026-12-21T17:00"), ("2026-12-21T18:00", "– until 2026-12-22T08:00"),
        ("2026-12-22T09:00", "cy until 2026-12-22T17:00"), ("2026-12-23T12:00", "– until 2026-12-24T08:00"),
        ("2026-12-26T12:00", "bob until 2026-12-27T23:00"), ("2027-07-05T06:30", "– until 2027-07-05T07:00"),
    ])
    func eventsOfACalendarRepeatAndHaveExceptions(now: String, expected: String) async throws {
        let (scratch, rota) = try Self.calendar(
            """
            UID:1
            SUMMARY:On call: primary
            ATTENDEE;CN="Lee, Ann":mailto:ANN@example.com
            DTSTART;TZID=Europe/Berlin:20261207T090000
            DTEND;TZID=Europe/Berlin:20261207T180000
            RRULE:FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR
            EXDATE;TZID=Europe/Berlin:20261223T090000
            BEGIN:VALARM
            DURATION:PT5M
            END:VALARM
            """,
            """
            UID:1
            RECURRENCE-ID;TZID=Europe/Berlin:20261222T090000
            SUMMARY:Cy You
             ng for Ann
            DTSTART:20261222T080000Z
            DURATION:PT9H
            """,
            """
            UID:2
            SUMMARY:bob
            DTSTART;VALUE=DATE:20261212
            DTEND;VALUE=DATE:20261214
            RRULE:FREQ=WEEKLY;INTERVAL=2
            """
        )
        defer { withExtendedLifetime(scratch) {} }
        #expect(try await Self.turn(rota, at: now) == expected)
    }

    /// Turns of twelve hours change at seven, in summer and winter.
    @Test(arguments: [
        ("2026-01-05T06:00", "ann until 2026-01-05T18:00"), ("2026-07-06T04:59", "bob until 2026-07-06T05:00"),
        ("2026-07-06T05:00", "ann until 2026-07-06T17:00"), ("2026-10-25T05:59", "bob until 2026-10-25T06:00"),
        ("2027-01-04T06:00", "ann until 2027-01-04T18:00"),
    ])
    func nightShiftsChangeAtTheSameTimeOnTheClock(now: String, expected: String) async throws {
        let rota = Rota(
            turns: ["ann", "bob"],
            every: .seconds(43_200),
            from: "2026-01-05T07:00",
            zone: "Europe/Berlin"
        )
        #expect(try await Self.turn(rota, at: now) == expected)
    }

    /// Clocks in Berlin show the time from two to three twice on 25 October.
    @Test func shiftEndingInTheRepeatedDSTHourEndsOnce() async throws {
        let rota = Rota(turns: ["ann", "bob"], from: "2026-10-18T02:30", zone: "Europe/Berlin")
        for (now, expected) in [("00:29", "ann"), ("00:30", "bob"), ("01:10", "bob"), ("01:40", "bob")] {
            #expect(try await Self.turn(rota, at: "2026-10-25T\(now)").hasPrefix(expected), "\(now)")
        }
    }

    @Test(arguments: [
        (Rota(calendar: "/nowhere/rota.ics"), "cannot be read"), (Rota(turns: ["ann"], from: "soon"), "on_call.from"),
        (Rota(turns: ["ann"], from: "2026-12-21", zone: "Moon/Base"), "there is no time zone Moon/Base"),
    ])
    func whatCannotBeReadIsNamed(rota: Rota, message: String) async throws {
        let error = await #expect(throws: PortError.self) { _ = try await Self.turn(rota, at: "2026-12-22T12:00") }
        #expect(error?.message.contains(message) == true, "\(error?.message ?? "")")
    }
}
