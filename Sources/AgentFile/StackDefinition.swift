import ConfigurationFile
import Ports

/// A stack of AWS CloudFormation, and where its template is kept, as agent.yaml defines them.
package struct StackDefinition: Sendable, Codable {
    package var stack: String
    /// A git repository on this host.
    package var repository: ConfiguredPath
    /// The template's file in it.
    package var template: String
    /// Such as `main`, `origin/main` or a tag; `HEAD` where the file does not say.
    package var revision: String?

    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    func validate(at place: String) throws(PortError) {
        guard stack.wholeMatch(of: /[A-Za-z][A-Za-z0-9-]*/) != nil else {
            throw PortError(.rejected, "\(place).stack: write its name, such as printapp")
        }
        guard !template.isEmpty, !template.hasPrefix("/") else {
            throw PortError(
                .rejected,
                "\(place).template: write its path inside the repository, such as aws/printapp.yaml"
            )
        }
        guard revision?.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._\/-]*/) != nil || revision == nil else {
            throw PortError(.rejected, "\(place).revision: write a branch, a tag or a commit, such as origin/main")
        }
    }
}
