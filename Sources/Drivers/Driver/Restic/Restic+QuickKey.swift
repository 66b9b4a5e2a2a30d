import AWS
import Cryptography
import Domain
import FoundationEssentials
import Host
import Ports

// restic spends half a second of each start on stretching the password, and a backup starts it up to a dozen times.
// A random password needs no stretching, but no option of restic turns it off.
extension Restic {
    /// A file in `keys/` (restic's design document, "Keys, Encryption and MAC").
    private struct KeyFile: Encodable {
        let created: String
        let username: String = "holdfast"
        let kdf: String = "scrypt"
        let n: UInt64
        let r: UInt64
        let p: UInt64
        let salt: Data
        let data: Data

        private enum CodingKeys: String, CodingKey {
            case created, username, kdf, r, p, salt, data
            case n = "N"
        }
    }

    private struct ListedKey: Decodable { let id: String }

    /// Replaces the key of a new repository with one that the same password opens at once. It does nothing if a person
    /// has chosen the password, or if only restic can write to the storage. A failure may leave both keys.
    func installQuickKey() async throws(PortError) {
        let password = Secret(TextFile.read(definition.passwordFile.path)?.trimmed ?? "")
        guard RepositoryPassword.isGenerated(password), let write = keyWriter else { return }
        let keys: [ListedKey] = try await list(["key", "list", "--json"], within: Self.keyTimeLimit).found
        guard keys.count == 1, let slow = keys.first, let file = try await quickKey(for: password) else { return }
        let id: String = SHA256(of: file).hex
        guard try await write(file, "keys/\(id)") else { return }
        // restic never removes the key that it has opened, so this proves that the new one works.
        try await run(["key", "remove", "--key-hint=\(id)", slow.id])
    }

    /// `nil` if the system's policy forbids an algorithm, as in FIPS mode.
    private func quickKey(for password: Secret) async throws(PortError) -> [UInt8]? {
        let tool = BackupTool(command(["cat", "masterkey", "--quiet"]), within: Self.keyTimeLimit)
        // Warnings may surround it.
        let output = String(decoding: try await tool.output(atMost: 65_536), as: UTF8.self)
        guard let master = output.firstMatch(of: #/\{\s*"mac":\s*\{[^}]*\}[^}]*\}/#)?.output else { return nil }
        let salt: [UInt8] = (0..<64).map { _ in .random(in: 0...255) }
        let cost = ResticCipher.Cost(n: 1024, r: 8, p: 1)
        guard let sealed = try? ResticCipher(password: password, salt: salt, cost: cost).seal(Secret(master.utf8))
        else { return nil }
        let now: String = SystemTime().wall.description
        let file = KeyFile(created: now, n: cost.n, r: cost.r, p: cost.p, salt: Data(salt), data: Data(sealed))
        return (try? JSONEncoder().encode(file)).map(Array.init)
    }

    /// Returns `false` if it has written nothing.
    private typealias Writer = (_ content: [UInt8], _ name: String) async throws(PortError) -> Bool

    /// Storage that refuses deletions would keep both keys, and the second would outlive a `restic key passwd`.
    private var keyWriter: Writer? {
        if let directory = definition.directory {
            return { content, name async throws(PortError) in
                try await DedicatedThread.run { () throws(PortError) in
                    try DurableFile.replace("\(directory)/\(name)", with: content)
                }
                return true
            }
        }
        guard case .bucket(let bucket) = storage.kind else { return nil }
        return { content, name async throws(PortError) in
            let key: String = bucket.prefix + name
            let (client, deletion): (ContentClient, Result<[UInt8], AWSFailure>) = await bucket.connect(
                needing: "s3:DeleteObject and s3:PutObject"
            ) { $0.deleting(key: key) }
            guard case .success = deletion else { return false }
            do throws(AWSFailure) { _ = try await client.askBriefly(client.bucket.writing(content, to: key)) } catch {
                throw PortError(.unavailable, error.message)
            }
            return true
        }
    }

    private static let keyTimeLimit: Duration = .seconds(60)
}
