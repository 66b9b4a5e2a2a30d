import AWS
import HTTP
import NIOConcurrencyHelpers
import NIOHTTP1
import Ports
import TestSupport
import Testing

@testable import NetworkFixtures
@testable import ParameterDriver

/// AWS validates an image ID after it has answered the write.
struct ParameterStoreTests {
    @Test(arguments: [true, false])
    func anImageIsSetOnlyOnceItReadsBack(isValid: Bool) async throws {
        let requests = NIOLockedValueBox<Int>(0)
        let server = try await WebhookReceiver { _ in
            requests.withLockedValue { $0 += 1 }
            let value: String = isValid && requests.withLockedValue({ $0 > 3 }) ? "ami-2" : "ami-1"
            return (.ok, [:], #"{"Parameter": {"Type": "String", "DataType": "aws:ec2:image", "Value": "\#(value)"}}"#)
        }
        let scratch = try Scratch()
        try scratch.write("keys", "[default]\naws_access_key_id = a\naws_secret_access_key = b\n")
        let keys: AWSCredentialSource = .file(scratch.file("keys"), profile: "default")
        let store = ParameterStore(
            parameter: StoredParameter("/image", region: "us-west-2", endpoint: "http://127.0.0.1:\(server.port)"),
            client: AWSClient("ssm", in: "us-west-2", keys, trustFile: nil, over: WebClient()),
            validationLimit: isValid ? .seconds(60) : .zero
        )
        let error = await failure { () async throws(PortError) in try await store.set(to: "ami-2") }
        #expect(error?.code == (isValid ? nil : .outcomeUnknown))
        let hasType: [Bool] = server.deliveries.map {
            String(decoding: $0.body, as: UTF8.self).contains("aws:ec2:image")
        }
        #expect(hasType == (isValid ? [false, true, false, false] : [false, true, false]))
        try await server.stop()
    }
}
