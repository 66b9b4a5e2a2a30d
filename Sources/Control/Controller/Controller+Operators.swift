import Decision
import Domain
import OperatorAPI
import Ports
import Runbook

// Operator queries and commands. The state machine answers them, unless they need the store, files or a channel.
extension Controller {
    /// Handles requests serially, apart from agent messages: a request may read files or much of the journal.
    func answerRequests() async {
        for await request in asked.items { await handle(request) }
    }

    private func handle(_ request: OperatorRequest) async {
        let number = requests.enter(request.id)
        do {
            let call = try OperatorJSON.call(from: request.body)
            let (command, digest) = (call.command, call.token.map { ports.digest?($0) ?? "" })
            switch machine?.admission(
                of: command,
                by: request.from,
                may: request.role,
                showing: digest,
                at: ports.time.now
            ) {
            case nil: return
            case .refused(let answer): reply(answer, to: number)
            case .admitted(let name):
                requests.note(command.names, of: number)
                let key: IdempotencyKey? = try call.idempotencyKey(of: name, in: machine?.cluster)
                await carryOut(command, key: key, by: name, for: number)
            }
        } catch let refusal as Refusal {
            reply(OperatorAnswer(.failed, refusal.message), to: number)
        } catch {
            reply(
                OperatorAnswer(
                    .usage,
                    "controller \(settings.id) does not understand the request: if it is older than your holdfast, upgrade it (\(error))"
                ),
                to: number
            )
        }
    }

    private func carryOut(
        _ command: OperatorCommand,
        key: IdempotencyKey?,
        by name: OperatorName,
        for number: RequestNumber
    )
        async
    {
        switch command {
        case .journal(let after, let limit, _): await showJournal(after: after, limit: limit, for: number)
        case .pastPlan(let application, let version): await showPlan(of: application, version, for: number)
        case .backup(let after): await showBackup(after: after, for: number)
        case .testChannel(let channel, let application): test(channel, of: application, by: name, for: number)
        case .applyPlan(let source, let fileName, let reason, let dryRun, let overrides):
            let reading = ports.plans.parse(text: source, fileName: fileName)
            let facts = machine?.lintFacts(for: reading.plan?.application) ?? LintFacts()
            let present = reading.plan.flatMap { machine?.cluster.applications[$0.application]?.plan }
            var offer = await judge(reading, replacing: present, facts, source: source, reason: reason, dryRun: dryRun)
            offer.overrides = overrides ?? []
            handle(.planOffered(number, by: name, offer, key: key))
        case .status, .ready, .census, .someAgents:
            views.add(ViewRequest(command: command, name: name, number: number, queuedAt: ports.time.now.instant))
        case _: handle(.asked(number, by: name, command, key: key))
        }
    }

    /// Validates the plan and the files it references, off the actor, which must stay responsive to agents.
    private nonisolated func judge(
        _ reading: PlanReading,
        replacing present: Plan?,
        _ facts: LintFacts,
        source: String,
        reason: String,
        dryRun: Bool
    ) async -> PlanOffer {
        var rota: String?
        if let plan = reading.plan { rota = await ports.rotas?.obstacle(in: plan, at: ports.time.now.wall) }
        return PlanOffer(
            reading,
            replacing: present,
            facts: facts,
            dns: ports.dns,
            notifiers: ports.notifiers,
            rota: rota,
            source: source,
            reason: reason,
            dryRun: dryRun
        )
    }

    private func showJournal(after: JournalPosition, limit: Int, for number: RequestNumber) async {
        do throws(PortError) {
            let records = try await ports.store.records(after: after, limit: min(max(limit, 0), Self.recordsAtOnce))
            reply(OperatorAnswer(.done, "", body: .journal(records)), to: number)
        } catch {
            reply(OperatorAnswer(unread: error), to: number)
        }
    }

