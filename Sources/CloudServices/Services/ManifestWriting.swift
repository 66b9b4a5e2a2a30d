import AWS
import Ports

/// Writes down what a bucket has now, so that it can be compared and restored later.
struct ManifestWriting: ServiceWork {
    let content: ContentClient
    let manifest: ContentManifest
    let order: ServiceOrder

    func run() async throws(PortError) {
        do throws(AWSFailure) {
            let count = try await manifest.write(content)
            order.print("::output objects=\(count)")
            let place = "\(manifest.client.bucket.name)/\(manifest.key)"
            order.print("::output summary=wrote down \(count) objects in \(place)")
        } catch {
            throw PortError(error, about: content.bucket.name)
        }
    }

    /// Another run writes what the bucket has then.
    func isDone() -> Bool? { nil }

    func rehearse() async throws(PortError) {
        do throws(AWSFailure) { try await content.look() } catch { throw PortError(error, about: content.bucket.name) }
    }
}
