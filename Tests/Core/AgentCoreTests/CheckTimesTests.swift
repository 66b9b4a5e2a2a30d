import Domain
import Testing

@testable import AgentCore
@testable import LeaseFixtures

/// When an agent runs a check.
struct CheckTimesTests {
    private let check = AssignedCheck(
        application: "app",
        check: "api",
        subject: "east",
        planVersion: 1,
        uses: "http",
        with: [:],
        every: .seconds(1),
        timeout: .seconds(5),
        downAfter: 2,
        upAfter: 5
    )

    private func agent(_ check: AssignedCheck, id: AgentID = "east-1") -> AgentMachine {
        var machine = AgentMachine(
            AgentSettings(id: id, region: "east", fences: [], savedState: SavedLeaseState(process: 1))
        )
        _ = machine.handle(.started, at: .at(0))
        let assignment = CheckAssignment(version: 1, reportEvery: .seconds(1), checks: [check])
        _ = machine.handle(.received("c1", .assignment(assignment)), at: .at(0))
        return machine
    }

    /// When the check starts, with a tick every 100 ms and the given probe duration.
    private func beginnings(probeDuration seconds: [Double]) -> [Double] {
        var machine = agent(check)
        var begun: [Double] = [0]
        var ends = seconds[0]
        for tick in 1...100 where begun.count < seconds.count {
            let now = Double(tick) / 10
            if ends <= now {
                let key = AgentMachine.CheckKey(check)
                let good = Observation(outcome: .passed, summary: "", took: .zero)
                _ = machine.handle(.checkEnded(key, good), at: .at(now))
                ends = .infinity
            }
            if Self.runs(&machine, at: now) {
                begun.append(now)
                ends = now + seconds[begun.count - 1]
            }
        }
        return begun
    }

    @Test func probesAreBegunAtEqualIntervals() {
        #expect(beginnings(probeDuration: [0.1, 0.3, 0.1, 0.9, 0.1]) == [0, 1, 2, 3, 4])
    }

    /// Otherwise five good results could come within three intervals.
    @Test func runsMissedDuringASlowProbeAreNotCaughtUp() {
        #expect(beginnings(probeDuration: [0.1, 3.5, 0.1, 0.1, 0.1]) == [0, 1, 4.5, 5.5, 6.5])
    }

    /// Operators wait for an hourly check's result, and the service that it queries has rate limits.
    @Test func slowChecksBeginSoonButNotOnAllAgentsAtOnce() {
        var hourly = check
        hourly.every = .seconds(3600)
        let begun = (1...1000).compactMap { (number: Int) -> Int? in
            var machine = agent(hourly, id: AgentID("east-\(number)"))
            return (1...100).first { Self.runs(&machine, at: Double($0) / 10) }
        }
        #expect(begun.count > 990, "the others have begun at once")
        let busiest = Dictionary(grouping: begun) { $0 }.values.map(\.count).max() ?? 0
        #expect(busiest < 40, "of 1000 agents \(busiest) ask in the same tenth of a second")
    }

    @Test func slowChecksKeepTheirInterval() throws {
        var hourly = check
        hourly.every = .seconds(3600)
        var machine = agent(hourly)
        let first = try #require((1...100).first { Self.runs(&machine, at: Double($0) / 10) })
        let good = Observation(outcome: .passed, summary: "", took: .zero)
        _ = machine.handle(.checkEnded(AgentMachine.CheckKey(hourly), good), at: .at(20))
        #expect(!Self.runs(&machine, at: Double(first) / 10 + 3599))
        #expect(Self.runs(&machine, at: Double(first) / 10 + 3600.1))
    }

    /// A report for each would make the controllers' work grow with the square of the checks.
    @Test func manyChecksThatChangeTogetherShareTheirReports() throws {
        let checks = (1...200).map { number in
            var one = check
            (one.check, one.downAfter) = (CheckID("api-\(number)"), 1)
            return one
        }
        var machine = agent(check)
        let assignment = CheckAssignment(version: 2, reportEvery: .seconds(1), checks: checks)
        _ = machine.handle(.received("c1", .assignment(assignment)), at: .at(0))
        _ = machine.handle(.ticked, at: .at(5))
        func reports(_ effects: [AgentMachine.Effect]) -> [AgentReport] {
            effects.compactMap { if case .send(.report(let report), _) = $0 { report } else { nil } }
        }
        let bad = Observation(outcome: .failed, summary: "", took: .zero)
        let first = checks.flatMap { reports(machine.handle(.checkEnded(AgentMachine.CheckKey($0), bad), at: .at(5))) }
        #expect(first.map { $0.checks.count { $0.status == .down } } == [1])
        #expect(reports(machine.handle(.ticked, at: .at(5))).isEmpty)
        let next = machine.nextWake(after: .at(5))
        #expect(next <= .at(5.25))
        #expect(reports(machine.handle(.ticked, at: next)).map { $0.checks.count { $0.status == .down } } == [200])
    }

    @Test func anAgentWithManyFencesStartsItsChecksInBatches() {
        let names = (1...200).map { ApplicationID("app\($0)") }
        let fences = names.map { FenceDescription(application: $0, kind: "test", bound: .seconds(1)) }
        var machine = AgentMachine(
            AgentSettings(id: "east-1", region: "east", fences: fences, savedState: SavedLeaseState(process: 1))
        )
        _ = machine.handle(.started, at: .at(0))
        let checks = names.map { name in
            var check = check
            check.application = name
            return check
        }
        let assignment = CheckAssignment(version: 1, reportEvery: .seconds(1), checks: checks)
        var effects = machine.handle(.received("c1", .assignment(assignment)), at: .at(0))
        var now = Instant.at(0)
        for _ in 1...45 where now < .at(1) {
            now = machine.nextWake(after: now)
            effects += machine.handle(.ticked, at: now)
        }
        let started = effects.count { if case .run = $0 { true } else { false } }
        #expect(started == 200 && now <= .at(1.02))
    }

    private static func runs(_ machine: inout AgentMachine, at seconds: Double) -> Bool {
        machine.handle(.ticked, at: .at(seconds)).contains { if case .run = $0 { true } else { false } }
    }
}
