/// The limits of the values that hooks receive and give. A value arrives whole, or its step fails.
package enum HookValues {
    /// Bytes of all outputs of a step. The rest of a 64 KiB line of the agent protocol is left for rejections.
    package static let maxOutputBytes: Int = 48 << 10
    package static let maxOutputs: Int = 64
    package static let maxParameters: Int = 128
    /// What to do with a value that exceeds a limit.
    package static let sizeRemedy: String = "write the data to a file, and pass its path"
    private static let maxParameterBytes: Int = 62 << 10

    /// The name under which an agent reports why it has rejected an output; without a name, all those that are missing.
    ///
    /// Only the controller knows whether the step declares that output. No step can declare this name, so older
    /// controllers drop it.
    package static func rejection(of output: String = "") -> String { "!\(output)" }

    /// Why one of the declared outputs was rejected; `nil` if none was.
    package static func defect(inOutputs outputs: [String: String], declared: [String]) -> String? {
        for name in declared where outputs[name] == nil {
            guard let reason = outputs[rejection(of: name)] ?? outputs[rejection()] else { continue }
            return "the command succeeded, but its output \(name) \(reason)"
        }
        return nil
    }

    /// Why the agent protocol cannot carry the parameters, beside the values to hide; `nil` if it can.
    package static func defect(inParameters parameters: [String: String], secrets: [String] = []) -> String? {
        guard parameters.count <= maxParameters else {
            return
                "it has \(parameters.count) parameters with Holdfast's own, and the limit is \(maxParameters); \(sizeRemedy)"
        }
        if let name = parameters.filter({ $0.value.utf8.contains(0) }).keys.min() {
            return "parameter \(name) contains a NUL byte; encode it with base64"
        }
        let sizes: [(Int, String)] = parameters.map { (size(of: $0.value, named: $0.key), $0.key) }
        let total: Int = sizes.reduce(0) { $0 + $1.0 } + secrets.reduce(0) { $0 + size(of: $1, named: "") }
        guard total > maxParameterBytes, let largest = sizes.max(by: { $0 < $1 })?.1 else { return nil }
        return
            "parameter \(largest) is too long: a step's parameters are limited to \(maxParameterBytes >> 10) KiB; \(sizeRemedy)"
    }

    /// The bytes of a member of a JSON object, with its quotes and separators.
    package static func size(of value: String, named name: String) -> Int {
        var size: Int = 6
        for scalar in (name + value).unicodeScalars {
            switch scalar.value {
            case 0x09, 0x0A, 0x0D, 0x22, 0x5C: size += 2
            case 0..<0x20, 0x7F...0x9F: size += 6
            default: size += UTF8.width(scalar)
            }
        }
        return size
    }
}
