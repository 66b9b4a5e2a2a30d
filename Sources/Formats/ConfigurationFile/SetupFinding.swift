import Cryptography
import Domain
import Glibc
import Ports
import TLS

/// A `--check` result for one item in a configuration.
package struct SetupFinding: Hashable, Sendable, CustomStringConvertible {
    package enum Verdict: String, Sendable {
        case ok
        /// It works, but not as well or as long as expected.
        case warning
        /// The program would not start, or could not do what this is for.
        case error
    }

    package var verdict: Verdict
    /// One line: the item, its state, and the fix.
    package var message: String

    package static func ok(_ message: String) -> SetupFinding { SetupFinding(verdict: .ok, message: message) }
    package static func warning(_ message: String) -> SetupFinding { SetupFinding(verdict: .warning, message: message) }
    package static func error(_ message: String) -> SetupFinding { SetupFinding(verdict: .error, message: message) }

    /// Formatted with the verdict in its own column.
    package var description: String {
        verdict.rawValue + String(repeating: " ", count: 9 - verdict.rawValue.count) + message
    }
}

/// Prints findings as they come.
package struct SetupReport {
    package private(set) var hasErrors = false
    private let path: String

    /// - Parameter path: the configuration file, for locating errors in it.
    package init(of path: String) { self.path = path }

    package mutating func add(_ findings: SetupFinding...) { add(findings) }

    package mutating func add(_ findings: [SetupFinding]) {
        for var finding in findings {
            if finding.verdict != .ok {
                let located = ConfigurationFile.located(PortError(.rejected, finding.message), in: path)
                // The verdict has a column of its own.
                finding.message = located.message.replacing(": error: ", with: ": ", maxReplacements: 1)
            }
            print(finding)
            if finding.verdict == .error { hasErrors = true }
        }
    }

    /// Adds what the work finds, or why it cannot be done.
    package mutating func add(_ work: () async throws(PortError) -> [SetupFinding]) async {
        do throws(PortError) { add(try await work()) } catch { add(.error(error.message)) }
    }
}

// Checks a program's host requirements, with the privileges of this process. Nothing is changed.
extension SetupFinding {
    /// Whether unauthorised users can modify the configuration.
    package static func configuration(_ path: String) -> SetupFinding {
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & 0o002 != 0 || status.st_mode & 0o020 != 0 && status.st_gid != 0
        else { return .ok(path) }
        return .warning(
            "\(path) can be changed by others, who could then decide what this program does: chmod go-w \(path)"
        )
    }

    /// Whether a directory can be written to, or made where it is missing.
    ///
    /// - Parameters:
    ///   - key: its key in the configuration.
    ///   - path: the directory.
    ///   - program: the one that works in it now, such as `a running agent`.
    ///   - isMadeByUnit: whether the program's systemd unit makes it.
    /// - Returns: that, or why not.
    package static func directory(
        _ key: String,
        _ path: String,
        heldBy program: String?,
        isMadeByUnit: Bool = false
    ) -> SetupFinding {
        if let program { return .ok("\(key) \(path): \(program) has it") }
        var present = path
        while access(present, F_OK) != 0, errno == ENOENT, let slash = present.lastIndex(of: "/") {
            present = slash == present.startIndex ? "/" : String(present[..<slash])
        }
        let isThere = present == path
        if !isThere, isMadeByUnit { return .ok("\(key) \(path) will be made by the systemd unit") }
        guard let problem = problem(ofWritingTo: present) else {
            if isFull(present) {
                return .error("\(key) \(path): its disk is full, so the program cannot start: free some space")
            }
            return .ok("\(key) \(path)\(isThere ? "" : " will be made")")
        }
        let user = getpwuid(geteuid()).map { String(cString: $0.pointee.pw_name) } ?? "\(geteuid())"
        let fix = isThere ? "chown \(user) \(path)" : "install -d -o \(user) -m 700 \(path)"
        return .error("\(key) \(path) cannot be written by the user \(user), because \(problem): \(fix)")
    }

    /// Whether a program can listen at an address.
    ///
    /// - Parameters:
    ///   - key: its key in the configuration.
    ///   - address: the address.
    ///   - program: the one that runs by the same configuration now.
    ///   - requireFree: fails with ``PortError/Code/conditionFailed`` if a program listens there.
    /// - Returns: that, or why not.
    package static func address(
        _ key: String,
        _ address: some CustomStringConvertible,
        heldBy program: String?,
        requireFree: () throws(PortError) -> Void
    ) -> SetupFinding {
        do throws(PortError) { try requireFree() } catch {
            guard let program, error.code == .conditionFailed else {
                return .error("\(key): \(address): \(error.message)")
            }
            return .ok("\(key) \(address): \(program) has it")
        }
        return .ok("\(key) \(address)")
    }

    private static func problem(ofWritingTo directory: String) -> String? {
        var status = stat()
        guard stat(directory, &status) == 0, access(directory, W_OK | X_OK) == 0 else {
            return "\(directory): \(String(cString: strerror(errno)))"
        }
        return status.st_mode & S_IFMT == S_IFDIR ? nil : "\(directory) is no directory"
    }

    /// Whether this user cannot write a small file there.
    private static func isFull(_ directory: String) -> Bool {
        var status = statvfs()
        // Some file systems have no limit, and say so with zeros.
        guard statvfs(directory, &status) == 0, status.f_blocks > 0 else { return false }
        let free = geteuid() == 0 ? status.f_bfree : status.f_bavail
        return free * status.f_frsize < minimumFreeSpace || status.f_files > 0 && status.f_ffree == 0
    }

    private static var minimumFreeSpace: UInt { 65_536 }
}

extension CertificateFiles {
    /// Whether certificate and key belong together, and whether peers accept them now.
    ///
    /// - Parameters:
    ///   - subject: the one they are of, as `holdfast pki issue` names it.
    ///   - now: the time.
    /// - Returns: the loaded files too, if they can be used.
    package func tried(of subject: String, at now: Timestamp) -> (TLSContext?, [SetupFinding]) {
        let context: TLSContext
        do throws(TLSError) { context = try TLSContext(mutualTLS) } catch { return (nil, [.error(error.message)]) }
        let renewal = "holdfast pki issue \(subject) --renew"
        if let end = context.certificate?.notAfter, end < now {
            return (nil, [.error("\(certificate) expired on \(end): \(renewal)")])
        }
        // Peers have the same CA and, if operators have distributed it, the same revocation list.
        do throws(TLSError) { _ = try CertificateProof.prove(context, to: context) } catch {
            return (nil, [.error("\(certificate): \(error.message)")])
        }
        let end = context.certificate.map { ", valid until \("\($0.notAfter)".prefix(10))" } ?? ""
        let warnings = context.warnings(at: now, ahead: .seconds(30 * 86_400)).map { SetupFinding.warning("\($0)") }
        return (context, [.ok("\(certificate): \(subject)\(end)")] + keyWarnings + warnings)
    }

    private var keyWarnings: [SetupFinding] {
        var status = stat()
        guard stat(key.path, &status) == 0, status.st_mode & 0o007 != 0 else { return [] }
        return [.warning("\(key) can be read by every user of this host: chmod 600 \(key)")]
    }
}
