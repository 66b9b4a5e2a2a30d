import AWS
import FoundationEssentials

/// An object, and the file for it.
struct FetchedFile {
    let key: String
    let bytes: Int64
    let path: String

    /// `nil` where the key would lead out of the directory, or is that of a folder.
    init?(_ object: S3Page.Object, below prefix: String, in directory: String) {
        let parts = object.key.dropFirst(prefix.count).split(separator: "/", omittingEmptySubsequences: false)
        guard !parts.contains(where: { ["", ".", ".."].contains($0) || $0.contains("\0") }) else { return nil }
        (key, bytes, path) = (object.key, object.bytes, "\(directory)/\(parts.joined(separator: "/"))")
    }
}
