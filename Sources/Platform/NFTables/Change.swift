import CNFTables
import Domain
import Glibc

/// One change of a table. ``PacketFilter/commit(_:)`` makes a list of them in one transaction.
package enum Change: Hashable, Sendable {
    /// Where a base chain is attached, and its priority there.
    package struct Hook: Hashable, Sendable {
        fileprivate let number: UInt32
        fileprivate let priority: Int32

        package static func prerouting(priority: Int32) -> Hook { Hook(number: 0, priority: priority) }
        package static func forward(priority: Int32) -> Hook { Hook(number: 2, priority: priority) }
        package static func output(priority: Int32) -> Hook { Hook(number: 3, priority: priority) }
    }

    /// Also wakes a dormant table.
    case addTable(Table)
    case deleteTable(Table)
    /// Removes the rules of all chains.
    case flushTable(Table)
    case addChain(String, Hook?, in: Table)
    case addRule([RuleTerm], to: String, in: Table)
    case addSet(TimedSet, in: Table)
    case flushSet(TimedSet, in: Table)
    /// The timeout counts from the transaction; `nil` for none.
    case addElement([UInt8], timeout: Duration?, to: TimedSet, in: Table)
    /// Fails the transaction where the element has expired.
    case deleteElement([UInt8], from: TimedSet, in: Table)
}

extension Change {
    func message() throws(FilterFailure) -> Message {
        let create = NLM_F_CREATE
        switch self {
        case .addTable(let table): return try .table(NFT_MSG_NEWTABLE, table)
        case .deleteTable(let table): return try .table(NFT_MSG_DELTABLE, table)
        case .flushTable(let table): return try .rule(NFT_MSG_DELRULE, table)
        case .addChain(let name, let hook, let table): return try .chain(name, hook, table)
        case .addRule(let terms, let chain, let table):
            return try .rule(NFT_MSG_NEWRULE, table, flags: create | NLM_F_APPEND, chain: chain, terms)
        case .addSet(let set, let table): return try .set(set, table)
        case .flushSet(let set, let table): return try .elements(NFT_MSG_DELSETELEM, set, table)
        case .addElement(let key, let timeout, let set, let table):
            return try .elements(NFT_MSG_NEWSETELEM, set, table, flags: create, key: key, timeout: timeout)
        case .deleteElement(let key, let set, let table):
            return try .elements(NFT_MSG_DELSETELEM, set, table, key: key)
        }
    }
}

/// A netlink message to nf_tables, built by libnftnl.
struct Message {
    private(set) var bytes: [UInt8]

    private init(_ build: (UnsafeMutablePointer<CChar>?) -> UnsafeMutablePointer<nlmsghdr>?) {
        var buffer = [CChar](repeating: 0, count: Self.maxSize)
        let length = buffer.withUnsafeMutableBufferPointer { Int(build($0.baseAddress)?.pointee.nlmsg_len ?? 0) }
        bytes = buffer.prefix(length).map(UInt8.init(bitPattern:))
    }

    private init(
        _ type: nf_tables_msg_types,
        _ table: Table,
        flags: Int32,
        _ payload: (UnsafeMutablePointer<nlmsghdr>?) -> Void
    ) {
        self.init { buffer in
            let header = nftnl_nlmsg_build_hdr(buffer, UInt16(type.rawValue), table.family.rawValue, UInt16(flags), 0)
            payload(header)
            return header
        }
    }

    /// Names have at most 256 bytes, and a rule has a handful of terms.
    private static let maxSize = 4096

    static let beginOfBatch = Message { nftnl_batch_begin($0, 0) }
    static let endOfBatch = Message { nftnl_batch_end($0, 0) }

    /// The same with a sequence number, and perhaps with a request for an acknowledgement.
    func numbered(_ sequence: UInt32, isAcknowledged: Bool = false) -> [UInt8] {
        var bytes = bytes
        bytes.withUnsafeMutableBytes { raw in
            var header = raw.loadUnaligned(as: nlmsghdr.self)
            header.nlmsg_seq = sequence
            if isAcknowledged { header.nlmsg_flags |= UInt16(NLM_F_ACK) }
            raw.storeBytes(of: header, as: nlmsghdr.self)
        }
        return bytes
    }

    static func table(_ type: nf_tables_msg_types, _ table: Table) throws(FilterFailure) -> Message {
        guard let object = nftnl_table_alloc() else { throw .noMemory }
        defer { nftnl_table_free(object) }
        guard nftnl_table_set_str(object, UInt16(NFTNL_TABLE_NAME.rawValue), table.name) == 0 else { throw .noMemory }
        if type == NFT_MSG_NEWTABLE { nftnl_table_set_u32(object, UInt16(NFTNL_TABLE_FLAGS.rawValue), 0) }
        return Message(type, table, flags: 0) { nftnl_table_nlmsg_build_payload($0, object) }
    }

