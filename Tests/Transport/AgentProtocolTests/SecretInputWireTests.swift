import AgentProtocol
import Domain
import Testing

@Suite struct SecretInputWireTests {
    @Test func secretsAndTheirFlagsArriveUnchanged() throws {
        var request = FrameExamples.hookRequest
        (request.secrets, request.lacksSecrets) = ([" a ü "], true)
        let frame = ProtocolFrame.controller(.hookOrder(request))
        #expect(try FrameCodec().decode(Array(FrameCodec().encode(frame).dropLast())) == frame)
    }
}
