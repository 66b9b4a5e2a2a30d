import Decision
import Domain
import Ports
import Runbook

extension PlanOffer {
    /// Parses an operator's plan, and validates it against the cluster state and this controller's access to the DNS
    /// records and channels. A plan with errors is not used, and only its errors are reported.
    ///
    /// `rota` gives the reason why this controller cannot determine who is on call.
    init(
        _ reading: PlanReading,
        replacing present: Plan? = nil,
        facts: LintFacts,
        dns: any DNSProviderFactory,
        notifiers: any NotifierFactory,
        rota: String?,
        source: String,
        reason: String,
        dryRun: Bool
    ) {
        var judged =
            reading.plan.map { Lint.findings(in: $0, facts: facts) + dns.findings(in: $0) + notifiers.findings(in: $0) }
            ?? []
        if let rota {
            let path = PlanPath.root["communications"]["on_call"]
            judged.append(
                Finding(.warning, .rotaUnusable, at: path, "it is not known who is on call now: \(rota)")
            )
        }
        let findings = (reading.findings + reading.locate(judged)).sorted()
        let errors = findings.filter { $0.finding.severity == .error }
        self.init(
            plan: errors.isEmpty ? reading.plan : nil,
            findings: (errors.isEmpty ? findings : errors).map(\.description),
            source: source,
            reason: reason,
            dryRun: dryRun
        )
        blockers = findings.count { FindingCode.blocking.contains($0.finding.code) }
        guard errors.isEmpty, let present else { return }
        let known = Set(Lint.findings(in: present, facts: facts).filter { $0.severity == .note }.map(\.message))
        knownNotes = findings.filter { known.contains($0.finding.message) }.map(\.description)
    }
}

extension FindingCode {
    fileprivate static let dnsUnusable: FindingCode = "dns-unusable"
    fileprivate static let channelUnusable: FindingCode = "channel-unusable"
    fileprivate static let rotaUnusable: FindingCode = "rota-unusable"
    /// Findings caused by the environment rather than by the plan.
    fileprivate static let blocking: [FindingCode] = [.failingHook, .dnsUnusable, .channelUnusable]
}

extension RotaReader {
    /// Why this controller could not determine who is on call. Remote calendars are not fetched, so that they cannot
    /// delay an urgent plan change.
    func obstacle(in plan: Plan, at time: Timestamp) async -> String? {
        guard let rota = plan.communications.onCall, rota.calendar?.hasPrefix("/") != false else { return nil }
        do throws(PortError) {
            let turn = try await turn(by: rota, among: plan.communications.contacts, at: time)
            // A calendar may have gaps on purpose.
            guard turn.contacts.isEmpty, rota.calendar == nil else { return turn.doubt }
            return "the first turn begins\(turn.until.map { " at \($0)" } ?? " later"), and no one is on call before"
        } catch {
            return error.message
        }
    }
}

extension DNSProviderFactory {
    /// This is not an error: in an emergency, a key that one controller lacks must not prevent a plan change.
    fileprivate func findings(in plan: Plan) -> [Finding] {
        plan.dns.compactMap { group in
            do throws(PortError) {
                _ = try provider(for: group)
                return nil
            } catch {
                let message = "this controller cannot change these records: \(error.message)"
                return Finding(.warning, .dnsUnusable, at: PlanPath.root["dns"][group.id], message)
            }
        }
    }
}

extension NotifierFactory {
    /// Why this controller could not use the channel: its settings, or a file that they name.
    func obstacle(to channel: Channel) -> String? {
        do throws(PortError) {
            _ = try notifier(for: channel)
            _ = try acknowledgementReader(for: channel)
            return nil
        } catch {
            return error.message
        }
    }

    fileprivate func findings(in plan: Plan) -> [Finding] {
        plan.communications.channels.compactMap { channel in
            obstacle(to: channel).map { reason in
                let path = PlanPath.root["communications"]["channels"][channel.id]
                return Finding(.warning, .channelUnusable, at: path, "this controller cannot use it: \(reason)")
            }
        }
    }
}
