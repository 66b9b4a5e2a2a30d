import Decision
import Domain
import OperatorAPI
import Ports

/// Reads and changes the records of one group under a token (safety contract, 3.4).
struct DNSWork: Sendable {
    private let factory: any DNSProviderFactory
    private let provider: Result<any DNSProvider, PortError>
    /// `nil` unless the records are steered.
    private var steering: (any DNSSteering)?
    private let wanted: [DNSWantedRecord]
    private let task: DNSTask

    init(_ factory: any DNSProviderFactory, _ task: DNSTask) {
        (self.factory, self.task) = (factory, task)
        wanted = task.group.wantedRecords(whileActive: task.token.region)
        do throws(PortError) {
            let (plain, steered) = (
                try factory.provider(for: task.group), try factory.steering(of: task.group, for: task.application)
            )
            (provider, steering) = (.success(plain), steered)
        } catch {
            (provider, steering) = (.failure(error), nil)
        }
    }

    /// `nil` unless the plan steers the records.
    var steered: SteeredDNSWork? {
        var plain: DNSWork = self
        plain.steering = nil
        return steering.map { SteeredDNSWork(steering: $0, plain: plain, task: task) }
    }

    private func decide(
        _ purpose: DNSChangeDecision.Purpose,
        override: DNSFingerprint? = nil
    ) async throws(PortError) -> (DNSChangeDecision.Outcome, [DNSRecordSnapshot]) {
        let snapshots = try await provider.get().read(wanted.map(\.key))
        let decision = DNSChangeDecision(purpose: purpose, token: task.token, wanted: wanted, override: override)
        return (decision.outcome(given: snapshots), snapshots)
    }

    // MARK: Drift detection

    /// Compares the primary's records with the desired state.
    func observe() async -> DNSObservation {
        do throws(PortError) {
            if let steered { return try await steered.observe() }
            switch try await decide(.repair).0 {
            case .alreadyDone: return .asWanted
            case .write(let changes) where changes.allSatisfy(\.isOfTTLOnly): return .otherTTL(changes.map(\.drift))
            case .write(let changes): return .drifted(changes.map(\.drift))
            case .refuse(let refusals):
                return .untouchable(refusals.map(\.description), mayBeAdopted: refusals.allSatisfy(\.isOverridable))
            }
        } catch {
            return .unseen(error.message)
        }
    }

    /// Writes the desired records, and reads them back.
    func repair(if isCurrent: SteeredDNSWork.Confirmation) async -> DNSObservation {
        do throws(PortError) {
            if let steered { return try await steered.repair(if: isCurrent) }
            if case .write(let changes) = try await decide(.repair).0 { try await provider.get().replace(changes) }
            return await observe()
        } catch {
            return .unseen(error.message)
        }
    }

    // MARK: Preflight

    /// The checks of every controller, and of every standalone run. They change no value.
    func preflight() async -> DNSPreflight {
        let clock: DNSClockReading = await clock()
        guard case .ahead(let skew, _) = clock else { return DNSPreflight(clock: clock, neighbours: nil) }
        let neighbours: [DNSNeighbour]? = await neighbours()
        var findings: DNSFindings? = await findings()
        if neighbours == nil {
            findings?.warnings.append("other records at its names, such as AAAA, could not be read")
        }
        return DNSPreflight(clock: .ahead(skew, findings: findings), neighbours: neighbours)
    }

    /// What would keep a change of the whole group from reaching every name server.
    func findings() async -> DNSFindings? {
        let changes: [DNSChange] = wanted.filter { !$0.canonicalValues.isEmpty }.map { record in
            let present = DNSRecordSnapshot(
                key: record.key,
                values: record.canonicalValues,
                ttl: record.ttl,
                token: "\(task.token)"
            )
            return DNSChange(expected: present, values: present.values, ttl: record.ttl, token: task.token)
        }
        return await factory.preflight(changes, in: task.group, isBeforeMove: task.isBeforeMove).map {
            DNSFindings(obstacles: $0.obstacles, warnings: $0.warnings)
        }
    }

