import Domain
import Ports
import Testing

@testable import Driver

/// Safety contract, 3.16: a neighbour neither adds to a set of backups nor expires them.
struct AuthorshipTests {
    private func author(_ id: String = "shop", of cluster: String?) -> BackupAuthor {
        var author = BackupAuthor(id: id, epoch: 1)
        author.cluster = cluster
        return author
    }

    /// `earlier` have taken a backup each on the host `first`, the oldest first.
    private func verdict(
        _ own: BackupAuthor,
        on host: String = "second",
        after earlier: [BackupAuthor],
        by takeover: BackupTakeover? = nil,
        hasRestored: Bool = false,
        identity: String? = nil
    ) -> String {
        let backups = earlier.enumerated().map { index, author in
            var backup = TakenBackup(name: "\(index)", start: Timestamp(milliseconds: Int64(index)), author: author)
            (backup.host, backup.identity) = ("first", "production")
            return backup
        }
        let authorship = Authorship(
            name: "main",
            own: own,
            formerID: "former",
            host: host,
            hasRestored: hasRestored,
            identity: identity
        )
        do { return "takeovers \(try authorship.author(after: backups, by: takeover).takeovers)" } catch {
            return error.message
        }
    }

    @Test func applicationOfAnotherClusterIsRefused() {
        let (production, staging, old) = (author(of: "production"), author(of: "staging"), author(of: nil))
        #expect(verdict(staging, after: [production]).contains("is of the cluster production"))
        #expect(verdict(staging, after: [production, old]).contains("is of the cluster production"))
        #expect(verdict(production, after: [old]) == "takeovers 0")
        #expect(verdict(production, after: [production, old]) == "takeovers 0")
        #expect(verdict(production, after: [author("former", of: nil)]) == "takeovers 0")
    }

    @Test func aClusterIsKnownByItsAuthorities() {
        func trusting(_ authorities: Set<String>) -> BackupAuthor {
            var author = author(of: "acme")
            author.authorities = authorities
            return author
        }
        #expect(verdict(trusting(["b"]), after: [trusting(["a"]), trusting([])]).contains("another CA"))
        #expect(verdict(trusting(["b"]), after: [trusting(["a"]), trusting(["a", "b"])]) == "takeovers 0")
        #expect(verdict(trusting(["b"]), after: [trusting([])]) == "takeovers 0")
    }

    @Test func aNamesakeWithOtherDataCannotTakeOver() {
        let (new, earlier) = (author("new", of: nil), [author("old", of: nil)])
        #expect(
            verdict(new, on: "first", after: earlier, by: .ofSameData, identity: "staging").contains(
                "has not restored it"
            )
        )
        #expect(verdict(new, on: "first", after: earlier, by: .ofSameData, identity: "production") == "takeovers 1")
    }

    @Test func takeoverNeedsEvidenceOfTheSameData() {
        let (new, earlier) = (author("new", of: nil), [author("old", of: nil)])
        #expect(verdict(new, after: earlier).contains("restore its data here"))
        #expect(verdict(new, after: earlier, by: .ofSameData).contains("--replica-of first"))
        #expect(verdict(new, after: earlier, by: .ofReplica(host: "third")).contains("has not restored it"))
        #expect(verdict(new, after: earlier, by: .ofReplica(host: "first")) == "takeovers 1")
        #expect(verdict(new, after: earlier, by: .ofSameData, hasRestored: true) == "takeovers 1")
        #expect(verdict(new, on: "first", after: earlier, by: .ofSameData) == "takeovers 1")
        #expect(verdict(new, on: "first", after: earlier).hasSuffix("--take-over"))
    }
}
