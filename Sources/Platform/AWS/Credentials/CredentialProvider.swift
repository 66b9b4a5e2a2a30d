import Cryptography
import Domain
import FoundationEssentials
import HTTP
import Ports
import Synchronization

/// Provides credentials. Static keys are reread regularly, so that rotating them needs no restart. Temporary ones are
/// renewed before they expire, by one request at a time: other callers use the old ones, or wait if there are none.
final class CredentialProvider: Sendable {
    private let source: AWSCredentialSource
    private let region: String
    private let environment: [String: String]
    private let web: WebClient
    private let state = Mutex(State())

    /// - Parameters:
    ///   - source: where to look.
    ///   - region: of the target service.
    ///   - web: fetches temporary credentials.
    ///   - environment: of this program.
    init(
        _ source: AWSCredentialSource,
        in region: String,
        over web: WebClient,
        _ environment: [String: String] = ProcessInfo.processInfo.environment
    ) {
        self.source = source
        self.region = region
        self.web = web
        self.environment = environment
    }

    /// The one provider of this program for a source: all its clients share the temporary credentials.
    static func shared(_ source: AWSCredentialSource, in region: String) -> CredentialProvider {
        providers.withLock { providers in
            let key = Key(source: source, region: region)
            let provider = providers[key] ?? CredentialProvider(source, in: region, over: WebClient())
            providers[key] = provider
            return provider
        }
    }

    private struct Key: Hashable {
        var source: AWSCredentialSource
        var region: String
    }

    /// Bounded by the sources that the configuration and plans name.
    private static let providers = Mutex<[Key: CredentialProvider]>([:])

    /// - Throws: why there are none, and what to correct.
    func credentials(at now: Timestamp) async throws(AWSFailure) -> AWSCredentials {
        let origin = try await origin(at: now)
        if case .keys(let keys) = origin { return keys }
        while true {
            switch state.withLock({ $0.next(for: origin, at: now) }) {
            case .use(let credentials): return credentials
            case .renew: return try await renew(origin, at: now)
            case .wait(let end):
                if let failure = await end.value { throw failure }
            }
        }
    }

    /// Discards rejected credentials: newer ones may be available.
    func giveBack() { state.withLock { ($0.found, $0.lent) = (nil, nil) } }

    /// Files are read once a second at most, because a step may send thousands of requests in that time.
    private func origin(at now: Timestamp) async throws(AWSFailure) -> CredentialOrigin {
        if let found = state.withLock({ $0.found }), (.zero..<(.seconds(1))).contains(now - found.time) {
            return found.origin
        }
        let origin = try await DedicatedThread.run { [self] () throws(AWSFailure) in try findOrigin() }
        state.withLock { $0.found = (origin, now) }
        return origin
    }

    // MARK: Renewing

    private struct State {
        var found: (origin: CredentialOrigin, time: Timestamp)?
        var origin: CredentialOrigin?
        var lent: TemporaryCredentials?
        /// When to start renewing.
        var renewal = Timestamp(milliseconds: 0)
        /// The tasks waiting for the renewal in flight; `nil` if there is none. Each gets its failure, or checks again.
        var waiting: [OneShot<AWSFailure?>]?

        enum Next {
            case use(AWSCredentials)
            case renew
            case wait(OneShot<AWSFailure?>)
        }

        mutating func next(for origin: CredentialOrigin, at now: Timestamp) -> Next {
            if let held = held(for: origin, at: now), waiting != nil || now < renewal { return .use(held) }
            guard waiting != nil else {
                waiting = []
                return .renew
            }
            let end = OneShot<AWSFailure?>()
            waiting?.append(end)
            return .wait(end)
        }

        func held(for origin: CredentialOrigin, at now: Timestamp) -> AWSCredentials? {
            guard self.origin == origin, let lent, lent.isValid(at: now) else { return nil }
            return lent.credentials
        }
    }

