import FoundationEssentials
import Host

/// The `[Service]` section of a systemd unit file (systemd.service(5), systemd.syntax(7)).
package struct ServiceUnit: Hashable, Sendable {
    private var settings: [String: [String]] = [:]

    /// Reads unit files in the given order. A setting in a later one (a drop-in) replaces the earlier value or, for
    /// lists, is added to it.
    package init(texts: [String]) {
        for text in texts { read(text) }
    }

    /// The last value of a setting; `nil` if it is not set.
    package func value(of name: String) -> String? { settings[name]?.last }

    /// All values of a setting that is a list, such as `ExecStopPost`.
    package func values(of name: String) -> [String] { settings[name] ?? [] }

    /// The last value of a setting as a time span; `nil` if it is not set, is not a time or means "never".
    package func duration(of name: String) -> Duration? {
        value(of: name).flatMap(TimeSpan.init).flatMap { $0.duration > .zero ? $0.duration : nil }
    }

    private mutating func read(_ text: String) {
        var section = ""
        // A backslash at the end of a line joins it with the next.
        let joined = text.replacing("\\\n", with: " ")
        for line in joined.split(separator: "\n").map({ $0.trimmed }) {
            if line.hasPrefix("[") {
                section = line
            } else if section == "[Service]", !line.hasPrefix("#"), !line.hasPrefix(";") {
                let parts = line.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(\.trimmed)
                guard parts.count == 2 else { continue }
                // An empty assignment empties the list.
                settings[parts[0]] = parts[1].isEmpty ? [] : settings[parts[0], default: []] + [parts[1]]
            }
        }
    }
}

/// A time span as systemd writes it, such as `1min 30s`, `500ms` or `20` (systemd.time(7)).
struct TimeSpan {
    let duration: Duration

    /// `nil` for what is not a time span, `infinity` included.
    init?(_ text: some StringProtocol) {
        var total = Duration.zero
        var rest = text[...].drop(while: \.isWhitespace)
        guard !rest.isEmpty else { return nil }
        while !rest.isEmpty {
            let digits = rest.prefix { ("0"..."9").contains($0) }
            let afterDigits = rest[digits.endIndex...].drop(while: \.isWhitespace)
            let unit = afterDigits.prefix(while: \.isLetter)
            guard let number = Int64(digits), let length = Self.units[String(unit)] else { return nil }
            total += length * number
            rest = afterDigits[unit.endIndex...].drop(while: \.isWhitespace)
        }
        duration = total
    }

    private static let units: [String: Duration] = [
        "us": .microseconds(1), "usec": .microseconds(1), "ms": .milliseconds(1), "msec": .milliseconds(1),
        "": .seconds(1), "s": .seconds(1), "sec": .seconds(1), "second": .seconds(1), "seconds": .seconds(1),
        "m": .seconds(60), "min": .seconds(60), "minute": .seconds(60), "minutes": .seconds(60),
        "h": .seconds(3600), "hr": .seconds(3600), "hour": .seconds(3600), "hours": .seconds(3600),
        "d": .seconds(86_400), "day": .seconds(86_400), "days": .seconds(86_400),
    ]
}

/// The settings that systemd has in force are the ones that count: `systemctl edit` changes them without touching the
/// unit's own file.
extension ServiceUnit {
    /// The unit as systemd has loaded it or, where systemd cannot be asked, its file together with its drop-ins.
    ///
    /// - Returns: `nil` if there is no such file.
    package static func inForce(_ path: String) async -> ServiceUnit? {
        let (directory, name) = Self.parts(of: path)
        // systemd knows units by name only, and knows nothing about files elsewhere.
        if systemDirectories.contains(directory), let loaded = await loaded(name) { return loaded }
        let texts = files(of: path).map { TextFile.read($0) }
        guard let own = texts.first, own != nil else { return nil }
        return ServiceUnit(texts: texts.compactMap { $0 })
    }

    /// The path of the agent's unit when installed from the packages.
    package static let defaultPath = "/lib/systemd/system/holdfast-agent.service"

    /// The service of systemd that this process belongs to, by its control group (cgroups(7)); `nil` outside of one.
    package static var own: String? {
        let groups = (TextFile.read("/proc/self/cgroup") ?? "").split(separator: "\n")
        let names = groups.compactMap { $0.split(separator: "/").last }
        return names.first { $0.hasSuffix(".service") }.map { "/lib/systemd/system/\($0)" }
    }

    private static func loaded(_ name: String) async -> ServiceUnit? {
        let properties = ["LoadState", "WatchdogUSec", "WatchdogSignal", "ExecStopPost"].map { "--property=\($0)" }
        let output = OutputTail(size: maxResponseSize)
        let command = Command(["systemctl", "show"] + properties + ["--", name], environment: ["LC_ALL": "C"])
        let limits = CommandLimits(timeout: .seconds(2), starting: .seconds(1))
        guard await CommandRun(command, limits: limits).run(output: { output.append($0) }) == .exited(0) else {
            return nil
        }
        return ServiceUnit(shown: output.lines)
    }

    /// Parses the output of `systemctl show`; `nil` if the unit is not loaded.
    init?(shown lines: [String]) {
        guard lines.contains("LoadState=loaded") else { return nil }
        // It shows times under other names.
        let settings = lines.map { $0.replacing("WatchdogUSec=", with: "WatchdogSec=", maxReplacements: 1) }
        self.init(texts: ["[Service]\n" + settings.joined(separator: "\n")])
    }

    /// The unit's file and its drop-ins, in the order in which they apply (systemd.unit(5)).
    static func files(of path: String) -> [String] {
        let (directory, name) = parts(of: path)
        let isSystems = systemDirectories.contains(directory)
        let directories = (isSystems ? [] : [directory]) + systemDirectories
        let own = isSystems ? directories.map { "\($0)/\(name)" }.first { isThere($0) } : path
        var dropIns: [String: String] = [:]
        for folder in folders(of: name) {
            for place in directories.map({ "\($0)/\(folder)" }) {
                let names = (try? FileManager.default.contentsOfDirectory(atPath: place)) ?? []
                for name in names where name.hasSuffix(".conf") && dropIns[name] == nil {
                    dropIns[name] = "\(place)/\(name)"
                }
            }
        }
        return [own ?? path] + dropIns.sorted { $0.key < $1.key }.map(\.value)
    }

    /// `a-b.service` has drop-ins in `a-b.service.d`, `a-.service.d` and `service.d`. Of two with the same name, the
    /// first one counts.
    private static func folders(of name: String) -> [String] {
        guard let dot = name.lastIndex(of: ".") else { return ["\(name).d"] }
        let kind = name[dot...]
        let dashes = name[..<dot].indices.filter { name[$0] == "-" }.reversed()
        return ["\(name).d"] + dashes.map { "\(name[...$0])\(kind).d" } + ["\(kind.dropFirst()).d"]
    }

    private static func isThere(_ path: String) -> Bool { FileManager.default.fileExists(atPath: path) }

    private static func parts(of path: String) -> (directory: String, name: String) {
        let url = URL(filePath: path).standardizedFileURL
        return (url.deletingLastPathComponent().path, url.lastPathComponent)
    }

    /// The directories that administrators and packages write to; earlier ones have priority.
    private static let systemDirectories = [
        "/etc/systemd/system.control", "/run/systemd/system.control", "/run/systemd/transient", "/etc/systemd/system",
        "/run/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system",
    ]
    private static let maxResponseSize = 65_536
}
