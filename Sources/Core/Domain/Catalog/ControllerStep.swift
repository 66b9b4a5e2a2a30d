/// A step that the leader runs against an external system. `StepWork` implements it.
package enum ControllerStep: String, Hashable, Sendable, CaseIterable {
    case dnsFailover = "dns.failover"
    case httpVerify = "http.verify"
    case notify

    package var entry: CatalogEntry {
        switch self {
        case .dnsFailover: Self.dnsFailoverEntry
        case .httpVerify: Self.httpVerifyEntry
        case .notify: Self.notifyEntry
        }
    }

    private static let dnsFailoverEntry = CatalogEntry(
        meaning: "Points a group of DNS records at a region, all at once.",
        parameters: [
            .required("record", .dnsGroup, "the group to change"),
            .required("to", .region, "the region to point the records at"),
        ],
        actsOutside: true,
        isFenced: true,
        needsFence: true,
        // The change is conditional on the current state (safety contract, 3.4), so only the first of two identical
        // changes takes effect.
        isSafeToRepeat: true,
        summary: { "Leads \($0.recordNames.joined(separator: ", ")) to \($0["to"])." }
    )

    private static let httpVerifyEntry = CatalogEntry(
        meaning: "Checks a URL's response. The controller sends the request, not an agent.",
        parameters: [
            .required("url", .url, "the URL to request"),
            .optional(
                "pinned",
                .either(.flag, .list(.address)),
                "bypass DNS and connect to these addresses; true: use the target region's addresses for the URL's host"
                    + " in the plan"
            ),
        ] + ParameterDescription.ofWebResponse + [
            .optional("timeout", .duration, "the request timeout; default: the step's timeout")
        ],
        // It changes nothing.
        isSafeToRepeat: true,
        mayUseFencedPorts: true,
        summary: { "Checks that \($0["url"]) answers\($0.isSet("pinned") ? " in \($0.target)" : "")." }
    )

    private static let notifyEntry = CatalogEntry(
        meaning: "Sends a notification over one channel.",
        parameters: [
            .required("channel", .channel, "the channel to use"),
            .required("text", .text, "the message, or {file: NAME} to read it from a file beside the plan"),
            .optional(
                "ends",
                .flag,
                "true: on a `statuspage` channel, resolves the incident"
            ),
        ],
        actsOutside: true,
        // A duplicate message is better than none, and receivers deduplicate.
        isSafeToRepeat: true,
        summary: { "Notifies \($0["channel"]): \($0["text"])" }
    )
}
