import ProviderSettings
import Domain
import Ports

/// One line of an iCalendar (RFC 5545, 3.1): `NAME;PARAMETER=VALUE:VALUE`.
struct CalendarLine {
    let name: String
    let parameters: [String: String]
    let value: String

    /// Long lines are folded, even within a character: the continuation begins with white space.
    static func lines(of bytes: [UInt8]) -> [CalendarLine] {
        var lines: [[UInt8]] = []
        for line in bytes.trimmingPrefix(SmallFile.mark).split(separator: UInt8(ascii: "\n")) {
            let text = line.last == UInt8(ascii: "\r") ? line.dropLast() : line
            if let first = text.first, first == UInt8(ascii: " ") || first == UInt8(ascii: "\t"), !lines.isEmpty {
                lines[lines.count - 1] += text.dropFirst()
            } else {
                lines.append(Array(text))
            }
        }
        return lines.compactMap { CalendarLine(String(decoding: $0, as: UTF8.self)) }
    }

    private init?(_ line: String) {
        let line = line[...].unicodeScalars
        guard let colon = line.unquoted(":").first else { return nil }
        let head = line[..<colon]
        let ends = head.unquoted(";") + [colon]
        name = Substring(head[..<ends[0]]).uppercased()
        var parameters: [String: String] = [:]
        for (semicolon, end) in zip(ends, ends.dropFirst()) {
            let parts = Substring(head[head.index(after: semicolon)..<end]).fields(separatedBy: "=", maxSplits: 1)
            if parts.count == 2, !parts[1].isEmpty { parameters[parts[0].uppercased()] = parts[1].escaping(["\"": ""]) }
        }
        self.parameters = parameters
        value = String(Substring(line[line.index(after: colon)...]))
    }

    func isBoundary(_ name: String, _ value: String) -> Bool { self.name == name && self.value.uppercased() == value }

    /// The unescaped value.
    var text: String {
        value.replacing(/\\([\\,;nN])/.matchingSemantics(.unicodeScalar)) { $0.1.lowercased() == "n" ? " " : $0.1 }
    }

    /// The times of a line that may have several.
    ///
    /// - Throws: ``PortError/Code/rejected`` if one is no time.
    func times(in zones: CalendarZones) throws(PortError) -> [CalendarTime] {
        let zone = zones.zone(parameters["TZID"])
        var times: [CalendarTime] = []
        for text in value.split(separator: ",") {
            guard let time = CalendarTime(text, in: zone) else {
                throw PortError(.rejected, "its \(name) \(text.prefix(40)) is no time")
            }
            times.append(time)
        }
        return times
    }

    /// Such as `P7D` or `PT12H`, in seconds.
    func duration() throws(PortError) -> Int64 {
        guard
            let parts = value.wholeMatch(
                of: /\+?P(?:(\d{1,6})W)?(?:(\d{1,6})D)?(?:T(?:(\d{1,6})H)?(?:(\d{1,6})M)?(?:(\d{1,6})S)?)?/
            )
        else { throw PortError(.rejected, "its DURATION \(value.prefix(40)) is no duration") }
        let units: [(Substring?, Int64)] = [
            (parts.1, 7 * 86_400), (parts.2, 86_400), (parts.3, 3600), (parts.4, 60), (parts.5, 1),
        ]
        return units.reduce(0) { $0 + ($1.0.flatMap { Int64($0) } ?? 0) * $1.1 }
    }
}

extension Substring.UnicodeScalarView {
    /// The positions of the character outside quotation marks.
    fileprivate func unquoted(_ scalar: Unicode.Scalar) -> [Index] {
        var isQuoted = false
        return indices.filter { index in
            if self[index] == "\"" { isQuoted.toggle() }
            return self[index] == scalar && !isQuoted
        }
    }
}
