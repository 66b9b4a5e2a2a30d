import Driver
import AWS
import DNS
import Domain
import Host
import NIOPosix

// The checks `cloudwatch.…`, `cloudfront` and `route53.steering`. No answer from AWS is not a sign of failure.
extension LocalCheckRunner {
    typealias Judgement = (outcome: Observation.Outcome, summary: String)

    /// Whether an alarm is on.
    func checkAlarm(_ check: AssignedCheck) async -> Observation {
        guard let name = check.text("alarm") else { return .notRun("the check names no alarm") }
        return await ask("CloudWatch", by: "monitoring", check) { region, ask throws(AWSFailure) in
            let alarm = CloudWatchAlarm(name, in: region, endpoint: check.text("endpoint"))
            let answer = try await ask(alarm.reading) { alarm.refusal(status: $0, $1) }
            let (state, reason) = try alarm.state(in: answer)
            return switch state {
            case .ok: (.passed, "the alarm \(name) is off")
            case .on: (.failed, "the alarm \(name) is on: \(reason)")
            case .unknown: (.notRun, "the alarm \(name) has too little data: \(reason)")
            }
        }
    }

    /// Whether the newest value of a metric is within its limit.
    func checkMetric(_ check: AssignedCheck) async -> Observation {
        guard let metric = CloudWatchMetric(check) else { return .notRun("the check names no namespace and metric") }
        var newest: (at: Timestamp, value: Double, unit: String?)?
        var observation = await ask("CloudWatch", by: "monitoring", check) { region, ask throws(AWSFailure) in
            // The period that has just ended may not have all of its data yet.
            let end = (SystemTime().wall + (.zero - metric.period)).floored(to: metric.period)
            let time = (end + metric.period * -Self.maxPeriods)..<end
            let request = metric.reading(time, in: region, endpoint: check.text("endpoint"))
            let answer = try await ask(request) { CloudWatchMetric.refusal(status: $0, $1) }
            newest = try metric.newest(in: answer)
            return check.judge(newest?.value, of: metric)
        }
        if observation.outcome == .failed {
            observation.lookback = newest.map { SystemTime().wall - $0.at } ?? metric.period * (Self.maxPeriods + 2)
        }
        // RDS reports -1 while it does not know the lag.
        guard check.with[CheckKind.isLagParameter] == .flag(true), let newest, newest.value >= 0 else {
            return observation
        }
        guard let scale = Self.secondsPerUnit[newest.unit ?? ""] else {
            return .notRun(
                "\(metric.name) has the unit \(newest.unit ?? "None"); a lag needs Seconds, Milliseconds or Microseconds"
            )
        }
        // Replication may have stopped since the data point's period began (failure F8).
        let age: Double = max(SystemTime().wall - newest.at, .zero) / Duration.seconds(1)
        observation.figures[ReplicationFigure.lag.rawValue] = newest.value * scale + age
        return observation
    }

    private static let secondsPerUnit: [String: Double] = ["Seconds": 1, "Milliseconds": 1e-3, "Microseconds": 1e-6]

    /// Whether a log has more matches than allowed.
    func searchLogs(_ check: AssignedCheck) async -> Observation {
        guard let group = check.text("group"), let pattern = check.text("pattern") else {
            return .notRun("the check names no group and pattern")
        }
        let search = LogSearch(pattern, in: group)
        let window = check.text("within").flatMap { Duration(text: $0) } ?? .seconds(300)
        let most = check.text("above").flatMap { Int($0) } ?? 0
        let start = SystemTime().wall + (.zero - window)
        var observation: Observation = await ask("CloudWatch", by: "logs", check) { region, ask throws(AWSFailure) in
            var (count, first, token) = (0, "", String?.none)
            repeat {
                let request = search.reading(since: start, from: token, in: region, endpoint: check.text("endpoint"))
                let page = try search.page(in: try await ask(request) { search.refusal(status: $0, $1) })
                if count == 0 { first = page.events.first?.message ?? "" }
                count += page.events.count
                token = page.nextToken
            } while token != nil && count <= most
            guard count > most else { return (.passed, "\(count) matches of \(pattern) in \(window.text)") }
            let message = first.split(whereSeparator: \.isNewline).first?.prefix(200) ?? ""
            return (.failed, "more than \(most) matches of \(pattern) in \(window.text), such as: \(message)")
        }
        if observation.outcome == .failed { observation.lookback = window }
        return observation
    }

    /// Whether a distribution is there for customers, by the names that they ask for.
    func checkDistribution(_ check: AssignedCheck) async -> Observation {
        guard let id = check.text("distribution") else { return .notRun("the check names no distribution") }
        let distribution = CloudFrontDistribution(id, near: Self.region(of: check), endpoint: check.text("endpoint"))
        return await ask("CloudFront", by: "cloudfront", in: distribution.region, check) { _, ask throws(AWSFailure) in
            let answer = try await ask(distribution.reading) { distribution.refusal(status: $0, $1) }
            let state = try distribution.state(in: answer)
            guard state.isEnabled else { return (.failed, "the distribution \(id) is disabled") }
            if let alias = check.text("alias"), !state.aliases.contains(alias) {
                return (.failed, "the distribution \(id) does not answer to \(alias)")
            }
            let origins: Set<String> = Set(StepArguments(check.with).list("origin_group").map(HostName.canonical))
            if !origins.isEmpty, let defect = state.failoverDefect(between: origins) {
                return (.failed, "the distribution \(id) \(defect)")
            }
            if let alias = check.text("spare_for"), !state.aliases.contains(alias) {
                return await Self.checkConsent(to: state.name, takingOver: alias, within: check.timeout / 4)
            }
            return (.passed, "the distribution \(id) is \(state.isDeployed ? "deployed" : "being changed")")
        }
    }

