import CNFTables
import Domain
import Glibc

/// Why the kernel rejected a request.
package struct FilterFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// A value of `errno`.
    package let code: Int32

    package static let noMemory = FilterFailure(code: ENOMEM)

    /// A table, set or element is not there.
    package var isMissing: Bool { code == ENOENT }
    /// The kernel lacks a family or an expression of nftables.
    package var isUnsupported: Bool { [ENOENT, EPROTONOSUPPORT, EOPNOTSUPP, EAFNOSUPPORT].contains(code) }

    /// Without advice about nftables.
    package var text: String { String(cString: strerror(code)) }

    package var description: String {
        if code == EPERM { return "\(text): the agent needs root, or CAP_NET_ADMIN" }
        return isUnsupported
            ? "\(text): the kernel needs the modules nf_tables, nft_fib_inet and nft_reject_inet" : text
    }
}

/// A netlink connection to nf_tables in the network namespace of the thread that makes it. For one thread at a time.
///
/// The kernel handles a request within the system call that sends it. A transaction waits there for that of any other program, without a
/// limit; reading waits for nothing. Neither loads other tables, as nft(8) does.
package final class PacketFilter {
    private let socket: NetlinkSocket

    /// The kernel counts timeouts in ticks, of at most this length (HZ=100). It rounds down, and older kernels take 0 for no timeout.
    package static let tick = Duration.milliseconds(10)

    package init() throws(FilterFailure) {
        socket = try NetlinkSocket(NETLINK_NETFILTER)
        // A transaction is one datagram. The first option is for where the second one is not allowed.
        var size = Self.maxTransactionSize
        for option in [SO_SNDBUF, SO_SNDBUFFORCE] { setsockopt(socket.descriptor, SOL_SOCKET, option, &size, 4) }
    }

    // MARK: Transactions

    /// Makes all changes at one instant, or none.
    package func commit(_ changes: [Change]) throws(FilterFailure) { try send(changes, commits: true) }

    /// Checks whether the changes could be made, and makes none.
    package func check(_ changes: [Change]) throws(FilterFailure) { try send(changes, commits: false) }

    private func send(_ changes: [Change], commits: Bool) throws(FilterFailure) {
        let messages: [Message] = try changes.map { change throws(FilterFailure) in try change.message() }
        func batch(_ sequence: UInt32) -> [UInt8] {
            var batch: [UInt8] = Message.beginOfBatch.numbered(sequence)
            for (index, message) in messages.enumerated() {
                batch += message.numbered(sequence, isAcknowledged: index == messages.count - 1)
            }
            // The kernel rolls back a batch without an end.
            return commits ? batch + Message.endOfBatch.numbered(sequence) : batch
        }
        try socket.exchange(batch) { _ in }
    }

    // MARK: Reading

    /// The rules of a table as text that is only good for comparing; `nil` if it is missing or dormant.
    package func rules(of table: Table) throws(FilterFailure) -> [String]? {
        var isAwake = false
        try query(try .table(NFT_MSG_GETTABLE, table)) { answer in
            guard let object = nftnl_table_alloc() else { return }
            defer { nftnl_table_free(object) }
            isAwake =
                nftnl_table_nlmsg_parse(answer, object) == 0
                && nftnl_table_get_u32(object, UInt16(NFTNL_TABLE_FLAGS.rawValue)) & NFT_TABLE_F_DORMANT.rawValue == 0
        }
        guard isAwake else { return nil }
        return try dump(try .rule(NFT_MSG_GETRULE, table, flags: NLM_F_DUMP)) { answer in
            guard let object = nftnl_rule_alloc() else { return [] }
            defer { nftnl_rule_free(object) }
            guard nftnl_rule_nlmsg_parse(answer, object) == 0 else { return [] }
            // A ruleset that was saved and loaded again has other handles.
            for attribute in [NFTNL_RULE_HANDLE, NFTNL_RULE_POSITION] {
                nftnl_rule_unset(object, UInt16(attribute.rawValue))
            }
            var text = [CChar](repeating: 0, count: Self.maxRuleSize)
            nftnl_rule_snprintf(&text, text.count, object, NFTNL_OUTPUT_DEFAULT.rawValue, 0)
            return [String(decoding: text.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)]
        }
    }

    /// An element of a set.
    package struct Element: Hashable, Sendable {
        package let key: [UInt8]
        /// `nil` if it never expires.
        package let expiresIn: Duration?
    }

    /// The element with that key; `nil` if it has expired, or it or its set is missing.
    package func element(_ key: [UInt8], of set: TimedSet, in table: Table) throws(FilterFailure) -> Element? {
        var found: [Element] = []
        try query(try .elements(NFT_MSG_GETSETELEM, set, table, key: key)) { found += Self.elements(in: $0) }
        return found.first
    }

    /// All elements that have not expired; none if the set is missing.
    package func elements(of set: TimedSet, in table: Table) throws(FilterFailure) -> [Element] {
        try dump(try .elements(NFT_MSG_GETSETELEM, set, table, flags: NLM_F_DUMP), Self.elements(in:))
    }

    private static func elements(in answer: UnsafePointer<nlmsghdr>) -> [Element] {
        guard let object = nftnl_set_alloc() else { return [] }
        defer { nftnl_set_free(object) }
        guard nftnl_set_elems_nlmsg_parse(answer, object) == 0, let iterator = nftnl_set_elems_iter_create(object)
        else {
            return []
        }
        defer { nftnl_set_elems_iter_destroy(iterator) }
        var elements: [Element] = []
        while let element = nftnl_set_elems_iter_next(iterator) {
            var length: UInt32 = 0
            let key = nftnl_set_elem_get(element, UInt16(NFTNL_SET_ELEM_KEY), &length)
            let expiration = UInt16(NFTNL_SET_ELEM_EXPIRATION)
            elements.append(
                Element(
                    key: Array(UnsafeRawBufferPointer(start: key, count: key == nil ? 0 : Int(length))),
                    expiresIn: nftnl_set_elem_is_set(element, expiration)
                        ? .milliseconds(nftnl_set_elem_get_u64(element, expiration)) : nil
                )
            )
        }
        return elements
    }

    /// A transaction of any program interrupts a dump, which is then repeated.
    private func dump<Item>(
        _ request: Message,
        _ read: (UnsafePointer<nlmsghdr>) -> [Item]
    ) throws(FilterFailure) -> [Item] {
        for _ in 0..<Self.maxDumps {
            var items: [Item] = []
            do throws(FilterFailure) { try query(request) { items += read($0) } } catch {
                if error.code == EINTR { continue }
                throw error
            }
            return items
        }
        throw FilterFailure(code: EBUSY)
    }

    /// Something that is missing has no answers.
    private func query(_ request: Message, _ take: (UnsafePointer<nlmsghdr>) -> Void) throws(FilterFailure) {
        do throws(FilterFailure) { try socket.exchange({ request.numbered($0, isAcknowledged: true) }, take) } catch {
            guard error.isMissing else { throw error }
        }
    }

    /// Space for about 40,000 rules.
    private static let maxTransactionSize: Int32 = 16 << 20
    private static let maxRuleSize = 1024
    private static let maxDumps = 20
}
