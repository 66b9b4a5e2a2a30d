import CNFTables
import Glibc

/// The BPF filters on the network interfaces of the thread's network namespace (tc-bpf(8)). They outlive the process that attaches them.
package struct TrafficControl {
    package struct Interface: Hashable, Sendable {
        package let name: String
        /// The ID of the network namespace at its other end, such as a container's.
        package let peerNamespace: Int32?
        let index: Int32
    }

    /// With the numbers of `TC_H_MAKE(TC_H_CLSACT, …)`.
    package enum Direction: UInt32, CaseIterable, Sendable {
        case ingress = 0xFFFF_FFF2
        case egress = 0xFFFF_FFF3
    }

    /// The place of one filter.
    package struct Slot: Sendable {
        package let interface: Interface
        package let direction: Direction
        let handle: UInt32

        package init(_ interface: Interface, _ direction: Direction, handle: UInt32) {
            (self.interface, self.direction, self.handle) = (interface, direction, handle)
        }
    }

    private let socket: NetlinkSocket

    package init() throws(FilterFailure) { socket = try NetlinkSocket(NETLINK_ROUTE) }

    package func interfaces() throws(FilterFailure) -> [Interface] {
        let start: Int = MemoryLayout<ifinfomsg>.size
        for _ in 0..<Self.maxDumps {
            var found: [Interface] = []
            do throws(FilterFailure) {
                try socket.request(RTM_GETLINK, flags: NLM_F_DUMP, [UInt8](bytesOf: ifinfomsg())) { answer in
                    guard let link: ifinfomsg = answer.value(),
                        let name: [UInt8] = answer.attribute(IFLA_IFNAME, from: start)
                    else { return }
                    let peer: Int32? = answer.attribute(IFLA_LINK_NETNSID, from: start)?.value()
                    found.append(Interface(name: Self.text(name), peerNamespace: peer, index: link.ifi_index))
                }
                return found
            } catch {
                guard error.code == EINTR else { throw error }
            }
        }
        throw FilterFailure(code: EBUSY)
    }

    /// The ID by which interfaces refer to the network namespace of an open file; negative if it has none.
    package func id(ofNamespace file: Int32) throws(FilterFailure) -> Int32 {
        var id: Int32?
        try socket.request(RTM_GETNSID, [0, 0, 0, 0] + [UInt8](attribute: NETNSA_FD, [UInt8](bytesOf: file))) {
            id = $0.attribute(NETNSA_NSID, from: 4)?.value()
        }
        return id ?? -1
    }

    /// The name of the filter; `nil` if there is none.
    package func name(in slot: Slot) throws(FilterFailure) -> String? {
        var name: [UInt8]?
        do throws(FilterFailure) {
            try socket.request(RTM_GETTFILTER, Self.filter(in: slot)) {
                name = $0.attribute(TCA_OPTIONS, from: MemoryLayout<tcmsg>.size)?.attribute(TCA_BPF_NAME)
            }
        } catch {
            // The filter, its qdisc, its interface or all of traffic control is missing.
            guard [ENOENT, EINVAL, ENODEV, EOPNOTSUPP].contains(error.code) else { throw error }
        }
        return name.map(Self.text)
    }

    /// Adds a filter, or replaces it at one instant. An interface that has vanished needs none.
    ///
    /// - Throws: `EINVAL` if the interface has an `ingress` qdisc, which excludes `clsact`.
    package func attach(_ program: ResetProgram, named name: String, in slot: Slot) throws(FilterFailure) {
        var qdisc = tcmsg()
        (qdisc.tcm_ifindex, qdisc.tcm_handle, qdisc.tcm_parent) = (slot.interface.index, 0xFFFF_0000, TC_H_INGRESS)
        var options = [UInt8](attribute: TCA_BPF_FD, [UInt8](bytesOf: program.descriptor))
        options += [UInt8](attribute: TCA_BPF_NAME, Array(name.utf8) + [0])
        options += [UInt8](attribute: TCA_BPF_FLAGS, [UInt8](bytesOf: TCA_BPF_FLAG_ACT_DIRECT))
        options += [UInt8](attribute: TCA_BPF_FLAGS_GEN, [UInt8](bytesOf: TCA_CLS_FLAGS_SKIP_HW))
        do throws(FilterFailure) {
            try socket.request(RTM_NEWQDISC, flags: NLM_F_CREATE, Self.message(qdisc, kind: "clsact"))
            try socket.request(
                RTM_NEWTFILTER,
                flags: NLM_F_CREATE,
                Self.filter(in: slot) + [UInt8](attribute: TCA_OPTIONS, options)
            )
        } catch {
            guard error.code == ENODEV else { throw error }
        }
    }

    /// Removes a filter, whether it exists or not. The qdisc stays, because other programs may share it.
    package func detach(_ slot: Slot) throws(FilterFailure) {
        if try name(in: slot) != nil { try socket.request(RTM_DELTFILTER, Self.filter(in: slot)) }
    }

    private static func filter(in slot: Slot) -> [UInt8] {
        var header = tcmsg()
        (header.tcm_ifindex, header.tcm_handle, header.tcm_parent) = (
            slot.interface.index, slot.handle, slot.direction.rawValue
        )
        header.tcm_info = preference << 16 | UInt32(allProtocols.bigEndian)
        return message(header, kind: "bpf")
    }

    private static func message(_ header: tcmsg, kind: String) -> [UInt8] {
        [UInt8](bytesOf: header) + [UInt8](attribute: TCA_KIND, Array(kind.utf8) + [0])
    }

    private static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self) }

    /// Ahead of tc's default, and unlikely to be taken. Later releases and operators find the filters by it.
    private static let preference: UInt32 = 74
    /// `ETH_P_ALL`
    private static let allProtocols: UInt16 = 3
    /// A change of any interface interrupts a dump.
    private static let maxDumps: Int = 20
}
