import FoundationEssentials
import Host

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

    /// The agent's unit, as people find it who have installed the packages.
    package static let usualPath = "/lib/systemd/system/holdfast-agent.service"

    /// The service of systemd that this process belongs to, by its control group (cgroups(7)); `nil` outside of one.
    package static var own: String? {
        let groups = (TextFile.read("/proc/self/cgroup") ?? "").split(separator: "\n")
        let names = groups.compactMap { $0.split(separator: "/").last }
        return names.first { $0.hasSuffix(".service") }.map { "/lib/systemd/system/\($0)" }
    }

    private static func loaded(_ name: String) async -> ServiceUnit? {
        let properties = ["LoadState", "WatchdogUSec", "WatchdogSignal", "ExecStopPost"].map { "--property=\($0)" }
        let output = OutputTail(size: longestAnswer)
        let command = Command(["systemctl", "show"] + properties + ["--", name], environment: ["LC_ALL": "C"])
        let limits = CommandLimits(timeout: .seconds(2), starting: .seconds(1))
        guard await CommandRun(command, limits: limits).run(output: { output.append($0) }) == .exited(0) else {
            return nil
        }
        return ServiceUnit(shown: output.lines)
    }

    /// Parses the output of `systemctl show`; `nil` where the unit is not loaded.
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

    /// The directories that people and packages write to; earlier ones have priority.
    private static let systemDirectories = [
        "/etc/systemd/system.control", "/run/systemd/system.control", "/run/systemd/transient", "/etc/systemd/system",
        "/run/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system",
    ]
    private static let longestAnswer = 65_536
}
