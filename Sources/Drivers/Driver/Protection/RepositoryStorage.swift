import Domain
import FoundationEssentials

/// Where one repository is kept, as far as that decides whether its host could destroy it.
package struct RepositoryStorage: Sendable {
    package enum Kind: Sendable {
        case bucket(RepositoryBucket)
        /// It speaks restic's REST protocol.
        case restServer(RESTServer)
        /// A directory, here or over SFTP. Whoever writes a repository there can delete it.
        case files
        /// Holdfast cannot test it.
        case other
    }

    /// As in messages, without secrets.
    package let name: String
    package let kind: Kind

    package init(_ name: String, _ kind: Kind) { (self.name, self.kind) = (name, kind) }
}

/// Whether the credentials on a host can destroy one repository (safety contract, 3.16).
struct Protection: Hashable, Codable, Sendable {
    enum Verdict: String, Codable, Sendable {
        /// The bucket has refused to delete a locked version.
        case objectLock
        /// The server has refused to delete and to overwrite.
        case appendOnly
        /// The server has refused to delete, but not to overwrite.
        case overwritable
        case exposed
        /// The test cannot run until an operator acts, for example because the key lacks a right.
        case denied
        /// It could not be tested now.
        case unknown
    }

    /// The locks that Holdfast has placed on all objects.
    struct Locks: Hashable, Codable, Sendable {
        var until: Timestamp
        /// Every object that was there at this time has one.
        var since: Timestamp
    }

    var verdict: Verdict
    /// Why it is not protected.
    var reason: String = ""
    var testedAt: Timestamp
    var locks: Locks?
    /// When it was last known to have this set's backups. A copy may be empty, or another plan's.
    var filledAt: Timestamp?

    /// Retention then needs another credential.
    var refusesDeletion: Bool { verdict == .appendOnly || verdict == .overwritable }

    /// How long at least an operator has to notice an attack.
    static let window: Duration = .seconds(14 * 86_400)
}

/// The protection of each repository of a set, by its ``RepositoryStorage/name``, as this host has last found it.
struct ProtectionRecord: Hashable, Codable, Sendable {
    var repositories: [String: Protection] = [:]
    /// When objects are locked next, even if no backup is due.
    var dueAt: Timestamp?

    /// Whether some repository would survive an attack on this host; `nil` if recent tests do not say.
    func isProtected(at now: Timestamp, maxAge: Duration) -> Bool? {
        let verdicts: [Bool?] = repositories.map { name, protection in
            // Root can delete the files of a server on this host.
            if name.namesLoopback { return false }
            guard let filled = protection.filledAt,
                [protection.testedAt, filled].allSatisfy({ (.zero...maxAge).contains(now - $0) })
            else { return nil }
            switch protection.verdict {
            case .appendOnly: return true
            case .objectLock:
                return protection.locks.flatMap { now - $0.since <= maxAge && $0.until > now ? true : nil }
            case .overwritable, .exposed: return false
            case .denied, .unknown: return nil
            }
        }
        return verdicts.contains(true) ? true : verdicts.isEmpty || verdicts.contains(nil) ? nil : false
    }
}

extension Restic {
    var storage: RepositoryStorage {
        let variables: [String: String] = ProcessInfo.processInfo.environment.merging(storageVariables) { $1 }
        let location: String = definition.repository
        if let bucket = RepositoryBucket(location, variables: variables) {
            return RepositoryStorage(description, .bucket(bucket))
        }
        if let server = RESTServer(location, variables: variables) {
            return RepositoryStorage(description, .restServer(server))
        }
        return RepositoryStorage(
            description,
            definition.directory != nil || location.hasPrefix("sftp:") ? .files : .other
        )
    }
}
