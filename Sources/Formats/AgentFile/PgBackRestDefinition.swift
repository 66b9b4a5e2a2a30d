import ConfigurationFile
import Ports

/// One stanza in one pgBackRest repository, as agent.yaml defines it.
package struct PgBackRestDefinition: Hashable, Sendable, Codable {
    package var stanza: String
    /// pgBackRest's configuration file; `nil` for its default.
    package var config: ConfiguredPath?
    var repo: Int?
    /// Further repositories into which `take` backs up.
    package var copies: [Int]?
    var fullEvery: ConfiguredDuration?

    private enum CodingKeys: String, CodingKey {
        case stanza, config, repo, copies
        case fullEvery = "full_every"
    }

    /// The number in `repo1-path`.
    package var repository: Int { repo ?? 1 }

    /// The backups in between are differential.
    package var fullInterval: Duration { fullEvery?.value ?? .seconds(604_800) }

    /// - Parameter key: the key of this definition in agent.yaml, such as `backups.main.pgbackrest`.
    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    package func validate(at key: String) throws(PortError) {
        guard stanza.wholeMatch(of: /[A-Za-z0-9_][A-Za-z0-9._-]*/) != nil else {
            throw PortError(.rejected, "\(key).stanza: write the name that pgbackrest info shows, such as main")
        }
        guard (1...256).contains(repository) else {
            throw PortError(.rejected, "\(key).repo: write the number of the repository, such as 2 for repo2-path")
        }
        let all: [Int] = [repository] + (copies ?? [])
        guard Set(all).count == all.count, all.allSatisfy({ (1...256).contains($0) }) else {
            throw PortError(.rejected, "\(key).copies: write the number of each other repository once, such as [2]")
        }
    }
}
