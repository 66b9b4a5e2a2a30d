import Domain
import Host
import Ports

/// Profiles production once an hour, for the backup check. A profile may take longer than the check.
actor ProfileSampler {
    private let driver: any BackupDriver
    private let records: BackupRecords
    private let clock = SystemTime()
    private var due: Instant?
    private var isBusy: Bool = false
    private var lineage: String?
    private var failure: String?

    init(driver: any BackupDriver, records: BackupRecords) { (self.driver, self.records) = (driver, records) }

    /// The last known lineage of production, and why the last attempt has failed.
    typealias Outcome = (lineage: String?, failure: String?)

    /// What is known without a new profile.
    func lastLineage() async -> String? { due == nil ? await recordedLineage() : lineage }

    private func recordedLineage() async -> String? {
        await DedicatedThread.run { [records, clock] in records.profile(before: clock.wall)?.lineage }
    }

    func refresh(within limit: Duration) async -> Outcome {
        let deadline: Instant = clock.instant + limit
        guard !isBusy, due.map({ $0 <= clock.instant }) ?? true else { return (lineage, failure) }
        isBusy = true
        Task { await sample() }
        while isBusy, clock.instant < deadline, (try? await Task.sleep(for: .milliseconds(10))) != nil {}
        return (lineage, failure)
    }

    private func sample() async {
        defer { isBusy = false }
        lineage = await recordedLineage()
        (due, failure) = (clock.instant + Self.retryInterval, nil)
        guard !records.isReadOnly else { return }
        do throws(PortError) {
            guard let profile = try await records.sampleProduction(of: driver) else { return }
            if profile.total > 0 { (due, lineage) = (clock.instant + Self.interval, profile.lineage) }
        } catch {
            failure = "restored copies cannot be compared with production: \(error.message)"
        }
    }

    private static let interval: Duration = .seconds(3600)
    private static let retryInterval: Duration = .seconds(300)
}

extension BackupRecords {
    /// Takes a profile, and stores it unless production is empty: that would displace what is known of the lost data.
    func sampleProduction(of driver: any BackupDriver) async throws(PortError) -> DataProfile? {
        guard let profile = try await driver.profileProduction() else { return nil }
        try await DedicatedThread.run { () throws(PortError) in
            if profile.total > 0 || self.profile(before: profile.time)?.total ?? 0 == 0 { try store(profile) }
        }
        return profile
    }
}
