import Domain
import Glibc
import Host
import Logging
import Ports
import Synchronization

/// Runs the hooks of agent.yaml, each request once, with a ledger on disk (rule S4; handbook, 4.3).
///
/// It does not check whether the request's term and epoch are still valid.
package actor LocalHookRunner: HookRunner {
    /// A run of this process that has not ended.
    private struct ActiveRun {
        var command: HookProcess?
        var scanner: HookOutputScanner?
        var isStopped = false
        /// Repeated requests that wait for its end.
        var waiting: [CheckedContinuation<HookStatus.State, Never>] = []
    }

    package nonisolated var hooks: [HookName] { definitions.withLock { $0.keys.sorted() } }
    package nonisolated var ledger: HookLedgerID { book.id }

    private let definitions: Mutex<[HookName: HookDefinition]>
    private let book: HookLedger
    private let clock = SystemTime()
    private let log: Logger
    private var active: [HookKey: ActiveRun] = [:]
    private var entries: [HookKey: HookLedgerEntry]

    /// Reads the ledger of earlier processes.
    ///
    /// - Throws: ``PortError/Code/unavailable`` when the ledger's directory cannot be made.
    package init(
        definitions: [HookName: HookDefinition],
        ledger directory: String,
        log: Logger
    ) async throws(PortError) {
        let (ledger, entries) = try await DedicatedThread.run { () throws(PortError) in
            let ledger = try HookLedger(directory: directory)
            return (ledger, ledger.entries())
        }
        book = ledger
        self.entries = Dictionary(uniqueKeysWithValues: entries.map { ($0.key, $0) })
        self.definitions = Mutex(definitions)
        self.log = log
    }

    /// Uses these definitions from now on. Runs that have begun keep their old ones.
    package nonisolated func adopt(_ newer: [HookName: HookDefinition]) { definitions.withLock { $0 = newer } }

    package func carryOut(_ request: HookRequest, output: @escaping @Sendable (HookOutput) -> Void) async -> HookStatus
    {
        let state = await state(after: request, output: output)
        let printed = active[request.key]?.scanner?.printed ?? entries[request.key]?.printed
        return HookStatus(key: request.key, state: state, printed: printed ?? [])
    }

    package func stop(_ key: HookKey) async {
        guard active[key] == nil else {
            active[key]?.isStopped = true
            active[key]?.command?.stop()
            return
        }
        // An earlier process of this agent began it, and died.
        guard let orphan = entries[key], orphan.end == nil, let process = orphan.process, process.isAlive else {
            return
        }
        let grace = definitions.withLock { $0.values.map(\.grace).max() } ?? .zero
        await DedicatedThread.run { process.end(after: grace) }
    }

    private func state(
        after request: HookRequest,
        output: @escaping @Sendable (HookOutput) -> Void
    ) async -> HookStatus.State {
        let isForgotten = entries[request.key] == nil && !request.isRemembered(in: book.id)
        // A controller that asks whether a request has run asks every agent that may have received it, including those
        // without the hook.
        if request.purpose == .inspect, active[request.key] == nil, entries[request.key] == nil, !isForgotten {
            return .notStarted
        }
        // agent.yaml may no longer define what it has run.
        if active[request.key] != nil {
            return request.purpose == .inspect ? .running : await stateAtEnd(of: request.key)
        }
        if let end = entries[request.key]?.end { return end.state }
        guard let definition = definitions.withLock({ $0[request.hook] }) else {
            return .refused(Refusal(.unavailable, "agent.yaml on this host defines no hook \(request.hook)"))
        }
        let variables: [String: String]
        switch HookEnvironment.variables(for: request) {
        case .success(let result): variables = result
        case .failure(let refusal): return .refused(refusal)
        }
        let secrets = SecretMask(request.secrets)
        if case .remote(let destination) = definition.location, destination.reveals(secrets, in: variables) {
            let reason: String = "would show a secret input in the process list; use an input that is not secret"
            return .refused(Refusal(.malformed, "hooks.\(request.hook).ssh \(reason)"))
        }
        let timeout = min(request.timeout, definition.maxRun)
        if let entry = entries[request.key] {
            return await state(of: entry, definition, variables, for: request, timeout: timeout)
        }
        guard HookLedger.canHold(request.key) else {
            return .refused(
                Refusal(.malformed, "the request's execution and step cannot be used as the name of a file")
            )
        }
        if isForgotten {
            let entry = HookLedgerEntry(key: request.key, startedAt: Timestamp(milliseconds: 0))
            return await state(of: entry, definition, variables, for: request, timeout: timeout)
        }
        let limits = CommandLimits(
            timeout: timeout,
            grace: definition.grace,
            starting: CommandLimits.slowStartTimeout
        )
        let command = HookProcess(definition.command, of: definition, with: variables, limits: limits)
        return await run(command, hiding: secrets, request.key, output: output)
    }

    private func stateAtEnd(of key: HookKey) async -> HookStatus.State {
        await withCheckedContinuation { active[key]?.waiting.append($0) }
    }

    /// What has become of a run that an earlier process of this agent began.
    private func state(
        of entry: HookLedgerEntry,
        _ definition: HookDefinition,
        _ variables: [String: String],
        for request: HookRequest,
        timeout: Duration
    ) async -> HookStatus.State {
        if entry.process?.isAlive == true { return .running }
        guard let inspect = definition.inspect, !request.lacksSecrets else { return .interrupted }
        let scanner = HookOutputScanner(hiding: SecretMask(request.secrets)) { _ in }
        let limits = CommandLimits(timeout: timeout, starting: CommandLimits.slowStartTimeout)
        let command = HookProcess(inspect, of: definition, with: variables, limits: limits)
        guard let end = await command.run(output: { scanner.scan($0) }) else { return .interrupted }
        scanner.finish()
        switch end {
        case .exited(0):
            var ended = entry
            ended.end = .succeeded(outputs: scanner.outputs)
            await remember(ended)
            return .succeeded(outputs: scanner.outputs)
        case .exited(1):
            return .notStarted
        case .exited, .signalled, .timedOut, .stopped, .notStarted, .leftBehind:
            return .interrupted
        }
    }

    private func run(
        _ command: HookProcess,
        hiding secrets: SecretMask,
        _ key: HookKey,
        output: @escaping @Sendable (HookOutput) -> Void
    ) async -> HookStatus.State {
        active[key] = ActiveRun()
        let state = await stateAfterRunning(command, hiding: secrets, key, output: output)
        for waiter in active.removeValue(forKey: key)?.waiting ?? [] { waiter.resume(returning: state) }
        return state
    }

    private func stateAfterRunning(
        _ command: HookProcess,
        hiding secrets: SecretMask,
        _ key: HookKey,
        output: @escaping @Sendable (HookOutput) -> Void
    ) async -> HookStatus.State {
        let entry = HookLedgerEntry(key: key, startedAt: clock.wall)
        if let error = await store(entry) {
            return .refused(Refusal(.unavailable, "no hook runs without its ledger: \(error.message)"))
        }
        entries[key] = entry
        active[key]?.command = command
        if active[key]?.isStopped == true { command.stop() }
        let scanner = HookOutputScanner(hiding: secrets) { output(HookOutput(key: key, text: $0)) }
        active[key]?.scanner = scanner
        let end = await withTaskCancellationHandler {
            await command.run(admit: { [book] in book.note(pid: $0, in: entry) }, output: { scanner.scan($0) })
        } onCancel: {
            command.stop()
        }
        scanner.finish()
        let wasRequested = active[key]?.isStopped == true
        guard let end, let ledgerEnd = ledgerEnd(end, scanner, wasRequested: wasRequested)
        else { return .interrupted }
        var ended = entry
        ended.end = ledgerEnd
        ended.printed = scanner.printed
        await remember(ended)
        return ledgerEnd.state
    }

    /// The final result; `nil` if it is unknown whether the hook took effect.
    private func ledgerEnd(_ end: CommandEnd, _ scanner: HookOutputScanner, wasRequested: Bool) -> HookLedgerEntry.End?
    {
        let reason = end == .exited(0) ? "" : scanner.reason
        let summary = end.summary(with: reason)
        switch end {
        case .exited(0): return .succeeded(outputs: scanner.outputs)
        case .exited(let code):
            // The code is shown beside it, and is not repeated here.
            return .failed(exitCode: Int(code), summary: reason.isEmpty ? "it printed nothing" : reason)
        case .signalled(let signal): return .failed(exitCode: Self.signalBase + Int(signal), summary: summary)
        case .timedOut: return .timedOut
        // Without a request to stop the hook, the agent itself is stopping; its successor will be asked.
        case .stopped: return wasRequested ? .failed(exitCode: Self.signalBase + Int(SIGTERM), summary: summary) : nil
        case .notStarted: return .failed(exitCode: Self.commandNotFound, summary: summary)
        case .leftBehind: return nil
        }
    }

    /// Stores a final result. If the disk refuses, this process remembers it all the same.
    private func remember(_ entry: HookLedgerEntry) async {
        entries[entry.key] = entry
        if let error = await store(entry) {
            log.error("The result of a hook could not be stored", metadata: ["reason": "\(error.message)"])
        }
        await prune()
    }

    private func store(_ entry: HookLedgerEntry) async -> PortError? {
        await DedicatedThread.run { [book] in
            do throws(PortError) {
                try book.store(entry)
                return nil
            } catch {
                return error
            }
        }
    }

    /// Forgets the oldest requests when there are too many. Those without a result stay.
    private func prune() async {
        guard entries.count > Self.maxEntries else { return }
        let ended = entries.values.filter { $0.end != nil && active[$0.key] == nil }
        let oldest = ended.sorted { $0.startedAt < $1.startedAt }.prefix(Self.prunedAtOnce).map(\.key)
        for key in oldest { entries[key] = nil }
        await DedicatedThread.run { [book] in
            for key in oldest { book.remove(key) }
        }
    }

    // As shells do (POSIX.1-2017, 2.8.2).
    private static let signalBase = 128
    private static let commandNotFound = 127
    private static let maxEntries = 1000
    private static let prunedAtOnce = 100
}
