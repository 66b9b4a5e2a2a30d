import Domain

extension FindingCode {
    package static let nobodyNotified: FindingCode = "nobody-told"
    package static let pagerFailsToo: FindingCode = "pager-fails-too"
    package static let unknownContact: FindingCode = "unknown-contact"
    package static let unreachableContact: FindingCode = "unreachable-contact"
    package static let badRota: FindingCode = "bad-rota"
    package static let badAnnouncement: FindingCode = "bad-announcement"
    package static let silentChannel: FindingCode = "silent-channel"
    package static let contactsAlike: FindingCode = "contacts-alike"
    package static let fileNameAsText: FindingCode = "file-name-as-text"
}

/// Operators must be notified. (A channel without an address is a missing parameter.)
struct CommunicationRule: LintRule {
    func findings(in context: LintContext) -> [Finding] { pages(context) + updates(context.plan.communications) }

    private func updates(_ communications: Communications) -> [Finding] {
        let names = communications.channels.filter { !communications.isForCustomers($0) }.map(\.id.rawValue)
        let path = PlanPath.root["communications"]["updates_to"]
        guard communications.updatesTo == nil || communications.updates != nil else {
            return [
                Finding(
                    .warning,
                    .silentChannel,
                    at: path,
                    "there are no updates; write how often, such as updates: 15m"
                )
            ]
        }
        return (communications.updatesTo ?? []).enumerated().filter { !names.contains($1.rawValue) }.map {
            index,
            name in
            .unknown(.unknownContact, "channel for staff", name.rawValue, among: names, at: path[index])
        }
    }

    private func pages(_ context: LintContext) -> [Finding] {
        let channels = context.plan.communications.staffChannels
        let pagers = channels.filter { $0.uses.kind != .log }
        guard pagers.isEmpty else { return sharedFailureDomain(of: pagers, context) }
        if context.isOnlyRunbooks, context.plan.checks.isEmpty, context.plan.drills.isEmpty { return [] }
        // Someone is on call.
        guard context.plan.communications.onCall == nil else { return [] }
        let message = """
            \(channels.isEmpty ? "there is no channel for pages" : "a log alerts no one"), so operators are not notified of failovers and holds; \
            add a channel such as pagerduty, slack, email or webhook under communications.channels
            """
        return [Finding(.warning, .nobodyNotified, at: PlanPath.root["communications"], message)]
    }

    /// The channel that reports a region's failure must not fail with it.
    private func sharedFailureDomain(of pagers: [Channel], _ context: LintContext) -> [Finding] {
        let hosts = pagers.map { channel in
            channel.with.text("url").flatMap { WebAddress($0)?.host }
                ?? channel.with.text("server").flatMap { HostAndPort($0)?.host }
        }
        let region = context.servingRegions.first { region in
            hosts.allSatisfy { $0.map { context.plan.leads($0, to: region) } ?? false }
        }
        guard let region else { return [] }
        let names = pagers.map(\.id.rawValue).joined(separator: ", ")
        let message = """
            if \(region.id) fails while the application is active there, the channels there (\(names)) fail too, and no one is notified; add a \
            channel outside the application's regions
            """
        return [Finding(.warning, .pagerFailsToo, at: PlanPath.root["communications"]["channels"], message)]
    }
}

extension Plan {
    /// Whether a host is in the region, or is a name that points there while the application is active in it.
    fileprivate func leads(_ host: String, to region: PlannedRegion) -> Bool {
        let endpoints = region.endpoints.values.compactMap { WebAddress($0)?.host ?? HostAndPort($0)?.host }
        let records = dns.flatMap(\.records)
        let values = records.flatMap { $0.places(in: region.id) }
        return (endpoints + values + records.map(\.name)).contains { $0.isSameHost(as: host) }
    }
}

extension String {
    fileprivate func isSameHost(as other: String) -> Bool {
        if let address = InternetAddress(self) { return address == InternetAddress(other) }
        return DNSName(self).map { $0 == DNSName(other) } ?? false
    }
}

