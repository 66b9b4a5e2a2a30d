import Domain
import Host
import NFTables

/// The second layer of an nftables fence, which a firewall reload does not touch: a traffic control filter on every interface.
/// Once the permission has expired, it turns the service's packets into resets, so nothing connects and nothing is acknowledged.
///
/// Like the tables, it needs no process. An nftables table with the flag `owner` would: it is deleted, or can be flushed again,
/// when its owner ends. It would also make the host's saved ruleset fail to load.
///
/// Each process has its own deadline and program, and replaces the filters of its predecessor. All of it blocks.
struct Backstop {
    private let ruleset: NFTablesRuleset
    private let clock = SystemTime()
    private var permittedUntil: Instant = .boot
    private var deadline: KernelDeadline?
    private var loaded: (program: ResetProgram, name: String)?
    private var nextCheck: Instant = .boot
    private var defect: String?

    init(_ ruleset: NFTablesRuleset) { self.ruleset = ruleset }

    /// Takes effect at once in the filters that ``maintain()`` has attached.
    mutating func permit(until end: Instant) {
        // Another process may have closed the fence too, with its own filters.
        if min(end, permittedUntil) <= clock.instant { nextCheck = .boot }
        permittedUntil = end
        publishDeadline()
    }

    private func publishDeadline() { deadline?.set(sinceBoot: permittedUntil.sinceBoot - Self.clockOffset) }

    /// Attaches the filter wherever it is missing or out of date.
    ///
    /// - Returns: why it does not cover every interface; `nil` if it does.
    mutating func maintain() -> String? {
        guard ruleset.defect == nil, nextCheck <= clock.instant else { return defect }
        defect = nil
        do throws(FilterFailure) { try load() } catch { defect = Self.reason(forLoading: error) }
        do throws(FilterFailure) {
            // Nothing would renew the filters of a predecessor.
            if let loaded { try attach(loaded.program, named: loaded.name) } else { try remove() }
            nextCheck = clock.instant + Self.checkInterval
        } catch {
            defect = defect ?? "its tc filters cannot be checked: \(error.text)"
        }
        return defect
    }

    private mutating func load() throws(FilterFailure) {
        let wanted: ResetProgram.Service = service
        guard loaded?.program.service != wanted else { return }
        let shared: KernelDeadline = if let deadline { deadline } else { try KernelDeadline() }
        deadline = shared
        publishDeadline()
        let name: String = "\(ruleset.inet.name):\(String(UInt64.random(in: 0 ... .max), radix: 16))"
        loaded = (try ResetProgram(for: wanted, after: shared), name)
    }

    private mutating func attach(_ program: ResetProgram, named name: String) throws(FilterFailure) {
        let control = try TrafficControl()
        var spent: Duration = .zero
        for slot in try slots(in: control) {
            // Only a container's answers have their own address as they arrive, before it is translated.
            guard slot.direction == .egress || !ruleset.addresses.isEmpty else {
                try control.detach(slot)
                continue
            }
            let present: String? = try control.name(in: slot)
            let began: Instant = clock.instant
            let mustWait: Bool = present == nil && spent > Self.maxAttachingTime && began < permittedUntil
            guard present != name, !mustWait else { continue }
            do throws(FilterFailure) { try control.attach(program, named: name, in: slot) } catch {
                defect = defect ?? "\(slot.interface.name) takes no tc filter (\(error.text)): \(Self.interfaceNeeds)"
                if began < permittedUntil { try control.detach(slot) }
            }
            spent += clock.instant - began
        }
    }

    // MARK: For other processes than the agent

    /// Why the kernel would not load the program, or which interfaces the agent has not covered; `nil` otherwise. Changes nothing.
    func tryInstallation() -> String? {
        do throws(FilterFailure) {
            _ = try ResetProgram(for: service, after: try KernelDeadline())
            guard try isAttached() else { return nil }
            let control = try TrafficControl()
            for slot in try slots(in: control) where slot.direction == .egress {
                if try control.name(in: slot) == nil {
                    return "\(slot.interface.name) has no tc filter: \(Self.interfaceNeeds)"
                }
            }
            return nil
        } catch {
            return Self.reason(forLoading: error)
        }
    }

    func isAttached() throws(FilterFailure) -> Bool {
        let control = try TrafficControl()
        for slot in try slots(in: control) where try control.name(in: slot) != nil { return true }
        return false
    }

    func remove() throws(FilterFailure) {
        let control = try TrafficControl()
        for slot in try slots(in: control) { try control.detach(slot) }
    }

    // MARK: Settings

    private func slots(in control: TrafficControl) throws(FilterFailure) -> [TrafficControl.Slot] {
        // Zero would mean every filter.
        let handle: UInt32 = max(UInt32(truncatingIfNeeded: ruleset.inet.name.fingerprint), 1)
        return try control.interfaces().flatMap { interface in
            TrafficControl.Direction.allCases.map { TrafficControl.Slot(interface, $0, handle: handle) }
        }
    }

    private var service: ResetProgram.Service {
        var service = ResetProgram.Service(
            ports: ruleset.ports,
            addresses: ruleset.addresses,
            exempt: ruleset.standbys,
            host: Array(HostAddresses.prefixes.prefix(Self.maxHostAddresses))
        )
        service.localPorts = ruleset.localPorts
        return service
    }

    private static func reason(forLoading failure: FilterFailure) -> String {
        "its tc filter cannot be loaded (\(failure.text)): the agent needs Linux 5.8, and root or CAP_BPF on the host"
    }

    private static let interfaceNeeds: String =
        "it needs the modules cls_bpf and sch_ingress, and a clsact qdisc in place of any ingress qdisc"

    /// How far this process's clock is ahead of the one that the filter reads (time_namespaces(7)).
    private static let clockOffset: Duration = {
        let words: [Substring] = (TextFile.read("/proc/self/timens_offsets") ?? "").split(
            whereSeparator: \.isWhitespace
        )
        let numbers: [Int64] = words.drop { $0 != "boottime" }.prefix(3).compactMap { Int64($0) }
        return numbers.count == 2 ? .seconds(numbers[0]) + .nanoseconds(numbers[1]) : .zero
    }()

    private static let checkInterval: Duration = .seconds(2)
    /// An interface's first filter waits for the kernel. With hundreds of them, the rest is left for later renewals.
    private static let maxAttachingTime: Duration = .milliseconds(250)
    /// Keeps the program within the kernel's limits. What the host itself sends is recognised without its address.
    private static let maxHostAddresses: Int = 256
}

extension HostAddresses {
    /// In a stable order, and without the link-local addresses that come and go with containers.
    static var prefixes: [AddressPrefix] {
        (["127.0.0.0/8"] + all.filter { !$0.hasPrefix("fe80:") }.sorted()).compactMap(AddressPrefix.init)
    }
}
