import Client
import Domain
import YAML

/// The one file that `holdfast recover` needs: where the repository is, and its keys.
package struct RecoverySheet: Sendable {
    package let repository: String
    package let password: String
    /// `nil` if the sheet is for all projects of its repository, or if that was named without a sheet.
    package private(set) var application: ApplicationID?
    /// Those that open its storage.
    package private(set) var variables: [String: String]

    /// `variables` are those of the operator's shell, and `savedKey` is the S3 key that an earlier `init` has saved.
    package init(repository: String, password: String, variables: [String: String], savedKey: String = "") {
        var access: [String: String] = [:]
        if repository.hasPrefix("s3:") {
            let key: (id: String, secret: String)? = PgBackRestStorage.key(in: variables, savedIn: savedKey)
            (access["AWS_ACCESS_KEY_ID"], access["AWS_SECRET_ACCESS_KEY"]) = (key?.id, key?.secret)
            access["AWS_DEFAULT_REGION"] = BackupSettings.awsRegion(in: variables)
            for name in ["AWS_PROFILE", BackupSettings.credentialsVariable] where key == nil {
                access[name] = variables[name]
            }
        }
        (self.repository, self.password, self.variables) = (repository, password, access)
    }

    package init(reading path: String) throws(CommandFailure) {
        let text: String = try TextFile.read(path)
        // The parser's message could quote a secret.
        guard let tree = try? Tree(yaml: text, rules: .configuration), let repository = tree["repository"]?.text,
            let password = tree["password"]?.text
        else {
            throw CommandFailure(
                .usage,
                "\(path) is not a recovery sheet: it needs the lines repository: \"LOCATION\" and password: \"PASSWORD\""
            )
        }
        var access: [String: String] = [:]
        for entry in tree["environment"]?.entries ?? [] { access[entry.key] = entry.value.text }
        (self.repository, self.password, variables) = (repository, password, access)
        application = tree["application"]?.text.map { ApplicationID($0) }
    }

    /// Without a login.
    package var location: String { repository.replacing(#/://.*@/#, with: "://") }

    /// The environment in which its repository is opened.
    package func environment(from shell: CommandEnvironment) -> CommandEnvironment {
        var environment: CommandEnvironment = shell
        environment.variables.merge(variables) { $1 }
        return environment
    }

    /// A key in the shell comes first: the old one may be revoked.
    package func preferringKey(in shell: [String: String]) -> RecoverySheet {
        guard repository.hasPrefix("s3:"), shell["AWS_ACCESS_KEY_ID"]?.isEmpty == false else { return self }
        var sheet: RecoverySheet = self
        for name in ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"] { sheet.variables[name] = shell[name] }
        return sheet
    }

    package func write(for application: ApplicationID?, _ paths: StandalonePaths) throws(CommandFailure) {
        var lines: [String] = [
            "# The recovery sheet of \(application?.rawValue ?? "a host's Compose projects"). It opens every backup: keep it off that server, and out of Git.",
            "# On a blank server, install Holdfast, and run this as root. It names the packages that are missing.",
            "#   holdfast recover \(StandalonePaths.sheetName)",
            "# After an attack, first revoke the old storage key, and see restore/ransomware.md in the guide.",
        ]
        if variables["AWS_ACCESS_KEY_ID"] == nil, !repository.hasPrefix("rest:") {
            lines.append(
                "# That server also needs its own access to the storage, such as an SSH key, a role or a mount."
            )
        }
        if let application { lines.append("application: \(FlowYAML.quoted(application.rawValue))") }
        lines += ["repository: \(FlowYAML.quoted(repository))", "password: \(FlowYAML.quoted(password))"]
        lines += ["# The variables with which restic reaches the storage.", "environment:"]
        lines += variables.sorted(by: <).map { "  \($0): \(FlowYAML.quoted($1))" }
        try TextFile.replace(paths.sheet, with: lines.joined(separator: "\n") + "\n", .ownerOnly)
    }
}
