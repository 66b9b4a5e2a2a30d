import Domain

@testable import Runbook

extension Execution {
    /// The execution that these records describe; `nil` if there is none.
    ///
    /// - Parameter records: the journal or a part of it, from the execution's start on; other records do not matter. Of two
    ///   executions the first one counts.
    init?(replaying records: some Sequence<JournalRecord>) {
        var execution: Execution?
        for record in records {
            if execution == nil, case .execution(.started(let header)) = record.event { execution = Execution(header) }
            execution?.apply(record.event, at: record.at)
        }
        guard let execution else { return nil }
        self = execution
    }
}
