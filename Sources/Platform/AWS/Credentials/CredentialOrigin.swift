import Cryptography
import Domain

/// Where the credentials come from.
indirect enum CredentialOrigin: Equatable, Sendable {
    case keys(AWSCredentials)
    /// A program that prints them, with the place of the setting that names it.
    case command(String, at: String)
    /// STS issues them in exchange for other credentials.
    case role(AssumedRole, by: CredentialOrigin)
    /// STS issues them in exchange for a token, which is in a file.
    case webIdentity(AssumedRole, tokenFile: String)
    case container(ContainerService)
    /// The role of this EC2 instance, by the URL of its metadata service.
    case instance(String)
}

/// A role to assume (AWS Security Token Service API Reference, "AssumeRole").
struct AssumedRole: Hashable, Sendable {
    var arn: String
    var sessionName = "holdfast"
    var externalID: String?
    /// Seconds, as the profile has it.
    var duration: String?
    var service: TokenService
}

/// Finds credentials in the order of the AWS command line (AWS CLI User Guide, "Authentication and access credentials").
struct CredentialSearch {
    let environment: [String: String]
    var profiles = SharedProfiles([])
    /// The region of the target service; its STS endpoint is used unless the environment names another.
    let region: String

    /// Where the credentials come from, if the environment has no keys itself. Errors say what to correct.
    func origin(profile name: String) throws(AWSFailure) -> CredentialOrigin {
        guard profiles[name] != nil || (self["AWS_PROFILE"] ?? self["AWS_SHARED_CREDENTIALS_FILE"]) == nil else {
            let places = profiles.files.joined(separator: " or ")
            throw failure("there is no profile \(name) in \(places): write it there, or correct AWS_PROFILE")
        }
        if profiles[name]?["web_identity_token_file"] == nil, profiles[name]?["role_arn"] != nil,
            let role = try origin(in: name, region: region(of: name))
        {
            return role
        }
        if let identity = try webIdentity(of: name) { return identity }
        if let own = try origin(in: name, region: region(of: name)) { return own }
        if let container = try container() { return container }
        return try instance()
    }

    /// Where the credentials come from, by the profile alone. Errors say what to correct.
    func origin(onlyIn name: String) throws(AWSFailure) -> CredentialOrigin {
        guard let found = try origin(in: name, region: region(of: name)) else {
            let remedy = "write aws_access_key_id and aws_secret_access_key below [\(name)]"
            throw failure("\(profiles.files.joined(separator: " and ")) has no credentials: \(remedy)")
        }
        return found
    }

    // MARK: Profiles

    /// `borrowers` are the profiles that have this one as their `source_profile`, directly or not.
    private func origin(
        in name: String,
        region: String,
        for borrowers: [String] = []
    ) throws(AWSFailure) -> CredentialOrigin? {
        guard let profile = profiles[name] else { return nil }
        let hasKeys = profile["aws_access_key_id"] != nil
        // A profile may be its own `source_profile`.
        if let role = profile["role_arn"], borrowers.isEmpty || !hasKeys {
            return try origin(of: role, in: name, profile, region: region, for: borrowers)
        }
        if hasKeys || profile["aws_secret_access_key"] != nil {
            guard let id = profile["aws_access_key_id"], let secret = profile["aws_secret_access_key"] else {
                let remedy = "write aws_access_key_id and aws_secret_access_key below [\(name)]"
                throw failure("\(profile.place) has no credentials: \(remedy)")
            }
            let token = profile["aws_session_token"] ?? profile["aws_security_token"]
            return .keys(
                AWSCredentials(accessKey: id, secretKey: Secret(secret), sessionToken: token.map { Secret($0) })
            )
        }
        if let command = profile["credential_process"] { return .command(command, at: profile.place) }
        if let sign = Self.signInKeys.first(where: { profile[$0] != nil }) {
            let remedy = "use one with keys, role_arn or credential_process"
            throw failure("\(profile.place): the profile \(name) needs an interactive sign-in (\(sign)): \(remedy)")
        }
        return nil
    }

    private func origin(
        of arn: String,
        in name: String,
        _ profile: SharedProfiles.Profile,
        region: String,
        for borrowers: [String]
    ) throws(AWSFailure) -> CredentialOrigin {
        let place = "\(profile.place): the profile \(name)"
        guard profile["mfa_serial"] == nil else {
            throw failure("\(place) needs an interactive MFA code (mfa_serial): use a role without it")
        }
        var role = AssumedRole(arn: arn, service: tokenService(in: region, profile))
        role.sessionName = profile["role_session_name"] ?? role.sessionName
        role.externalID = profile["external_id"]
        role.duration = profile["duration_seconds"]
        if let file = profile["web_identity_token_file"] { return .webIdentity(role, tokenFile: file) }
        switch (profile["source_profile"], profile["credential_source"]) {
        case (let source?, nil):
            guard !borrowers.contains(source) else {
                throw failure("\(place) is its own source_profile in the end: name one with keys")
            }
            guard let sourceCredentials = try origin(in: source, region: region, for: borrowers + [name]) else {
                throw failure(
                    "\(place) has the source_profile \(source), which has no credentials: correct one of them"
                )
            }
            return .role(role, by: sourceCredentials)
        case (nil, let source?):
            return .role(role, by: try origin(named: source, place))
        case (_, _):
            throw failure("\(place) has a role_arn: write either source_profile or credential_source beside it")
        }
    }

