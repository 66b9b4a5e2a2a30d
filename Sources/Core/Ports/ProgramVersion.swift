import CVersion
import Domain

/// The version of this program.
package enum ProgramVersion {
    /// The number, and in packages the commit, as `--version` prints them.
    package static var text: String {
        let commit = String(cString: holdfast_commit())
        return commit.isEmpty ? "\(Release.current)" : "\(Release.current) (\(commit))"
    }
}
