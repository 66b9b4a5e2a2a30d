import Foundation
import Synchronization
import TestSupport

/// A mock of AWS (moto): S3, the Parameter Store, Route 53, CloudWatch, RDS, Lambda, CloudFront, the token service,
/// and an instance's metadata.
///
/// One user, the instance's role and ``role`` have the rights that the guide names (integrations/aws.md). It verifies signatures, refuses what the service models of AWS do not allow, and goes with
/// this process, however that ends: it waits for the end of its own input, which is a pipe from here.
package final class LocalAWS: Sendable {
    package let endpoint: String
    package let accessKey: String
    package let secretKey: String
    /// It can be assumed with the external id `external-1` or the web identity `web-identity-1`.
    package static let role = "arn:aws:iam::123456789012:role/lent"
    private let process: Process
    private let input: FileHandle
    private let output: FileHandle
    /// Held from a command until its response, so that there is only one at a time.
    private let turn = Mutex(())

    /// - Parameter seed: chooses how long operations take (delays.py); `nil` for no delays.
    /// - Throws: the server's startup error.
    package init(seed: Int? = nil) throws {
        let script = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appending(path: "Server/aws.py")
        let port = freePort()
        process = Process()
        process.executableURL = URL(fileURLWithPath: venvPython)
        process.arguments = [script.path, "\(port)"]
        if let seed {
            process.environment = ProcessInfo.processInfo.environment.merging(["HOLDFAST_STAND_IN_SEED": "\(seed)"]) {
                $1
            }
        }
        let (printed, pipe) = (Pipe(), Pipe())
        process.standardInput = pipe
        process.standardOutput = printed
        (input, output) = (pipe.fileHandleForWriting, printed.fileHandleForReading)
        try process.run()
        let words = Self.line(from: output).split(separator: " ")
        guard words.count == 2 else {
            throw CocoaError(
                .executableLoad,
                userInfo: [NSLocalizedDescriptionKey: "no moto: see deploy/dev/install test"]
            )
        }
        endpoint = "http://127.0.0.1:\(port)"
        (accessKey, secretKey) = (String(words[0]), String(words[1]))
    }

    deinit {
        try? input.close()
        process.waitUntilExit()
    }

    /// Uploads a file, or the files below a directory, as if that had been so long ago.
    ///
    /// - Parameters:
    ///   - path: what is uploaded.
    ///   - place: bucket and key, such as `acme/main/one`; a bucket that is not there is made.
    ///   - minutesAgo: when it was.
    /// - Throws: what the store says.
    package func upload(_ path: String, to place: String, minutesAgo: Int) throws {
        try control("PUT", place, "\(minutesAgo)", path)
    }

    /// Removes everything that begins with this.
    package func remove(_ place: String) throws { try control("DELETE", place) }

    /// Takes an object to Glacier, from where it cannot be read at once.
    package func archive(_ place: String) throws { try control("ARCHIVE", place) }

    /// Makes a parameter in `us-east-1`, or gives it another value.
    package func setParameter(_ name: String, to value: String, isSecret: Bool = false) throws {
        try control("PARAMETER", name, value, isSecret ? "SecureString" : "String")
    }

    /// How many requests have been made of a bucket so far.
    package func requests(of bucket: String) throws -> Int { try control("COUNT", bucket) }

    /// Makes an alarm of CloudWatch in `us-east-1`, with a state such as `OK`.
    package func setAlarm(_ name: String, _ state: String) throws { try control("ALARM", name, state) }

    /// Makes a bucket that keeps the versions of its objects.
    package func makeBucketWithVersions(_ name: String) throws { try control("KEEP", name) }

    /// Backdates every object in a bucket.
    package func age(_ bucket: String, minutes: Int) throws { try control("AGE", bucket, "\(minutes)") }

    /// The number of incomplete multipart uploads in a bucket.
    package func uploads(to bucket: String) throws -> Int { try control("UPLOADS", bucket) }

    /// What an object contains now; `nothing` where there is none.
    package func text(_ place: String) throws -> String { try ask(["TEXT", place]) }

    /// Does in `us-east-1` what boto3 does, as a user who may do everything.
    ///
    /// - Parameters:
    ///   - service: such as `rds`.
    ///   - operation: such as `create_db_instance`.
    ///   - parameters: as JSON.
    /// - Returns: the answer as JSON.
    /// - Throws: where moto refuses it, or has ended.
    @discardableResult
    package func call(_ service: String, _ operation: String, _ parameters: String) throws -> String {
        try ask(["CALL", service, operation, parameters])
    }

    /// Makes a hosted zone.
    ///
    /// - Parameters:
    ///   - name: without a final dot.
    ///   - isPrivate: whether it answers in a private network only.
    ///   - sets: each as `NAME TYPE TTL VALUE|VALUE`, or as `NAME TYPE` and a JSON object with the other settings.
    /// - Returns: its id.
    /// - Throws: what Route 53 says.
    package func makeZone(_ name: String, isPrivate: Bool = false, _ sets: [String] = []) throws -> String {
        try ask(["ZONE", name, isPrivate ? "private" : "public"] + sets)
    }

    /// All record sets of a zone but its own, in the same form, with sorted values.
    package func recordSets(in zone: String) throws -> [String] {
        try JSONDecoder().decode([String].self, from: Data(try ask(["RECORDS", zone]).utf8))
    }

    /// The same of those with which its name servers answer now.
    package func answers(in zone: String) throws -> [String] {
        try JSONDecoder().decode([String].self, from: Data(try ask(["ANSWERS", zone]).utf8))
    }

    /// Leaves only the rights of this policy, which is JSON in one line.
    package func allow(_ policy: String) throws { try control("POLICY", "127.0.0.1", policy) }

    /// What another writer does just before the next change: `DELETE` or `CREATE` with record sets.
    package func race(_ action: String, _ sets: String...) throws { _ = try ask(["RACE", action] + sets) }

    /// Has a database on RDS be in a state such as `storage-full`.
    package func put(_ instance: String, in region: String = "us-east-1", into state: String) throws {
        try control("STATE", instance, region, state)
    }

    /// A command of aws_aurora.py for the global database with that name.
    package func controlAurora(_ name: String, _ words: [String]) throws -> String {
        try ask(["AURORA", name] + words)
    }

    /// What an RDS instance was restored from: a snapshot's name, or the source's region and a time or `latest`.
    package func origin(of instance: String, in region: String) throws -> String {
        try ask(["RESTORED", instance, region])
    }

    /// Has a version of a Lambda function in `us-east-1` be in a state such as `Inactive`.
    package func put(version: Int, of function: String, into state: String) throws {
        try control("VERSION", function, "\(version)", state)
    }

    /// Lets the next requests to Route 53 go wrong: by a refusal with that code, `lost` (the change is made, the answer lost), `stranded` (the reverse), or
    /// `PENDING` (a change that is on its way). `SlowDown BUCKET` refuses changes of a bucket's objects, and
    /// `InvalidObjectState BUCKET` parts of them. `cut BUCKET` ends a copy with status 200 and no result.
    /// `busy` throttles any request, and `lost OPERATION` loses the answer of one.
    package func disturb(_ fault: String, _ count: Int) throws { try control("FAULT", fault, "\(count)") }

    @discardableResult
    private func control(_ words: String...) throws -> Int {
        guard let answer = Int(try ask(words)) else {
            throw CocoaError(.fileWriteUnknown, userInfo: [NSLocalizedDescriptionKey: "moto has no number"])
        }
        return answer
    }

    private func ask(_ words: [String]) throws -> String {
        try turn.withLock { _ in
            try input.write(contentsOf: Data((words.joined(separator: "\t") + "\n").utf8))
            let answer = Self.line(from: output)
            guard !answer.isEmpty, !answer.hasPrefix("failed: ") else {
                let reason = answer.isEmpty ? "moto has ended" : answer
                throw CocoaError(.fileWriteUnknown, userInfo: [NSLocalizedDescriptionKey: reason])
            }
            return answer
        }
    }

    /// One line, which may come in pieces; as much as there is if it ends before.
    private static func line(from file: FileHandle) -> String {
        var line = ""
        while !line.hasSuffix("\n") {
            let piece = file.availableData
            guard !piece.isEmpty else { return line }
            line += String(decoding: piece, as: UTF8.self)
        }
        return String(line.dropLast())
    }
}
