import Domain

// Of thousands of lines a second, nearly all differ from the one before them only in numbers. Those are read and written without JSON.

/// The last report that referred to a full one, and its line as a template around the numbers.
struct RepetitionPattern {
    private let report: AgentReport
    private let head: [UInt8]
    private let middle: [UInt8]
    private let tail: [UInt8]

    /// - Parameters:
    ///   - line: has been read in full, so what remains the same in the next one is valid.
    ///   - report: what it says. Leases change every time.
    init?(_ line: [UInt8], _ report: AgentReport) {
        guard report.leases.isEmpty, let (head, rest) = line[...].cut(after: #""number":""#),
            let (middle, end) = rest.drop(while: \.isDigit).cut(after: #""ages":["#)
        else { return nil }
        (self.report, self.head, self.middle) = (report, Array(head), Array(middle))
        tail = Array(end.drop { $0.isDigit || $0 == UInt8(ascii: ",") })
        guard read(line) == report else { return nil }
    }

    /// `nil` unless only the report's number and the ages of its checks differ.
    func read(_ line: [UInt8]) -> AgentReport? {
        var (report, rest) = (report, line[...])
        guard rest.take(head), let number = rest.takeNumber(), number > 0, rest.take(middle) else { return nil }
        report.number = ReportNumber(number)
        for index in report.checks.indices {
            guard index == 0 || rest.popFirst() == UInt8(ascii: ","), let age = rest.takeNumber(),
                let age = UInt32(exactly: age)
            else { return nil }
            report.checks[index].age = .milliseconds(age)
        }
        return rest.take(tail) && rest.isEmpty ? report : nil
    }
}

/// The last acknowledgement of a report, and its line as a template around the number.
struct AckPattern {
    private let ack: ReportAck
    private let head: [UInt8]
    private let tail: [UInt8]

    init?(_ line: [UInt8], _ ack: ReportAck) {
        guard let (head, rest) = line[...].cut(after: #""number":""#) else { return nil }
        (self.ack, self.head, tail) = (ack, Array(head), Array(rest.drop(while: \.isDigit)))
    }

    /// The line of an answer that has only another number; `nil` for others.
    func line(of ack: ReportAck) -> [UInt8]? {
        var known = self.ack
        known.number = ack.number
        guard known == ack else { return nil }
        let digits: String.UTF8View = String(ack.number.rawValue).utf8
        var line: [UInt8] = []
        line.reserveCapacity(head.count + digits.count + tail.count)
        line += head
        line += digits
        line += tail
        return line
    }
}

extension ArraySlice<UInt8> {
    /// Two parts; the first ends with the mark.
    fileprivate func cut(after mark: String) -> (ArraySlice, ArraySlice)? {
        let mark = Array(mark.utf8)
        return indices.first { self[$0...].starts(with: mark) }.map { place in
            (self[..<(place + mark.count)], self[(place + mark.count)...])
        }
    }

    /// Takes these bytes away if it begins with them.
    mutating func take(_ bytes: [UInt8]) -> Bool {
        guard starts(with: bytes) else { return false }
        removeFirst(bytes.count)
        return true
    }

    /// `nil` if no number is there that a line of ours could have.
    mutating func takeNumber() -> UInt64? {
        let digits = prefix(while: \.isDigit)
        guard digits.first != UInt8(ascii: "0") || digits.count == 1, digits.count < 19 else { return nil }
        removeFirst(digits.count)
        return digits.isEmpty ? nil : digits.reduce(0) { $0 * 10 + UInt64($1 - UInt8(ascii: "0")) }
    }
}
