import Domain

extension WireFrame {
    init(_ frame: ProtocolFrame) {
        self.init()
        switch frame {
        case .agent(let message): self.frame = OneOf_Frame(message)
        case .controller(let message): self.frame = OneOf_Frame(message)
        case .chunk(let chunk): self.frame = .chunk(WireChunk(chunk))
        case .renewal(let pem): self.frame = .renewal(pem)
        }
    }
}

extension WireFrame.OneOf_Frame {
    fileprivate init(_ message: AgentMessage) {
        switch message {
        case .hello(let hello): self = .hello(WireHello(hello))
        case .report(let report): self = .report(WireReport(report))
        case .hookOutput(let output): self = .hookOutput(WireHookOutput(output))
        case .hookStatus(let status): self = .hookStatus(WireHookStatus(status))
        case .bye(let farewell): self = .bye(WireBye(farewell))
        }
    }

    fileprivate init(_ message: ControllerMessage) {
        switch message {
        case .ack(let ack): self = .ack(WireAck(ack))
        case .assignment(let assignment): self = .assignment(WireAssignment(assignment))
        case .hookOrder(let request): self = .hookOrder(WireHookOrder(request))
        case .hookStop(let key): self = .hookStop(WireHookStop(key))
        case .refusal(let refusal): self = .error(WireRefusal(refusal))
        }
    }
}

extension WireFrame: WireReadable {
    func read() throws(FieldFault) -> ProtocolFrame {
        switch frame {
        case .hello(let hello): .agent(.hello(try Field.message(hello, "hello")))
        case .report(let report): .agent(.report(try Field.message(report, "report")))
        case .hookOutput(let output): .agent(.hookOutput(try Field.message(output, "hookOutput")))
        case .hookStatus(let status): .agent(.hookStatus(try Field.message(status, "hookStatus")))
        case .bye(let bye): .agent(.bye(try Field.message(bye, "bye")))
        case .ack(let ack): .controller(.ack(try Field.message(ack, "ack")))
        case .assignment(let assignment): .controller(.assignment(try Field.message(assignment, "assignment")))
        case .hookOrder(let request): .controller(.hookOrder(try Field.message(request, "hookOrder")))
        case .hookStop(let stop): .controller(.hookStop(try Field.message(stop, "hookStop")))
        case .error(let refusal): .controller(.refusal(try Field.message(refusal, "error")))
        case .chunk(let chunk): .chunk(try Field.message(chunk, "chunk"))
        case .renewal(let pem): .renewal(pem)
        case nil: throw FieldFault("", "a frame of a kind that this version does not know", code: .unknownFrame)
        }
    }
}

extension WireChunk: WireReadable {
    init(_ chunk: Chunk) {
        self.init()
        request = chunk.request
        number = chunk.number
        last = chunk.isLast
        text = chunk.text
    }

    func read() throws(FieldFault) -> Chunk {
        guard number >= 1 else { throw FieldFault("number", "is 0, but chunks are counted from 1") }
        guard text.utf8.count <= ProtocolLimits.maxChunkSize else {
            throw FieldFault("text", "is longer than \(ProtocolLimits.maxChunkSize) bytes")
        }
        guard last || !text.isEmpty else { throw FieldFault("text", "is empty, which only the last chunk may be") }
        return Chunk(request: request, number: number, isLast: last, text: text)
    }
}

extension WireRefusal: WireReadable {
    init(_ refusal: Refusal) {
        self.init()
        code = Code(refusal.code)
        message = refusal.message.oneLine()
    }

    func read() throws(FieldFault) -> Refusal {
        Refusal(code.meaning, try Field.text(message, "message"))
    }
}

extension WireRefusal.Code {
    fileprivate init(_ code: Refusal.Code) {
        switch code {
        case .lineTooLong: self = .lineTooLong
        case .malformed: self = .malformed
        case .unknownFrame: self = .unknownFrame
        case .outOfOrder: self = .outOfOrder
        case .wrongIdentity: self = .wrongIdentity
        case .replaced: self = .replaced
        case .tooSlow: self = .tooSlow
        case .staleTerm: self = .staleTerm
        case .staleEpoch: self = .staleEpoch
        case .unavailable: self = .unavailable
        }
    }

    /// An unknown code of a newer version only means that the request is rejected.
    fileprivate var meaning: Refusal.Code {
        switch self {
        case .lineTooLong: .lineTooLong
        case .malformed: .malformed
        case .unknownFrame: .unknownFrame
        case .outOfOrder: .outOfOrder
        case .wrongIdentity: .wrongIdentity
        case .replaced: .replaced
        case .tooSlow: .tooSlow
        case .staleTerm: .staleTerm
        case .staleEpoch: .staleEpoch
        case .unavailable, .unspecified, .UNRECOGNIZED: .unavailable
        }
    }
}
