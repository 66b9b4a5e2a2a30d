/// One page of a backup: records as stored, and the state at the time they were read.
package struct BackupPage: Hashable, Codable, Sendable {
    package var head: BackupHead
    /// Records in order, each as its original JSON encoding.
    package var records: [String]

    package init(head: BackupHead, records: [String]) {
        self.head = head
        self.records = records
    }
}

/// The part of the state that a backup keeps beside the journal, and where the journal ends.
///
/// The snapshot, the plans and the freezes are derived from the journal (``CoordinationState/replay(_:)``); these
/// values are not.
package struct BackupHead: Hashable, Codable, Sendable {
    /// The controller that produced the backup.
    package var controller: ControllerID
    /// When the backup was taken.
    package var at: Timestamp
    /// The last record.
    package var position: JournalPosition
    /// The hash of the chain up to it, in hexadecimal digits.
    package var hash: String
    package var controllers: ControllerSetDescription
    /// The latest process number of each controller.
    package var processes: [ControllerID: ProcessNumber]
    /// The region and address of each controller.
    package var places: [ControllerID: ControllerPlace]
    /// The longest lease terms under which grants may have been issued.
    package var longestTerms: LeaseTerms

    package init(
        controller: ControllerID,
        at time: Timestamp,
        position: JournalPosition,
        hash: String,
        state: CoordinationState
    ) {
        self.controller = controller
        at = time
        self.position = position
        self.hash = hash
        controllers = state.snapshot.controllerSet
        processes = state.processes
        places = state.snapshot.places
        longestTerms = state.longestTerms
    }
}

extension CoordinationState {
    /// Adopts the state that the journal does not contain. Call it after replaying the whole journal.
    package mutating func adopt(_ head: BackupHead) {
        snapshot.controllerSet = head.controllers
        snapshot.places = head.places
        processes = head.processes
        raiseLeaseTerms(to: head.longestTerms)
    }
}
