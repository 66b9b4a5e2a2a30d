import AWS
import Cryptography
import Domain
import Driver
import Host

/// A list of what a bucket had at one time. It is an object itself: a line for each object, in the order of their keys.
///
/// A million objects make 100 MB, so it is written in parts and read by ranges.
package struct ContentManifest: Sendable {
    /// The newest version of one object.
    struct Entry: Hashable, Sendable {
        let key: String
        let version: String
        let modified: Timestamp
        let bytes: Int64
        let tag: String
    }

    /// The bucket that has it.
    let client: ContentClient
    let key: String

    /// Its key, where agent.yaml names none.
    static let defaultKey = ".holdfast/manifest"
    private static let head = "holdfast manifest 1"
    /// Of each part and range, in bytes.
    private static let piece: Int64 = 8 << 20

    // MARK: Writing

    /// Writes down the objects of a bucket, without the manifest itself. The one before stays until this is complete.
    ///
    /// - Parameter content: the bucket.
    /// - Returns: how many objects there are.
    /// - Throws: why it is not written.
    func write(_ content: ContentClient) async throws(AWSFailure) -> Int {
        var count: Int = 0
        try await client.upload(key, since: SystemTime().wall) { upload in
            var (text, tags) = (Array("\(Self.head)\n".utf8), [String]())
            var sent = 0
            try await content.forEachObject { object throws(AWSFailure) in
                guard !isSelf(object.key, in: content) else { return }
                count += 1
                text += Entry.line(for: object).utf8
                guard text.count >= Self.piece else { return }
                tags.append(try await send(text, as: tags.count + 1, of: upload))
                sent += text.count
                text.removeAll(keepingCapacity: true)
            }
            if !text.isEmpty { tags.append(try await send(text, as: tags.count + 1, of: upload)) }
            return (tags, Int64(sent + text.count))
        }
        return count
    }

    private func send(_ text: [UInt8], as part: Int, of upload: S3Upload) async throws(AWSFailure) -> String {
        guard let tag = try await client.ask(upload.sending(text, as: part)).header("etag") else {
            throw AWSFailure("the answer has no tag of part \(part)")
        }
        return tag
    }

    func isSelf(_ key: String, in content: ContentClient) -> Bool {
        key == self.key && content.bucket == client.bucket
    }

    // MARK: Reading

    /// Reads its entries one after the other.
    struct Reader {
        private let manifest: ContentManifest
        private var text: [UInt8] = []
        private var position = 0
        private var read: Int64 = 0
        private var bytes: Int64 = 0
        /// Of the whole object, so that all ranges are of the same.
        private var tag = ""

        /// - Throws: why it cannot be read.
        init(_ manifest: ContentManifest) async throws(AWSFailure) {
            self.manifest = manifest
            do throws(AWSFailure) { try await readMore() } catch {
                var failure = error
                failure.message = "its manifest \(manifest.key) cannot be read: \(error.message)"
                throw failure
            }
            guard try await nextLine().map({ $0.elementsEqual(ContentManifest.head.utf8) }) == true else {
                throw AWSFailure("\(manifest.key) is no manifest that this version knows")
            }
        }

        /// The next entry; `nil` at the end.
        ///
        /// - Throws: why the rest cannot be read.
        mutating func next() async throws(AWSFailure) -> Entry? {
            guard let line = try await nextLine() else { return nil }
            guard let entry = Entry(line) else { throw AWSFailure("a line of \(manifest.key) is damaged") }
            return entry
        }

        private mutating func nextLine() async throws(AWSFailure) -> ArraySlice<UInt8>? {
            while true {
                if let end = text[position...].firstIndex(of: UInt8(ascii: "\n")) {
                    defer { position = end + 1 }
                    return text[position..<end]
                }
                guard read < bytes else {
                    guard position == text.count else { throw AWSFailure("\(manifest.key) ends within a line") }
                    return nil
                }
                try await readMore()
            }
        }

        private mutating func readMore() async throws(AWSFailure) {
            let range = read..<(read + ContentManifest.piece)
            let request = manifest.client.bucket.read(manifest.key, range, of: tag.isEmpty ? nil : tag)
            let response = try await manifest.client.ask(request, longest: Int(ContentManifest.piece))
            guard let total = response.header("content-range")?.split(separator: "/").last.flatMap({ Int64($0) }) else {
                throw AWSFailure("the answer does not say how long \(manifest.key) is")
            }
            (bytes, tag) = (total, response.header("etag") ?? "")
            read += Int64(response.body.count)
            text = Array(text[position...]) + response.body
            position = 0
        }
    }
}

