import Domain
import Foundation
import Ports
import TestSupport
import Testing

/// A real name server on loopback, primary of `example.com` unless it is a secondary.
final class NameServer: Sendable {
    enum Kind: String, CaseIterable, Sendable, CustomTestStringConvertible {
        case bind = "BIND"
        case knot = "Knot"
        case powerDNS = "PowerDNS"

        /// Those that sign a refusal of a key: PowerDNS says neither its reason nor its time.
        static let withReasons: [Kind] = [.bind, .knot]

        var testDescription: String { rawValue }
    }

    static let zone = "example.com"
    static let secret = "MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE="
    /// How long a TCP client may wait before it sends. Other tests can block this process for longer than the defaults,
    /// of which PowerDNS's 5 seconds are the shortest.
    static let idleSeconds = 60

    let kind: Kind
    let port: Int
    let directory: URL
    private let program: ServerProcess
    /// Where BIND accepts `rndc` commands.
    private let controlPort: Int

    /// Starts the server with these lines in its zone file, or as a secondary of the server at `primaryPort`. With views, BIND
    /// shows the key `writer` one copy of the zone and everybody else another.
    init(
        _ kind: Kind,
        _ records: String = "",
        algorithm: String = "hmac-sha256",
        primaryPort: Int? = nil,
        hasViews: Bool = false
    ) async throws {
        self.kind = kind
        port = Int(freePort())
        controlPort = Int(freePort())
        directory = URL(filePath: NSTemporaryDirectory()).appending(path: "holdfast-dns-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        try Self.zoneFile(records).write(to: directory.appending(path: "zone"), atomically: true, encoding: .utf8)
        let log = directory.appending(path: "log")
        let file = directory.appending(path: "conf")
        switch kind {
        case .bind:
            var text = Self.bind(port, directory, algorithm)
            let zone = Self.bindZone(primaryPort)
            text += hasViews ? Self.views(zone) : zone
            text += "controls { inet 127.0.0.1 port \(controlPort) allow { any; } keys { writer; }; };\n"
            try text.write(to: file, atomically: true, encoding: .utf8)
            try Self.zoneFile(records).write(to: directory.appending(path: "other"), atomically: true, encoding: .utf8)
            program = try ServerProcess("/usr/sbin/named", ["-g", "-n", "1", "-c", file.path], log: log)
        case .knot:
            try Self.knot(port, directory, algorithm).write(to: file, atomically: true, encoding: .utf8)
            program = try ServerProcess("/usr/sbin/knotd", ["-c", file.path], log: log)
        case .powerDNS:
            program = try PowerDNS.start(port: port, in: directory, algorithm: algorithm, log: log)
        }
        try await waitUntilItAnswers(log)
    }

    func stop() {
        program.stop()
        try? FileManager.default.removeItem(at: directory)
    }

    private func waitUntilItAnswers(_ log: URL) async throws {
        let deadline = ContinuousClock.now + .seconds(60)
        while try dig(Self.zone, "SOA", within: 1).isEmpty {
            guard ContinuousClock.now < deadline else {
                stop()
                throw ServerProcess.Failure(description: (try? String(contentsOf: log, encoding: .utf8)) ?? "no log")
            }
            try await Task.sleep(for: .milliseconds(50))
        }
    }

    /// Blocks updates of the zone, for an edit by hand, or allows them again (`freeze`, `thaw`). BIND only.
    func control(_ verb: String) throws {
        let file = directory.appending(path: "rndc.key")
        let key = #"key "writer" { algorithm hmac-sha256; secret "\#(Self.secret)"; };"#
        try key.write(to: file, atomically: true, encoding: .utf8)
        _ = try ServerProcess.output(
            "/usr/sbin/rndc",
            ["-k", file.path, "-s", "127.0.0.1", "-p", "\(controlPort)", verb, Self.zone]
        )
    }

    /// What `dig` says, independent of our own codec: sorted lines without quotation marks. The limit is in seconds.
    func dig(_ name: String, _ type: String, within limit: Int = 60) throws -> [String] {
        try ServerProcess.output(
            "/usr/bin/dig",
            ["@127.0.0.1", "-p", "\(port)", "+short", "+norecurse", "+time=\(limit)", "+tries=1", name, type]
        ).split(separator: "\n").filter { !$0.hasPrefix(";") }.map { String($0.filter { $0 != "\"" }) }.sorted()
    }

    /// The TTL that `dig` sees.
    func digTTL(_ name: String, _ type: String) throws -> Int? {
        try ServerProcess.output(
            "/usr/bin/dig",
            ["@127.0.0.1", "-p", "\(port)", "+noall", "+answer", "+norecurse", "+time=60", "+tries=1", name, type]
        ).split(whereSeparator: \.isWhitespace).dropFirst().first.flatMap { Int($0) }
    }
}

extension NameServer {
    private static func zoneFile(_ records: String) -> String {
        """
        $ORIGIN \(zone).
        $TTL 300
        @ IN SOA ns hostmaster 1 3600 600 86400 60
        @ IN NS ns
        ns IN A 127.0.0.1
        \(records)

        """
    }

    private static func bindZone(_ primaryPort: Int?) -> String {
        let zone =
            primaryPort.map { "type secondary; primaries { 127.0.0.1 port \($0); };" }
            ?? #"type primary; file "zone"; allow-update { key writer; };"#
        return "zone \"\(self.zone)\" { \(zone) };\n"
    }

    private static func views(_ zone: String) -> String {
        """
        view everybody { match-clients { !key writer; any; }; zone "\(self.zone)" { type primary; file "other"; }; };
        view writers { match-clients { any; }; \(zone) };

        """
    }

    private static func bind(_ port: Int, _ directory: URL, _ algorithm: String) -> String {
        """
        options {
            directory "\(directory.path)"; pid-file none; session-keyfile none;
            listen-on port \(port) { 127.0.0.1; }; listen-on-v6 { none; };
            tcp-initial-timeout \(idleSeconds * 10);
            recursion no; notify no; dnssec-validation no; allow-transfer { any; };
        };
        key "writer" { algorithm \(algorithm); secret "\(secret)"; };
        key "reader" { algorithm hmac-sha256; secret "\(secret)"; };

        """
    }

    private static func knot(_ port: Int, _ directory: URL, _ algorithm: String) -> String {
        """
        server:
          listen: 127.0.0.1@\(port)
          rundir: \(directory.path)
          udp-workers: 1
          tcp-workers: 1
          tcp-idle-timeout: \(idleSeconds)
          background-workers: 1
        log:
          - target: stderr
            any: info
        database:
          storage: \(directory.path)
        key:
          - id: writer
            algorithm: \(algorithm)
            secret: \(secret)
          - id: reader
            algorithm: hmac-sha256
            secret: \(secret)
        acl:
          - id: update
            key: writer
            action: update
          - id: query
            key: reader
            action: query
          - id: transfer
            address: 127.0.0.1
            action: transfer
        zone:
          - domain: \(zone)
            file: \(directory.path)/zone
            acl: [update, query, transfer]

        """
    }
}
