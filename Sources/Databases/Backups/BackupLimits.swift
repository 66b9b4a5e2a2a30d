import Domain

/// What a check of backups demands.
package struct BackupLimits: Hashable, Sendable {
    /// How much a restore may lose.
    var age: Duration?
    /// How far back a restore must be possible.
    var depth: Duration?
    /// The least size of the newest backup, in percent of its predecessors' size.
    var size: Int

    package init(age: Duration? = nil, depth: Duration? = nil, size: Int = 50) {
        self.age = age
        self.depth = depth
        self.size = size
    }

    package init(_ parameters: Parameters) {
        func duration(_ name: String) -> Duration? { parameters[name]?.scalarText.flatMap { Duration(text: $0) } }
        let size = parameters["size_below"]?.scalarText.flatMap { Int($0) }
        self.init(age: duration("age_above"), depth: duration("keep"), size: size ?? BackupLimits().size)
    }
}

extension BackupSight {
    /// Everything that is wrong with them.
    func complaints(by limits: BackupLimits, at now: Timestamp) -> [String] {
        guard let newest = whole.last else {
            let begun = unfinished.last.map { "; \($0) is incomplete" } ?? ""
            return ["there is no backup\(begun)"]
        }
        return [complaint(about: newest, limits.size), lossComplaint(limits, at: now), depthComplaint(limits, at: now)]
            .compactMap { $0 }
    }

    private func complaint(about newest: Backup, _ share: Int) -> String? {
        guard newest.bytes > 0 else { return "the newest backup, \(newest.name), is empty" }
        guard let usual = usualBytes, newest.bytes * 100 < usual * Int64(share) else { return nil }
        return "the newest backup, \(newest.name), has \(newest.bytes.asSize), those before it \(usual.asSize)"
    }

    private func lossComplaint(_ limits: BackupLimits, at now: Timestamp) -> String? {
        guard let limit = limits.age, let loss = loss(at: now) else { return nil }
        guard loss <= limit else { return "a restore would lose \(loss.rough), the limit is \(limit.text)\(hint)" }
        guard let usual = usualLoss, usual > limit else { return nil }
        return "just before the next backup is complete a restore would lose \(usual.rough), the limit is \(limit.text)"
    }

    private var hint: String {
        guard let log else { return "" }
        if let gap = log.gap { return "; the archived log lacks \(gap)" }
        return log.reaches == nil ? "; no archived log follows the newest backup" : ""
    }

    private func depthComplaint(_ limits: BackupLimits, at now: Timestamp) -> String? {
        guard let limit = limits.depth else { return nil }
        let gap = log?.gap.map { ": the archived log lacks \($0)" } ?? ""
        guard let depth = depth(at: now) else { return "no restore to an earlier time is possible\(gap)" }
        return depth < limit ? "restores reach back only \(depth.rough), not \(limit.text)\(gap)" : nil
    }

    func summary(at now: Timestamp) -> String {
        guard let newest = whole.last, let loss = loss(at: now) else { return "no backup" }
        let depth = depth(at: now).map { ", restores reach back \($0.rough)" } ?? ""
        let size = newest.bytes.asSize
        return "\(whole.count) backups, the newest with \(size); a restore would lose \(loss.rough)\(depth)"
    }

    func figures(at now: Timestamp) -> [String: Double] {
        var figures = ["backups": Double(whole.count), "unfinished_backups": Double(unfinished.count)]
        figures["newest_bytes"] = whole.last.map { Double($0.bytes) }
        figures["newest_age_seconds"] = whole.last.map { (now - $0.begin).inSeconds }
        figures["depth_seconds"] = depth(at: now)?.inSeconds
        figures[ReplicationFigure.restorable.rawValue] = loss(at: now)?.inSeconds
        return figures
    }
}

extension Duration {
    fileprivate var inSeconds: Double { Double(wholeMilliseconds) / 1000 }

    /// Rounded for people: a duration of days needs no seconds.
    var rough: String {
        let seconds = wholeMilliseconds / 1000
        let unit: Int64 = seconds >= 2 * 86_400 ? 3600 : seconds >= 2 * 3600 ? 60 : 1
        return Duration.seconds(seconds / unit * unit).text
    }
}

extension Int64 {
    /// For people, in the unit with the fewest digits.
    var asSize: String {
        let units = ["bytes", "kB", "MB", "GB", "TB"]
        var (size, unit) = (self, 0)
        while size >= 10_000, unit < units.count - 1 { (size, unit) = (size / 1000, unit + 1) }
        return "\(size) \(units[unit])"
    }
}
