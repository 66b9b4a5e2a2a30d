import AgentProtocol
import Domain
import Testing

@Suite struct SecretInputWireTests {
    @Test func secretsAndTheirFlagsArriveUnchanged() throws {
        var (hello, request) = (FrameExamples.hello, FrameExamples.hookRequest)
        (hello.hidesSecrets, request.secrets, request.lacksSecrets) = (true, [" a ü "], true)
        for frame in [ProtocolFrame.agent(.hello(hello)), .controller(.hookOrder(request))] {
            #expect(try FrameCodec().decode(Array(FrameCodec().encode(frame).dropLast())) == frame)
        }
    }
}
