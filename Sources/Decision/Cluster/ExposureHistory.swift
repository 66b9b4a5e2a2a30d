import Domain
import OperatorAPI

/// The data loss that a failure of one application's active region would have caused on the last days.
package struct ExposureHistory: Hashable, Sendable {
    /// The oldest first.
    package private(set) var days: [ExposureDay] = []

    /// Takes one hour; each is later than all before.
    mutating func note(_ exposure: HourlyExposure, inHourFrom start: Timestamp) {
        let day = start.floored(to: .day)
        if days.last?.start != day { days.append(ExposureDay(start: day)) }
        days.removeFirst(max(0, days.count - Self.mostDays))
        days[days.count - 1].add(exposure, inHour: Int((start - day).components.seconds / 3600))
    }

    /// The part of an hour that the journal records; `nil` if it needs no record. So 200 applications that keep their objectives
    /// take some 25 KB a day, and ones that never do 450.
    func notable(_ exposure: HourlyExposure, inHourFrom start: Timestamp) -> HourlyExposure? {
        let before = days.last.flatMap { $0.start == start.floored(to: .day) ? $0.worst : nil }
        guard exposure.isWhole, exposure.isKept, let worst = exposure.worst, let before, worst <= before else {
            return exposure
        }
        return nil
    }

    private static var mostDays: Int { 14 }
}

extension HourlyExposure {
    /// An hour that the journal is silent about.
    static func quiet(_ application: ApplicationID) -> HourlyExposure {
        HourlyExposure(application: application, watched: .hour)
    }

    fileprivate var isWhole: Bool { watched >= .hour - Self.negligible }
    fileprivate var isKept: Bool { exceeded == .zero && unknown < Self.negligible }

    fileprivate var sign: ExposureDay.Hour {
        if exceeded > .zero { return .exceeded }
        if !isKept { return .unknown }
        return watched > .zero ? .kept : .unwatched
    }

    /// Agents and controllers that have just started do not know everything yet.
    private static var negligible: Duration { .seconds(60) }
}

extension ExposureDay {
    fileprivate mutating func add(_ exposure: HourlyExposure, inHour index: Int) {
        hours[index] = exposure.sign
        worst = [worst, exposure.worst].compactMap { $0 }.max()
        exceeded += exposure.exceeded
        unknown += exposure.unknown
        watched += exposure.watched
    }
}
