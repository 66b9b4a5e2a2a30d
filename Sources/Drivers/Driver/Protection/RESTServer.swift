import Cryptography
import Domain
import HTTP
import Ports

/// A repository on a server with restic's REST protocol, such as rest-server (restic's manual, "REST Backend").
package struct RESTServer: Sendable {
    private let url: String
    private let login: Secret?
    private let trustFile: String?

    /// `nil` for a location of another kind. `variables` are those that restic has.
    init?(_ location: String, variables: [String: String]) {
        guard let match = location.wholeMatch(of: #/rest:(https?://)(?:([^/]*)@)?(.*?)/?/#) else { return nil }
        let inURL: String? = match.2.flatMap { PercentEncoding.decode(String($0)) }
        let named: String? = variables["RESTIC_REST_USERNAME"].map {
            "\($0):\(variables["RESTIC_REST_PASSWORD"] ?? "")"
        }
        url = String(match.1 + match.3)
        login = (inURL ?? named).map { Secret($0) }
        trustFile = variables.resticTrustFile
    }

    /// Tries to overwrite and to delete a test object. To restic, that is an unused pack, which pruning removes.
    func test(for set: BackupName) async throws(PortError) -> (Protection.Verdict, reason: String) {
        let content: [UInt8] = Array("Holdfast tests whether the host of the backups \(set) can delete this.\n".utf8)
        let path: String = "data/\(SHA256(of: content).hex)"
        // An earlier test may have left it.
        let creation: WebResponse = try await send(.POST, path, content)
        guard try await send(.GET, path).body == content else {
            throw PortError(.unavailable, "it has not stored a test object (status \(creation.status ?? 0))")
        }
        let deletion: WebResponse = try await send(.DELETE, path)
        let afterwards: WebResponse = try await send(.GET, path)
        if afterwards.status == 404 { return (.exposed, "run its server with --append-only") }
        guard [401, 403, 405].contains(deletion.status), afterwards.body == content else {
            throw PortError(.unavailable, "it answers a deletion with status \(deletion.status ?? 0)")
        }
        let replacement: WebResponse = try await send(.POST, path, content.reversed())
        let result: WebResponse = try await send(.GET, path)
        if result.status == 200, result.body != content {
            return (.overwritable, "its server lets files be overwritten")
        }
        guard result.body == content, replacement.status ?? 500 < 500 else {
            throw PortError(.unavailable, "it answers an overwrite with status \(replacement.status ?? 0)")
        }
        return (.appendOnly, "")
    }

    private func send(_ method: WebClient.Request.Method, _ path: String, _ body: [UInt8] = []) async throws(PortError)
        -> WebResponse
    {
        let request = WebClient.Request(
            method,
            url: "\(url)/\(path)",
            headers: login.map { [("Authorization", "Basic \(Base64.encode($0.bytes))")] } ?? [],
            body: body,
            trust: .file(trustFile),
            maxBodySize: 4096,
            usesProxy: true
        )
        do throws(WebFailure) { return try await WebClient().ask(request, within: .seconds(10)) } catch {
            throw PortError(.unavailable, error.message)
        }
    }
}

extension [String: String] {
    /// Among the variables of restic, the file with the authorities that it trusts.
    var resticTrustFile: String? {
        [self["RESTIC_CACERT"], self["SSL_CERT_FILE"]].firstNonNil { $0?.isEmpty == false ? $0 : nil }
    }
}
