import Driver
import AWS
import AgentFile
import Domain
import HTTP
import Host
import Ports

/// Restarts a Lambda function, so that it reads its settings again: by one more environment variable, beside its own.
struct FunctionRestart: ServiceWork {
    private let function: LambdaFunction
    private let client: AWSClient
    private let serviceRequest: ServiceRequest

    init(of name: String, at service: AWSServiceDefinition, by serviceRequest: ServiceRequest) {
        function = LambdaFunction(name, in: service.regionCode, endpoint: service.origin)
        client = service.makeClient(of: "lambda", over: WebClient())
        self.serviceRequest = serviceRequest
    }

    func run() async throws(PortError) {
        do throws(AWSFailure) {
            try await mark()
            var pace = Pace()
            while !(try isSettled(try await retrying(serviceRequest.print, settings))) {
                if pace.isDue { serviceRequest.print("waiting for Lambda to carry out the change") }
                await pace.pause()
            }
        } catch {
            throw PortError(error, about: function.name)
        }
    }

    func isDone() async throws(PortError) -> Bool? {
        do throws(AWSFailure) {
            let settings = try await settings()
            guard try Self.variables(of: settings)[Self.variable] == serviceRequest.mark else { return false }
            return try isSettled(settings)
        } catch {
            throw PortError(error, about: function.name)
        }
    }

    func rehearse() async throws(PortError) {
        do throws(AWSFailure) { _ = try Self.variables(of: try await settings()) } catch {
            throw PortError(error, about: function.name)
        }
    }

    private func mark() async throws(AWSFailure) {
        var tries = 0
        while true {
            let settings = try await settings()
            var variables = try Self.variables(of: settings)
            guard variables.updateValue(serviceRequest.mark, forKey: Self.variable) != serviceRequest.mark else {
                return
            }
            do throws(AWSFailure) {
                _ = try await client.ask(function.setting(variables, since: settings), refusal: function.refusal)
                return
            } catch {
                // Others may have changed it in between, or the answer was lost.
                tries += 1
                let isMarked = try await Self.variables(of: self.settings())[Self.variable] == serviceRequest.mark
                guard isMarked || tries < Self.maxTries else { throw error }
            }
        }
    }

