import Domain
import Driver
import Host
import Ports

/// A lost mount looks like deleted files, and retention would expire the last backups that have them. So each manifest
/// names the mounts with data, and those of its predecessor that are now ordinary directories.
package struct ExpectedMounts {
    private let roots: [Directory]
    private let omitted: [Directory]

    /// The file systems above and below the paths of a backup.
    package init(of roots: [Directory], omitting omitted: [Directory] = []) {
        (self.roots, self.omitted) = (roots, omitted)
    }

    /// For the manifest of the set's next backup.
    package func facts(for name: BackupName, in restic: Restic) async throws(PortError) -> [String: String] {
        let backups: [ResticBackup] = try await restic.backups(of: name, within: CommandLimits.day)
        return await facts(after: backups.last { $0.point != nil })
    }

    /// The same, if the set's newest complete backup is known.
    package func facts(after previous: ResticBackup?) async -> [String: String] {
        let recorded: String = previous?[Self.mountsKey] ?? ""
        let host: String = TextFile.read("/proc/sys/kernel/hostname")?.trimmed ?? ""
        let mounted: Set<Directory> = Set(Mount.all().map { Directory(path: $0.point) }.filter(isRelevant))
        var (expected, lost): ([String], [String]) = ([], [])
        var facts: [String: String] = [:]
        var replaced: [Directory] = Self.points(in: previous?[Self.replacedKey] ?? "")
        for point in mounted {
            // A disk may have only other applications' files.
            let saved: [Directory] = roots.contains { $0.contains(point) } ? [point] : roots.filter(point.contains)
            if await Self.hasData(saved) != false { expected.append(point.path) }
        }
        func isUnmounted(_ point: Directory) -> Bool { isRelevant(point) && !mounted.contains(point) && point.exists }
        for point in Self.points(in: recorded) where isUnmounted(point) {
            if await Self.hasData([point]) == true {
                replaced.append(point)
            } else {
                lost.append(point.path)
            }
        }
        let all: [String] = (expected + lost).sorted()
        if !all.isEmpty { facts[Self.mountsKey] = all.joined(separator: Self.separator) }
        facts[Self.unmountedKey] = lost.first
        // A host that has taken over may have other disks.
        replaced = (previous?[Self.hostKey] ?? host) == host ? replaced.filter(isUnmounted) : []
        if !replaced.isEmpty { facts[Self.replacedKey] = replaced.map(\.path).unique.joined(separator: Self.separator) }
        if !facts.isEmpty { facts[Self.hostKey] = host }
        return facts
    }

    /// Adds what a manifest says about lost mounts.
    package static func review(_ facts: inout BackupFacts, of backup: ResticBackup) {
        if let point = backup[unmountedKey] {
            facts.doubt =
                "the mount point \(point) was empty; mount it again or, if that is intended, write a file there"
        }
        for point in points(in: backup[replacedKey] ?? "") {
            facts.findings.append(
                RecoveryFinding(
                    .dataNotBackedUp,
                    "\(backup.setName)\(point)",
                    "\(point) was no longer a mount point, so \(backup.name) lacks the files of that disk",
                    remedy: "unless you moved its data, mount it again, and take a new backup"
                )
            )
        }
    }

    private static func points(in fact: String) -> [Directory] {
        fact.split(separator: separator).map { Directory(path: String($0)) }
    }

    private func isRelevant(_ point: Directory) -> Bool {
        point.path != "/" && roots.contains { $0.contains(point) || point.contains($0) }
            && !omitted.contains { $0.contains(point) }
    }

    /// An application may recreate its directories and lock files in an empty mount point. `nil` if the search hangs.
    private static func hasData(_ places: [Directory]) async -> Bool? {
        let script: String = #"find "$@" -type f -size +0 -printf 'found\n' -quit; true"#
        return await Command(["sh", "-c", script, "sh"] + places.map(\.path)).outputLines(within: .seconds(30))?
            .contains("found")
    }

    private static let mountsKey: String = "mounts"
    private static let unmountedKey: String = "unmounted"
    private static let replacedKey: String = "replaced_mount"
    private static let hostKey: String = "mounts_host"
    /// No normalised path contains it.
    private static let separator: String = "//"
}
