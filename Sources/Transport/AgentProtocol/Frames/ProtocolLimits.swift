import Domain

/// The limits of everything that is received over the agent protocol (Protos/holdfast/v1).
package enum ProtocolLimits {
    /// Bytes of a line without its end, for frames that do not grow with the applications (handbook, 4.1).
    package static let maxShortLineLength: Int = 65_536
    /// Bytes of any line without its end: 1 KiB for each check of a report.
    package static let maxLineLength: Int = 1024 * AgentReport.mostChecks
    /// Bytes of human-readable text: one terminal line, with some margin.
    package static let maxTextLength = 512
    /// Bytes of one piece of a hook's output.
    package static let maxOutputSize = 8192
    /// A duration beyond ten years is a mistake. With this limit, sums of a few cannot overflow.
    package static let maxDuration = Duration.seconds(315_360_000)
    /// What fits into a signed number, as stores keep them.
    package static let highestCounter = UInt64(Int64.max)
    /// Hooks and fences of an agent; applications of a report.
    package static let maxNames = 256
    /// Applications whose leases one agent guards or guarantees: no more than it can run checks for.
    package static let maxGuarantees: Int = AgentReport.mostChecks
    /// Notes of one observation.
    package static let maxNotes: Int = 16
    /// Bytes of a note, which may end with several commands.
    package static let maxNoteLength: Int = 1024
    /// Figures of one observation.
    package static let maxFigures = 32
    /// Bytes of the name of a figure.
    package static let maxFigureNameLength = 64
    /// Parameters of a hook.
    package static let maxHookParameters: Int = HookValues.maxParameters
    /// Values that a hook gives to later steps.
    package static let maxOutputs: Int = HookValues.maxOutputs
    /// Twice the largest controller set, for a change from one to another, with some margin.
    package static let maxControllers = 15
    /// Results in a row that a check may ask for.
    package static let maxRepeats: UInt32 = 1000
    /// Levels of lists and tables in a check's parameters.
    package static let deepestParameter = 16

    /// Bytes of a chunk's text (handbook, 4.1).
    package static let maxChunkSize = 32_768
    /// Bytes of a request or an answer (handbook, 4.1).
    package static let maxBodySize = 16 * 1_048_576
    /// Requests that an operator may have open on one connection.
    package static let maxOpenRequests = 4
}
