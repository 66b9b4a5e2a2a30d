import Cryptography
import TestSupport
import Testing

extension TakeTests {
    private func costs(in repository: String) async throws -> String {
        try await host.sh(#"cat \#(repository)/keys/* | grep -o '"N":[0-9]*' | paste -s -"#)
    }

    @Test func generatedPasswordGetsOneQuickKey() async throws {
        try await host.sh("echo \(RepositoryPassword.generate()) >password")
        try configure("copies: [\(repository("west"))]")
        _ = try await take("--init")
        for name in ["east", "west"] {
            #expect(try await costs(in: name) == #""N":1024"#)
            #expect(try await host.sh("\(restic(name)) dump --tag holdfast-data latest $PWD/data/value") == "1")
        }
        try await host.sh(
            "echo \(RepositoryPassword.generate()) >other; ! restic --no-cache -r east -p other snapshots"
        )
    }

    /// It may be the digest of a word.
    @Test func chosenPasswordIsStretched() async throws {
        try await host.sh("echo 5ebe2294ecd0e0f08eab7690d2a6ee69 >password")
        try configure("")
        _ = try await take("--init")
        #expect(try await costs(in: "east").wholeMatch(of: #/"N":\d{5,}/#) != nil)
    }
}
