/// Identifies one attempt of one step: the same key never runs a command twice.
package struct HookKey: Hashable, Codable, Sendable {
    package var execution: ExecutionID
    package var step: StepID
    /// Counts the attempts of the step and of its compensation together, so that no two of them share a key.
    package var attempt: Int

    package init(execution: ExecutionID, step: StepID, attempt: Int) {
        self.execution = execution
        self.step = step
        self.attempt = attempt
    }
}

/// A request to an agent to run one of its own hooks. It can never make a host run anything else.
package struct HookRequest: Hashable, Sendable {
    package enum Purpose: String, Hashable, Codable, Sendable {
        case run
        /// Only report its outcome: nothing is started except the hook's own `inspect` command.
        case inspect
    }

    package var key: HookKey
    package var purpose: Purpose
    package var term: Term
    package var application: ApplicationID
    package var epoch: Epoch
    package var hook: HookName
    /// Passed to the command as environment variables `HOLDFAST_NAME`.
    package var parameters: [String: String]
    package var timeout: Duration
    /// The ledger of the agent when the attempt began; `nil` if it did not report one.
    package var ledger: HookLedgerID?
    /// The values that the agent must hide in all that it stores or sends.
    package var secrets: [String] = []
    /// Whether the controller has lost the execution's secrets. The hook's `inspect` command must not run without them.
    package var lacksSecrets: Bool = false

    package init(
        key: HookKey,
        purpose: Purpose,
        term: Term,
        application: ApplicationID,
        epoch: Epoch,
        hook: HookName,
        parameters: [String: String],
        timeout: Duration,
        ledger: HookLedgerID? = nil
    ) {
        self.key = key
        self.purpose = purpose
        self.term = term
        self.application = application
        self.epoch = epoch
        self.hook = hook
        self.parameters = parameters
        self.timeout = timeout
        self.ledger = ledger
    }

    /// Whether an agent with this ledger would remember an earlier copy of the request. If the ledger was replaced
    /// since, the hook may have run without the agent knowing, so the agent starts nothing.
    package func isRemembered(in ledger: HookLedgerID) -> Bool {
        self.ledger == nil || self.ledger == ledger
    }
}

/// A piece of what a hook printed, while it runs.
package struct HookOutput: Hashable, Sendable {
    package var key: HookKey
    package var text: String

    package init(key: HookKey, text: String) {
        self.key = key
        self.text = text
    }
}

/// The tail of one hook attempt's output: whole lines, without empty ones. It is kept in the journal.
package struct PrintedEnd: Hashable, Sendable {
    package private(set) var lines: [String] = []
    private var size = 0

    package init(_ lines: [String] = []) { for line in lines { add(line) } }

    /// Adds a line, and drops the first ones when they are too many.
    package mutating func add(_ line: String) {
        guard !line.isEmpty else { return }
        lines.append(line)
        size += line.utf8.count + 1
        while size > Self.maxBytes, lines.count > 1 { size -= lines.removeFirst().utf8.count + 1 }
    }

    /// A screen or two, which usually contains the reason for a failure. Controllers keep it in memory for every
    /// attempt ever made.
    private static let maxBytes = 4096
}

/// The state of a hook request.
package struct HookStatus: Hashable, Sendable {
    package enum State: Hashable, Sendable {
        /// The ledger is intact and has no entry: it was never started here.
        case notStarted
        case running
        case succeeded(outputs: [String: String])
        case failed(exitCode: Int, summary: String)
        case timedOut
        case refused(Refusal)
        /// It was running when the agent died, or may have run before its ledger was lost; whether it took effect is not known.
        case interrupted
    }

    package var key: HookKey
    package var state: State
    /// The last lines that it has printed, as far as the agent knows them.
    package var printed: [String]

    package init(key: HookKey, state: State, printed: [String] = []) {
        self.key = key
        self.state = state
        self.printed = printed
    }
}
