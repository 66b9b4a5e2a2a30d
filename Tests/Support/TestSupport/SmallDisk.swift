import Testing

/// A small disk at a directory, until it is removed.
package struct SmallDisk {
    private let path: String

    package init(at path: String, size: String) throws {
        self.path = path
        let mount = try Program("mount", "-t", "tmpfs", "-o", "size=\(size),mode=777", "holdfast-test", path)
        try #require(mount.status == 0, "\(mount.output)")
    }

    /// Fills it completely.
    package func fill() throws { _ = try Program("sh", "-c", "cat /dev/zero > $0/filler", path) }

    package func remove() { _ = try? Program("umount", "--lazy", path) }
}
