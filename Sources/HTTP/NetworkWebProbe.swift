import Cryptography
import DNS
import Domain
import HTTP
import Ports

/// Checks the answers of web servers.
///
/// Figures: `dns_ms`, `connect_ms`, `tls_ms`, `first_byte_ms`, `total_ms`, `status`, `body_bytes`,
/// `certificate_days_left`; each only if the probe came so far. A result that says nothing about the server (an invalid
/// URL or trust file, a resolver that does not answer) is `notRun`.
package final class NetworkWebProbe: WebProbe {
    private let client: WebClient

    package init(over client: WebClient) { self.client = client }

    /// For runbooks, which have just changed where names lead: an address from before must not count.
    package init() {
        client = WebClient(dialer: Dialer(resolver: HostResolver(memory: Self.longestMemory)))
    }

    /// Long enough for the next try of a step, when the answer to the first one came too late.
    private static let longestMemory = Duration.seconds(15)

    package func probe(_ request: WebRequest, pinnedAddress: String?) async -> Observation {
        var record = ProbeRecord()
        var headers: [(name: String, value: String)] = []
        if let file = request.credentialsFile {
            do {
                headers = [
                    ("authorization", Authorization.value(in: try await OwnThread.run { try PEMFile.read(file) }))
                ]
            } catch {
                return record.observation(.notRun, "\(error)")
            }
        }
        let question = WebClient.Question(
            url: request.url,
            headers: headers,
            trust: .file(request.trustFile),
            pinnedAddress: pinnedAddress,
            longestBody: Self.longestBody
        )
        do throws(WebFailure) {
            let answer = try await client.exchange(question, within: request.timeout) { record.note($0) }
            record.note(answer)
            return record.judge(answer, by: request)
        } catch {
            return record.observation(of: error)
        }
    }

    /// A health page is short, so the rest of a longer one does not matter.
    private static let longestBody = 1 << 20
}
