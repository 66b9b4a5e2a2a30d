import Foundation
import MockAWS
import TestSupport
import Testing

/// What the steps `service.…` and `cloudfront.…` run on an agent.
struct ServiceCommandTests {
    /// One for all tests, each of which has names of its own.
    private static let aws = Result { try LocalAWS() }

    private let agent: AgentOnAWS
    private let name = "printapp-\(UUID().uuidString.prefix(8).lowercased())"

    init() throws { agent = try AgentOnAWS(try Self.aws.get()) }

    /// Makes a function with versions 1 to 3, of which `live` is the last.
    private func makeFunction() throws {
        // An empty archive.
        let code = Data([0x50, 0x4B, 5, 6] + [UInt8](repeating: 0, count: 18)).base64EncodedString()
        try agent.aws.call(
            "iam",
            "create_role",
            #"{"RoleName": "\#(name)", "AssumeRolePolicyDocument": "{}"}"#
        )
        let role = "arn:aws:iam::123456789012:role/\(name)"
        let runtime = #""Runtime": "python3.12", "Handler": "a.b", "Role": "\#(role)""#
        let variables = #""Environment": {"Variables": {"DB_HOST": "10.1.0.5"}}"#
        try agent.aws.call(
            "lambda",
            "create_function",
            #"{"FunctionName": "\#(name)", \#(runtime), \#(variables), "Code": {"ZipFile": "\#(code)"}}"#
        )
        for version in 1...3 {
            let change = #"{"FunctionName": "\#(name)", "Description": "release \#(version)"}"#
            try agent.aws.call("lambda", "update_function_configuration", change)
            try agent.aws.call("lambda", "publish_version", #"{"FunctionName": "\#(name)"}"#)
        }
        let alias = #"{"FunctionName": "\#(name)", "Name": "live", "FunctionVersion": "3"}"#
        try agent.aws.call("lambda", "create_alias", alias)
    }

    @Test func aFunctionIsRestartedOnceForEachStepAndKeepsItsVariables() throws {
        try makeFunction()
        let services = "services:\n  api: {lambda: {function: \(name), \(agent.access)}}"
        let restart = ["service", "restart", "api"]
        #expect(try agent.run(services, restart + ["--inspect"], step: "restart").status == 1)
        let first = try agent.run(services, restart, step: "restart")
        #expect(first.status == 0, "\(first.output)")
        #expect(try agent.run(services, restart + ["--inspect"], step: "restart").status == 0)
        #expect(try agent.run(services, restart + ["--inspect"], step: "another").status == 1)
        let settings = try agent.aws.call("lambda", "get_function_configuration", #"{"FunctionName": "\#(name)"}"#)
        #expect(settings.contains(#""DB_HOST": "10.1.0.5""#) && settings.contains("printapp-1/restart"), "\(settings)")
    }

    @Test func anAliasGoesBackOneVersionForEachStep() throws {
        try makeFunction()
        let services = "services:\n  api: {lambda: {function: \(name), alias: live, \(agent.access)}}"
        let rollback = ["service", "rollback", "api"]
        #expect(try agent.run(services, rollback + ["--inspect"], step: "rollback").status == 1)
        // The second is another try, whose first answer was lost.
        for _ in 1...2 {
            let done = try agent.run(services, rollback, step: "rollback")
            #expect(done.status == 0 && done.output.contains("::output version=2\n"), "\(done.output)")
        }
        #expect(try agent.run(services, rollback + ["--inspect"], step: "rollback").status == 0)
        let further = try agent.run(services, rollback, step: "again")
        #expect(further.output.contains("::output version=1\n"), "\(further.output)")
        let last = try agent.run(services, rollback, step: "once-more")
        #expect(last.status != 0 && last.output.contains("there is no version before 1"), "\(last.output)")
        let chosen = try agent.run(services, rollback, step: "choose", ["HOLDFAST_VERSION": "3"])
        #expect(chosen.output.contains("::output version=3\n"), "\(chosen.output)")
        // Version 2 is known to be bad. Version 1 was only left for a newer one.
        let next = try agent.run(services, rollback, step: "after-that")
        #expect(next.output.contains("::output version=1\n::output left=3\n"), "\(next.output)")
    }

    @Test(arguments: [("Failed", "cannot run", "3"), ("Inactive", "calls fail until", "2")])
    func aVersionThatCannotRunIsNamed(state: String, message: String, live: String) throws {
        try makeFunction()
        try agent.aws.put(version: 2, of: name, into: state)
        let services = "services:\n  api: {lambda: {function: \(name), alias: live, \(agent.access)}}"
        let done = try agent.run(services, ["service", "rollback", "api"], step: "rollback")
        #expect(done.output.contains(message), "\(done.output)")
        let alias = try agent.aws.call("lambda", "get_alias", #"{"FunctionName": "\#(name)", "Name": "live"}"#)
        #expect(alias.contains(#""FunctionVersion": "\#(live)""#), "\(alias)")
    }

    /// Makes a distribution, and returns its id.
    private func makeDistribution(_ reference: String, _ more: String = "") throws -> String {
        let origin = #"{"Id": "o", "DomainName": "x.s3.amazonaws.com", "S3OriginConfig": {"OriginAccessIdentity": ""}}"#
        let forwarded = #""ForwardedValues": {"QueryString": false, "Cookies": {"Forward": "none"}}"#
        let behaviour = #""TargetOriginId": "o", "ViewerProtocolPolicy": "allow-all", \#(forwarded), "MinTTL": 0"#
        let settings = """
            "CallerReference": "\(reference)", "Comment": "", \(more) "Enabled": true, "Origins": {"Quantity": 1, "Items": [\(origin)]}, \
            "DefaultCacheBehavior": {\(behaviour)}
            """
        let made = try agent.aws.call("cloudfront", "create_distribution", #"{"DistributionConfig": {\#(settings)}}"#)
        return String(try #require(made.firstMatch(of: /"Id": "([A-Z0-9]+)"/)?.1))
    }

    @Test func aDistributionTakesANameOver() throws {
        let alias = "\(name).example.com"
        let old = try makeDistribution("\(name)-1", #""Aliases": {"Quantity": 1, "Items": ["\#(alias)"]}, "#)
        let spare = try makeDistribution("\(name)-2")
        let services = "services:\n  spare: {cloudfront: {distribution: \(spare), \(agent.access)}}"
        let move = ["service", "move_alias", "spare"]
        let settings = ["HOLDFAST_ALIAS": alias]
        let refusal = try agent.run(services, move, step: "move", settings)
        #expect(refusal.status != 0 && refusal.output.contains("DNS TXT"), "\(refusal.output)")
        let found = try agent.aws.call("cloudfront", "get_distribution", #"{"Id": "\#(spare)"}"#)
        let own = try #require(found.firstMatch(of: /[a-z0-9]+\.cloudfront\.net/)?.0)
        _ = try agent.aws.makeZone("example.com", ["_\(alias). TXT 60 \"\(own)\""])
        #expect(try agent.run(services, move + ["--inspect"], step: "move", settings).status == 1)
        // The second is another try, whose first answer was lost.
        for _ in 1...2 {
            let done = try agent.run(services, move, step: "move", settings)
            #expect(done.status == 0 && done.output.contains("\(spare) answers to \(alias)"), "\(done.output)")
        }
        #expect(try agent.run(services, move + ["--inspect"], step: "move", settings).status == 0)
        #expect(!(try agent.aws.call("cloudfront", "get_distribution", #"{"Id": "\#(old)"}"#)).contains(alias))
    }

    @Test func aDistributionInvalidatesItsCache() throws {
        let id = try makeDistribution(name)
        let services = "services:\n  site: {cloudfront: {distribution: \(id), \(agent.access)}}"
        let done = try agent.run(
            services,
            ["service", "invalidate", "site"],
            step: "refresh",
            ["HOLDFAST_PATH_1": "/img/a&b/*", "HOLDFAST_PATH_2": "/index.html"]
        )
        #expect(done.status == 0 && done.output.contains("/img/a&b/*, /index.html"), "\(done.output)")
    }

    @Test func aUnitIsRestartedBySystemd() throws {
        let systemctl = try agent.scratch.script(
            "systemctl",
            "echo \"$@\"; case $3 in bad*) echo 'Unit bad.service not found.' >&2; exit 5;; esac"
        )
        let path = "\(systemctl.split(separator: "/").dropLast().map { "/\($0)" }.joined()):/usr/bin:/bin"
        for (unit, status, message) in [
            ("good.service", 0, "restart -- good.service"), ("bad.service", 1, "not found"),
        ] {
            let done = try agent.run(
                "services:\n  worker: {unit: \(unit)}",
                ["service", "restart", "worker"],
                ["PATH": path]
            )
            #expect(done.status == status && done.output.contains(message), "\(done.output)")
        }
    }

    @Test func reasonWhyItCannotBeDoneIsOneLine() throws {
        let refusals = [
            ("{lambda: {function: none, \(agent.access)}}", "restart", "correct function, alias or region"),
            (
                "{lambda: {function: none, alias: live, \(agent.access)}}", "restart",
                "without an alias, can be restarted"
            ),
            ("{lambda: {function: 'a:b', region: x}}", "restart", "services.x.lambda.function: write its name only"),
            ("{lambda: {function: api}}", "restart", "services.x.lambda.region: write where it is"),
            ("{unit: a.service, s3: {bucket: b, region: x}}", "restart", "services.x: write one of unit, lambda"),
            ("{unit: a.service}", "rollback", "only a Lambda function with an alias"),
            ("{s3: {bucket: \(name), \(agent.access)}}", "restore", "there is no bucket \(name)"),
            ("{cloudfront: {distribution: E0, \(agent.access)}}", "invalidate", "there is no distribution E0"),
        ]
        for (definition, action, message) in refusals {
            let refusal = try agent.run("services:\n  x: \(definition)", ["service", action, "x"])
            #expect(refusal.status != 0 && refusal.output.contains(message), "\(refusal.output)")
            #expect(refusal.output.split(separator: "\n").count == 1, "\(refusal.output)")
        }
    }
}
