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
    private let files: [BackupOutline.File]

    /// `variables` are those of the operator's shell.
    package init(_ stored: StoredApplication, repository: String, password: String, variables: [String: String])
        throws(CommandFailure)
    {
        let urls: [String: String] = stored.planFiles.filter { $0.key.hasSuffix(".url") }
        guard let commands = stored.planFiles.first(where: { $0.key.contains(#/\.commands\.ya?ml$/#) }),
            let source = stored.planFiles.first(where: { $0.key != commands.key && urls[$0.key] == nil }),
            let plan = PlanFile().parse(text: source.value, fileName: source.key).plan, plan.application.isWellFormed,
            let original = try? Tree(yaml: commands.value, rules: .configuration),
            var definition = original["backups"]?[stored.backup.rawValue],
            let passwordFile = definition["restic"]?["password_file"]?.text
        else {
            throw CommandFailure(
                .failed,
                "the newest backup has no usable standalone plan; copy yours here, and use holdfast run"
            )
        }
        let paths = StandalonePaths(plan: source.key, application: plan.application, stateDirectory: nil)
        let passwordPath: String = passwordFile.hasPrefix("/") ? passwordFile : "\(paths.directory)/\(passwordFile)"
        let storage = try StorageAccess(
            to: repository,
            keptIn: "\(URL(fileURLWithPath: passwordPath).deletingLastPathComponent().path)/\(plan.application).s3",
            variables: variables
        )
        Self.point(&definition, to: repository, with: storage.environment)
        var edited: Tree = original
        edited["backups"]?[stored.backup.rawValue] = definition
        let text: String = edited.yaml == original.yaml ? commands.value : edited.yaml
        files =
            storage.files + urls.map { BackupOutline.File(path: $0, text: $1) } + [
                BackupOutline.File(path: passwordPath, text: "\(password)\n"),
                BackupOutline.File(path: commands.key, text: text),
                BackupOutline.File(path: source.key, text: source.value),
            ]
        (self.plan, self.paths) = (plan, paths)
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

    private static func point(_ definition: inout Tree, to repository: String, with variables: [String: String]) {
        let place: TextPlace = definition.place
        func scalar(_ text: String) -> Tree { Tree(content: .scalar(text, isQuoted: true), place: place) }
        var environment: Tree = definition["restic"]?["environment"] ?? Tree.table
        // The old server's credentials file is not here.
        for key in [BackupSettings.credentialsVariable, "AWS_PROFILE"] + variables.keys.sorted() {
            environment[key] = variables[key].map(scalar)
        }
        definition["restic"]?["environment"] = environment.entries?.isEmpty == false ? environment : nil
        definition["restic"]?["repository"] = scalar(repository)
        // The repository may have been one of the copies.
        guard let copies = definition["take"]?["copies"]?.items else { return }
        let others: [Tree] = copies.filter { $0["repository"]?.text != repository }
        definition["take"]?["copies"] = others.isEmpty ? nil : Tree(content: .list(others), place: place)
    }
}
