import Domain
import FoundationEssentials
import Host
import Ports
import PostgreSQL
import Synchronization

/// Writes the rows that only old data have into a file beside them, which people can look at and apply. Only the owner of
/// the data can read it.
struct KeptRows {
    private let files: ServerFiles
    private let kept: ServerFiles.Kept
    private let old: ServerFiles

    init(of kept: ServerFiles.Kept, beside files: ServerFiles) {
        self.files = files
        self.kept = kept
        old = files.files(of: kept)
    }

    /// - Throws: why they cannot be read. The old data are there all the same.
    func write() async throws(PortError) {
        try await files.makeReadable(kept)
        let words = (TextFile.read(kept.note) ?? "").split(separator: " ")
        let control = try await old.control()
        if let fork = words.first.flatMap({ LogPosition(String($0)) }),
            let commits = try await old.loneCommits(after: fork, control)
        {
            files.tell("writing the rows that only the old data have to \(kept.rows)")
            let changes = try await old.changes(of: commits, after: fork, control)
            try await write(commits, changes)
        } else {
            files.tell("it is not known which rows only the old data have: compare both servers")
        }
        try await files.programs.run(["rm", "-f", kept.note])
    }

    private func write(_ commits: LoneCommits, _ changes: LoneChanges) async throws(PortError) {
        let new = "\(kept.rows).new"
        try await files.replace(new, with: Self.head(commits))
        let server = ScratchServer(command: files.programs.command([files.program("postgres"), "-D", kept.place]))
        try await server.run { () async throws(PortError) in
            for database in try await databases() {
                let rows = changes.rows.filter { $0.key.database == database.number }
                try await write(database.name, rows, commits.ended, to: new)
            }
        }
        try await files.programs.run(["sync", new])
        try await files.programs.run(["mv", "-T", new, kept.rows])
    }

    private func databases() async throws(PortError) -> [(number: UInt32, name: String)] {
        let lines = Mutex<[String]>([])
        let question = "SELECT oid, datname FROM pg_database WHERE datallowconn ORDER BY datname"
        try await files.programs.run(psql + ["--dbname=template1", "--command=\(question)"]) { line in
            lines.withLock { $0.append(line) }
        }
        return lines.withLock { $0 }.compactMap { line in
            let parts = line.split(separator: "|", maxSplits: 1)
            return parts.count == 2 ? UInt32(parts[0]).map { ($0, String(parts[1])) } : nil
        }
    }

    private func write(
        _ database: String,
        _ rows: [LoneChanges.Relation: LoneChanges.Rows],
        _ transactions: RangeSet<Int>,
        to file: String
    ) async throws(PortError) {
        let changes = rows.sorted { $0.key.file < $1.key.file }
            .map { "\($0.key.file) \($0.value.inserted) \($0.value.changed) \($0.value.deleted)" }
        let ranges = transactions.ranges.map { "[\($0.lowerBound),\($0.upperBound))" }
        let variables = [
            "lone={\(ranges.joined(separator: ","))}", "changes=\(changes.joined(separator: ","))", "FETCH_COUNT=1000",
        ]
        let program =
            ["sh", "-c", #"file=$1; shift; exec "$@" >>"$file""#, "sh", file] + psql + variables.map { "--set=\($0)" }
            + ["--dbname=dbname=\(ConnectionString.quoted(database))", "--file=-"]
        try await files.programs.run(program, input: Self.script)
    }

    private var psql: [String] {
        [
            files.program("psql"), "--no-psqlrc", "--no-password", "--quiet", "--tuples-only", "--no-align",
            "--set=ON_ERROR_STOP=1", "--host=\(files.aside)",
        ]
    }

    private static func head(_ commits: LoneCommits) -> String {
        """
        -- What only the old primary had. \(LoneWrites.summary(of: commits)).
        -- None of it has been applied anywhere. Look at it, then apply what you want at the server that takes writes now, with psql.
        -- Each row has its last values. Where the same key is there already, its INSERT is refused: compare the two rows.
        -- In a table without a key, a row that was only changed here would then be there twice.

        """
    }
}
