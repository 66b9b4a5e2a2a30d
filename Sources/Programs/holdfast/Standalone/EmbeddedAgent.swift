import Agent
import AgentCommands
import AgentState
import ArgumentParser
import Domain
import Hooks
import Logging
import Ports
import Host

/// The agent of one region in a standalone run. It has no fences, and listens on no port.
actor EmbeddedAgent {
    let link: InProcessLink
    private let agent: Agent
    private let capabilities: AgentCapabilities
    private var hello: AgentHello {
        didSet { if hello != oldValue { link.send(.hello(hello), to: nil) } }
    }
    /// Whether it has reported which built-in steps would fail.
    private(set) var hasProbedSteps: Bool = false
    private(set) var hasProbedDatabases: Bool = false

    /// Introduces the agent to the controller. It runs no check or hook before ``run()``.
    init(_ capabilities: AgentCapabilities, in directory: String, link: InProcessLink, logger: Logger)
        async throws(PortError)
    {
        let memory = LeaseStateFiles(AgentDirectories(state: directory, runtime: directory))
        let saved: SavedLeaseState = try await memory.recall()
        let hooks = try await LocalHookRunner(
            definitions: capabilities.hooks,
            ledger: "\(directory)/hooks",
            log: logger
        )
        let ports = AgentPorts(
            time: SystemTime(),
            link: link,
            checks: AbandonedChecks(runner: capabilities.checks),
            fences: [],
            hooks: hooks,
            memory: memory,
            status: NoStatus(),
            supervisor: NoServiceManager()
        )
        var hello = AgentHello(
            process: saved.process,
            version: ProgramVersion.text,
            hooks: hooks.hooks,
            fences: [],
            ledger: hooks.ledger
        )
        hello.hookDefects = capabilities.defectsOfCommands
        link.send(.hello(hello), to: nil)
        (self.link, self.capabilities, self.hello) = (link, capabilities, hello)
        agent = Agent(
            id: link.agent,
            region: link.region,
            savedState: saved,
            ports: ports,
            staggersChecks: false,
            logger: logger
        )
    }

    /// Runs until it is cancelled, and then stops its hooks.
    func run() async throws {
        async let _: Void? = untilCancelled { await self.probe() }
        try await agent.run()
    }

    private func probe() async {
        async let warnings: [HookName: String] = capabilities.findBuiltinActionWarnings()
        let defects: [HookName: String] = await capabilities.findBuiltinActionDefects()
        hello.hookDefects.merge(defects) { $1 }
        hello.hookWarnings = await warnings
        hasProbedSteps = true
        // A move has succeeded only when its target accepts writes.
        repeat {
            async let databases: [DatabaseDescription] = capabilities.describeDatabases()
            let missing: [Symptom] = await capabilities.checks.missingDatabases()
            hello.databases = await databases
            hello.symptoms = Array(missing.prefix(Symptom.maxCount))
            hasProbedDatabases = true
        } while (try? await Task.sleep(for: .seconds(2))) != nil
    }
}

/// A check of a site that is gone must not delay the end of the run.
private struct AbandonedChecks: CheckRunner {
    let runner: any CheckRunner

    func run(_ check: AssignedCheck) async -> Observation {
        await untilCancelled { await runner.run(check) }
            ?? Observation(outcome: .notRun, summary: "interrupted", took: .zero)
    }
}

/// Returns `nil` as soon as the caller is cancelled, even if the work ignores that.
private func untilCancelled<Value: Sendable>(_ work: @escaping @Sendable () async -> Value) async -> Value? {
    let results: WorkQueue<Value> = WorkQueue()
    let task: Task<Void, Never> = Task { results.add(await work()) }
    defer { task.cancel() }
    for await result in results.items { return result }
    return nil
}

private struct NoStatus: StatusPublisher {
    func show(_ status: AgentStatus) {}
}

/// `holdfast agent`: an embedded agent runs each built-in step in a process of this same program.
struct EmbeddedAgentCommand: AsyncParsableCommand {
    static let name: String = "agent"
    static let configuration = CommandConfiguration(
        commandName: "holdfast \(name)",
        abstract: "Runs a built-in step of a standalone plan, as holdfast-agent does.",
        subcommands: StepCommands.all
    )

    static func isMeant(by arguments: [String]) -> Bool {
        StepCommands.all.contains { arguments.starts(with: [name, $0._commandName]) }
    }
}
