/// A kind of DNS provider. `DNSGroupProviderFactory` creates the providers.
package enum DNSProviderKind: String, Kind {
    case rfc2136
    case route53
    case cloudflare

    package static let noun = "DNS provider"

    package var entry: CatalogEntry {
        switch self {
        case .rfc2136: Self.rfc2136Entry
        case .route53: Self.route53Entry
        case .cloudflare: Self.cloudflareEntry
        }
    }

    private static let rfc2136Entry = CatalogEntry(
        meaning: "Dynamic updates (RFC 2136) of one zone at its primary, signed with TSIG (RFC 8945).",
        parameters: [
            .required("server", .host, "the zone's primary, outside the serving regions"),
            .required("zone", .zone, "the zone of all records of the group"),
            .required("key_file", .file, "the TSIG key, as tsig-keygen writes it"),
            .optional(
                "authoritative",
                .list(.host),
                "the name servers that a failover waits for, if reachable; default: `server` and the zone's"
            ),
            .optional("timeout", .duration, "per message; default: 3s"),
        ],
        actsOutside: true,
        isFenced: true
    )

    private static let route53Entry = CatalogEntry(
        meaning: "Changes in one hosted zone of Amazon Route 53.",
        parameters: [
            .required("zone", .zone, "the zone of all records of the group"),
            .optional(
                "zone_id",
                .text,
                "required for a private zone, or if several public zones have that name"
            ),
            .optional(
                "steered",
                .flag,
                "true: use failover records whose health checks follow the active region, so that a failover needs no Route 53 API call"
            ),
            .optional(
                "resolver",
                .host,
                "with `steered`: the DNS resolver that verifies the records; default: the controller's own"
            ),
        ] + ParameterDescription.ofAWS + [.optional("timeout", .duration, "per request; default: 10s")],
        actsOutside: true,
        isFenced: true
    )

    private static let cloudflareEntry = CatalogEntry(
        meaning: "Batch changes in one zone of Cloudflare DNS.",
        parameters: [
            .required("zone", .zone, "the zone of all records of the group"),
            .required("token_file", .file, "an API token with Zone Read and DNS Edit for the zone, in one line"),
            .optional("zone_id", .text, "the zone's id; default: looked up by name"),
            .optional("proxied", .flag, "true: a missing name is created as proxied; existing names keep their status"),
            .optional(
                "authoritative",
                .list(.host),
                "the name servers that a failover waits for, if reachable; default: the zone's"
            ),
            .optional("endpoint", .url, "the API; default: `https://api.cloudflare.com/client/v4`"),
            .optional("timeout", .duration, "per request; default: 10s"),
        ],
        actsOutside: true,
        isFenced: true
    )
}
