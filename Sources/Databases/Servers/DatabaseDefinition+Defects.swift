import AgentFile
import ConfigurationFile
import Domain
import Glibc
import Host
import Ports

extension DatabaseDefinition {
    /// What agent.yaml names but this host lacks, by key. Without this check, steps would fail only when needed.
    package func defects(of name: DatabaseName, in environment: [String: String]) -> [String] {
        [hasPlace ? place : nil, server?.source].compactMap { $0?.defect(of: name, in: environment) }
            + (server?.defects(at: "databases.\(name).server", in: environment) ?? [])
    }

    /// The first defect that would make this action fail.
    package func defect(of name: DatabaseName, for action: DatabaseAction, in environment: [String: String]) -> String? {
        let isAboutOthers =
            switch action {
            case .promote, .fence: false
            case .unfence, .rejoin, .follow: true
            }
        let places = [hasPlace ? place : nil, isAboutOthers ? server?.source : nil]
        return places.lazy.compactMap { $0?.defect(of: name, in: environment) }.first
            ?? server?.defects(at: "databases.\(name).server", in: environment).first
    }
}

extension DatabaseDefinition.Place {
    /// The connection string. It is read for each use, so that a changed password needs no restart.
    ///
    /// - Throws: ``PortError/Code/rejected`` when it cannot be read.
    package func connectionString(of name: DatabaseName, in environment: [String: String]) throws(PortError) -> String {
        if let file {
            if let text = TextFile.value(file.path) { return text }
            throw PortError(.rejected, "database \(name): \(file) cannot be read: \(errorText(errno))")
        }
        let variable = variable ?? ""
        if let text = environment[variable] { return text }
        throw PortError(.rejected, "database \(name): the agent's environment has no variable \(variable)")
    }

    fileprivate func defect(of name: DatabaseName, in environment: [String: String]) -> String? {
        do throws(PortError) { _ = try connectionString(of: name, in: environment) } catch { return error.message }
        return nil
    }
}

extension ServerDefinition {
    /// The data directory is not checked: the agent must start even where its disk hangs.
    fileprivate func defects(at key: String, in environment: [String: String]) -> [String] {
        var defects: [String] = []
        // A file that the agent may not look at may exist.
        if access("\(programs)/pg_controldata", F_OK) != 0, errno == ENOENT {
            defects.append("\(key).programs: \(programs) has no pg_controldata")
        }
        if Account(name: owner) == nil { defects.append("\(key).user: there is no user \(owner) on this host") }
        for (name, command) in [("stop", stop), ("start", start)] {
            guard let defect = Command(command.words).defect(in: environment) else { continue }
            defects.append("\(key).\(name): \(defect)")
        }
        return defects
    }
}

extension TextFile {
    /// The one value that people have saved in a file, such as a connection string; `nil` if it cannot be read, and then
    /// `errno` says why.
    package static func value(_ path: String) -> String? {
        bytes(path, atMost: longest).map { SavedValue.text(of: $0).trimmed }
    }
}