/// Everyone to be paged must be reachable, and customer announcements need a channel.
struct AlertingRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        let plan = context.plan.communications
        return plan.contacts.flatMap { channel(of: $0, plan) } + escalation(plan) + rota(plan) + announcements(plan)
    }

    private static let path = PlanPath.root["communications"]

    private func channel(of contact: Contact, _ plan: Communications) -> [Finding] {
        let path = Self.path["contacts"][contact.id]
        if let channel = contact.channel, !plan.channels.contains(where: { $0.id == channel }) {
            let names = plan.channels.map(\.id.rawValue)
            return [.unknown(.unknownChannel, "channel", channel.rawValue, among: names, at: path["channel"])]
        }
        let isCalled = plan.onCall != nil || plan.escalation.contains { $0.to.contains(contact.id.rawValue) }
        if let channel = contact.channel, !isCalled {
            let message =
                "\(channel) is \(contact.id)'s own and gets no pages; name \(contact.id) under on_call or escalation, or remove this line"
            return [Finding(.warning, .silentChannel, at: path["channel"], message)]
        }
        guard plan.channels.contains(where: { $0.id.rawValue == contact.id.rawValue }), contact.channel == nil else {
            return []
        }
        let message = "a channel has the name \(contact.id) too; rename one, or write channel: \(contact.id) here"
        return [Finding(.error, .duplicateID, at: path, message)]
    }

    private func escalation(_ plan: Communications) -> [Finding] {
        plan.escalation.enumerated().flatMap { index, step in
            step.to.compactMap { name in finding(of: name, plan, at: Self.path["escalation"][index]["to"]) }
        }
    }

    /// Why pages do not reach someone.
    private func finding(of name: String, _ plan: Communications, at path: PlanPath) -> Finding? {
        if let channel = plan.channel(to: name) {
            guard plan.isForCustomers(channel) else { return nil }
            return Finding(
                .error,
                .unreachableContact,
                at: path,
                "customers read \(name); name a contact or another channel"
            )
        }
        guard let contact = plan.contacts.first(where: { $0.id.rawValue == name }) else {
            let names = plan.contacts.map(\.id.rawValue) + plan.staffChannels.map(\.id.rawValue)
            return .unknown(.unknownContact, "contact", name, among: names, at: path)
        }
        let remedy =
            contact.email == nil
            ? "add email or channel to the contact" : "the plan has no channel that uses email: add one under channels"
        return Finding(.error, .unreachableContact, at: path, "\(name) cannot be paged; \(remedy)")
    }

    private func rota(_ plan: Communications) -> [Finding] {
        guard let rota = plan.onCall else { return [] }
        let path = Self.path["on_call"]
        guard rota.turns.isEmpty != (rota.calendar == nil) else {
            return [Finding(.error, .badRota, at: path, "write one of turns or calendar")]
        }
        if let calendar = rota.calendar {
            guard !calendar.hasPrefix("/"), WebAddress(calendar) == nil else { return alike(plan.contacts) }
            let message = "write an absolute path, or a URL that begins with https://"
            return [Finding(.error, .badRota, at: path["calendar"], message)]
        }
        let unreachable = rota.turns.compactMap { finding(of: $0.rawValue, plan, at: path["turns"]) }
        guard rota.from?.wholeMatch(of: /\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d)?)?/) == nil else { return unreachable }
        let message = "write when the first turn began, such as from: 2026-12-21T09:00"
        return unreachable + [Finding(.error, .badRota, at: path["from"], message)]
    }

    /// Contacts whom a calendar's events cannot tell apart.
    private func alike(_ contacts: [Contact]) -> [Finding] {
        contacts.enumerated().flatMap { index, contact in
            contacts[..<index].compactMap { other -> Finding? in
                let names = contact.nameWords.sorted()
                let isSameAddress = contact.email != nil && contact.email?.lowercased() == other.email?.lowercased()
                guard isSameAddress || !names.isEmpty && names == other.nameWords.sorted() else { return nil }
                let what = isSameAddress ? "e-mail address" : "name"
                let message =
                    "\(contact.id) has the same \(what) as \(other.id), so a calendar that writes it means both, and both are paged; correct one of them"
                return Finding(.warning, .contactsAlike, at: Self.path["contacts"][contact.id], message)
            }
        }
    }

    private func announcements(_ plan: Communications) -> [Finding] {
        plan.announcements.flatMap { announcement -> [Finding] in
            let path = Self.path["announcements"][announcement.channel]
            guard plan.channels.contains(where: { $0.id == announcement.channel }) else {
                let names = plan.channels.map(\.id.rawValue)
                return [.unknown(.unknownChannel, "channel", announcement.channel.rawValue, among: names, at: path)]
            }
            if announcement.publishAfter != nil, !announcement.needsApproval {
                let message = "customers would read it at once; add approval: true, or write after: for a delay"
                return [Finding(.error, .badAnnouncement, at: path["publish_after"], message)]
            }
            return [("text", announcement.text), ("over", announcement.over)].compactMap { key, text in
                let rest = text.replacing("{{application}}", with: "").replacing("{{downtime}}", with: "")
                guard let wrong = rest.firstMatch(of: /{{[^}\n]*}*/)?.output else { return nil }
                let message = "\(wrong) has no value here; customers' texts know {{application}} and {{downtime}}"
                return Finding(.error, .badTemplate, at: path[key], message)
            }
        }
    }
}

/// A message must be text, not the name of the file that contains it.
struct FileNameRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        let announcements = context.plan.communications.announcements.flatMap { announcement in
            let path = PlanPath.root["communications"]["announcements"][announcement.channel]
            return [(announcement.text, path["text"]), (announcement.over, path["over"])]
        }
        let messages = context.runbooks.flatMap(\.uses).compactMap { use in
            use.parameters.text("text").map { ($0, use.path["with"]["text"]) }
        }
        return (announcements + messages).filter { Self.isFileName($0.0) }.map { text, path in
            let message = "recipients would read \"\(text)\"; for what is in that file write {file: \(text)}"
            return Finding(.warning, .fileNameAsText, at: path, message)
        }
    }

    private static func isFileName(_ text: String) -> Bool {
        text.wholeMatch(of: /[A-Za-z0-9_.\/-]+\.(txt|text|md|html)/) != nil
    }
}
