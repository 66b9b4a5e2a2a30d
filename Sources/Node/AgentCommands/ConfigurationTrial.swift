import AgentState
import ConfigurationFile
import Domain
import FoundationEssentials
import Glibc
import Host
import Logging
import Ports

/// Decides between a changed agent.yaml that is valid and its last good copy, by trying what has changed.
///
/// The file is rejected only if the copy does better, and becomes the last good one only when it works. If neither works, as while
/// the controllers are down, the agent runs on the file, and the trial goes on.
package struct ConfigurationTrial: Sendable {
    package typealias Choice = AgentConfiguration.LastGood.Choice

    /// What a running agent has to do.
    package enum Change: Sendable {
        /// The file in effect has lost to the copy.
        case fallBack
        /// The rejected file works now, or does better than the copy.
        case adopt
    }

    private let path: String
    private let log: Logger
    private var lastGood: AgentConfiguration.LastGood { AgentConfiguration.lastGood(of: path) }

    package init(of path: String, log: Logger) { (self.path, self.log) = (path, log) }

    /// It takes at most a third of what remains of the shortest lease.
    ///
    /// - Returns: why the file is rejected.
    func judgeAtStart(_ file: Choice) async -> PortError? {
        let now: Instant = SystemTime().instant
        let ends: [Instant] = LeaseRecord.readAll(in: file.value.fencing.directories.runtime).map(\.end)
        let remaining: Duration? = ends.filter { $0 > now && $0 != .never }.min().map { $0 - now }
        let limit: Duration = min(remaining.map { $0 / 3 } ?? Self.maxStartDelay, Self.maxStartDelay)
        return await judge(file, within: limit, hasClosedFence: true)
    }

    /// Tries a file that is about to take effect.
    ///
    /// - Parameters:
    ///   - file: its contents.
    ///   - limit: how long the probes may take.
    ///   - hasClosedFence: whether a fence may be why a database does not answer.
    /// - Returns: why it is rejected.
    package func judge(_ file: Choice, within limit: Duration = timeLimit, hasClosedFence: Bool) async -> PortError? {
        let record = TrialRecord(of: file)
        guard let copy = lastGood.differingCopy else {
            record.clear()
            return nil
        }
        let comparison = ConfigurationComparison(
            of: file.value,
            with: copy.value,
            in: path,
            hasClosedFence: hasClosedFence
        )
        switch await comparison.run(within: limit) {
        case .works: record.clear()
        case .worse(let reason):
            record.reject(because: reason, log: log)
            return PortError(.rejected, reason)
        case .undecided(let isBetter):
            if !isBetter, let rejection = record.rejection { return rejection }
            if copy.value.canReplace(file.value) { record.markUnproven(log: log) } else { record.clear() }
        }
        return nil
    }

    /// Repeats the trial of a file that is rejected or unproven. One that was edited since waits for a reload.
    package func review(hasClosedFence: Bool) async -> Change? {
        let found: (file: Choice, copy: Choice)? = await DedicatedThread.run {
            guard let file = try? lastGood.current(), TrialRecord(of: file).isOpen, let copy = lastGood.differingCopy
            else { return nil }
            return (file, copy)
        }
        guard let (file, copy) = found else { return nil }
        let comparison = ConfigurationComparison(
            of: file.value,
            with: copy.value,
            in: path,
            hasClosedFence: hasClosedFence
        )
        let outcome: ConfigurationComparison.Outcome = await comparison.run(within: Self.timeLimit)
        let record = TrialRecord(of: file)
        guard !Task.isCancelled, record.isOpen, (try? lastGood.current())?.text == file.text else { return nil }
        let wasRejected: Bool = record.rejection != nil
        switch outcome {
        case .works:
            // Saved first, so that the shorter trial of the next start cannot reverse this.
            record.clear()
            AgentConfiguration.keep(file, of: path, log: log)
            log.notice("the changed configuration works")
            return wasRejected ? .adopt : nil
        case .worse(let reason):
            guard !wasRejected else { return nil }
            record.reject(because: reason, log: log)
            log.error("the last good configuration works better", metadata: ["reason": "\(reason)"])
            return record.rejection == nil ? nil : .fallBack
        case .undecided(let isBetter):
            guard wasRejected, isBetter else { return nil }
            record.clear()
            return .adopt
        }
    }

    /// Longer than a controller or a database may take to answer `--check`.
    package static let timeLimit: Duration = .seconds(8)
    /// The unit allows a start ten seconds.
    private static let maxStartDelay: Duration = .seconds(3)
}

/// The outcome of a file's trial, in the runtime directory. Built-in steps and the process that closes fences read it, so that they
/// use the same configuration as the agent.
struct TrialRecord {
    private let text: String
    private let directory: String
    /// The reason on one line, and then the file.
    private var rejectedFile: String { "\(directory)/rejected.yaml" }
    private var unprovenFile: String { "\(directory)/unproven.yaml" }

    init(of file: ConfigurationTrial.Choice) { (text, directory) = (file.text, file.value.fencing.directories.runtime) }

    var isUnproven: Bool { Self.read(unprovenFile) == text }
    var isOpen: Bool { isUnproven || rejection != nil }

    var rejection: PortError? {
        guard let saved = Self.read(rejectedFile), let end = saved.firstIndex(of: "\n"),
            saved[end...].dropFirst() == text
        else { return nil }
        return PortError(.rejected, String(saved[..<end].trimmingPrefix("# ")))
    }

    func clear() { for file in [rejectedFile, unprovenFile] { unlink(file) } }

    func markUnproven(log: Logger) {
        log.warning("the changed configuration is in effect, but is not yet known to work")
        save(text, as: unprovenFile, log)
    }

    func reject(because reason: String, log: Logger) {
        save("# \(reason.split(whereSeparator: \.isNewline).joined(separator: " "))\n\(text)", as: rejectedFile, log)
    }

    private static func read(_ file: String) -> String? {
        FileManager.default.contents(atPath: file).map { String(decoding: $0, as: UTF8.self) }
    }

    private func save(_ contents: String, as file: String, _ log: Logger) {
        do throws(PortError) {
            try DurableFile.createDirectory(directory)
            try DurableFile.replace(file, with: Array(contents.utf8))
        } catch {
            log.warning(
                "the outcome of the configuration's trial is not saved",
                metadata: ["reason": "\(error.message)"]
            )
        }
        unlink(file == rejectedFile ? unprovenFile : rejectedFile)
    }
}

extension AgentConfiguration {
    /// Whether an agent that has run on the other one can go back to this one, without abandoning state or a fence.
    fileprivate func canReplace(_ other: AgentConfiguration) -> Bool {
        fencing.directories == other.fencing.directories
            && (other.fencing.fences ?? [:]).keys.allSatisfy { fencing.fences?[$0] != nil }
    }
}
