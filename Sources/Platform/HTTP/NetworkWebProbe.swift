import Cryptography
import DNS
import Domain
import Host
import Ports

/// Checks the responses of web servers.
///
/// Figures: `dns_ms`, `connect_ms`, `tls_ms`, `first_byte_ms`, `total_ms`, `status`, `body_bytes`,
/// `certificate_days_left`; each only if the probe came so far. A result that says nothing about the server (an invalid
/// URL or trust file, a resolver that does not answer, rejected credentials) is `notRun`.
package final class NetworkWebProbe: WebProbe {
    private let client: WebClient

    package init(over client: WebClient) { self.client = client }

    /// For runbooks, which have just changed DNS records: a stale address must not be used.
    package init() {
        client = WebClient(dialer: Dialer(resolver: HostResolver(memory: Self.resultRetention)))
    }

    /// Long enough for the next try of a step, when the response to the first one came too late.
    private static let resultRetention = Duration.seconds(15)

    package func probe(_ request: WebRequest, pinnedAddress: String?) async -> Observation {
        var record = ProbeRecord()
        var headers: [(name: String, value: String)] = []
        if let file = request.credentialsFile {
            do {
                headers = [
                    ("authorization", Authorization.value(in: try await DedicatedThread.run { try PEMFile.read(file) }))
                ]
            } catch {
                return record.observation(.notRun, "\(error)")
            }
        }
        let webRequest = WebClient.Request(
            url: request.url,
            headers: headers,
            trust: .file(request.trustFile),
            pinnedAddress: pinnedAddress,
            maxBodySize: Self.maxBodySize
        )
        do throws(WebFailure) {
            let response = try await client.exchange(webRequest, within: request.timeout) { record.note($0) }
            record.note(response)
            return record.judge(response, by: request)
        } catch {
            return record.observation(of: error)
        }
    }

    /// A health page is short, so the rest of a longer one does not matter.
    private static let maxBodySize = 1 << 20
}

/// The findings of one probe, and the observation that results from them.
struct ProbeRecord {
    private let start = ContinuousClock.now
    private var figures: [String: Double] = [:]

    var elapsed: Duration { ContinuousClock.now - start }

    mutating func note(_ connection: Dialer.Connection) {
        figures["dns_ms"] = connection.lookUp?.inMilliseconds
        figures["connect_ms"] = connection.connect.inMilliseconds
    }

    mutating func note(_ response: WebResponse) {
        figures["tls_ms"] = response.handshake?.inMilliseconds
        figures["first_byte_ms"] = response.firstByte?.inMilliseconds
        figures["status"] = response.status.map { Double($0) }
        figures["body_bytes"] = response.status == nil ? nil : Double(response.body.count)
        if let end = response.certificateEnd {
            figures["certificate_days_left"] = ((end - SystemTime().wall) / .seconds(86_400)).rounded(.down)
        }
    }

    func observation(_ outcome: Observation.Outcome, _ summary: String) -> Observation {
        var figures = figures
        let took = elapsed
        figures["total_ms"] = took.inMilliseconds
        return Observation(outcome: outcome, summary: summary, took: took, figures: figures)
    }

    /// Compares the response with the expected one.
    func judge(_ response: WebResponse, by request: WebRequest) -> Observation {
        if let failure = response.transferFailure(within: request.timeout) { return observation(of: failure) }
        guard let status = response.status else { return observation(.failed, "no answer") }
        let isExpected = request.statuses.isEmpty ? (200...299).contains(status) : request.statuses.contains(status)
        guard isExpected else {
            if status == 401, let file = request.credentialsFile {
                return observation(.notRun, "status 401: the server rejects the credentials in \(file); update them")
            }
            let leads = response.header("location").map { ", which leads to \($0.prefix(200))" } ?? ""
            return observation(.failed, "status \(status)\(leads); expected \(request.expectedStatuses)")
        }
        if let text = request.bodyContains, !response.body.contains(text) {
            let cut = response.isCut ? " in its first MiB" : ""
            return observation(.failed, "status \(status), but the body does not contain \"\(text)\"\(cut)")
        }
        if let least = request.certificateDaysLeft, let left = figures["certificate_days_left"], left < Double(least) {
            // The certificate is valid until then, so leaving this server would gain nothing.
            return observation(.passed, "").warning("the certificate expires in \(Int(left)) days: renew it")
        }
        return observation(.passed, "status \(status)")
    }

    /// A failure that says nothing about the server counts as not run.
    func observation(of failure: WebFailure) -> Observation {
        observation(failure.isOurs ? .notRun : .failed, failure.message)
    }
}

extension WebRequest {
    fileprivate var expectedStatuses: String {
        statuses.isEmpty ? "2xx" : statuses.map(String.init).joined(separator: " or ")
    }
}

extension [UInt8] {
    /// Whether the bytes contain those of the text.
    func contains(_ text: String) -> Bool {
        let wanted = Array(text.utf8)
        guard let first = wanted.first else { return true }
        guard count >= wanted.count else { return false }
        return (0...(count - wanted.count)).contains { start in
            self[start] == first && self[start..<(start + wanted.count)].elementsEqual(wanted)
        }
    }
}
