import Domain

/// What each end of one connection remembers of the other, so that reports need not repeat their checks.
///
/// The controller caches the last full report. Once it has confirmed that in an acknowledgement, the reports after a full
/// one say `same_as` until something has changed.
package struct ReportMemory: Sendable {
    /// At the agent, its last full report; at the controller, the cached one.
    private var whole: AgentReport?
    /// At the agent: whether the controller has confirmed that it caches reports. One confirmation is enough, since the
    /// connection is ordered. Waiting for each would send only full reports to a controller that has fallen behind.
    private var peerCachesReports: Bool = false
    private var repetitionsLeft = 0
    /// At the controller.
    private(set) var repetition: RepetitionPattern?
    /// At the controller, in place of `whole`: a full report that may not have been decoded.
    private var encoded: EncodedReport.Base?
    /// The last acknowledgement that confirmed caching, and the last that did not.
    private var answers: (confirming: AckPattern?, plain: AckPattern?)

    package init() {}

    /// After this many repetitions a full report is sent, so that operators see fresh figures. The count is random,
    /// since thousands of agents that connect together would otherwise send their full reports in the same second
    /// forever.
    private static let repetitions = 15...30

    // MARK: Sending

    mutating func shortened(_ wire: WireFrame, of frame: ProtocolFrame) -> WireFrame {
        var wire = wire
        if case .agent(.report(let report)) = frame, let reference = reference(for: report) {
            wire.report.checks = []
            wire.report.sameAs = reference.rawValue
            wire.report.ages = report.checks.map { UInt32(clamping: $0.age.wholeMilliseconds) }
        }
        if case .controller(.ack(let ack)) = frame, confirmsCaching(ack) {
            wire.ack.kept = true
            wire.ack.mostChecks = UInt32(AgentReport.mostChecks)
        }
        return wire
    }

    /// Whether an acknowledgement must confirm that reports are cached. A controller that has fallen behind has cached
    /// a later one by the time it answers.
    private func confirmsCaching(_ ack: ReportAck) -> Bool {
        (encoded?.number ?? whole?.number).map { ack.number <= $0 } ?? false
    }

    /// The line of an answer that differs from the last one in its number alone.
    func knownLine(of frame: ProtocolFrame) -> [UInt8]? {
        guard case .controller(.ack(let ack)) = frame else { return nil }
        return (confirmsCaching(ack) ? answers.confirming : answers.plain)?.line(of: ack)
    }

    mutating func learn(_ line: [UInt8], of frame: ProtocolFrame) {
        guard case .controller(.ack(let ack)) = frame else { return }
        if confirmsCaching(ack) {
            answers.confirming = AckPattern(line, ack)
        } else {
            answers.plain = AckPattern(line, ack)
        }
    }

    /// The cached report with the same check results; `nil` if this one must be sent in full, and then replaces it.
    private mutating func reference(for report: AgentReport) -> ReportNumber? {
        if peerCachesReports, repetitionsLeft > 0, let whole, report.repeats(whole) {
            repetitionsLeft -= 1
            return whole.number
        }
        (whole, repetitionsLeft) = (report, .random(in: Self.repetitions))
        return nil
    }

    // MARK: Receiving

    /// The line as a report to decode later; `nil` if it has to be decoded now.
    package mutating func deferring(_ line: [UInt8]) -> EncodedReport? {
        guard let report = EncodedReport(line, after: encoded) else { return nil }
        (encoded, whole, repetition) = (report.base, nil, nil)
        return report
    }

    mutating func completed(
        _ frame: ProtocolFrame,
        from wire: WireFrame,
        _ line: [UInt8]
    ) throws(FieldFault) -> ProtocolFrame {
        if case .controller(.ack) = frame, wire.ack.kept { peerCachesReports = true }
        // The refusal may be for a report that refers to another.
        if case .controller(.refusal) = frame { peerCachesReports = false }
        guard case .agent(.report(var report)) = frame else { return frame }
        if wire.report.hasSameAs {
            report.checks = try checks(of: wire.report)
            repetition = RepetitionPattern(line, report)
        } else {
            (whole, repetition, encoded) = (report, nil, nil)
        }
        return .agent(.report(report))
    }

    /// The checks of the kept report with their current ages.
    private func checks(of report: WireReport) throws(FieldFault) -> [CheckReport] {
        guard let whole, whole.number.rawValue == report.sameAs, whole.checks.count == report.ages.count else {
            let problem = "is \(report.sameAs), but this is not the report that is kept; send it whole"
            throw FieldFault("report.sameAs", problem)
        }
        return zip(whole.checks, report.ages).map { check, age in
            var check = check
            check.age = .milliseconds(age)
            return check
        }
    }
}

extension AgentReport {
    fileprivate func repeats(_ older: AgentReport) -> Bool {
        process == older.process && assignmentVersion == older.assignmentVersion && !checks.isEmpty
            && checks.count == older.checks.count && zip(checks, older.checks).allSatisfy { $0.repeats($1) }
    }
}

extension CheckReport {
    /// Whether nothing that a decision may rest on has changed but the age. Positions of databases change all the time,
    /// and operators read why a check fails.
    fileprivate func repeats(_ older: CheckReport) -> Bool {
        application == older.application && check == older.check && subject == older.subject && status == older.status
            && hasBeenUp == older.hasBeenUp && badFor == nil && older.badFor == nil && latest.outcome == .passed
            && older.latest.outcome == .passed && latest.summary == older.latest.summary
            && latest.isWarning == older.latest.isWarning && latest.recoveryPoints == older.latest.recoveryPoints
            && latest.notes == older.latest.notes && latest.findings == older.latest.findings
            && !latest.isAboutReplication && !older.latest.isAboutReplication
    }
}

extension Observation {
    fileprivate var isAboutReplication: Bool { figures.keys.contains { ReplicationFigure(rawValue: $0) != nil } }
}
