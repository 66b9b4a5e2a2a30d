import AWS
import AgentFile
import Domain
import Driver
import HTTP

/// Asks AWS Lambda about one function.
struct FunctionClient: Sendable {
    let function: LambdaFunction
    private let client: AWSClient

    init(of name: String, at service: AWSServiceDefinition) {
        function = LambdaFunction(name, in: service.regionCode, endpoint: service.origin)
        client = service.makeClient(of: "lambda", over: WebClient())
    }

    func ask<Response: Decodable>(within limit: Duration = .seconds(60), _ request: (LambdaFunction) -> AWSRequest)
        async throws(AWSFailure) -> Response
    {
        let body: [UInt8] = try await client.ask(request(function), within: limit) {
            function.refusal(status: $0.status ?? 0, $0.body, type: $0.header("x-amzn-errortype"))
        }
        return try LambdaFunction.read(body)
    }

    /// With provisioned concurrency, Lambda keeps calls on the former version until the new one is warm.
    func waitForTraffic(on version: String, of alias: String, _ context: StepContext) async throws(AWSFailure) {
        try await context.wait(.api) { () async throws(AWSFailure) in
            let current: LambdaFunction.Alias = try await ask { $0.reading(alias: alias) }
            guard current.version == version else { return "the alias points at version \(current.version)" }
            return current.weightedVersions.first.map { "version \($0) still gets calls" }
        }
    }
}

/// Restarts a Lambda function, so that it reads its settings again: by one more environment variable, beside its own.
struct FunctionRestart: AWSWork {
    let client: FunctionClient
    let context: StepContext

    var title: String { client.function.name }

    func perform() async throws(AWSFailure) {
        // Lambda refuses a change during another, such as a deployment.
        try await context.wait(.steady) { () async throws(AWSFailure) in
            let current: LambdaFunction.Settings = try await settings()
            return current.lastUpdate == "InProgress" || current.state == "Pending" ? "an update is in progress" : nil
        }
        try await mark()
        try await context.wait(.steady) { () async throws(AWSFailure) in
            try isSettled(try await settings()) ? nil : "waiting for Lambda to carry out the change"
        }
    }

    func inspect() async throws(AWSFailure) -> Bool? {
        let settings = try await settings()
        guard try Self.variables(of: settings)[Self.variable] == context.mark else { return false }
        return try isSettled(settings)
    }

    func preflight() async throws(AWSFailure) { _ = try Self.variables(of: try await settings()) }

    private func mark() async throws(AWSFailure) {
        for tries in 1... {
            let settings = try await settings()
            var variables = try Self.variables(of: settings)
            guard variables.updateValue(context.mark, forKey: Self.variable) != context.mark else { return }
            do throws(AWSFailure) {
                let _: LambdaFunction.Settings = try await client.ask { $0.setting(variables, since: settings) }
                return
            } catch {
                // Others may have changed it in between, or the answer was lost.
                let isMarked = try await Self.variables(of: self.settings())[Self.variable] == context.mark
                guard isMarked || tries < Self.maxTries else { throw error }
            }
        }
    }

    private func settings() async throws(AWSFailure) -> LambdaFunction.Settings {
        try await client.ask { $0.readingSettings }
    }

    private func isSettled(_ settings: LambdaFunction.Settings) throws(AWSFailure) -> Bool {
        guard settings.lastUpdate != "Failed" else {
            throw AWSFailure("Lambda could not carry out the change: \(settings.lastUpdateReason ?? "no reason given")")
        }
        return settings.lastUpdate != "InProgress"
    }

    /// All of them are written back, so that one that cannot be read would be lost.
    private static func variables(of settings: LambdaFunction.Settings) throws(AWSFailure) -> [String: String] {
        guard let environment = settings.environment else { return [:] }
        guard let variables = environment.variables else {
            throw AWSFailure("its environment variables cannot be decrypted: allow kms:Decrypt for their key")
        }
        return variables
    }

    static let variable = "HOLDFAST_RESTARTED_BY"
    private static let maxTries = 5
}

/// Points the alias of a Lambda function at an earlier version. The alias itself records which step did that last, so
/// that a retry, even by another agent, does not roll back a second time.
struct FunctionRollback: AWSWork {
    private typealias Version = LambdaFunction.Versions.Version
    /// How far back a rollback searches. Functions can have tens of thousands of versions.
    private static let maxVersions: Int = 1000

    let client: FunctionClient
    let alias: String
    let context: StepContext

    var title: String { "\(client.function.name):\(alias)" }

    func perform() async throws(AWSFailure) {
        let present = try await currentAlias()
        guard !isMarked(present) else {
            try await client.waitForTraffic(on: present.version, of: alias, context)
            return report(present)
        }
        let (version, hasSameCode): (String, Bool) =
            if let wanted = context.settings["version"] { (wanted, false) } else { try await previous(of: present) }
        if let delay = try await startDelay(of: version) { context.print(delay) }
        var change = present
        change.version = version
        // The version that a drill leaves when it rolls forward again is not bad.
        let isForward = Int(version) ?? 0 > Int(present.version) ?? .max
        // An alias's description holds at most 256 characters.
        let bad = (isForward ? [] : [present.version] + present.canaries) + rolledBack(present)
        let endsCanary: Bool = version == present.version && !present.canaries.isEmpty
        change.description =
            "\(mark)from \(endsCanary ? "canary " : "")version \(bad.filter { $0 != version }.prefix(12).joined(separator: ", "))"
        // All calls go to that one version.
        change.routing = LambdaFunction.Alias.Routing()
        do throws(AWSFailure) {
            let _: LambdaFunction.Alias = try await client.ask { $0.leading(alias: alias, to: change) }
        } catch {
            // It may have been done although the answer was lost.
            guard isMarked(try await currentAlias()) else { throw error }
        }
        try await client.waitForTraffic(on: version, of: alias, context)
        report(change, hasSameCode ? ", which has the same code as version \(present.version)" : "")
    }

