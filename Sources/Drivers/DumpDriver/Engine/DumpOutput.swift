import Domain
import Driver
import FileDriver
import Glibc
import Host
import Ports

/// Lets an engine compose one file from text and the output of programs, and take back a program that has just begun.
///
/// A ``DumpSaver`` wants one program, and may run it again from the start, but cannot be called twice for one file. That
/// program is therefore a shell that executes what this process sends it. The dump itself passes only through pipes.
package struct DumpOutput: Sendable {
    private enum Reply: String {
        case connected = "c"
        /// The program has printed its first byte, which is held back.
        case begun = "b"
        case succeeded = "0"
        case failed = "1"
    }

    private let requests: Int32
    private let replies: Int32

    /// Saves what `produce` prints. That is called again if the saver starts again. `environment` is for its programs.
    package static func save<Value: Sendable>(
        by save: DumpSaver,
        environment: [String: String] = [:],
        _ produce: @escaping @Sendable (DumpOutput) async throws(PortError) -> Value
    ) async throws(PortError) -> Value {
        var (down, up): ([Int32], [Int32]) = ([-1, -1], [-1, -1])
        defer { for end in down + up where end >= 0 { close(end) } }
        guard pipe(&down) == 0, pipe(&up) == 0, let process = Directory(path: "/proc/self").target else {
            throw PortError(.unavailable, "a pipe cannot be created: \(errorText(errno))")
        }
        for end in down + up { _ = (fcntl(end, F_SETFD, FD_CLOEXEC), fcntl(end, F_SETFL, O_NONBLOCK)) }
        let output = DumpOutput(requests: down[1], replies: up[0])
        let shell: String =
            #"exec 7<"$1" 8>"$2"; printf c >&8; while IFS= read -rd '' -u 7 line; do eval "$line"; done"#
        let pipes: [String] = [down[0], up[1]].map { "/proc/\(process)/fd/\($0)" }
        let program = Command(
            ["bash", "-o", "pipefail", "-c", "\(shell); exit 1", "bash"] + pipes,
            environment: environment
        )
        let result: Result<Value?, PortError> = await withTaskGroup(of: Value?.self) { group in
            group.addTask { await output.serve(produce) }
            defer { group.cancelAll() }
            do throws(PortError) { try await save(program) } catch { return .failure(error) }
            group.cancelAll()
            return .success(await group.next() ?? nil)
        }
        guard let value = try result.get() else { throw PortError(.unavailable, "the dump was not read to its end") }
        return value
    }

    /// An error of `produce` reaches the saver as the failure of its program.
    private func serve<Value>(_ produce: (DumpOutput) async throws(PortError) -> Value) async -> Value? {
        while let next = try? await reply() {
            guard next == .connected else { continue }
            do throws(PortError) {
                let value: Value = try await produce(self)
                try await send("exit 0\0")
                // The saver may still fail, and start again.
                guard (try? await reply()) == .connected else { return value }
                try await send("printf c >&8\0")
            } catch {
                try? await send("echo \(ShellText.word(error.message)) >&2; exit 1\0")
            }
        }
        return nil
    }

    package func print(_ text: String) async throws(PortError) {
        // It is read to the end even if the saver has gone, or the shell would execute the rest.
        try await send("head -c \(text.utf8.count) <&7 | { cat || ! cat >/dev/null; }\(Self.status)\(text)")
        try await finish()
    }

    /// Prints the output of a program.
    package func run(_ program: Command) async throws(PortError) {
        try await send("\(ShellText.line(program.arguments)) 7<&- 8>&-\(Self.status)")
        try await finish()
    }

    /// Prints the output of a program, and returns its last bytes.
    package func run(_ program: Command, returningLast count: Int) async throws(PortError) -> [UInt8] {
        let ending: String = #"tail -c \#(count) | od -An -v -tu1 >&8; printf . >&8"#
        try await send(
            "\(ShellText.line(program.arguments)) 7<&- 8>&- | { tee >(\(ending)); code=$?; wait $!; exit $code; }\(Self.status)"
        )
        var (digits, byte): ([UInt8], UInt8) = ([], 0)
        while byte != UInt8(ascii: ".") {
            if read(replies, &byte, 1) == 1 { digits.append(byte) } else { try await wait(for: POLLIN, on: replies) }
            // The saver has started the shell again.
            if byte == UInt8(ascii: "c") { throw PortError(.unavailable, "the dump was interrupted") }
        }
        try await finish()
        return String(decoding: digits, as: UTF8.self).split { !$0.isNumber }.compactMap { UInt8($0) }
    }

    /// Starts a program, and returns when it has printed its first byte, which ``release(meanwhile:)`` or ``discard()`` must follow.
    ///
    /// - Returns: `false` if `mayWait`, which is asked several times a second, has refused. Nothing is then printed.
    package func begin(_ program: Command, while mayWait: () async throws(PortError) -> Bool) async throws(PortError)
        -> Bool
    {
        let gate: String =
            #"read -r -N 1 first && printf b >&8 && read -r -N 1 -u 7 go && [ "$go" = y ] && printf %s "$first" && exec cat"#
        try await send("\(ShellText.line(program.arguments)) 7<&- 8>&- | { \(gate); }\(Self.status)")
        while true {
            if let answer = try await reply(waiting: false) {
                guard answer == .begun else { throw Self.failure }
                return true
            }
            let isRefused: Result<Bool, PortError>
            do throws(PortError) { isRefused = .success(try await !mayWait()) } catch { isRefused = .failure(error) }
            if case .success(false) = isRefused { continue }
            if try await reply() == .begun { try await discard() }
            return try !isRefused.get()
        }
    }

    /// Starts a program at a moment of the caller's choice, and holds back its output. ``release(meanwhile:)`` must follow,
    /// unless this throws.
    ///
    /// - Parameters:
    ///   - words: the program. Its lines on standard error that begin with `-- ` are progress.
    ///   - place: where it runs. A shell waits there beforehand, because entering a container takes time.
    ///   - cue: an extended regular expression for one of those lines.
    ///   - work: may call its argument once, which starts the program, and returns at the cue or when that has ended.
    /// - Throws: the error of `work`, after the program's output has been dropped.
    package func begin(
        _ words: [String],
        at place: Place,
        announcing cue: String,
        _ work: (() async throws(PortError) -> Void) async throws(PortError) -> Void
    ) async throws(PortError) {
        let waiting: String = #"echo '-- waiting' >&2; read -r go; [ "$go" = y ] && exec "$@""#
        let program: String = ShellText.line(place.command(["sh", "-c", waiting, "sh"] + words).arguments)
        let progress: String = #"""
            for cue in '^-- waiting' \#(ShellText.word(cue)); do
                while IFS= read -r line && ! [[ $line =~ $cue ]]; do [[ $line = '-- '* ]] || echo "$line" >&2; done; printf b >&8
            done; sed '/^-- /d' >&2
            """#
        // Each of the two gates reads one byte, whatever becomes of the program.
        try await send(
            #"""
            { { read -r -N 1 -u 7 go; echo "$go"; } | \#(program) 2>&1 >&9 7<&- 8>&- 9>&- | { \#(progress); }; } 9>&1 |
            { read -r -N 1 first; read -r -N 1 -u 7 go; [ "$go" = y ] && printf %s "$first" && exec cat; }\#(Self.status)
            """#
        )
        _ = try await reply()
        var isStarted: Bool = false
        func start(_ verdict: String) async throws(PortError) {
            isStarted = true
            try await send(verdict)
            _ = try await reply()
        }
        do throws(PortError) { try await work { () async throws(PortError) in try await start("y") } } catch {
            if !isStarted { try await start("n") }
            try await discard()
            throw error
        }
    }

    /// Lets the program that has begun print, does the work meanwhile, and waits for the end of both.
    package func release<Value>(meanwhile work: () async throws(PortError) -> Value) async throws(PortError) -> Value {
        try await send("y")
        let value: Value = try await work()
        try await finish()
        return value
    }

    /// Drops the output of the program that has begun.
    package func discard() async throws(PortError) {
        try await send("n")
        _ = try await reply()
    }

    private func finish() async throws(PortError) {
        guard try await reply() == .succeeded else { throw Self.failure }
    }

    /// Unless it is `waiting`, it returns `nil` after a moment without one.
    private func reply(waiting: Bool = true) async throws(PortError) -> Reply? {
        repeat {
            try await wait(for: POLLIN, on: replies)
            var byte: UInt8 = 0
            if read(replies, &byte, 1) == 1 { return Reply(rawValue: String(Unicode.Scalar(byte))) }
        } while waiting
        return nil
    }

    private func send(_ text: String) async throws(PortError) {
        var rest: ArraySlice<UInt8> = Array(text.utf8)[...]
        while !rest.isEmpty {
            try await wait(for: POLLOUT, on: requests)
            rest = rest.dropFirst(max(rest.withUnsafeBytes { write(requests, $0.baseAddress, $0.count) }, 0))
        }
    }

    private func wait(for event: Int32, on descriptor: Int32) async throws(PortError) {
        guard !Task.isCancelled else { throw PortError(.unavailable, "the dump \(CommandEnd.stopped.summary)") }
        await DedicatedThread.run {
            var waiting = pollfd(fd: descriptor, events: Int16(event), revents: 0)
            poll(&waiting, 1, 100)
        }
    }

    private static let status: String = "; printf $(($? != 0)) >&8\0"
    /// The program has told the saver why.
    private static let failure = PortError(.unavailable, "")
}
