import ConfigurationFile
import Domain
import Ports

/// Backups of this region, as agent.yaml defines them. Plans use their name only.
package struct BackupDefinition: Sendable, Codable, StoreKeys {
    /// Exactly one of these says where they are kept. Every entry there is one backup.
    package var directory: ConfiguredPath?
    package var s3: Bucket?
    package var pgbackrest: PgBackRestDefinition?
    /// Backups that Holdfast has taken or, with `names`, the files that another job has saved.
    package var restic: ResticDefinition?
    /// The automated backups of an Amazon RDS instance. They are not files, and need none of the settings below.
    package var rds: RDS?
    /// Backups of a directory of files, and of any other store. They need none of the settings below either.
    package var files: FileBackupDefinition?
    package var command: CommandBackupDefinition?
    /// Which entries count, with `*` and `?` (glob(7)); `nil` for all.
    package var names: String?
    /// The directory to which the backed up server archives its WAL; `nil` if it does not. For a bucket, `s3` says it.
    package var log: ConfiguredPath?
    /// Decrypts its standard input to its standard output. The agent's own user runs it.
    package var decrypt: ConfiguredCommand?
    /// The path of the dump in a tar or zip archive that has several, with `*` and `?`.
    package var member: String?
    /// How to restore PostgreSQL; `nil` if that is not configured.
    package var restore: RestoreDefinition?
    /// Set if the store has dumps of another database. Only programs that have the drivers read its section.
    package var engine: (any EngineDefinition)?
    /// Set if `restic` has a whole Docker Compose application.
    package var compose: ComposeDefinition?
    /// Patterns of the tables or directories that a restored copy may lack (glob(7)).
    package var ignore: [String]?
    /// Set if Holdfast takes these backups itself.
    package var take: TakeDefinition?

    private enum CodingKeys: String, CodingKey {
        case directory, s3, pgbackrest, restic, rds, files, command, names, log, decrypt, member, restore, compose,
            ignore, take
    }

    package typealias Bucket = SideBySide<BucketDefinition, AWSServiceDefinition>
    package typealias RDS = SideBySide<RDSBackupDefinition, AWSServiceDefinition>
}

extension BackupDefinition {
    /// The repository with the dumps that Holdfast takes.
    package var ownRepository: ResticDefinition? { names == nil ? restic : nil }

    /// The steps that these settings allow.
    package var actions: [BackupAction] {
        guard rds != nil || files != nil || command != nil || restore != nil || engine != nil || compose != nil else {
            return [.test]
        }
        let switches: Bool = restore.map { $0.replaces != nil } ?? command?.switches ?? true
        return switches ? BackupAction.allCases : [.test, .restore, .discard]
    }

    /// Suffixes that backup and copy programs give to unfinished files.
    package static let unfinishedSuffixes: [String] = [".tmp", ".part", ".partial", ".new"]

    /// Refuses settings that contradict each other, or that name no place.
    ///
    /// - Parameter key: where agent.yaml defines it.
    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    package func validate(at key: String) throws(PortError) {
        let sources: [Any?] = [pgbackrest, rds, files, command]
        guard storeCount + sources.count(where: { $0 != nil }) == 1 else {
            throw PortError(.rejected, "\(key): write one of directory, s3, pgbackrest, restic, rds, files or command")
        }
        if files != nil || command != nil, names != nil || log != nil || restore != nil {
            throw PortError(.rejected, "\(key): names, log and restore are for PostgreSQL; remove them")
        }
        if let engine {
            let section: String = "\(key).\(type(of: engine).key)"
            guard storeCount == 1, log == nil, s3?.own.log == nil, member == nil, restore == nil else {
                throw PortError(.rejected, "\(section) needs directory, s3 or restic, without log, member and restore")
            }
            try engine.validate(at: section)
        }
        if let compose {
            guard ownRepository != nil, engine == nil, restore == nil else {
                throw PortError(.rejected, "\(key).compose needs restic, without names, restore and another database")
            }
            try compose.validate(at: "\(key).compose")
        }
        if pgbackrest != nil, names != nil || log != nil {
            throw PortError(.rejected, "\(key): pgBackRest finds its own backups and WAL; remove names and log")
        }
        if store == nil, member != nil {
            throw PortError(.rejected, "\(key).member works only with directory, s3, or restic and names; remove it")
        }
        if store == nil, files?.tar == nil, decrypt != nil {
            throw PortError(
                .rejected,
                "\(key).decrypt works only with directory, s3, files.tar, or restic and names; remove it"
            )
        }
        if decrypt?.words.isEmpty == true {
            throw PortError(.rejected, "\(key).decrypt is empty: write a command, such as [gpg, --batch, --decrypt]")
        }
        if let restore, restore.replaces != nil, restore.programs == nil {
            throw PortError(
                .rejected,
                "\(key).restore.programs is missing: name the programs of the server that it replaces"
            )
        }
        try validateTaking(at: key)
        try pgbackrest?.validate(at: "\(key).pgbackrest")
        try files?.validate(at: "\(key).files")
        try command?.validate(at: "\(key).command")
        if let rds {
            guard names == nil, log == nil, restore == nil else {
                throw PortError(.rejected, "\(key): names, log and restore are for files; remove them beside rds")
            }
            return try rds.own.validate(at: "\(key).rds", rds.shared)
        }
        guard s3 == nil || log == nil else {
            throw PortError(.rejected, "\(key).log: is a directory; write a prefix in the bucket as s3.log")
        }
    }

