import ConfigurationFile
import Domain

/// What a backup of a Compose application would contain, for `holdfast init`.
package struct ComposeSurvey: Sendable {
    /// A service, a mount, a database or a file.
    package struct Item: Sendable, Encodable {
        package let kind: String
        package let name: String
        package let bytes: UInt64?
        /// How it is backed up, or why it is not.
        package let method: String

        package init(_ kind: String, _ name: String, bytes: UInt64? = nil, method: String) {
            (self.kind, self.name, self.bytes, self.method) = (kind, name, bytes, method)
        }
    }

    package let project: String
    /// Why production fails a check, or a drill could not run it; `nil` if it passes.
    package let objection: @Sendable (ComposeDefinition.Check) async -> String?
    /// The Compose files.
    package var files: [String] = []
    /// The mounts and build contexts, whose files may reach a container.
    package var sharedPaths: [String] = []
    package var items: [Item] = []
    package var warnings: [String] = []
    /// A URL for each published port. It may not speak HTTP.
    package var pages: [String] = []
    /// The size of the databases whose changed files are copied while requests wait.
    package var frozenBytes: UInt64 = 0
    /// Whether its databases can be restored to a time between two backups.
    package var hasLog: Bool = false

    package init(project: String, objection: @escaping @Sendable (ComposeDefinition.Check) async -> String?) {
        (self.project, self.objection) = (project, objection)
    }
}

extension ComposeDefinition.Check {
    package init(_ url: String, containing text: String?) { self.init(url: url, contains: text) }
}

extension ResticDefinition {
    /// For a host that has no password file yet.
    package init(_ repository: String, password: String, variables: [String: String] = [:]) {
        self.init(
            repository: repository,
            passwordFile: ConfiguredPath(""),
            environment: variables.merging(["RESTIC_PASSWORD": password]) { $1 }
        )
    }
}
