import Decision
import Domain
import Ports
import Runbook

/// A long-running operation. It runs on the controller's actor, concurrently with other jobs.
struct Job: Sendable {
    let run: @Sendable (isolated Controller) async -> Void
}

// Effect execution. A slow effect becomes a job, which reports its result to the state machine.
extension Controller {
    func dispatch(_ effect: ControllerMachine.Effect) {
        switch effect {
        case .send(let message, let agent): ports.gateway.send(message, to: agent)
        case .answer(let number, let answer): reply(answer, to: number)
        case .publish(let publication): publications.continuation.yield(publication)
        case .refold: isJournalMissed = true
        case .stop: break
        case .recordOldGrantsEnded(let version): begin { await $0.recordOldGrantsEnded(before: version) }
        case .lease(let application, let request): begin { await $0.carryOut(request, for: application) }
        case .leave(let handOver): begin { $0.handle(.left(isStored: await $0.leave(handOver))) }
        case .forget(let handOver, let owner): begin { await $0.forget(handOver, of: owner) }
        case .perform(let request):
            let part = part(of: request)
            begin { $0.handle(.stepEnded(request.key, await $0.perform(request, part))) }
        case .inspect(let request):
            let work = StepWork(ports: ports, part: part(of: request), isStandalone: settings.isStandalone)
            begin { $0.handle(.stepInspected(request.key, await work.inspect(request))) }
        case .observeDNS(let task):
            begin { $0.handle(.dnsSeen(task, await $0.dnsWork(task).observe(), isAfterRepair: false)) }
        case .repairDNS(let task): begin { await $0.repair(task) }
        case .adoptDNS(let number, let name, let adoption): begin { await $0.adopt(adoption, by: name, for: number) }
        case .measureDNSClock(let task): begin { await $0.preflight(task) }
        case .tryChannel(let application, let channel):
            begin { $0.handle(.channelTried(application, channel, failure: await $0.obstacle(to: channel))) }
        case .readRota(let application, let rota, let contacts):
            begin { await $0.read(rota, of: application, contacts) }
        case .readAcknowledgements(let page): begin { await $0.readAcknowledgements(of: page) }
        case .notify(let pending): begin { $0.handle(.notificationEnded(pending, failure: await $0.deliver(pending))) }
        case .notifyWithoutQuorum(let pending):
            begin { $0.handle(.notifiedWithoutQuorum(pending, failure: await $0.deliver(pending, asLeader: false))) }
        }
    }

    func begin(_ work: @escaping @Sendable (isolated Controller) async -> Void) { jobs.add(Job(run: work)) }

    func runJobs() async {
        await withDiscardingTaskGroup { group in
            for await job in jobs.items {
                group.addTask { await job.run(self) }
            }
        }
    }

    /// Resolved against the plan at the time the step is requested; the job may start after a newer plan was applied.
    private func part(of request: StepRequest) -> NamedInPlan {
        NamedInPlan(request, of: machine?.cluster.plan(for: request))
    }

    private func adopt(_ adoption: DNSAdoption, by name: OperatorName, for number: RequestNumber) async {
        let work = await dnsWork(adoption.task)
        let failure = await work.adopt(override: adoption.override, isFallback: adoption.isFallback)
        // The response lists the neighbouring records.
        if failure == nil, let neighbours = await work.neighbours() {
            handle(.dnsNeighboursSeen(adoption.task, neighbours))
        }
        handle(.dnsAdopted(number, by: name, adoption, failure: failure))
        // The new token shows which secondaries follow the primary.
        if failure == nil, let findings = await work.findings(), case .ahead(let skew, _) = await work.clock() {
            handle(.dnsClockMeasured(adoption.task, .ahead(skew, findings: findings)))
        }
    }

    private func repair(_ task: DNSTask) async {
        handle(.dnsSeen(task, await dnsWork(task).repair { await self.isCurrent($0) }, isAfterRepair: true))
    }

    /// See ``SteeredDNSWork/Confirmation``.
    private func isCurrent(_ token: DNSToken) async -> Bool {
        guard case .success = await whileLeading({ .success(()) }),
            let state = machine?.cluster.applications[token.application]
        else { return false }
        return state.assignment.epoch == token.epoch && state.assignment.region == token.region
            && state.assignment.isActivated && state.openProposal == nil && !state.isHeld
    }

    private func preflight(_ task: DNSTask) async {
        let preflight: DNSPreflight = await dnsWork(task).preflight()
        handle(.dnsClockMeasured(task, preflight.clock))
        if let neighbours = preflight.neighbours { handle(.dnsNeighboursSeen(task, neighbours)) }
    }

    /// Reads the key file. Like all external files it is read off the actor, which must stay responsive to agents.
    private nonisolated func dnsWork(_ task: DNSTask) async -> DNSWork { DNSWork(ports.dns, task) }

    private nonisolated func obstacle(to channel: Channel) async -> String? { ports.notifiers.obstacle(to: channel) }

    private func read(_ rota: Rota, of application: ApplicationID, _ contacts: [Contact]) async {
        guard let rotas = ports.rotas else { return }
        do throws(PortError) {
            let turn = try await rotas.turn(by: rota, among: contacts, at: ports.time.now.wall)
            let doubt = turn.doubt.map { DeliveryFailure(reason: $0, mayRetry: false) }
            handle(.turnSeen(application, rota, turn, failure: doubt))
        } catch {
            let failure = DeliveryFailure(reason: error.message, mayRetry: error.code == .unavailable)
            handle(.turnSeen(application, rota, nil, failure: failure))
        }
    }

