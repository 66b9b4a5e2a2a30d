import Domain
import FoundationEssentials
import Glibc

/// The configuration files of a database server on this host, which a ``StoredPlan`` carries.
package enum StoredConfiguration {
    /// Precedes the path of such a file in a ``StoredPlan``.
    package static let keyPrefix: String = "configuration:"

    /// Those that this user can read, by their keys in a ``StoredPlan``.
    package static func files(ofPostgresIn dataDirectories: [String], hasMySQL: Bool) -> [String: String] {
        var files: [String: String] = [:]
        for data in dataDirectories {
            var status = stat()
            guard stat(data, &status) == 0 else { continue }
            let options: String = text(of: "\(data)/postmaster.opts", knownTo: status.st_uid) ?? ""
            let directory: String =
                options.firstMatch(of: #/config[_-]file=([^"]+)/[^"/]+"/#).map { String($0.1) } ?? data
            let paths: [String] =
                ["postgresql.conf", "pg_hba.conf", "pg_ident.conf"].map { "\(directory)/\($0)" }
                + entries(of: "\(directory)/conf.d", ending: ".conf") + ["\(data)/\(alterSystemFile)"]
            for path in paths { files[keyPrefix + path] = text(of: path, knownTo: status.st_uid).map(settings) }
        }
        guard hasMySQL else { return files }
        let directories: [String] = ["mysql/conf.d", "mysql/mariadb.conf.d", "mysql/mysql.conf.d", "my.cnf.d"]
        for path in ["/etc/my.cnf"] + directories.flatMap({ entries(of: "/etc/\($0)", ending: ".cnf") }) {
            files[keyPrefix + path] = text(of: path, knownTo: nil).map(settings)
        }
        return files
    }

    package static let alterSystemFile: String = "postgresql.auto.conf"

    /// Without comments, which are most of such a file.
    package static func settings(in text: String) -> String {
        text.split(whereSeparator: \.isNewline).filter { $0.first { !$0.isWhitespace } ?? "#" != "#" }.map { "\($0)\n" }
            .joined()
    }

    /// PostgreSQL's user can read the stored plan, and could link to any file of root. So only what it has already is read.
    private static func text(of path: String, knownTo user: uid_t?) -> String? {
        let file: Int32 = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var status = stat()
        guard fstat(file, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_size <= maxSize else {
            return nil
        }
        let real: String = (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/fd/\(file)")) ?? ""
        let isShared: Bool = real.hasPrefix("/etc/postgresql") && status.st_mode & (S_IRGRP | S_IROTH) != 0
        guard user == nil || user == status.st_uid || isShared else { return nil }
        var bytes: [UInt8] = Array(repeating: 0, count: status.st_size)
        guard read(file, &bytes, bytes.count) == bytes.count else { return nil }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Ten thousand rules of `pg_hba.conf`.
    private static let maxSize: Int = 1 << 20

    private static func entries(of directory: String, ending suffix: String) -> [String] {
        let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
        return names.filter { $0.hasSuffix(suffix) }.map { "\(directory)/\($0)" }
    }
}
