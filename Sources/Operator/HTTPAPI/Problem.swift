import Client
import Domain
import OperatorAPI

/// An error response in the format of RFC 9457.
struct Problem: Error, Sendable {
    /// Each is also a page below `/problems`.
    enum Kind: String, CaseIterable, Sendable {
        case usage
        case signIn = "sign-in"
        case role
        case unknownName = "unknown-name"
        case method
        case refused
        case notApplicable = "not-applicable"
        case changed
        case keyReused = "key-reused"
        case bodyTooLarge = "body-too-large"
        case headTooLarge = "headers-too-large"
        case mediaType = "media-type"
        case tooMany = "too-many"
        case failed
        case noQuorum = "no-quorum"
        case notKnown = "not-known"

        var about: (status: Int, title: String, advice: String) {
            switch self {
            case .usage: (400, "The request is wrong", "Correct it; /v1/openapi.json describes every route.")
            case .signIn: (401, "No valid token", "Send Authorization: Bearer TOKEN. holdfast token add makes one.")
            case .role:
                (
                    403, "The role does not allow it",
                    "The token and the server's certificate must both have the role that the detail names."
                )
            case .unknownName: (404, "There is no such thing", "The detail has the name that was probably meant.")
            case .method: (405, "Another method is needed", "GET reads and changes nothing; POST sends a command.")
            case .refused:
                (409, "Refused by a safety rule", "It was not carried out. The view of a move has its denials.")
            case .notApplicable: (409, "Not applicable in the current state", "Nothing was done.")
            case .changed:
                (409, "It would cost more by now", "Nothing was done. Show the briefing again, and ask again.")
            case .keyReused:
                (
                    409, "The key belongs to another request",
                    "This request has done nothing. Give each request its own key."
                )
            case .bodyTooLarge: (413, "The body is too large", "Nothing was done. The detail has the limit.")
            case .headTooLarge: (431, "The headers are too large", "Nothing was done. The detail has the limit.")
            case .mediaType: (415, "The body must be JSON", "Send Content-Type: application/json.")
            case .tooMany: (429, "Too many", "Try again after the seconds of Retry-After.")
            case .failed:
                (502, "It has failed", "A controller, or a service that it has asked, says why in the detail.")
            case .noQuorum:
                (
                    503, "No controller can answer now",
                    "Send it again. A command may have been accepted just before: use the same key."
                )
            case .notKnown:
                (504, "It is not known whether it was done", "Send it again with the same key, or check the journal.")
            }
        }
    }

    /// The fields to add to a refused request, once an operator has accepted the risks that its denials name.
    struct RequestFields: Codable {
        /// The gates to override, besides those that the request already overrides.
        let overrides: [GateOverride]?
        // Not a `Duration`, which would be printed with a `_seconds` key that requests reject.
        /// The data loss to accept, such as `4m`.
        let acceptedLoss: String?

        /// `nil` if a denial would remain.
        init?(passing view: OperatorView) {
            let denials: [Denial] =
                switch view {
                case .move(let move): move.denials
                case .run(let run): run.denials
                case _: []
                }
            guard !denials.isEmpty, denials.allSatisfy({ $0.override != nil || $0.acceptLoss != nil }) else {
                return nil
            }
            let gates: [GateOverride] = denials.compactMap(\.override).unique
            overrides = gates.isEmpty ? nil : gates
            acceptedLoss = denials.compactMap(\.acceptLoss).max()?.text
        }
    }

    private struct Body: Encodable {
        let type: String
        let title: String
        let status: Int
        let detail: String
        let view: UnwrappedView?
        let requestFields: RequestFields?
    }

    let kind: Kind
    /// The message that the CLI would print.
    let detail: String
    var view: OperatorView?
    var headers: [String: String] = [:]

    init(_ kind: Kind, _ detail: String) { (self.kind, self.detail) = (kind, detail) }

    /// Maps the failure of a well-formed command.
    init(_ failure: CommandFailure, of command: OperatorCommand) {
        let kind: Kind =
            switch (failure.detail, failure.outcome) {
            case (.unknownName, _): .unknownName
            case (.call(.token), _): .signIn
            case (.call(.role), _): .role
            case (.call(.keyReused), _): .keyReused
            case (.call(.keyInUse), _): .notKnown
            case (.changed, _): .changed
            case (.inDoubt, _): command.isQuestion ? .noQuorum : .notKnown
            case (nil, .usage): command.isQuestion ? .unknownName : .notApplicable
            case (nil, .refused): .refused
            case (nil, .noQuorumOrLeader): .noQuorum
            case (nil, .failed), (nil, .done): .failed
            }
        self.init(kind, failure.message)
        // A status view from a cluster without a leader is not what the caller requested.
        view = kind == .refused ? failure.view : nil
    }

    var reply: PageReply {
        let (status, title, _) = kind.about
        let body = Body(
            type: "/problems/\(kind.rawValue)",
            title: title,
            status: status,
            detail: detail,
            view: view.map(UnwrappedView.init),
            requestFields: view.flatMap(RequestFields.init(passing:))
        )
        var headers = headers
        if kind == .signIn { headers["www-authenticate"] = "Bearer" }
        if kind == .tooMany || kind == .noQuorum { headers["retry-after"] = kind == .tooMany ? "60" : "2" }
        let text = (try? JSONText.text(of: body)) ?? "{}"
        return PageReply(status: status, type: "application/problem+json", headers: headers, body: text + "\n")
    }
}
