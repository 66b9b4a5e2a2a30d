import CNFTables
import Domain
import Glibc

/// A time that this process shares with BPF programs. They keep its last value when the process ends. At first it has passed.
package final class KernelDeadline {
    fileprivate let descriptor: Int32
    private let mapping: UnsafeMutableRawPointer

    package init() throws(FilterFailure) {
        let map: Int32 = holdfast_bpf_create_number()
        guard map >= 0 else { throw FilterFailure(code: errno) }
        guard let memory: UnsafeMutableRawPointer = mmap(nil, 8, PROT_READ | PROT_WRITE, MAP_SHARED, map, 0),
            memory != MAP_FAILED
        else {
            defer { close(map) }
            throw FilterFailure(code: errno)
        }
        (descriptor, mapping) = (map, memory)
    }

    deinit {
        munmap(mapping, 8)
        close(descriptor)
    }

    /// Sets it on the kernel's own `CLOCK_BOOTTIME`. This is a store to memory, which neither waits nor fails.
    package func set(sinceBoot: Duration) {
        holdfast_bpf_store_number(mapping, UInt64(clamping: sinceBoot.wholeMilliseconds) * 1_000_000)
    }
}

/// A BPF program for ``TrafficControl`` that turns each TCP packet of a service into a reset once a deadline has passed. Needs Linux 5.8.
package final class ResetProgram {
    package struct Service: Hashable, Sendable {
        let ports: [UInt16]
        let addresses: [AddressPrefix]
        let exempt: [AddressPrefix]
        let host: [AddressPrefix]
        /// The ports whose packets to this host stay as they are.
        package var localPorts: [UInt16] = []

        /// - Parameters:
        ///   - ports: the service's ports.
        ///   - addresses: its addresses; none for all of this host.
        ///   - exempt: peers whose packets stay as they are, unless they are this host.
        ///   - host: the addresses of this host.
        package init(ports: [UInt16], addresses: [AddressPrefix], exempt: [AddressPrefix], host: [AddressPrefix]) {
            (self.ports, self.addresses, self.exempt, self.host) = (ports, addresses, exempt, host)
        }
    }

    package let service: Service
    let descriptor: Int32

    package init(for service: Service, after deadline: KernelDeadline) throws(FilterFailure) {
        let instructions: [bpf_insn] = try ResetCode(service, deadline).code.assembled()
        self.service = service
        descriptor = holdfast_bpf_load_classifier(instructions, UInt32(instructions.count))
        guard descriptor >= 0 else { throw FilterFailure(code: errno) }
    }

    deinit { close(descriptor) }
}

/// The program's instructions. `r6` is the packet, and `r7` the length of its IP header. Its helpers are in bpf-helpers(7).
private struct ResetCode {
    private typealias Label = BPFAssembler.Label

    /// Where one version of IP keeps its fields.
    private struct Header {
        let etherType: UInt16
        let length: Int32
        let transport: Int16
        let source: Int16
        let addressLength: Int16

        static let v4 = Header(etherType: 0x0800, length: 20, transport: 9, source: 12, addressLength: 4)
        static let v6 = Header(etherType: 0x86DD, length: 40, transport: 6, source: 8, addressLength: 16)
    }

    private(set) var code: BPFAssembler
    private let service: ResetProgram.Service
    private let pass: Label
    private let reset: Label
    private let drop: Label

    init(_ service: ResetProgram.Service, _ deadline: KernelDeadline) {
        self.service = service
        code = BPFAssembler()
        (pass, reset, drop) = (code.makeLabel(), code.makeLabel(), code.makeLabel())
        code.set(.r6, to: .r1)
        code.call(BPF_FUNC_ktime_get_boot_ns)
        code.load(.r1, fromMap: deadline.descriptor)
        code.jump(to: pass, if: .r0, BPF_JLT, .register(.r1))
        for header in [Header.v4, .v6] {
            // The kernel rejects instructions that cannot be reached.
            guard service.addresses.isEmpty || !Self.prefixes(service.addresses, of: header).isEmpty else { continue }
            let next: Label = code.makeLabel()
            code.load(.r0, .bits32, from: .r6, at: Self.packetProtocol)
            code.jump(to: next, if: .r0, BPF_JNE, .number(Int32(header.etherType.bigEndian)))
            readHeaders(header)
            matchService(header)
            code.place(next)
        }
        code.jump(to: pass)
        code.place(reset)
        // Ethernet and loopback, then tunnels. On any other link the packet is dropped.
        for length: Int16 in [14, 0] { turnIntoReset(behindLinkHeaderOf: length) }
        code.place(drop)
        code.exit(with: TC_ACT_SHOT)
        code.place(pass)
        // Later filters, such as that of another application, see the packet too.
        code.exit(with: TC_ACT_UNSPEC)
    }

    /// Copies the IP and TCP headers to the stack, and passes packets that lack them.
    private mutating func readHeaders(_ header: Header) {
        code.set(.r7, to: 0)
        read(header.length, to: Self.ip)
        code.load(.r0, .bits8, at: Self.ip + header.transport)
        code.jump(to: pass, if: .r0, BPF_JNE, .number(Int32(IPPROTO_TCP)))
        if header.etherType == Header.v4.etherType {
            // Only the first fragment has ports.
            code.load(.r0, .bits16, at: Self.ip + 6)
            code.jump(to: pass, if: .r0, BPF_JSET, .number(Int32(UInt16(0x1FFF).bigEndian)))
            code.load(.r7, .bits8, at: Self.ip)
            code.apply(BPF_AND, .r7, .number(0x0F))
            code.apply(BPF_MUL, .r7, .number(4))
        } else {
            code.set(.r7, to: header.length)
        }
        read(16, to: Self.tcp)
    }

