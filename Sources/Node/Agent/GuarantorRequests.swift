import AgentCore
import Domain
import Logging
import Ports
import Synchronization

/// Sends a guardian's requests for promises, and logs what changes about their outcome: they repeat every second.
final class GuarantorRequests: Sendable {
    private let lastNews: Mutex<[AgentID: String]> = Mutex([:])

    /// `nil` if none came.
    func answer(to outcome: PromiseOutcome, by link: (any GuarantorLink)?, log: Logger) async -> PromiseAnswer? {
        var answer: PromiseAnswer?
        var news: String = Self.quiet
        do throws(PortError) {
            answer = try await link?.ask(outcome.guarantor, outcome.request)
            if !outcome.versions.isEmpty {
                news = answer?.promised.isEmpty == false ? "gives promises in place of grants" : "refuses promises"
            }
        } catch {
            news = "cannot be reached at \(outcome.guarantor.address): \(error.message)"
        }
        let agent: AgentID = outcome.guarantor.agent
        if lastNews.withLock({ $0.updateValue(news, forKey: agent) }) ?? Self.quiet != news {
            log.notice("a guarantor \(news)", metadata: ["agent": "\(agent)"])
        }
        return answer
    }

    private static let quiet: String = "answers"
}
