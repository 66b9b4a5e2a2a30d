/// A kind of notification channel. `ChannelNotifierFactory` creates the notifiers.
package enum ChannelKind: String, Kind {
    case webhook
    case pagerDuty = "pagerduty"
    case slack
    case discord
    case teams
    case ntfy
    case email
    case statusPage = "statuspage"
    case mastodon
    case log

    package static let noun = "channel"

    package var entry: CatalogEntry {
        switch self {
        case .webhook: Self.webhookEntry
        case .pagerDuty: Self.pagerDutyEntry
        case .slack: Self.slackEntry
        case .discord: Self.chatEntry("Posts to a Discord channel.", "the URL of the channel's webhook")
        case .teams: Self.chatEntry("Posts a card to Microsoft Teams.", "the URL of a workflow's webhook")
        case .ntfy: Self.chatEntry("Publishes to an ntfy topic.", "the topic's URL", .credentialsFile)
        case .email: Self.emailEntry
        case .statusPage: Self.statusPageEntry
        case .mastodon: Self.mastodonEntry
        case .log: Self.logEntry
        }
    }

    /// Whether the channel is customer-facing only.
    package var isPublic: Bool {
        switch self {
        case .statusPage, .mastodon: true
        case .webhook, .pagerDuty, .slack, .discord, .teams, .ntfy, .email, .log: false
        }
    }

    private static let statusPageEntry = CatalogEntry(
        meaning: "Notifies customers on an Atlassian Statuspage.",
        parameters: [
            .required("page", .text, "its id"),
            .required("key_file", .file, "a file with the API key, in one line"),
            .optional("components", .list(.text), "the ids of the components that are affected"),
            .optional("url", .url, "another address of the service; default: https://api.statuspage.io"),
            .optional("timeout", .duration, "per request; default: 10s"),
        ],
        actsOutside: true
    )

    private static let mastodonEntry = CatalogEntry(
        meaning: "Publishes a post from a Mastodon account.",
        parameters: [
            .required("url", .url, "the account's server, such as https://mastodon.social"),
            .required("token_file", .file, "a file with the access token of the account, in one line"),
            .optional("timeout", .duration, "per request; default: 10s"),
        ],
        actsOutside: true
    )

    private static let webhookEntry = CatalogEntry(
        meaning: "Posts a JSON object to a URL.",
        parameters: [
            .optional("url", .url, "the URL to post to"),
            .optional("url_file", .file, "a one-line file with the URL, if that is secret"),
            .credentialsFile,
            .optional("secret_file", .file, "the key that signs the body"),
            .optional("timeout", .duration, "per request; default: 10s"),
        ],
        alternatives: [["url"], ["url_file"]],
        actsOutside: true
    )

    private static let pagerDutyEntry = CatalogEntry(
        meaning: "Opens an alert in PagerDuty, and resolves it when the problem clears.",
        parameters: [
            .required("key_file", .file, "the integration key of the service (Events API v2), in one line"),
            .optional(
                "token_file",
                .file,
                "a read-only API key, in one line: lets Holdfast see acknowledgements made in PagerDuty"
            ),
            .optional("url", .url, "another address of PagerDuty, such as https://events.eu.pagerduty.com"),
            .optional("timeout", .duration, "per request; default: 10s"),
        ],
        actsOutside: true
    )

    private static let slackEntry = CatalogEntry(
        meaning: "Posts to a Slack channel.",
        parameters: [
            .optional("url_file", .file, "the URL of the channel's incoming webhook, in one line"),
            .optional("token_file", .file, "the bot token of an app, in one line: each incident becomes one thread"),
            .optional("channel", .text, "with a token: the channel's id, such as C024BE91L"),
            .optional("url", .url, "with a token: another address of Slack; default: https://slack.com"),
            .optional("timeout", .duration, "per request; default: 10s"),
        ],
        alternatives: [["url_file"], ["token_file", "channel"]],
        actsOutside: true
    )

    /// Whoever knows such a URL can post to it, so it is never in the plan.
    private static func chatEntry(_ meaning: String, _ url: String, _ others: ParameterDescription...) -> CatalogEntry {
        CatalogEntry(
            meaning: meaning,
            parameters: [.required("url_file", .file, "\(url), in one line")] + others
                + [.optional("timeout", .duration, "per request; default: 10s")],
            actsOutside: true
        )
    }

    private static let emailEntry = CatalogEntry(
        meaning: "Sends an e-mail. It needs curl on the controllers' hosts.",
        parameters: [
            .required("to", .list(.email), "who gets it"),
            .required("from", .email, "the sender's address, which the server must accept"),
            .required("server", .host, "the mail server; its port is 25 by default, and 587 with a login"),
            .optional(
                "login_file",
                .file,
                "a one-line file with USER:PASSWORD; without it, TLS is optional except on port 465"
            ),
            .optional("trust_file", .file, "the CA certificates to trust; default: the system's"),
            .optional(
                "timeout",
                .duration,
                "per e-mail; default: 30s, capped by the controller's `effect_window`"
            ),
        ],
        actsOutside: true
    )

    private static let logEntry = CatalogEntry(meaning: "Writes to the controller's log.")
}
