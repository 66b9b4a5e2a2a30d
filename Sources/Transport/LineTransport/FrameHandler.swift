import AgentProtocol
import Domain
import NIOCore

/// Converts bytes to frames and frames to bytes, and answers invalid lines (handbook, 4.1).
///
/// It fires a ``FrameFault`` through `errorCaught` for every line that it has refused. While it is paused it neither
/// reads nor delivers; received data wait as bytes.
final class FrameHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ProtocolFrame
    typealias OutboundIn = ProtocolFrame
    typealias OutboundOut = ByteBuffer

    private let codec = FrameCodec()
    private var memory = ReportMemory()
    private var lines = LineBuffer()
    private var context: ChannelHandlerContext?
    private var isPaused = false
    private var isReadHeld = false
    private var isDelivering = false
    private var isEnded = false

    /// Whether long reports are fired as ``EncodedReport`` user events, in order with the frames.
    var defersReports: Bool = false

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }
    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    func pause() { isPaused = true }

    func resume() {
        guard isPaused, let context else { return }
        isPaused = false
        deliver(context)
        guard !isPaused, isReadHeld else { return }
        isReadHeld = false
        context.read()
    }

    func read(context: ChannelHandlerContext) {
        guard isPaused else { return context.read() }
        isReadHeld = true
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        guard !isEnded else { return }
        lines.append(&bytes)
        deliver(context)
    }

    private func deliver(_ context: ChannelHandlerContext) {
        guard !isDelivering else { return }
        isDelivering = true
        while !isPaused, !isEnded, let line = lines.next() { deliver(line, context) }
        isDelivering = false
    }

    private func deliver(_ line: LineBuffer.Line, _ context: ChannelHandlerContext) {
        do throws(FrameFault) {
            switch line {
            case .complete(let bytes):
                if defersReports, let report = memory.deferring(bytes) {
                    return context.fireUserInboundEventTriggered(report)
                }
                context.fireChannelRead(wrapInboundOut(try codec.decode(bytes, &memory)))
            case .tooLong: throw FrameFault.lineTooLong
            }
        } catch {
            refuse(error, context)
        }
    }

    private func refuse(_ fault: FrameFault, _ context: ChannelHandlerContext) {
        let answer = ProtocolFrame.controller(.refusal(fault.refusal))
        write(context: context, data: NIOAny(answer), promise: nil)
        context.flush()
        context.fireErrorCaught(fault)
        if fault.endsConnection { close(context: context, mode: .all, promise: nil) }
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        do throws(Refusal) {
            let line = try codec.encode(unwrapOutboundIn(data), &memory)
            context.write(wrapOutboundOut(context.channel.allocator.buffer(bytes: line)), promise: promise)
        } catch {
            promise?.fail(error)
            context.fireErrorCaught(error)
        }
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        isEnded = true
        context.close(mode: mode, promise: promise)
    }
}

/// Cuts a stream of bytes into lines. It holds at most one incomplete line and one read of the network.
struct LineBuffer {
    enum Line: Equatable {
        /// Without its end.
        case complete([UInt8])
        /// A line above the limit, complete or not. Nothing after it can be trusted.
        case tooLong
    }

    private var bytes = ByteBuffer()
    /// How many of the bytes are known to contain no line feed.
    private var searched = 0

    mutating func append(_ new: inout ByteBuffer) {
        guard bytes.readableBytes > 0 else {
            bytes = new
            return
        }
        bytes.discardReadBytes()
        bytes.writeBuffer(&new)
    }

    /// The next line; `nil` while its end has not arrived.
    mutating func next() -> Line? {
        let unsearched = bytes.readableBytesView.dropFirst(searched)
        guard let end = unsearched.firstIndex(of: UInt8(ascii: "\n")) else {
            searched = bytes.readableBytes
            return searched > ProtocolLimits.maxLineLength ? .tooLong : nil
        }
        searched = 0
        let line = bytes.readBytes(length: end - bytes.readerIndex) ?? []
        bytes.moveReaderIndex(forwardBy: 1)
        return line.count > ProtocolLimits.maxLineLength ? .tooLong : .complete(line)
    }
}
