import AWS
import AgentFile
import Driver
import FoundationEssentials
import Host
import Ports
import Synchronization

/// Compares the template of a stack with the one in a git repository. It does not detect drift of the resources.
package struct StackComparison: ServiceWork {
    private let definition: StackDefinition
    private let stack: CloudFormationStack
    /// `nil` in a check.
    private let context: StepContext?

    package init(_ definition: StackDefinition, at service: AWSServiceDefinition, context: StepContext? = nil) {
        (self.definition, self.context) = (definition, context)
        stack = CloudFormationStack(definition.stack, service.makeAPI)
    }

    package func run() async throws(PortError) {
        if let difference = try await difference() { throw PortError(.rejected, difference) }
        context?.summarize("\(stack.name) is what \(definition.gitObject) says")
    }

    /// It changes nothing.
    package func isDone() async throws(PortError) -> Bool? { false }

    package func rehearse() async throws(PortError) {
        // A stack that a runbook deploys need not exist yet.
        _ = definition.deploy == nil ? try await difference() : try await definition.committedTemplate()
    }

    /// - Returns: what is not as it should be; `nil` if all is.
    /// - Throws: ``PortError`` where that is unknown.
    package func difference() async throws(PortError) -> String? {
        let (state, template): (String, String)
        do throws(AWSFailure) {
            guard let found = try await stack.state() else {
                throw AWSFailure("there is no stack \(stack.name): correct stack or region in agent.yaml")
            }
            (state, template) = (found.status, try await stack.template())
        } catch {
            throw PortError(error, about: stack.name)
        }
        guard !state.contains("FAILED"), !state.contains("ROLLBACK"), !state.hasPrefix("DELETE") else {
            return "the stack \(stack.name) is in the state \(state)"
        }
        let (there, here) = (Self.lines(of: template), Self.lines(of: try await definition.committedTemplate()))
        // CloudFormation may return a question mark for each character outside ASCII.
        let number: Int = zip(there, here).prefix { returned, original in
            returned == original
                || returned.unicodeScalars.elementsEqual(original.unicodeScalars.map { $0.isASCII ? $0 : "?" })
        }.count
        guard number < max(there.count, here.count) else { return nil }
        let (own, kept) = (there.dropFirst(number).first ?? "its end", here.dropFirst(number).first ?? "its end")
        return
            "the stack \(stack.name) differs from \(definition.gitObject) in line \(number + 1): \(own.prefix(80)) instead of \(kept.prefix(80))"
    }

    private static func lines(of text: String) -> [String] {
        text.split(whereSeparator: \.isNewline).map { line in
            String(line.reversed().drop { $0 == " " || $0 == "\t" }.reversed())
        }
    }
}

extension StackDefinition {
    var gitObject: String { "\(revision ?? "HEAD"):\(template ?? "")" }

    /// Git trusts only the owner of a repository, and so it runs as that.
    func committedTemplate() async throws(PortError) -> String {
        guard let path = repository?.path else {
            throw PortError(
                .rejected,
                "the stack \(stack) has no template in git: add repository and template to agent.yaml"
            )
        }
        let owner = (try? FileManager.default.attributesOfItem(atPath: path))?[.ownerAccountName] as? String
        // Both streams are read as one, so a warning would become part of the template. A failure is repeated for its message.
        let quietly: [String] = ["sh", "-c", #""$@" 2>/dev/null || { "$@" >/dev/null; exit 1; }"#, "sh"]
        let command = Command(quietly + ["git", "-C", path, "cat-file", "blob", gitObject], user: owner)
        let output = Mutex<[UInt8]>([])
        let limits = CommandLimits(timeout: .seconds(30), starting: CommandLimits.slowStartTimeout)
        let end = await CommandRun(command, limits: limits)
            .run(output: { piece in output.withLock { if $0.count <= Self.maxSize { $0 += piece } } })
        let text = String(decoding: output.withLock { $0 }, as: UTF8.self)
        guard end == .exited(0) else {
            let message = text.split(separator: "\n").first.map(String.init) ?? ""
            throw PortError(.rejected, "\(path) has no \(gitObject): git: \(end.summary(with: message))")
        }
        return text
    }

    /// CloudFormation takes no longer template than 1 MB.
    private static let maxSize = 4 << 20
}
