import Ports

/// A bucket with backups, as agent.yaml defines it. How to reach it stands beside it.
package struct BucketDefinition: Sendable, Codable {
    package var bucket: String
    /// The prefix below which every entry is one backup; without it the whole bucket.
    var prefix: String?
    /// The prefix below which the server archives its log; `nil` where it does not.
    var log: String?

    /// Ends with `/`, or is empty.
    package var backupFolder: String { Self.folder(prefix ?? "") }
    package var logFolder: String? { log.map(Self.folder) }

    /// Keys never begin with `/`, even if people write it.
    private static func folder(_ text: String) -> String {
        let name = text.drop { $0 == "/" }
        return name.isEmpty || name.hasSuffix("/") ? String(name) : "\(name)/"
    }

    /// - Parameter key: where agent.yaml defines it.
    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    func validate(at key: String) throws(PortError) {
        try Self.validate(name: bucket, at: key)
        guard logFolder != backupFolder else {
            throw PortError(.rejected, "\(key).log: is where the backups are; give the log a prefix of its own")
        }
    }

    /// - Throws: ``PortError/Code/rejected`` for what cannot be the name of a bucket.
    static func validate(name: String, at key: String) throws(PortError) {
        guard name.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._-]*/) == nil else { return }
        throw PortError(.rejected, "\(key).bucket: write its name only, such as acme-backups")
    }
}
