import Domain
import Foundation
import OperatorAPI
import Testing

@testable import Decision

/// What the journal records about exposure, and what can be read from it later.
@Suite struct ExposureHistoryTests {
    /// The fold of a journal that records only plans and hours.
    private struct Memory {
        var cluster = ClusterState()
        var monitoring = ExposureWatch()
        private(set) var events: [JournalEvent] = []
        private var now = Moment(instant: .boot, wall: Timestamp(milliseconds: 1_800_000_000_000).floored(to: .day))

        init(_ applications: [ApplicationID]) {
            for application in applications {
                var plan = Plan.measured()
                plan.application = application
                cluster.apply(.plan(.applied(version: 1, plan: plan, source: "", by: "ada", reason: "")), at: now.wall)
            }
        }

        /// Samples every ten seconds for the duration, and records each completed hour.
        mutating func look(for duration: Duration, _ loss: (ApplicationID) -> Duration?) {
            for _ in 0..<Int(duration.components.seconds / 10) {
                let sights = cluster.applications.keys.map {
                    ExposureWatch.Sample(application: $0, loss: loss($0), limit: .seconds(900))
                }
                monitoring.add(sights, at: now)
                pass(.seconds(10))
                tell()
            }
        }

        mutating func pass(_ duration: Duration) {
            now = Moment(instant: now.instant + duration, wall: now.wall + duration)
        }

        private mutating func tell() {
            for hour in monitoring.ended where hour.start > cluster.exposedHour {
                let event = cluster.event(of: hour)
                events.append(event)
                cluster.apply(event, at: now.wall)
            }
        }

        func day(_ application: ApplicationID = "app") -> ExposureDay? {
            cluster.applications[application]?.exposure.days.last
        }
    }

    private static func exposures(in event: JournalEvent) -> [HourlyExposure] {
        guard case .exposure(.hourEnded(_, let exposures)) = event else { return [] }
        return exposures
    }

    @Test func anObjectiveThatIsNotKeptIsSeenInItsHourAndInItsDay() throws {
        var memory = Memory(["app"])
        memory.look(for: .hour) { _ in .milliseconds(1200) }
        memory.look(for: .seconds(600)) { _ in .seconds(1000) }
        memory.look(for: .seconds(3000)) { _ in .seconds(2) }
        memory.look(for: .hour) { _ in nil }
        memory.look(for: .hour) { _ in .seconds(2) }
        memory.look(for: .seconds(10)) { _ in .seconds(2) }
        let day = try #require(memory.day())
        #expect(day.hours.prefix(5) == [.kept, .exceeded, .unknown, .kept, .unwatched])
        #expect(day.worst == .seconds(1000) && day.exceeded == .seconds(600) && day.unknown == .hour)
        #expect(day.watched > .hour * 4 - .seconds(20) && day.watched <= .hour * 4)
    }

    /// A controller that was down has no samples for that period, and does not guess.
    @Test func timeWithoutASampleIsNeitherGoodNorBad() throws {
        var memory = Memory(["app"])
        memory.look(for: .seconds(1200)) { _ in .seconds(2) }
        memory.pass(.seconds(1800))
        memory.look(for: .hour) { _ in .seconds(2) }
        let day = try #require(memory.day())
        #expect(day.hours.first == .kept && day.exceeded == .zero && day.unknown == .zero)
        #expect(day.watched > .seconds(1760) && day.watched < .seconds(1840))
    }

    /// The next leader records only the hours that are missing from the journal.
    @Test func anHourIsRecordedOnce() throws {
        var memory = Memory(["app"])
        memory.look(for: .hour * 3) { _ in .seconds(2) }
        let (reported, watched) = (memory.events, memory.day()?.watched)
        #expect(reported.count == 2)
        for event in reported { memory.cluster.apply(event, at: Timestamp(milliseconds: 0)) }
        #expect(memory.day()?.watched == watched)
    }

    /// A year of 200 applications has to fit into a journal that is read at every start: that is ten times as much.
    @Test func unchangedExposureIsNotWrittenToTheJournal() throws {
        let names = (1...20).map { ApplicationID("application-\($0)") }
        var (memory, turn) = (Memory(names), 0)
        memory.look(for: .day + .seconds(10)) { _ in
            turn += 1
            return .milliseconds(1000 + turn * 7919 % 2500)
        }
        #expect(memory.events.count == 24)
        #expect(memory.events.first.map(Self.exposures)?.count == names.count, "the first of the day names them all")
        let bytes = try memory.events.reduce(0) { try $0 + JSONEncoder().encode($1).count }
        #expect(bytes < 5000, "\(bytes) bytes a day")
        for name in names { #expect(memory.day(name)?.hours == Array(repeating: .kept, count: 24)) }
    }
}
