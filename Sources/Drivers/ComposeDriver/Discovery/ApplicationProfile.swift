import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

extension Manifest {
    /// Counts the files of each store at its `place`. `tables` has the rows of each database, by service.
    func profile(tables: [String: [String: UInt64]], at place: (Directory) -> Directory) async throws(PortError)
        -> DataProfile
    {
        var profile = DataProfile(at: SystemTime().wall, counting: "rows or files", [:])
        profile.dumped = databases.map(\.service)
        for (service, rows) in tables {
            for (table, count) in rows { profile.items["\(service):\(table)"] = DataProfile.Item(count: count) }
        }
        let skipped: [String] = (omitted + databases.map(\.data)).flatMap {
            ["-o", "-path", place($0).path.escapedForGlob]
        }
        // They come and go, and a consistent copy of a SQLite database has none.
        let journals: [String] = SQLiteFiles.companionSuffixes.flatMap { ["-o", "-type", "f", "-name", "*\($0)"] }
        for store in savedStores where store.isDirectory && !databases.contains(where: { store.path == $0.data }) {
            let search: [String] = [place(store.path).path, "(", "-name", Staging.name] + skipped + journals + [")"]
            let script: String = #"find "$@" -prune -o -type f -printf . 2>/dev/null | head -c \#(Self.maxCounted)"#
            let tool = BackupTool(Command(["sh", "-c", script, "find"] + search), named: "find", within: .seconds(100))
            profile.items[store.label] = DataProfile.Item(
                count: UInt64(try await tool.output(atMost: Self.maxCounted).count)
            )
        }
        return profile
    }

    /// As for the rows of a table.
    private static let maxCounted: Int = 10_000
}

extension Discovery {
    func profile() async throws(PortError) -> DataProfile {
        var tables: [String: [String: UInt64]] = [:]
        for database in manifest.databases { tables[database.service] = try await server(of: database).count() }
        return try await manifest.profile(tables: tables) { $0 }
    }

    func container(of database: Database) throws(PortError) -> Container {
        if let container = project.containers(of: database.service).first(where: \.isRunning) { return container }
        throw PortError(.unavailable, "\(database.service) is not running")
    }

    func server(of database: Database) async throws(PortError) -> any DumpEngine {
        try await database.engine.server(in: container(of: database), project.docker)
    }
}
