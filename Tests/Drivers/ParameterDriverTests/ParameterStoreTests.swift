import AWS
import HTTP
import NIOConcurrencyHelpers
import NIOHTTP1
import Ports
import TestSupport
import Testing

@testable import NetworkFixtures
@testable import ParameterDriver

struct ParameterStoreTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private func store(at server: WebhookReceiver, validationLimit: Duration = .zero) throws -> ParameterStore {
        try scratch.write("keys", "[default]\naws_access_key_id = a\naws_secret_access_key = b\n")
        let keys: AWSCredentialSource = .file(scratch.file("keys"), profile: "default")
        return ParameterStore(
            parameter: StoredParameter("/image", region: "us-west-2", endpoint: "http://127.0.0.1:\(server.port)"),
            client: AWSClient("ssm", in: "us-west-2", keys, trustFile: nil, over: WebClient()),
            validationLimit: validationLimit
        )
    }

    @Test func aKeyThatCannotBeReadIsFoundBeforehand() async throws {
        let isFirst = NIOLockedValueBox(true)
        let server = try await WebhookReceiver { _ in
            defer { isFirst.withLockedValue { $0 = false } }
            if isFirst.withLockedValue({ $0 }) {
                return (.ok, [:], #"{"Parameter": {"Type": "SecureString", "Value": "a"}}"#)
            }
            return (.badRequest, [:], #"{"__type": "AccessDeniedException"}"#)
        }
        let store = try store(at: server)
        #expect(await failure { () async throws(PortError) in try await store.rehearse() }?.code == .rejected)
        #expect(server.deliveries.count == 2)
        try await server.stop()
    }

    /// AWS validates an image ID after it has answered the write.
    @Test(arguments: [true, false])
    func anImageIsSetOnlyOnceItReadsBack(isValid: Bool) async throws {
        let requests = NIOLockedValueBox<Int>(0)
        let server = try await WebhookReceiver { _ in
            requests.withLockedValue { $0 += 1 }
            let value: String = isValid && requests.withLockedValue({ $0 > 3 }) ? "ami-2" : "ami-1"
            return (.ok, [:], #"{"Parameter": {"Type": "String", "DataType": "aws:ec2:image", "Value": "\#(value)"}}"#)
        }
        let store = try store(at: server, validationLimit: isValid ? .seconds(60) : .zero)
        let error = await failure { () async throws(PortError) in try await store.set(to: "ami-2") }
        #expect(error?.code == (isValid ? nil : .outcomeUnknown))
        let hasType: [Bool] = server.deliveries.map {
            String(decoding: $0.body, as: UTF8.self).contains("aws:ec2:image")
        }
        #expect(hasType == (isValid ? [false, true, false, false] : [false, true, false]))
        try await server.stop()
    }
}
