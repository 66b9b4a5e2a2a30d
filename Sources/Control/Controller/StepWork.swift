import Decision
import Domain
import Ports
import Runbook

/// Executes the steps that neither agents nor the state machine execute.
struct StepWork: Sendable {
    let ports: ControllerPorts
    let part: NamedInPlan
    var isStandalone: Bool = false
    /// How long all attempts of the step may take; `nil` for its timeout.
    var budget: Duration?
    var isCurrent: SteeredDNSWork.Confirmation = { _ in false }

    func perform(_ stepRequest: StepRequest) async -> Execution.TryResult {
        switch stepRequest.action.controllerStep {
        case .dnsFailover: await failOver(stepRequest)
        case .httpVerify: await verify(stepRequest)
        case .notify: await notify(stepRequest)
        case nil: .refused(reason: "\(stepRequest.action.uses) is not a step of a controller")
        }
    }

    func inspect(_ stepRequest: StepRequest) async -> Execution.Inspection {
        switch stepRequest.action.controllerStep {
        case .dnsFailover: await inspectFailover(stepRequest)
        case .httpVerify: .notDone
        case .notify: .unknown(reason: "whether the message arrived is unknown")
        case nil: .unknown(reason: "\(stepRequest.action.uses) is not a step of a controller")
        }
    }

    // MARK: dns.failover

    private func work(for stepRequest: StepRequest) -> DNSWork? {
        guard let group = part.group, let region = stepRequest.action.with["to"]?.scalarText else { return nil }
        let epoch: Epoch = isStandalone ? DNSToken.standaloneEpoch : stepRequest.epoch
        let token = DNSToken(application: stepRequest.application, epoch: epoch, region: RegionID(region))
        return DNSWork(ports.dns, DNSTask(application: stepRequest.application, group: group, token: token))
    }

    private func failOver(_ stepRequest: StepRequest) async -> Execution.TryResult {
        guard let work = work(for: stepRequest) else {
            return .refused(reason: "the step names no DNS group of the plan, or no region")
        }
        guard let steered = work.steered else { return await change(work, within: stepRequest.timeout) }
        let deadline: Instant = ports.time.now.instant + stepRequest.timeout
        let budget: Duration = budget ?? stepRequest.timeout
        switch await steered.follow(until: deadline, budget: budget, by: ports.time, if: isCurrent) {
        case .followed(let summary): return .succeeded(outputs: [:], summary: summary)
        case .timedOut(let reason): return .failed(reason: reason)
        case .plain:
            let rest: Duration = deadline - ports.time.now.instant
            return await change(steered.plain, within: rest, prefix: "fallback to plain records: ")
        }
    }

    private func change(_ work: DNSWork, within limit: Duration, prefix: String = "") async -> Execution.TryResult {
        do throws(PortError) {
            let refusals = try await work.change()
            guard refusals.isEmpty else { return .refused(reason: refusals.map(\.description).joined(separator: "; ")) }
            let (isDone, summary) = try await awaitPropagation(work, atMost: limit)
            return isDone ? .succeeded(outputs: [:], summary: prefix + summary) : .failed(reason: prefix + summary)
        } catch {
            guard error.code == .unavailable, let pause = error.retryAfter else { return error.tryResult }
            return .throttled(reason: error.message, retryAfter: pause)
        }
    }

    /// The change is complete when every reachable authoritative server serves it.
    private func awaitPropagation(
        _ work: DNSWork,
        atMost timeLimit: Duration
    ) async throws(PortError) -> (isDone: Bool, summary: String) {
        let deadline = ports.time.now.instant + timeLimit
        while true {
            let propagation = try await work.propagation()
            if propagation.isDone || isPlanted(.dnsIsDoneUnasked) { return (true, propagation.summary) }
            let next = ports.time.now.instant + Self.propagationPause
            guard next < deadline, (try? await ports.time.sleep(until: next)) != nil else {
                return (false, propagation.summary)
            }
        }
    }

    private static var propagationPause: Duration { .milliseconds(100) }

    /// Shorter than an execution's timeout for inspecting a step.
    private static var inspectionTimeout: Duration { .seconds(10) }

    private func inspectFailover(_ stepRequest: StepRequest) async -> Execution.Inspection {
        guard let work = work(for: stepRequest) else { return .notDone }
        do throws(PortError) {
            guard try await work.isDone() else { return .notDone }
            let (isDone, summary) = try await awaitPropagation(
                work,
                atMost: min(stepRequest.timeout, Self.inspectionTimeout)
            )
            return isDone ? .done(outputs: [:], summary: summary) : .failed(reason: summary)
        } catch {
            return .unknown(reason: error.message)
        }
    }

