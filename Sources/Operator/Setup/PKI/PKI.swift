import ArgumentParser
import Client
import Domain
import OperatorAPI

/// `holdfast pki`: the cluster's own authority, without a controller.
struct PKICommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pki",
        abstract: "Issues, lists and revokes the certificates of a cluster.",
        discussion: """
            These commands need no controller, only the certificate authority's directory. Keep its ca.key safe and \
            off the hosts.
            """,
        subcommands: [
            PKIInitCommand.self, PKIIssueCommand.self, PKIRevokeCommand.self, PKIListCommand.self,
            PKIRevocationListCommand.self, PKIEnableRenewalCommand.self,
        ]
    )
}

/// `holdfast pki init`.
private struct PKIInitCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init",
        abstract: "Creates the certificate authority of a cluster.",
        discussion: """
            holdfast init does this for you; use it to set up a cluster by hand. The authority's key can issue a certificate for \
            anybody: keep it safe and off the hosts.
            """
    )

    @Option(help: "The cluster's name; every certificate contains it.")
    var cluster: String

    @Option(help: ArgumentHelp("How long the authority is valid; by default ten years.", valueName: "days"))
    var days: DaysArgument?

    @OptionGroup var pki: PKIOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard ControllerID(cluster).isWellFormed else {
            throw ValidationError(
                "--cluster: 1 to 63 letters, digits, '-', '_' or '.', beginning with a letter or digit"
            )
        }
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let directory = pki.directory
        try directory.create(cluster: cluster, days: days?.days ?? CertificateLifetime.authority, now: environment.now)
        let end = environment.times.both(try directory.certificate().notAfter)
        let message = "the authority of \(cluster) is in \(directory.path), valid until \(end)"
        switch output.output {
        case .text:
            environment.print([
                StyledText(message),
                StyledText("keep \(directory.keyFile) safe and off the hosts: it can issue a certificate for anybody"),
                StyledText("copy to every host: \(directory.certificateFile) and \(directory.listFile)"),
                StyledText("next: holdfast pki issue controller ID --dns NAME --dir \(ShellText.word(directory.path))"),
            ])
        case .json:
            let report = ActionReport(outcome: .done, message: message, view: nil)
            environment.terminal.write(try JSONText.text(of: report) + "\n")
        }
    }
}

/// `holdfast pki list`.
private struct PKIListCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Lists certificates, and warns of those that expire within 30 days.",
        discussion: """
            It does not warn of auto-renewing certificates. Renew the others with holdfast pki issue and --renew.
            """
    )

    @OptionGroup var pki: PKIOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let (directory, times) = (pki.directory, environment.times)
        let view = IndexView(try directory.index(), in: directory)
        try output.show(view, in: environment, as: CertificateText.lines(view, times))
        let (end, listEnd) = (try directory.certificate().notAfter, try directory.listEnd())
        let warnings = CertificateText.warnings(view, directory, authorityEnd: end, listEnd: listEnd, times)
        (warnings + ClusterDirectory(containing: directory).bundleWarnings(times)).forEach(environment.warn)
    }
}

/// The JSON output for the index: all that its file has, and which certificates are in use.
private struct IndexView: Encodable {
    struct Certificate: Encodable {
        let entry: PKIIndex.Entry
        /// Whether it is the last one of its holder.
        let isNewest: Bool
        /// Whether its holder can renew it, and so use it beyond its expiry.
        let isRenewable: Bool

        private enum Keys: CodingKey {
            case isNewest, isRenewable
        }

        func encode(to encoder: any Encoder) throws {
            try entry.encode(to: encoder)
            var container = encoder.container(keyedBy: Keys.self)
            try container.encode(isNewest, forKey: .isNewest)
            try container.encode(isRenewable, forKey: .isRenewable)
        }
    }

    let version: Int
    let cluster: String
    let revocationListNumber: Int64
    let certificates: [Certificate]

    init(_ index: PKIIndex, in directory: PKIDirectory) {
        (version, cluster, revocationListNumber) = (index.version, index.cluster, index.revocationListNumber)
        let newest = Dictionary(index.certificates.map { ($0.file, $0.serial) }, uniquingKeysWith: { $1 })
        certificates = index.certificates.map {
            Certificate(entry: $0, isNewest: newest[$0.file] == $0.serial, isRenewable: directory.isRenewable($0))
        }
    }
}

