import Domain
import Ports
import TimeZones

/// The events of an iCalendar (RFC 5545), which say who is on call.
struct CalendarEvents {
    private var events: [CalendarEvent] = []

    /// - Parameters:
    ///   - bytes: the whole calendar.
    ///   - zone: for all-day events, if the plan names one.
    /// - Throws: ``PortError/Code/rejected`` for data that is not a calendar, and ``PortError/Code/unavailable`` for a
    ///   truncated one.
    init(_ bytes: [UInt8], in zone: NamedZone?) throws(PortError) {
        let lines = CalendarLine.lines(of: bytes)
        guard lines.first?.isBoundary("BEGIN", "VCALENDAR") ?? bytes.isEmpty else {
            throw PortError(.rejected, "the rota is no iCalendar: it must begin with BEGIN:VCALENDAR")
        }
        guard lines.last?.isBoundary("END", "VCALENDAR") == true else {
            let remedy = "download it to another file, and move that to its place"
            throw PortError(.unavailable, "the calendar is not complete, as while it is written: \(remedy)")
        }
        let zones = CalendarZones(lines, zone)
        var event: CalendarEvent?
        var depth = 0
        for line in lines {
            if line.isBoundary("BEGIN", "VEVENT") {
                (event, depth) = (CalendarEvent(), 0)
            } else if line.isBoundary("END", "VEVENT") {
                if let event { events.append(event) }
                event = nil
            } else if line.name == "BEGIN" {
                depth += 1
            } else if line.name == "END" {
                depth -= 1
            } else if depth == 0 {
                // Alarms inside an event have times of their own.
                event?.take(line, in: zones)
            }
        }
    }

    /// Who is on call. Of overlapping events, only those that contain no other one count.
    ///
    /// - Throws: ``PortError/Code/rejected`` if the events do not determine it.
    func turn(among contacts: [Contact], at time: Timestamp) throws(PortError) -> Turn {
        let now = time.seconds
        for event in events where !event.isCancelled && event.hasBegun(at: now) {
            guard let problem = event.problem, !event.matchingContacts(among: contacts).isEmpty else { continue }
            throw PortError(.rejected, "\(event.title) cannot be read: \(problem.message)")
        }
        let shifts = shifts(around: now)
        let next = shifts.map(\.start).filter { $0 > now }.min()
        let present = shifts.filter { $0.start <= now && now < $0.end }
        let doubt = shifts.first {
            $0.event.hasFloatingTime && $0.end > now && !$0.event.matchingContacts(among: contacts).isEmpty
        }.map {
            "\($0.event.title) does not say in which time zone: write it below on_call, such as zone: Europe/Berlin"
        }
        guard let end = (present.map(\.end) + [next].compactMap { $0 }).min() else {
            throw PortError(.rejected, "the calendar has no more events: write the next shifts, or export it again")
        }
        let until = Timestamp(seconds: end)
        guard let some = present.first else { return Turn([], until: until, doubt: doubt) }
        let named = present.map { (shift: $0, ids: $0.event.matchingContacts(among: contacts)) }.filter {
            !$0.ids.isEmpty
        }
        let ids = named.filter { one in !named.contains { one.shift.contains($0.shift) } }.flatMap(\.ids)
        guard ids.isEmpty else {
            return Turn(contacts.map(\.id).filter(ids.contains), until: until, doubt: doubt)
        }
        if let declined = present.first(where: { $0.event.wasDeclined(among: contacts) }) {
            throw PortError(.rejected, "all guests of \(declined.event.title) have declined: invite another contact")
        }
        let remedy = "write the name or e-mail address of one into it"
        throw PortError(.rejected, "\(some.event.title) names none of the plan's contacts: \(remedy)")
    }

    private func shifts(around now: Int64) -> [CalendarShift] {
        let replacements = Dictionary(grouping: events.filter { $0.replaced != nil }, by: \.uid)
        return events.filter { !$0.isCancelled && $0.problem == nil }.flatMap { event in
            event.shifts(without: event.replaced == nil ? replacements[event.uid] ?? [] : [], around: now)
        }
    }
}

extension CalendarEvent {
    /// Identifies the event in messages.
    fileprivate var title: String { "the calendar's event \"\(summary.prefix(60))\"" }
}

