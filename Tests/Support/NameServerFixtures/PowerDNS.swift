import Foundation
import TestSupport

/// The authoritative server of PowerDNS with a zone in SQLite.
enum PowerDNS {
    private static let server = "/usr/sbin/pdns_server"
    private static let tool = "/usr/bin/pdnsutil"
    private static let schema = "/usr/share/pdns-backend-sqlite3/schema/schema.sqlite3.sql"

    /// Starts it with the zone that stands in the directory's file `zone`.
    static func start(port: Int, in directory: URL, algorithm: String, log: URL) throws -> ServerProcess {
        let configuration = """
            launch=gsqlite3
            gsqlite3-database=\(directory.path)/database
            gsqlite3-pragma-synchronous=0
            local-address=127.0.0.1
            local-port=\(port)
            socket-dir=\(directory.path)
            tcp-idle-timeout=\(NameServer.idleSeconds)
            dnsupdate=yes
            cache-ttl=0
            query-cache-ttl=0
            negquery-cache-ttl=0
            zone-cache-refresh-interval=0
            disable-axfr=no
            allow-axfr-ips=127.0.0.0/8

            """
        try configuration.write(to: directory.appending(path: "pdns.conf"), atomically: true, encoding: .utf8)
        try change(directory, ".read \(schema)")
        let zone = NameServer.zone
        for request in [
            ["load-zone", zone, directory.appending(path: "zone").path],
            ["import-tsig-key", "writer", algorithm, NameServer.secret],
            ["import-tsig-key", "reader", "hmac-sha256", NameServer.secret],
            ["set-meta", zone, "TSIG-ALLOW-DNSUPDATE", "writer"],
            ["set-meta", zone, "ALLOW-DNSUPDATE-FROM", "127.0.0.0/8"],
        ] {
            _ = try ServerProcess.output(tool, ["--config-dir=\(directory.path)"] + request)
        }
        return try ServerProcess(server, ["--config-dir=\(directory.path)", "--guardian=no", "--daemon=no"], log: log)
    }

    /// Writes into the database by hand.
    static func change(_ directory: URL, _ statement: String) throws {
        _ = try ServerProcess.output("/usr/bin/sqlite3", [directory.appending(path: "database").path, statement])
    }
}
