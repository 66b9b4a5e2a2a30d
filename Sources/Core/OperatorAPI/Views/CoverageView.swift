import Domain

/// Whether a plan recovers from one kind of failure, and whether that was ever tried.
package struct CoverageView: Hashable, Codable, Sendable {
    /// A kind of failure.
    package enum Failure: String, Hashable, Codable, Sendable, CaseIterable {
        /// The active region is lost.
        case region
        /// A host is lost with its disks.
        case host
        /// The database server fails on a healthy host.
        case database
        /// Data is deleted or corrupted, on the replicas too.
        case damagedData
        /// An attacker uses the credentials on a host to destroy its data and its backups.
        case compromisedHost
        /// A deployment breaks the application.
        case badRelease

        package var title: String {
            switch self {
            case .region, .host, .database: rawValue
            case .damagedData: "damaged data"
            case .compromisedHost: "compromised host"
            case .badRelease: "bad release"
            }
        }
    }

    package var failure: Failure
    /// Whether the plan has steps that Holdfast can run to recover from it. Manual steps do not count.
    package var isCovered: Bool
    /// What covers it, or why nothing does.
    package var detail: String
    /// Whether the last drill or real recovery has passed; `nil` if the failure is not covered.
    package var rehearsal: Claim?

    package init(_ failure: Failure, coveredBy detail: String, rehearsal: Claim) {
        (self.failure, isCovered, self.detail, self.rehearsal) = (failure, true, detail, rehearsal)
    }

    package init(_ failure: Failure, uncoveredBecause detail: String) {
        (self.failure, isCovered, self.detail) = (failure, false, detail)
    }
}

/// A change to a plan and its agents' configuration that Holdfast recommends.
package struct SuggestedEdit: Hashable, Codable, Sendable {
    /// Lines to paste into one section of a file.
    package struct Addition: Hashable, Codable, Sendable {
        /// A configuration file.
        package enum File: String, Hashable, Codable, Sendable, CaseIterable {
            case plan
            /// agent.yaml.
            case agent
            /// The commands file of a standalone plan.
            case commands
        }

        package var file: File
        /// The top-level key under which the lines go.
        package var section: String
        /// YAML, without the indentation of the section.
        package var lines: [String]

        package init(to file: File, under section: String, _ lines: [String]) {
            (self.file, self.section, self.lines) = (file, section, lines)
        }

        fileprivate var heading: String {
            switch file {
            case .plan: "in the plan, under `\(section):`"
            case .agent: "in agent.yaml, under `\(section):`"
            case .commands: "in the commands file, under `\(section):`"
            }
        }
    }

    /// What it achieves, and what to do.
    package var summary: String
    /// What to paste; empty where the summary says it all.
    package var additions: [Addition]

    package init(_ summary: String, _ additions: [Addition] = []) {
        (self.summary, self.additions) = (summary, additions)
    }

    package var lines: [String] { [summary] + additions.flatMap { [$0.heading] + $0.lines.map { "  \($0)" } } }
}
