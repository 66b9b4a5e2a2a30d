import AgentFile
import Client
import Domain
import Ports
import Setup

/// Finds the plans that `holdfast recover` runs. A location has restic's backups, pgBackRest's, or both.
struct RepositorySearch {
    typealias Found = (stored: StoredApplication, files: RecoveredFiles)

    let sheet: RecoverySheet
    let environment: CommandEnvironment

    /// The newest plan of each `named` application. By default those are the sheet's, the only one, or all Compose projects.
    func run(for named: [ApplicationID]) async throws(CommandFailure) -> [Found] {
        var found: [Found] = []
        // Dumps from before a change to pgBackRest never expire.
        for stored in try await candidates().sorted(by: { $0.period.upperBound > $1.period.upperBound }) {
            do throws(CommandFailure) {
                let files = try RecoveredFiles(
                    stored,
                    repository: sheet.repository,
                    password: sheet.password,
                    variables: environment.variables
                )
                found.append((stored, files))
            } catch {
                // An earlier plan is no substitute for the newest.
                guard stored.isCompose else { if found.isEmpty { throw error } else { continue } }
                environment.warn("the backups \(stored.backup?.rawValue ?? "") are not recovered: \(error.message)")
            }
        }
        let names: [ApplicationID] = found.map(\.files.plan.application).unique
        let isUnambiguous: Bool = names.count == 1 || found.allSatisfy(\.stored.isCompose)
        let usual: [ApplicationID] =
            sheet.application.map { [$0] } ?? (isUnambiguous ? current(among: found, warns: named.isEmpty) : [])
        let wanted: [ApplicationID] = named.isEmpty ? usual : named.unique
        let chosen: [Found] = wanted.compactMap { name in found.first { $0.files.plan.application == name } }
        if !chosen.isEmpty, chosen.count == wanted.count { return chosen }
        guard !names.isEmpty else { throw CommandFailure(.failed, "\(sheet.location) has no usable plan") }
        let present: String = names.map(\.rawValue).sorted().joined(separator: ", ")
        throw CommandFailure(
            .failed,
            "\(sheet.location) has the plans of \(present); choose among them with --application"
        )
    }

    /// The newest first. A project that was removed long ago may have had the ports and names of its successor.
    private func current(among found: [Found], warns: Bool) -> [ApplicationID] {
        guard let newest = found.first?.stored.period.upperBound else { return [] }
        let retired: [Found] = found.filter {
            $0.stored.isCompose && newest - $0.stored.period.upperBound > Self.retirement
        }
        for (stored, files) in retired where warns {
            let name: ApplicationID = files.plan.application
            environment.warn(
                "\(name) has had no backup since \(stored.period.upperBound.text); to recover it too, add --application \(name)"
            )
        }
        return found.prefix { one in !retired.contains { $0.stored.backup == one.stored.backup } }.map(
            \.files.plan.application
        ).unique
    }

    /// Longer than any schedule of `holdfast init`.
    private static let retirement: Duration = .seconds(8 * 86_400)

    private func candidates() async throws(CommandFailure) -> [StoredApplication] {
        let host: any StandaloneHost = try environment.requireHost()
        var (found, problems): ([StoredApplication], [String]) = ([], [])
        do throws(PortError) {
            found += try await host.applications(
                in: ResticDefinition(sheet.repository, password: sheet.password, variables: sheet.variables)
            )
        } catch {
            problems.append(error.message)
        }
        do throws(CommandFailure) {
            found += try await RecoveredArchive(at: sheet.repository, password: sheet.password, in: environment)
                .applications
        } catch {
            problems.append("if the backups are pgBackRest's: \(error.message)")
        }
        if sheet.repository.hasPrefix("s3:") {
            problems.append("if its objects were deleted or overwritten, add --as-of TIME")
        }
        guard !found.isEmpty else { throw CommandFailure(.failed, problems.joined(separator: "\n")) }
        return found
    }
}