    private func settings() async throws(AWSFailure) -> LambdaFunction.Settings {
        try LambdaFunction.read(try await client.ask(function.readingSettings, refusal: function.refusal))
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
struct FunctionRollback: ServiceWork {
    private typealias Version = LambdaFunction.Versions.Version
    /// How far back a rollback searches. Functions can have tens of thousands of versions.
    private static let maxVersions: Int = 1000

    private let function: LambdaFunction
    private let alias: String
    private let client: AWSClient
    private let serviceRequest: ServiceRequest

    init(of name: String, alias: String, at service: AWSServiceDefinition, by serviceRequest: ServiceRequest) {
        function = LambdaFunction(name, in: service.regionCode, endpoint: service.origin)
        self.alias = alias
        client = service.makeClient(of: "lambda", over: WebClient())
        self.serviceRequest = serviceRequest
    }

    func run() async throws(PortError) {
        do throws(AWSFailure) {
            let present = try await currentAlias()
            guard !isMarked(present) else { return report(present) }
            let version: String
            var note: String = ""
            if let wanted = serviceRequest.settings["version"] {
                version = wanted
            } else {
                let earlier: (version: String, hasSameCode: Bool) = try await previous(of: present)
                version = earlier.version
                if earlier.hasSameCode { note = ", which has the same code as version \(present.version)" }
            }
            try await requireThatItRuns(version)
            var change = present
            change.version = version
            // The version that a drill leaves when it rolls forward again is not bad.
            let isForward = Int(version) ?? 0 > Int(present.version) ?? .max
            // An alias's description holds at most 256 characters.
            let bad = (isForward ? [] : [present.version]) + rolledBack(present)
            change.description =
                "\(mark)from version \(bad.filter { $0 != version }.prefix(12).joined(separator: ", "))"
            // All calls go to that one version.
            change.routing = LambdaFunction.Alias.Routing()
            do throws(AWSFailure) {
                _ = try await client.ask(function.leading(alias: alias, to: change), refusal: function.refusal)
            } catch {
                // It may have been done although the answer was lost.
                guard isMarked(try await currentAlias()) else { throw error }
            }
            report(change, note)
        } catch {
            throw PortError(error, about: "\(function.name):\(alias)")
        }
    }

    func isDone() async throws(PortError) -> Bool? {
        do throws(AWSFailure) {
            let present = try await currentAlias()
            if isMarked(present) { report(present) }
            return isMarked(present)
        } catch {
            throw PortError(error, about: "\(function.name):\(alias)")
        }
    }

    func rehearse() async throws(PortError) {
        do throws(AWSFailure) {
            try await requireThatItRuns(try await previous(of: try await currentAlias()).version)
        } catch {
            throw PortError(error, about: "\(function.name):\(alias)")
        }
    }

    private func currentAlias() async throws(AWSFailure) -> LambdaFunction.Alias {
        try LambdaFunction.read(try await client.ask(function.reading(alias: alias), refusal: function.refusal))
    }

    /// If Lambda does not answer, the rollback proceeds: it is more urgent.
    private func requireThatItRuns(_ version: String) async throws(AWSFailure) {
        let request = function.readingSettings(ofVersion: version)
        guard let response = try? await client.ask(request, within: .seconds(15), refusal: function.refusal),
            let settings: LambdaFunction.Settings = try? LambdaFunction.read(response)
        else { return }
        if settings.state == "Failed" {
            let reason = settings.stateReason ?? "no reason given"
            throw AWSFailure("version \(version) cannot run (\(reason)): name another version")
        }
        if let state = settings.state, state != "Active" {
            serviceRequest.print(
                "version \(version) is \(state): calls fail until Lambda has started it, which may take minutes"
            )
        }
    }

    /// The newest version that is older than the present one, and is another release than that and those rolled back.
    /// Without one, a copy of the present release at least restarts the function.
    private func previous(of alias: LambdaFunction.Alias) async throws(AWSFailure) -> (
        version: String, hasSameCode: Bool
    ) {
        guard let present = Int(alias.version) else {
            throw AWSFailure("the alias leads to \(alias.version), which has no version before it: publish versions")
        }
        let bad = rolledBack(alias)
        var versions: [Version] = []
        var marker: String?
        repeat {
            let response = try await client.ask(function.versions(from: marker), refusal: function.refusal)
            let page: LambdaFunction.Versions = try LambdaFunction.read(response)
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
        let list = alias.description?.wholeMatch(of: /rolled back by Holdfast \(.*\) from version (.*)/)?.1 ?? ""
        return list.split(separator: ", ").map(String.init)
    }

    private var mark: String { "rolled back by Holdfast (\(serviceRequest.mark)) " }

    private func isMarked(_ alias: LambdaFunction.Alias) -> Bool { alias.description?.hasPrefix(mark) == true }

    private func report(_ alias: LambdaFunction.Alias, _ note: String = "") {
        serviceRequest.print("::output version=\(alias.version)")
        if let left = rolledBack(alias).first, Int(left) ?? .max > Int(alias.version) ?? 0 {
            serviceRequest.print("::output left=\(left)")
        }
        serviceRequest.print("::output summary=\(function.name):\(self.alias) is version \(alias.version)\(note)")
    }
}

extension LambdaFunction {
    func refusal(_ response: WebResponse) -> AWSFailure {
        refusal(status: response.status ?? 0, response.body, type: response.header("x-amzn-errortype"))
    }
}

extension LambdaFunction.Versions.Version {
    /// `$LATEST` comes after all others.
    fileprivate var number: Int { Int(version) ?? .max }

    /// Its code and configuration, without what a restart changes.
    var release: Self {
        var release: Self = self
        (release.version, release.revision) = ("", nil)
        release.environment?.variables?[FunctionRestart.variable] = nil
        if release.environment?.variables?.isEmpty == true { release.environment = nil }
        return release
    }
}
