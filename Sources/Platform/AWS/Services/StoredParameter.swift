import FoundationEssentials

/// A parameter in the Parameter Store of AWS Systems Manager (API Reference, 2014-11-06).
package struct StoredParameter: Hashable, Sendable {
    /// Such as `/printapp/prod/db-host`.
    package let name: String
    package let region: String
    private let origin: String

    /// - Parameters:
    ///   - name: the full name, with its path.
    ///   - region: where it is.
    ///   - endpoint: such as `http://localhost:4566`; `nil` for AWS itself.
    package init(_ name: String, region: String, endpoint: String? = nil) {
        self.name = name
        self.region = region
        origin = endpoint ?? "https://ssm.\(region).\(AWSRequest.domain(of: region))"
    }

    package struct Content: Hashable, Sendable, Decodable {
        package var value: String
        /// Whether it is kept encrypted.
        package var isSecure: Bool
        /// Such as `aws:ec2:image`; `nil` for plain text.
        package var dataType: String?

        package init(from decoder: any Decoder) throws {
            let container = try decoder.container(keyedBy: CodingKeys.self)
            value = try container.decode(String.self, forKey: .value)
            isSecure = try container.decode(String.self, forKey: .type) == "SecureString"
            dataType = try container.decodeIfPresent(String.self, forKey: .dataType).flatMap { $0 == "text" ? nil : $0 }
        }

        private enum CodingKeys: String, CodingKey {
            case dataType = "DataType"
            case type = "Type"
            case value = "Value"
        }
    }

    /// Reads its value.
    package var reading: AWSRequest { request("GetParameter", Question(name: name, isDecrypted: true)) }

    /// Reads with which key a value is encrypted.
    ///
    /// - Parameter token: the pagination token from the previous response; `nil` at first.
    /// - Returns: the request, to be signed.
    package func readingKey(after token: String?) -> AWSRequest {
        request("DescribeParameters", Question(filters: [Question.Filter(values: [name])], token: token))
    }

    /// Changes its value. An existing parameter keeps its type, but not its key.
    package func setting(to value: String, encryptedWith key: String? = nil, dataType: String? = nil) -> AWSRequest {
        request("PutParameter", Question(name: name, value: value, overwrite: true, key: key, dataType: dataType))
    }

    /// The response to ``reading``.
    ///
    /// - Throws: if there is no value.
    package static func content(in response: [UInt8]) throws(AWSFailure) -> Content {
        guard let parameter = (try? JSONDecoder().decode(Answer.self, from: Data(response)))?.parameter else {
            throw AWSFailure("the answer is not a parameter")
        }
        return parameter
    }

    /// What a response to ``readingKey(after:)`` holds. The service searches a page at a time, so many may be empty.
    package enum KeySearch: Hashable, Sendable {
        case found(String)
        case goesOn(token: String)
    }

    /// - Throws: if the search has ended without a key.
    package static func key(in response: [UInt8]) throws(AWSFailure) -> KeySearch {
        let page = try? JSONDecoder().decode(Keys.self, from: Data(response))
        if let key = page?.parameters.first?.key { return .found(key) }
        guard let token = page?.token, !token.isEmpty else {
            throw AWSFailure("its key is not known, and another would lock its readers out")
        }
        return .goesOn(token: token)
    }

    private func request(_ action: String, _ question: Question) -> AWSRequest {
        AWSRequest(
            .post,
            origin: origin,
            path: "/",
            headers: [
                AWSRequest.Pair("content-type", "application/x-amz-json-1.1"),
                AWSRequest.Pair("x-amz-target", "AmazonSSM.\(action)"),
            ],
            // Encoding strings cannot fail.
            body: (try? JSONEncoder().encode(question)).map { Array($0) } ?? []
        )
    }

    private struct Question: Encodable {
        struct Filter: Encodable {
            var key = "Name"
            var option = "Equals"
            var values: [String]

            private enum CodingKeys: String, CodingKey {
                case key = "Key"
                case option = "Option"
                case values = "Values"
            }
        }

        var name: String?
        var isDecrypted: Bool?
        var value: String?
        var overwrite: Bool?
        var key: String?
        var dataType: String?
        var filters: [Filter]?
        var token: String?

        private enum CodingKeys: String, CodingKey {
            case name = "Name"
            case isDecrypted = "WithDecryption"
            case value = "Value"
            case overwrite = "Overwrite"
            case key = "KeyId"
            case dataType = "DataType"
            case filters = "ParameterFilters"
            case token = "NextToken"
        }
    }

    private struct Answer: Decodable {
        var parameter: Content

        private enum CodingKeys: String, CodingKey { case parameter = "Parameter" }
    }

    private struct Keys: Decodable {
        struct Parameter: Decodable {
            var key: String?

            private enum CodingKeys: String, CodingKey { case key = "KeyId" }
        }

        var parameters: [Parameter]
        var token: String?

        private enum CodingKeys: String, CodingKey {
            case parameters = "Parameters"
            case token = "NextToken"
        }
    }
}

extension AWSFailure {
    /// Parses an error response of the Parameter Store.
    ///
    /// - Parameters:
    ///   - status: of the response.
    ///   - response: its body.
    ///   - parameter: the one that was requested.
    package init(status: Int, _ response: [UInt8], about parameter: StoredParameter) {
        let refusal = JSONRefusal(response, status: status)
        guard refusal.code != "ParameterNotFound" else {
            let remedy = "create it once, where the application reads it"
            self.init("there is no parameter \(parameter.name) in \(parameter.region): \(remedy)")
            return
        }
        self.init(
            code: refusal.code,
            refusal.message,
            status: status,
            needing: "ssm:GetParameter, ssm:PutParameter and, for a SecureString, ssm:DescribeParameters"
        )
    }
}
