import Domain
import OperatorAPI

/// The latest output of hooks, for operators who follow an execution.
///
/// This process alone has all of it. The tail of each attempt's output is also in the journal, with the end of the
/// step.
struct PrintedLines: Sendable {
    private struct LineBuffer {
        var lines: [OutputLine]
        /// The number of the first line that is still here.
        var first = 0
    }

    private var buffers: [ExecutionID: LineBuffer] = [:]
    private var order: [ExecutionID] = []

    /// Adds what an agent sends while a hook runs. `kept` is what the journal has of the execution's output.
    mutating func add(_ output: HookOutput, after kept: [OutputLine]) {
        add(output.text.split(separator: "\n").map(String.init), of: output.key, after: kept)
    }

    /// Adds the lines that were not streamed: another controller got them, or there were too many.
    mutating func add(_ status: HookStatus, after kept: [OutputLine]) {
        let last = lines(of: status.key).last
        // A running hook streams its remaining lines.
        guard last == nil || status.state != .running else { return }
        let known = last.flatMap { status.printed.lastIndex(of: $0.text) }
        add(Array(status.printed.dropFirst(known.map { $0 + 1 } ?? 0)), of: status.key, after: kept)
    }

    private mutating func add(_ texts: [String], of key: HookKey, after kept: [OutputLine]) {
        guard !texts.isEmpty else { return }
        let id = key.execution
        if buffers[id] == nil { begin(id, with: kept) }
        buffers[id]?.lines += texts.map { OutputLine(step: key.step, attempt: key.attempt, text: $0) }
        let excess = (buffers[id]?.lines.count ?? 0) - Self.maxLines
        guard excess > 0 else { return }
        buffers[id]?.lines.removeFirst(excess)
        buffers[id]?.first += excess
    }

    /// The lines from a number on, and the number of the next one to come.
    func lines(
        of id: ExecutionID,
        from number: Int,
        orKept kept: [OutputLine]
    ) -> (lines: [OutputLine], next: Int) {
        let buffer = buffers[id] ?? LineBuffer(lines: kept)
        return (Array(buffer.lines.dropFirst(max(0, number - buffer.first))), buffer.first + buffer.lines.count)
    }

    private func lines(of key: HookKey) -> [OutputLine] {
        buffers[key.execution]?.lines.filter { $0.step == key.step && $0.attempt == key.attempt } ?? []
    }

    /// Adds the hook's output tail to a `stepEnded` record; returns any other record unchanged.
    func complete(_ event: JournalEvent) -> JournalEvent {
        guard case .execution(.stepEnded(let id, let step, let attempt, let isCompensation, let result, nil)) = event
        else { return event }
        let lines = lines(of: HookKey(execution: id, step: step, attempt: attempt))
        guard !lines.isEmpty else { return event }
        return .execution(
            .stepEnded(
                execution: id,
                step: step,
                attempt: attempt,
                isCompensation: isCompensation,
                result: result,
                printed: PrintedEnd(lines.map(\.text)).lines
            )
        )
    }

    private mutating func begin(_ id: ExecutionID, with kept: [OutputLine]) {
        buffers[id] = LineBuffer(lines: kept)
        order.append(id)
        guard order.count > Self.maxExecutions else { return }
        buffers[order.removeFirst()] = nil
    }

    /// A screen's worth many times over; older lines are on the host that ran the hook.
    private static let maxLines = 2000
    private static let maxExecutions = 20
}
