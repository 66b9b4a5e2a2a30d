import Domain

// For providers whose API lists records as text.
extension DNSNeighbour {
    /// The types by which clients find a server.
    static let types: [String] = ["A", "AAAA", "HTTPS", "SVCB"]

    /// Other record sets that route clients at the same names as these. `values` returns those of a name and a type,
    /// addresses in canonical form.
    static func all(beside ids: [DNSRecordSetID], values: (DNSName, String) -> [String]) -> [DNSNeighbour] {
        let managed: [DNSName: [String]] = Dictionary(grouping: ids, by: \.name).mapValues { $0.map { "\($0.type)" } }
        return managed.flatMap { name, own in
            types.filter { !own.contains($0) }.compactMap { type -> DNSNeighbour? in
                let found: [String] = values(name, type)
                let targets: [String] = DNSRecordType(rawValue: type) == nil ? found.flatMap(Self.targets) : found
                // A service binding that targets a managed name follows that name.
                let places: [String] = Set(targets).sorted().filter { DNSName($0).flatMap { managed[$0] } == nil }
                return places.isEmpty ? nil : DNSNeighbour(name: "\(name)", type: type, values: places)
            }
        }.sorted { $0.description < $1.description }
    }

    /// The targets of a service binding, written as in a zone file: `1 . alpn="h2" ipv4hint="192.0.2.1,192.0.2.2"`.
    private static func targets(of binding: String) -> [String] {
        let words: [Substring] = binding.split(separator: " ")
        let hints: [String] = words.filter { $0.hasPrefix("ipv4hint=") || $0.hasPrefix("ipv6hint=") }.flatMap { word in
            word.drop { $0 != "=" }.dropFirst().split(separator: ",").map { $0.filter { $0 != "\"" } }
        }
        return words.dropFirst().prefix(1).filter { $0 != "." }.map(String.init) + hints
    }
}