    private func origin(named source: String, _ place: String) throws(AWSFailure) -> CredentialOrigin {
        let found: CredentialOrigin?
        switch source.lowercased() {
        case "environment": found = try environmentKeys()
        case "ecscontainer": found = try container()
        case "ec2instancemetadata": found = try instance()
        case _: throw failure("\(place): credential_source is Environment, EcsContainer or Ec2InstanceMetadata")
        }
        guard let found else {
            throw failure("\(place) has the credential_source \(source), but this program's environment has none")
        }
        return found
    }

    // MARK: The environment

    private subscript(_ variable: String) -> String? { environment[variable].flatMap { $0.isEmpty ? nil : $0 } }

    /// The keys themselves; `nil` if there are none.
    ///
    /// - Throws: which one is missing.
    func environmentKeys() throws(AWSFailure) -> CredentialOrigin? {
        let names = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"]
        let present = names.filter { self[$0] != nil }
        guard let id = self[names[0]], let secret = self[names[1]] else {
            guard let half = present.first else { return nil }
            throw failure("the environment has \(half), but not both of \(names.joined(separator: " and ")): set both")
        }
        let token = self["AWS_SESSION_TOKEN"] ?? self["AWS_SECURITY_TOKEN"]
        return .keys(AWSCredentials(accessKey: id, secretKey: Secret(secret), sessionToken: token.map { Secret($0) }))
    }

    private func webIdentity(of name: String) throws(AWSFailure) -> CredentialOrigin? {
        let profile = profiles[name]
        guard let file = self["AWS_WEB_IDENTITY_TOKEN_FILE"] ?? profile?["web_identity_token_file"] else { return nil }
        guard let arn = self["AWS_ROLE_ARN"] ?? profile?["role_arn"] else {
            throw failure("there is a web identity in \(file), but no role for it: set AWS_ROLE_ARN")
        }
        var role = AssumedRole(arn: arn, service: tokenService(in: region(of: name), profile))
        role.sessionName = self["AWS_ROLE_SESSION_NAME"] ?? profile?["role_session_name"] ?? role.sessionName
        return .webIdentity(role, tokenFile: file)
    }

    private func container() throws(AWSFailure) -> CredentialOrigin? {
        guard let path = self[ContainerService.relativeVariable] else {
            guard let url = self[ContainerService.fullVariable] else { return nil }
            guard ContainerService.isAllowed(url) else {
                let remedy = "write a URL of https, or of this host"
                throw failure("\(ContainerService.fullVariable) would show credentials to the network: \(remedy)")
            }
            return .container(ContainerService(url: url, authorization: authorization))
        }
        return .container(ContainerService(url: ContainerService.defaultOrigin + path, authorization: authorization))
    }

    private var authorization: ContainerService.Authorization {
        if let file = self["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] { return .file(file) }
        return self["AWS_CONTAINER_AUTHORIZATION_TOKEN"].map { .text(Secret($0)) } ?? .none
    }

    private func instance() throws(AWSFailure) -> CredentialOrigin {
        guard self["AWS_EC2_METADATA_DISABLED"]?.lowercased() != "true" else {
            throw InstanceRole.failure("AWS_EC2_METADATA_DISABLED is set")
        }
        let isIPv6 = self["AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"]?.lowercased() == "ipv6"
        let usual = isIPv6 ? "http://[fd00:ec2::254]" : "http://169.254.169.254"
        let service = self["AWS_EC2_METADATA_SERVICE_ENDPOINT"] ?? usual
        return .instance(service.hasSuffix("/") ? String(service.dropLast()) : service)
    }

    // MARK: Regions

    private func region(of name: String) -> String {
        self["AWS_REGION"] ?? self["AWS_DEFAULT_REGION"] ?? profiles[name]?["region"] ?? region
    }

    private func tokenService(in region: String, _ profile: SharedProfiles.Profile?) -> TokenService {
        TokenService(
            in: region,
            endpoint: self["AWS_ENDPOINT_URL_STS"] ?? self["AWS_ENDPOINT_URL"],
            isLegacy: (self["AWS_STS_REGIONAL_ENDPOINTS"] ?? profile?["sts_regional_endpoints"]) == "legacy"
        )
    }

    private func failure(_ message: String) -> AWSFailure { AWSFailure(message, isOurs: true) }

    /// Settings that mark interactive sign-in profiles (AWS CLI User Guide, "IAM Identity Center authentication",
    /// "Login for AWS local development").
    private static let signInKeys = ["sso_session", "sso_start_url", "login_session"]
}
