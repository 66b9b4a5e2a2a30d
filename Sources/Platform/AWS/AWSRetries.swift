import Domain
import HTTP
import Host
import Ports

extension AWSClient {
    /// Sends a request, and retries transient failures up to the time limit.
    ///
    /// - Parameters:
    ///   - request: the request, not signed yet. Where the first answer was lost, it is sent again.
    ///   - longest: how long an answer may be.
    ///   - limit: for all attempts together.
    ///   - refusal: explains an answer without success.
    /// - Returns: the body of the answer.
    /// - Throws: why there is no answer.
    package func ask(
        _ request: AWSRequest,
        longest: Int = 1 << 20,
        within limit: Duration = .seconds(60),
        refusal: (WebResponse) -> AWSFailure
    ) async throws(AWSFailure) -> [UInt8] {
        let deadline = SystemTime().instant + limit
        return try await ask(request, longest: longest, within: limit / 3, until: deadline, refusal: refusal)
    }
}

/// Retries a status request until the step times out. Throttling, a 503 or a lost connection last seconds, and the operation on AWS
/// continues meanwhile.
///
/// - Parameters:
///   - print: receives each transient failure.
///   - ask: a read-only request.
/// - Returns: its response.
/// - Throws: a permanent failure.
package func retrying<Answer>(
    _ print: (String) -> Void,
    _ ask: () async throws(AWSFailure) -> Answer
) async throws(AWSFailure) -> Answer {
    while true {
        do throws(AWSFailure) { return try await ask() } catch {
            guard error.isTransient, (try? await Task.sleep(for: .seconds(2))) != nil else { throw error }
            print("asking again: \(error.message)")
        }
    }
}

extension PortError {
    /// Why a step on AWS has failed. It may have been carried out although the answer was lost.
    package init(_ failure: AWSFailure, about name: String) {
        self.init(failure.isTransient ? .outcomeUnknown : .rejected, "\(name): \(failure.message)")
    }
}
