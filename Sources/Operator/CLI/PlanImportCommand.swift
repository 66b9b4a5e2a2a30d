import ArgumentParser
import Client
import Cryptography
import Domain
import FoundationEssentials
import Glibc
import PlanFile
import PlanImport
import Runbook

/// `holdfast plan import`: works without a controller.
struct PlanImportCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import",
        abstract: "Turns a disaster recovery plan in Markdown into a draft that runs.",
        discussion: """
            It writes the draft to APPLICATION.yaml. If the document contains commands, or you pass --backups, it also \
            writes APPLICATION.commands.yaml. It overwrites nothing. Every imported step is manual: Holdfast runs none \
            of the document's commands until you enable them.
            """
    )

    @Argument(help: "The document (Markdown).") var file: String
    @Option(help: "The application's name. Default: from the document's title or path.") var application: String?
    @Option(
        help: ArgumentHelp(
            "A directory of PostgreSQL dumps: adds a check and the drill restore-test.",
            valueName: "directory"
        )
    ) var backups: String?
    @Option(help: "Where to write the files.") var directory: String = "."
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let draft: Draft = try await draft(in: environment)
        try validate(draft)
        let files: [String] = try write(draft)
        let plan: String = ShellText.word(files[0])
        var report = ImportReport(
            files: files,
            summary: draft.summary,
            next: ["holdfast ready \(plan)", "holdfast drill run \(plan) \(Dumps.drill)"]
        )
        if backups == nil {
            report.next = draft.summary.scenarios.prefix(1).map { "holdfast run \(plan) \($0.id)" }
            if draft.mentionsDumps {
                report.summary.notes.append(
                    "To rehearse a restore of your PostgreSQL dumps, delete the draft and import again with --backups DIRECTORY."
                )
            }
        }
        try output.show(report, in: environment, as: report.lines)
    }

    /// In a terminal, asks what the document leaves open. An answer can settle or raise other questions.
    private func draft(in environment: CommandEnvironment) async throws(CommandFailure) -> Draft {
        let (source, dumps): (Source, Dumps?) = (try source(), try dumps())
        let path: String = URL(fileURLWithPath: file).absoluteURL.standardized.path
        var draft = Draft(source, path: path, application: application, dumps: dumps)
        // A commands file that is already there would become part of the new plan.
        if let taken = paths(of: draft).first(where: TextFile.exists) {
            throw CommandFailure(
                .failed,
                "\(taken) already exists: remove it, or choose another name with --application"
            )
        }
        guard environment.terminal.isInteractive, output.output == .text else { return draft }
        var (answers, asked): (Answers, Set<ImportQuestion>) = ([:], [])
        while let question = draft.questions.first(where: { !asked.contains($0) }) {
            environment.print(StyledText("Line \(question.line): \(question.text)", .strong))
            environment.print(zip(1..., question.options).map { StyledText("  \($0). \($1)").clipped(to: 120) })
            environment.terminal.write("Number (Enter: decide later, q: decide all later): ")
            let line: String? = await environment.typedLine()
            environment.terminal.write("\n")
            guard !Task.isCancelled else { throw CommandFailure.stoppedByOperator }
            guard let line, line != "q" else { break }
            if line.isEmpty { asked.insert(question) }
            guard let number = Int(line), (1...question.options.count).contains(number) else { continue }
            asked.insert(question)
            answers[question] = number - 1
            draft = Draft(source, path: path, application: application, dumps: dumps, answers: answers)
        }
        return draft
    }

    private func source() throws(CommandFailure) -> Source {
        if let application, !ApplicationID(application).isWellFormed {
            throw CommandFailure(.usage, "--application: write 1 to 63 letters, digits, - or _, such as shop")
        }
        let text: String = try TextFile.read(file)
        guard text.contains(where: \.isLetter), !text.utf8.contains(0), !file.hasSuffix(".yaml"),
            !file.hasSuffix(".yml")
        else {
            throw CommandFailure(
                .failed,
                "\(file) is empty or not Markdown: name the document that describes your recovery"
            )
        }
        guard let source = Source(text) else {
            throw CommandFailure(
                .failed,
                "\(file) is larger than \(Source.maxSize >> 10) KiB without its images: import it in parts"
            )
        }
        return source
    }

    private func validate(_ draft: Draft) throws(CommandFailure) {
        let reading = PlanFile.read(text: draft.plan, fileName: draft.planFile)
        let findings: [Finding] = reading.plan.map { Lint.findings(in: $0) } ?? reading.findings.map(\.finding)
        if let error = findings.first(where: { $0.severity == .error }) {
            throw CommandFailure(
                .failed,
                "\(file) gives no valid plan (\(error.path): \(error.message)): import it in parts"
            )
        }
    }

    private func dumps() throws(CommandFailure) -> Dumps? {
        guard let backups else { return nil }
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: backups) else {
            throw CommandFailure(
                .failed,
                "--backups: \(backups) is not a directory that you may read: name the one with the dumps, or run this as its owner"
            )
        }
        // A link such as latest.dump is no backup of its own.
        let entries: [(changed: Date, name: String)] = names.compactMap { name in
            guard let facts = try? FileManager.default.attributesOfItem(atPath: "\(backups)/\(name)"),
                facts[.type] as? FileAttributeType != .typeSymbolicLink
            else { return nil }
            return (facts[.modificationDate] as? Date ?? .distantPast, name)
        }
        // A relative path in the commands file starts at that file.
        return Dumps(
            directory: directory == "." ? backups : URL(fileURLWithPath: backups).path,
            entries: entries.sorted(by: >).map(\.name)
        )
    }

    private func paths(of draft: Draft) -> [String] {
        [draft.planFile, draft.commandsFile].map { directory == "." ? $0 : "\(directory)/\($0)" }
    }

    /// Writes all files or none, and returns their paths.
    private func write(_ draft: Draft) throws(CommandFailure) -> [String] {
        var written: [String] = []
        for case (let path, let text?) in zip(paths(of: draft), [draft.plan, draft.commands]) {
            do throws(CryptographyError) { try PEMFile.create(path, text, access: .everyone) } catch {
                for path in written { unlink(path) }
                throw CommandFailure(.failed, error.message)
            }
            written.append(path)
        }
        return written
    }
}

