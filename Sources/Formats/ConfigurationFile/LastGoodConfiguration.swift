import FoundationEssentials
import Glibc
import Host
import Ports
import TLS
import YAML

/// A copy of the configuration file that a program last accepted, in its state directory, so that a mistake in the file does
/// not keep it from starting again.
package struct LastGoodConfiguration<Value: Codable>: Sendable {
    /// The configuration to run on.
    package struct Choice {
        package let value: Value
        /// Why the file was rejected, if this is the copy.
        package fileprivate(set) var rejection: PortError?
        package let text: String
    }

    private let path: String
    private let directoryKey: String
    private let defaultDirectory: String

    /// - Parameters:
    ///   - path: the configuration file.
    ///   - directoryKey: its key for the state directory.
    ///   - defaultDirectory: the state directory without that key.
    package init(of path: String, directoryKey: String, defaultDirectory: String) {
        (self.path, self.directoryKey, self.defaultDirectory) = (path, directoryKey, defaultDirectory)
    }

    /// The file itself.
    package func current() throws(PortError) -> Choice { try decode(try ConfigurationFile.text(of: path)) }

    /// The copy, in place of a rejected file; `nil` if there is none, or if it reads the same as the file.
    package func fallback(after rejection: PortError) -> Choice? {
        var copy: Choice? = differingCopy
        copy?.rejection = ConfigurationFile.located(rejection, in: path)
        return copy
    }

    /// The file, or the copy if the file has changed and is rejected.
    ///
    /// - Parameter validate: gets the changed file and the copy, and must change nothing.
    /// - Returns: the configuration to start with.
    /// - Throws: why the file cannot be read, if there is no copy.
    package func choose(validate: (Value, Value) async throws(PortError) -> Void) async throws(PortError) -> Choice {
        do throws(PortError) {
            let file: Choice = try current()
            if let copy = differingCopy { try await validate(file.value, copy.value) }
            return file
        } catch {
            guard let copy = fallback(after: error) else { throw error }
            return copy
        }
    }

    /// Saves the configuration that is now in effect.
    ///
    /// - Throws: why it is not saved. No outdated copy remains then, because it might lack a fence.
    package func keep(_ choice: Choice, in directory: String) throws(PortError) {
        guard saved(in: directory) != choice.text else { return }
        do throws(PortError) {
            try DurableFile.replace(file(in: directory), with: Array((header + choice.text).utf8))
        } catch {
            unlink(file(in: directory))
            throw error
        }
        // A copy from before the directory was moved would start the program on abandoned state.
        if let old = saved(in: defaultDirectory), old != choice.text { unlink(file(in: defaultDirectory)) }
    }

    /// The file, with the line if the error has one. Only this leaves the host: the message may quote a secret.
    package func place(of error: PortError) -> String {
        let line: Substring = error.message.trimmingPrefix("\(path):").prefix(while: \.isNumber)
        return error.message.hasPrefix("\(path):") && !line.isEmpty ? "\(path):\(line)" : path
    }

    private func decode(_ text: String, isLenient: Bool = false) throws(PortError) -> Choice {
        Choice(value: try ConfigurationFile.decode(Value.self, from: text, as: path, isLenient: isLenient), text: text)
    }

    /// The copy; `nil` if there is none, or if it reads the same as the file.
    package var differingCopy: Choice? {
        let text: String? = try? ConfigurationFile.text(of: path)
        guard let copy = text.flatMap(directory).flatMap(saved) ?? saved(in: defaultDirectory) else { return nil }
        // What an earlier release accepted must still start the program, even if the file is now refused.
        guard copy != text || (try? decode(copy)) == nil else { return nil }
        return try? decode(copy, isLenient: true)
    }

    /// The state directory that the text names, even if only that line is valid YAML.
    private func directory(namedIn text: String) -> String? {
        let line: Substring = text.split(whereSeparator: \.isNewline).first { $0.hasPrefix(directoryKey) } ?? ""
        let tree: Tree? =
            (try? ConfigurationFile.tree(text, of: path)) ?? (try? ConfigurationFile.tree(String(line), of: path))
        guard case .scalar(let name, _)? = tree?.entries?.first(where: { $0.key == directoryKey })?.value.content else {
            return nil
        }
        return name.hasPrefix("/") ? name : ConfiguredPath(name, beside: path).path
    }

    private func saved(in directory: String) -> String? {
        guard let text = try? ConfigurationFile.text(of: file(in: directory)), text.hasPrefix(header) else {
            return nil
        }
        return String(text.dropFirst(header.count))
    }

    private func file(in directory: String) -> String { "\(directory)/last-good.yaml" }

    /// A mistyped `--config` must not start the program on the copy of another file.
    private var header: String { "# The last good copy of \(URL(filePath: path).standardized.path.debugDescription)\n" }
}

extension LastGoodConfiguration.Choice: Sendable where Value: Sendable {}

extension SetupFinding {
    /// - Throws: its message, if it is an error.
    package func require() throws(PortError) {
        if verdict == .error { throw PortError(.rejected, message) }
    }
}

extension CertificateFiles {
    /// - Throws: why a program could not start with these files.
    package func requireLoadable() throws(PortError) {
        do throws(TLSError) { _ = try TLSContext(mutualTLS) } catch { throw PortError(.rejected, error.message) }
    }
}