/// An event of an iCalendar, as far as it says who is on call (RFC 5545, 3.6.1).
struct CalendarEvent {
    private(set) var uid = ""
    private(set) var summary = ""
    private(set) var guests: [CalendarGuest] = []
    private(set) var isCancelled = false
    /// The occurrence of the event with the same `uid` that this one replaces, perhaps with all later ones.
    private(set) var replaced: (instant: Int64, isWithLater: Bool)?
    /// Why it cannot be parsed.
    private(set) var problem: PortError?
    private var start: CalendarTime?
    private var end: CalendarTime?
    /// In wall-clock seconds: a night shift ends at six, even when daylight saving time begins.
    private var duration: Int64?
    private var repetition: CalendarRepetition?
    private var additions: [CalendarTime] = []
    private var exceptions: Set<Int64> = []

    mutating func take(_ line: CalendarLine, in zones: CalendarZones) {
        do throws(PortError) {
            switch line.name {
            case "UID": uid = line.value
            case "SUMMARY": summary = line.text
            case "ATTENDEE": guests.append(CalendarGuest(line))
            case "STATUS": isCancelled = line.value.uppercased() == "CANCELLED"
            case "DTSTART": start = try line.times(in: zones).first
            case "DTEND": end = try line.times(in: zones).first
            case "DURATION": duration = try line.duration()
            case "RRULE": repetition = try CalendarRepetition(line.value)
            case "RDATE": additions += try line.times(in: zones)
            case "EXDATE": exceptions.formUnion(try line.times(in: zones).map(\.instant))
            case "RECURRENCE-ID":
                let isWithLater = line.parameters["RANGE"]?.uppercased() == "THISANDFUTURE"
                replaced = try line.times(in: zones).first.map { ($0.instant, isWithLater) }
            case _: break
            }
        } catch {
            problem = error
        }
    }

    /// Whether it has a floating time, which depends on the reader's time zone.
    var hasFloatingTime: Bool { if case .floating? = start?.zone { true } else { false } }

    /// Whether it has begun, as far as it is understood.
    func hasBegun(at now: Int64) -> Bool { start.map { $0.instant <= now + Self.vagueness } ?? true }

    /// - Parameters:
    ///   - others: the events with the same `uid` that replace some of its occurrences.
    ///   - now: occurrences that ended long before are omitted, as are all later ones but the next.
    /// - Returns: its occurrences.
    func shifts(without others: [CalendarEvent], around now: Int64) -> [CalendarShift] {
        guard let start else { return [] }
        let lasting = others.filter { $0.replaced?.isWithLater == true }.compactMap { other in
            other.start.flatMap { begin in
                other.replaced.map { (event: other, from: $0.instant, move: begin.instant - $0.instant) }
            }
        }.sorted { $0.from < $1.from }
        // An occurrence that is still running may have begun this long ago.
        let length = ([self] + others).map(\.length).max() ?? 0
        let margin = length + (lasting.map { abs($0.move) }.max() ?? 0) + 2 * 86_400
        let clock = start.zone.clock(at: now)
        var clocks = [start.clock]
        if let repetition { clocks = repetition.clocks(from: start, since: clock - margin, to: clock + margin) }
        clocks += additions.map { start.zone.clock(at: $0.instant) }
        let gone = exceptions.union(others.compactMap { $0.replaced?.instant })
        return clocks.compactMap { clock in
            let instant = start.zone.instant(of: clock)
            guard let change = lasting.last(where: { $0.from <= instant }) else {
                return gone.contains(instant) ? nil : shift(at: clock)
            }
            guard !exceptions.contains(instant), change.from != instant, !change.event.isCancelled,
                !others.contains(where: { $0.replaced?.instant == instant }), let other = change.event.start
            else { return nil }
            return change.event.shift(at: other.zone.clock(at: instant + change.move))
        }
    }

    private func shift(at clock: Int64) -> CalendarShift {
        let zone = start?.zone ?? .floating
        // Widened to cover every possible time zone.
        let vagueness = hasFloatingTime ? Self.vagueness : 0
        return CalendarShift(
            event: self,
            start: zone.instant(of: clock) - vagueness,
            end: zone.instant(of: clock + length) + vagueness
        )
    }

    private var length: Int64 {
        guard let start else { return 0 }
        let length = duration ?? end.map { start.zone.clock(at: $0.instant) - start.clock } ?? 0
        // An all-day event without an end lasts one day.
        return length <= 0 && start.isDay ? 86_400 : max(length, 0)
    }

    /// The largest UTC offset.
    private static let vagueness: Int64 = 14 * 3600
}

/// One occurrence of an event, in seconds since 1970.
struct CalendarShift {
    let event: CalendarEvent
    let start: Int64
    let end: Int64

    /// Whether the other shift temporarily overrides this one, as when a colleague covers one day of a week.
    func contains(_ other: CalendarShift) -> Bool {
        start <= other.start && other.end <= end && other.end - other.start < end - start
    }
}
