import Domain
import SwiftProtobuf

extension WireAssignment: WireReadable {
    init(_ assignment: CheckAssignment) {
        self.init()
        version = assignment.version
        reportEvery = Google_Protobuf_Duration(assignment.reportEvery)
        checks = assignment.checks.map(WireAssignedCheck.init)
    }

    func read() throws(FieldFault) -> CheckAssignment {
        CheckAssignment(
            version: version,
            reportEvery: try Field.positiveDuration(hasReportEvery ? reportEvery : nil, "reportEvery"),
            checks: try Field.list(checks, "checks", atMost: AgentReport.mostChecks, key: CheckKey.init)
        )
    }
}

extension WireAssignedCheck: WireReadable {
    init(_ assigned: AssignedCheck) {
        self.init()
        application = assigned.application.rawValue
        check = assigned.check.rawValue
        subject = assigned.subject.rawValue
        planVersion = assigned.planVersion.rawValue
        uses = assigned.uses.name
        with = Google_Protobuf_Struct(assigned.with)
        every = Google_Protobuf_Duration(assigned.every)
        timeout = Google_Protobuf_Duration(assigned.timeout)
        downAfter = UInt32(clamping: assigned.downAfter)
        upAfter = UInt32(clamping: assigned.upAfter)
    }

    func read() throws(FieldFault) -> AssignedCheck {
        AssignedCheck(
            application: try Field.name(application, "application"),
            check: try Field.name(check, "check"),
            subject: try Field.name(subject, "subject"),
            planVersion: try Field.counter(planVersion, "planVersion"),
            uses: Use(try Field.text(uses, "uses")),
            with: try with.parameters("with"),
            every: try Field.positiveDuration(hasEvery ? every : nil, "every"),
            timeout: try Field.positiveDuration(hasTimeout ? timeout : nil, "timeout"),
            downAfter: try Field.number(downAfter, "downAfter", 1...ProtocolLimits.maxRepeats),
            upAfter: try Field.number(upAfter, "upAfter", 1...ProtocolLimits.maxRepeats)
        )
    }
}

extension WireCheckReport: WireReadable {
    init(_ report: CheckReport) {
        self.init()
        application = report.application.rawValue
        check = report.check.rawValue
        subject = report.subject.rawValue
        status = Status(report.status)
        latest = WireObservation(report.latest)
        age = Google_Protobuf_Duration(max(.zero, report.age))
        if let duration = report.badFor { badFor = Google_Protobuf_Duration(max(.zero, duration)) }
        hasBeenUp_p = report.hasBeenUp
    }

    func read() throws(FieldFault) -> CheckReport {
        CheckReport(
            application: try Field.name(application, "application"),
            check: try Field.name(check, "check"),
            subject: try Field.name(subject, "subject"),
            status: try status.read(),
            latest: try Field.message(hasLatest ? latest : nil, "latest"),
            age: try Field.requiredDuration(hasAge ? age : nil, "age"),
            badFor: try Field.optionalDuration(hasBadFor ? badFor : nil, "badFor"),
            hasBeenUp: hasBeenUp_p
        )
    }
}

extension WireCheckReport.Status {
    fileprivate init(_ status: CheckStatus) {
        switch status {
        case .up: self = .up
        case .down: self = .down
        case .unknown: self = .unknown
        }
    }

    fileprivate func read() throws(FieldFault) -> CheckStatus {
        switch self {
        case .up: .up
        case .down: .down
        case .unknown: .unknown
        case .unspecified, .UNRECOGNIZED: throw FieldFault("status", "is missing, or not known to this version")
        }
    }
}

extension WireFinding {
    fileprivate init(_ finding: RecoveryFinding) {
        self.init()
        (code, subject, consequence) = (finding.code.rawValue, finding.subject, finding.consequence.rawValue)
        (evidence, remedy) = (Self.bounded(finding.evidence), Self.bounded(finding.remedy))
    }

    /// A malformed finding still counts, but its subject must be safe to type.
    fileprivate var finding: RecoveryFinding {
        let known: RecoveryFinding.Code = RecoveryFinding.Code(rawValue: code) ?? .other
        let isPlain: Bool = FindingPattern(rawValue: "other:\(subject)") != nil && !subject.hasSuffix("*")
        return RecoveryFinding(
            known,
            encodedSubject: isPlain ? Self.bounded(subject) : "-",
            Consequence(named: consequence),
            Self.bounded(evidence),
            remedy: Self.bounded(remedy)
        )
    }

    private static func bounded(_ text: String) -> String { text.oneLine(atMost: ProtocolLimits.maxNoteLength) }
}

