import AgentFile
import Ports

/// The files of a server, made from a base backup and ready to be started.
struct RestoredCopy: Sendable {
    let programs: ScratchPrograms
    let definition: RestoreDefinition
    let print: @Sendable (String) -> Void

    /// - Parameter backup: a directory that `pg_basebackup` has made, of files or of archives.
    /// - Throws: what is wrong with the backup.
    func make(of backup: ReadableBackup) async throws(PortError) {
        try await programs.run(["sh", "-c", Self.unpack, "sh", backup.path])
        print("comparing it with its manifest")
        // The log is read later, when it is applied.
        try await programs.run(["\(definition.programs)/pg_verifybackup", "--no-parse-wal", "--quiet", "data"])
        try await programs.run(["sh", "-c", Self.prepare, "sh", ScratchServer.settings, backup.log ?? ""])
    }

    /// Tablespaces become directories of the copy, wherever they were.
    private static let unpack = #"""
        set -eu
        if [ -e "$1/PG_VERSION" ]; then
            cp -RL --preserve=mode,timestamps "$1" data
            exit
        fi
        mkdir data
        for archive in "$1"/*.tar*; do
            name=${archive##*/}
            case ${name%%.*} in
                base) part=. ;;
                pg_wal) part=pg_wal ;;
                *) part=pg_tblspc/${name%%.*} ;;
            esac
            mkdir -p "data/$part"
            tar -xf "$archive" -C "data/$part"
        done
        cp "$1/backup_manifest" data/
        """#

    /// The other server's configuration is not kept: it says where to archive, which server to follow and what to load.
    private static let prepare = #"""
        set -eu
        chmod 700 data
        rm -f data/postgresql.auto.conf data/standby.signal data/recovery.signal data/tablespace_map data/postmaster.*
        printf '%s\n' "$1" >data/postgresql.conf
        echo 'local all all trust' >data/pg_hba.conf
        : >data/pg_ident.conf
        # A server needs these, and a bucket keeps no empty directories.
        (cd data && mkdir -p pg_commit_ts pg_dynshmem pg_logical/mappings pg_logical/snapshots pg_notify pg_replslot pg_serial \
            pg_snapshots pg_stat pg_stat_tmp pg_subtrans pg_tblspc pg_twophase pg_wal/archive_status)
        [ -z "$2" ] || { ln -s "$2" log && : >data/recovery.signal; }
        """#
}
