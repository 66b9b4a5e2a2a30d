import ArgumentParser
import Client
import Domain
import HTTPAPI
import OperatorAPI
import Ports

/// `holdfast console`. Its buttons are command lines, which `Root`, the `holdfast` command, parses.
package struct ConsoleCommand<Root: ParsableCommand>: RunnableCommand {
    package static var configuration: CommandConfiguration {
        CommandConfiguration(
            commandName: "console",
            abstract: "Shows the cluster in your browser, where you can also answer questions and run commands.",
            discussion: """
                It serves the pages on this machine alone, at 127.0.0.1, and asks the controllers with your certificate as every \
                command does. The URL that it prints is a single-use sign-in link; Enter prints another. Ctrl-C ends it.
                """
        )
    }

    @Option(help: "The port on 127.0.0.1; by default any free one.") var port: UInt16?
    @Flag(inversion: .prefixedNo, help: "Open the address in a browser, where this machine has a desktop.")
    var open = true
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup package var output: OutputOptions

    package init() {}

    package func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let cluster = try connection.cluster(in: environment)
        let (console, api) = (Console(cluster, root: Root.self, in: environment), API(cluster, in: environment))
        let listening: Int
        do throws(PortError) {
            listening = try await environment.desktop.serve(Listener(port: Int(port ?? 0))) {
                await API.isAsked(by: $0) ? api.answer($0) : console.answer($0)
            }
        } catch {
            throw CommandFailure(.failed, error.message)
        }
        let address = await console.auth.invite(at: listening)
        try output.show(["address": address], in: environment, as: Self.lines(address, listening, environment))
        await console.poller.keepUp(isExpected: true)
        if open { environment.desktop.open(address) }
        var entered = 0
        while (try? await environment.wait(.milliseconds(200))) != nil {
            let count = await console.auth.entered
            if count > entered, output.output == .text { environment.print(StyledText("a browser has signed in")) }
            entered = count
            let isInviting = if case .complete = environment.terminal.typedLine() { true } else { false }
            await console.poller.keepUp(isExpected: isInviting)
            guard isInviting else { continue }
            let next = await console.auth.invite(at: listening)
            try output.show(["address": next], in: environment, as: [StyledText(next, .accent)])
        }
    }

    private static func lines(_ address: String, _ port: Int, _ environment: CommandEnvironment) -> [StyledText] {
        let hint = "It is a single-use sign-in link. Enter prints another, Ctrl-C ends the console."
        let lines = [StyledText(address, .accent), StyledText(hint, .faint)]
        // The client's address and port, then the server's.
        let ends = environment.variables["SSH_CONNECTION"]?.split(separator: " ") ?? []
        guard ends.count == 4 else { return lines }
        let user = environment.variables["SUDO_USER"] ?? environment.variables["USER"]
        let host = (ends[3] == "22" ? "" : "-p \(ends[3]) ") + (user.map { "\($0)@" } ?? "") + ends[2]
        let forward = "ssh -N -L \(port):127.0.0.1:\(port) \(host)"
        return [StyledText("First, on the machine with your browser:", .faint), StyledText(forward, .accent)] + lines
    }
}
