import Domain
import TestSupport
import Testing

@testable import AgentProtocol

/// Reports that refer to an earlier one, between an agent and a controller of this version.
struct ReportMemoryTests {
    private let codec = FrameCodec()
    private var agent = ReportMemory()
    private var controller = ReportMemory()

    @Test mutating func aKeptReportIsReferredToUntilACheckSaysSomethingElse() throws {
        #expect(try !isShort(report(1)), "nothing is kept yet")
        #expect(try !isShort(report(2)), "the answer has not come")
        try acknowledge(2)
        #expect(try isShort(report(3)) && isShort(report(4)))
        #expect(try !isShort(report(5, status: .down)))
        #expect(try !isShort(report(6)), "the controller keeps report 5 now")
        try acknowledge(6)
        #expect(try isShort(report(7)))
    }

    @Test mutating func reportsStayShortWhileTheControllerIsBehind() throws {
        _ = try isShort(report(1))
        try acknowledge(1)
        var full = 0
        for number in 2...161 as ClosedRange<UInt64> {
            if try !isShort(report(number)) { full += 1 }
            if number > 3 { try acknowledge(number - 2) }
        }
        #expect((5...10).contains(full))
    }

    @Test mutating func aControllerThatIsBehindFromTheStartAnnouncesItsCache() throws {
        _ = try isShort(report(1))
        _ = try isShort(report(2))
        try acknowledge(1)
        #expect(try isShort(report(3)))
    }

    @Test mutating func aRefusedFullReportIsNeverReplacedByAnOlderOne() throws {
        _ = try isShort(report(1))
        try acknowledge(1)
        _ = try codec.encode(.agent(.report(report(2, status: .down))), &agent)
        _ = try codec.encode(.agent(.report(report(3))), &agent)
        let line = Array(try codec.encode(.agent(.report(report(4))), &agent).dropLast())
        let fault = try #require(throws: FrameFault.self) { try codec.decode(line, &controller) }
        let refusal = try codec.encode(.controller(.refusal(fault.refusal)), &controller)
        _ = try codec.decode(Array(refusal.dropLast()), &agent)
        #expect(try !isShort(report(5)))
    }

    @Test mutating func aReportThatIsCutToFitDoesNotReferToItself() throws {
        let kept = #"{"ack":{"process":"1","number":"1","reportEvery":"1s","kept":true}}"#
        _ = try codec.decode(Array(kept.utf8), &agent)
        let figures = (1...32).map { (String(repeating: "x", count: 60) + "\($0)", 1.5) }
        var long = report(2, figures: Dictionary(uniqueKeysWithValues: figures))
        long.checks = (1...64).map { number in
            var check = long.checks[0]
            check.check = CheckID("check-\(number)")
            return check
        }
        let checks = try #require(try received(long)).checks
        #expect(checks.count == 64 && checks.allSatisfy { $0.latest.figures.isEmpty })
    }

    @Test mutating func aShortReportComesWithItsOwnAgesAndLeases() throws {
        _ = try isShort(report(1))
        try acknowledge(1)
        let lease = LeaseReport(
            application: "shop",
            highestEpoch: 3,
            fencedSince: nil,
            remaining: .seconds(4),
            margin: 1,
            held: [:]
        )
        var sent = report(2, age: .milliseconds(1250))
        sent.leases = [lease]
        let line = try codec.encode(.agent(.report(sent)), &agent)
        #expect(line.count < 200)
        #expect(try codec.decode(Array(line.dropLast()), &controller) == .agent(.report(sent)))
    }

    /// The second of two lines that differ in numbers alone is read without JSON, and must be the same report or refused in the same way.
    @Test(arguments: [1, 2, 3] as [UInt64]) mutating func aDamagedRepetitionIsReadAsWithoutItsPredecessor(seed: UInt64)
        throws
    {
        var random = SeededGenerator(seed: seed)
        _ = try isShort(report(1))
        try acknowledge(1)
        let fresh = controller
        let known = try codec.encode(.agent(.report(report(17))), &agent).dropLast()
        _ = try codec.decode(Array(known), &controller)
        #expect(controller.repetition != nil)
        var taken = 0
        for _ in 0..<3000 {
            var line = Array(known)
            let place = Int.random(in: 0..<line.count, using: &random)
            let byte = Array("0123456789,\"] -".utf8).randomElement(using: &random) ?? 0
            if Bool.random(using: &random) { line[place] = byte } else { line.insert(byte, at: place) }
            var (quick, slow) = (controller, fresh)
            let expected = Result { () throws(FrameFault) in try codec.decode(line, &slow) }
            #expect(Result { () throws(FrameFault) in try codec.decode(line, &quick) } == expected)
            if case .success = expected { taken += 1 }
        }
        #expect((100..<2900).contains(taken), "the damage must be neither deadly nor harmless every time: \(taken)")
    }

