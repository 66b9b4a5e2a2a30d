import Cryptography
import Domain
import Ports

/// Reads the `with:` of a DNS provider or a channel. Each error names the parameter.
package struct ProviderParameters {
    private let parameters: Parameters
    private let place: String

    private static let maxTimeout = Duration.seconds(60)

    /// - Parameters:
    ///   - parameters: as the plan has them.
    ///   - kind: defines the valid parameters.
    ///   - place: what they belong to.
    /// - Throws: ``PortError`` `.rejected` for one that does not exist.
    package init(_ parameters: Parameters, of kind: some Kind, _ place: String) throws(PortError) {
        let known = kind.entry.parameters.map(\.name)
        if let unknown = parameters.keys.filter({ !known.contains($0) }).sorted().first {
            throw PortError(.rejected, "\(place): with.\(unknown) is not a parameter of \(kind.rawValue)")
        }
        self.parameters = parameters
        self.place = place
    }

    package subscript(name: String) -> Parameter? { parameters[name] }

    /// A text; `nil` if the plan does not have it.
    package func text(_ name: String) throws(PortError) -> String? {
        guard let parameter = parameters[name] else { return nil }
        guard let text = parameter.scalarText, !text.isEmpty else {
            throw PortError(.rejected, "\(place): with.\(name) is not a text")
        }
        return text
    }

    /// A URL to which paths are added, so without a final `/`.
    package func origin(_ name: String) throws(PortError) -> String? {
        try text(name).map { $0.hasSuffix("/") ? String($0.dropLast()) : $0 }
    }

    /// The only line of the file that a parameter names; `nil` if the plan does not have it.
    package func line(inFile name: String) throws(PortError) -> [UInt8]? {
        guard let path = try text(name) else { return nil }
        let text = try SmallFile.contents(path)
        let lines = text.split { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }
            .filter { !Array($0).trimmed.isEmpty }
        guard lines.count == 1, let line = lines.first else {
            throw PortError(.rejected, "\(path) must hold the secret in one line")
        }
        return Array(line.trimmingPrefix(SmallFile.mark))
    }

    /// Reads an API key from the file that a parameter names. Keys contain no white space, so any around it is trimmed.
    package func key(inFile name: String) throws(PortError) -> Secret? {
        guard let key = try line(inFile: name)?.trimmed else { return nil }
        guard key.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            throw wrong(name, "must name a file that holds only the key, as plain text")
        }
        return Secret(key)
    }

    /// The timeout for one request.
    package func timeout(usually usual: Duration) throws(PortError) -> Duration {
        guard let parameter = parameters["timeout"] else { return usual }
        guard let timeout = parameter.scalarText.flatMap({ Duration(text: $0) }), timeout > .zero,
            timeout <= Self.maxTimeout
        else {
            let longest = Self.maxTimeout.text
            throw PortError(.rejected, "\(place): with.timeout must be a duration up to \(longest), such as 5s")
        }
        return timeout
    }

    /// - Returns: the error for an invalid parameter.
    package func wrong(_ name: String, _ problem: String) -> PortError {
        PortError(.rejected, "\(place): with.\(name) \(problem)")
    }
}
