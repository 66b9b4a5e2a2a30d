import Foundation
import MockAWS
import TestSupport

/// The agent's program by hand or as a hook, with a file whose services of AWS are moto's.
struct AgentOnAWS {
    let aws: LocalAWS
    let scratch: Scratch

    init(_ aws: LocalAWS) throws {
        self.aws = aws
        scratch = try Scratch()
        let keys = "aws_access_key_id = \(aws.accessKey)\naws_secret_access_key = \(aws.secretKey)\n"
        try scratch.write("credentials", "[default]\n\(keys)")
        // An agent that runs has made it.
        try FileManager.default.createDirectory(atPath: scratch.file("state"), withIntermediateDirectories: true)
    }

    /// How agent.yaml says where a service is.
    var access: String { "region: us-east-1, endpoint: '\(aws.endpoint)', credentials_file: credentials" }

    /// - Parameters:
    ///   - section: a part of agent.yaml.
    ///   - words: what the program is to do.
    ///   - step: for which step of an execution; `nil` where an operator runs it.
    ///   - environment: the step's parameters.
    /// - Returns: what it has done.
    /// - Throws: where it cannot be started.
    func run(
        _ section: String,
        _ words: [String],
        step: String? = nil,
        _ environment: [String: String] = [:]
    ) throws -> TestSupport.Program {
        let text = Files.agent(in: scratch, controllerPort: 1, statusPort: 1, fence: Files.idleFence)
        try scratch.write("agent.yaml", "\(text)\n\(section)\n")
        var variables = environment
        if let step {
            let request = ["EXECUTION": "printapp-1", "STEP": step, "APPLICATION": "printapp", "EPOCH": "1"]
            variables.merge(request.map { ("HOLDFAST_\($0.key)", $0.value) }) { $1 }
        }
        let program = [Testbed.binary("holdfast-agent")] + words + ["--config", scratch.file("agent.yaml")]
        return try TestSupport.Program(["env"] + variables.map { "\($0)=\($1)" } + program)
    }
}
