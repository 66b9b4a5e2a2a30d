import AgentFile
import Domain
import Driver
import Host
import Ports

/// Keeps the application able to log in after a switch: its passwords do not go back in time with its data.
///
/// | Production | A base backup gets | A dump gets |
/// | --- | --- | --- |
/// | answers | its logins | nothing, because that server keeps running |
/// | is a new cluster | the recorded roles | the recorded roles |
/// | has no data | the recorded roles and files | the recorded roles and files |
///
/// The ``AccessRecord`` never replaces something newer. What is still missing is a doubt.
struct RestoredAccess: Sendable {
    /// What a copy has, as it is stored between steps.
    struct State: Codable, Sendable {
        enum Kind: String, Codable, Sendable { case baseBackup, clusterDump, databaseDump }

        let kind: Kind
        /// The start of the backup, and the time of the restored data.
        let start: Timestamp
        let reaches: Timestamp
        var hasRecordedRoles: Bool = false
        var hasRecordedFiles: Bool = false
        var hasLiveRoles: Bool = false
        /// Roles that the application may need, and of which only the name is known.
        var placeholders: [String] = []
        var failure: String?

        fileprivate var lacksRoles: Bool { kind == .databaseDump && !hasRecordedRoles }
    }

    let record: AccessRecord

    private var server: ProductionServer { record.server }

    // MARK: Carrying over

    /// Changes the running copy, and returns the warnings. It can be repeated.
    func carryOver(to copy: CopyDirectory, _ state: inout State, _ context: StepContext) async -> [String] {
        var warnings: [String] = []
        do throws(PortError) {
            // In the target of a move, what this host knows is stale.
            let isInPlace: Bool = context.origin?.isInPlace != false
            let present: String? = try? await server.files.control().system
            var stamp: AccessRecord.Stamp? = isInPlace ? await record.stamp : nil
            let older: AccessRecord.Stamp? = stamp == nil ? nil : await record.previous.stamp
            if state.kind == .baseBackup {
                let own: String = try await copy.control().system
                if stamp?.system != own { stamp = older?.system == own ? older : nil }
                if isInPlace, present == own, server.isPrimary { warnings = try await copyLogins(to: copy, &state) }
            } else if stamp?.system == present, let replaced = older?.replaced, state.start < replaced {
                stamp = older
            }
            let isSameCluster: Bool = stamp != nil && stamp?.system == present
            if let stamp, state.kind == .baseBackup ? !state.hasLiveRoles : !isSameCluster {
                try await applyRecord(of: stamp, to: copy, &state)
            }
            if state.lacksRoles { state.placeholders = try await missingRoles(of: copy, onlyOwners: isSameCluster) }
            state.failure = nil
        } catch {
            state.failure = error.message
        }
        return warnings
    }

    private func copyLogins(to copy: CopyDirectory, _ state: inout State) async throws(PortError) -> [String] {
        guard let live = await server.workingSession, let current = try? await live.logins else {
            let owner: String = server.files.definition.owner
            let evidence: String = "passwords may go back in time, because \(owner) cannot read production's"
            let remedy: String = "let \(owner) log in as a superuser without a password"
            copy.report(RecoveryFinding(.notChecked, "\(copy.backups).logins", evidence, remedy: remedy))
            return []
        }
        let session: SuperuserSession = await Self.session(of: copy)
        let old: [String: String] = try await session.logins
        let changed: [String] = current.filter { old[$0.key] != $0.value }.keys.sorted()
        if !changed.isEmpty {
            let query: String = "SELECT \(RoleScript.beginning().sqlLiteral); \(RoleScript.rolesAndLogins)"
            try await session.run(generatedBy: query, on: live)
        }
        // Agents and standbys need them, and may have been set up after the backup.
        if let grants = try? await live.using("postgres").texts(RoleScript.builtInFunctionGrants), !grants.isEmpty,
            try await session.openDatabases().contains("postgres")
        {
            try await session.using("postgres").run("BEGIN READ WRITE; \(grants.joined(separator: "\n")) COMMIT")
        }
        state.hasLiveRoles = true
        let rotated: [String] = changed.filter { old[$0] != nil }
        if !rotated.isEmpty { copy.print("these roles keep their current passwords: \(MissingData.list(rotated))") }
        let changes: [(String, [String])] = [
            ("these newer logins are kept, without the privileges granted since", changed.filter { old[$0] == nil }),
            ("these roles can log in again after a switch", old.keys.filter { current[$0] == nil }.sorted()),
        ]
        return changes.filter { !$0.1.isEmpty }.map { "\($0.0): \(MissingData.list($0.1))" }
    }

    private func applyRecord(of stamp: AccessRecord.Stamp, to copy: CopyDirectory, _ state: inout State)
        async throws(PortError)
    {
        let (record, time): (AccessRecord, Timestamp) = (
            stamp.replaced == nil ? self.record : self.record.previous, stamp.time
        )
        if state.kind == .databaseDump || time > state.reaches {
            let session: SuperuserSession = await Self.session(of: copy)
            try await record.restoreRoles(in: session, overPlaceholders: state.kind == .databaseDump)
            (state.hasRecordedRoles, state.placeholders) = (true, [])
            if time < state.reaches { state.placeholders = try await session.texts(Self.unrecordedRoles) }
            copy.print("the copy has production's roles and passwords as of \(time)")
        }
        guard try !server.hasData, state.kind != .baseBackup || time > state.start else { return }
        if try await record.restoreFiles(to: copy, isNewCluster: state.kind != .baseBackup) {
            let remedy: String = "give the new cluster an empty archive, and ALTER SYSTEM RESET archive_mode"
            copy.report(RecoveryFinding(.archivingLapsed, server.name.rawValue, "WAL archiving is off", remedy: remedy))
        }
        state.hasRecordedFiles = true
        copy.print("the copy has production's configuration files as of \(time)")
    }

