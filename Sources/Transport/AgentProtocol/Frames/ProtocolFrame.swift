import Domain

/// One parsed line of the agent protocol.
package enum ProtocolFrame: Hashable, Sendable {
    case agent(AgentMessage)
    /// Sent by controllers; a refusal may also come from an agent or an operator.
    case controller(ControllerMessage)
    case chunk(Chunk)
    /// An agent's request to renew its certificate, or the response; PEM.
    case renewal(String)

    /// A shorter frame in place of one whose line is too long; `nil` if nothing can be left out.
    var shortened: ProtocolFrame? {
        switch self {
        case .agent(.report(let report)): .agent(.report(report.shortened))
        case .agent(.hookOutput(let output)): .agent(.hookOutput(output.shortened))
        case .agent(.hookStatus(let status)): status.shortened.map { .agent(.hookStatus($0)) }
        case .agent(.hello(let hello)): .agent(.hello(hello.shortened))
        case .agent(.bye), .controller, .chunk, .renewal: nil
        }
    }
}

extension AgentHello {
    /// With less evidence; then without the ports and warnings of its fences, which only help with advice; then with fewer symptoms.
    fileprivate var shortened: AgentHello {
        var hello = self
        hello.symptoms = symptoms.map {
            let lines: [String] = Array($0.evidence.prefix(max($0.evidence.count / 2, 1)))
            return Symptom($0.subject, $0.impact, summary: $0.summary, evidence: lines)
        }
        guard hello == self else { return hello }
        for index in hello.fences.indices {
            (hello.fences[index].ports, hello.fences[index].addresses, hello.fences[index].hasStandbys) = (
                nil, nil, nil
            )
            hello.fences[index].warning = nil
        }
        if hello == self { hello.symptoms = Array(symptoms.prefix(symptoms.count / 2)) }
        return hello
    }
}

extension AgentReport {
    /// Without figures, and with short summaries. Everything that decisions need is still there.
    fileprivate var shortened: AgentReport {
        var report = self
        // Recovery points and notes go first: they are large, and no failover depends on them.
        for index in report.checks.indices {
            report.checks[index].latest.recoveryPoints = nil
            report.checks[index].latest.notes = nil
        }
        guard report == self else { return report }
        for index in report.checks.indices {
            report.checks[index].latest.figures = [:]
            report.checks[index].latest.findings = checks[index].latest.findings?.map { finding in
                var short: RecoveryFinding = finding
                (short.evidence, short.remedy) = (finding.evidence.oneLine(atMost: 64), "see the agent's host")
                return short
            }
            report.checks[index].latest.serverFault = checks[index].latest.serverFault
            report.checks[index].latest.summary = report.checks[index].latest.summary.oneLine(atMost: 64)
        }
        return report
    }
}

extension HookOutput {
    fileprivate var shortened: HookOutput {
        HookOutput(key: key, text: text.cut(toBytes: ProtocolLimits.maxOutputSize))
    }
}

extension HookStatus {
    /// Printed output is dropped first. Later steps use the outputs, so these are never cut: the step fails instead and
    /// says why.
    fileprivate var shortened: HookStatus? {
        guard printed.isEmpty else { return HookStatus(key: key, state: state) }
        guard case .succeeded = state else { return nil }
        let summary = "the hook succeeded, but its outputs are too long for one line of the agent protocol"
        return HookStatus(key: key, state: .failed(exitCode: 0, summary: summary))
    }
}