    private func validateTaking(at key: String) throws(PortError) {
        try validateStore(at: key)
        if restic != nil, log != nil || names != nil && take != nil {
            throw PortError(.rejected, "\(key): Holdfast finds its own dumps in restic; remove names and log")
        }
        if ownRepository != nil, compose == nil, engine == nil, restore?.database == nil {
            throw PortError(.rejected, "\(key).restore.database is missing: name the database in the dumps")
        }
        if take == nil, pgbackrest?.copies?.isEmpty == false {
            throw PortError(.rejected, "\(key).pgbackrest.copies works only with take; add take, or remove copies")
        }
        guard let take else { return }
        guard restic != nil || files?.restic != nil || pgbackrest != nil else {
            throw PortError(.rejected, "\(key).take works only with restic, files.restic or pgbackrest")
        }
        if take.logEvery != nil, engine?.supportsLog != true {
            throw PortError(.rejected, "\(key).take.log_every works only with mysql")
        }
        if take.every != nil, files == nil, compose == nil, engine == nil, restore?.replaces == nil {
            throw PortError(.rejected, "\(key).restore.replaces is missing: name the entry under databases to back up")
        }
        if let data = files?.path.path.pathSegments,
            take.copies?.contains(where: { $0.directory?.pathSegments.starts(with: data) == true }) == true
        {
            throw PortError(.rejected, "\(key).take.copies: a repository is inside files.path; move it")
        }
        try take.validate(at: "\(key).take", into: restic ?? files?.restic)
    }
}

/// A bucket with backups, as agent.yaml defines it. How to reach it stands beside it.
package struct BucketDefinition: Sendable, Codable {
    package var bucket: String
    /// The prefix below which every entry is one backup; without it the whole bucket.
    var prefix: String?
    /// The prefix below which the server archives its WAL; `nil` if it does not.
    var log: String?

    /// Ends with `/`, or is empty.
    package var backupFolder: String { Self.folder(prefix ?? "") }
    package var logFolder: String? { log.map(Self.folder) }

    /// Keys never begin with `/`, even if the configuration has one.
    private static func folder(_ text: String) -> String {
        let name = text.drop { $0 == "/" }
        return name.isEmpty || name.hasSuffix("/") ? String(name) : "\(name)/"
    }

    /// - Parameter key: where agent.yaml defines it.
    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    func validate(at key: String) throws(PortError) {
        try Self.validate(name: bucket, at: key)
        guard logFolder != backupFolder else {
            throw PortError(.rejected, "\(key).log: is where the backups are; give the WAL its own prefix")
        }
    }

    /// - Throws: ``PortError/Code/rejected`` for what cannot be the name of a bucket.
    static func validate(name: String, at key: String) throws(PortError) {
        guard name.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._-]*/) == nil else { return }
        throw PortError(.rejected, "\(key).bucket: write its name only, such as acme-backups")
    }
}
