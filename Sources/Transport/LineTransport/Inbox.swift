import Ports
import Synchronization

/// The bounded queue from the event loops to one reader.
final class Inbox<Event: Sendable>: Sendable {
    fileprivate struct State {
        var queue: InboxQueue<Event>
        var reader: CheckedContinuation<[Event]?, Never>?
        /// The sources with a scheduled delivery, which will include the events that arrive until then.
        var gathering: Set<ObjectIdentifier> = []
        /// One of them has delivered: the reader gets all events at once.
        var isDue = false
        var waiting: [ObjectIdentifier: any ReadResuming] = [:]
        var isFinished = false
    }

    /// What a reader gets, and the sources that may then resume reading.
    fileprivate struct Delivery {
        let reader: CheckedContinuation<[Event]?, Never>
        var events: [Event]?
        var resumed: [any ReadResuming] = []

        func carryOut() {
            for waiting in resumed { waiting.resumeReading() }
            reader.resume(returning: events)
        }
    }

    private let state: Mutex<State>

    init(capacity: Int, capacityPerSource: Int) {
        state = Mutex(State(queue: InboxQueue(capacity: capacity, capacityPerSource: capacityPerSource)))
    }

    /// Adds an event. Returns whether the source may keep reading. If not, it is notified when there is space.
    func push(
        _ event: Event,
        from source: ConnectionID,
        as kind: InboxEventKind = .other,
        for resuming: any ReadResuming
    ) -> Bool {
        let (mayReadOn, isFirst) = state.withLock { state in
            guard !state.isFinished else { return (false, false) }
            state.queue.append(event, from: source, as: kind)
            let isFull = state.queue.isFull(for: source)
            if isFull { state.waiting[ObjectIdentifier(resuming)] = resuming }
            return (!isFull, state.gathering.insert(ObjectIdentifier(resuming)).inserted)
        }
        if isFirst { resuming.soon { self.deliver(for: resuming) } }
        return mayReadOn
    }

    /// Adds an event that may be dropped instead, so its source never has to stop reading.
    func offer(_ event: Event, bytes: Int, from source: ConnectionID, for resuming: any ReadResuming) {
        let isFirst: Bool = state.withLock { state in
            guard !state.isFinished else { return false }
            state.queue.offer(event, bytes: bytes, from: source)
            return state.gathering.insert(ObjectIdentifier(resuming)).inserted
        }
        if isFirst { resuming.soon { self.deliver(for: resuming) } }
    }

    private func deliver(for source: any ReadResuming) {
        let delivery = state.withLock { state in
            state.gathering.remove(ObjectIdentifier(source))
            state.isDue = !state.queue.isEmpty
            return state.delivery()
        }
        delivery?.carryOut()
    }

    /// All pending events, as soon as there are some; `nil` at the end, and when the reader is cancelled. Only one
    /// reader is allowed.
    func next() async -> [Event]? {
        await withTaskCancellationHandler {
            await withCheckedContinuation { reader in
                let delivery = state.withLock { state -> Delivery? in
                    guard state.reader == nil else { return Delivery(reader: reader) }
                    state.reader = reader
                    return state.delivery()
                }
                delivery?.carryOut()
            }
        } onCancel: {
            finish()
        }
    }

    /// Accepts no more events. The reader gets the pending ones, and then the end.
    func finish() {
        let delivery = state.withLock { state in
            state.isFinished = true
            return state.delivery()
        }
        delivery?.carryOut()
    }

    /// The events one by one. One reader only.
    func elements() -> AsyncStream<Event> {
        let batch = Mutex<ArraySlice<Event>>([])
        return AsyncStream(unfolding: {
            if let event = batch.withLock({ $0.popFirst() }) { return event }
            guard var events = await self.next()?[...] else { return nil }
            let first = events.popFirst()
            let rest = events
            batch.withLock { $0 = rest }
            return first
        })
    }
}

extension Inbox.State {
    /// `nil` while no reader waits, or there is nothing for it yet.
    fileprivate mutating func delivery() -> Inbox.Delivery? {
        guard let reader, isDue || isFinished else { return nil }
        (self.reader, isDue) = (nil, false)
        guard !queue.isEmpty else { return Inbox.Delivery(reader: reader) }
        defer { waiting = [:] }
        return Inbox.Delivery(reader: reader, events: queue.takeAll(), resumed: Array(waiting.values))
    }
}

