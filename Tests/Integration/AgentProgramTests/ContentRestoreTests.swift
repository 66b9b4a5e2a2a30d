import Foundation
import MockAWS
import TestSupport
import Testing

/// What the step `s3.restore` runs on an agent.
struct ContentRestoreTests {
    /// One for all tests, each of which has a bucket of its own.
    private static let aws = Result { try LocalAWS() }

    private let agent: AgentOnAWS
    private let name = "assets-\(UUID().uuidString.prefix(8).lowercased())"
    private let services: String
    private let restore = ["service", "restore", "assets"]

    init() throws {
        agent = try AgentOnAWS(try Self.aws.get())
        services = "services:\n  assets: {s3: {bucket: \(name), \(agent.access)}}"
    }

    /// Does with the bucket what boto3 does.
    @discardableResult
    private func call(_ operation: String, _ parameters: String = "") throws -> String {
        let more = parameters.isEmpty ? "" : ", \(parameters)"
        return try agent.aws.call("s3", operation, #"{"Bucket": "\#(name)"\#(more)}"#)
    }

    private func quote(_ text: String) throws -> String {
        String(decoding: try JSONEncoder().encode(text), as: UTF8.self)
    }

    @Test func aBucketGetsBackWhatWasDeletedOrOverwritten() throws {
        try agent.aws.makeBucketWithVersions(name)
        func put(_ key: String, _ text: String, minutesAgo: Int) throws {
            try agent.scratch.write("object", text)
            try agent.aws.upload(agent.scratch.file("object"), to: "\(name)/\(key)", minutesAgo: minutesAgo)
        }
        // More than a page of the list.
        let lost = (10..<40).map { "img/\($0) ü&<+%20.png" }
        for key in lost { try put(key, "good \(key)", minutesAgo: 300) }
        for key in lost.prefix(15) { try agent.aws.remove("\(name)/\(key)") }
        for key in lost.dropFirst(15) { try put(key, "damaged", minutesAgo: 5) }
        try put("same", "as it was", minutesAgo: 300)
        try put("new", "since then", minutesAgo: 5)
        try put("changed-before", "old", minutesAgo: 300)
        try put("changed-before", "good", minutesAgo: 200)
        let rehearsal = try agent.run(services, restore + ["--dry-run", "--since", "2h"])
        #expect(rehearsal.output.contains("30 objects that were deleted or overwritten"), "\(rehearsal.output)")
        #expect(rehearsal.output.contains(lost[0]))
        #expect(try agent.aws.text("\(name)/\(lost[0])") == "nothing")
        #expect(try agent.run(services, restore + ["--inspect"], step: "restore").status == 1)

        let done = try agent.run(services, restore, step: "restore", ["HOLDFAST_SINCE": "2h"])
        #expect(done.status == 0 && done.output.contains("::output restored=30\n"), "\(done.output)")
        for key in lost { #expect(try agent.aws.text("\(name)/\(key)") == "good \(key)") }
        let others = try ["same", "new", "changed-before"].map { try agent.aws.text("\(name)/\($0)") }
        #expect(others == ["as it was", "since then", "good"])
        #expect(try agent.run(services, restore + ["--inspect"], step: "restore").status == 0)
        #expect(try agent.run(services, restore, step: "restore").output.contains("::output restored=0\n"))
    }

    @Test func aDeletedObjectInGlacierCountsOnlyWhenItCanBeRead() throws {
        try agent.aws.makeBucketWithVersions(name)
        let keys = [#""Key": "cold""#, #""Key": "thawed""#]
        for key in keys { try call("put_object", #"\#(key), "Body": "good", "StorageClass": "GLACIER""#) }
        try call("restore_object", #"\#(keys[1]), "RestoreRequest": {"Days": 1}"#)
        try agent.aws.age(name, minutes: 300)
        for key in keys { try call("delete_object", key) }
        let run = try agent.run(services, restore + ["--since", "2h"])
        #expect(run.status != 0 && run.output.contains("such as cold: it lies in an archive"), "\(run.output)")
        try #require(run.output.contains("::output restored=1\n"), "\(run.output)")
        #expect(try !call("head_object", keys[1]).contains("GLACIER"))
    }

    /// Uploads an object in three parts, with headers and tags, and overwrites it hours later.
    private func makeObjectOfParts() throws {
        let headers = #""ContentType": "text/css", "CacheControl": "max-age=60", "Metadata": {"owner": "a b"}"#
        let more = #""Tagging": "a%20b=c%2Bd", "StorageClass": "STANDARD_IA""#
        let begun = try call("create_multipart_upload", #""Key": "big", \#(headers), \#(more)"#)
        let id = try #require(begun.firstMatch(of: /"UploadId": "([^"]+)"/)?.1)
        let upload = #""Key": "big", "UploadId": "\#(id)""#
        let parts = try ["first ", "second", "end"].enumerated().map { index, text in
            let sent = try call("upload_part", #"\#(upload), "PartNumber": \#(index + 1), "Body": "\#(text)""#)
            let tag = try #require(sent.firstMatch(of: /"ETag": ("(?:[^"\\]|\\.)+")/)?.1)
            return #"{"PartNumber": \#(index + 1), "ETag": \#(tag)}"#
        }
        let list = parts.joined(separator: ", ")
        try call("complete_multipart_upload", #"\#(upload), "MultipartUpload": {"Parts": [\#(list)]}"#)
        try agent.aws.age(name, minutes: 300)
    }

    @Test func whatWasUploadedInPartsIsAgainTheSameObject() throws {
        try agent.aws.makeBucketWithVersions(name)
        try makeObjectOfParts()
        func look() throws -> [String] {
            let head = try call("head_object", #""Key": "big""#)
            let facts = try ["ETag", "ContentType", "CacheControl", "Metadata", "StorageClass"].map { key in
                String(try #require(head.firstMatch(of: try Regex("\"\(key)\": [^,]+"))?.0, "\(key) in \(head)"))
            }
            let tags = try call("get_object_tagging", #""Key": "big""#)
            return facts + [String(try #require(tags.firstMatch(of: /"TagSet".+/)?.0))]
        }
        let before = try look()
        try call("put_object", #""Key": "big", "Body": "damaged""#)
        let done = try agent.run(services, restore + ["--since", "2h"])
        #expect(done.status == 0 && done.output.contains("::output restored=1\n"), "\(done.output)")
        #expect(try agent.aws.text("\(name)/big") == "first secondend")
        #expect(try look() == before)
        #expect(before.last?.contains("c+d") == true)
        // By hand each run has a beginning of its own.
        #expect(try agent.run(services, restore + ["--since", "2h"]).output.contains("::output restored=0\n"))
    }

    @Test func aPublicObjectIsPublicAgainWithItsKeyAndRedirect() throws {
        try agent.aws.makeBucketWithVersions(name)
        let own =
            #""ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "its-own-key", "WebsiteRedirectLocation": "/there""#
        try call("put_object", #""Key": "logo", "Body": "good", "ACL": "public-read", \#(own)"#)
        try agent.aws.age(name, minutes: 300)
        try call("put_object", #""Key": "logo", "Body": "damaged""#)
        let done = try agent.run(services, restore + ["--since", "2h"])
        #expect(done.status == 0 && done.output.contains("::output restored=1\n"), "\(done.output)")
        let found = try call("get_object_acl", #""Key": "logo""#) + call("head_object", #""Key": "logo""#)
        #expect(["AllUsers", "its-own-key", "/there"].allSatisfy { found.contains($0) }, "\(found)")
    }

    @Test func anUploadWhoseLastAnswerIsLostCountsAsDone() throws {
        // Apart from other tests, which the fault would meet too.
        let own = try AgentOnAWS(try LocalAWS())
        try own.aws.call("s3", "create_bucket", #"{"Bucket": "locked", "ObjectLockEnabledForBucket": true}"#)
        try own.aws.disturb("lost CompleteMultipartUpload", 1)
        let done = try own.run(
            "services:\n  assets: {s3: {bucket: locked, \(own.access)}}",
            ["service", "manifest", "assets"]
        )
        #expect(done.status == 0, "\(done.output)")
        #expect(try own.aws.text("locked/.holdfast/manifest").hasPrefix("holdfast manifest"))
    }

    @Test func anUploadThatFailsIsRemoved() throws {
        try agent.aws.makeBucketWithVersions(name)
        try makeObjectOfParts()
        try call("put_object", #""Key": "big", "Body": "damaged""#)
        try agent.aws.disturb("InvalidObjectState \(name)", 1)
        let refused = try agent.run(services, restore + ["--since", "2h"])
        #expect(
            refused.status != 0 && refused.output.contains("such as big: it lies in an archive"),
            "\(refused.output)"
        )
        #expect(try agent.aws.text("\(name)/big") == "damaged")
        #expect(try agent.aws.uploads(to: name) == 0)
    }

    @Test func objectsWithAnyKeyComeBack() throws {
        try agent.aws.makeBucketWithVersions(name)
        let keys = [
            "a b+c%20%.txt", "\u{E9}", "e\u{301}", "a//b", "/a", "a/", "a/./b", "a/../b", "tab\tand",
            "<&>\"'`{|}~?#[]@!$()*,;=\\^", "\u{1F600}", String(repeating: "\u{20AC}", count: 341) + "x",
        ]
        for key in keys { try call("put_object", #""Key": \#(try quote(key)), "Body": "good""#) }
        let entry = #/"Key": .+?, "LastModified"/#
        let before = try call("list_objects_v2", #""MaxKeys": 1000"#).matches(of: entry).map(\.0)
        try agent.aws.age(name, minutes: 300)
        for (index, key) in keys.enumerated() {
            try call(index.isMultiple(of: 2) ? "delete_object" : "put_object", #""Key": \#(try quote(key))"#)
        }
        let done = try agent.run(services, restore + ["--since", "2h"])
        #expect(done.output.contains("::output restored=\(keys.count)\n"), "\(done.output)")
        let after = try call("list_objects_v2", #""MaxKeys": 1000"#)
        #expect(after.matches(of: entry).map(\.0) == before && before.count == keys.count)
        #expect(after.matches(of: /"Size": 4,/).count == keys.count)
    }

    /// Overwrites so many objects that were right hours ago.
    private func damage(_ count: Int) throws {
        try agent.aws.makeBucketWithVersions(name)
        let folder = agent.scratch.file("objects")
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        for state in ["good", "damaged"] {
            for index in 0..<count { try agent.scratch.write("objects/\(index)", "\(state) \(index)") }
            try agent.aws.upload(
                agent.scratch.file("objects"),
                to: "\(name)/img",
                minutesAgo: state == "good" ? 300 : 5
            )
        }
    }

    @Test func aRunThatWasKilledIsFinishedByTheNext() async throws {
        let count = 300
        try damage(count)
        // It writes the file that the process reads.
        _ = try agent.run(services, restore + ["--dry-run"])
        let begun = try agent.aws.requests(of: name)
        let process = Process()
        process.executableURL = URL(fileURLWithPath: Testbed.binary("holdfast-agent"))
        process.arguments = restore + ["--since", "2h", "--config", agent.scratch.file("agent.yaml")]
        process.standardOutput = FileHandle.nullDevice
        try process.run()
        #expect(try await eventually { try agent.aws.requests(of: name) > begun + 40 })
        kill(process.processIdentifier, SIGKILL)
        process.waitUntilExit()
        let rest = try agent.run(services, restore + ["--since", "2h"])
        let restored = try #require(rest.output.firstMatch(of: /::output restored=([0-9]+)/).flatMap { Int($0.1) })
        #expect(rest.status == 0 && restored < count, "\(rest.output)")
        for index in 0..<count { #expect(try agent.aws.text("\(name)/img/\(index)") == "good \(index)") }
    }

    @Test func throttledRestoreRetriesUntilAllObjectsAreRestored() throws {
        try damage(30)
        try agent.aws.disturb("SlowDown \(name)", 150)
        let done = try agent.run(services, restore + ["--since", "2h"])
        #expect(done.status == 0 && done.output.contains("::output restored=30\n"), "\(done.output)")
    }

    @Test func aCopyWithoutAResultIsRepeated() throws {
        try damage(4)
        try agent.aws.disturb("cut \(name)", 2)
        #expect(try agent.run(services, restore + ["--since", "2h"]).status == 0)
        for index in 0..<4 { #expect(try agent.aws.text("\(name)/img/\(index)") == "good \(index)") }
    }

    @Test func objectsFromBeforeVersioningComeBackToo() throws {
        try call("create_bucket")
        for key in ["deleted", "overwritten"] { try call("put_object", #""Key": "\#(key)", "Body": "good""#) }
        let refusal = try agent.run(services, restore)
        #expect(refusal.output.contains("enable its versioning"), "\(refusal.output)")
        try call("put_bucket_versioning", #""VersioningConfiguration": {"Status": "Enabled"}"#)
        try agent.aws.age(name, minutes: 300)
        try call("delete_object", #""Key": "deleted""#)
        try call("put_object", #""Key": "overwritten", "Body": "damaged""#)
        let done = try agent.run(services, restore + ["--since", "2h"])
        #expect(done.output.contains("::output restored=2\n"), "\(done.output)")
        for key in ["deleted", "overwritten"] { #expect(try agent.aws.text("\(name)/\(key)") == "good") }
    }
}
