import Domain

/// A piece of a longer document: an operator's request, or its response (handbook, 4.1).
package struct Chunk: Hashable, Sendable {
    /// The operator's number for the request, unique within a connection.
    package var request: UInt64
    /// The number of the piece, beginning with 1.
    package var number: UInt32
    package var isLast: Bool
    package var text: String

    package init(request: UInt64, number: UInt32, isLast: Bool, text: String) {
        self.request = request
        self.number = number
        self.isLast = isLast
        self.text = text
    }
}

/// Cuts a document into chunks, one at a time, so that a sender holds no more of them than its peer reads.
///
/// A chunk ends at the end of a character. It is short enough for the limit of a line, however much of it JSON has to
/// escape. Bytes that are not UTF-8 are replaced by U+FFFD.
package struct ChunkSequence: Sequence, IteratorProtocol, Sendable {
    private let request: UInt64
    private let body: [UInt8]
    private var position = 0
    private var number: UInt32 = 0
    private var isDone = false

    package init(of body: [UInt8], request: UInt64) {
        let isText = String(validating: body, as: UTF8.self) != nil
        self.body = isText ? body : Array(String(decoding: body, as: UTF8.self).utf8)
        self.request = request
    }

    package mutating func next() -> Chunk? {
        guard !isDone else { return nil }
        let end = endOfPiece
        let text = String(decoding: body[position..<end], as: UTF8.self)
        position = end
        number += 1
        isDone = end == body.count
        return Chunk(request: request, number: number, isLast: isDone, text: text)
    }

    private var endOfPiece: Int {
        var end = position
        var escaped = 0
        while end < body.count, end - position < ProtocolLimits.maxChunkSize {
            escaped += body[end].escapedLength
            guard escaped <= Self.maxEscapedPieceSize else { break }
            end += 1
        }
        return end < body.count ? characterBoundary(before: end) : end
    }

    /// The last beginning of a character at or before the end, but never the beginning of the piece.
    private func characterBoundary(before end: Int) -> Int {
        for candidate in stride(from: end, to: Swift.max(position, end - Self.maxCharacterBytes), by: -1)
        where body[candidate] & 0b1100_0000 != 0b1000_0000 {
            return candidate
        }
        return end
    }

    /// The rest of the frame needs far less than the 4 KiB left.
    private static let maxEscapedPieceSize = ProtocolLimits.maxShortLineLength - 4096
    private static let maxCharacterBytes = 4
}

extension UInt8 {
    /// The most bytes that JSON may need for it within a text.
    fileprivate var escapedLength: Int {
        switch self {
        case 0x00..<0x20, 0x7f: 6
        case UInt8(ascii: "\""), UInt8(ascii: "\\"): 2
        case _: 1
        }
    }
}

/// Joins the chunks of one connection, within the limits of the protocol.
package struct ChunkAssembler: Sendable {
    private struct OpenBody {
        var nextNumber: UInt32 = 1
        var bytes: [UInt8] = []
    }

    private let maxBodySize: Int
    private var open: [UInt64: OpenBody] = [:]
    /// Bytes of all unfinished bodies together.
    package private(set) var heldBytes = 0

    /// - Parameter maxBodySize: the limit for all unfinished bodies of the connection together.
    package init(maxBodySize: Int = ProtocolLimits.maxBodySize) { self.maxBodySize = maxBodySize }

    /// Takes the next chunk. Returns the whole body with the last one.
    ///
    /// - Throws: a refusal when a chunk is missing or too much is open. The connection must end then, since the rest of
    ///   the body has no meaning.
    package mutating func add(_ chunk: Chunk) throws(Refusal) -> [UInt8]? {
        try check(chunk)
        // Removed while it grows: a second reference would copy all of it.
        var body = open.removeValue(forKey: chunk.request) ?? OpenBody()
        body.bytes.append(contentsOf: chunk.text.utf8)
        body.nextNumber += 1
        heldBytes += chunk.text.utf8.count
        guard chunk.isLast else {
            open[chunk.request] = body
            return nil
        }
        heldBytes -= body.bytes.count
        return body.bytes
    }

    private func check(_ chunk: Chunk) throws(Refusal) {
        let expected = open[chunk.request]?.nextNumber ?? 1
        guard chunk.number == expected else {
            throw Refusal(.outOfOrder, "chunk \(chunk.number) came where \(expected) was expected")
        }
        guard open[chunk.request] != nil || open.count < ProtocolLimits.maxOpenRequests else {
            throw Refusal(.malformed, "more than \(ProtocolLimits.maxOpenRequests) requests are unfinished")
        }
        guard heldBytes + chunk.text.utf8.count <= maxBodySize else {
            throw Refusal(.malformed, "a body is longer than \(maxBodySize) bytes")
        }
    }
}