    private func readAcknowledgements(of page: SentPage) async {
        switch await acknowledgements(of: page.deduplicationKey, on: page.channel) {
        case .success(let found): handle(.acknowledgementsSeen(page, found, failure: nil))
        case .failure(let error): handle(.acknowledgementsSeen(page, [], failure: error.deliveryFailure))
        }
    }

    nonisolated func acknowledgements(
        of page: String,
        on channel: Channel
    ) async -> Result<[Acknowledgement], PortError> {
        do throws(PortError) {
            return .success(
                try await ports.notifiers.acknowledgementReader(for: channel)?.acknowledgements(of: page) ?? []
            )
        } catch {
            return .failure(error)
        }
    }

    /// An unfenced call is made only within the effect window (rule S3).
    func perform(_ request: StepRequest, _ part: NamedInPlan) async -> Execution.TryResult {
        let runbook: [Step] = machine?.cluster.executions[request.key.execution]?.state.header.runbook ?? []
        let work = StepWork(
            ports: ports,
            part: part,
            isStandalone: settings.isStandalone,
            budget: runbook.first { $0.id == request.key.step }?.longest,
            isCurrent: { await self.isCurrent($0) }
        )
        guard let entry = request.action.uses.kind?.entry, entry.actsOutside, !entry.isFenced else {
            return await work.perform(request)
        }
        switch await whileLeading({ .success(await work.perform(request)) }) {
        case .success(let result): return result
        case .failure(let error): return error.tryResult
        }
    }

    func deliver(_ pending: PendingNotification, asLeader: Bool = true) async -> DeliveryFailure? {
        var message = pending
        if pending.notification.severity == .page, let machine {
            message.notification = await Self.briefed(pending, by: machine)
        }
        message.notification.link = link(in: pending)
        let result = asLeader ? await whileLeading { [message] in await self.send(message) } : await send(message)
        if result.deliveryFailure != nil { tally.failedMessages[pending.channel.id, default: 0] += 1 }
        return result.deliveryFailure
    }

    /// Computed on a copy, off the actor: a page may cover hundreds of applications.
    private static func briefed(_ pending: PendingNotification, by machine: ControllerMachine) async -> Notification {
        machine.briefed(pending)
    }

    private nonisolated func send(_ pending: PendingNotification) async -> Result<Void, PortError> {
        do throws(PortError) {
            return .success(try await ports.notifiers.notifier(for: pending.channel).deliver(pending.notification))
        } catch {
            return .failure(error)
        }
    }

    // MARK: Votes

    private func carryOut(_ request: LeaseGrantor.Effect, for application: ApplicationID) async {
        guard let process else { return }
        switch request {
        case .cast(let vote): handle(.leaseStoreAnswered(application, .voteEnded(vote, await cast(vote))))
        case .withdraw(let epoch):
            let result = await withdraw(process, application, epoch)
            handle(.leaseStoreAnswered(application, .withdrawalEnded(result)))
        case .raiseTerms(let terms):
            let stored = await raise(to: terms)
            handle(.leaseStoreAnswered(application, .raiseEnded(stored)))
        case .wake: break
        }
    }

    /// The state machine re-emits this effect until the snapshot reflects it.
    private func recordOldGrantsEnded(before version: ControllerSetVersion) async {
        guard let process else { return }
        do throws(PortError) {
            try await ports.store.recordOldGrantsEnded(by: process, before: version)
        } catch {
            logger.warning("the end of the old grants was not stored", metadata: ["reason": "\(error)"])
        }
    }

    private func cast(_ vote: Vote) async -> LeaseGrantor.StoreResult {
        do throws(PortError) {
            try await ports.store.cast(vote)
            return .stored
        } catch {
            logger.warning("vote not stored", metadata: ["reason": "\(error)"])
            return error.isCertainlyNotDone ? .refused : .unknown
        }
    }

    private func withdraw(
        _ process: ControllerProcess,
        _ application: ApplicationID,
        _ epoch: Epoch
    ) async -> LeaseGrantor.WithdrawalResult {
        do throws(PortError) {
            return .stored(try await ports.store.withdraw(process, application: application, epoch: epoch))
        } catch {
            logger.warning("vote not withdrawn", metadata: ["reason": "\(error)"])
            return error.isCertainlyNotDone ? .refused : .unknown
        }
    }

    private func raise(to terms: LeaseTerms) async -> LeaseTerms? {
        do throws(PortError) {
            try await ports.store.raiseLeaseTerms(to: terms)
            return terms
        } catch {
            logger.warning("lease terms not stored", metadata: ["reason": "\(error)"])
            return nil
        }
    }
}

extension PortError {
    fileprivate var deliveryFailure: DeliveryFailure {
        DeliveryFailure(
            reason: message,
            mayRetry: code != .rejected,
            mayHaveArrived: code == .outcomeUnknown,
            retryAfter: retryAfter
        )
    }

    fileprivate var isCertainlyNotDone: Bool {
        switch code {
        case .conditionFailed, .rejected: true
        case .unavailable, .outcomeUnknown, .damaged: false
        }
    }
}

extension Result<Void, PortError> {
    /// The reason why the notification failed, if it did.
    fileprivate var deliveryFailure: DeliveryFailure? {
        switch self {
        case .success: nil
        case .failure(let error): error.deliveryFailure
        }
    }
}
