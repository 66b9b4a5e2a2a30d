import Driver
import AWS
import AgentFile
import Domain
import FoundationEssentials
import HTTP
import Host
import Ports
import Synchronization

/// Compares the template of a stack with the one in a git repository: what was changed by hand is lost when it is created again.
package struct StackComparison: ServiceWork {
    private let definition: StackDefinition
    private let stack: CloudFormationStack
    private let client: AWSClient
    private let print: @Sendable (String) -> Void

    package init(
        _ definition: StackDefinition,
        at service: AWSServiceDefinition,
        print: @escaping @Sendable (String) -> Void
    ) {
        self.definition = definition
        self.print = print
        stack = CloudFormationStack(definition.stack, in: service.regionCode, endpoint: service.origin)
        client = service.makeClient(of: "cloudformation", over: WebClient())
    }

    package func run() async throws(PortError) {
        guard let difference = try await difference() else {
            return print("::output summary=\(stack.name) is what \(revision) says")
        }
        throw PortError(.rejected, difference)
    }

    /// It changes nothing.
    package func isDone() async throws(PortError) -> Bool? { false }

    package func rehearse() async throws(PortError) { _ = try await difference() }

    private var revision: String { "\(definition.revision ?? "HEAD"):\(definition.template)" }

    /// - Returns: what is not as it should be; `nil` if all is.
    /// - Throws: ``PortError`` where that is unknown.
    package func difference() async throws(PortError) -> String? {
        let (state, template): (String, String)
        do throws(AWSFailure) {
            state = try stack.state(in: try await ask(stack.readingState))
            template = try stack.template(in: try await ask(stack.readingTemplate))
        } catch {
            throw PortError(error, about: stack.name)
        }
        guard !state.contains("FAILED"), !state.contains("ROLLBACK"), !state.hasPrefix("DELETE") else {
            return "the stack \(stack.name) is in the state \(state)"
        }
        let (there, here) = (Self.lines(of: template), Self.lines(of: try await committed()))
        guard there != here else { return nil }
        let number = zip(there, here).prefix { $0 == $1 }.count
        let (own, kept) = (there.dropFirst(number).first ?? "its end", here.dropFirst(number).first ?? "its end")
        return
            "the stack \(stack.name) differs from \(revision) in line \(number + 1): \(own.prefix(80)) instead of \(kept.prefix(80))"
    }

    private func ask(_ request: AWSRequest) async throws(AWSFailure) -> [UInt8] {
        try await client.ask(request, longest: Self.maxSize) { stack.refusal(status: $0.status ?? 0, $0.body) }
    }

    /// Git trusts only the owner of a repository, and so it runs as that.
    private func committed() async throws(PortError) -> String {
        let path = definition.repository.path
        let owner = (try? FileManager.default.attributesOfItem(atPath: path))?[.ownerAccountName] as? String
        let command = Command(["git", "-C", path, "cat-file", "blob", revision], user: owner)
        let output = Mutex<[UInt8]>([])
        let limits = CommandLimits(timeout: .seconds(30), starting: CommandLimits.slowStartTimeout)
        let end = await CommandRun(command, limits: limits)
            .run(output: { piece in output.withLock { if $0.count <= Self.maxSize { $0 += piece } } })
        let text = String(decoding: output.withLock { $0 }, as: UTF8.self)
        guard end == .exited(0) else {
            let message = text.split(separator: "\n").first.map(String.init) ?? ""
            throw PortError(.rejected, "\(path) has no \(revision): git: \(end.summary(with: message))")
        }
        return text
    }

    private static func lines(of text: String) -> [String] {
        text.split(whereSeparator: \.isNewline).map { line in
            String(line.reversed().drop { $0 == " " || $0 == "\t" }.reversed())
        }
    }

    /// CloudFormation takes no longer template than 1 MB.
    private static let maxSize = 4 << 20
}
