/// What a check of backups reports about the set itself. A figure that is missing is unknown.
package enum BackupFigure: String, Sendable {
    /// 1 if the backups outlive the host of their data, and 0 if they are on it.
    case offHost = "off_host"
    /// 1 if their storage has refused to let their host destroy them, and 0 if it could.
    case immutable
    /// 1 if they hold files rather than a database.
    case files = "file_backups"
}