/// Where events of an inbox come from.
protocol ReadResuming: AnyObject, Sendable {
    /// Schedules a delivery after a short delay, so that events that arrive meanwhile are batched with it.
    func soon(_ deliver: @escaping @Sendable () -> Void)

    /// It has stopped reading because the inbox was full, and there is space again.
    ///
    /// Called on any thread, at least once each time the inbox was full.
    func resumeReading()
}

/// How an event counts towards the limits of its source.
enum InboxEventKind: Equatable {
    /// It replaces a pending one of the same source.
    case report
    /// Hundreds arrive together when many applications move, and must not hold up the reports behind them. So they are
    /// limited by size, not by number.
    case hookStatus(bytes: Int)
    case other
}

/// The queue between connections and their single reader. A newer report replaces an older one of the same source.
struct InboxQueue<Event> {
    private struct Slot {
        let source: ConnectionID
        var event: Event?
    }

    /// Events that may wait in total. Beyond that, every connection stops reading.
    let capacity: Int
    /// Events of one connection that may wait, so that a flood slows down its own source and not the others.
    let capacityPerSource: Int
    private var slots: [Slot] = []
    private var newestReports: [ConnectionID: Int] = [:]
    private var counts: [ConnectionID: Int] = [:]
    private var offeredBytes: [ConnectionID: Int] = [:]
    private var statusBytes: [ConnectionID: Int] = [:]
    private(set) var count = 0

    init(capacity: Int, capacityPerSource: Int) {
        self.capacity = capacity
        self.capacityPerSource = capacityPerSource
    }

    var isEmpty: Bool { count == 0 }

    func isFull(for source: ConnectionID) -> Bool {
        count >= capacity || counts[source, default: 0] >= capacityPerSource
            || statusBytes[source, default: 0] >= Self.maxStatusBytes
    }

    /// Adds an event even to a full queue: the source was paused, and has few events left.
    mutating func append(_ event: Event, from source: ConnectionID, as kind: InboxEventKind) {
        if kind == .report { forgetOlderReport(of: source) }
        slots.append(Slot(source: source, event: event))
        count += 1
        switch kind {
        case .hookStatus(let bytes): statusBytes[source, default: 0] += max(bytes, Self.minStatusBytes)
        case .report, .other: counts[source, default: 0] += 1
        }
        if kind == .report { newestReports[source] = slots.count - 1 }
        if slots.count > 2 * count + Self.slack { compact() }
    }

    /// Adds an event without using up its source's capacity. It is dropped if too much of its kind waits already.
    mutating func offer(_ event: Event, bytes: Int, from source: ConnectionID) {
        guard count < capacity / 2, offeredBytes[source, default: 0] < Self.maxOfferedBytes else { return }
        slots.append(Slot(source: source, event: event))
        count += 1
        offeredBytes[source, default: 0] += bytes + MemoryLayout<Slot>.stride
    }

    /// Removes all events, and returns them in order.
    mutating func takeAll() -> [Event] {
        let events = slots.compactMap(\.event)
        slots.removeAll(keepingCapacity: true)
        newestReports.removeAll(keepingCapacity: true)
        counts.removeAll(keepingCapacity: true)
        offeredBytes = [:]
        statusBytes = [:]
        count = 0
        return events
    }

    private mutating func forgetOlderReport(of source: ConnectionID) {
        guard let older = newestReports[source] else { return }
        slots[older].event = nil
        count -= 1
        counts[source, default: 1] -= 1
    }

    /// Closes the gaps that replaced reports have left.
    private mutating func compact() {
        let isNewestReport = Set(newestReports.values)
        var kept: [Slot] = []
        for (index, slot) in slots.enumerated() where slot.event != nil {
            if isNewestReport.contains(index) { newestReports[slot.source] = kept.count }
            kept.append(slot)
        }
        slots = kept
    }

    /// Per source: the whole streamed output of several hooks.
    private static var maxOfferedBytes: Int { 1 << 20 }
    /// Per source: the largest status for each of an agent's 256 applications.
    private static var maxStatusBytes: Int { 16 << 20 }
    /// A smaller status counts as this much, so that one source cannot fill the whole queue.
    private static var minStatusBytes: Int { 8 << 10 }
    private static var slack: Int { 64 }
}
