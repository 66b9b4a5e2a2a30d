import Testing

@testable import Domain

struct LikelyNameTests {
    private static let steps = ["hook", "postgres.promote", "postgres.fence", "dns.failover", "http.verify", "notify"]

    @Test(arguments: [
        ("notfiy", "notify"), ("postgres.promot", "postgres.promote"), ("DNS.Failover", "dns.failover"),
        ("promote", "postgres.promote"), ("verify", "http.verify"),
    ])
    func theNameThatWasMeantIsSuggested(text: String, name: String) {
        #expect(text.remedy(among: Self.steps) == "did you mean \"\(name)\"?")
    }

    /// Two kinds are of PostgreSQL.
    @Test(arguments: ["postgres", "postgres.lag", "ssh", ""])
    func whereNoneIsSimilarAllAreListed(text: String) {
        #expect(text.remedy(among: Self.steps) == "write one of \(Self.steps.joined(separator: ", "))")
    }

    @Test func anotherNumberIsAnotherName() {
        let regions = ["us-east-1", "us-west-2"]
        #expect("us-wset-2".remedy(among: regions) == "did you mean \"us-west-2\"?")
        #expect("us-east-3".remedy(among: regions) == "write one of us-east-1, us-west-2")
    }

    @Test func aLongListIsCutAndAShortOneReadsWell() {
        let names = (1...30).map { "region-\($0)" }
        #expect("x".remedy(among: names).hasSuffix("region-19, region-20, …"))
        #expect("x".remedy(among: ["web"]) == "write web")
        #expect("x".remedy(among: []) == "there is none")
    }
}
