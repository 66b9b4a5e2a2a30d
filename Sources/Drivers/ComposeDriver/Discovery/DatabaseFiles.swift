import DumpDriver
import FileDriver

extension Container {
    /// A tablespace or a log of its database that is on none of these mounts, so that no backup would have it.
    func unmountedDatabaseFile(of process: Process, _ engine: Database.Engine, mounts: [Deployment.Mount]) -> Directory?
    {
        engine.type.linkedFiles(of: process.server)
            .map { Directory(normalizing: $0.hasPrefix("/") ? $0 : "\(process.directory)/\($0)") }
            .first { !$0.isWithin(mounts.map { Directory(path: $0.target) }) && path($0) != nil }
    }
}
