import FoundationEssentials

/// A function of AWS Lambda (API Reference, 2015-03-31).
package struct LambdaFunction: Hashable, Sendable {
    package let name: String
    package let region: String
    private let origin: String

    /// - Parameters:
    ///   - name: without the account and without a version.
    ///   - region: where it is.
    ///   - endpoint: another URL of the service; `nil` for AWS itself.
    package init(_ name: String, in region: String, endpoint: String? = nil) {
        self.name = name
        self.region = region
        origin = endpoint ?? "https://lambda.\(region).\(AWSRequest.domain(of: region))"
    }

    // MARK: Its settings

    package struct Settings: Hashable, Sendable, Decodable {
        package struct Environment: Hashable, Sendable, Codable {
            /// `nil` if the service could not decrypt them.
            package var variables: [String: String]?

            private enum CodingKeys: String, CodingKey { case variables = "Variables" }
        }

        package var environment: Environment?
        /// Changes with every change.
        package var revision: String?
        /// Whether its last change has been carried out: `InProgress`, `Successful` or `Failed`.
        package var lastUpdate: String?
        package var lastUpdateReason: String?
        /// Whether it can run: `Active`, `Pending`, `Inactive` or `Failed`.
        package var state: String?
        package var stateReason: String?

        private enum CodingKeys: String, CodingKey {
            case environment = "Environment"
            case revision = "RevisionId"
            case lastUpdate = "LastUpdateStatus"
            case lastUpdateReason = "LastUpdateStatusReason"
            case state = "State"
            case stateReason = "StateReason"
        }
    }

    package var readingSettings: AWSRequest { request(.get, "/configuration") }

    package func readingSettings(ofVersion version: String) -> AWSRequest {
        request(.get, "/configuration", query: [AWSRequest.Pair("Qualifier", version)])
    }

    /// Replaces all of its environment variables, if nothing has changed since these settings.
    package func setting(_ variables: [String: String], since settings: Settings) -> AWSRequest {
        let environment = Settings.Environment(variables: variables)
        return request(.put, "/configuration", Change(environment: environment, revision: settings.revision))
    }

    // MARK: Its versions

    /// What clients of the function call.
    package struct Alias: Hashable, Sendable, Codable {
        /// The version that serves them.
        package var version: String
        package var description: String?
        package var revision: String?
        /// Further versions, with the share of the calls that each gets.
        package var routing: Routing?

        /// The further versions that get calls.
        package var weightedVersions: [String] { (routing?.weights ?? [:]).filter { $0.value > 0 }.keys.sorted() }

        package struct Routing: Hashable, Sendable, Codable {
            package var weights: [String: Double]?

            package init() { weights = [:] }

            private enum CodingKeys: String, CodingKey { case weights = "AdditionalVersionWeights" }
        }

        private enum CodingKeys: String, CodingKey {
            case version = "FunctionVersion"
            case description = "Description"
            case revision = "RevisionId"
            case routing = "RoutingConfig"
        }
    }

    package struct Versions: Hashable, Sendable, Decodable {
        package struct Version: Hashable, Sendable, Decodable {
            /// A number, or `$LATEST`.
            package var version: String
            package var revision: String?
            /// The digest of its package or image.
            package var code: String?
            package var environment: Settings.Environment?
            /// The other settings that determine how it behaves.
            private let configuration: [Value?]

            private enum CodingKeys: String, CodingKey {
                case version = "Version"
                case revision = "RevisionId"
                case code = "CodeSha256"
                case environment = "Environment"
            }

            package init(from decoder: any Decoder) throws {
                let fields: KeyedDecodingContainer<CodingKeys> = try decoder.container(keyedBy: CodingKeys.self)
                version = try fields.decode(String.self, forKey: .version)
                revision = try fields.decodeIfPresent(String.self, forKey: .revision)
                code = try fields.decodeIfPresent(String.self, forKey: .code)
                environment = try fields.decodeIfPresent(Settings.Environment.self, forKey: .environment)
                var all: [String: Value] = try [String: Value](from: decoder)
                // Its other field is a status, which differs between `$LATEST` and a version.
                if case .table(let snapStart)? = all["SnapStart"] { all["SnapStart"] = snapStart["ApplyOn"] }
                configuration = [
                    "Runtime", "Handler", "Role", "Timeout", "MemorySize", "Layers", "VpcConfig", "Architectures",
                    "EphemeralStorage", "FileSystemConfigs", "ImageConfigResponse", "DeadLetterConfig", "KMSKeyArn",
                    "LoggingConfig", "TracingConfig", "DurableConfig", "TenancyConfig", "CapacityProviderConfig",
                    "SnapStart",
                ].map { all[$0] }
            }
        }

        package var versions: [Version]
        /// Where the next page begins.
        package var next: String?

        private enum CodingKeys: String, CodingKey {
            case versions = "Versions"
            case next = "NextMarker"
        }
    }

    /// Any JSON value, kept only for comparison.
    private enum Value: Hashable, Decodable {
        case scalar(String?)
        case list([Value])
        case table([String: Value])

        init(from decoder: any Decoder) {
            if let table = try? [String: Value](from: decoder) {
                self = .table(table)
            } else if let list = try? [Value](from: decoder) {
                self = .list(list)
            } else {
                let number: Double? = try? Double(from: decoder)
                let flag: Bool? = try? Bool(from: decoder)
                self = .scalar(number?.description ?? flag?.description ?? (try? String(from: decoder)))
            }
        }
    }

    /// Publishes `$LATEST`, unless it was changed since it was read.
    package func publishing(_ latest: Versions.Version) -> AWSRequest {
        request(
            .post,
            "/versions",
            ["CodeSha256": latest.code, "RevisionId": latest.revision].compactMapValues(\.self)
        )
    }

    package func reading(alias: String) -> AWSRequest { request(.get, "/aliases/\(alias)") }

    /// Repoints an alias, unless it was changed since it was read.
    package func leading(alias: String, to change: Alias) -> AWSRequest { request(.put, "/aliases/\(alias)", change) }

    package func versions(from marker: String?) -> AWSRequest {
        request(.get, "/versions", query: marker.map { [AWSRequest.Pair("Marker", $0)] } ?? [])
    }

    // MARK: Answers

    /// - Throws: if the response is something else.
    package static func read<Answer: Decodable>(_ response: [UInt8]) throws(AWSFailure) -> Answer {
        guard let value = try? JSONDecoder().decode(Answer.self, from: Data(response)) else {
            throw AWSFailure("the answer is not one of Lambda", isOurs: true)
        }
        return value
    }

    /// Parses an error response.
    package func refusal(status: Int, _ response: [UInt8], type: String?) -> AWSFailure {
        let refusal = JSONRefusal(response, status: status, type: type)
        guard status != 404 else {
            let remedy = "correct function, alias or region in agent.yaml"
            return AWSFailure("\(refusal.message ?? "there is no function \(name)") (\(region)): \(remedy)")
        }
        return AWSFailure(code: refusal.code, refusal.message, status: status, needing: Self.rights)
    }

    private static let rights = """
        lambda:GetFunctionConfiguration, UpdateFunctionConfiguration, GetAlias, UpdateAlias, PublishVersion and ListVersionsByFunction
        """

    private struct Change: Encodable {
        var environment: Settings.Environment
        var revision: String?

        private enum CodingKeys: String, CodingKey {
            case environment = "Environment"
            case revision = "RevisionId"
        }
    }

    private func request(
        _ method: AWSRequest.Method,
        _ path: String,
        query: [AWSRequest.Pair] = [],
        _ body: (any Encodable)? = nil
    ) -> AWSRequest {
        AWSRequest(
            method,
            origin: origin,
            path: "/2015-03-31/functions/\(name)\(path)",
            query: query,
            headers: body == nil ? [] : [AWSRequest.Pair("content-type", "application/json")],
            // Encoding strings cannot fail.
            body: body.flatMap { try? JSONEncoder().encode($0) }.map { Array($0) } ?? []
        )
    }
}
