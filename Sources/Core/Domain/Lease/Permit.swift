/// Lets one agent keep a fence open without a lease, until it releases the permit (safety contract, 3.9).
package struct Permit: Hashable, Comparable, Codable, Sendable {
    /// The only process that may take it.
    package var process: ProcessNumber
    /// That process's latest report when it was issued.
    package var report: ReportNumber

    package init(process: ProcessNumber, report: ReportNumber) {
        self.process = process
        self.report = report
    }

    package static func < (left: Permit, right: Permit) -> Bool {
        (left.process, left.report) < (right.process, right.report)
    }
}

/// What a controller wants an agent to do with a permit.
package struct PermitOrder: Hashable, Sendable {
    package enum Action: Hashable, Sendable {
        case hold
        /// Release it, and all earlier ones, as soon as a lease keeps the fence open.
        case returnToLease
        /// Release it, and all earlier ones, even if that closes the fence.
        case revoke
    }

    package var action: Action
    package var permit: Permit

    package init(_ action: Action, _ permit: Permit) {
        self.action = action
        self.permit = permit
    }
}

/// A lease holder's report on its permits.
package struct FailOpenReport: Hashable, Codable, Sendable {
    package var held: Permit?
    /// The fence has confirmed that it stays open without a deadline.
    package var isInEffect: Bool
    /// Neither this permit nor an earlier one can let a write through any more.
    package var released: Permit?

    package init(held: Permit? = nil, isInEffect: Bool = false, released: Permit? = nil) {
        self.held = held
        self.isInEffect = isInEffect
        self.released = released
    }
}
