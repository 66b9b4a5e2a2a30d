import Domain
import SwiftProtobuf

extension WireHello: WireReadable {
    init(_ hello: AgentHello) {
        self.init()
        process = hello.process.rawValue
        version = hello.version.oneLine()
        hooks = hello.hooks.map(\.rawValue)
        fences = hello.fences.map(WireFenceDescription.init)
        if let name = hello.ledger { ledger = name.rawValue }
        hookDefects = Dictionary(uniqueKeysWithValues: hello.hookDefects.map { ($0.rawValue, $1.oneLine()) })
        hookWarnings = Dictionary(uniqueKeysWithValues: hello.hookWarnings.map { ($0.rawValue, $1.oneLine()) })
        databases = hello.databases.map(WireDatabaseDescription.init)
        shortages = hello.shortages.map(WireShortage.init)
        symptoms = hello.symptoms.prefix(Symptom.maxCount).map { WireSymptom($0) }
        if let place = hello.configurationDefect { configurationDefect = place.oneLine() }
        if let file = hello.configurationFile, file.oneLine() == file { configurationFile = file }
        if let address = hello.guarantorAddress { guarantorAddress = address }
        (mostChecks, acceptsRepeatedAcks, hidesSecrets) = (UInt32(AgentReport.mostChecks), true, true)
    }

    /// The release whose protocol the agent speaks. Builds from before 0.1.0 also call themselves so, and only a
    /// missing capability shows that they cannot speak it. An agent that is not Holdfast's need not have a number.
    var release: Release? {
        guard hidesSecrets, acceptsRepeatedAcks, mostChecks >= AgentReport.mostChecks else { return nil }
        return Release(version) ?? PeerProgram.agent.oldestRelease
    }

    func read() throws(FieldFault) -> AgentHello {
        var hello: AgentHello = AgentHello(
            process: try Field.counter(process, "process", atLeast: 1),
            version: try Field.text(version, "version"),
            hooks: try Field.names(hooks, "hooks", atMost: ProtocolLimits.maxNames),
            fences: try Field.list(fences, "fences", atMost: ProtocolLimits.maxNames, key: \.application),
            ledger: hasLedger ? try Field.name(ledger, "ledger") : nil,
            hookDefects: Dictionary(
                uniqueKeysWithValues: try Field.table(hookDefects, "hookDefects", atMost: ProtocolLimits.maxNames)
                    .map { (HookName($0), $1.withoutControlCharacters) }
            ),
            hookWarnings: Dictionary(
                uniqueKeysWithValues: try Field.table(hookWarnings, "hookWarnings", atMost: ProtocolLimits.maxNames)
                    .map { (HookName($0), $1.withoutControlCharacters) }
            ),
            databases: try Field.list(databases, "databases", atMost: ProtocolLimits.maxNames, key: \.name),
            shortages: try Field.list(shortages, "shortages", atMost: ProtocolLimits.maxNames, key: \.subject),
            configurationDefect: hasConfigurationDefect
                ? try Field.text(configurationDefect, "configurationDefect") : nil,
            configurationFile: hasConfigurationFile ? try Field.text(configurationFile, "configurationFile") : nil
        )
        if hasGuarantorAddress { hello.guarantorAddress = try Field.text(guarantorAddress, "guarantorAddress") }
        hello.symptoms = Array(symptoms.prefix(ProtocolLimits.maxNames).compactMap(\.symptom).prefix(Symptom.maxCount))
        return hello
    }
}

extension WireDatabaseDescription: WireReadable {
    init(_ database: DatabaseDescription) {
        self.init()
        name = database.name.rawValue
        if let name = database.application { application = name.rawValue }
        if let isWritten = database.takesWrites { takesWrites = isWritten }
        if let text = database.reason { reason = text.oneLine() }
        // A command that was shortened would do something else.
        if let command = database.startCommand, command.oneLine() == command { startCommand = command }
        if let activity = database.clients { clients = WireClientActivity(activity) }
        if let own = database.member { member = WireDatabaseMember(own) }
    }

    func read() throws(FieldFault) -> DatabaseDescription {
        var database = DatabaseDescription(
            name: try Field.name(name, "name"),
            application: hasApplication ? try Field.name(application, "application") : nil,
            takesWrites: hasTakesWrites ? takesWrites : nil,
            reason: hasReason ? try Field.text(reason, "reason") : nil,
            startCommand: hasStartCommand ? try Field.text(startCommand, "startCommand") : nil
        )
        if hasClients { database.clients = try clients.read() }
        if hasMember { database.member = try member.read() }
        return database
    }
}

