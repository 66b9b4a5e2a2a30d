import Domain
import SwiftProtobuf

// The two lines between a guardian and a guarantor (Protos/holdfast/v1/promise.proto), each without its end.

extension PromiseRequest {
    package init(line: [UInt8]) throws(Refusal) {
        let wire: WirePromiseRequest = try .init(line: line)
        var epochs: [ApplicationID: Epoch] = [:]
        do throws(FieldFault) {
            let names: [ApplicationID] = try Field.names(
                wire.epochs.keys.sorted(),
                "epochs",
                atMost: ProtocolLimits.maxNames
            )
            for name in names { epochs[name] = try Field.counter(wire.epochs[name.rawValue] ?? 0, "epochs") as Epoch }
        } catch {
            throw error.refusal
        }
        self.init(epochs: epochs)
    }

    package func line() throws -> [UInt8] {
        var wire = WirePromiseRequest()
        for (application, epoch) in epochs { wire.epochs[application.rawValue] = epoch.rawValue }
        return try wire.jsonUTF8Bytes()
    }
}

extension PromiseAnswer {
    package init(line: [UInt8]) throws(Refusal) {
        let wire: WirePromiseAnswer = try .init(line: line)
        do throws(FieldFault) {
            self.init(
                process: try Field.counter(wire.process, "process", atLeast: 1),
                promised: try Field.names(wire.promised, "promised", atMost: ProtocolLimits.maxNames)
            )
        } catch {
            throw error.refusal
        }
    }

    package func line() throws -> [UInt8] {
        var wire = WirePromiseAnswer()
        (wire.process, wire.promised) = (process.rawValue, promised.map(\.rawValue))
        return try wire.jsonUTF8Bytes()
    }
}

extension SwiftProtobuf.Message {
    fileprivate init(line: [UInt8]) throws(Refusal) {
        var options = JSONDecodingOptions()
        options.ignoreUnknownFields = true
        do { try self.init(jsonUTF8Bytes: line, options: options) } catch {
            throw Refusal(.malformed, "the line is not the proto3 JSON mapping of \(Self.protoMessageName)")
        }
    }
}