    /// A role that is missing from a server with the application's tables was dropped on purpose.
    private func missingRoles(of copy: CopyDirectory, onlyOwners: Bool) async throws(PortError) -> [String] {
        let owners: String = onlyOwners ? " AND oid IN (SELECT refobjid FROM pg_shdepend WHERE deptype = 'o')" : ""
        let roles: [String] = try await copy.session.texts("SELECT rolname FROM pg_roles WHERE oid >= 16384\(owners)")
        let missing: [String] = await absent(among: roles) ?? roles
        if !missing.isEmpty, let live = await server.workingSession {
            for database in try await copy.session.restoredDatabases() {
                if (try? await live.using(database).hasTables) == true { return [] }
            }
        }
        return Array(missing.prefix(Self.maxRoles))
    }

    /// `nil` if production does not answer.
    private func absent(among roles: [String]) async -> [String]? {
        guard !roles.isEmpty else { return [] }
        guard let known = try? await server.session().texts("SELECT rolname FROM pg_roles") else { return nil }
        return Set(roles).subtracting(known).sorted()
    }

    private static func session(of copy: CopyDirectory) async -> SuperuserSession {
        await copy.session.usingFirstOpen(of: ["template1", copy.definition.queried])
    }

    /// The record has changed all of its roles in one transaction.
    private static let unrecordedRoles: String = """
        SELECT rolname FROM pg_authid WHERE oid >= 16384 AND age(xmin) > (SELECT min(age(xmin)) FROM pg_authid) LIMIT \(maxRoles)
        """
    /// They are stored in the ledger.
    private static let maxRoles: Int = 50

    // MARK: Doubts

    func doubts(about state: State) async -> [String] {
        if let failure = state.failure { return ["production's logins cannot be carried over: \(failure)"] }
        guard (try? server.hasData) != false else { return await doubtsWithoutData(about: state) }
        var doubts: [String] = []
        if let missing = await absent(among: state.placeholders), !missing.isEmpty {
            let problem: String = "the server lacks the roles \(MissingData.list(missing)), and the dump has no logins"
            doubts.append("\(problem): create them with their passwords")
        }
        if state.lacksRoles || state.hasLiveRoles, let refusal = await server.loginRefusal { doubts.append(refusal) }
        return doubts
    }

    /// What would stop the restore of that dump on a host without data.
    func forecast(for dump: Backup) async -> [String] {
        // A program is the first to touch the disk, which may hang.
        guard await server.files.programs.end(of: ["test", "-e", "\(server.files.data)/PG_VERSION"]).0 == .exited(1),
            await record.stamp == nil
        else { return [] }
        let now: Timestamp = SystemTime().wall
        return await doubtsWithoutData(about: State(kind: State.Kind(dump), start: now, reaches: now))
    }

    private func doubtsWithoutData(about state: State) async -> [String] {
        var gaps: [String] = []
        if state.lacksRoles || !state.placeholders.isEmpty {
            gaps.append(
                state.placeholders.isEmpty ? "no logins" : "no logins for \(MissingData.list(state.placeholders))"
            )
        }
        if state.kind != .baseBackup, !state.hasRecordedFiles, await !isConfigured {
            gaps.append("no postgresql.conf or pg_hba.conf")
        }
        guard !gaps.isEmpty else { return [] }
        let problem: String =
            "\(server.files.data) has no cluster, and the dump has \(gaps.joined(separator: ", and "))"
        return ["\(problem): first start a new cluster there that the application can log in to"]
    }

    /// Whether the host has configuration files, although it has no data.
    private var isConfigured: Bool {
        get async {
            let command: String = server.files.definition.start.words.joined(separator: " ")
            if command.contains(#/config[_-]file=/#) || !DebianCluster.all(in: command).isEmpty { return true }
            let script: String = #"[ -e "$1/pg_hba.conf" ] || grep -qsF "'$1'" /etc/postgresql/*/*/postgresql.conf"#
            return await server.files.programs.end(ofScript: script, server.files.data).0 == .exited(0)
        }
    }
}

extension RestoredAccess.State.Kind {
    init(_ backup: Backup) {
        self =
            backup.dump.map { $0.format == .cluster || backup.hasRoles ? .clusterDump : .databaseDump } ?? .baseBackup
    }
}

extension SuperuserSession {
    /// For each role that may log in, a digest of its password and expiry.
    fileprivate var logins: [String: String] {
        get async throws(PortError) {
            let digest: String = "sha256(convert_to(concat(rolpassword, extract(epoch FROM rolvaliduntil)), 'UTF8'))"
            let rows: [String] = try await texts(
                "SELECT encode(\(digest), 'hex') || rolname FROM pg_authid WHERE rolcanlogin"
            )
            return Dictionary(rows.map { (String($0.dropFirst(64)), String($0.prefix(64))) }) { $1 }
        }
    }
}
