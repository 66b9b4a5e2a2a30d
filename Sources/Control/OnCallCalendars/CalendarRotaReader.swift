import Domain
import HTTP
import Ports
import ProviderSettings
import TimeZones

/// Reads rotas: fixed rotations in a time zone's local time, or the events of an iCalendar.
package struct CalendarRotaReader: RotaReader {
    private let web = WebClient()

    package init() {}

    package func turn(
        by rota: Rota,
        among contacts: [Contact],
        at time: Timestamp
    ) async throws(PortError) -> Turn {
        let zone = rota.zone.flatMap { NamedZone($0) }
        guard zone != nil || rota.zone == nil else {
            let remedy = "write one such as America/New_York"
            throw PortError(.rejected, "there is no time zone \(rota.zone ?? "") on this host; \(remedy)")
        }
        guard let source = rota.calendar else {
            return try Self.turn(by: rota, in: .known(zone ?? .utc), at: time.seconds)
        }
        let calendar =
            source.hasPrefix("/") ? try SmallFile.contents(source, atMost: Self.maxSize) : try await page(source)
        // Parsing a large calendar is slow, and must not block the shared thread pool.
        return try await DedicatedThread.run { () throws(PortError) in
            try CalendarEvents(calendar, in: zone).turn(among: contacts, at: time)
        }
    }

    /// Shifts change at the same local time, even when daylight saving time begins.
    private static func turn(by rota: Rota, in zone: CalendarZone, at now: Int64) throws(PortError) -> Turn {
        guard let from = rota.from, let first = CalendarTime(written: from, in: zone), !rota.turns.isEmpty else {
            throw PortError(.rejected, "on_call.from must be a time such as 2026-12-21T09:00")
        }
        guard first.instant <= now else { return Turn([], until: Timestamp(seconds: first.instant)) }
        let length = max(rota.every.components.seconds, 1)
        var number = (zone.clock(at: now) - first.clock) / length
        func end() -> Int64 { zone.instant(of: first.clock + (number + 1) * length) }
        // When daylight saving time ends an hour repeats; a shift that ends in it ends at its first occurrence.
        while end() <= now { number += 1 }
        return Turn([rota.turns[Int(number) % rota.turns.count]], until: Timestamp(seconds: end()))
    }

    private func page(_ url: String) async throws(PortError) -> [UInt8] {
        let request = WebClient.Request(url: url, maxBodySize: Self.maxSize, usesProxy: true)
        let response: WebResponse
        do throws(WebFailure) { response = try await web.ask(request, within: .seconds(20)) } catch {
            throw PortError(.unavailable, "the calendar was not reached: \(error.message)")
        }
        guard response.status == 200, !response.isCut else {
            // The rest of the address may be a secret.
            let origin = WebURL(url)?.origin ?? "the calendar's server"
            let isElsewhere = (300..<400).contains(response.status ?? 0)
            let remedy = isElsewhere ? "; redirects are not followed, so put the final URL into the plan" : ""
            let detail = "\(origin) answers \(response.status ?? 0) to the request for the calendar\(remedy)"
            throw PortError(isElsewhere ? .rejected : .unavailable, detail)
        }
        return response.body
    }

    /// Years of a whole company's events.
    private static let maxSize = 16 << 20
}
