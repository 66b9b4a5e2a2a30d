import ParameterDriver
import ServiceDriver
import Driver
import AWS
import AgentFile
import Domain
import Host
import Ports

// Checks of what a recovery will rest on: versions and copies of objects, parameters, and the template of a stack.
extension LocalCheckRunner {
    /// Whether a bucket keeps versions and, where asked, copies them elsewhere.
    func checkBucket(_ check: AssignedCheck) async -> Observation {
        let end = SystemTime().instant + check.timeout * 9 / 10
        guard let service = service(of: check), let client = service.content(until: end)?.content else {
            return .notRun("agent.yaml has no such service with s3")
        }
        let start = ContinuousClock.now
        do throws(AWSFailure) {
            let problem = try await Self.problem(
                about: client,
                isReplicated: check.with["replicated"] == .flag(true)
            )
            return Observation(
                outcome: problem == nil ? .passed : .failed,
                summary: problem ?? "\(client.bucket.name) keeps versions",
                took: .now - start
            )
        } catch {
            return .notRun(error.message)
        }
    }

    private static func problem(about client: ContentClient, isReplicated: Bool) async throws(AWSFailure) -> String? {
        let bucket = client.bucket
        guard S3VersionPage.areStillKept(try await client.ask(bucket.readingVersioning).body) else {
            return "\(bucket.name) keeps no versions: enable its versioning"
        }
        guard isReplicated else { return nil }
        do throws(AWSFailure) {
            if S3Bucket.isReplicated(try await client.ask(bucket.readingReplication).body) { return nil }
        } catch {
            guard error.code == "ReplicationConfigurationNotFoundError" else { throw error }
        }
        return "no rule of \(bucket.name) copies its objects to another bucket"
    }

    /// Whether a parameter is there and has a value.
    func checkParameter(_ check: AssignedCheck) async -> Observation {
        guard let name = check.with["parameter"]?.scalarText, let definition = parameters[ParameterName(name)] else {
            return .notRun("agent.yaml has no such parameter")
        }
        let start = ContinuousClock.now
        do throws(PortError) {
            let isEmpty = try await definition.place.has("")
            return Observation(
                outcome: isEmpty ? .failed : .passed,
                summary: isEmpty ? "\(name) is empty" : "\(name) has a value",
                took: .now - start
            )
        } catch {
            return .notRun(error.message)
        }
    }

    /// Whether a stack is what its template in git says.
    func compareStack(_ check: AssignedCheck) async -> Observation {
        guard let stack = service(of: check)?.cloudFormation else {
            return .notRun("agent.yaml has no such service with cloudformation")
        }
        let comparison = StackComparison(stack.own, at: stack.shared)
        let start = ContinuousClock.now
        do throws(PortError) {
            let difference = try await comparison.difference()
            return Observation(
                outcome: difference == nil ? .passed : .failed,
                summary: difference ?? "\(stack.own.stack) is what its template says",
                took: .now - start
            )
        } catch {
            return .notRun(error.message)
        }
    }

    func service(of check: AssignedCheck) -> ServiceDefinition? {
        check.with["service"]?.scalarText.flatMap { services[ServiceName($0)] }
    }

    /// Intact backups are not enough: the next one needs its database.
    func checkBackupsAndSource(_ check: AssignedCheck) async -> Observation {
        let name: String? = check.with["backup"]?.scalarText
        let source: (any BackupSubject)? = protectedDatabases.first { $0.backups.rawValue == name }
        async let missing: RecoveryFinding? = source?.finding(of: check.check)
        var observation: Observation = await checkBackups(check)
        if let finding = await missing { observation.findings = (observation.findings ?? []) + [finding] }
        return observation
    }

    /// Whether the backups are as the plan demands. A missing or empty directory is the worst answer, and never a sign
    /// that no backups are needed (failure F6).
    private func checkBackups(_ check: AssignedCheck) async -> Observation {
        guard let name = check.with["backup"]?.scalarText else { return .notRun("the check names no backups") }
        let start = ContinuousClock.now
        // An answer that comes late does not count.
        let seen =
            await backups[BackupName(name)]?.judge(by: BackupLimits(check.with), within: check.timeout * 9 / 10)
            ?? .failure(BackupFault(message: "agent.yaml on this host defines no backups \(name)", isOurs: true))
        let took = ContinuousClock.now - start
        switch seen {
        case .failure(let fault):
            var observation = Observation(outcome: fault.isOurs ? .notRun : .failed, summary: fault.message, took: took)
            observation.recoveryPoints = fault.listed
            return observation
        case .success(let judgement):
            let problems = judgement.problems
            var observation = Observation(
                outcome: problems.isEmpty ? .passed : .failed,
                summary: problems.isEmpty ? judgement.summary : problems.joined(separator: "; "),
                took: took,
                figures: judgement.figures
            )
            observation.recoveryPoints = RecoveryPointList(judgement.points, skipped: judgement.skipped)
            observation.findings = judgement.findings.isEmpty ? nil : judgement.findings
            observation.notes = judgement.notes.isEmpty ? nil : judgement.notes
            return observation
        }
    }

    /// Whether a bucket still has what its manifest says.
    func compareWithManifest(_ check: AssignedCheck) async -> Observation {
        guard let name = check.with["service"]?.scalarText else { return .notRun("the check names no service") }
        // An answer that comes late does not count.
        let end = SystemTime().instant + check.timeout * 9 / 10
        guard let place = services[ServiceName(name)]?.content(until: end) else {
            return .notRun("agent.yaml has no service \(name) with s3")
        }
        let start = ContinuousClock.now
        do throws(AWSFailure) {
            let found = try await ContentComparison(of: place.content, with: place.manifest)
            let limit = check.with["changed_above"]?.scalarText.flatMap { Int($0) }
            let problem = found.problem(changedAbove: limit)
            return Observation(
                outcome: problem == nil ? .passed : .failed,
                summary: problem ?? "all \(found.objects) objects of the manifest are there\(found.changes)",
                took: .now - start,
                figures: [
                    "objects": Double(found.objects), "missing": Double(found.missing),
                    "damaged": Double(found.damaged), "changed": Double(found.changed),
                ]
            )
        } catch {
            // Without a list nothing is known of the objects.
            return .notRun("\(place.content.bucket.name): \(error.message)")
        }
    }
}

extension ContentComparison {
    /// - Parameter limit: the percentage of the objects that may have been overwritten; `nil` for all.
    /// - Returns: what operators should know; `nil` if all is well.
    fileprivate func problem(changedAbove limit: Int?) -> String? {
        if missing + damaged > 0 {
            let names = examples.map { String($0.prefix(60)) }.joined(separator: ", ")
            return "of \(objects) objects \(missing) are missing and \(damaged) damaged, such as \(names)"
        }
        guard let limit, changed * 100 > objects * limit else { return nil }
        return "\(changed) of \(objects) objects were overwritten since the manifest, more than \(limit) %"
    }

    fileprivate var changes: String { changed == 0 ? "" : ", \(changed) of them overwritten since" }
}
