import AgentFile
import Domain
import FileDriver

extension BackupDefinition {
    /// Whether these backups are of the kind, and of the directory, that the part needs. It may block.
    package func mayHave(_ part: RestorePart) -> Bool {
        switch part {
        case .file(let path):
            compose != nil || files.flatMap { Directory(path: $0.path.path).relativePath(of: path) } != nil
        case .service: compose != nil
        case .table: restore != nil
        }
    }
}
