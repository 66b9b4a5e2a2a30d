import Domain
import Host
import Ports
import PostgreSQL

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
        var programs: ScratchPrograms = copy.enclosed
        programs.hasNetwork = hasNetwork
        try await programs.run(["bash", "-euc", search, "bash", copy.program("pg_waldump"), end])
        guard FileTree(at: "\(copy.path)/dropped") != nil else { return nil }
        guard let commit = TextFile.value("\(copy.path)/last-commit") else { return WALReplay.earliestStop }
        // One byte into the record, which is aligned: PostgreSQL does not note the time of a commit that is the target.
        let inside: String = "\(commit.dropLast())\(commit.hasSuffix("0") ? 1 : 9)"
        return ["recovery_target_lsn": inside, "recovery_target_inclusive": "off"]
    }

    /// Reads the replayed segments backwards, each with its successor, because a record may span both. Relation 1262 is
    /// `pg_database`.
    private static let search: String = #"""
        "$1" --version; mkdir searched; cd data; later=
        for name in $(sort -ru -k1.9 -k1.1 ../requested); do
            file=../searched/$name
            sh ../fetch-wal "$name" "$file" || continue
            start=$(printf %s/%X "${name:8:8}" $((0x${name:16:8} * $(stat -c %s "$file"))))
            "$1" -p ../searched -t $((0x${name:0:8})) -s "$start" -e "$2" 2>/dev/null | awk '
                $2 == "Transaction" && /desc: (COMMIT|ABORT)/ { match($0, /lsn: [^,]*/); last = substr($0, RSTART + 5, RLENGTH - 5); dropped = 0 }
                $2 ~ /^(Database|Tablespace)$/ && /desc: DROP/ || /desc: INPLACE.* 1664\/0\/1262 / { dropped = 1 }
                END { if (last) print last >"../last-commit"; if (dropped) print "" >"../dropped" }'
            [ ! -e ../last-commit ] || break
            rm -f "$later"; later=$file
        done
        rm -r ../searched
        """#
}
