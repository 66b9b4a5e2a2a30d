import Decision
import OperatorAPI
import Ports

/// Which operator waits for which answer.
struct RequestBook {
    /// A request that has no answer yet.
    struct Entry {
        let id: OperatorRequest.ID
        /// What its command names, for a refusal.
        var names: [CommandName] = []
    }

    private var open: [RequestNumber: Entry] = [:]
    private var last: RequestNumber = 0

    mutating func enter(_ id: OperatorRequest.ID) -> RequestNumber {
        last = last.next
        open[last] = Entry(id: id)
        // An operator who left without an answer is forgotten in the end.
        if last.rawValue > Self.mostOpen { open[RequestNumber(last.rawValue - Self.mostOpen)] = nil }
        return last
    }

    mutating func note(_ names: [CommandName], of number: RequestNumber) { open[number]?.names = names }

    mutating func take(_ number: RequestNumber) -> Entry? { open.removeValue(forKey: number) }

    mutating func takeAll() -> [OperatorRequest.ID] {
        defer { open = [:] }
        return open.sorted { $0.key < $1.key }.map(\.value.id)
    }

    private static let mostOpen: UInt64 = 10_000
}
