import Domain
import Testing

@testable import Controller

struct LoadMeterTests {
    private var meter = LoadMeter()
    private var now = Instant(sinceBoot: .seconds(100))

    init() { _ = meter.sample(at: now) }

    private mutating func run(_ seconds: Int, busy share: Double) -> ControllerLoad {
        for _ in 0..<seconds {
            // Two reports that wait together count once.
            for _ in 1...2 { meter.noteBusy(from: now, to: now + .seconds(share)) }
            now = now + .seconds(1)
            _ = meter.sample(at: now)
        }
        return meter.load
    }

    @Test mutating func loadRisesInStepsAndFallsWithHysteresis() {
        let shares = [0.4, 0.6, 1, 0.8, 0.4, 0.1]
        let loads = shares.map { run(30, busy: $0) }
        #expect(loads == [.normal, .high, .overloaded, .overloaded, .high, .normal])
    }

    private mutating func runAfterLateTick(_ seconds: Int, busy share: Double) -> ControllerLoad {
        meter.noteTick(due: now - .milliseconds(200), at: now)
        return run(seconds, busy: share)
    }

    @Test mutating func overloadLastsUntilTicksAreOnTime() {
        _ = run(30, busy: 1)
        let loads = (1...10).map { _ in runAfterLateTick(20, busy: 0.1) }
        #expect(Set(loads) == [.overloaded])
        #expect(run(8, busy: 0.1) == .normal)
    }

    @Test mutating func lateTicksProlongAnOverloadByTenMinutesAtMost() {
        _ = run(30, busy: 1)
        let loads = (1...40).map { _ in runAfterLateTick(20, busy: 0.1) }
        #expect(loads.count { $0 == .overloaded } == 30)
    }

    @Test(arguments: [0.1, 0.6]) mutating func lateTicksAreOverloadOnlyOnABusyController(share: Double) {
        let loads = (1...90).map { _ in runAfterLateTick(1, busy: share) }
        #expect(loads.last == (share < 0.5 ? .normal : .overloaded))
    }

    @Test(arguments: [8, 30]) mutating func onlyFrequentPausesAreOverloadAtModerateUtilization(every seconds: Int) {
        let loads = (1...8).map { _ in
            meter.notePause(from: now, to: now + .seconds(4))
            return run(seconds, busy: 0)
        }
        #expect(meter.utilization < 0.7)
        #expect(loads.map { $0 == .overloaded } == (1...8).map { seconds == 8 && $0 > 4 })
        #expect(run(20, busy: 0) == .normal)
    }

    @Test(arguments: [0.1, 1]) mutating func rarePausesNeitherCauseNorProlongAnOverload(busyBefore: Double) {
        _ = run(30, busy: busyBefore)
        let loads = (1...8).map { _ in
            meter.notePause(from: now, to: now + .seconds(1.5))
            return run(14, busy: 0)
        }
        #expect(loads.dropFirst().allSatisfy { $0 == .normal })
    }

    @Test mutating func frequentShortPausesAreOverload() {
        let loads = (1...10).map { _ in
            meter.notePause(from: now, to: now + .seconds(1.5))
            return run(6, busy: 0)
        }
        #expect(loads.map { $0 == .overloaded } == (1...10).map { $0 > 5 })
    }

    @Test func aControllerWhoseTicksKeepRunningLateIsOverloaded() async throws {
        let bench = ControllerBench()
        try await bench.run {
            try await bench.waitUntilItLeads()
            try await bench.wait(
                until: {
                    if await bench.controller.meter.load == .overloaded { return true }
                    bench.time.advance(by: .seconds(3))
                    return false
                },
                "it is never overloaded"
            )
            try await bench.wait(until: { await bench.controller.meter.load == .normal }, "the overload never ends")
        }
    }

    @Test mutating func oneLongStallIsNoOverload() {
        meter.noteBusy(from: now, to: now + .seconds(600))
        now = now + .seconds(600)
        let loads = (1...20).map { _ in run(1, busy: 0) }
        #expect(Set(loads) == [.normal])
    }
}
