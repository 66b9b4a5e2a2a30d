import AgentProtocol
import Domain
import Testing

/// What happens to messages that do not fit into a line.
struct ShorteningTests {
    let codec = FrameCodec()

    private func sent(_ frame: ProtocolFrame, takingChecks most: Int = 64) throws -> ProtocolFrame {
        let line = try FrameCodec(maxLineLength: 1024 * most).encode(frame)
        #expect(line.count <= 1024 * most + 1)
        return try codec.decode(Array(line.dropLast()))
    }

    @Test(arguments: [(1, true), (64, false)])
    func recoveryPointsAreDroppedBeforeFigures(checks: Int, areKept: Bool) throws {
        let points = (0..<40).map {
            RecoveryPoint(
                backup: "main-\($0)",
                time: Timestamp(milliseconds: $0),
                until: $0 > 20 ? Timestamp(milliseconds: 99) : nil,
                bytes: 7
            )
        }
        var report = AgentReport(process: 1, number: 1)
        report.checks = (0..<checks).map { number in
            var check = FrameExamples.report.checks[0]
            check.check = CheckID("check-\(number)")
            (check.latest.recoveryPoints, check.latest.figures) = (
                RecoveryPointList(points), ["backup_loss_seconds": 1]
            )
            return check
        }
        let received = try sent(.agent(.report(report)))
        for index in report.checks.indices where !areKept { report.checks[index].latest.recoveryPoints = nil }
        #expect(received == .agent(.report(report)))
    }

    @Test(arguments: [0, 1]) func skippedBackupsArriveWithOrWithoutRecoveryPoints(count: Int) throws {
        var point = RecoveryPoint(backup: "main", time: Timestamp(milliseconds: 1), until: Timestamp(milliseconds: 3))
        (point.ended, point.lineage) = (Timestamp(milliseconds: 2), "7/2")
        let skipped = (0..<20).map {
            SkippedBackup(point, reason: "no \($0)", isSuspect: $0 > 15, hasFailedRestore: $0 > 17)
        }
        var report = AgentReport(process: 1, number: 1)
        report.checks = [FrameExamples.report.checks[0]]
        report.checks[0].latest.recoveryPoints = RecoveryPointList(
            Array(repeating: point, count: count),
            skipped: skipped
        )
        #expect(try sent(.agent(.report(report))) == .agent(.report(report)))
    }

    @Test func notesArriveWholeOrNotAtAll() throws {
        var report = AgentReport(process: 1, number: 1)
        report.checks = [FrameExamples.report.checks[0]]
        let longest = String(repeating: "x", count: ProtocolLimits.maxNoteLength)
        report.checks[0].latest.notes = [longest + "x", longest]
        let received = try sent(.agent(.report(report)))
        report.checks[0].latest.notes = [longest]
        #expect(received == .agent(.report(report)))
    }

    @Test(arguments: [64, 500])
    func aReportThatIsTooLongLosesItsFiguresAndLongSummariesButGetsThrough(checks: Int) throws {
        var report = AgentReport(process: 1, number: 1)
        report.checks = (0..<checks).map { number in
            var check = FrameExamples.report.checks[0]
            check.check = CheckID("check-\(number)")
            check.latest.summary = String(repeating: "\"ü", count: 1000)
            check.latest.figures = Dictionary(uniqueKeysWithValues: (0..<100).map { ("figure_\($0)", Double($0)) })
            check.latest.figures["broken"] = .nan
            return check
        }
        guard case .agent(.report(let received)) = try sent(.agent(.report(report)), takingChecks: checks) else {
            Issue.record("not a report")
            return
        }
        #expect(received.checks.map(\.check) == report.checks.map(\.check))
        #expect(received.checks.allSatisfy { $0.status == .down && $0.latest.outcome == .failed })
        #expect(received.checks.allSatisfy { (1...64).contains($0.latest.summary.utf8.count) })
    }

    @Test func outputsThatAreTooLongFailTheStepInsteadOfBeingCut() throws {
        let outputs = ["blob": String(repeating: "x", count: ProtocolLimits.maxShortLineLength)]
        let status = HookStatus(key: FrameExamples.key, state: .succeeded(outputs: outputs))
        guard case .agent(.hookStatus(let received)) = try sent(.agent(.hookStatus(status))),
            case .failed(0, let summary) = received.state
        else {
            Issue.record("not a failure")
            return
        }
        #expect(summary.contains("too long"))
    }

    @Test func whatAHookPrintedIsLeftOutBeforeItsOutputs() throws {
        let outputs = ["blob": String(repeating: "x", count: ProtocolLimits.maxShortLineLength - 1000)]
        let printed = [String](repeating: "a line of the hook", count: 100)
        let status = HookStatus(key: FrameExamples.key, state: .succeeded(outputs: outputs), printed: printed)
        let received = try sent(.agent(.hookStatus(status)))
        #expect(received == .agent(.hookStatus(HookStatus(key: FrameExamples.key, state: status.state))))
    }

    @Test func frameThatCannotBeShortenedIsRefused() {
        let refusal = #expect(throws: Refusal.self) {
            var request = FrameExamples.hookRequest
            request.parameters = ["blob": String(repeating: "x", count: ProtocolLimits.maxShortLineLength)]
            _ = try codec.encode(.controller(.hookOrder(request)))
        }
        #expect(refusal?.code == .lineTooLong)
    }
}
