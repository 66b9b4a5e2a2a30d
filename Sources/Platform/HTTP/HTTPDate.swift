import Domain

/// Times in the headers of web servers, such as `Mon, 21 Dec 2026 10:30:05 GMT` (RFC 9110, 5.6.7).
package enum HTTPDate {
    /// Seconds since 1970; `nil` for anything else.
    package static func seconds(_ text: String) -> Int64? {
        let fields = text.split { $0 == " " || $0 == ":" }
        guard fields.count == 8, ["GMT", "UTC"].contains(fields[7]), let month = months.firstIndex(of: fields[2]),
            let day = UInt8(fields[1]), let year = UInt16(fields[3])
        else { return nil }
        let time = fields[4...6].compactMap { UInt8($0) }
        guard time.count == 3 else { return nil }
        let date = CivilDate(year: Int64(year), month: Int64(month + 1), day: Int64(day))
        return date.daysSince1970 * 86_400 + time.reduce(0) { $0 * 60 + Int64($1) }
    }

    private static let months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(separator: " ")
}
