/// A stack of AWS CloudFormation (API Reference, 2010-05-15).
package struct CloudFormationStack: Hashable, Sendable {
    package let name: String
    private let origin: String

    /// - Parameters:
    ///   - name: its name.
    ///   - region: where it is.
    ///   - endpoint: another URL of the service; `nil` for AWS itself.
    package init(_ name: String, in region: String, endpoint: String? = nil) {
        self.name = name
        origin = endpoint ?? "https://cloudformation.\(region).\(AWSRequest.domain(of: region))"
    }

    package var readingState: AWSRequest { request("DescribeStacks") }

    /// Requests the template as it was given.
    package var readingTemplate: AWSRequest { request("GetTemplate") }

    /// The response to ``readingState``: such as `UPDATE_COMPLETE`.
    ///
    /// - Throws: if it has no state.
    package func state(in response: [UInt8]) throws(AWSFailure) -> String {
        guard let state = XMLNode(response)?.first("StackStatus")?.content else { throw Self.foreignAnswer }
        return state
    }

    /// The response to ``readingTemplate``.
    ///
    /// - Throws: if it has none.
    package func template(in response: [UInt8]) throws(AWSFailure) -> String {
        guard let template = XMLNode(response)?.first("TemplateBody")?.content else { throw Self.foreignAnswer }
        return template
    }

    /// Parses an error response.
    package func refusal(status: Int, _ response: [UInt8]) -> AWSFailure {
        if XMLNode(response)?.first("Error")?["Message"]?.contains("does not exist") == true {
            return AWSFailure("there is no stack \(name): correct stack or region in agent.yaml")
        }
        return AWSFailure(
            xml: response,
            status: status,
            needing: "cloudformation:DescribeStacks and cloudformation:GetTemplate"
        )
    }

    private static let foreignAnswer = AWSFailure("the answer is not one of CloudFormation", isOurs: true)

    private func request(_ action: String) -> AWSRequest {
        let pairs = [("Action", action), ("Version", "2010-05-15"), ("StackName", name)]
        return AWSRequest(form: pairs.map { AWSRequest.Pair($0, $1) }, to: origin)
    }
}
