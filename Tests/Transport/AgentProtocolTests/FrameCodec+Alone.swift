import AgentProtocol
import Domain

extension FrameCodec {
    /// The line of a frame that is the first one of its connection.
    func encode(_ frame: ProtocolFrame) throws(Refusal) -> [UInt8] {
        var memory = ReportMemory()
        return try encode(frame, &memory)
    }

    /// Reads the first line of a connection.
    func decode(_ line: [UInt8]) throws(FrameFault) -> ProtocolFrame {
        var memory = ReportMemory()
        return try decode(line, &memory)
    }
}