private struct ImportReport: Encodable {
    var files: [String]
    var summary: ImportSummary
    /// The commands to run next.
    var next: [String]

    var lines: [StyledText] {
        let objectives: String = summary.objectives.sorted(by: >).map { "\($0) \($1)" }.joined(separator: ", ")
        let none: String = summary.candidates.isEmpty ? "none found" : "unclear, see below"
        let parts: [[StyledText]] = [
            [
                StyledText("Wrote \(files.joined(separator: " and ")).", .good)
                    + " Every imported step is manual until you enable it.",
                StyledText(
                    "Objectives: \(objectives.isEmpty ? none : objectives). Contacts: \(summary.contacts)."
                ),
            ],
            scenarios, sections, summary.notes.map { StyledText($0, .warning) },
            ["Next:"] + next.map { StyledText("  \($0)", .strong) },
        ]
        return Array(parts.filter { !$0.isEmpty }.joined(separator: [StyledText()]))
    }

    private var scenarios: [StyledText] {
        var table = Table("SCENARIO", "LINE", "STEPS", "COMMANDS", "SUGGESTED")
        for scenario in summary.scenarios {
            let kinds: String = Set(scenario.suggestions.map(\.uses)).sorted().joined(separator: ", ")
            table.add(
                StyledText(scenario.id, .strong),
                StyledText("\(scenario.line)"),
                StyledText("\(scenario.steps)"),
                StyledText("\(scenario.commands)"),
                StyledText(kinds)
            )
        }
        return table.lines()
    }

    private var sections: [StyledText] {
        var table = Table("WHERE", "SECTION", "WENT TO")
        for section in summary.sections {
            var places: [String] =
                section.scenarios.count > 2 ? ["\(section.scenarios.count) scenarios"] : section.scenarios
            if section.objectives { places.append("objectives") }
            if section.contacts { places.append("contacts") }
            let isPlaced: Bool = !places.isEmpty
            if section.comments { places.append("comments") }
            let lines: String =
                section.firstLine == section.lastLine
                ? "line \(section.firstLine)" : "lines \(section.firstLine)-\(section.lastLine)"
            table.add(
                StyledText(lines, .faint),
                StyledText(String(repeating: "  ", count: max(0, section.level - 1)) + section.heading).clipped(to: 50),
                StyledText(places.joined(separator: ", "), isPlaced ? .strong : .faint)
            )
        }
        return table.lines()
    }
}
