import Decision
import Domain
import Ports
import Runbook
import Testing

@testable import Controller

@Suite struct PlanOfferTests {
    private func findings(_ severities: [Finding.Severity]) -> [String] {
        let findings = severities.map { Finding($0, "some", at: .root, "this is \($0.rawValue)") }
        var reading = PlanReading(plan: nil, findings: [], places: PlanPlaces(fileName: "plan.yaml"))
        reading.findings = reading.locate(findings)
        return offer(reading).findings
    }

    private func offer(_ reading: PlanReading, replacing present: Plan? = nil, rota: String? = nil) -> PlanOffer {
        PlanOffer(
            reading,
            replacing: present,
            facts: LintFacts(),
            dns: NoKeys(),
            notifiers: NoSecrets(),
            rota: rota,
            source: "",
            reason: "test",
            dryRun: false
        )
    }

    /// Errors have to be fixed first; warnings and notes would only distract.
    @Test func aRefusedPlanReportsOnlyItsErrors() {
        let reported = findings([.note, .error, .warning])
        #expect(reported.count == 1 && reported.first?.contains("this is error") == true, "\(reported)")
        #expect(findings([.note, .warning]).count == 2)
    }

    /// Better found now than during the incident in which they have to point elsewhere.
    @Test func recordsThatTheControllerCannotChangeAreReportedWithThePlan() {
        let record = DNSRecordPlan(
            name: "app.example.com",
            type: .a,
            ttl: .seconds(30),
            values: ["a": ["192.0.2.2"], "b": ["192.0.2.3"]]
        )
        let provider: Parameters = ["server": "192.0.2.1", "zone": "example.com", "key_file": "/dns.key"]
        let plan = Plan(
            application: "app",
            regions: [PlannedRegion(id: "a", role: .active), PlannedRegion(id: "b", role: .standby)],
            dns: [DNSGroup(id: "public", uses: "rfc2136", with: provider, records: [record])]
        )
        let reported = offer(PlanReading(plan: plan, findings: [], places: PlanPlaces(fileName: "plan.yaml"))).findings
        #expect(reported.contains { $0.contains("/dns.key cannot be read") }, "\(reported)")
    }

    @Test func channelsThatTheControllerCannotUseAreReportedWithThePlan() {
        let plan = Plan(
            application: "app",
            regions: [PlannedRegion(id: "a", role: .active), PlannedRegion(id: "b", role: .standby)],
            communications: Communications(channels: [
                Channel(id: "ops", uses: "webhook", with: ["url": "https://pager.example"])
            ])
        )
        let reported = offer(PlanReading(plan: plan, findings: [], places: PlanPlaces(fileName: "plan.yaml"))).findings
        #expect(
            reported.contains { $0.contains("channels.ops") && $0.contains("/pager cannot be read") },
            "\(reported)"
        )
    }

    @Test func onlyNotesThatThePlanInForceHasTooAreKnown() {
        var plan = Plan(
            application: "app",
            regions: [PlannedRegion(id: "a", role: .active), PlannedRegion(id: "b", role: .standby)]
        )
        let (present, places) = (plan, PlanPlaces(fileName: "plan.yaml"))
        let same = offer(PlanReading(plan: plan, findings: [], places: places), replacing: present)
        #expect(
            !same.knownNotes.isEmpty && same.knownNotes == same.findings.filter { $0.contains(": note: ") },
            "\(same.findings)"
        )
        plan.fencing = .none
        let changed = offer(PlanReading(plan: present, findings: [], places: places), replacing: plan)
        #expect(changed.knownNotes.count < same.knownNotes.count, "\(changed.findings)")
    }

    @Test func aCalendarThatTheControllerCannotReadIsReportedWithThePlan() async {
        var plan = Plan(
            application: "app",
            regions: [PlannedRegion(id: "a", role: .active), PlannedRegion(id: "b", role: .standby)]
        )
        plan.communications.onCall = Rota(calendar: "/on-call.ics")
        let obstacle = await NoCalendar().obstacle(in: plan, at: Timestamp(milliseconds: 0))
        let reading = PlanReading(plan: plan, findings: [], places: PlanPlaces(fileName: "plan.yaml"))
        let reported = offer(reading, rota: obstacle).findings
        #expect(
            reported.contains { $0.contains("on_call") && $0.contains("/on-call.ics cannot be read") },
            "\(reported)"
        )
        plan.communications.onCall = Rota(calendar: "https://calendar.example/on-call.ics")
        #expect(await NoCalendar().obstacle(in: plan, at: Timestamp(milliseconds: 0)) == nil, "it is not asked")
    }
}

private struct NoCalendar: RotaReader {
    func turn(by rota: Rota, among contacts: [Contact], at time: Timestamp) async throws(PortError) -> Turn {
        throw PortError(.rejected, "\(rota.calendar ?? "") cannot be read")
    }
}

/// A controller that lacks the secret of every channel.
private struct NoSecrets: NotifierFactory {
    func notifier(for channel: Channel) throws(PortError) -> any Notifier {
        throw PortError(.rejected, "/pager cannot be read")
    }
}

/// A controller without a key for DNS.
private struct NoKeys: DNSProviderFactory {
    func provider(for group: DNSGroup) throws(PortError) -> any DNSProvider {
        throw PortError(.rejected, "/dns.key cannot be read")
    }
}
