import Domain

extension FindingCode {
    package static let tooManyRecords: FindingCode = "too-many-records"
}

/// A group must stay within Cloudflare's limits. Some depend on the zone's subscription, which lint does not know.
struct CloudflareRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.plan.dns.filter { $0.uses.kind == .cloudflare }.flatMap { group -> [Finding] in
            let path: PlanPath = LintContext.dns[group.id]["records"]
            return group.records.enumerated().compactMap { timeToLive($1.ttl, at: path[$0]["ttl"]) }
                + batchSize(of: group, at: path)
        }
    }

    private func timeToLive(_ ttl: Duration, at path: PlanPath) -> Finding? {
        // ``DNSRecordRule`` reports what no provider accepts.
        guard ttl >= .seconds(1), ttl < .seconds(60), ttl.wholeMilliseconds % 1000 == 0 else { return nil }
        let message: String = "Cloudflare's lowest TTL is 60s, or 30s in an Enterprise zone; write ttl: 60"
        return Finding(ttl < .seconds(30) ? .error : .note, .badTTL, at: path, message)
    }

    /// A move takes one operation for each value, and two for each name's token.
    private func batchSize(of group: DNSGroup, at path: PlanPath) -> [Finding] {
        let names: Set<String> = Set(group.records.map { HostName.canonical($0.name) })
        let size: Int = group.records.reduce(2 * names.count) { $0 + ($1.values.values.map(\.count).max() ?? 0) }
        guard size > Self.freeBatchSize else { return [] }
        let message: String = """
            a move takes \(size) operations, and Cloudflare allows \(Self.freeBatchSize) in a Free zone and \(Self.paidBatchSize) \
            in others; make most of the names CNAMEs of one that moves, and leave them out of the plan
            """
        return [Finding(size > Self.paidBatchSize ? .error : .warning, .tooManyRecords, at: path, message)]
    }

    private static let freeBatchSize: Int = 200
    private static let paidBatchSize: Int = 3500
}
