import Domain
import HTTP
import Host
import Ports

extension AWSClient {
    /// Asks as often as it takes. A step has time.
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

/// Asks about work that takes AWS minutes. Throttling, a 503 or a lost connection last seconds, and the work goes on meanwhile: so this
/// asks again until the step's time is over.
///
/// - Parameters:
///   - print: receives each failure that is waited out.
///   - ask: a question that changes nothing.
/// - Returns: its answer.
/// - Throws: a failure that does not pass.
package func outlasting<Answer>(
    _ print: (String) -> Void,
    _ ask: () async throws(AWSFailure) -> Answer
) async throws(AWSFailure) -> Answer {
    while true {
        do throws(AWSFailure) { return try await ask() } catch {
            guard error.isPassing, (try? await Task.sleep(for: .seconds(2))) != nil else { throw error }
            print("asking again: \(error.message)")
        }
    }
}

extension PortError {
    /// Why a step on AWS has failed. It may have been carried out although the answer was lost.
    package init(_ failure: AWSFailure, about name: String) {
        self.init(failure.isPassing ? .outcomeUnknown : .rejected, "\(name): \(failure.message)")
    }
}
