import Domain
import Ports

/// The body of a batch request. Cloudflare runs its deletes, patches and posts in that order, in one transaction.
struct CloudflareBatch: Encodable, Equatable, Sendable {
    struct Reference: Codable, Equatable, Sendable {
        let id: String
    }

    /// A new record, or with `id` the fields to change in an existing one.
    struct Fields: Encodable, Equatable, Sendable {
        let id: String?
        let name: String
        let type: String
        let content: String
        let ttl: Int64
        let proxied: Bool?
    }

    var deletes: [Reference] = []
    var patches: [Fields] = []
    var posts: [Fields] = []
}

extension CloudflareBatch {
    /// The change of one record set, with what the zone has at present.
    struct Edit: Sendable {
        let change: DNSChange
        let id: DNSRecordSetID
        let isProxied: Bool
        fileprivate let records: [CloudflareRecord]
        fileprivate let tokens: [CloudflareRecord]

        /// - Throws: ``PortError`` `.conditionFailed` if the zone is not as expected, `.rejected` for what Cloudflare
        ///   cannot store.
        init(_ change: DNSChange, at id: DNSRecordSetID, in zone: CloudflareRecords, proxiesNewNames: Bool)
            throws(PortError)
        {
            try zone.require(change.expected, at: id)
            self.change = change
            self.id = id
            isProxied = zone.isProxied(id.name) ?? proxiesNewNames
            records = zone.records(at: id.name, change.expected.key.type.rawValue)
            tokens = zone.records(at: id.tokenName, "TXT")
            // Cloudflare would accept a TTL of 1, and serve 300.
            guard isProxied || (30...86_400).contains(change.ttl.components.seconds) else {
                let advice: String = "write 60s to 1d, or from 30s in an Enterprise zone"
                throw PortError(.rejected, "\(id) cannot have the TTL \(change.ttl.text) at Cloudflare; \(advice)")
            }
        }

        var values: [String] { Set(change.values.compactMap(change.expected.key.type.canonical)).sorted() }

        fileprivate var ttl: Int64 { isProxied ? CloudflareRecord.automaticTTL : change.ttl.components.seconds }

        fileprivate func fields(_ value: String, replacing record: CloudflareRecord?) -> Fields {
            let type: DNSRecordType = change.expected.key.type
            return Fields(
                id: record?.id,
                name: id.name.withoutFinalDot,
                type: type.rawValue,
                content: type == .cname ? String(value.dropLast()) : value,
                ttl: ttl,
                // Never `false`, which would expose the origin of a name that has just been proxied.
                proxied: isProxied ? true : nil
            )
        }
    }

    /// Replaces only the tokens. They are deleted and created, never patched: the new id is what fences stale writers.
    init(tokensOf edits: [Edit]) {
        var names: Set<DNSName> = []
        for edit in edits where names.insert(edit.id.tokenName).inserted {
            let (name, content): (String, String) = (edit.id.tokenName.withoutFinalDot, "\"\(edit.change.token)\"")
            deletes += edit.tokens.map { Reference(id: $0.id) }
            posts.append(Fields(id: nil, name: name, type: "TXT", content: content, ttl: edit.ttl, proxied: nil))
        }
    }

    /// Replaces tokens and values. Values are patched in place: that keeps comments, tags and settings, and the name
    /// keeps resolving while the batch propagates record by record.
    init(_ edits: [Edit]) {
        self.init(tokensOf: edits)
        for edit in edits {
            let values: [String] = edit.values
            // A value that stays keeps its record, since Cloudflare rejects a duplicate.
            var spare: ArraySlice<CloudflareRecord> = edit.records.filter { !values.contains($0.value) }[...]
            for value in values {
                if let record = edit.records.first(where: { $0.value == value }) ?? spare.popFirst() {
                    patches.append(edit.fields(value, replacing: record))
                } else {
                    posts.append(edit.fields(value, replacing: nil))
                }
            }
            deletes += spare.map { Reference(id: $0.id) }
        }
    }
}
