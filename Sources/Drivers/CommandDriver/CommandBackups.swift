import AgentFile
import Domain
import Driver
import Host
import Ports

/// Backups behind an operator's program. `deploy/guide/restore/mysql.md` specifies the contract.
package struct CommandBackups: BackupDriver {
    private enum Verb: String {
        case list, check, restore, verify, undo, discard
        case switchOver = "switch"
    }

    package let name: BackupName
    private let definition: CommandBackupDefinition
    private let environment: [String: String]

    package init(_ definition: CommandBackupDefinition, named name: BackupName, environment: [String: String]) {
        self.definition = definition
        self.name = name
        self.environment = environment
    }

    package func restoreDefect() async -> String? {
        let variables: [String: String] = environment.merging(definition.environment ?? [:]) { $1 }
        let command = Command(definition.run.words, user: definition.user)
        return await DedicatedThread.run { command.defect(in: variables) }.map { "\(key): \($0)" }
    }

    package func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        BackupListing(try await run(.list, [:], within: request.limit).points.map { BackupFacts($0) })
    }

    package func inspect(_ backup: BackupFacts, checksRepository _: Bool) async throws(PortError) -> BackupFacts {
        let outputs: [String: String] = try await run(.check, ["BACKUP": backup.name]).outputs
        let bytes: UInt64? = outputs["bytes"].flatMap { UInt64($0) }
        if let text = outputs["bytes"], bytes == nil {
            throw PortError(.unavailable, "\(key): check printed bytes=\(text); print a whole number")
        }
        var facts: BackupFacts = backup
        (facts.condition, facts.space, facts.details) = (.intact, bytes, outputs)
        (facts.point.bytes, facts.size) = (backup.point.bytes ?? bytes, backup.size ?? bytes)
        return facts
    }

    package func restore(_ request: RestoreRequest, _ context: StepContext) async throws(PortError) -> RestoredCopy {
        let point: RecoveryPoint = request.selection.point
        try await discard(nil, context)
        if let directory = request.backup.details["directory"] {
            try FreeSpace(path: directory).require(Int64(clamping: request.backup.space ?? 0))
        }
        let until: String = request.selection.reaches > point.time ? request.selection.reaches.description : ""
        let variables: [String: String] = [
            "BACKUP": point.backup, "UNTIL": until, "PRECEDES_SWITCH": String(request.precedesSwitch),
        ]
        let outputs: [String: String] = try await run(.restore, context, variables)
        guard let connection = outputs["connection"], !connection.isEmpty else {
            throw .worthless(
                "\(key): restore did not say where the copy is; print \(StepContext.outputMark) connection=…"
            )
        }
        let copy = RestoredCopy(connection: connection)
        for query in [""] + request.queries {
            do throws(PortError) { _ = try await run(.verify, on: copy, context, ["QUERY": query]) } catch {
                throw .worthless(query.isEmpty ? error.message : "the copy fails the query \(query): \(error)")
            }
        }
        return copy
    }

    package func switchOver(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> [String: String] {
        try await run(.switchOver, on: copy, context)
    }

    package func undoSwitch(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> [String: String] {
        try await run(.undo, on: copy, context)
    }

    package func discard(_ copy: RestoredCopy?, _ context: StepContext) async throws(PortError) {
        // A command that fails may have deleted something.
        try context.beginDeletion()
        _ = try await run(.discard, on: copy, context)
    }

    private var key: String { "backups.\(name).command" }

    private func run(
        _ verb: Verb,
        on copy: RestoredCopy? = nil,
        _ context: StepContext,
        _ variables: [String: String] = [:]
    ) async throws(PortError) -> [String: String] {
        var all: [String: String] = variables
        (all["COPY"], all["CONNECTION"]) = (context.copy, copy?.connection ?? "")
        do throws(PortError) { return try await run(verb, all, print: context.print).outputs } catch {
            if error.code == .damaged, verb == .restore { throw error }
            // A restore always starts over, so what a failed one has left is of no use.
            throw verb == .restore ? PortError.worthless(error.message) : PortError(.outcomeUnknown, error.message)
        }
    }

    private func run(
        _ verb: Verb,
        _ variables: [String: String],
        within limit: Duration = CommandLimits.day,
        print: @escaping @Sendable (String) -> Void = { _ in }
    ) async throws(PortError) -> CommandResponse {
        var environment: [String: String] = definition.environment ?? [:]
        environment["HOLDFAST_BACKUP_SET"] = name.rawValue
        for (variable, value) in variables { environment["HOLDFAST_\(variable)"] = value }
        let command = Command(
            definition.run.words + [verb.rawValue],
            environment: environment,
            user: definition.user
        )
        let tool = BackupTool(
            command,
            named: "\(key): \(verb.rawValue)",
            within: limit,
            errorCodes: [Self.dataError: .damaged]
        )
        let response: CommandResponse = try await tool.reduce(into: CommandResponse(print: print)) { $0.read($1) }
        if let mistake = response.mistake {
            throw PortError(.unavailable, "\(key): \(verb.rawValue) printed \(mistake)")
        }
        return response
    }

    /// `EX_DATAERR` of sysexits.h: unlike 1 or 2, a script does not return it by accident.
    private static let dataError: Int32 = 65
}
