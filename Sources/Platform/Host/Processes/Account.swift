import CLinux
import Glibc
import Ports

/// A user of this host, from the system's user database.
package struct Account: Sendable {
    package let id: uid_t
    private let group: gid_t
    package let name: String
    private let home: String
    private let shell: String

    /// `nil` if there is no such user.
    package init?(name: String) { self.init { getpwnam_r(name, $0, $1, $2, $3) } }

    /// `nil` if the user database does not know the id.
    package init?(id: uid_t) { self.init { getpwuid_r(id, $0, $1, $2, $3) } }

    private typealias Search = (
        UnsafeMutablePointer<passwd>, UnsafeMutablePointer<CChar>, Int,
        UnsafeMutablePointer<UnsafeMutablePointer<passwd>?>
    ) -> Int32

    private init?(_ search: Search) {
        var entry = passwd()
        var found: UnsafeMutablePointer<passwd>?
        var texts = [CChar](repeating: 0, count: 16_384)
        let account: Account? = texts.withUnsafeMutableBufferPointer { buffer in
            guard let start = buffer.baseAddress, search(&entry, start, buffer.count, &found) == 0, found != nil else {
                return nil
            }
            return Account(entry)
        }
        guard let account else { return nil }
        self = account
    }

    private init(_ entry: passwd) {
        (id, group) = (entry.pw_uid, entry.pw_gid)
        name = String(validatingCString: entry.pw_name) ?? ""
        home = String(validatingCString: entry.pw_dir) ?? "/"
        let shell = String(validatingCString: entry.pw_shell) ?? ""
        self.shell = shell.isEmpty ? "/bin/sh" : shell
    }

    /// Does blocking work on files with this user's permissions instead of the agent's: the owner of a directory can
    /// put a link into it that leads elsewhere.
    package func run<Value: Sendable>(_ work: @escaping @Sendable () -> Value) async -> Value {
        await DedicatedThread.run {
            // They apply to this thread only (setfsuid(2)), which ends with the work.
            _ = setfsgid(group)
            _ = setfsuid(id)
            return work()
        }
    }

    /// As after a login (login(1)).
    package var environment: [String: String] { ["USER": name, "LOGNAME": name, "HOME": home, "SHELL": shell] }

    /// The command prefix that runs a program with this user's permissions instead of the agent's.
    package var setpriv: [String] {
        ["setpriv", "--reuid=\(id)", "--regid=\(group)", "--init-groups", "--inh-caps=-all", "--"]
    }
}
