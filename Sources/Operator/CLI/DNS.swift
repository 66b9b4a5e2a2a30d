import ArgumentParser
import Client
import Domain
import OperatorAPI

/// `holdfast dns`.
struct DNSCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dns",
        abstract: "Lets Holdfast manage your DNS records.",
        discussion: """
            Adopting DNS records puts them under Holdfast's control, so that a failover can point them at the new \
            region.
            """,
        subcommands: [DNSAdoptCommand.self, DNSFallbackCommand.self]
    )
}

/// `holdfast dns adopt`.
private struct DNSAdoptCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "adopt",
        abstract: "Puts one of the plan's groups of DNS records under Holdfast's control.",
        discussion: """
            Run it before the first failover or switchover, and whenever you add records to the group. It overwrites \
            each record with the plan's value for the active region, and marks it with a TXT record, _holdfast.NAME. \
            From then on, Holdfast watches the records. If someone else changes one, Holdfast pages you, and reverts \
            the change where it safely can.

            To undo: remove the group from the plan, then delete the TXT records.
            """
    )

    @OptionGroup var records: DNSGroupOptions
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand {
        .adoptDNS(
            application: records.application,
            group: records.group,
            override: records.fingerprint,
            reason: reason.reason
        )
    }
}

/// `holdfast dns fallback`.
private struct DNSFallbackCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "fallback",
        abstract: "Replaces steered Route 53 records with plain ones for the active region.",
        discussion: """
            Use it if steered records send customers to the wrong region. With such records (steered: true in the \
            plan), Route 53's health checks choose the region. Holdfast also falls back to plain records by itself, \
            but that can take minutes.

            The command needs the Route 53 API to be available. So do later failovers, because they must edit the \
            plain records.

            To undo: holdfast dns adopt.
            """
    )

    @OptionGroup var records: DNSGroupOptions
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand {
        .fallBackDNS(
            application: records.application,
            group: records.group,
            override: records.fingerprint,
            reason: reason.reason
        )
    }
}

/// The records that a command replaces.
private struct DNSGroupOptions: ParsableArguments {
    @Argument(help: "The application, as in its plan.") var application: ApplicationID
    @Argument(help: "The group of records, as under dns in the plan.") var group: DNSGroupID
    @Option(
        name: .customLong("override"),
        help: "If the command refused to replace some records, pass the fingerprint that it printed to replace them."
    )
    var fingerprint: String?
}
