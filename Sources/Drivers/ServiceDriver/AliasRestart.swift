import AWS
import AgentFile
import Driver
import HTTP
import Ports

/// Restarts a Lambda function behind an alias, by publishing the live release as a new version.
///
/// Lambda publishes only `$LATEST`. After a rollback that is the bad release, so this refuses unless the two are the same.
struct AliasRestart: ServiceWork {
    private typealias Version = LambdaFunction.Versions.Version

    private let function: LambdaFunction
    private let alias: String
    private let client: AWSClient
    private let latest: FunctionRestart
    private let request: ServiceRequest

    init(of name: String, alias: String, at service: AWSServiceDefinition, by request: ServiceRequest) {
        function = LambdaFunction(name, in: service.regionCode, endpoint: service.origin)
        client = service.makeClient(of: "lambda", over: WebClient())
        latest = FunctionRestart(of: name, at: service, by: request)
        (self.alias, self.request) = (alias, request)
    }

    func run() async throws(PortError) {
        guard try await isDone() != true else { return }
        try await rehearse()
        // Lambda publishes nothing unless something has changed.
        try await latest.run()
        var (target, live): (LambdaFunction.Alias, Version) = try await live()
        let published: Version = try await read(function.publishing(try await unpublished(sameAs: live)))
        try await waitUntilActive(published.version)
        target.version = published.version
        do throws(PortError) { target = try await read(function.leading(alias: alias, to: target)) } catch {
            // The first response may have been lost.
            guard try await isDone() == true else { throw error }
        }
        request.print("::output summary=\(title) is version \(target.version), a copy of \(live.version)")
    }

    func isDone() async throws(PortError) -> Bool? {
        try await live().version.environment?.variables?[FunctionRestart.variable] == request.mark
    }

    func rehearse() async throws(PortError) {
        let (target, live): (LambdaFunction.Alias, Version) = try await live()
        guard target.routing?.weights?.isEmpty != false, Int(target.version) != nil else {
            throw PortError(.rejected, "\(title): point the alias at a single published version first")
        }
        _ = try await unpublished(sameAs: live)
        try await latest.rehearse()
    }

    private var title: String { "\(function.name):\(alias)" }

    private func live() async throws(PortError) -> (alias: LambdaFunction.Alias, version: Version) {
        let target: LambdaFunction.Alias = try await read(function.reading(alias: alias))
        return (target, try await read(function.readingSettings(ofVersion: target.version)))
    }

    private func unpublished(sameAs live: Version) async throws(PortError) -> Version {
        let version: Version = try await read(function.readingSettings)
        guard version.release == live.release else {
            let problem: String = "a restart would release $LATEST, which differs from the live version \(live.version)"
            throw PortError(.rejected, "\(title): \(problem); deploy the release that should run")
        }
        return version
    }

    private func waitUntilActive(_ version: String) async throws(PortError) {
        var polling = Polling(request)
        while true {
            let settings: LambdaFunction.Settings = try await read(function.readingSettings(ofVersion: version))
            guard settings.state != "Failed" else {
                throw PortError(
                    .rejected,
                    "\(title): version \(version) cannot run: \(settings.stateReason ?? "no reason given")"
                )
            }
            guard settings.state == "Pending" else { return }
            await polling.wait("version \(version) is pending")
        }
    }

    private func read<Response: Decodable>(_ call: AWSRequest) async throws(PortError) -> Response {
        do throws(AWSFailure) {
            return try LambdaFunction.read(try await client.ask(call, refusal: function.refusal))
        } catch {
            throw PortError(error, about: title)
        }
    }
}
