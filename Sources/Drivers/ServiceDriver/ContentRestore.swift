import AWS
import Domain
import Driver
import Ports

/// Brings back the objects of a bucket that were deleted or overwritten since a moment. It removes no content, and each run finds what
/// the one before has left.
struct ContentRestore: AWSWork {
    private let client: ContentClient
    let context: StepContext
    private let manifest: ContentManifest
    private let acls: ObjectACLs
    /// When the objects were right; `nil` if the manifest says which were.
    private let moment: Timestamp?

    /// - Throws: ``PortError/Code/rejected`` for a moment that cannot be read.
    init(of client: ContentClient, _ manifest: ContentManifest, by context: StepContext) throws(PortError) {
        self.client = client
        self.manifest = manifest
        self.context = context
        acls = ObjectACLs(print: context.print)
        moment = context.settings["since"] == "manifest" ? nil : try context.moment
    }

    var title: String { client.bucket.name }

    func perform() async throws(AWSFailure) {
        let what = "objects that were deleted or overwritten since \(moment.map { "\($0)" } ?? "the manifest")"
        try await client.requireVersions()
        guard context.settings["dry_run"] == nil else {
            var found = 0
            try await forEachLoss { loss in
                found += 1
                context.print(loss.key)
                return true
            }
            return context.print("\(found) \(what)")
        }
        let tally = try await restore()
        context.output("restored", tally.restored)
        context.summarize("restored \(tally.restored) \(what)")
        if tally.restored > 0 {
            context.print(
                "if the bucket is replicated, restore the other one too: S3 does not pass on that a deletion was undone"
            )
        }
        guard let first = tally.first else { return }
        let reason = "such as \(first.key): \(first.reason.message)"
        throw AWSFailure("\(tally.failed) objects are not restored, \(reason)")
    }

    func inspect() async throws(AWSFailure) -> Bool? {
        var isDone = true
        try await client.requireVersions()
        try await forEachLoss { _ in
            isDone = false
            return false
        }
        return isDone
    }

    func preflight() async throws(AWSFailure) { try await client.requireVersions() }

    // MARK: Finding

    private typealias Loss = (key: String, remedy: ObjectHistory.Remedy)

    /// - Parameter take: receives what was lost, and returns whether it wants more.
    /// - Throws: why the list is incomplete.
    private func forEachLoss(_ take: (Loss) async -> Bool) async throws(AWSFailure) {
        let prefix = context.settings["prefix"] ?? ""
        var expected =
            if let moment {
                ExpectedObjects(at: moment)
            } else {
                try await ExpectedObjects(of: manifest, below: prefix)
            }
        var history: ObjectHistory?
        var isWanted = true
        func end(before next: String?) async throws(AWSFailure) {
            if let history, let remedy = history.remedy, !isNewerManifest(history.key, remedy) {
                isWanted = await take((history.key, remedy))
            }
            while isWanted, let lost = try await expected.nextLost(before: next) {
                isWanted = await take((lost, .nothing))
            }
        }
        try await client.forEachPage(of: prefix) { page throws(AWSFailure) in
            for version in page.versions {
                // Two forms of one letter are two keys.
                if history.map({ !$0.key.utf8.elementsEqual(version.key.utf8) }) ?? true {
                    try await end(before: version.key)
                    guard isWanted else { return false }
                    let right = try await expected.right(of: version.key)
                    history = ObjectHistory(of: version.key, right, restoredAfter: context.startedAt)
                }
                history?.take(version)
            }
            return true
        }
        if isWanted { try await end(before: nil) }
    }

    /// The last manifest that was written is the right one, unless it was deleted.
    private func isNewerManifest(_ key: String, _ remedy: ObjectHistory.Remedy) -> Bool {
        guard case .copy = remedy else { return false }
        return manifest.isSelf(key, in: client)
    }

    // MARK: Restoring

    private typealias Failure = (key: String, reason: AWSFailure)

    private struct Tally {
        var restored = 0
        var failed = 0
        /// What is said of all failures.
        var first: Failure?
        private var unanswered = 0

        mutating func count(_ failure: Failure?) {
            guard let failure else {
                restored += 1
                return unanswered = 0
            }
            failed += 1
            unanswered += failure.reason.isTransient ? 1 : 0
            if first?.reason.isOurs != true, first == nil || failure.reason.isOurs { first = failure }
        }

        /// What lacks a right, lacks it for all objects, and a bucket that answers no one will not answer the next.
        var shouldGiveUp: Bool { first?.reason.isOurs == true || unanswered >= ContentClient.maxConcurrent }
    }

    /// Restores objects concurrently while the listing continues.
    private func restore() async throws(AWSFailure) -> Tally {
        try await withTaskGroup(of: Failure?.self) { group in
            var (tally, running, nextReport) = (Tally(), 0, ContinuousClock.now)
            do throws(AWSFailure) {
                try await forEachLoss { loss in
                    if running < ContentClient.maxConcurrent {
                        running += 1
                    } else if let end = await group.next() {
                        tally.count(end)
                    }
                    if tally.restored > 0, nextReport <= .now {
                        nextReport = .now + .seconds(5)
                        context.print("restored \(tally.restored) objects so far")
                    }
                    guard !tally.shouldGiveUp else { return false }
                    group.addTask { await restore(loss) }
                    return true
                }
                for await end in group { tally.count(end) }
                return Result<Tally, AWSFailure>.success(tally)
            } catch {
                return .failure(error)
            }
        }.get()
    }

    /// Returns why the object is not restored; `nil` if it is.
    private func restore(_ loss: Loss) async -> Failure? {
        do throws(AWSFailure) {
            switch loss.remedy {
            case .undelete(let deletions):
                for deletion in deletions { _ = try await client.ask(client.bucket.deleting(deletion)) }
            case .copy(let version): try await ObjectCopy(version: version, client: client, acls: acls).run()
            case .nothing: throw AWSFailure("the bucket has no such version any more")
            }
            return nil
        } catch {
            return (loss.key, error)
        }
    }
}

extension StepContext {
    /// When everything was still right.
    fileprivate var moment: Timestamp {
        get throws(PortError) {
            let text = settings["since"] ?? "1h"
            if let moment = Timestamp(written: text) { return moment }
            if let ago = Duration(text: text) { return startedAt + (.zero - ago) }
            let remedy = "write a duration such as 2h, or a time such as 2026-12-20T02:00:00Z"
            throw PortError(.rejected, "since: \(text) is neither; \(remedy)")
        }
    }
}
