import AWS
import Driver

/// Restarts a Lambda function behind an alias, by publishing the live release as a new version.
///
/// Lambda publishes only `$LATEST`. After a rollback that is the bad release, so this refuses unless the two are the same.
struct AliasRestart: AWSWork {
    private typealias Version = LambdaFunction.Versions.Version

    let client: FunctionClient
    let alias: String
    let context: StepContext

    var title: String { "\(client.function.name):\(alias)" }

    func perform() async throws(AWSFailure) {
        if let done = try await restarted() {
            return try await client.waitForTraffic(on: done.version, of: alias, context)
        }
        try await preflight()
        // Lambda publishes nothing unless something has changed.
        try await latest.perform()
        var (target, live): (LambdaFunction.Alias, Version) = try await live()
        let release: Version = try await unpublished(sameAs: live)
        let published: Version = try await client.ask { $0.publishing(release) }
        try await waitUntilActive(published.version)
        target.version = published.version
        do throws(AWSFailure) { target = try await client.ask { $0.leading(alias: alias, to: target) } } catch {
            // The first response may have been lost.
            guard try await restarted() != nil else { throw error }
        }
        try await client.waitForTraffic(on: published.version, of: alias, context)
        context.summarize("\(title) is version \(target.version), a copy of \(live.version)")
    }

    func inspect() async throws(AWSFailure) -> Bool? {
        try await restarted()?.weightedVersions.isEmpty ?? false
    }

    /// The alias, if it points at the version that this step has published.
    private func restarted() async throws(AWSFailure) -> LambdaFunction.Alias? {
        let (target, live): (LambdaFunction.Alias, Version) = try await live()
        return live.environment?.variables?[FunctionRestart.variable] == context.mark ? target : nil
    }

    func preflight() async throws(AWSFailure) {
        let (target, live): (LambdaFunction.Alias, Version) = try await live()
        guard target.routing?.weights?.isEmpty != false, Int(target.version) != nil else {
            throw AWSFailure("point the alias at a single published version first")
        }
        try await latest.preflight()
        _ = try await unpublished(sameAs: live)
    }

    private var latest: FunctionRestart { FunctionRestart(client: client, context: context) }

    private func live() async throws(AWSFailure) -> (alias: LambdaFunction.Alias, version: Version) {
        let target: LambdaFunction.Alias = try await client.ask { $0.reading(alias: alias) }
        return (target, try await client.ask { $0.readingSettings(ofVersion: target.version) })
    }

    private func unpublished(sameAs live: Version) async throws(AWSFailure) -> Version {
        let version: Version = try await client.ask { $0.readingSettings }
        guard version.release == live.release else {
            let problem: String = "a restart would release $LATEST, which differs from the live version \(live.version)"
            throw AWSFailure("\(problem); deploy the release that should run")
        }
        return version
    }

    private func waitUntilActive(_ version: String) async throws(AWSFailure) {
        try await context.wait(.api) { () async throws(AWSFailure) in
            let settings: LambdaFunction.Settings = try await client.ask { $0.readingSettings(ofVersion: version) }
            guard settings.state != "Failed" else {
                throw AWSFailure("version \(version) cannot run: \(settings.stateReason ?? "no reason given")")
            }
            return settings.state == "Pending" ? "version \(version) is pending" : nil
        }
    }
}
