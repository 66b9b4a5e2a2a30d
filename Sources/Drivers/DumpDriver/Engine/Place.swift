import BackupStorage
import Domain
import Driver
import Host
import Ports

/// Where the programs of a database run: on this host, or in a container.
package struct Place: Sendable {
    /// Begins its error messages: a setting, or a service.
    package let name: String
    private let launcher: [String]
    private var prelude: String = #"PATH=$PATH:/usr/sbin:/usr/libexec"#
    /// How long a program may take. By default, a check does not wait long for a server that hangs.
    private var limit: Duration = .seconds(100)
    /// For the programs on a host. They may be secret.
    package var environment: [String: String] = [:]

    package static func host(named name: String) -> Place { Place(named: name, launcher: []) }

    /// `launcher` runs the program that follows it, and passes on standard input, as `docker exec -i ID` does.
    package init(named name: String, launcher: [String]) { (self.name, self.launcher) = (name, launcher) }

    /// The same place, with `sh` commands that run before each program, such as those that find a login.
    package func preparing(_ commands: String) -> Place {
        var place: Place = self
        place.prelude += "\n\(commands)"
        return place
    }

    /// The same place, for work whose duration grows with the data.
    package var patient: Place {
        var place: Place = self
        place.limit = CommandLimits.day
        return place
    }

    package func command(_ words: [String]) -> Command {
        Command(launcher + ["sh", "-c", "\(prelude)\nexec \"$@\"", "sh"] + words, environment: environment)
    }

    /// Runs a program, and returns its standard output without the last line break. No error quotes that output.
    ///
    /// - Throws: ``PortError/Code/rejected`` if the program itself reports a failure.
    @discardableResult
    package func run(_ words: [String], input: String = "")
        async throws(PortError) -> String
    {
        let program: Command = command(words)
        let sink: String = #"output=$(\#(ShellText.line(program.arguments))) && printf '\0%s' "$output""#
        let bytes: [UInt8] = try await BackupStream.open(text: input) { stream async throws(PortError) in
            try await stream.tool(
                into: sink,
                named: name,
                rejection: .rejected,
                within: limit,
                environment: environment
            )
            .output(atMost: Self.maxOutput)
        }
        guard bytes.count < Self.maxOutput else {
            throw refusal("\(words[0]) prints more than \(Self.maxOutput) bytes")
        }
        return String(decoding: bytes.drop { $0 != 0 }.dropFirst(), as: UTF8.self)
    }

    /// Runs `sh` commands with these arguments.
    @discardableResult
    package func script(_ text: String, _ arguments: String..., input: String = "") async throws(PortError) -> String {
        try await run(["sh", "-c", text, "sh"] + arguments, input: input)
    }

    /// Those of the programs that it lacks.
    package func missing(_ programs: [String]) async throws(PortError) -> [String] {
        let text: String = #"for program; do command -v "$program" >/dev/null || echo "$program"; done"#
        return try await run(["sh", "-c", text, "sh"] + programs).split(separator: "\n").map { String($0) }
    }

    package func refusal(_ reason: String) -> PortError { PortError(.rejected, "\(name): \(reason)") }

    /// The names of a million tables.
    private static let maxOutput: Int = 128 << 20
}
