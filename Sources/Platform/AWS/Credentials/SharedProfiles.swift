import Cryptography
import FoundationEssentials
import Glibc
import Host

/// The profiles in the files of the AWS command line (AWS CLI User Guide, "Configuration and credential file settings").
struct SharedProfiles: Equatable, Sendable {
    /// The files that were searched, for error messages.
    let files: [String]
    private var profiles: [String: Profile] = [:]

    struct Profile: Equatable, Sendable {
        /// The file and the line of its head.
        let place: String
        fileprivate var settings: [String: String] = [:]

        /// A setting by its name in lower case; `nil` if it is missing or empty.
        subscript(_ name: String) -> String? { settings[name].flatMap { $0.isEmpty ? nil : $0 } }
    }

    subscript(_ name: String) -> Profile? { profiles[name] }

    /// - Parameter texts: the files with their paths; `nil` for one that is missing. Earlier files take precedence.
    init(_ texts: [(path: String, text: String?)]) {
        files = texts.map(\.path)
        for case (let path, let text?) in texts {
            for (name, profile) in Self.read(text, path) {
                profiles[name, default: profile].settings.merge(profile.settings) { first, _ in first }
            }
        }
    }

    /// Reads files; it blocks.
    ///
    /// - Parameters:
    ///   - paths: the files. Earlier files take precedence.
    ///   - optional: those of them that may be missing.
    /// - Returns: their profiles.
    /// - Throws: why one cannot be read.
    static func read(_ paths: [String], optional: [String] = []) throws(CryptographyError) -> SharedProfiles {
        var texts: [(path: String, text: String?)] = []
        for path in paths {
            let isMissing = optional.contains(path) && !FileManager.default.fileExists(atPath: path)
            texts.append((path, isMissing ? nil : String(decoding: try PEMFile.read(path), as: UTF8.self)))
        }
        return SharedProfiles(texts)
    }

    private static func read(_ text: String, _ path: String) -> [String: Profile] {
        var profiles: [String: Profile] = [:]
        var name: String?
        /// How far the last setting is indented. What is further in belongs to its value, as in `s3 =`.
        var indent: Int?
        for (index, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            let words = line.drop { $0.isWhitespace || $0 == "\u{FEFF}" }
            guard let first = words.first, first != "#", first != ";" else { continue }
            if first == "[" {
                let head = profileName(words.dropFirst().prefix { $0 != "]" })
                profiles[head] = profiles[head] ?? Profile(place: "\(path):\(index + 1)")
                (name, indent) = (head, nil)
            } else if let name, let sign = words.firstIndex(where: { $0 == "=" || $0 == ":" }) {
                let depth = line.count - words.count
                guard depth <= indent ?? depth else { continue }
                indent = depth
                let value = words[words.index(after: sign)...]
                profiles[name]?.settings[words[..<sign].trimmed.lowercased()] = String(value.trimmed)
            }
        }
        return profiles
    }

    /// The configuration file writes `[profile NAME]`, the credentials file `[NAME]`.
    private static func profileName(_ head: Substring) -> String {
        let name = head.trimmed
        let own = name.hasPrefix("profile ") ? name.dropFirst(8).trimmed : name
        return own.filter { $0 != "\"" && $0 != "'" }
    }
}

extension Substring {
    fileprivate var trimmed: Substring {
        let end = lastIndex { !$0.isWhitespace }.map { index(after: $0) } ?? startIndex
        return self[..<end].drop(while: \.isWhitespace)
    }
}

/// A program that prints credentials (AWS CLI User Guide, "Sourcing credentials with an external process").
struct CredentialCommand {
    let line: String
    /// The file and line of the setting.
    let place: String

    /// Runs it without a shell; it blocks.
    ///
    /// - Throws: how it failed. What it printed on standard error is where this program's is.
    func run(_ environment: [String: String]) throws(AWSFailure) -> TemporaryCredentials {
        let (pid, output) = try start(["/usr/bin/timeout", "--signal=KILL", "\(Self.maxRun)"] + words, environment)
        let response = [UInt8](unsafeUninitializedCapacity: Self.maxResponseSize) { buffer, count in
            while count < buffer.count {
                let piece = read(output, buffer.baseAddress.map { $0 + count }, buffer.count - count)
                guard piece > 0 else { return }
                count += piece
            }
        }
        close(output)
        var status: Int32 = 0
        while waitpid(pid, &status, 0) < 0, errno == EINTR {}
        // The lower bits are the signal that ended it (wait(2)).
        guard status & 0x7F == 0 else { throw failure("did not end within \(Self.maxRun) s") }
        switch status >> 8 {
        case 0: break
        case 126, 127: throw failure("cannot run: there is no program \(words.first ?? "")")
        case let status: throw failure("ended with status \(status), see what it printed before this")
        }
        guard let temporary = TemporaryCredentials(json: response) else {
            throw failure("printed no credentials: it has to print JSON with Version 1")
        }
        return temporary
    }

    /// - Returns: its process, and the end of the pipe into which it prints.
    private func start(
        _ arguments: [String],
        _ environment: [String: String]
    ) throws(AWSFailure) -> (pid_t, output: Int32) {
        var ends: [Int32] = [0, 0]
        let nothing = open("/dev/null", O_RDONLY | O_CLOEXEC)
        defer { close(nothing) }
        guard nothing >= 0, pipe(&ends) == 0 else { throw failure("cannot run: \(String(cString: strerror(errno)))") }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        let lines = environment.map { "\($0)=\($1)" }
        var pid: pid_t = 0
        let error = Spawn.start(&pid, arguments, lines, input: nothing, output: ends[1], errors: STDERR_FILENO)
        close(ends[1])
        guard error == 0 else {
            close(ends[0])
            throw failure("cannot run: \(String(cString: strerror(error)))")
        }
        return (pid, ends[0])
    }

    /// The line's words, by the rules of a shell that expands nothing.
    var words: [String] {
        var words: [String] = []
        var word: String?
        var quote: Character?
        var characters = line.makeIterator()
        while let character = characters.next() {
            switch (character, quote) {
            case ("\\", nil):
                word = (word ?? "") + (characters.next().map { String($0) } ?? "")
            case ("\\", "\""):
                let next = characters.next().map { String($0) } ?? ""
                word = (word ?? "") + (["\"", "\\"].contains(next) ? next : "\\" + next)
            case (_, character): quote = nil
            case ("\"", nil), ("'", nil): (quote, word) = (character, word ?? "")
            case (_, nil) where character.isWhitespace:
                if let word { words.append(word) }
                word = nil
            case _: word = (word ?? "") + String(character)
            }
        }
        return words + (word.map { [$0] } ?? [])
    }

    private func failure(_ reason: String) -> AWSFailure {
        AWSFailure("\(place): its credential_process \(reason)", isOurs: true)
    }

    /// Seconds.
    private static let maxRun = 60
    private static let maxResponseSize = 65_536
}
