import Domain
import FoundationEssentials
import Glibc

/// What a pass cannot copy from its source (safety contract, 3.10).
struct Omissions: Sendable, Codable {
    /// The most serious comes first.
    enum Kind: Int, Sendable, Codable {
        /// A link to a directory that is not replicated, or to something that cannot be examined.
        case linkedDirectory = 0
        case unreadableDirectory = 1
        /// A link to a file that is not replicated.
        case linkedFile = 2
        case unreadableFile = 3
    }

    struct Entry: Sendable, Codable {
        var kind: Kind
        /// From the replicated directory, with a leading slash. It need not be UTF-8.
        var path: Data
        /// Where a link leads, for messages.
        var target: String?
    }

    /// How much data they stand for.
    enum Extent: String, Sendable, Codable {
        /// Operators get their names, and the pass counts for the lag.
        case fewFiles
        /// Any amount that was written since the last complete pass.
        case sinceLastPass
        /// Any amount, of any age.
        case unknown
    }

    /// What a standby remembers of them, also after it has lost its source.
    struct Report: Hashable, Sendable, Codable {
        var extent: Extent
        var text: String
    }

    /// As many as fit into an offer, in the order of their kinds.
    private(set) var entries: [Entry] = []
    private var count: Int = 0

    mutating func add(_ entry: Entry) {
        count += 1
        entries.insert(entry, at: entries.firstIndex { $0.kind.rawValue > entry.kind.rawValue } ?? entries.endIndex)
        while entries.count > 1, entries.reduce(0, { $0 + $1.size }) > Self.maxSize { entries.removeLast() }
    }

    /// `nil` if nothing is omitted.
    func report(on name: DirectoryName, in region: RegionID, ownedBy owner: String) -> Report? {
        guard let worst = entries.first?.kind else { return nil }
        let extent: Extent =
            switch worst {
            case .linkedDirectory: .unknown
            case .unreadableDirectory: .sinceLastPass
            case .linkedFile, .unreadableFile: count > min(entries.count, Self.maxFiles) ? .sinceLastPass : .fewFiles
            }
        let remedy: String =
            switch worst {
            case .linkedDirectory, .linkedFile:
                "replicate the link's target too, or if each host has its own, list it in directories.\(name).external"
            case .unreadableDirectory, .unreadableFile:
                "let user \(owner) read it, or list it in directories.\(name).exclude on every host"
            }
        var names: [String] = entries.prefix(Self.maxFiles).map(\.text)
        while names.count > 1, names.joined().utf8.count > Self.maxNamesSize { names.removeLast() }
        let list: String =
            names.joined(separator: ", ") + (count > names.count ? " and \(count - names.count) more" : "")
        return Report(extent: extent, text: "not copied from \(region): \(list); \(remedy)")
    }

    /// A path as one short, printable line.
    static func shown(_ path: Data) -> String {
        let bytes: [UInt8] = path.suffix(maxShownSize).map { $0 < 0x20 || $0 == 0x7F ? UInt8(ascii: "?") : $0 }
        let text: String = String(decoding: bytes, as: UTF8.self).replacing("\u{FFFD}", with: "?")
        return path.count > maxShownSize ? "…\(text)" : text
    }

    /// More are not strays: something keeps writing files that no standby gets.
    private static let maxFiles: Int = 10
    /// An offer has 16 KiB, and Base64 in JSON can take 8/3 of the size.
    private static let maxSize: Int = 5000
    /// A report has 1 KiB for each check.
    private static let maxNamesSize: Int = 300
    private static let maxShownSize: Int = 120
}

extension Omissions.Entry {
    /// A pattern of rsync that matches only this path, and a NUL, both escaped for `printf %b`.
    var pattern: String {
        // A backslash is an escape only in a pattern that has a wildcard character (rsync(1)).
        let special: [UInt8] = path.contains(where: "*?[".utf8.contains) ? Array(#"*?[\"#.utf8) : []
        let bytes: [UInt8] = path.flatMap { special.contains($0) ? [UInt8(ascii: #"\"#), $0] : [$0] }
        return (bytes + [0]).map { #"\0"# + String($0, radix: 8) }.joined()
    }

    /// Whether that copy has anything but a link in its place. It blocks for as long as the disk does.
    func hasData(in directory: String) -> Bool {
        let bytes: [UInt8] = Array(directory.utf8) + Array(path)
        var status: stat = stat()
        return lstat(bytes.map { CChar(truncatingIfNeeded: $0) } + [0], &status) == 0
            && status.st_mode & S_IFMT != S_IFLNK
    }

    /// With its keys.
    fileprivate var size: Int { path.count + (target?.utf8.count ?? 0) + 16 }

    fileprivate var text: String {
        let name: String = Omissions.shown(path.dropFirst()) + (kind == .unreadableDirectory ? "/" : "")
        return target.map { "\(name) (a symbolic link to \($0))" } ?? "\(name) (unreadable)"
    }
}