    /// AWS moves a name only to the distribution that a TXT record names: `_www.example.com`, for a zone's own name `_.example.com`.
    private static func checkConsent(to spare: String, takingOver alias: String, within limit: Duration) async
        -> Judgement
    {
        let names = alias.hasPrefix("*.") ? ["_\(alias.dropFirst())"] : ["_\(alias)", "_.\(alias)"]
        let client = DNSClient(eventLoops: MultiThreadedEventLoopGroup.singleton, time: SystemTime(), timeout: limit)
        for name in names.compactMap({ DNSName($0) }) {
            guard let texts = try? await client.texts(at: name) else {
                return (.notRun, "no resolver returns the TXT record \(name)")
            }
            if texts.map(HostName.canonical).contains(HostName.canonical(spare)) {
                return (.passed, "\(spare) can take \(alias) over")
            }
        }
        return (.failed, "AWS would not move \(alias) to it: add the TXT record \(names[0]) with the text \(spare)")
    }

    /// Publishes to CloudWatch whether the region is active, as `/active` does. Steered records follow that.
    func publishActivity(_ check: AssignedCheck) async -> Observation {
        guard let isActive = status?.isActive(check.application), let cluster else {
            return Observation(outcome: .passed, summary: "left to the agents that have a fence", took: .zero)
        }
        return await ask("CloudWatch", by: "monitoring", check) { region, ask throws(AWSFailure) in
            let activity = RegionActivity(
                of: check.application,
                cluster: cluster,
                in: region,
                endpoint: check.text("endpoint")
            )
            do throws(AWSFailure) {
                _ = try await ask(activity.publishing(isActive)) { activity.refusal(status: $0, $1) }
            } catch {
                // A failure to publish is what this check detects: the region is then not a valid target.
                return (.failed, "Route 53 would not follow a move: \(error.message)")
            }
            return (.passed, "reported to CloudWatch that the region is \(isActive ? "active" : "not active")")
        }
    }

    private static func region(of check: AssignedCheck) -> String { check.text("aws_region") ?? "\(check.subject)" }

    private typealias Ask = (AWSRequest, @escaping (Int, [UInt8]) -> AWSFailure) async throws(AWSFailure) -> [UInt8]

    private func ask(
        _ name: String,
        by service: String,
        in fixed: String? = nil,
        _ check: AssignedCheck,
        _ probe: (_ region: String, _ ask: Ask) async throws(AWSFailure) -> Judgement
    ) async -> Observation {
        let region = fixed ?? Self.region(of: check)
        let file = check.text("credentials_file").map {
            AWSCredentialSource.file($0, profile: check.text("profile") ?? "default")
        }
        let source: AWSCredentialSource = file ?? check.text("profile").map { .profile($0) } ?? .environment
        let client = AWSClient(service, in: region, source, trustFile: nil, over: web)
        let (start, deadline) = (ContinuousClock.now, SystemTime().instant + check.timeout)
        let judgement: Judgement
        do throws(AWSFailure) {
            judgement = try await probe(region) { request, refusal throws(AWSFailure) in
                try await client.ask(
                    request,
                    longest: Self.maxResponseSize,
                    within: check.timeout / 2,
                    until: deadline
                ) { refusal($0.status ?? 0, $0.body) }
            }
        } catch {
            judgement = (.notRun, "\(name) does not tell: \(error.message)")
        }
        return Observation(
            outcome: judgement.outcome,
            summary: judgement.summary,
            took: ContinuousClock.now - start
        )
    }

    /// An alarm may have the definitions of many metrics with it, and a page of a log has at most 1 MB.
    private static let maxResponseSize = 4 << 20
    private static let maxPeriods = 5
}

extension AssignedCheck {
    fileprivate func text(_ name: String) -> String? { with[name]?.scalarText.flatMap { $0.isEmpty ? nil : $0 } }

    fileprivate func judge(_ value: Double?, of metric: CloudWatchMetric) -> LocalCheckRunner.Judgement {
        let name = "\(metric.statistic) of \(metric.name)"
        guard let value else {
            let outcomes: [String: Observation.Outcome] = ["passes": .passed, "fails": .failed]
            return (text("no_data").flatMap { outcomes[$0] } ?? .notRun, "\(name) has no data")
        }
        let shown = "\(name) is \(Parameter.number(value).scalarText ?? "")"
        if let limit = text("above").flatMap({ Double($0) }), value > limit {
            return (.failed, "\(shown), above \(text("above") ?? "")")
        }
        if let limit = text("below").flatMap({ Double($0) }), value < limit {
            return (.failed, "\(shown), below \(text("below") ?? "")")
        }
        return (.passed, shown)
    }
}

extension CloudWatchMetric {
    /// `nil` if the check names none.
    fileprivate init?(_ check: AssignedCheck) {
        guard let name = check.text("metric"), let namespace = check.text("namespace") else { return nil }
        let dimensions: [String: String] =
            if case .table(let table)? = check.with["dimensions"] { table.compactMapValues(\.scalarText) } else { [:] }
        let period = check.text("period").flatMap { Duration(text: $0) } ?? .seconds(60)
        self.init(
            name,
            of: namespace,
            dimensions,
            check.text("statistic") ?? "Sum",
            each: .seconds(max(period.components.seconds / 60, 1) * 60)
        )
    }
}
