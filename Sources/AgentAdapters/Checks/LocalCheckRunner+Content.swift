import AWS
import CloudServices
import Domain
import Host

extension LocalCheckRunner {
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
            let complaint = found.complaint(changedAbove: limit)
            return Observation(
                outcome: complaint == nil ? .passed : .failed,
                summary: complaint ?? "all \(found.objects) objects of the manifest are there\(found.changes)",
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
    /// - Returns: what people should know; `nil` where all is well.
    fileprivate func complaint(changedAbove limit: Int?) -> String? {
        if missing + damaged > 0 {
            let names = examples.map { String($0.prefix(60)) }.joined(separator: ", ")
            return "of \(objects) objects \(missing) are missing and \(damaged) damaged, such as \(names)"
        }
        guard let limit, changed * 100 > objects * limit else { return nil }
        return "\(changed) of \(objects) objects were overwritten since the manifest, more than \(limit) %"
    }

    fileprivate var changes: String { changed == 0 ? "" : ", \(changed) of them overwritten since" }
}
