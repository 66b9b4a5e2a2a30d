import MockAWS
import TestSupport
import Testing

/// What `--check` says of parameters and backups in AWS: what is not there, and what it could not ask.
struct CheckOnAWSTests {
    private static let aws = Result { try LocalAWS() }

    private let agent: AgentOnAWS

    init() throws { agent = try AgentOnAWS(try Self.aws.get()) }

    private func lines(about section: String) throws -> [Substring] {
        try agent.run(section, ["--check"]).output.split(separator: "\n")
    }

    @Test func aParameterIsAskedFor() throws {
        try agent.aws.setParameter("/check/db-host", to: "10.1.0.5")
        try agent.scratch.write("wrong", "[default]\naws_access_key_id = x\naws_secret_access_key = x\n")
        let wrong = agent.access.replacing("credentials_file: credentials", with: "credentials_file: wrong")
        let section = """
            parameters:
              good: {parameter_store: {name: /check/db-host, \(agent.access)}}
              missing: {parameter_store: {name: /check/dbhost, \(agent.access)}}
              unasked: {parameter_store: {name: /check/db-host, \(wrong)}}
            """
        let lines = try lines(about: section)
        #expect(lines.contains { $0.hasPrefix("ok ") && $0.hasSuffix("parameters.good") }, "\(lines)")
        for (name, message) in [
            ("missing", "there is no parameter /check/dbhost in us-east-1: create it once"),
            ("unasked", "/check/db-host cannot be read: the credentials are refused"),
        ] {
            let line = lines.first { $0.contains("parameters.\(name): ") }
            #expect(line?.hasPrefix("error ") == true && line?.contains(message) == true, "\(lines)")
        }
    }

    @Test func aTestOfBackupsNeedsItsLogin() throws {
        let rds = "{rds: {instance: printapp-db, \(agent.access), dsn_file: none.dsn}}"
        let lines = try lines(about: "backups:\n  main: \(rds)")
        let problem = lines.first { $0.contains("backups.main.rds.dsn_file: ") }
        #expect(problem?.hasPrefix("error ") == true, "\(lines)")
        #expect(problem?.hasSuffix("none.dsn cannot be read: No such file or directory") == true, "\(lines)")
    }
}