    // MARK: http.verify

    private func verify(_ stepRequest: StepRequest) async -> Execution.TryResult {
        let with = stepRequest.action.with
        let timeout = with["timeout"]?.scalarText.flatMap { Duration(text: $0) } ?? stepRequest.timeout
        guard let request = WebRequest(with, timeout: timeout) else {
            return .refused(reason: "the step names no URL")
        }
        guard let addresses = pinnedAddresses(of: stepRequest) else {
            return .refused(
                reason: "pinned: the plan's records have no address of \(stepRequest.target) for \(request.url)"
            )
        }
        var summary: [String] = ["\(request.url) answers as expected"]
        for address in addresses {
            let seen = await ports.web.probe(request, pinnedAddress: address)
            // A certificate that expires soon must not stop a real recovery.
            guard seen.outcome == .passed, !seen.isWarning || !stepRequest.isDrill else {
                return .failed(reason: "\(address.map { "at \($0): " } ?? "")\(seen.warningText ?? seen.summary)")
            }
            if seen.isWarning { summary.append(seen.summary) }
        }
        return .succeeded(outputs: [:], summary: summary.unique.joined(separator: "; "))
    }

    /// The addresses to connect to: the given ones, those of the target, or one chosen by DNS. `nil` if the plan has none.
    private func pinnedAddresses(of stepRequest: StepRequest) -> [String?]? {
        switch stepRequest.action.with["pinned"] {
        case .list(let addresses): addresses.map(\.scalarText)
        case .flag(true): part.targetAddresses.isEmpty ? nil : part.targetAddresses
        case .flag(false), .text, .number, .table, .nothing, nil: [nil]
        }
    }

    // MARK: notify

    private func notify(_ stepRequest: StepRequest) async -> Execution.TryResult {
        guard let channel = part.channel, let text = stepRequest.action.with["text"]?.scalarText else {
            return .refused(reason: "the step names no channel of the plan, or no text")
        }
        // In a drill, customer-facing services are checked without posting a message, which e-mail does not allow.
        guard !stepRequest.isDrill || !part.isForCustomers || channel.uses.kind?.isPublic == true else {
            return .succeeded(outputs: [:], summary: "customers read nothing of a drill")
        }
        // On other channels a message opens nothing that could be resolved.
        let ends = stepRequest.action.with["ends"] == .flag(true) && channel.uses.kind?.isPublic == true
        let notification = Notification(
            deduplicationKey:
                "holdfast/\(stepRequest.application)/step/\(stepRequest.key.execution)/\(stepRequest.key.step)",
            severity: ends ? .resolved : .note,
            application: stepRequest.application,
            incident: nil,
            title: stepRequest.isDrill ? "\(Notification.drillMark)\(text)" : text,
            details: [],
            at: ports.time.now.wall,
            drill: stepRequest.isDrill
        )
        do throws(PortError) {
            try await ports.notifiers.notifier(for: channel).deliver(notification)
            return .succeeded(outputs: [:], summary: "notified \(channel.id)")
        } catch {
            return error.tryResult
        }
    }
}

extension PortError {
    var tryResult: Execution.TryResult {
        switch code {
        case .unavailable, .conditionFailed: .failed(reason: message)
        case .outcomeUnknown: .outcomeUnknown(reason: message)
        case .rejected, .damaged: .refused(reason: message)
        }
    }
}

/// The part of the current plan that a step references.
struct NamedInPlan: Sendable {
    var group: DNSGroup?
    var channel: Channel?
    /// Whether customers read that channel.
    var isForCustomers = false
    /// The addresses that the plan's records have for the step's target, or the name that has them.
    var targetAddresses: [String] = []

    init(_ stepRequest: StepRequest, of plan: Plan?) {
        let name = stepRequest.action.with["record"]?.scalarText
        group = plan?.dns.first { $0.id.rawValue == name }
        let channelName = stepRequest.action.with["channel"]?.scalarText
        channel = plan?.communications.channels.first { $0.id.rawValue == channelName }
        isForCustomers = channel.map { plan?.communications.isForCustomers($0) ?? false } ?? false
        guard
            let host = stepRequest.action.with["url"]?.scalarText.flatMap({ WebAddress($0) }).flatMap({
                DNSName($0.host)
            })
        else {
            return
        }
        let records = plan?.dns.flatMap(\.records).filter { DNSName($0.name) == host && $0.type != .cname } ?? []
        targetAddresses = records.flatMap { $0.places(in: stepRequest.target) }
    }
}
