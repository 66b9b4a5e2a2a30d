import Domain
import Driver
import FileDriver
import FoundationEssentials
import Glibc
import Host
import Ports

// Mounts can be single files, so in this module a `Directory` may name one too.
extension Directory: Codable {
    package init(from decoder: any Decoder) throws { self.init(normalizing: try String(from: decoder)) }
    package func encode(to encoder: any Encoder) throws { try path.encode(to: encoder) }

    /// Its place if the ancestor `old` were at `new`.
    func moving(_ old: Directory, to new: Directory) -> Directory {
        new.appending(path.pathSegments.dropFirst(old.path.pathSegments.count).joined(separator: "/"))
    }

    func isWithin(_ others: [Directory]) -> Bool { others.contains { $0.contains(self) } }

    var isFile: Bool { attributes.map { $0.st_mode & S_IFMT == S_IFREG } ?? false }

    /// Equal for paths between which a rename works: that crosses neither mounts nor Btrfs subvolumes.
    var fileSystem: String {
        let existing: Directory = isFile ? parent : nearestExisting
        return "\(Mount.containing(existing.path)?.point ?? "") \(existing.attributes?.st_dev ?? 0)"
    }

    /// Creates it and its missing ancestors, with the owners and modes of the model and its ancestors.
    func createAll(like model: Directory) throws(PortError) {
        guard !exists else { return }
        try parent.createAll(like: model.parent)
        try create(like: model)
    }

    /// Replaces nothing but an empty file or directory. The caller syncs.
    func rename(to destination: Directory) throws(PortError) {
        guard !destination.hasContent else {
            throw PortError(
                .rejected,
                "both \(self) and \(destination) have data; move the unwanted one away, and try again"
            )
        }
        try destination.parent.createAll(like: parent)
        guard Glibc.rename(path, destination.path) == 0 else {
            throw PortError(.rejected, "\(self) cannot be moved to \(destination): \(errorText(errno))")
        }
    }

    /// Decodes a JSON file; `nil` if it is missing or damaged.
    func read<Value: Decodable>(_: Value.Type = Value.self) -> Value? {
        FileManager.default.contents(atPath: path).flatMap { try? JSONDecoder().decode(Value.self, from: $0) }
    }

    /// Writes a file that only root can read.
    func write(_ value: some Encodable, escapingDollars: Bool = false) throws(PortError) {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .prettyPrinted, .withoutEscapingSlashes]
        guard let json = try? encoder.encode(value) else { throw PortError(.rejected, "\(self) cannot be encoded") }
        try DurableFile.createDirectory(parent.path)
        try DurableFile.replace(
            path,
            with: json.flatMap { escapingDollars && $0 == UInt8(ascii: "$") ? [$0, $0] : [$0] }
        )
    }
}

extension [Directory] {
    /// Those that no other contains, in order.
    var outermost: [Directory] {
        Set(self).filter { one in !contains { $0 != one && $0.contains(one) } }.sorted { $0.path < $1.path }
    }
}
