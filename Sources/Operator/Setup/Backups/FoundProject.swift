import AgentFile
import Client
import Domain
import Ports

/// The Compose project that `holdfast init --repository` backs up.
struct FoundProject {
    private struct Coverage: Encodable {
        let project: String
        let contents: [ComposeSurvey.Item]
        let warnings: [String]
    }

    var definition: ComposeDefinition
    let survey: ComposeSurvey
    /// Whether its repository is for several projects, each of which needs a set of its own.
    var sharesRepository: Bool = false

    static let backup: String = "app"

    /// Whether requests could wait for seconds in each backup.
    var isSlowToCut: Bool { survey.frozenBytes > 2 << 30 }

    /// `nil` if the command is not for Compose.
    static func find(for command: InitCommand, on host: any StandaloneHost) async throws(CommandFailure)
        -> FoundProject?
    {
        guard let directory = command.composeDirectory else { return nil }
        var definition = ComposeDefinition(directory: directory)
        definition.project = command.docker.project
        definition.exclude = command.docker.exclude
        do throws(PortError) {
            return FoundProject(
                definition: definition,
                survey: try await host.survey(definition, named: BackupName(backup))
            )
        } catch {
            let other: String = "\nto back up a database outside Compose instead, add --postgres or --mysql"
            throw CommandFailure(.failed, error.message + (command.docker.compose == nil ? other : ""))
        }
    }

    /// Whether a plan of this name could be taken for a Compose file.
    func reserves(_ name: String) -> Bool {
        ComposeOptions.fileStems.contains(name) || survey.files.contains { $0.hasSuffix("/\(name).yaml") }
    }

    func show(as output: OutputOptions, in environment: CommandEnvironment) throws(CommandFailure) {
        var table = Table("KIND", "NAME", "SIZE", "BACKUP")
        for item in survey.items {
            let size: String = item.bytes.map(ByteText.size) ?? "-"
            table.add(StyledText(item.kind), StyledText(item.name), StyledText(size), StyledText(item.method))
        }
        var lines: [StyledText] = table.lines()
        lines += survey.warnings.map { StyledText($0, .warning) }
        lines.append("Data outside these paths, such as a hosted database or a bucket, is not covered.")
        let size: String = ByteText.size(survey.frozenBytes)
        let effect: String =
            isSlowToCut
            ? "Requests wait while each backup copies up to \(size) of files in use, so the default is one backup a night."
            : "Requests wait for an instant during each backup. No service is stopped."
        lines.append(StyledText(effect, .strong))
        let view = Coverage(project: survey.project, contents: survey.items, warnings: survey.warnings)
        try output.show(view, in: environment, as: lines)
    }

    /// Chooses the page that drills request. Production must pass that check now.
    mutating func chooseCheck(web: String?, text: String?, _ interview: Interview) async throws(CommandFailure) {
        var page = Interview.Question(
            option: "--web",
            text: "URL of a page that shows your data, or none",
            defaultAnswer: "none"
        )
        for url in survey.pages where web == nil && page.defaultAnswer == "none" {
            if await survey.objection(ComposeDefinition.Check(url, containing: nil)) == nil { page.defaultAnswer = url }
        }
        let content = Interview.Question(option: "--contains", text: "Text from your data on that page (optional)")
        while let url = try await interview.answer(page, given: web, as: Self.url) {
            let typed: String = try await interview.answer(content, given: text) {
                (line: String) throws(CommandFailure) -> String in line
            }
            let check = ComposeDefinition.Check(url, containing: typed.isEmpty ? nil : typed)
            guard let objection = await survey.objection(check) else {
                definition.checks = [check]
                return
            }
            guard interview.isAsking, web == nil else {
                throw CommandFailure(.failed, "production fails this check: \(objection); change --web or --contains")
            }
            interview.environment.warn(objection)
        }
        if text != nil { throw CommandFailure(.usage, "--contains needs a page; add --web URL") }
    }

    /// The `compose` section. A restore must not bring back outdated `credentials`.
    func lines(excluding credentials: [String]) -> [String] {
        var lines: [String] = ["compose:", "  directory: \(FlowYAML.quoted(definition.directory.path))"]
        if let name = definition.project { lines.append("  project: \(FlowYAML.quoted(name))") }
        let excluded: [String] = (definition.exclude ?? []) + credentials
        if !excluded.isEmpty { lines.append("  exclude: \(FlowYAML.list(excluded))") }
        if let check = definition.checks?.first {
            var keys: [String: String] = ["url": check.url]
            keys["contains"] = check.contains
            lines += ["  checks:", "    - \(FlowYAML.mapping(keys))"]
        }
        return lines
    }

    private static func url(_ text: String) throws(CommandFailure) -> String? {
        if text == "none" { return nil }
        let url: String = text.first?.isNumber == true ? "http://127.0.0.1:\(text)" : text
        guard ComposeDefinition.Check(url, containing: nil).server != nil else {
            throw CommandFailure(.usage, "write a URL such as http://127.0.0.1:8080/posts, or none")
        }
        return url
    }
}