    @Test mutating func anAnswerWithAnotherNumberIsWrittenAsTheFirst() throws {
        let grant = FrameExamples.ack
        for number in [7, 8, 123, 9] as [UInt64] {
            for isPlain in [true, true, false] {
                var ack = grant
                (ack.number, ack.leases) = (ReportNumber(number), isPlain ? [] : grant.leases)
                #expect(try codec.encode(.controller(.ack(ack)), &controller) == codec.encode(.controller(.ack(ack))))
            }
        }
    }

    @Test mutating func figuresForOperatorsAreRenewedNowAndThen() throws {
        var whole: [UInt64] = []
        for number in 1...200 as ClosedRange<UInt64> where try !isShort(report(number)) {
            whole.append(number)
            try acknowledge(number)
        }
        let pauses = zip(whole.dropFirst(), whole).map { $0 - $1 }
        #expect(pauses.count >= 5 && pauses.allSatisfy { (16...31).contains($0) }, "\(whole)")
    }

    @Test mutating func aDatabaseIsReportedWhole() throws {
        let figures = [ReplicationFigure.received.rawValue: 4711.0]
        _ = try isShort(report(1, figures: figures))
        try acknowledge(1)
        #expect(try !isShort(report(2, figures: figures)))
        try acknowledge(2)
        #expect(try !isShort(report(3)), "the figure is gone: the old one must not look fresh")
    }

    @Test mutating func afterARefusalReportsAreWhole() throws {
        _ = try isShort(report(1))
        try acknowledge(1)
        let refusal = try codec.encode(.controller(.refusal(Refusal(.malformed, "?"))), &controller)
        _ = try codec.decode(Array(refusal.dropLast()), &agent)
        #expect(try !isShort(report(2)))
    }

    @Test mutating func aControllerThatKeepsNothingGetsWholeReports() throws {
        _ = try isShort(report(1))
        let older = #"{"ack":{"process":"1","number":"1","reportEvery":"1s"}}"#
        _ = try codec.decode(Array(older.utf8), &agent)
        #expect(try !isShort(report(2)))
    }

    @Test mutating func aReferenceToAReportThatIsNotKeptIsRefused() throws {
        _ = try isShort(report(1))
        for wrong in [#""sameAs":"2","ages":[5]"#, #""sameAs":"1","ages":[5,6]"#, #""sameAs":"1""#] {
            let line = #"{"report":{"process":"1","number":"3",\#(wrong)}}"#
            let fault = #expect(throws: FrameFault.self) { try codec.decode(Array(line.utf8), &controller) }
            #expect(fault?.endsConnection == false && fault?.refusal.message.hasPrefix("report.sameAs is") == true)
        }
    }

    @Test mutating func firstReportHasAllItsChecks() throws {
        var many = report(1)
        many.checks = (1...100).map { number in
            var check = many.checks[0]
            check.check = CheckID("check-\(number)")
            return check
        }
        #expect(try received(many) == many)
    }

    @Test mutating func longAssignmentIsSentInOneLine() throws {
        var long = CheckAssignment(version: 1, reportEvery: .seconds(1), checks: [])
        long.checks = (1...400).map { number in
            var check = FrameExamples.assignment.checks[0]
            check.check = CheckID("check-\(number)")
            return check
        }
        let frame = ProtocolFrame.controller(.assignment(long))
        let line = try codec.encode(frame, &controller)
        #expect(line.count > ProtocolLimits.maxShortLineLength)
        #expect(try codec.decode(Array(line.dropLast()), &agent) == frame)
    }

    private mutating func received(_ report: AgentReport) throws -> AgentReport? {
        let line = try FrameCodec(maxLineLength: 65_536).encode(.agent(.report(report)), &agent)
        guard case .agent(.report(let received)) = try codec.decode(Array(line.dropLast()), &controller) else {
            return nil
        }
        return received
    }

    /// Sends a report to the controller, which must read the same of it as of a whole one.
    private mutating func isShort(_ report: AgentReport) throws -> Bool {
        let line = try codec.encode(.agent(.report(report)), &agent)
        #expect(try codec.decode(Array(line.dropLast()), &controller) == .agent(.report(report)))
        return String(decoding: line, as: UTF8.self).contains("sameAs")
    }

    private mutating func acknowledge(_ number: UInt64) throws {
        let ack = ReportAck(process: 1, number: ReportNumber(number), reportEvery: .seconds(1), leases: [])
        let line = try codec.encode(.controller(.ack(ack)), &controller)
        #expect(try codec.decode(Array(line.dropLast()), &agent) == .controller(.ack(ack)))
    }

    private func report(
        _ number: UInt64,
        status: CheckStatus = .up,
        age: Duration = .milliseconds(250),
        figures: [String: Double] = ["connect_ms": 1.5]
    ) -> AgentReport {
        let isUp = status == .up
        let latest = Observation(
            outcome: isUp ? .passed : .failed,
            summary: "status 200",
            took: .milliseconds(12),
            figures: figures
        )
        let check = CheckReport(
            application: "shop",
            check: "api",
            subject: "east",
            status: status,
            latest: latest,
            age: age,
            badFor: isUp ? nil : .seconds(3),
            hasBeenUp: true
        )
        return AgentReport(process: 1, number: ReportNumber(number), checks: [check], assignmentVersion: 5)
    }
}