    fileprivate static func chain(_ name: String, _ hook: Change.Hook?, _ table: Table) throws(FilterFailure) -> Message
    {
        guard let object = nftnl_chain_alloc() else { throw .noMemory }
        defer { nftnl_chain_free(object) }
        guard nftnl_chain_set_str(object, UInt16(NFTNL_CHAIN_TABLE.rawValue), table.name) == 0,
            nftnl_chain_set_str(object, UInt16(NFTNL_CHAIN_NAME.rawValue), name) == 0
        else { throw .noMemory }
        if let hook {
            guard nftnl_chain_set_str(object, UInt16(NFTNL_CHAIN_TYPE.rawValue), "filter") == 0 else { throw .noMemory }
            nftnl_chain_set_u32(object, UInt16(NFTNL_CHAIN_HOOKNUM.rawValue), hook.number)
            nftnl_chain_set_s32(object, UInt16(NFTNL_CHAIN_PRIO.rawValue), hook.priority)
            nftnl_chain_set_u32(object, UInt16(NFTNL_CHAIN_POLICY.rawValue), accept)
        }
        return Message(NFT_MSG_NEWCHAIN, table, flags: NLM_F_CREATE) { nftnl_chain_nlmsg_build_payload($0, object) }
    }

    /// `NF_ACCEPT`
    private static let accept: UInt32 = 1

    static func rule(
        _ type: nf_tables_msg_types,
        _ table: Table,
        flags: Int32 = 0,
        chain: String? = nil,
        _ terms: [RuleTerm] = []
    ) throws(FilterFailure) -> Message {
        guard let object = nftnl_rule_alloc() else { throw .noMemory }
        defer { nftnl_rule_free(object) }
        let expressions = terms.flatMap { $0.expressions(in: table.family) }
        for case let expression? in expressions { nftnl_rule_add_expr(object, expression) }
        guard !expressions.contains(nil),
            nftnl_rule_set_str(object, UInt16(NFTNL_RULE_TABLE.rawValue), table.name) == 0,
            chain.map({ nftnl_rule_set_str(object, UInt16(NFTNL_RULE_CHAIN.rawValue), $0) == 0 }) ?? true
        else { throw .noMemory }
        return Message(type, table, flags: flags) { nftnl_rule_nlmsg_build_payload($0, object) }
    }

    fileprivate static func set(_ set: TimedSet, _ table: Table) throws(FilterFailure) -> Message {
        let object = try allocate(set, table)
        defer { nftnl_set_free(object) }
        // The kernel only stores the type, `inet_proto`, for nft to print elements by (nftables, `datatype.h`).
        let numbers: [UInt32: UInt32] = [
            NFTNL_SET_KEY_TYPE.rawValue: 12, NFTNL_SET_KEY_LEN.rawValue: 1, NFTNL_SET_ID.rawValue: 1,
            NFTNL_SET_FLAGS.rawValue: NFT_SET_TIMEOUT.rawValue,
        ]
        for (attribute, number) in numbers { nftnl_set_set_u32(object, UInt16(attribute), number) }
        return Message(NFT_MSG_NEWSET, table, flags: NLM_F_CREATE) { nftnl_set_nlmsg_build_payload($0, object) }
    }

    /// About one element, or without a key about all.
    static func elements(
        _ type: nf_tables_msg_types,
        _ set: TimedSet,
        _ table: Table,
        flags: Int32 = 0,
        key: [UInt8]? = nil,
        timeout: Duration? = nil
    ) throws(FilterFailure) -> Message {
        let object = try allocate(set, table)
        defer { nftnl_set_free(object) }
        if let key {
            guard let element = nftnl_set_elem_alloc() else { throw .noMemory }
            nftnl_set_elem_add(object, element)
            nftnl_set_elem_set(element, UInt16(NFTNL_SET_ELEM_KEY), key, UInt32(key.count))
            if let timeout {
                let milliseconds = max(timeout, PacketFilter.tick).wholeMilliseconds
                nftnl_set_elem_set_u64(element, UInt16(NFTNL_SET_ELEM_TIMEOUT), UInt64(milliseconds))
            }
        }
        return Message(type, table, flags: flags) { nftnl_set_elems_nlmsg_build_payload($0, object) }
    }

    private static func allocate(_ set: TimedSet, _ table: Table) throws(FilterFailure) -> OpaquePointer {
        guard let object = nftnl_set_alloc() else { throw .noMemory }
        guard nftnl_set_set_str(object, UInt16(NFTNL_SET_TABLE.rawValue), table.name) == 0,
            nftnl_set_set_str(object, UInt16(NFTNL_SET_NAME.rawValue), set.name) == 0
        else {
            nftnl_set_free(object)
            throw .noMemory
        }
        return object
    }
}
