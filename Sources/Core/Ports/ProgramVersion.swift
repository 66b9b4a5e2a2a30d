import CVersion

/// The version of this program.
package enum ProgramVersion {
    static let number = "0.1.0"

    /// The number, and in packages the commit, as `--version` prints them.
    package static var text: String {
        let commit = String(cString: holdfast_commit())
        return commit.isEmpty ? number : "\(number) (\(commit))"
    }
}
