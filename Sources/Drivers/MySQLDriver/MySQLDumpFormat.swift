import BackupStorage
import Domain
import Driver
import DumpDriver
import Ports

/// The output of `mariadb-dump` and `mysqldump`.
extension MySQLDefinition {
    package static let format = FileFormat("dump of MariaDB or MySQL") { (head: [UInt8]) -> Bool in
        head.split(separator: UInt8(ascii: "\n")).contains { line in
            ["-- MariaDB dump", "-- MySQL dump", "/*!40101 SET "].contains { line.starts(with: $0.utf8) }
        }
    }

    package func examine(_ backup: BackupFacts, _ dump: BackupStream, in set: BackupName) async throws(PortError)
        -> BackupFacts
    {
        let tool: BackupTool = dump.tool(
            into: ShellText.line(["awk", Self.survey]),
            named: "reading it",
            rejection: .damaged
        )
        var found: [String: [String]] = [:]
        for row in try await tool.rows() { found[row[0], default: []].append(contentsOf: row.dropFirst()) }
        guard found["complete"] != nil else {
            throw PortError(.damaged, "it is truncated, or was written with --compact, which leaves no end marker")
        }
        var facts: BackupFacts = backup
        facts.condition = .intact
        facts.estimateSpace(forDumpOf: UInt64(found["bytes"]?.first ?? "") ?? 0)
        for key in ["version", "covers", "creates"] { facts.details[key] = found[key]?.joined(separator: " ") }
        if let text = found["ended"]?.first, let seconds = UInt32(text) {
            let ended = Timestamp(milliseconds: Int64(seconds) * 1000)
            // The file is a later copy of the dump.
            if ended + BackupFacts.settling < backup.point.time { facts.file?.header = ended }
        }
        let databases: [String] = found["uses"] ?? found["header"] ?? []
        // Only with --all-databases does the header name no database.
        if found["header"] == nil, databases.contains("mysql"), databases.count > 1 { return facts }
        let own: [String] = databases.filter { !Self.systemDatabases.contains($0) }
        guard let chosen = database ?? (own.count == 1 ? own.first : nil) else {
            throw PortError(.rejected, "\(backup.name) is not of the whole server; set backups.\(set).mysql.database")
        }
        facts.details["database"] = chosen
        if !databases.isEmpty, database != nil {
            let reason: String = "it is a dump of \(databases.excerpt(separator: ", ")), not of \(chosen)"
            facts.origin = databases.contains(chosen) ? .production : .other(reason)
        }
        return facts
    }

    /// An awk program that prints each fact about a dump as `=`, a key and a value.
    private static let survey: String = #"""
        function fact(key, value) { if (!seen[key, value]++) printf "=\t%s\t%s\n", key, value }
        { bytes += length($0) + 1 }
        /^(INSERT|\()/ { last = ""; next }
        /^-- (Holdfast fingerprint:|CHANGE MASTER TO) / { next }
        { sub(/\r$/, "") }
        /./ { last = $0 }
        /^-- Host: .* Database: ./ { sub(/.* Database: /, ""); fact("header", $0) }
        /^-- Server version/ { split($4, parts, "."); fact("version", parts[1] "." parts[2]) }
        /^-- Dumping (events|routines) for database/ { fact("covers", $3) }
        /^CREATE DATABASE / { fact("creates", "") }
        /^USE `.*`;$/ { name = substr($0, 6, length($0) - 7); gsub(/``/, "`", name); fact("uses", name) }
        END {
            fact("bytes", sprintf("%.0f", bytes))
            if (last ~ /^-- Dump completed|^\/\*.*=@OLD_(SQL_NOTES|NOTE_VERBOSITY) \*\/;$/) fact("complete", "")
            if (last ~ /^-- Dump completed on [-0-9 :]+$/ && (("date +%s -d \"" substr(last, 22) "\"") | getline time) > 0) fact("ended", time)
        }
        """#
}