    /// The state holds only the newest version's text, and the journal positions of the others.
    private func showPlan(of application: ApplicationID, _ version: PlanVersion, for number: RequestNumber) async {
        let lack =
            "the plan of \(application) has no version \(version): holdfast plan history \(application) lists them"
        let revisions = machine?.cluster.lastState(of: application)?.revisions
        guard let position = revisions?.last(where: { $0.version == version })?.position else {
            return reply(OperatorAnswer(.usage, lack), to: number)
        }
        do throws(PortError) {
            let record = try await ports.store.records(after: JournalPosition(position.rawValue - 1), limit: 1).first
            guard case .plan(.applied(version, let plan, let source, _, _))? = record?.event,
                plan.application == application
            else { return reply(OperatorAnswer(.usage, lack), to: number) }
            reply(
                OperatorAnswer(.done, "", body: .plan(PlanView(version: version, source: source, plan: plan))),
                to: number
            )
        } catch {
            reply(OperatorAnswer(unread: error), to: number)
        }
    }

    private func showBackup(after: JournalPosition, for number: RequestNumber) async {
        guard let source = ports.backups else {
            return reply(OperatorAnswer(.refused, "the store of this controller cannot be backed up"), to: number)
        }
        do throws(PortError) {
            let page = try await source.backup(after: after, at: ports.time.now.wall)
            reply(OperatorAnswer(.done, "", body: .backup(page)), to: number)
        } catch {
            reply(OperatorAnswer(.failed, error.message), to: number)
        }
    }

    func reply(_ answer: OperatorAnswer, to number: RequestNumber) {
        guard let request = requests.take(number) else { return }
        var answer = answer
        machine?.cluster.pointOutUnknownName(among: request.names, in: &answer)
        switch answer.body {
        // Encoding thousands of agents or hundreds of applications is slow, and would delay other responses.
        case .agents where machine != nil, .status where machine != nil:
            begin { [answer] in await $0.write(answer, to: request.id) }
        case _: ports.gateway.answer(request.id, with: OperatorJSON.body(of: answer))
        }
    }

    private nonisolated func write(_ answer: OperatorAnswer, to request: OperatorRequest.ID) async {
        ports.gateway.answer(request, with: OperatorJSON.body(of: answer))
    }

    // MARK: Channel tests

    /// Runs on any controller, since each may have to send notifications one day.
    private func test(_ id: ChannelID, of application: ApplicationID?, by name: OperatorName, for number: RequestNumber)
    {
        let plans = (machine?.cluster.applications.values.map(\.plan) ?? []).filter {
            application == nil || $0.application == application
        }
        let all = plans.flatMap(\.communications.channels)
        let channels = Set(all.filter { $0.id == id })
        guard let channel = channels.first else {
            let remedy = id.rawValue.remedy(among: Set(all.map(\.id.rawValue)).sorted())
            return reply(OperatorAnswer(.usage, "no applied plan has the channel \"\(id)\"; \(remedy)"), to: number)
        }
        guard channels.count == 1 else {
            let message = "\(id) is another channel in each plan; say which with --application"
            return reply(OperatorAnswer(.usage, message), to: number)
        }
        // A dedicated customer-facing service is only checked for whether it would accept a message.
        let isMail = channel.uses.kind?.isPublic != true
        guard !isMail || !plans.contains(where: { $0.communications.isForCustomers(channel) }) else {
            return reply(OperatorAnswer(.refused, "customers read \(id), so no test is sent there"), to: number)
        }
        begin { await $0.test(channel, by: name, for: number) }
    }

    /// Sends a test page, and resolves it after enough time for a phone to ring.
    private func test(_ channel: Channel, by name: OperatorName, for number: RequestNumber) async {
        let began = ports.time.now
        var notification = Notification(
            deduplicationKey: "holdfast/test/\(channel.id)/\(began.wall)",
            severity: .page,
            application: nil,
            incident: nil,
            title: "Test by \(name): nothing is wrong",
            details: ["It resolves automatically in \(Self.testLength.text)."],
            at: began.wall,
            drill: true
        )
        if let failure = await send(notification, over: channel) {
            return reply(OperatorAnswer(.failed, "\(channel.id) does not work: \(failure)"), to: number)
        }
        // The map confirms a channel by its last delivery. As a page, the test would count as unresolved.
        var delivered: Notification = notification
        delivered.severity = .note
        handle(.notificationEnded(PendingNotification(notification: delivered, channel: channel), failure: nil))
        let message = "\(channel.id) has accepted the test, which resolves automatically in \(Self.testLength.text)"
        switch await acknowledgements(of: notification.deduplicationKey, on: channel) {
        case .success: reply(OperatorAnswer(.done, message), to: number)
        case .failure(let error):
            let problem = "\(message), but does not report who acknowledges a page: \(error)"
            reply(OperatorAnswer(.failed, problem), to: number)
        }
        try? await ports.time.sleep(until: began.instant + Self.testLength)
        notification.title = "resolved: \(notification.title)"
        (notification.severity, notification.details, notification.at) = (.resolved, [], ports.time.now.wall)
        if let failure = await send(notification, over: channel) {
            logger.warning("the resolution of a channel's test was not sent", metadata: ["reason": "\(failure)"])
        }
    }

