import Domain
import Driver
import Glibc
import Ports
import SQLite

extension SQLiteFiles {
    /// Runs SQLite's integrity check on each database of a restored copy, without changing it.
    ///
    /// - Parameters:
    ///   - label: names the store in findings.
    ///   - known: files that are checked even if damage has destroyed their header.
    ///   - scratch: an unused path in a private directory. A database that has a journal is recovered there.
    ///   - isIgnored: asked with a database's path below the store.
    /// - Returns: `valuesAltered` for a damaged database, and `notChecked` for one that cannot be checked.
    /// - Throws: if it is cancelled, or `scratch` cannot be removed.
    package func verify(
        labelled label: String,
        including known: [Directory] = [],
        using scratch: Directory,
        ignoring isIgnored: @escaping @Sendable (String) -> Bool
    ) async throws(PortError) -> [RecoveryFinding] {
        let failure: String = "the SQLite databases in \(store) cannot be checked"
        let findings: [RecoveryFinding] = try await FileWork.run(failing: failure) { (work: FileWork) in
            var found = FindingTally()
            func check(_ file: OpenEntry.Found) throws {
                guard !isIgnored(file.path.description) else { return }
                let subject: String = file.isRoot ? label : "\(label)/\(file.path)"
                let name: String = "the SQLite database \(subject.asShown.onOneLine)"
                do {
                    let database = SQLiteFile(file.name, in: file.parent)
                    guard let damage = try Self.damage(in: database, using: scratch, work) else { return }
                    let remedy: String = "choose another backup; if production is damaged too, use sqlite3's .recover"
                    let evidence: String = "\(name) is damaged: \(damage.onOneLine.asShown)"
                    found.add(RecoveryFinding(.valuesAltered, subject, evidence, remedy: remedy))
                } catch {
                    try work.proceed()
                    let evidence: String =
                        "\(name) cannot be checked: \((error as? DatabaseError)?.message ?? "\(error)")"
                    let remedy: String = "check it with the application's own SQLite"
                    found.add(RecoveryFinding(.notChecked, subject, evidence, remedy: remedy))
                }
            }
            do { try forEach(work, including: Set(known), check) } catch let error as SystemFailure {
                found.add(RecoveryFinding(.notChecked, label, "\(failure): \(error)", remedy: "run Holdfast as root"))
            }
            return found.findings
        }
        try await scratch.remove()
        return findings
    }

    private static func damage(in file: SQLiteFile, using scratch: Directory, _ work: FileWork) throws -> String? {
        guard file.needsRecovery, let author = file.author else { return try file.open(.immutable).damage() }
        let size: Int = (SQLiteFile.journals + [""]).reduce(0) { $0 + (file.status(of: $1)?.st_size ?? 0) }
        guard scratch.parent.hasRoom(forTemporary: size) else { throw SystemFailure(ENOSPC) }
        guard mkdir(scratch.path, 0o700) == 0 || errno == EEXIST else { throw SystemFailure() }
        let copy = SQLiteFile(RawName("database"), in: try OpenEntry(scratch))
        defer { for suffix in SQLiteFile.companions + [""] { try? copy.parent.remove(copy.name + suffix) } }
        try copy.assimilate(to: file, proceeds: work.proceed)
        do { try copy.recover(as: author, work) } catch let error as DatabaseError where error.kind == .damaged {
            return error.message
        }
        return try copy.open(.immutable).damage()
    }
}

/// Collects findings about any number of files, in constant memory.
struct FindingTally {
    private var kept: [RecoveryFinding] = []
    private var counts: [RecoveryFinding.Code: Int] = [:]
    private var last: [RecoveryFinding.Code: RecoveryFinding] = [:]

    mutating func add(_ finding: RecoveryFinding) {
        counts[finding.code, default: 0] += 1
        if counts[finding.code, default: 0] <= Self.maxKept {
            kept.append(finding)
        } else {
            last[finding.code] = finding
        }
    }

    /// The last of a code stands for all that are not kept. Only a pattern for the whole set of backups accepts it.
    var findings: [RecoveryFinding] {
        let rests: [RecoveryFinding] = kept.map(\.code).unique.compactMap { last[$0] }.map {
            (example: RecoveryFinding) in
            let count: Int = counts[example.code, default: 0] - Self.maxKept
            let subject: String = "\(example.subject.prefix { $0 != "/" })/+\(count)"
            let evidence: String = "\(count) more like these, such as: \(example.evidence)"
            return RecoveryFinding(
                example.code,
                encodedSubject: subject,
                example.consequence,
                evidence,
                remedy: example.remedy
            )
        }
        return (kept + rests).bounded
    }

    /// Enough to find the directory that they have in common.
    private static let maxKept: Int = 1000
}
