import AgentFile
import BackupStorage
import CDriverScripts
import ConfigurationFile
import Cryptography
import Domain
import Driver
import Glibc
import Host
import Ports

// The agent's user decrypts, because it has the keys. All else runs as the owner of the copy, and isolated.
extension StoredBackups {
    func unpack(_ backup: Backup, wal: [StoredFile], into copy: CopyDirectory) async throws(PortError) -> String {
        let source: ReadableBackup = try await scanner.fetch(backup, wal: wal, into: copy)
        let manifest: String = "\(source.path)/\(BackupManifest.name)"
        let sizes: [String] = try await copy.owner.lines(of: ["awk", Self.manifestSize, manifest])
        let bytes: Int64 = sizes.last.flatMap { Int64($0) } ?? backup.bytes
        try FreeSpace(path: copy.path).require(bytes)
        // Tablespaces become directories of the copy, wherever they were.
        if access("\(source.path)/PG_VERSION", F_OK) == 0 {
            let command: [String] = ["cp", "-RL", "--preserve=mode,timestamps", "--reflink=auto", source.path, "data"]
            try await copy.write(bytes, by: command, hasNetwork: false)
        } else {
            async let _ = copy.reportProgress("copying the backup", of: UInt64(clamping: bytes)) { await copy.size }
            for (part, name, layers) in try await tarFiles(of: backup) {
                let folder: String = part == "base" ? "." : part == "pg_wal" ? part : "pg_tblspc/\(part)"
                let sink: String = Archive.tar.extracting("", into: "data/\(folder)")
                try await copy.pipe("\(source.path)/\(name)", through: layers, into: sink)
            }
            try await copy.owner.run(["cp", manifest, "\(copy.data)/"])
        }
        var unpacked: Backup = backup
        unpacked.version = TextFile.value("\(copy.data)/PG_VERSION").flatMap { Int($0) }
        try await copy.requirePrograms(for: unpacked)
        copy.print("comparing it with its manifest")
        // The WAL is read later, when it is applied.
        do throws(PortError) {
            try await copy.enclosed.run([
                copy.program("pg_verifybackup"), "--no-parse-wal", "--exit-on-error", "--quiet", "data",
            ])
        } catch {
            throw error.blamingBackup(inDrill: copy.isTest)
        }
        guard let log = source.log, !wal.isEmpty else { return "false" }
        let directory: String = try await decrypt(wal, in: log, for: copy)
        let suffixes: Set<String> = Set(wal.compactMap { WALFileName($0.name)?.suffix })
        // PostgreSQL reads ahead of its target, so a bad file only ends the WAL. The replay notices an early end.
        return #"""
            for suffix in \#(suffixes.sorted().map { "'\($0)'" }.joined(separator: " ")); do
                file=\#(ShellText.word(directory))/$1$suffix
                [ ! -e "$file-failed" ] || exit 1
                [ -f "$file" ] || continue
                \#(choiceOfReader)
                $reader <"$file" >"$2" && exit 0 || exit 1
            done
            exit 1
            """#
    }

    /// Makes a dump readable for the owner of the copy. SQL keeps the layers that can be undone while it is loaded.
    func open(_ dump: Dump, of backup: Backup, in copy: CopyDirectory) async throws(PortError) -> (String, [Layer]) {
        let file: String = try await scanner.fetch(backup, wal: [], into: copy).path
        let expanded: String = "\(copy.path)/expanded"
        let isPrivate: Bool = await copy.isPrivate(file)
        if isPrivate { copy.print("copying the dump, which \(copy.definition.owner) may not read") }
        if backup.isDirectory {
            guard isPrivate else { return (file, []) }
            // tar follows no links.
            let (parent, name): (String, String) = (String(file.dropLast(file.lastPathPart.count)), file.lastPathPart)
            let source: String = "tar -C \(ShellText.word(parent)) --no-unquote -cf - \(ShellText.word("./\(name)"))"
            try await copy.pipe(from: source, into: Archive.tar.extracting("", into: "expanded"))
            return ("\(expanded)/\(name)", [])
        }
        if dump.format == .directory, case .archive(let archive, let member)? = dump.layers.last {
            let folder = String(member.dropLast(Dump.contents.count))
            try await copy.pipe(
                file,
                through: dump.layers.dropLast(),
                into: archive.extracting(folder, into: "expanded")
            )
            return ("\(expanded)/\(folder)", [])
        }
        // Parallel jobs need a file in which they can seek.
        let count: Int = dump.layers.lastIndex { !dump.isSQL || $0.isEncryption || $0.isArchive }.map { $0 + 1 } ?? 0
        guard count > 0 || isPrivate else { return (file, dump.layers) }
        try await copy.pipe(file, through: Array(dump.layers[..<count]), into: "cat >expanded")
        return (expanded, Array(dump.layers[count...]))
    }

    private func tarFiles(of backup: Backup) async throws(PortError) -> [(String, String, [Layer])] {
        let reader: ContentReader = reader()
        var found: [(String, String, [Layer])] = []
        do throws(BackupFault) {
            let files: [String: StoredFile] = try await scanner.files(of: backup, until: reader.deadline)
            for (part, file) in Backup.tarFiles(among: files).sorted(by: { $0.key < $1.key }) {
                let head: ContentReader.Head = try await reader.head(of: file) { Archive(of: $0) != nil }
                found.append((part, file.name.lastPathPart, head.layers))
            }
        } catch {
            throw PortError(.rejected, error.message)
        }
        return found
    }

    /// The restored server has no keys, so its WAL is decrypted beforehand. Returns the directory to read it from.
    private func decrypt(_ wal: [StoredFile], in log: String, for copy: CopyDirectory) async throws(PortError) -> String
    {
        guard let command = definition.decrypt?.words, let account = Account(name: copy.definition.owner) else {
            return log
        }
        let folder: String = "\(copy.path)/expanded"
        let owner: String = account.id == geteuid() ? "" : account.setpriv.joined(separator: " ")
        let options: [String] = [folder, owner, choiceOfReader, [Layer.encryption(command)].pipeline()]
        let script = String(cString: script_decrypt_wal)
        copy.print("decrypting the WAL")
        try await copy.owner.run(["mkdir", folder])
        for start in stride(from: 0, to: wal.count, by: Self.batchSize) {
            let paths: [String] = wal[start...].prefix(Self.batchSize).map { "\(log)/\($0.name)" }
            try await CopyDirectory.runAsAgent(script, options + paths, named: "decrypting the WAL")
        }
        // The replay may end before it.
        if let failed = wal.first(where: { access("\(folder)/\($0.name)-failed", F_OK) == 0 }) {
            copy.print("warning: \(failed.name) cannot be decrypted: the restore fails if it needs that file")
        }
        return folder
    }

    /// Sets `reader` to the command that decompresses `file`: an archive may change its compression at any segment.
    private var choiceOfReader: String {
        let cases: [String] = BackupEncoding.allCases.compactMap { encoding in
            guard let command = try? encoding.decoder(decrypt: nil, of: name) else { return nil }
            let patterns: String = encoding.signatures.map { "\(Hex.encode($0))*" }.joined(separator: "|")
            return "\(patterns)) reader='\(command.joined(separator: " "))' ;;"
        }
        return #"magic=$(od -An -N8 -tx1 "$file" | tr -d ' '); case $magic in \#(cases.joined()) *) reader=cat ;; esac"#
    }

    /// Adds up the files of a manifest, which gives the size without compression.
    private static let manifestSize: String = #"sub(/.*"Size": /, "") { bytes += $0 } END { printf "%.0f\n", bytes }"#
    /// So many paths fit on a command line.
    private static let batchSize: Int = 200
}

extension CopyDirectory {
    /// Whether only the agent may read it.
    fileprivate func isPrivate(_ file: String) async -> Bool {
        guard geteuid() == 0 else { return false }
        return await owner.end(of: ["test", "-r", file]).0 == .exited(1)
    }

    fileprivate func pipe(_ file: String, through layers: [Layer], into sink: String) async throws(PortError) {
        let count: Int = layers.lastIndex(where: \.isEncryption).map { $0 + 1 } ?? 0
        let rest: String = Array(layers[count...]).pipeline(into: sink)
        guard await isPrivate(file) || count > 0 else {
            return try await enclosed.run(Self.bash + ["{ \(rest); } <\(ShellText.word(file))"])
        }
        try await pipe(
            from: "\(Self.reading) if=\(ShellText.word(file)) | \(Array(layers[..<count]).pipeline())",
            into: rest
        )
    }

    /// The agent's user runs the source.
    fileprivate func pipe(from source: String, into sink: String) async throws(PortError) {
        let command: Command = try enclosed.command(Self.bash + [sink])
        try await Self.runAsAgent(#"\#(source) | "$@""#, command.arguments, named: "reading the backup")
    }

    fileprivate static func runAsAgent(_ script: String, _ arguments: [String], named name: String)
        async throws(PortError)
    {
        let command = Command(
            ["bash", "-o", "pipefail", "-c", script, "bash"] + arguments,
            environment: ["LC_ALL": "C"]
        )
        _ = try await rejecting { try await BackupTool(command, named: name).output(atMost: 0) }
    }

    /// The owner of the backups could replace one with a link to a file of root.
    private static let reading: String = "dd iflag=nofollow status=none bs=1M"
    private static let bash: [String] = ["env", "TMPDIR=.", "bash", "-o", "pipefail", "-c"]
}
