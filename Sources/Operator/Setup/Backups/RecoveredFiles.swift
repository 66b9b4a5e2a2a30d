import AgentFile
import Client
import Domain
import FoundationEssentials
import PlanFile
import Ports
import YAML

/// The plan from a backup, with the files that it needs on a new server.
package struct RecoveredFiles: Sendable {
    package let plan: Plan
    package let paths: StandalonePaths
    /// The commands file, for this repository.
    let commands: Tree
    /// The text of the database server's files, by path.
    let configuration: [String: String]
    private let files: [BackupOutline.File]

    /// `variables` are those of the operator's shell.
    package init(_ stored: StoredApplication, repository: String, password: String, variables: [String: String])
        throws(CommandFailure)
    {
        var (planFiles, configuration): ([String: String], [String: String]) = ([:], [:])
        for (key, text) in stored.planFiles {
            let path = String(key.trimmingPrefix(StoredConfiguration.keyPrefix))
            if path == key { planFiles[path] = text } else { configuration[path] = text }
        }
        self.configuration = configuration
        let others: [String: String] = planFiles.filter { $0.key.hasSuffix(".url") || $0.key.hasSuffix(".dsn") }
        guard let commands = planFiles.first(where: { $0.key.contains(#/\.commands\.ya?ml$/#) }),
            let source = planFiles.first(where: { $0.key != commands.key && others[$0.key] == nil }),
            let plan = PlanFile().parse(text: source.value, fileName: source.key).plan, plan.application.isWellFormed,
            plan.scenario("restore") != nil, let original = try? Tree(yaml: commands.value, rules: .configuration),
            original["backups"]?.entries?.isEmpty == false
        else {
            throw CommandFailure(
                .failed,
                "the newest backup has no usable standalone plan; copy yours here, and use holdfast run"
            )
        }
        let paths = StandalonePaths(plan: source.key, application: plan.application, stateDirectory: nil)
        let sets: [Tree.Entry] = original["backups"]?.entries ?? []
        // Sets in another repository stay as they are.
        let own: Tree? =
            (sets.first { $0.key == stored.backup?.rawValue }?.value.restic) ?? sets.firstNonNil(\.value.restic)
        let named: String = own?["password_file"]?.text ?? "\(plan.application).password"
        let passwordPath: String = named.hasPrefix("/") ? named : "\(paths.directory)/\(named)"
        let storage = try StorageAccess(
            to: repository,
            keptIn: "\(URL(fileURLWithPath: passwordPath).deletingLastPathComponent().path)/\(plan.application).s3",
            variables: variables
        )
        var edited: Tree = original
        for set in sets where own != nil && set.value.restic?["repository"]?.text == own?["repository"]?.text {
            edited["backups"]?[set.key] = Self.pointing(set.value, to: repository, with: storage.environment)
        }
        let text: String = edited.yaml == original.yaml ? commands.value : edited.yaml
        files =
            storage.files + others.map { BackupOutline.File(path: $0, text: $1) } + [
                BackupOutline.File(path: passwordPath, text: "\(password)\n"),
                BackupOutline.File(path: commands.key, text: text),
                BackupOutline.File(path: source.key, text: source.value),
            ]
        (self.plan, self.paths, self.commands) = (plan, paths, edited)
    }

    /// The entries under `backups` that Holdfast takes.
    var takenSets: [Tree.Entry] { (commands["backups"]?.entries ?? []).filter { $0.value["take"] != nil } }

    package var takenNames: [String] { takenSets.map(\.key) }

    /// The backups that its `restore` scenario uses.
    package var restoredNames: [String] {
        (plan.scenario("restore")?.runbook ?? []).compactMap(\.action.backup?.rawValue).unique
    }

    /// The paths that exist with other contents.
    package var conflicts: [String] { files.filter(\.conflicts).map(\.path) }

    package func writeMissing() throws(CommandFailure) {
        for file in files where !TextFile.exists(file.path) {
            try? FileManager.default.createDirectory(
                at: URL(fileURLWithPath: file.path).deletingLastPathComponent(),
                withIntermediateDirectories: true
            )
            try TextFile.replace(file.path, with: file.text, .ownerOnly)
        }
    }

    private static func pointing(_ original: Tree, to repository: String, with variables: [String: String]) -> Tree {
        var definition: Tree = original
        let place: TextPlace = definition.place
        func scalar(_ text: String) -> Tree { Tree(content: .scalar(text, isQuoted: true), place: place) }
        var environment: Tree = definition.restic?["environment"] ?? Tree.table
        // The old server's credentials file is not here.
        for key in [BackupSettings.credentialsVariable, "AWS_PROFILE"] + variables.keys.sorted() {
            environment[key] = variables[key].map(scalar)
        }
        definition.restic?["environment"] = environment.entries?.isEmpty == false ? environment : nil
        definition.restic?["repository"] = scalar(repository)
        // The repository may have been one of the copies.
        guard let copies = definition["take"]?["copies"]?.items else { return definition }
        let others: [Tree] = copies.filter { $0["repository"]?.text != repository }
        definition["take"]?["copies"] = others.isEmpty ? nil : Tree(content: .list(others), place: place)
        return definition
    }
}

extension Tree {
    /// The repository of an entry under `backups`.
    var restic: Tree? {
        get { self["restic"] ?? self["files"]?["restic"] }
        set { if self["files"] != nil { self["files"]?["restic"] = newValue } else { self["restic"] = newValue } }
    }
}
