import Domain
import Driver
import Ports
import PostgreSQL

/// Watches the workload of one PostgreSQL server (safety contract, 3.13).
///
/// ``WorkloadSampler`` takes readings, ``WorkloadDetector`` finds symptoms in them, and ``SymptomThrottle`` limits their changes.
actor WorkloadWatch {
    private let database: ConfiguredDatabase
    private let timeLimit: Duration
    /// `nil` while it takes a reading.
    private var sampler: WorkloadSampler?
    private var detector: WorkloadDetector
    private var throttle = SymptomThrottle()
    private var sampledAt: Instant?
    /// When a check began to fail, and when the detector became suspicious.
    private var failingSince: Instant?
    private var suspiciousSince: Instant?

    init(_ database: ConfiguredDatabase, timeLimit: Duration = .seconds(3)) {
        self.database = database
        self.timeLimit = timeLimit
        sampler = WorkloadSampler(database.definition)
        detector = WorkloadDetector(of: database.name)
    }

    func symptoms(checkIsFailing: Bool, quotesLogs: Bool, clients: ClientProbe = { _, _ in [] }, at now: Instant) async
        -> [Symptom]
    {
        failingSince = checkIsFailing ? failingSince ?? now : nil
        suspiciousSince = detector.isSuspicious ? suspiciousSince ?? now : nil
        // A move waits for the first commits on its new primary.
        let awaitedSince: Instant? = detector.activity == nil ? nil : detector.closedAt
        let isUrgent: Bool = [failingSince, suspiciousSince, awaitedSince].contains {
            $0.map { now - $0 < Self.maxUrgency } == true
        }
        guard isUrgent || sampledAt.map({ now - $0 >= Self.interval }) ?? true,
            let place = try? database.place(), let idle = sampler
        else { return throttle.reported }
        (sampler, sampledAt) = (nil, now)
        var (used, reading): (WorkloadSampler, WorkloadReading) = await DedicatedThread.run { [timeLimit] in
            var sampler: WorkloadSampler = idle
            let reading: WorkloadReading = sampler.read(at: place, now: now, within: timeLimit)
            return (sampler, reading)
        }
        await used.log.readJournal(into: &reading)
        // The reading may itself be the first to show that writes have stopped, or that they have resumed.
        var preview: WorkloadDetector = detector
        preview.handle(reading, at: now)
        if let stop = preview.writesStoppedAt, let port = try? ConnectionString(place).port {
            reading.failingClients = await clients(port, stop)
        }
        sampler = used
        if reading.failingClients.isEmpty { detector = preview } else { detector.handle(reading, at: now) }
        let found: [Symptom] = detector.symptoms(checkIsFailing: checkIsFailing, quotesLogs: quotesLogs, at: now)
        throttle.offer(found, checkIsFailing: checkIsFailing, at: now)
        return throttle.reported
    }

    /// For a server that has just taken a test write. If the last reading was of a standby, the next one is due at once.
    func activityOfPrimary() -> ClientActivity? {
        if detector.activity == nil { sampledAt = nil }
        return detector.activity
    }

    private static let interval: Duration = .seconds(5)
    /// For so long after something has gone wrong, every call takes a reading.
    private static let maxUrgency: Duration = .seconds(40)
}