    /// The clock of the primary.
    func clock() async -> DNSClockReading {
        do throws(PortError) {
            return .ahead(try await provider.get().clockSkew())
        } catch {
            switch error.code {
            case .rejected, .conditionFailed, .damaged: return .refused(error.message)
            case .unavailable, .outcomeUnknown: return .unseen
            }
        }
    }

    /// Unmanaged records that also route clients at the group's names; `nil` if the primary does not report them.
    func neighbours() async -> [DNSNeighbour]? { try? await provider.get().neighbours(of: wanted.map(\.key)) }

    // MARK: Standalone runs

    func ownership(_ state: ApplicationState) async -> DNSOwnership {
        guard !task.group.isSteered else { return .guarded(evidence: "its records are steered by agents") }
        let outcome: Result<DNSChangeDecision.Outcome, PortError>
        let tokens: [(name: String, text: String)]
        do throws(PortError) {
            let (decided, snapshots): (DNSChangeDecision.Outcome, [DNSRecordSnapshot]) = try await decide(.change)
            outcome = .success(decided)
            tokens = snapshots.compactMap { record in
                record.token.map { (DNSToken.recordName(for: record.key.name), $0) }
            }
        } catch {
            outcome = .failure(error)
            tokens = await factory.publicTokens(of: task.group).sorted { $0.key < $1.key }.map {
                ($0.key, "\($0.value)")
            }
        }
        if let token = tokens.first(where: { DNSToken($0.text)?.isStandalone != true }) {
            return .guarded(evidence: "the TXT record \(token.name) has its token \(token.text)")
        }
        let region: RegionID? = tokens.compactMap { DNSToken($0.text) }.first { $0.application == task.application }?
            .region
        do throws(PortError) {
            let drift: [String] = try outcome.get().drift()
            let preflight: DNSPreflight = await preflight()
            switch preflight.clock {
            case .refused(let reason): return .unusable(reason: reason, pointingTo: region)
            case .unseen: return .unusable(reason: "the name server does not answer", pointingTo: region)
            case .ahead: break
            }
            let report: DNSFindings = preflight.report(on: task.group, state)
            return .available(
                pointingTo: region,
                obstacles: report.obstacles,
                warnings: drift.map(task.group.line) + report.warnings
            )
        } catch {
            return .unusable(reason: error.message, pointingTo: region)
        }
    }

    // MARK: Changes

    /// Writes the desired records, unless they are already in place.
    ///
    /// - Returns: why the write is not allowed; empty once the records are in place.
    func change() async throws(PortError) -> [DNSRefusal] {
        switch try await decide(.change).0 {
        case .alreadyDone: return []
        case .write(let changes):
            try await provider.get().replace(changes)
            return []
        case .refuse(let refusals): return refusals
        }
    }

    /// Whether all records at the primary match the desired state.
    func isDone() async throws(PortError) -> Bool {
        // For steered records a retry is safe, and waits for as long as they take to switch.
        guard steering == nil else { return false }
        return try await decide(.change).0 == .alreadyDone
    }

    /// How far the desired values have propagated to the authoritative servers.
    func propagation() async throws(PortError) -> DNSPropagation {
        let provider = try provider.get()
        var propagation = DNSPropagation()
        for record in wanted {
            let answers = await provider.answers(for: record.key)
            propagation.note(answers, for: record.key, wanted: record.canonicalValues)
        }
        return propagation
    }

