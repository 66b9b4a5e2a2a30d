import CDriverScripts
import Host
import Ports

/// `DROP DATABASE` and `DROP TABLESPACE` remove files before they commit. Replay to a time stops only before the next
/// commit, so it removes them even if the statement came hours after the target.
enum UnfinishedDrop {
    /// What is still in the catalog, but cannot be used.
    static func victims(in session: SuperuserSession) async throws(PortError) -> [String] {
        try await session.texts(
            """
            SELECT 'the database ' || datname FROM pg_database d
                WHERE datconnlimit = -2 OR oid NOT IN (SELECT pg_tablespace_databases(d.dattablespace))
            UNION ALL SELECT 'the tablespace ' || spcname FROM pg_tablespace
                WHERE oid >= 16384 AND (pg_stat_file('pg_tblspc/' || oid, true)).isdir IS NULL
            """
        )
    }

    /// The settings that stop replay right after the last transaction before `end`; `nil` if no drop has followed that.
    static func stop(before end: String, in copy: CopyDirectory, hasNetwork: Bool) async throws(PortError)
        -> [String: String]?
    {
        let script: [String] = ["bash", "-euc", String(cString: script_find_unfinished_drop), "bash"]
        try await copy.enclosed.run(script + [copy.program("pg_waldump"), end], hasNetwork: hasNetwork)
        guard FileTree(at: "\(copy.path)/dropped") != nil else { return nil }
        guard let commit = TextFile.value("\(copy.path)/last-commit") else { return WALReplay.earliestStop }
        // One byte into the record, which is aligned: PostgreSQL does not note the time of a commit that is the target.
        let inside: String = "\(commit.dropLast())\(commit.hasSuffix("0") ? 1 : 9)"
        return ["recovery_target_lsn": inside, "recovery_target_inclusive": "off"]
    }
}
