import CNFTables
import Glibc

/// A netlink(7) connection in the network namespace of the thread that makes it. For one thread at a time.
final class NetlinkSocket {
    let descriptor: Int32
    private var sequence: UInt32 = 0
    private var buffer = [UInt8](repeating: 0, count: NetlinkSocket.maxResponseSize)

    init(_ family: Int32) throws(FilterFailure) {
        descriptor = socket(AF_NETLINK, Int32(SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue), family)
        guard descriptor >= 0 else { throw FilterFailure(code: errno) }
    }

    deinit { close(descriptor) }

    /// Sends one message, and passes on the payload of each answer.
    func request(_ type: Int, flags: Int32 = 0, _ payload: [UInt8], _ take: ([UInt8]) -> Void = { _ in })
        throws(FilterFailure)
    {
        let size: Int = MemoryLayout<nlmsghdr>.size
        func message(_ sequence: UInt32) -> [UInt8] {
            let header = nlmsghdr(
                nlmsg_len: UInt32(size + payload.count),
                nlmsg_type: UInt16(type),
                nlmsg_flags: UInt16(flags | NLM_F_REQUEST | NLM_F_ACK),
                nlmsg_seq: sequence,
                nlmsg_pid: 0
            )
            return [UInt8](bytesOf: header) + payload
        }
        try exchange(message) {
            take(Array(UnsafeRawBufferPointer(start: $0 + 1, count: Int($0.pointee.nlmsg_len) - size)))
        }
    }

    /// Reads all answers. They are queued when `send` returns, and the next part of a dump when the last one was read.
    func exchange(_ numbered: (UInt32) -> [UInt8], _ take: (UnsafePointer<nlmsghdr>) -> Void) throws(FilterFailure) {
        sequence &+= 1
        let request: [UInt8] = numbered(sequence)
        guard Glibc.send(descriptor, request, request.count, 0) == request.count else {
            throw FilterFailure(code: errno)
        }
        var (failure, isAnswered) = (Int32?.none, false)
        while true {
            let count = recv(descriptor, &buffer, buffer.count, Int32(MSG_DONTWAIT))
            if count < 0, errno == EINTR { continue }
            if count < 0, errno == ENOBUFS {
                failure = failure ?? ENOBUFS
                continue
            }
            guard count > 0 else { break }
            forEachMessage(in: count) { message in
                if message.pointee.nlmsg_flags & UInt16(NLM_F_DUMP_INTR) != 0 { failure = failure ?? EINTR }
                guard [NLMSG_ERROR, NLMSG_DONE].contains(Int32(message.pointee.nlmsg_type)) else {
                    return take(message)
                }
                let code = -UnsafeRawPointer(message + 1).load(as: Int32.self)
                if code != 0 { failure = failure ?? code }
                isAnswered = true
            }
        }
        if let code = failure ?? (isAnswered ? nil : ENOMSG) { throw FilterFailure(code: code) }
    }

    private func forEachMessage(in count: Int, _ take: (UnsafePointer<nlmsghdr>) -> Void) {
        buffer.withUnsafeBytes { bytes in
            var offset = 0
            while let start = bytes.baseAddress, offset + MemoryLayout<nlmsghdr>.size <= count {
                let message = (start + offset).assumingMemoryBound(to: nlmsghdr.self)
                let length = Int(message.pointee.nlmsg_len)
                guard length >= MemoryLayout<nlmsghdr>.size, offset + length <= count else { return }
                if message.pointee.nlmsg_seq == sequence { take(message) }
                offset += (length + 3) & ~3
            }
        }
    }

    /// The kernel sends dumps in parts of at most 32 KiB.
    private static let maxResponseSize = 32_768
}

// The parts of a payload, in the host's byte order.
extension [UInt8] {
    init(bytesOf value: some BitwiseCopyable) { self = Swift.withUnsafeBytes(of: value) { Array($0) } }

    init(attribute type: Int, _ value: [UInt8]) {
        self.init(bytesOf: nlattr(nla_len: UInt16(value.count + 4), nla_type: UInt16(type)))
        append(contentsOf: value)
        append(contentsOf: repeatElement(0, count: -value.count & 3))
    }

    /// `nil` if it would end beyond the last byte.
    func value<Value: BitwiseCopyable>(at offset: Int = 0) -> Value? {
        guard offset + MemoryLayout<Value>.size <= count else { return nil }
        return withUnsafeBytes { $0.loadUnaligned(fromByteOffset: offset, as: Value.self) }
    }

    /// The value of the first attribute of that type, among those that begin at the offset.
    func attribute(_ type: Int, from start: Int = 0) -> [UInt8]? {
        var offset: Int = start
        while let header: nlattr = value(at: offset) {
            let end: Int = offset + Int(header.nla_len)
            guard header.nla_len >= 4, end <= count else { return nil }
            // The two highest bits are flags.
            if Int(header.nla_type & 0x3FFF) == type { return Array(self[(offset + 4)..<end]) }
            offset = (end + 3) & ~3
        }
        return nil
    }
}