    func inspect() async throws(AWSFailure) -> Bool? {
        let present = try await currentAlias()
        guard isMarked(present), present.weightedVersions.isEmpty else { return false }
        report(present)
        return true
    }

    func preflight() async throws(AWSFailure) {
        _ = try await startDelay(of: previous(of: currentAlias()).version)
    }

    func warning() async -> String? {
        (try? await startDelay(of: previous(of: currentAlias()).version)).map { "rolling back \(title): \($0)" }
    }

    private func currentAlias() async throws(AWSFailure) -> LambdaFunction.Alias {
        try await client.ask { $0.reading(alias: alias) }
    }

    /// Why the version would not serve at once; throws if it never would. If Lambda does not answer, the rollback
    /// proceeds: it is more urgent.
    private func startDelay(of version: String) async throws(AWSFailure) -> String? {
        let settings: LambdaFunction.Settings? = try? await client.ask(within: .seconds(15)) {
            $0.readingSettings(ofVersion: version)
        }
        guard let state = settings?.state, state != "Active" else { return nil }
        guard state != "Failed" else {
            let reason: String = settings?.stateReason ?? "no reason given"
            throw AWSFailure("version \(version) cannot run (\(reason)): name another version")
        }
        return "version \(version) is \(state): calls fail until Lambda has started it, which may take minutes"
    }

    /// The newest version that is older than the present one, and is another release than that and those rolled back.
    /// Without one, a copy of the present release at least restarts the function. A canary is simply ended.
    private func previous(of alias: LambdaFunction.Alias) async throws(AWSFailure) -> (
        version: String, hasSameCode: Bool
    ) {
        guard let present = Int(alias.version) else {
            throw AWSFailure("the alias leads to \(alias.version), which has no version before it: publish versions")
        }
        guard alias.canaries.isEmpty else { return (alias.version, false) }
        let bad = rolledBack(alias)
        var versions: [Version] = []
        var marker: String?
        repeat {
            let page: LambdaFunction.Versions = try await client.ask { $0.versions(from: marker) }
            versions += page.versions.filter { $0.number <= present || bad.contains($0.version) }
            versions = Array(versions.sorted { $0.number > $1.number }.prefix(Self.maxVersions))
            marker = page.next
        } while marker?.isEmpty == false
        let live: Version? = versions.first { $0.number == present }
        let rejected: [Version] = versions.filter { $0.number == present || bad.contains($0.version) }.map(\.release)
        let older: [Version] = versions.filter { $0.number < present && !bad.contains($0.version) }
        let other: Version? = older.first { !rejected.contains($0.release) }
        guard let newest = other ?? older.first(where: { $0.release == live?.release }) else {
            throw AWSFailure(
                "there is no version before \(present): it was deleted or rolled back, or this is the first"
            )
        }
        return (newest.version, newest.code != nil && newest.code == live?.code)
    }

    /// The versions that earlier rollbacks have left, the latest first. Deployments keep the description that lists them.
    private func rolledBack(_ alias: LambdaFunction.Alias) -> [String] {
        let list =
            alias.description?.wholeMatch(of: /rolled back by Holdfast \(.*\) from (?:canary )?version (.*)/)?.1 ?? ""
        return list.split(separator: ", ").map(String.init)
    }

    private var mark: String { "rolled back by Holdfast (\(context.mark)) " }

    private func isMarked(_ alias: LambdaFunction.Alias) -> Bool { alias.description?.hasPrefix(mark) == true }

    private func report(_ alias: LambdaFunction.Alias, _ note: String = "") {
        context.output("version", alias.version)
        if alias.description?.hasPrefix("\(mark)from canary") == true {
            // Returning to the canary would give it all calls.
            context.output("left", alias.version)
        } else if let left = rolledBack(alias).first, Int(left) ?? .max > Int(alias.version) ?? 0 {
            context.output("left", left)
        }
        context.summarize("\(title) is version \(alias.version)\(note)")
    }
}

extension LambdaFunction.Alias {
    /// Newer versions that get a share of the calls.
    fileprivate var canaries: [String] { weightedVersions.filter { Int($0) ?? 0 > Int(version) ?? .max } }
}

extension LambdaFunction.Versions.Version {
    /// `$LATEST` comes after all others.
    fileprivate var number: Int { Int(version) ?? .max }

    /// Its code and configuration, without what a restart changes.
    var release: Self {
        // Variables that cannot be decrypted may differ.
        if let environment, environment.variables == nil { return self }
        var release: Self = self
        (release.version, release.revision) = ("", nil)
        release.environment?.variables?[FunctionRestart.variable] = nil
        if release.environment?.variables?.isEmpty == true { release.environment = nil }
        return release
    }
}
