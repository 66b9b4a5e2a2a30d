import Foundation
import MockAWS
import TestSupport
import Testing

/// Every format of backup file is restored from every store, below compression and encryption.
struct StoreContractTests {
    enum Format: CaseIterable {
        case tar, postgres, mariadb, mongodb

        static let installed: [Format] = allCases.filter { $0 != .mongodb || TestedMongoDB.isInstalled }

        var source: TestedSource { self == .mariadb ? .mariadb : self == .mongodb ? .mongodb : .tar }
        var query: String { self == .postgres ? "SELECT count(*) FROM kept" : source.passingQuery }

        /// Leaves one compressed backup in `backups`.
        var backUp: String {
            guard self == .postgres else { return "\(source.write("value")); \(source.backUp(day: 1))" }
            return """
                install -d -o postgres server scratch
                as() { program=$1; shift; runuser -u postgres -- /usr/lib/postgresql/15/bin/$program "$@"; }
                as initdb --no-sync server; as pg_ctl -D server -l server/log -o "-k $PWD/server -c listen_addresses=" start
                as psql -h $PWD/server -c 'CREATE TABLE kept AS SELECT 1'; as pg_dump -h $PWD/server -Fc | gzip >backups/1.dump.gz
                as pg_ctl -D server stop
                """
        }

        func definition(store: String, in directory: String) -> String {
            let decrypt: String = "decrypt: [openssl, enc, -d, -aes-256-cbc, -pbkdf2, -k, key]"
            let keys: String = "names: '*.enc', \(store)"
            return switch self {
            case .tar: "{\(decrypt), files: {path: data, tar: {\(keys)}}}"
            case .postgres: "{\(decrypt), \(keys), restore: {scratch: scratch, programs: /usr/lib/postgresql/15/bin}}"
            case .mariadb: "{\(decrypt), \(keys), mysql: \(TestedSource.mysql(in: directory))}"
            case .mongodb: "{\(decrypt), \(keys), mongodb: \(TestedMongoDB.settings(in: directory))}"
            }
        }
    }

    @Test func tarIsRestoredFromEveryStore() async throws { try await verify(.tar) }

    @Test(arguments: Format.installed.dropFirst())
    func dumpIsRestoredFromEveryStore(format: Format) async throws { try await verify(format) }

    private func verify(_ format: Format) async throws {
        let aws = try LocalAWS()
        try await format.source.withHost { host in
            let path: String = host.scratch.path
            try host.scratch.write(
                "credentials",
                "[default]\naws_access_key_id = \(aws.accessKey)\naws_secret_access_key = \(aws.secretKey)\n"
            )
            let restic: String = "restic --repo repository --password-file password --no-cache"
            @discardableResult func store(_ suffix: String, minutesAgo: Int, cut: Int) async throws -> String {
                let file: String = try await host.sh("date -u -d '\(minutesAgo) minutes ago' +shop-%FT%H%M%SZ") + suffix
                try await host.sh(
                    """
                    head -c -\(cut) backups/* | openssl enc -aes-256-cbc -pbkdf2 -k key >stored/\(file)
                    sha256sum stored/\(file) >stored/\(file).sha256; touch -d '\(minutesAgo) minutes ago' stored/\(file)*
                    \(restic) backup stored
                    """
                )
                try aws.upload("\(path)/stored/\(file)", to: "acme/main/\(file)", minutesAgo: minutesAgo)
                return file
            }
            let stores: [String] = [
                "directory: stored",
                "s3: {bucket: acme, prefix: main, endpoint: '\(aws.endpoint)', credentials_file: credentials}",
                "restic: {repository: \(path)/repository, password_file: password, environment: {RESTIC_CACHE_DIR: \(path)/cache}}",
            ]
            try await host.sh("\(format.backUp)\nmkdir stored; echo secret >password; \(restic) init")
            let suffix: String = try await host.sh("ls backups").drop { $0 != "." } + ".enc"
            let first: String = try await store(suffix, minutesAgo: 20, cut: 0)
            for store in stores {
                try host.configure(format.definition(store: store, in: path))
                let drill: RestoreHost.Run = try await host.succeed("test --query '\(format.query)'")
                #expect(drill["backup"]?.hasSuffix(first) == true, "\(store)")
            }
            try await store(suffix, minutesAgo: 10, cut: 20)
            for store in stores {
                try host.configure(format.definition(store: store, in: path))
                let judgement = try await host.judge()
                #expect(judgement.problems.first?.contains("cannot be restored") == true, "\(store): \(judgement)")
                #expect(judgement.points.count == 1, "\(store)")
            }
        }
    }
}
