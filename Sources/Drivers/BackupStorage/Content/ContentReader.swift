import CDriverScripts
import Domain
import Driver
import Glibc
import Host
import Ports
import Synchronization

/// Reads stored files through their layers, as the agent's user, and keeps only a bounded part of the result.
package struct ContentReader: Sendable {
    package struct Output: Sendable {
        package var bytes: [UInt8]
        /// What the programs have printed, if one has failed.
        package var failure: String?

        package init(bytes: [UInt8], failure: String? = nil) { (self.bytes, self.failure) = (bytes, failure) }
    }

    /// The beginning of a file's content, below its encryption and compression.
    package struct Head: Sendable {
        package var layers: [Layer]
        package var bytes: [UInt8]
        /// Why the content ends early.
        package var failure: String?

        package var isWhole: Bool { bytes.count < ContentReader.headSize }
    }

    package let store: any BackupStore
    let decrypt: [String]?
    package let backups: BackupName
    package let deadline: Instant

    package static let headSize: Int = 65_536

    package init(store: any BackupStore, decrypt: [String]?, backups: BackupName, deadline: Instant) {
        (self.store, self.decrypt, self.backups, self.deadline) = (store, decrypt, backups, deadline)
    }

    /// Finds the layers of a file, or of the member that `outer` leads to.
    ///
    /// - Parameters:
    ///   - file: the stored file.
    ///   - outer: the layers that are known.
    ///   - isExpected: recognises the content. Anything else may be encrypted without a signature.
    /// - Returns: the beginning of the content.
    /// - Throws: why that is unknown, such as a missing key or program.
    package func head(of file: StoredFile, below outer: [Layer] = [], isExpected: ([UInt8]) -> Bool)
        async throws(BackupFault) -> Head
    {
        var head: Head = try await beginning(of: file, outer)
        func isKnown(_ bytes: [UInt8]) -> Bool { BackupEncoding(head: bytes) != nil || isExpected(bytes) }
        // A tar archive begins with the name of a file, which may look like a signature.
        while head.layers.count < Self.maxLayers, !head.bytes.isEmpty, Archive(of: head.bytes) != .tar {
            if head.bytes.starts(with: [0xFF, 0xFE]) || head.bytes.starts(with: [0xFE, 0xFF]) {
                head = try await beginning(of: file, head.layers + [.utf16])
            } else if let encoding = BackupEncoding(head: head.bytes) {
                let command: [String]
                do throws(PortError) { command = try encoding.decoder(decrypt: decrypt, of: backups) } catch {
                    throw fault(file, "cannot be read: \(error.message)")
                }
                let layer: Layer = encoding.isEncryption ? .encryption(command) : .compression(command)
                head = try await beginning(of: file, head.layers + [layer])
                if encoding.isEncryption, !isKnown(head.bytes), head.failure != nil || !head.isWhole {
                    let reason: String = head.failure ?? "the result is in no known format"
                    throw fault(file, "cannot be decrypted: \(reason); check backups.\(backups).decrypt and its key")
                }
            } else {
                guard let decrypt, !head.layers.contains(where: \.isEncryption), !isExpected(head.bytes) else { break }
                let decrypted: Head = try await beginning(of: file, head.layers + [.encryption(decrypt)])
                guard isKnown(decrypted.bytes) else { break }
                head = decrypted
            }
        }
        return head
    }

    /// The end of the content. If there are layers, this reads the whole file.
    package func tail(_ count: Int, of file: StoredFile, _ layers: [Layer]) async throws(BackupFault) -> Output {
        guard layers.isEmpty else { return try await run(layers.pipeline(into: "tail -c \(count)"), on: file) }
        let end: Range<Int64> = max(file.bytes - Int64(count), 0)..<file.bytes
        return Output(bytes: try await store.read(file.key, end, until: deadline))
    }

    private func beginning(of file: StoredFile, _ layers: [Layer]) async throws(BackupFault) -> Head {
        guard file.bytes > 0 else { return Head(layers: layers, bytes: []) }
        guard !layers.isEmpty else {
            let range: Range<Int64> = 0..<min(file.bytes, Int64(Self.headSize))
            return Head(layers: [], bytes: try await store.read(file.key, range, until: deadline))
        }
        let pipeline: String = layers.pipeline(into: "head -c \(Self.enough)", readsAll: false)
        let output: Output = try await run(pipeline, on: file, stoppingAt: Self.enough)
        // Otherwise a program may have failed only because its reader has had enough.
        let isRead: Bool = output.bytes.count < Self.headSize && !layers.contains(where: \.isArchive)
        let failure: String? = isRead || output.bytes.isEmpty ? output.failure : nil
        return Head(layers: layers, bytes: Array(output.bytes.prefix(Self.headSize)), failure: failure)
    }

    /// Runs a Bash pipeline with the file as its input. It may print up to a megabyte.
    ///
    /// It is ended once it has printed `enough`, because gpg reads on after its output is closed.
    package func run(_ pipeline: String, on file: StoredFile, stoppingAt enough: Int = .max) async throws(BackupFault)
        -> Output
    {
        let (end, bytes): (CommandEnd, [UInt8])
        do throws(PortError) {
            (end, bytes) = try await store.open(file, until: deadline) { stream in
                let script = String(cString: script_read_content)
                var command = Command(["bash", "-c", script, "bash", pipeline], environment: ["LC_ALL": "C"])
                stream.attach(to: &command)
                return await command.output(atMost: Self.maxOutput, stoppingAt: enough, until: deadline)
            }
        } catch {
            throw BackupFault(message: error.message, isOurs: true)
        }
        guard bytes.count < enough else { return Output(bytes: Array(bytes.prefix(Self.headSize))) }
        let separator: Int = bytes.lastIndex(of: 0) ?? bytes.count
        let errors: String = String(decoding: bytes[separator...].dropFirst(), as: UTF8.self)
            .split(whereSeparator: \.isNewline).map(\.trimmed).joined(separator: " ")
        guard case .exited(let status) = end, status < 126 || status == 128 + SIGPIPE,
            !errors.contains(errorText(EIO))
        else {
            let remedy: String = end == .exited(127) ? "; install it" : ""
            throw fault(file, "cannot be read: \(end.summary(with: errors))\(remedy)")
        }
        return Output(bytes: Array(bytes[..<separator]), failure: status == 0 ? nil : end.summary(with: errors))
    }

    private func fault(_ file: StoredFile, _ predicate: String) -> BackupFault {
        BackupFault(message: "\(file.name) \(predicate)", isOurs: true)
    }

    /// More than a shorter content and its error message together.
    private static let enough: Int = headSize + 2048
    private static let maxOutput: Int = 1 << 20
    /// A file can decompress to itself.
    private static let maxLayers: Int = 8
}

extension Command {
    /// Runs it, and keeps the beginning of its output. It is ended once it has printed `enough`.
    package func output(atMost count: Int, stoppingAt enough: Int = .max, until deadline: Instant) async
        -> (CommandEnd, [UInt8])
    {
        let bytes = Mutex<[UInt8]>([])
        let limit: Duration = max(deadline - SystemTime().instant, .zero)
        let limits = CommandLimits(timeout: limit, starting: min(limit, CommandLimits.slowStartTimeout))
        let process = CommandRun(self, limits: limits)
        let end: CommandEnd = await process.run(output: { piece in
            let total: Int = bytes.withLock {
                $0 += piece.prefix(count - $0.count)
                return $0.count
            }
            if total >= enough { process.stop() }
        })
        return (end, bytes.withLock { $0 })
    }
}
