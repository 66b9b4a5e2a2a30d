import Testing

@Suite struct CloudflareLintTests {
    private func findings(_ more: [[String]]) throws -> [String] {
        let settings = [
            ["server: ns.example.net, ", ""], ["key_file: /etc/key", "token_file: /etc/key, proxied: true"],
        ]
        return try LintSample("rfc2136", "cloudflare", and: settings + more).findings().filter { $0.contains(" dns.") }
            .sorted()
    }

    @Test(arguments: [(1, ["error"]), (29, ["error"]), (30, ["note"]), (60, []), (61, ["warning"])])
    func aTTLMustBeOneThatCloudflareAccepts(ttl: Int, severities: [String]) throws {
        #expect(
            try findings([["ttl: 5,", "ttl: \(ttl),"]]) == severities.map { "\($0) bad-ttl dns.public.records[0].ttl" }
        )
    }

    @Test func theApexMayBeACNAME() throws {
        let record = ["shop.example.com, type: A, ttl: 5", "example.com, type: CNAME"]
        #expect(try findings([record, ["[192.0.2.1], west: 192.0.2.2", "a.example.net, west: b.example.net"]]) == [])
    }

    @Test(arguments: [(198, []), (199, ["warning"]), (3499, ["error"])])
    func aMoveMustFitInOneBatch(values: Int, severities: [String]) throws {
        let list = (0..<values).map { "10.0.\($0 / 256).\($0 % 256)" }.joined(separator: ", ")
        let found = try findings([["ttl: 5, values: {east: [192.0.2.1]", "values: {east: [\(list)]"]])
        #expect(found == severities.map { "\($0) too-many-records dns.public.records" })
    }
}
