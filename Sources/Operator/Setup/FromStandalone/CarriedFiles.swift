import Client
import Domain
import FoundationEssentials

/// The files beside a plan that one host's commands name, and that travel in its bundle.
///
/// A plan often lives in a large repository, so its directory is never copied whole.
struct CarriedFiles {
    /// Their directory on the host, relative to agent.yaml.
    static let folder: String = "commands"
    /// In bytes, for one host. Later commands read bundles of up to 4 MiB.
    private static let maxSize: Int = 2 << 20

    /// The absolute path of the plan's directory.
    let source: String
    private var files: [String: (contents: Data, mode: Int)] = [:]
    /// Why paths that exist here do not travel.
    private(set) var leftBehind: [String: String] = [:]

    init(source: String) { self.source = source }

    var names: [String] { files.keys.sorted() }

    func absolute(_ path: String) -> String { URL(fileURLWithPath: "\(source)/\(path)").standardized.path }

    /// Adds the file at a path relative to the plan and, if it is a script, the files that it names.
    ///
    /// - Returns: its path relative to agent.yaml; `nil` if it does not travel.
    @discardableResult
    mutating func add(_ path: String) -> String? {
        let file: String = absolute(path)
        guard !path.hasPrefix("/"), path.contains(where: { !"./".contains($0) }),
            let found = try? FileManager.default.attributesOfItem(
                atPath: URL(fileURLWithPath: file).resolvingSymlinksInPath().path
            )
        else { return nil }
        let prefix: String = source == "/" ? source : source + "/"
        guard file.hasPrefix(prefix) else { return leave(path, "it is outside the plan's directory") }
        let name = String(file.dropFirst(prefix.count))
        guard files[name] == nil else { return "\(Self.folder)/\(name)" }
        guard found[.type] as? FileAttributeType == .typeRegular else { return leave(name, "it is not a single file") }
        let used: Int = files.values.reduce(0) { $0 + $1.contents.count }
        // Without Foundation these attributes are not bridged: a cast to Int would fail.
        guard let size = (found[.size] as? UInt).map(Int.init(clamping:)), used + size <= Self.maxSize else {
            return leave(name, "a bundle holds at most \(Self.maxSize >> 20) MiB of files")
        }
        guard let contents = FileManager.default.contents(atPath: file) else { return leave(name, "it is unreadable") }
        // Root runs these, so no one else may change them.
        files[name] = (contents, Int(found[.posixPermissions] as? UInt ?? 0o600) & 0o755)
        if contents.starts(with: "#!".utf8) || name.hasSuffix(".sh") {
            add(namedIn: String(decoding: contents, as: UTF8.self), ownDirectory: name + "/..")
        }
        return "\(Self.folder)/\(name)"
    }

    /// Adds the files that a script or an argument names literally, or relative to a script's own directory.
    mutating func add(namedIn script: String, ownDirectory: String? = nil) {
        for line in script.split(whereSeparator: \.isNewline) where line.first(where: { !$0.isWhitespace }) != "#" {
            let words: [Substring] = line.split { $0.isWhitespace || "\"'`;|&<>(){}=,@".contains($0) }
            for word in words + line.split(whereSeparator: { "\"'".contains($0) }) {
                // What follows a variable, as in $PWD/check.sql.
                let path: Substring = word.hasPrefix("$") ? word.drop { $0 != "/" }.dropFirst() : word
                guard path.contains(where: { !"./".contains($0) }) else { continue }
                add(String(path))
                if let ownDirectory { add("\(ownDirectory)/\(path.trimmingPrefix("/"))") }
            }
        }
    }

    private mutating func leave(_ path: String, _ reason: String) -> String? {
        leftBehind[path] = reason
        return nil
    }

    /// Writes them below a directory that stands for /etc/holdfast.
    func copy(to directory: String) throws(CommandFailure) {
        for (name, file) in files {
            let url = URL(fileURLWithPath: "\(directory)/\(Self.folder)/\(name)")
            do {
                try FileManager.default.createDirectory(
                    at: url.deletingLastPathComponent(),
                    withIntermediateDirectories: true
                )
                try file.contents.write(to: url)
                try FileManager.default.setAttributes([.posixPermissions: file.mode], ofItemAtPath: url.path)
            } catch {
                throw CommandFailure(.failed, "cannot write \(url.path): \(error.systemReason)")
            }
        }
    }

    var hostFiles: [HostFile] {
        files.sorted { $0.key < $1.key }.map { name, file in
            HostFile("\(Self.folder)/\(name)", copying: file.contents, mode: String(file.mode, radix: 8))
        }
    }
}
