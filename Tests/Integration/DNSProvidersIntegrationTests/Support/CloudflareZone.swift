import DNS
import DNSProviders
import Domain
import Foundation
import NIOConcurrencyHelpers
import NIOHTTP1
import Ports
import TestSupport

@testable import NetworkFixtures

/// A ``CloudflareModel`` on loopback, with its API, one name server, and the faults of both.
final class CloudflareZone: Sendable {
    typealias Reply = (status: HTTPResponseStatus, headers: HTTPHeaders, body: String)

    enum Fault: Sendable {
        /// The request has no effect.
        case insteadOfIt(Reply)
        /// The request has its effect, but its response is replaced.
        case afterIt(Reply)
        /// Somebody else acts just before the request.
        case race(@Sendable (inout CloudflareModel) -> Void)
    }

    struct State: Sendable {
        var model: CloudflareModel
        /// One for each coming request of a method; `nil` lets it pass.
        var faults: [String: [Fault?]] = [:]
        /// What the name server has while it lags.
        var served: [CloudflareModel.Record]?
        var isAuthoritative = true
    }

    let api: WebhookReceiver
    private let box: NIOLockedValueBox<State>
    private let nameServer: ScriptedServer
    private let scratch: Scratch
    private let factory = DNSGroupProviderFactory(time: WallClock())

    init(_ records: [CloudflareModel.Record]) async throws {
        let box = NIOLockedValueBox(State(model: CloudflareModel(records: records)))
        self.box = box
        scratch = try Scratch()
        api = try await WebhookReceiver { request in box.withLockedValue { $0.reply(to: request) } }
        nameServer = try await ScriptedServer { query in box.withLockedValue { (try? $0.answer(query)) ?? .silence } }
        state.model.nameServers = ["127.0.0.1:\(nameServer.port)"]
    }

    deinit {
        Task { [api, nameServer] in
            try? await api.stop()
            try? await nameServer.stop()
        }
    }

    var state: State {
        get { box.withLockedValue { $0 } }
        set { box.withLockedValue { $0 = newValue } }
    }

    /// A provider as the plan would make it.
    func provider(_ more: Parameters = [:]) throws -> any DNSProvider {
        try scratch.write("token", state.model.apiToken + "\n")
        let parameters: Parameters = [
            "zone": "example.com", "token_file": .text(scratch.file("token")),
            "endpoint": .text("http://127.0.0.1:\(api.port)/client/v4"), "timeout": "60s",
        ]
        let group = DNSGroup(id: "public", uses: "cloudflare", with: parameters.merging(more) { $1 }, records: [])
        return try factory.provider(for: group)
    }

    var records: Set<CloudflareModel.Record> { Set(state.model.records) }

    func records(_ name: String, _ type: String) -> [CloudflareModel.Record] {
        records.filter { $0.name == name && $0.type == type }.sorted { $0.content < $1.content }
    }
}

extension CloudflareZone.State {
    fileprivate mutating func reply(to request: WebhookReceiver.Delivery) -> CloudflareZone.Reply {
        let method = request.head.method.rawValue
        guard faults[method]?.isEmpty == false, let fault = faults[method, default: []].removeFirst() else {
            return perform(request)
        }
        switch fault {
        case .insteadOfIt(let reply): return reply
        case .afterIt(let reply):
            _ = perform(request)
            return reply
        case .race(let edit):
            edit(&model)
            return perform(request)
        }
    }

    private mutating func perform(_ request: WebhookReceiver.Delivery) -> CloudflareZone.Reply {
        var (status, body) = (200, ["errors": [String](), "messages": [String](), "result": NSNull()] as [String: Any])
        do {
            guard request.head.headers["authorization"] == ["Bearer \(model.apiToken)"] else {
                throw CloudflareModel.Refusal(status: 403, code: 9109, message: "unknown API token")
            }
            switch (request.head.method, request.head.uri, request.head.headers.first(name: "content-type")) {
            case (.GET, let target, _): body.merge(try model.get(target)) { $1 }
            case (.POST, "/client/v4/zones/\(CloudflareModel.zoneID)/dns_records/batch", "application/json"):
                body.merge(try model.batch(request.body)) { $1 }
            case _: throw CloudflareModel.Refusal(status: 404, code: 7003, message: "no route")
            }
        } catch {
            let refusal = error as? CloudflareModel.Refusal ?? CloudflareModel.Refusal(code: 9207, message: "bad JSON")
            status = refusal.status
            body["errors"] = [["code": refusal.code, "message": refusal.message] as [String: Any]]
        }
        body["success"] = status == 200
        let text = String(decoding: (try? JSONSerialization.data(withJSONObject: body)) ?? Data(), as: UTF8.self)
        return (HTTPResponseStatus(statusCode: status), ["content-type": "application/json"], text)
    }

    /// A proxied name, and a CNAME at the apex, resolve to an address that is in no record.
    fileprivate func answer(_ query: [UInt8]) throws -> ScriptedServer.Behaviour {
        var message = try DNSMessage(decoding: query)
        guard let question = message.questions.first else { return .silence }
        var records = (served ?? model.records).filter { DNSName($0.name) == question.name }
        if records.contains(where: { $0.proxied || ($0.name, $0.type) == ("example.com", "CNAME") }) {
            records = [CloudflareModel.Record(name: "", type: "A", content: "203.0.113.250")]
        }
        (message.isResponse, message.isAuthoritative) = (true, isAuthoritative)
        message.answers = records.filter { $0.type == "\(question.type)" }.compactMap { record in
            let data: DNSRecordData? =
                switch record.type {
                case "TXT": .text([Array(record.content.filter { $0 != "\"" }.utf8)])
                case "CNAME": DNSName(record.content).map(DNSRecordData.alias)
                case _: InternetAddress(record.content).map(DNSRecordData.address)
                }
            return data.map {
                DNSRecord(name: question.name, type: question.type, recordClass: .internet, ttl: 60, data: $0)
            }
        }
        return .send([try message.encoded()])
    }
}