/// `holdfast pki revoke`.
private struct PKIRevokeCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "revoke",
        abstract: "Revokes a certificate and writes a new revocation list.",
        discussion: """
            Use it when a key was stolen, or when a host or an operator is gone. The revocation takes effect on each \
            host once you copy the new list there, and also covers automatic renewals of the certificate. A revoked \
            agent can no longer renew its permission to write, so its host blocks application writes.

            A revocation cannot be undone: issue a new certificate.
            """
    )

    @Argument(help: "The certificate's file or serial.") var subject: String
    @Flag(help: "Also revoke every other certificate of the same holder.") var all: Bool = false
    @OptionGroup var pki: PKIOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let entry = try pki.directory.revoke(subject, all: all, now: environment.now)
        let lines = [
            StyledText("\(entry.kind.rawValue) \(entry.name) is revoked, serial \(entry.serial)"),
            StyledText("to make this effective, \(pki.directory.listDistribution)"),
        ]
        try output.show(entry, in: environment, as: lines)
        let others: [PKIIndex.Entry] = try pki.directory.index().certificates.filter {
            $0.file == entry.file && pki.directory.isRenewable($0)
        }
        guard !others.isEmpty else { return }
        environment.warn(
            "\(entry.name) can still use and renew \(others.map(\.serial).joined(separator: ", ")): --all revokes every certificate of a holder"
        )
    }
}

/// `holdfast pki crl`.
private struct PKIRevocationListCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "crl",
        abstract: "Renews the revocation list before it expires.",
        discussion: """
            The list is valid for a year. Copy the new one to every host. Connections and application writes are not \
            interrupted.
            """
    )

    @Option(help: ArgumentHelp("How long the list is valid; by default a year.", valueName: "days"))
    var days: DaysArgument?

    @OptionGroup var pki: PKIOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let directory = pki.directory
        let (days, now) = (days?.days ?? CertificateLifetime.revocationList, environment.now)
        try directory.change { (index, authority) throws(CommandFailure) in
            try directory.writeList(of: &index, signedBy: authority, days: days, now: now)
        }
        let message = "the revocation list is renewed: \(directory.listDistribution)"
        try output.confirm(OperatorAnswer(.done, message), in: environment)
    }
}

/// Where the authority is.
struct PKIOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The authority's directory.", valueName: "directory"))
    var dir = "pki"

    var directory: PKIDirectory { PKIDirectory(path: dir) }
}

/// A number of days as an option's value.
struct DaysArgument: ExpressibleByArgument {
    let days: Int

    init?(argument: String) {
        guard let days = Int(argument), (1...Self.maxDays).contains(days) else { return nil }
        self.days = days
    }

    /// A hundred years: times beyond 2049 have another form in certificates, and some readers fail on it.
    private static let maxDays = 36_500
}

/// Renders certificates as text.
private enum CertificateText {
    static func lines(_ view: IndexView, _ times: TimeText) -> [StyledText] {
        guard !view.certificates.isEmpty else { return [StyledText("no certificate was issued yet", .faint)] }
        var table = Table("HOLDER", "STATE", "EXPIRES", "SERIAL")
        for certificate in view.certificates {
            let entry = certificate.entry
            let region = entry.region.map { "\($0)/" } ?? ""
            table.add(
                StyledText("\(entry.kind.rawValue) \(region)\(entry.name)\(entry.roleSuffix)"),
                state(of: certificate, times),
                StyledText(times.both(entry.expiresAt)),
                StyledText(entry.serial, .faint)
            )
        }
        return table.lines()
    }

    private static func state(of certificate: IndexView.Certificate, _ times: TimeText) -> StyledText {
        let entry = certificate.entry
        if let time = entry.revokedAt { return StyledText("revoked \(times.relative(time))", .bad) }
        if certificate.isRenewable {
            return certificate.isNewest
                ? StyledText("auto-renewing", .good) : StyledText("superseded, renewable", .faint)
        }
        let rest = entry.expiresAt - times.now
        guard certificate.isNewest else { return StyledText(rest > .zero ? "superseded" : "expired", .faint) }
        guard rest > .zero else { return StyledText("expired", .bad) }
        return rest < CertificateLifetime.warning ? StyledText("expires soon", .warning) : StyledText("in use", .good)
    }

    /// One warning for each item that expires within ``CertificateLifetime/warning``. Only a holder's newest certificate
    /// counts.
    static func warnings(
        _ view: IndexView,
        _ directory: PKIDirectory,
        authorityEnd: Timestamp,
        listEnd: Timestamp?,
        _ times: TimeText
    ) -> [String] {
        var warnings: [String] = []
        let soon = times.now + CertificateLifetime.warning
        if authorityEnd < soon {
            warnings.append("the authority expires \(times.both(authorityEnd)): create another with holdfast pki init")
        }
        if let listEnd, listEnd < soon {
            warnings.append("the revocation list expires \(times.both(listEnd)): renew it with holdfast pki crl")
        }
        let newest = view.certificates.filter { $0.isNewest && !$0.isRenewable }.map(\.entry).sorted {
            $0.file < $1.file
        }
        return warnings
            + newest.filter { $0.revokedAt == nil && $0.expiresAt < soon }.map { entry in
                "\(entry.file).crt expires \(times.both(entry.expiresAt)): renew it with \(entry.renewal(in: directory))"
            }
    }
}

extension PKIIndex.Entry {
    /// The command that renews it.
    func renewal(in directory: PKIDirectory) -> String {
        let holder = ([kind.rawValue] + (region.map { [$0.rawValue] } ?? []) + [name]).joined(separator: " ")
        return "holdfast pki issue \(holder) --renew --dir \(directory.path)"
    }
}
