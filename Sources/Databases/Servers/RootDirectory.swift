import Glibc
import Host
import Ports

/// A directory that only root may change, such as `/srv`, with an entry that belongs to a server's owner. The owner can
/// neither move that entry nor create anything beside it. Root can, and finds the right entry there, since no other
/// user can exchange it.
final class RootDirectory {
    private let path: String
    private let descriptor: Int32

    /// `nil` where others may change the directory too, or this process does not run as root.
    ///
    /// - Parameter place: the path of an entry, without symbolic links.
    init?(above place: String) {
        path = String(place[...(place.lastIndex(of: "/") ?? place.startIndex)])
        descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        var facts = stat()
        guard geteuid() == 0, descriptor >= 0, fstat(descriptor, &facts) == 0, facts.st_uid == 0,
            facts.st_mode & (S_IWGRP | S_IWOTH) == 0
        else { return nil }
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    /// Creates a directory of that user in it, completely or not at all.
    func make(_ place: String, for owner: Account) throws(PortError) {
        let (name, new) = (name(of: place), name(of: place) + ".new")
        guard mkdirat(descriptor, new, 0o700) == 0 || errno == EEXIST,
            fchownat(descriptor, new, owner.id, gid_t.max, AT_SYMLINK_NOFOLLOW) == 0,
            renameat(descriptor, new, descriptor, name) == 0
        else { throw PortError(.rejected, "\(place) cannot be created: \(errorText(errno))") }
    }

    /// Moves an entry of it, or of a directory in it, atomically.
    func move(_ place: String, to other: String) throws(PortError) {
        guard renameat(descriptor, name(of: place), descriptor, name(of: other)) == 0 else {
            throw PortError(.rejected, "\(place) cannot be moved to \(other): \(errorText(errno))")
        }
    }

    /// Removes a directory in it if that is empty.
    func removeEmpty(_ place: String) { unlinkat(descriptor, name(of: place), AT_REMOVEDIR) }

    private func name(of place: String) -> String { String(place.dropFirst(path.count)) }
}