    private mutating func read(_ count: Int32, to place: Int16) {
        setArguments(offset: 0, place: place, count: count)
        code.set(.r5, to: Int32(BPF_HDR_START_NET.rawValue))
        call(BPF_FUNC_skb_load_bytes_relative, orJumpTo: pass)
    }

    /// Continues at `reset` or `pass`.
    private mutating func matchService(_ header: Header) {
        let (hasPort, hasAddress): (Label, Label) = (code.makeLabel(), code.makeLabel())
        code.load(.r0, .bits8, at: Self.tcp + 13)
        code.jump(to: pass, if: .r0, BPF_JSET, .number(Self.rst))
        code.load(.r0, .bits16, at: Self.tcp)
        for port in service.ports { code.jump(to: hasPort, if: .r0, BPF_JEQ, .number(Int32(port.bigEndian))) }
        code.jump(to: pass)
        code.place(hasPort)
        if service.addresses.isEmpty {
            // It was sent by this host, perhaps from an address that is newer than the program.
            code.load(.r0, .bits32, from: .r6, at: Self.packetIngressInterface)
            code.jump(to: hasAddress, if: .r0, BPF_JEQ, .number(0))
        }
        // The answers from a container's published port are forwarded with an address of the host.
        let sources: [AddressPrefix] = service.addresses.isEmpty ? service.host : service.addresses
        jump(to: hasAddress, ifAddressAt: header.source, isIn: Self.prefixes(sources, of: header))
        code.jump(to: pass)
        code.place(hasAddress)
        let destination: Int16 = header.source + header.addressLength
        let host: [AddressPrefix] = Self.prefixes(service.host, of: header)
        let isLocal: Label = code.makeLabel()
        jump(to: isLocal, ifAddressAt: destination, isIn: host)
        jump(to: pass, ifAddressAt: destination, isIn: Self.prefixes(service.exempt, of: header))
        code.jump(to: reset)
        guard !host.isEmpty else { return }
        code.place(isLocal)
        code.load(.r0, .bits16, at: Self.tcp)
        for port in service.localPorts { code.jump(to: pass, if: .r0, BPF_JEQ, .number(Int32(port.bigEndian))) }
        code.jump(to: reset)
    }

    private static func prefixes(_ all: [AddressPrefix], of header: Header) -> [AddressPrefix] {
        all.filter { $0.address.octets.count == Int(header.addressLength) }
    }

    private mutating func jump(to target: Label, ifAddressAt offset: Int16, isIn prefixes: [AddressPrefix]) {
        for prefix in prefixes {
            let next: Label = code.makeLabel()
            var start: Int = 0
            while let word: Int32 = prefix.address.octets.value(at: start),
                let mask: Int32 = prefix.mask.value(at: start)
            {
                code.load(.r0, .bits32, at: Self.ip + offset + Int16(start))
                code.apply(BPF_AND, .r0, .number(mask))
                code.jump(to: next, if: .r0, BPF_JNE, .number(word))
                start += 4
            }
            code.jump(to: target)
            code.place(next)
        }
    }

    /// Writing counts from the link header, whose length a program is not told. Does nothing unless the ports and the sequence
    /// number are where that length puts them.
    private mutating func turnIntoReset(behindLinkHeaderOf length: Int16) {
        let next: Label = code.makeLabel()
        setArguments(offset: length, place: Self.scratch, count: 8)
        call(BPF_FUNC_skb_load_bytes, orJumpTo: next)
        code.load(.r0, .bits64, at: Self.scratch)
        code.load(.r1, .bits64, at: Self.tcp)
        code.jump(to: next, if: .r0, BPF_JNE, .register(.r1))
        // The checksum follows the 16 bits that end with the flags.
        code.set(.r2, to: .r7, plus: length + 16)
        code.load(.r3, .bits16, at: Self.tcp + 12)
        code.store(byte: Self.rst | Self.ack, at: Self.tcp + 13)
        code.load(.r4, .bits16, at: Self.tcp + 12)
        code.set(.r5, to: 2)
        call(BPF_FUNC_l4_csum_replace, orJumpTo: drop)
        setArguments(offset: length + 12, place: Self.tcp + 12, count: 2)
        code.set(.r5, to: 0)
        call(BPF_FUNC_skb_store_bytes, orJumpTo: drop)
        code.jump(to: pass)
        code.place(next)
    }

    /// For copying between the packet, at `r7` plus the offset, and the stack.
    private mutating func setArguments(offset: Int16, place: Int16, count: Int32) {
        code.set(.r2, to: .r7, plus: offset)
        code.set(.r3, to: .stack, plus: place)
        code.set(.r4, to: count)
    }

    private mutating func call(_ helper: bpf_func_id, orJumpTo failure: Label) {
        code.set(.r1, to: .r6)
        code.call(helper)
        code.jump(to: failure, if: .r0, BPF_JNE, .number(0))
    }

    /// Places on the stack.
    private static let ip: Int16 = -40
    private static let tcp: Int16 = -56
    private static let scratch: Int16 = -64
    /// The offsets of `protocol` and `ingress_ifindex` in `struct __sk_buff`.
    private static let packetProtocol: Int16 = 16
    private static let packetIngressInterface: Int16 = 36
    private static let rst: Int32 = 0x04
    private static let ack: Int32 = 0x10
}
