import Client
import Domain
import Runbook

/// The webhook of `holdfast init --alerts`. Every viewer can read plans, so a URL that contains a key goes into a file
/// on the controllers instead.
struct AlertWebhook {
    let url: String
    var prefix: String = ""

    /// What the plan has in the channel's `with:`.
    var parameter: String { isSecret ? "url_file: /etc/holdfast/\(file)" : "url: \(FlowYAML.quoted(url))" }

    /// For each controller.
    var files: [HostFile] { isSecret ? [HostFile(file, url, owner: HostFile.controllerUser)] : [] }

    var channel: String { "{uses: \(kind.rawValue), with: {\(parameter)}}" }

    var isSecret: Bool { kind != .webhook || SecretURL.containsKey(url) }

    /// These services refuse Holdfast's own JSON, or show it as it is.
    var kind: ChannelKind {
        let host: String = WebAddress(url)?.host ?? ""
        let domains: KeyValuePairs<String, ChannelKind> = [
            "hooks.slack.com": .slack, "discord.com": .discord, "discordapp.com": .discord, "logic.azure.com": .teams,
            "api.powerplatform.com": .teams, "webhook.office.com": .teams,
        ]
        return domains.first { ".\(host)".hasSuffix(".\($0.key)") }?.value
            ?? (host.hasPrefix("ntfy.") ? .ntfy : .webhook)
    }

    var file: String { "\(prefix)alerts.url" }
}
