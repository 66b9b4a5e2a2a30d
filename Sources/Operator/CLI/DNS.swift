import ArgumentParser
import Client
import Domain
import OperatorAPI

/// `holdfast dns`.
struct DNSCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dns",
        abstract: "Adopts DNS records, so that runbooks can change them.",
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
        abstract: "Adopts a group of DNS records, so that runbooks can change them.",
        discussion: """
            Run it once before the first move, and again after you have added records to the group. It replaces the \
            records by the plan's values for the active region, and adds a TXT record _holdfast.NAME beside each. \
            From then on Holdfast corrects changes that others make.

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
            With steered: true in the plan, Route 53 switches regions through health checks, without record changes. \
            If that sends customers to the wrong region, run this command instead of waiting for Holdfast to replace \
            the records itself. This command and every later failover need the Route 53 API to be available.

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
        help: "The fingerprint from a refusal; replaces exactly the records that it showed."
    )
    var fingerprint: String?
}
