import Domain
import SwiftProtobuf

extension WireHookKey: WireReadable {
    init(_ key: HookKey) {
        self.init()
        execution = key.execution.rawValue
        step = key.step.rawValue
        attempt = UInt32(clamping: key.attempt)
    }

    func read() throws(FieldFault) -> HookKey {
        HookKey(
            execution: try Field.name(execution, "execution"),
            step: try Field.name(step, "step"),
            attempt: Int(attempt)
        )
    }
}

extension WireHookOrder: WireReadable {
    init(_ request: HookRequest) {
        self.init()
        key = WireHookKey(request.key)
        purpose = Purpose(request.purpose)
        term = request.term.rawValue
        application = request.application.rawValue
        epoch = request.epoch.rawValue
        hook = request.hook.rawValue
        parameters = request.parameters
        (secrets, lacksSecrets) = (request.secrets, request.lacksSecrets)
        timeout = Google_Protobuf_Duration(request.timeout)
        if let name = request.ledger { ledger = name.rawValue }
    }

    func read() throws(FieldFault) -> HookRequest {
        var request = HookRequest(
            key: try Field.message(hasKey ? key : nil, "key"),
            purpose: try purpose.read(),
            term: try Field.counter(term, "term"),
            application: try Field.name(application, "application"),
            epoch: try Field.counter(epoch, "epoch"),
            hook: try Field.name(hook, "hook"),
            parameters: try Field.table(parameters, "parameters", atMost: ProtocolLimits.maxHookParameters),
            timeout: try Field.positiveDuration(hasTimeout ? timeout : nil, "timeout"),
            ledger: hasLedger ? try Field.name(ledger, "ledger") : nil
        )
        (request.secrets, request.lacksSecrets) = (secrets.filter { !$0.isEmpty }, lacksSecrets)
        return request
    }
}

extension WireHookOrder.Purpose {
    fileprivate init(_ purpose: HookRequest.Purpose) {
        switch purpose {
        case .run: self = .run
        case .inspect: self = .inspect
        }
    }

    fileprivate func read() throws(FieldFault) -> HookRequest.Purpose {
        switch self {
        case .run: .run
        case .inspect: .inspect
        case .unspecified, .UNRECOGNIZED: throw FieldFault("purpose", "is missing, or not known to this version")
        }
    }
}

extension WireHookStop: WireReadable {
    init(_ key: HookKey) {
        self.init()
        self.key = WireHookKey(key)
    }

    func read() throws(FieldFault) -> HookKey {
        try Field.message(hasKey ? key : nil, "key")
    }
}

extension WireHookOutput: WireReadable {
    init(_ output: HookOutput) {
        self.init()
        key = WireHookKey(output.key)
        text = output.text
    }

    func read() throws(FieldFault) -> HookOutput {
        HookOutput(key: try Field.message(hasKey ? key : nil, "key"), text: text)
    }
}

extension WireHookStatus: WireReadable {
    init(_ status: HookStatus) {
        self.init()
        key = WireHookKey(status.key)
        state = OneOf_State(status.state)
        printed = status.printed
    }

    func read() throws(FieldFault) -> HookStatus {
        HookStatus(
            key: try Field.message(hasKey ? key : nil, "key"),
            state: try readState(),
            printed: PrintedEnd(printed.flatMap { $0.split(separator: "\n").map(String.init) }).lines
        )
    }

    private func readState() throws(FieldFault) -> HookStatus.State {
        switch state {
        case .notStarted: .notStarted
        case .running: .running
        case .succeeded(let success): .succeeded(outputs: try Field.message(success, "succeeded"))
        case .failed(let failure):
            .failed(
                exitCode: Int(failure.exitCode),
                summary: try Field.text(failure.summary, "failed.summary")
            )
        case .timedOut: .timedOut
        case .refused(let refusal): .refused(try Field.message(refusal, "refused"))
        case .interrupted: .interrupted
        case nil: throw FieldFault("state", "is missing, or not known to this version")
        }
    }
}

extension WireHookStatus.Succeeded: WireReadable {
    func read() throws(FieldFault) -> [String: String] {
        try Field.table(outputs, "outputs", atMost: ProtocolLimits.maxOutputs)
    }
}

extension WireHookStatus.OneOf_State {
    fileprivate init(_ state: HookStatus.State) {
        switch state {
        case .notStarted: self = .notStarted(WireHookStatus.NotStarted())
        case .running: self = .running(WireHookStatus.Running())
        case .succeeded(let outputs): self = .succeeded(.with { $0.outputs = outputs })
        case .failed(let exitCode, let summary):
            self = .failed(
                .with {
                    $0.exitCode = Int32(clamping: exitCode)
                    $0.summary = summary.oneLine()
                }
            )
        case .timedOut: self = .timedOut(WireHookStatus.TimedOut())
        case .refused(let refusal): self = .refused(WireRefusal(refusal))
        case .interrupted: self = .interrupted(WireHookStatus.Interrupted())
        }
    }
}
