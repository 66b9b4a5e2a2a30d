import AgentFile
import Domain
import Driver
import HTTP
import Host
import Ports

/// A kind of backup that is one file.
package struct FileFormat: Sendable {
    /// Such as `tar archive`.
    package let title: String
    /// Whether content that begins with these bytes has this format.
    let recognizes: @Sendable ([UInt8]) -> Bool

    package init(_ title: String, recognizes: @escaping @Sendable ([UInt8]) -> Bool) {
        (self.title, self.recognizes) = (title, recognizes)
    }
}

/// Backups of one format in one store, which may be compressed and encrypted. Each is one file.
package struct BackupFiles: Sendable {
    package let store: any BackupStore
    private let format: FileFormat
    private let decrypt: [String]?
    private let name: BackupName

    package init(_ format: FileFormat, in store: any BackupStore, decrypt: [String]?, named name: BackupName) {
        (self.format, self.store, self.decrypt, self.name) = (format, store, decrypt, name)
    }

    package func defect(in environment: [String: String]) -> String? {
        store.defect(in: environment)
            ?? decrypt.flatMap { Command($0).defect(in: environment) }.map { "decrypt: \($0)" }
    }

    /// Beside a readable file, an encrypted one of the same name is its signature or its copy for another site.
    package func list(_ filter: StoreFilter, within limit: Duration) async throws(PortError) -> [BackupFacts] {
        let files: [StoredFile] = try await store.list(filter, within: limit).filter { !$0.name.isSidecar }
        let names: Set<String> = Set(files.map(\.name))
        return files.compactMap { file in
            let suffix: String = file.name.fileSuffix
            let original = String(file.name.dropLast(suffix.count + 1))
            if BackupEncoding.encryptionSuffixes.contains(suffix), names.contains(original) { return nil }
            let bytes = UInt64(clamping: file.bytes)
            return BackupFacts(file: file.name, created: file.created, modified: file.modified, bytes: bytes)
        }
    }

    /// A young file counts as soon as its content proves that it is complete. `read` is told whether the file is young.
    package func inspect(_ backup: BackupFacts, _ read: (Bool) async throws(PortError) -> BackupFacts)
        async throws(PortError) -> BackupFacts
    {
        let modified: Timestamp = backup.file?.written.upperBound ?? backup.point.time
        let isYoung: Bool = modified.isWithin(BackupFacts.settling, of: SystemTime().wall)
        do throws(PortError) { return try await read(isYoung) } catch {
            guard isYoung, error.code != .rejected else { throw error }
            var facts: BackupFacts = backup
            let reason: String = "it may still be growing (\(error.message))"
            facts.condition = .unfinished(reason, settles: modified + BackupFacts.settling)
            return facts
        }
    }

    /// Finds out how the file is compressed and encrypted; `nil` if its content has another format.
    ///
    /// - Throws: ``PortError/Code/damaged`` if it cannot be decompressed. A wrong key says nothing about the backup.
    package func decode(_ backup: BackupFacts) async throws(PortError) -> DecodedFile? {
        let (bytes, modified): (UInt64, Timestamp?) = (backup.point.bytes ?? 0, backup.file?.written.upperBound)
        let file = StoredFile(
            key: store.prefix + backup.name,
            name: backup.name,
            bytes: Int64(clamping: bytes),
            modified: modified ?? backup.point.time
        )
        let deadline: Instant = SystemTime().instant + CommandLimits.day
        let reader = ContentReader(store: store, decrypt: decrypt, backups: name, deadline: deadline)
        let head: ContentReader.Head
        do throws(BackupFault) { head = try await reader.head(of: file, isExpected: format.recognizes) } catch {
            // A file that is still being written may fail to decrypt.
            throw PortError(decrypt == nil ? .rejected : .unavailable, error.message)
        }
        if format.recognizes(head.bytes) { return DecodedFile(store: store, file: file, layers: head.layers) }
        if let failure = head.failure { throw PortError(.damaged, "it is truncated or corrupt (\(failure))") }
        // Not every cipher has a signature, or notices a wrong key.
        guard decrypt != nil, head.layers.allSatisfy(\.isEncryption), head.bytes.contains(where: { $0 >= 0x80 }) else {
            return nil
        }
        throw PortError(.unavailable, "backups.\(name).decrypt prints no \(format.title); check its key and cipher")
    }
}

/// A stored file whose layers are known.
package struct DecodedFile: Sendable {
    let store: any BackupStore
    let file: StoredFile
    let layers: [Layer]

    /// Lets `work` read its content. Nothing decrypted is stored on the way.
    package func open<Value>(_ work: (BackupStream) async throws(PortError) -> Value) async throws(PortError) -> Value {
        try await store.open(file, until: SystemTime().instant + CommandLimits.day) { stream async throws(PortError) in
            try await work(stream.filtered(by: layers.map { $0.filter(readsAll: true) }))
        }
    }
}

extension Timestamp {
    /// In both directions, because the storage has a clock of its own.
    package func isWithin(_ limit: Duration, of now: Timestamp) -> Bool { max(self - now, now - self) < limit }
}
