import Domain
import HTTP
import Logging
import Ports

/// Makes the notifier of each kind of channel.
package struct ChannelNotifierFactory: NotifierFactory {
    private let time: any TimeSource
    private let logger: Logger
    private let web = WebClient()
    private let receipts = Receipts()
    private let deferred: DeferredMail

    /// - Parameters:
    ///   - time: its wall clock goes into signatures.
    ///   - logger: where `log` channels write.
    package init(time: any TimeSource, logger: Logger) {
        self.time = time
        self.logger = logger
        deferred = DeferredMail(time: time, logger: logger)
    }

    package func notifier(for channel: Domain.Channel) throws(PortError) -> any Notifier {
        let place = "channel \(channel.id)"
        switch channel.uses.kind {
        case .log:
            guard channel.with.isEmpty else { throw PortError(.rejected, "\(place): log has no parameters") }
            return LogNotifier(logger: logger)
        case .webhook:
            let settings = try WebhookSettings(channel.with, of: place)
            return WebhookNotifier(settings: settings, web: web, time: time)
        case .pagerDuty: return try PagerDutyNotifier(channel.with, of: place, over: web)
        case .slack where channel.with["token_file"] != nil:
            return try SlackThreadNotifier(channel.with, of: place, over: web, receipts)
        case .slack: return try SlackNotifier(channel.with, of: place, over: web)
        case .discord: return try ChatNotifier<DiscordMessage>(channel.with, of: place, over: web)
        case .teams: return try ChatNotifier<TeamsMessage>(channel.with, of: place, over: web)
        case .ntfy: return try ChatNotifier<NtfyMessage>(channel.with, of: place, over: web)
        case .statusPage: return try StatusPageNotifier(channel.with, of: place, over: web)
        case .mastodon: return try MastodonNotifier(channel.with, of: place, over: web)
        case .email: return try EmailNotifier(channel.with, of: place, deferred)
        case nil:
            let remedy = channel.uses.name.remedy(among: ChannelKind.knownNames)
            throw PortError(.rejected, "\(place): unknown notifier \(channel.uses); \(remedy)")
        }
    }

    package func acknowledgementReader(
        for channel: Domain.Channel
    ) throws(PortError) -> (any AcknowledgementReader)? {
        guard channel.reportsAcknowledgements else { return nil }
        return try PagerDutyAcknowledgements(channel.with, of: "channel \(channel.id)", over: web)
    }
}
