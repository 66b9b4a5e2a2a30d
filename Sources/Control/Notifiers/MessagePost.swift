import FoundationEssentials
import HTTP
import Ports

/// Sends one JSON request to a notification service, and classifies a failure as retryable or not.
struct MessagePost: Sendable {
    /// Only its origin is shown: the rest may be secret.
    var url: WebURL
    let timeout: Duration
    let web: WebClient
    /// What is being sent, for error messages.
    var matter = "the notification"

    static let defaultTimeout = Duration.seconds(10)
    /// How much of a response is included in error messages.
    private static let maxResponseSize = 200

    static func json(_ message: some Encodable) throws(PortError) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        do { return Array(try encoder.encode(message)) } catch {
            throw PortError(.rejected, "the notification cannot be written as JSON: \(error)")
        }
    }

    /// - Parameters:
    ///   - body: what is sent.
    ///   - more: headers, besides the type of the body.
    ///   - method: of the request.
    ///   - maxResponseSize: the most bytes to read of the response.
    ///   - accepted: a status that also counts as success.
    /// - Returns: the response, or the beginning of a long one.
    /// - Throws: ``PortError`` that says whether to try again.
    @discardableResult
    func send(
        _ body: [UInt8],
        _ more: [(name: String, value: String)] = [],
        by method: WebClient.Request.Method = .POST,
        maxResponseSize: Int = Self.maxResponseSize,
        accepting accepted: Int? = nil
    ) async throws(PortError) -> [UInt8] {
        // Uses a new connection each time: a pooled one may have been closed, which would leave the outcome unknown.
        let request = WebClient.Request(
            method,
            url: url.text,
            headers: [(name: "content-type", value: "application/json")] + more,
            body: body,
            maxBodySize: maxResponseSize,
            usesProxy: true
        )
        let response: WebResponse
        do throws(WebFailure) {
            response = try await web.exchange(request, within: timeout)
            // The status code decides, even if the body does not arrive.
            if response.status == nil, let failure = response.transferFailure(within: timeout) { throw failure }
        } catch {
            throw error.mayHaveArrived
                ? PortError(.outcomeUnknown, "\(url.origin) did not confirm \(matter): \(error.message)")
                : PortError(.unavailable, "\(url.origin) was not reached with \(matter): \(error.message)")
        }
        if response.status != accepted, let refusal = refusal(response) { throw refusal }
        return response.body
    }

    private func refusal(_ response: WebResponse) -> PortError? {
        let (status, text) = (response.status ?? 0, Self.firstLine(of: response.body))
        let message = "\(url.origin) answers \(status) to \(matter)" + (text.isEmpty ? "" : ": \(text)")
        switch status {
        case 200..<300: return nil
        // Statuspage uses the second one for too many requests, as 429.
        case 408, 420, 425, 429, 500...: return PortError(.unavailable, message, retryAfter: pause(in: response))
        case 300..<400:
            return PortError(.rejected, "\(message); redirects are not followed, so put the final URL into the plan")
        case _: return PortError(.rejected, message)
        }
    }

    /// Either seconds, or a date by the server's clock (RFC 9110, 10.2.3).
    private func pause(in response: WebResponse) -> Duration? {
        // PagerDuty uses the second name.
        guard let text = response.header("retry-after") ?? response.header("ratelimit-reset") else { return nil }
        if let seconds = UInt32(text) { return .seconds(seconds) }
        guard let end = HTTPDate.seconds(text) else { return nil }
        let now = response.header("date").flatMap(HTTPDate.seconds) ?? Int64(Date().timeIntervalSince1970)
        return end > now ? .seconds(end - now) : nil
    }

    /// Receivers put their error message there.
    private static func firstLine(of body: [UInt8]) -> String {
        let printable = body.prefix(maxResponseSize).prefix { $0 != 0x0A && $0 != 0x0D }.filter {
            $0 >= 0x20 && $0 != 0x7F
        }
        return String(decoding: printable, as: UTF8.self)
    }
}