extension WireObservation: WireReadable {
    init(_ observation: Observation) {
        self.init()
        outcome = Outcome(observation.outcome)
        summary = observation.summary.oneLine()
        took = Google_Protobuf_Duration(max(.zero, observation.took))
        figures = observation.figures.sendable
        recoveryPoints = observation.recoveryPoints?.points.map(WireRecoveryPoint.init) ?? []
        omittedRecoveryPoints = UInt32(clamping: observation.recoveryPoints?.omitted ?? 0)
        skippedBackups = observation.recoveryPoints?.skipped?.map(WireSkippedBackup.init) ?? []
        notes = Self.bounded(observation.notes ?? [])
        findings = observation.findings?.bounded.map(WireFinding.init) ?? []
    }

    /// A long note is dropped, not cut: half of its command may do something else.
    private static func bounded(_ notes: [String]) -> [String] {
        notes.filter { $0.utf8.count <= ProtocolLimits.maxNoteLength }.prefix(ProtocolLimits.maxNotes)
            .map { $0.oneLine(atMost: ProtocolLimits.maxNoteLength) }
    }

    func read() throws(FieldFault) -> Observation {
        var observation = Observation(
            outcome: try outcome.read(),
            summary: try Field.text(summary, "summary"),
            took: try Field.requiredDuration(hasTook ? took : nil, "took"),
            figures: try Field.figures(figures, "figures")
        )
        if !findings.isEmpty { observation.findings = findings.map(\.finding).bounded }
        if !notes.isEmpty { observation.notes = Self.bounded(notes) }
        if !recoveryPoints.isEmpty || !skippedBackups.isEmpty {
            observation.recoveryPoints = RecoveryPointList(
                recoveryPoints.map(\.point),
                omitted: Int(omittedRecoveryPoints),
                skipped: skippedBackups.map(\.backup)
            )
        }
        return observation
    }
}

extension WireRecoveryPoint {
    fileprivate init(_ point: RecoveryPoint) {
        self.init()
        backup = point.backup.oneLine()
        time = point.time.milliseconds
        if let end = point.until { until = end.milliseconds }
        if let size = point.bytes { bytes = size }
        if let end = point.ended { ended = end.milliseconds }
        lineage = point.lineage?.oneLine() ?? ""
    }

    /// Values are clamped, not refused: a file with an odd name or date must not cost its agent the lease.
    fileprivate var point: RecoveryPoint {
        func timestamp(_ milliseconds: Int64) -> Timestamp {
            Timestamp(milliseconds: min(max(milliseconds, 0), 1 << 47))
        }
        var point = RecoveryPoint(
            backup: backup.oneLine(),
            time: timestamp(time),
            until: hasUntil ? timestamp(until) : nil,
            bytes: hasBytes ? bytes : nil
        )
        point.ended = hasEnded ? timestamp(ended) : nil
        point.lineage = lineage.isEmpty ? nil : lineage.oneLine()
        return point
    }
}

extension WireSkippedBackup {
    fileprivate init(_ backup: SkippedBackup) {
        self.init()
        point = WireRecoveryPoint(backup.point)
        reason = backup.reason.oneLine()
        isSuspect = backup.isSuspect
        failedRestore = backup.hasFailedRestore
    }

    fileprivate var backup: SkippedBackup {
        SkippedBackup(point.point, reason: reason.oneLine(), isSuspect: isSuspect, hasFailedRestore: failedRestore)
    }
}

extension WireObservation.Outcome {
    fileprivate init(_ outcome: Observation.Outcome) {
        switch outcome {
        case .passed: self = .passed
        case .failed: self = .failed
        case .notRun: self = .notRun
        }
    }

    fileprivate func read() throws(FieldFault) -> Observation.Outcome {
        switch self {
        case .passed: .passed
        case .failed: .failed
        case .notRun: .notRun
        case .unspecified, .UNRECOGNIZED: throw FieldFault("outcome", "is missing, or not known to this version")
        }
    }
}

extension [String: Double] {
    /// The figures that fit into the protocol: a check that measures too much must not silence its agent.
    fileprivate var sendable: [String: Double] {
        let accepted = filter { name, figure in
            figure.isFinite && (1...ProtocolLimits.maxFigureNameLength).contains(name.utf8.count)
                && name.withoutControlCharacters == name
        }
        guard accepted.count > ProtocolLimits.maxFigures else { return accepted }
        let first = accepted.sorted { $0.key < $1.key }.prefix(ProtocolLimits.maxFigures)
        return Dictionary(uniqueKeysWithValues: first.map { ($0.key, $0.value) })
    }
}
