import Domain

/// All that a text says about its time zone, in lower case. The parts must agree.
struct WrittenZone {
    /// In seconds ahead of UTC.
    var offsets: Set<Int64> = []
    /// Of the IANA database.
    var name: String?
    private var abbreviation: String?

    /// Returns whether the word stands for a zone.
    mutating func take(_ word: String) -> Bool {
        if ["z", "ut", "utc", "gmt", "zulu"].contains(word) {
            offsets.insert(0)
        } else if abbreviation == nil, Self.abbreviations[word] != nil || word.wholeMatch(of: /[a-z]{1,4}t/) != nil {
            abbreviation = word
        } else if name == nil, Self.zone(named: word) != nil {
            name = word
        } else {
            return false
        }
        return true
    }

    /// The instant at which this zone's clocks show that time, which is given as if it were UTC.
    func instant(of clock: Timestamp) throws(TypedTime.Problem) -> Timestamp {
        let (stated, zone): (Int64?, NamedZone?) = try rules()
        guard let zone else { return clock + .seconds(-(stated ?? 0)) }
        let local: Int64 = clock.milliseconds / 1000
        let nearby: [Int64] = [zone.offset(at: local - 86_400), zone.offset(at: local + 86_400)].unique
        let possible: [Int64] = nearby.filter { zone.offset(at: local - $0) == $0 }
        let choices: String = (nearby + [stated].compactMap(\.self)).unique.map(Self.text).joined(separator: " or ")
        let fix: String = "replace the zone with \(choices)"
        guard let first = possible.first else { throw .init("does not exist, because the clocks went forward; \(fix)") }
        guard stated != nil || possible.count == 1 else {
            throw .init("occurs twice, because the clocks went back; \(fix)")
        }
        let offset: Int64 = stated ?? first
        guard possible.contains(offset) else { throw .init("does not match the zone's offset on that date; \(fix)") }
        return clock + .seconds(-offset)
    }

    /// The inverse of ``instant(of:)``.
    func clock(at instant: Timestamp) throws(TypedTime.Problem) -> Timestamp {
        let (stated, zone): (Int64?, NamedZone?) = try rules()
        let offset: Int64 = zone?.offset(at: instant.milliseconds / 1000) ?? stated ?? 0
        return instant + .seconds(offset)
    }

    /// At least one of the two.
    private func rules() throws(TypedTime.Problem) -> (offset: Int64?, zone: NamedZone?) {
        let known: (minutes: Int64, zone: String)? = abbreviation.flatMap { Self.abbreviations[$0] }
        var stated: Set<Int64> = offsets
        if let known { stated.insert(known.minutes * 60) }
        guard stated.count <= 1 else { throw .init("has two different time zones; remove one") }
        let choices: String = "UTC, an offset such as +01:00, or a name such as Europe/Berlin"
        if let name {
            guard let zone = Self.zone(named: name) else { throw .init("has an unknown time zone; write \(choices)") }
            return (stated.first, zone)
        }
        guard offsets.isEmpty else { return (stated.first, nil) }
        guard let abbreviation else { throw .init("has no time zone; add \(choices)") }
        guard let known else {
            throw .init("has an ambiguous time zone; replace \(abbreviation.uppercased()) with \(choices)")
        }
        return (stated.first, NamedZone(known.zone))
    }

    private static func zone(named name: String) -> NamedZone? {
        ZoneDatabase.shared.names.first { $0.lowercased() == name }.flatMap { NamedZone($0) }
    }

    private static func text(of offset: Int64) -> String {
        let (hours, minutes): (Int64, Int64) = (abs(offset) / 60).quotientAndRemainder(dividingBy: 60)
        return "\(offset < 0 ? "-" : "+")\(String(100 + hours).dropFirst()):\(String(100 + minutes).dropFirst())"
    }

    /// Those with one meaning, unlike AST, BST, CDT, CST, IST and PST. People also write CET and EST in summer, so each
    /// counts only while its main zone uses it.
    private static let abbreviations: [String: (minutes: Int64, zone: String)] = [
        "wet": (0, "Europe/Lisbon"), "west": (60, "Europe/Lisbon"),
        "cet": (60, "Europe/Berlin"), "cest": (120, "Europe/Berlin"),
        "eet": (120, "Europe/Athens"), "eest": (180, "Europe/Athens"), "msk": (180, "Europe/Moscow"),
        "est": (-300, "America/New_York"), "edt": (-240, "America/New_York"),
        "mst": (-420, "America/Denver"), "mdt": (-360, "America/Denver"), "pdt": (-420, "America/Los_Angeles"),
        "akst": (-540, "America/Anchorage"), "akdt": (-480, "America/Anchorage"), "hst": (-600, "Pacific/Honolulu"),
        "wat": (60, "Africa/Lagos"), "cat": (120, "Africa/Maputo"), "eat": (180, "Africa/Nairobi"),
        "sast": (120, "Africa/Johannesburg"), "pkt": (300, "Asia/Karachi"), "wib": (420, "Asia/Jakarta"),
        "hkt": (480, "Asia/Hong_Kong"), "sgt": (480, "Asia/Singapore"),
        "jst": (540, "Asia/Tokyo"), "kst": (540, "Asia/Seoul"), "awst": (480, "Australia/Perth"),
        "acst": (570, "Australia/Adelaide"), "acdt": (630, "Australia/Adelaide"),
        "aest": (600, "Australia/Sydney"), "aedt": (660, "Australia/Sydney"),
        "nzst": (720, "Pacific/Auckland"), "nzdt": (780, "Pacific/Auckland"),
    ]
}