extension ContentManifest.Entry {
    fileprivate static func line(for object: S3VersionPage.Version) -> String {
        "\(PercentEncoding.encode(object.key))\t\(object.id)\t\(object.modified.milliseconds)\t\(object.bytes)\t\(object.tag)\n"
    }

    fileprivate init?(_ line: ArraySlice<UInt8>) {
        let fields = line.split(separator: UInt8(ascii: "\t"), omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        guard fields.count == 5, let key = S3Page.decode(fields[0]), let modified = Int64(fields[2]),
            let bytes = Int64(fields[3])
        else { return nil }
        self.init(
            key: key,
            version: fields[1],
            modified: Timestamp(milliseconds: modified),
            bytes: bytes,
            tag: fields[4]
        )
    }
}

/// Writes down what a bucket has now, so that it can be compared and restored later.
struct ManifestWriting: AWSWork {
    let content: ContentClient
    let manifest: ContentManifest
    let context: StepContext

    var title: String { content.bucket.name }

    func perform() async throws(AWSFailure) {
        let count = try await manifest.write(content)
        context.output("objects", count)
        let place = "\(manifest.client.bucket.name)/\(manifest.key)"
        context.summarize("wrote down \(count) objects in \(place)")
    }

    /// Another run writes what the bucket has then.
    func inspect() -> Bool? { nil }

    func preflight() async throws(AWSFailure) { try await content.checkAccess() }
}

/// What has become of the objects of a manifest.
package struct ContentComparison: Sendable {
    /// Objects of the manifest.
    package private(set) var objects = 0
    /// Objects that are not there any more, or lie in an archive from which customers get nothing.
    package private(set) var missing = 0
    /// Objects that are empty now, or have an older content.
    package private(set) var damaged = 0
    /// Objects that were overwritten later, which may be right.
    package private(set) var changed = 0
    /// Some keys of those that are missing or damaged.
    package private(set) var examples: [String] = []

    /// Reads both lists at once. They have the same order.
    ///
    /// - Throws: why one of them is incomplete.
    package init(of content: ContentClient, with manifest: ContentManifest) async throws(AWSFailure) {
        var reader = try await ContentManifest.Reader(manifest)
        var expected = try await reader.next()
        try await content.forEachObject { object throws(AWSFailure) in
            while let entry = expected, entry.key.utf8.lexicographicallyPrecedes(object.key.utf8) {
                count(entry, as: nil)
                expected = try await reader.next()
            }
            guard let entry = expected, entry.key.utf8.elementsEqual(object.key.utf8) else { return }
            count(entry, as: object)
            expected = try await reader.next()
        }
        while let entry = expected {
            count(entry, as: nil)
            expected = try await reader.next()
        }
    }

    private mutating func count(_ entry: ContentManifest.Entry, as object: S3VersionPage.Version?) {
        objects += 1
        guard let object, !object.isInGlacier else {
            missing += 1
            return remember(entry)
        }
        // A copy of the same content is as good.
        guard object.id != entry.version, object.bytes != entry.bytes || object.tag != entry.tag else { return }
        if object.modified < entry.modified || (object.bytes == 0 && entry.bytes > 0) {
            damaged += 1
            remember(entry)
        } else {
            changed += 1
        }
    }

    private mutating func remember(_ entry: ContentManifest.Entry) {
        if examples.count < Self.maxExamples { examples.append(entry.key) }
    }

    private static let maxExamples = 3
}
