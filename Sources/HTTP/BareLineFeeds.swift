import NIOCore

/// Completes the line ends in the head of an answer where a server writes only line feeds, as scripts do.
///
/// Browsers and curl take such answers (RFC 9112, 2.2); the parser behind this handler does not.
final class BareLineFeeds: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = NIOAny

    private var isInHead = true
    private var isLineEmpty = true
    private var isAfterReturn = false

    /// The next that comes is the head of the answer to this.
    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        isInHead = true
        context.write(data, promise: promise)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard isInHead else { return context.fireChannelRead(data) }
        var rest = unwrapInboundIn(data)
        var whole = context.channel.allocator.buffer(capacity: rest.readableBytes)
        while isInHead, let end = rest.readableBytesView.firstIndex(of: Self.lineFeed),
            let line = rest.readSlice(length: end - rest.readerIndex)
        {
            rest.moveReaderIndex(forwardBy: 1)
            note(line)
            whole.writeImmutableBuffer(line)
            whole.writeString(isAfterReturn ? "\n" : "\r\n")
            (isInHead, isLineEmpty, isAfterReturn) = (!isLineEmpty, true, false)
        }
        if isInHead { note(rest) }
        whole.writeImmutableBuffer(rest)
        context.fireChannelRead(wrapInboundOut(whole))
    }

    /// A line may come in several parts.
    private func note(_ part: ByteBuffer) {
        guard let last = part.readableBytesView.last else { return }
        isAfterReturn = last == Self.carriageReturn
        isLineEmpty = isLineEmpty && isAfterReturn && part.readableBytes == 1
    }

    private static let (carriageReturn, lineFeed) = (UInt8(ascii: "\r"), UInt8(ascii: "\n"))
}