    /// Takes the group under management.
    ///
    /// - Parameters:
    ///   - override: the fingerprint of the records that an operator reviewed and agreed to replace.
    ///   - isFallback: whether to write plain records although the plan steers them.
    ///   - isSecondTry: whether the records have changed while they were adopted.
    /// - Returns: why it was not adopted; `nil` when it was.
    func adopt(override: String?, isFallback: Bool, isSecondTry: Bool = false) async -> String? {
        do throws(PortError) {
            if let steering {
                let fingerprint: DNSFingerprint? = override.flatMap { DNSFingerprint($0) }
                if isFallback {
                    try await steering.fallBack(under: task.token, .command(override: fingerprint))
                } else {
                    try await steering.adopt(under: task.token, override: fingerprint)
                }
                return nil
            }
            let (outcome, snapshots) = try await decide(.adopt, override: override.flatMap { DNSFingerprint($0) })
            switch outcome {
            case .alreadyDone: return nil
            case .write(let changes):
                try await provider.get().replace(changes)
                return nil
            case .refuse(let refusals):
                let reasons = refusals.map(\.description).joined(separator: "; ")
                return
                    "\(reasons); to take over exactly the present records: --override \(DNSFingerprint(of: snapshots))"
            }
        } catch {
            // A previous leader may have just adopted it for the same operator.
            guard error.code == .conditionFailed, !isSecondTry else { return error.message }
            return await adopt(override: override, isFallback: isFallback, isSecondTry: true)
        }
    }
}

extension DNSChangeDecision.Outcome {
    /// How the values and TTLs differ from the plan. A standalone run needs no token.
    ///
    /// - Throws: why the records may not be changed.
    fileprivate func drift() throws(PortError) -> [String] {
        switch self {
        case .alreadyDone: return []
        case .write(let changes):
            return changes.compactMap { change in
                guard change.expected.values == change.values else { return change.drift }
                return change.expected.ttl ?? change.ttl == change.ttl ? nil : change.driftOfTTL
            }
        case .refuse(var refusals):
            // A cold region has its values only once it is built.
            refusals.removeAll { if case .noValues = $0 { true } else { false } }
            guard refusals.isEmpty else {
                throw PortError(.rejected, refusals.map(\.description).joined(separator: "; "))
            }
            return []
        }
    }
}

extension DNSChange {
    fileprivate var isOfTTLOnly: Bool { expected.values == values && expected.token == token.description }

    fileprivate var driftOfTTL: String {
        "\(expected.key) has the TTL \(expected.ttl?.text ?? "none"), wanted is \(ttl.text)"
    }

    fileprivate var drift: String {
        if isOfTTLOnly { return driftOfTTL }
        let found = expected.values.isEmpty ? "nothing" : expected.values.joined(separator: ", ")
        return
            "\(expected.key) is \(found) under token \(expected.token ?? "none"), wanted is \(values.joined(separator: ", "))"
    }
}

/// The answers of the authoritative servers after a change. It is done when every server that can be reached answers
/// the new values (safety contract, 3.4). An unresponsive server, perhaps lost with its region, serves no stale values
/// either.
struct DNSPropagation: Hashable, Sendable {
    /// Servers that answer something else, or refuse, and records without any answer, one line each.
    private(set) var laggards: [String] = []
    /// Servers that do not answer, one line each.
    private(set) var silent: [String] = []
    private var arrived = 0

    var isDone: Bool { laggards.isEmpty && arrived > 0 }

    /// The missing answers, or the servers that were skipped.
    var summary: String {
        let message = isDone ? ["every authoritative server that can be reached answers the new values"] : laggards
        return (message + silent).unique.joined(separator: "; ")
    }

    /// Records the answers of every server for one record. A record without any answer is not done, even if the others
    /// are: the last server may have died between the two queries.
    mutating func note(_ answers: [DNSServerAnswer], for record: DNSRecordKey, wanted: [String]) {
        let known = arrived + laggards.count
        for answer in answers { note(answer, wanted: wanted) }
        if arrived + laggards.count == known { laggards.append("no server answers \(record)") }
    }

    private mutating func note(_ answer: DNSServerAnswer, wanted: [String]) {
        switch answer.result {
        case .success(wanted): arrived += 1
        case .success(let other):
            let values: String = other.isEmpty ? "nothing" : other.joined(separator: ", ")
            laggards.append("\(answer.server) still answers \(values): repair its zone transfers, or stop it")
        case .failure(let error) where error.code == .unavailable: silent.append(error.message)
        case .failure(let error): laggards.append("\(answer.server): \(error.message)")
        }
    }
}
