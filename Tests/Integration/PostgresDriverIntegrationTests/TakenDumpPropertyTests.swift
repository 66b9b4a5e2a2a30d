import Domain
import DumpDriver
import Foundation
import TestSupport
import Testing

@testable import PostgresFixtures

/// The restored data equals the original, or the comparison has a finding: no more, and no less.
///
/// `generator.sql` builds a database from the server's own catalog of types, operator classes and kinds of
/// objects. The judge of equality shares nothing with the fingerprints: it compares the binary form of all values.
@Suite(aFewAtOnce) struct TakenDumpPropertyTests {
    /// `SEEDS=50` tries more.
    private static let seeds = 1...(ProcessInfo.processInfo.environment["SEEDS"].flatMap { Int($0) } ?? 2)

    @Test(arguments: seeds) func tablesDifferExactlyWhereThereIsAFinding(seed: Int) async throws {
        let site = try generated(seed: seed)
        let fingerprints = try await site.dump()
        let original = try contents(of: "shop", in: site)
        #expect(original.count > 10)
        var findings = try await site.differences(from: fingerprints)
        for round in 0...5 {
            if round > 0 {
                findings = try await site.differencesOfCopy(
                    from: fingerprints,
                    after: "SELECT generator.damage(\(seed * 10 + round))"
                )
            }
            let restored = try contents(of: "copy", in: site)
            let unequal = Set(original.keys.filter { original[$0] != restored[$0] })
            let reported = Set(findings.map { String($0.trimmingPrefix(#/.*:shop\./#)) })
            #expect(reported == unequal, "round \(round)")
            #expect(round < 5 || !unequal.isEmpty)
        }
    }

    @Test func drillOfAGeneratedDatabasePasses() async throws {
        let site = try generated(seed: 0)
        try await site.restore.drill(site.taken())
        #expect(site.restore.host.printed.text.contains("fingerprints"))
    }

    private func generated(seed: Int) throws -> DumpSite {
        let site = try DumpSite()
        let script = try String(contentsOf: repositoryFile("Tests/testbed/support/generator.sql"), encoding: .utf8)
        try site.sql("\(script); SELECT generator.generate(\(seed))")
        return site
    }

    private func contents(of database: String, in site: DumpSite) throws -> [String: String] {
        let lines = try site.sql("SELECT * FROM generator.contents()", in: database).fields(separatedBy: "\n")
        return Dictionary(lines.map { ($0.fields(separatedBy: "|")[0], $0) }) { $1 }
    }
}