    /// - Returns: why it was not sent.
    private nonisolated func send(_ notification: Notification, over channel: Channel) async -> String? {
        do throws(PortError) {
            try await ports.notifiers.notifier(for: channel).deliver(notification)
            return nil
        } catch {
            return error.message
        }
    }

    private static let testLength = Duration.seconds(60)
}

// Handles the acknowledgement links in pages.
extension Controller: LinkHandler {
    package func linkedIncident(_ id: IncidentID, on channel: ChannelID) -> LinkedIncident? {
        machine?.linkedIncident(id, on: channel, at: ports.time.now.wall)
    }

    package nonisolated func briefing(of id: IncidentID, on channel: ChannelID) async -> [LinkedIncident.Line] {
        let machine = await machine
        return machine?.briefingBehindLink(to: id, on: channel) ?? []
    }

    /// The link that acknowledges a page; `nil` for other messages, or if links are not configured.
    func link(in message: PendingNotification) -> String? {
        guard message.notification.severity == .page, let id = message.notification.incident,
            let incident = machine?.cluster.incidents[id]
        else { return nil }
        return ports.links?.link(to: id, since: incident.openedAt, on: message.channel.id)
    }

    package func acknowledge(_ id: IncidentID, on channel: ChannelID, by name: OperatorName?) {
        let responder = machine?.reader(of: channel) ?? name ?? OperatorName(channel.rawValue)
        handle(.acknowledgedByLink(LinkAcknowledgement(of: id, on: channel, by: responder)))
    }
}

extension OperatorCall {
    func idempotencyKey(of name: OperatorName, in cluster: ClusterState?) throws -> IdempotencyKey? {
        guard let key, let cluster, !command.isQuestion else { return nil }
        let safe: OperatorCommand = cluster.withoutSecrets(command)
        let own = IdempotencyKey(by: name, text: key, order: try OperatorJSON.fingerprint(of: safe))
        guard let stored = cluster.access.completedCommand(like: own)?.key else { return own }
        return try stored.order == OperatorJSON.storedFingerprint(of: safe) ? stored : own
    }
}

extension OperatorAnswer {
    /// The journal could not be read.
    fileprivate init(unread error: PortError) {
        self.init(error.code == .unavailable ? .noQuorumOrLeader : .failed, error.message)
    }
}

/// Tracks the operator requests that await a response.
struct PendingRequests {
    /// A request that awaits its response.
    struct Entry {
        let id: OperatorRequest.ID
        /// The names in its command, for error messages.
        var names: [CommandName] = []
    }

    private var open: [RequestNumber: Entry] = [:]
    private var last: RequestNumber = 0

    mutating func enter(_ id: OperatorRequest.ID) -> RequestNumber {
        last = last.next
        open[last] = Entry(id: id)
        // Eventually evicts requests whose operator disconnected before the response.
        if last.rawValue > Self.maxOpen { open[RequestNumber(last.rawValue - Self.maxOpen)] = nil }
        return last
    }

    mutating func note(_ names: [CommandName], of number: RequestNumber) { open[number]?.names = names }

    mutating func take(_ number: RequestNumber) -> Entry? { open.removeValue(forKey: number) }

    mutating func takeAll() -> [OperatorRequest.ID] {
        defer { open = [:] }
        return open.sorted { $0.key < $1.key }.map(\.value.id)
    }

    private static let maxOpen: UInt64 = 10_000
}