    private func renew(_ origin: CredentialOrigin, at now: Timestamp) async throws(AWSFailure) -> AWSCredentials {
        let result: Result<TemporaryCredentials, AWSFailure>
        do throws(AWSFailure) { result = .success(try await fetchCredentials(origin, at: now)) } catch {
            result = .failure(error)
        }
        let wasStopped = Task.isCancelled
        let (waiting, held) = state.withLock { state in
            defer { state.waiting = nil }
            if case .success(let fresh) = result {
                (state.origin, state.lent) = (origin, fresh)
                state.renewal = fresh.renewal(at: now)
            } else {
                state.renewal = now + Self.pause
            }
            return (state.waiting ?? [], state.held(for: origin, at: now))
        }
        switch (result, held) {
        case (.success(let fresh), _):
            for one in waiting { one.fulfil(nil) }
            return fresh.credentials
        case (.failure, let held?):
            for one in waiting { one.fulfil(nil) }
            return held
        case (.failure(let failure), nil):
            // If the request was cancelled, a waiter retries it.
            for one in waiting { one.fulfil(wasStopped ? nil : failure) }
            throw failure
        }
    }

    /// After a failure while the old ones are still valid.
    private static let pause = Duration.seconds(30)

    private func fetchCredentials(_ origin: CredentialOrigin, at now: Timestamp) async throws(AWSFailure)
        -> TemporaryCredentials
    {
        switch origin {
        case .keys(let keys): return TemporaryCredentials(credentials: keys, end: nil)
        case .command(let line, let place):
            let command = CredentialCommand(line: line, place: place)
            let environment = environment.merging(["HOME": home]) { own, _ in own }
            return try await DedicatedThread.run { () throws(AWSFailure) in try command.run(environment) }
        case .role(let role, let sourceCredentials):
            let holder = try await fetchCredentials(sourceCredentials, at: now).credentials
            return try await role.service.fetchCredentials(role, to: holder, at: now, over: web)
        case .webIdentity(let role, let file):
            return try await role.service.fetchCredentials(role, for: try await TokenFile.read(file), over: web)
        case .container(let service): return try await service.fetchCredentials(over: web)
        case .instance(let service): return try await InstanceRole(service: service, web: web).fetchCredentials()
        }
    }

    // MARK: Finding

    /// Blocks while files are read.
    private func findOrigin() throws(AWSFailure) -> CredentialOrigin {
        switch source {
        case .file(let path, let profile): return try search(in: [path]).origin(onlyIn: profile)
        case .profile(let name): return try searchUsualFiles().origin(onlyIn: name)
        case .keys(let id, let secret, let token):
            return .keys(
                AWSCredentials(accessKey: id, secretKey: Secret(secret), sessionToken: token.map { Secret($0) })
            )
        case .environment:
            if let keys = try CredentialSearch(environment: environment, region: region).environmentKeys() {
                return keys
            }
            let profile = environment["AWS_PROFILE"] ?? ""
            return try searchUsualFiles().origin(profile: profile.isEmpty ? "default" : profile)
        }
    }

    private func searchUsualFiles() throws(AWSFailure) -> CredentialSearch {
        let named = ["AWS_SHARED_CREDENTIALS_FILE", "AWS_CONFIG_FILE"].map { environment[$0] ?? "" }
        let usual = ["\(home)/.aws/credentials", "\(home)/.aws/config"]
        let paths = zip(named, usual).map { named, usual in
            named.isEmpty ? usual : named.hasPrefix("~/") ? home + named.dropFirst() : named
        }
        return try search(in: paths, optional: usual)
    }

    private func search(in paths: [String], optional: [String] = []) throws(AWSFailure) -> CredentialSearch {
        do throws(CryptographyError) {
            let profiles = try SharedProfiles.read(paths, optional: optional)
            return CredentialSearch(environment: environment, profiles: profiles, region: region)
        } catch {
            throw AWSFailure(error.message, isOurs: true)
        }
    }

    /// Of the user that this program runs as: systemd gives no `HOME` to services of root.
    private var home: String {
        environment["HOME"].flatMap { $0.isEmpty ? nil : $0 } ?? FileManager.default.homeDirectoryForCurrentUser.path
    }
}

extension TemporaryCredentials {
    /// A quarter of an hour before they expire, or after two thirds of a shorter time.
    fileprivate func renewal(at now: Timestamp) -> Timestamp {
        guard let end else { return Timestamp(milliseconds: .max) }
        return end + (.zero - min(.seconds(900), (end - now) / 3))
    }
}
