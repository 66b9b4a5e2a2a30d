import Domain
import Foundation

@testable import NetworkFixtures

/// Cloudflare's API for the zone `example.com`, written from its documentation and API schema. It shares no code with
/// the provider, and rejects every parameter and field that it does not implement.
struct CloudflareModel: Sendable {
    struct Record: Hashable, Sendable {
        var id = UUID().uuidString.lowercased().filter { $0 != "-" }
        var name: String
        var type: String
        var content: String
        var ttl = 300
        var proxied = false
        var comment: String?

        var isProxiable: Bool { ["A", "AAAA", "CNAME"].contains(type) }

        fileprivate var json: [String: Any] {
            [
                "id": id, "name": name, "type": type, "content": content, "ttl": ttl, "proxied": proxied,
                "proxiable": isProxiable, "comment": comment ?? NSNull(), "tags": [String](),
            ]
        }
    }

    struct Refusal: Error {
        var status = 400
        let code: Int
        let message: String
    }

    static let zoneID = "0123456789abcdef0123456789abcdef"

    var records: [Record]
    var nameServers: [String] = []
    var status = "active"
    var setup = "full"
    var isEnterprise = false
    var apiToken = "s3cret-api-token"
    var mayWrite = true
    /// Lowered to get several pages from a few records.
    var maxPageSize = 5_000_000
    /// The documentation does not say outright that deleting an unknown id is an error.
    var ignoresUnknownIDs = false

    func get(_ target: String) throws -> [String: Any] {
        let url = URLComponents(string: target)
        var query = Dictionary((url?.queryItems ?? []).map { ($0.name, $0.value ?? "") }) { $1 }
        let zone: [String: Any] = [
            "id": Self.zoneID, "name": "example.com", "status": status, "type": setup, "name_servers": nameServers,
        ]
        let answer: [String: Any]
        switch url?.path {
        case "/client/v4/zones": answer = ["result": query.removeValue(forKey: "name") == "example.com" ? [zone] : []]
        case "/client/v4/zones/\(Self.zoneID)": answer = ["result": zone]
        case "/client/v4/zones/\(Self.zoneID)/dns_records": answer = try list(&query)
        case _: throw Refusal(status: 404, code: 7003, message: "no route")
        }
        try require(query.isEmpty, 1004, "unknown parameters \(query)")
        return answer
    }

    private func list(_ query: inout [String: String]) throws -> [String: Any] {
        let suffix = query.removeValue(forKey: "name.endswith")?.lowercased() ?? ""
        let page = Int(query.removeValue(forKey: "page") ?? "1") ?? 0
        let asked = Int(query.removeValue(forKey: "per_page") ?? "100") ?? 0
        try require(page >= 1 && (1...5_000_000).contains(asked), 1004, "bad page")
        try require(query.removeValue(forKey: "order") == "name", 1004, "bad order")
        let size = min(asked, maxPageSize)
        let all = records.filter { $0.name.hasSuffix(suffix) }.sorted { $0.name < $1.name }
        let part = all.dropFirst((page - 1) * size).prefix(size)
        let info = ["page": page, "per_page": size, "count": part.count, "total_count": all.count]
        return ["result": part.map(\.json), "result_info": info]
    }

    /// One transaction: deletes, patches, then posts, each validated against the state that the previous one left.
    @discardableResult
    mutating func batch(_ body: [UInt8]) throws -> [String: Any] {
        guard mayWrite else { throw Refusal(status: 403, code: 10000, message: "Authentication error") }
        guard let lists = try JSONSerialization.jsonObject(with: Data(body)) as? [String: [[String: Any]]],
            Set(lists.keys).isSubset(of: ["deletes", "patches", "posts"])
        else { throw Refusal(code: 9207, message: "bad body") }
        try require(lists.values.joined().count <= (isEnterprise ? 3500 : 200), 1004, "too many operations")
        var next = self
        var result: [String: [[String: Any]]] = [:]
        for fields in lists["deletes"] ?? [] {
            do { result["deletes", default: []].append(try next.remove(fields).json) } catch {
                if !ignoresUnknownIDs { throw error }
            }
        }
        for var fields in lists["patches"] ?? [] {
            let old = try next.remove(fields)
            fields["id"] = nil
            result["patches", default: []].append(try next.store(fields, over: old).json)
        }
        for fields in lists["posts"] ?? [] {
            result["posts", default: []].append(
                try next.store(fields, over: Record(name: "", type: "", content: "")).json
            )
        }
        self = next
        return ["result": result]
    }

    private mutating func remove(_ fields: [String: Any]) throws -> Record {
        let id = fields["id"] as? String ?? ""
        try require(id.count == 32, 1004, "bad id")
        guard let index = records.firstIndex(where: { $0.id == id }) else {
            throw Refusal(status: 404, code: 81044, message: "no such record")
        }
        return records.remove(at: index)
    }

    private mutating func store(_ fields: [String: Any], over old: Record) throws -> Record {
        guard let name = fields["name"] as? String, let type = fields["type"] as? String,
            let ttl = fields["ttl"] as? Int,
            Set(fields.keys).isSubset(of: ["name", "type", "ttl", "content", "proxied"])
        else { throw Refusal(code: 1004, message: "bad fields") }
        var record = old
        record.content = fields["content"] as? String ?? old.content
        record.proxied = fields["proxied"] as? Bool ?? old.proxied
        (record.name, record.type, record.ttl) = (name, type, ttl)
        try require(".\(name)".hasSuffix(".example.com"), 9000, "bad name")
        try require(ttl == 1 || !record.proxied && ((isEnterprise ? 30 : 60)...86_400).contains(ttl), 9021, "bad TTL")
        try require(record.isProxiable || !record.proxied, 9004, "cannot be proxied")
        let isValid =
            switch type {
            case "A", "AAAA": InternetAddress(record.content)?.octets.count == (type == "A" ? 4 : 16)
            case "CNAME": record.content != name && record.content.wholeMatch(of: /[\w-]+(\.[\w-]+)*/) != nil
            case "TXT": record.content.wholeMatch(of: /"[^"]{0,255}"( "[^"]{0,255}")*/) != nil
            case _: false
            }
        try require(isValid, 9005, "bad content")
        for other in records where other.name == name {
            try require((other.type, other.content) != (type, record.content), 81058, "duplicate")
            try require(
                !(other.isProxiable && record.isProxiable && [type, other.type].contains("CNAME")),
                81053,
                "conflict"
            )
        }
        records.append(record)
        return record
    }

    private func require(_ condition: Bool, _ code: Int, _ message: String) throws {
        guard condition else { throw Refusal(code: code, message: message) }
    }
}