extension WireDatabaseMember: WireReadable {
    init(_ member: DatabaseMember) {
        self.init()
        if let text = member.name { name = text.oneLine() }
        role =
            switch member.role {
            case .leader: .leader
            case .candidate: .candidate
            case .ineligible: .ineligible
            case .undeclared: .unspecified
            }
        isUp = member.isUp
        if let time = member.repairTime { repairTime = Google_Protobuf_Duration(time) }
        peers = member.peers.prefix(DatabaseMember.maxPeers).map { $0.oneLine() }
    }

    func read() throws(FieldFault) -> DatabaseMember {
        let known: DatabaseMember.Role =
            switch role {
            case .leader: .leader
            case .candidate: .candidate
            case .ineligible, .UNRECOGNIZED: .ineligible
            case .unspecified: .undeclared
            }
        return DatabaseMember(
            name: hasName ? try Field.text(name, "name") : nil,
            role: known,
            isUp: isUp,
            repairTime: hasRepairTime ? try Field.duration(repairTime, "repairTime") : nil,
            peers: try peers.prefix(DatabaseMember.maxPeers).map { name throws(FieldFault) in
                try Field.text(name, "peers")
            }
        )
    }
}

extension WireClientActivity: WireReadable {
    init(_ activity: ClientActivity) {
        func lines(_ names: [String]) -> [String] { names.map { $0.oneLine() } }
        self.init()
        (committed, steady) = (lines(activity.committed), lines(activity.steady))
        (writers, refused, suspect) = (lines(activity.writers), lines(activity.refused), lines(activity.suspect))
    }

    func read() throws(FieldFault) -> ClientActivity {
        func texts(_ names: [String], _ field: String) throws(FieldFault) -> [String] {
            try names.prefix(ClientActivity.maxNames).map { name throws(FieldFault) in try Field.text(name, field) }
        }
        return ClientActivity(
            committed: try texts(committed, "committed"),
            steady: try texts(steady, "steady"),
            writers: try texts(writers, "writers"),
            refused: try texts(refused, "refused"),
            suspect: try texts(suspect, "suspect")
        )
    }
}

extension WireShortage: WireReadable {
    init(_ shortage: Shortage) {
        self.init()
        subject = shortage.subject.oneLine()
        text = shortage.text.oneLine()
    }

    func read() throws(FieldFault) -> Shortage {
        Shortage(try Field.text(subject, "subject"), try Field.text(text, "text"))
    }
}

extension WireFenceDescription: WireReadable {
    init(_ fence: FenceDescription) {
        self.init()
        application = fence.application.rawValue
        kind = fence.kind.oneLine()
        bound = Google_Protobuf_Duration(fence.bound)
        if let text = fence.defect { defect = text.oneLine() }
        ports = fence.ports?.map(UInt32.init) ?? []
        addresses = fence.addresses ?? []
        openToSome = fence.hasStandbys ?? false
        if let text = fence.gap { gap = text.oneLine() }
        if let found = fence.breach { breach = WireFenceBreach(found) }
        if let count = fence.tableFences { tableFences = UInt32(clamping: count) }
        if let text = fence.warning { warning = text.oneLine() }
    }

    func read() throws(FieldFault) -> FenceDescription {
        FenceDescription(
            application: try Field.name(application, "application"),
            kind: try Field.text(kind, "kind"),
            bound: try Field.positiveDuration(hasBound ? bound : nil, "bound"),
            defect: hasDefect ? try Field.text(defect, "defect") : nil,
            ports: ports.isEmpty ? nil : ports.compactMap(UInt16.init(exactly:)),
            addresses: ports.isEmpty ? nil : addresses,
            hasStandbys: ports.isEmpty ? nil : openToSome,
            gap: hasGap ? try Field.text(gap, "gap") : nil,
            breach: try Field.optionalMessage(hasBreach ? breach : nil, "breach"),
            tableFences: hasTableFences ? Int(tableFences) : nil,
            warning: hasWarning ? try Field.text(warning, "warning") : nil
        )
    }
}

extension WireFenceBreach: WireReadable {
    init(_ breach: FenceBreach) {
        self.init()
        database = breach.database.rawValue
        at = breach.at.milliseconds
        summary = breach.summary.oneLine()
    }

    func read() throws(FieldFault) -> FenceBreach {
        guard (0...Self.latest).contains(at) else { throw FieldFault("at", "is not between 1970 and 9999") }
        return FenceBreach(
            database: try Field.name(database, "database"),
            at: Timestamp(milliseconds: at),
            summary: try Field.text(summary, "summary")
        )
    }

    private static let latest: Int64 = 253_402_300_799_999
}

extension WireBye: WireReadable {
    init(_ bye: AgentFarewell) {
        self.init()
        process = bye.process.rawValue
        backWithin = Google_Protobuf_Duration(bye.backWithin)
    }

    func read() throws(FieldFault) -> AgentFarewell {
        AgentFarewell(
            process: try Field.counter(process, "process", atLeast: 1),
            backWithin: try Field.requiredDuration(hasBackWithin ? backWithin : nil, "backWithin")
        )
    }
}
