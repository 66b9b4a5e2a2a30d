import Client
import Cryptography
import Domain

/// Everything that one host needs, as a shell script. It is text only, so it can be copied, piped into a shell there, or given to
/// cloud-init.
struct HostBundle {
    /// One program with its files. A container runs only its own part.
    struct Part {
        enum Program: String {
            case controller
            case agent
        }

        let program: Program
        /// Shell functions that the commands need besides those of every bundle.
        var functions = ""
        /// Commands that run before any file is written.
        var preparations: [String] = []
        var commands: [String]
    }

    let host: HostAddress
    let cluster: String
    /// The commands that write the files of all parts.
    let common: [String]
    /// When its certificates expire.
    let end: Timestamp
    /// In the order of their start.
    var parts: [Part] = []

    /// The command that writes a file into /etc/holdfast. Keys, connection strings and URLs are for their owner only.
    static func put(_ name: String, _ text: String, owner: String = "root") -> String {
        "put \(name) \(owner) <<'end of \(name)'\n\(text.hasSuffix("\n") ? text : text + "\n")end of \(name)"
    }

    var text: String {
        func block(_ part: Part, _ commands: [String]) -> String {
            "    if wants \(part.program); then\n\(commands.map { "        \($0)\n" }.joined())    fi\n"
        }
        let preparations = parts.map { block($0, ["need holdfast-\($0.program)"] + $0.preparations) }
        let files = ([Self.put("host", host.description)] + common).map { "    \($0)\n" }
        let place = host.address == nil ? "" : "    own \(host)\n"
        return """
            #!/bin/sh
            # Sets up Holdfast on \(host), in the cluster \(cluster). It has secret keys: do not leave a copy on the host.
            #
            #   ssh root@\(host) sh < \(host)
            #
            # With the argument agent or controller it sets up only that program. DESTDIR=/mnt sets up the system below /mnt.
            \(Self.functions)\(parts.map(\.functions).joined())
            # The shell has read the whole text before it does anything.
            main() {
                [ -n "$root" ] || [ "$(id -u)" = 0 ] || fail "run this as root"
                unexpired \(end.milliseconds / 1000)
                same_host \(host)
            \(place)\(preparations.joined())    [ -n "$wanted" ] || { echo "this bundle has no $part"; return; }
                mkdir -p "$folder"
            \(files.joined())\(parts.map { block($0, $0.commands) }.joined())    if [ -n "$changed" ]; then echo "\(host) is set up"; else echo "\(host) is set up; nothing changed"; fi
            }
            main </dev/null

            """
    }

    /// The shell functions of every bundle.
    static let functions: String = basicFunctions + certificateFunctions

    private static let basicFunctions: String = #"""
        set -eu
        umask 022
        root=${DESTDIR-}
        folder=$root/etc/holdfast
        part=${1-}
        changed='' wanted='' has_server=''
        # A script of sed, for what only this host knows.
        filling=

        fail() {
            echo "$*" >&2
            exit 1
        }

        case $part in
            '' | agent | controller | prepare-postgres) ;;
            *) fail "there is no part $part: write agent, controller, prepare-postgres, or nothing" ;;
        esac

        wants() {
            case $part:$1 in
                :* | "$1:$1" | "prepare-postgres:${has_server:+agent}") wanted=yes ;;
                *) return 1 ;;
            esac
        }

        unexpired() {
            [ "$(date +%s)" -lt "$1" ] || fail "the certificates of this bundle have expired: renew it with holdfast add-host --renew"
        }

        # With the files of another region's host, this one would get that region's lease.
        same_host() {
            if ! [ -e "$folder/host" ] || [ "$(cat "$folder/host")" = "$1" ]; then return; fi
            fail "this host is set up as $(cat "$folder/host"), not $1: run its own bundle. If it has really become $1, remove $folder/host"
        }

        # need PROGRAM: its package has the same name, and also makes its units and its user.
        need() {
            [ -x "$root/usr/bin/$1" ] || fail "$1 is not installed: install the package $1, then run this again"
        }

        has_systemd() { [ -d "$root/run/systemd/system" ]; }

        # Before $file.new replaces $file: one that was there and differs is kept next to it.
        keep_old() {
            if ! [ -e "$file" ]; then
                changed=yes
            elif [ "$(cat "$file")" != "$(cat "$file.new")" ]; then
                changed=yes
                kept=$file.$(date -u +%Y%m%dT%H%M%SZ)
                cp -p "$file" "$kept"
                echo "$file was different: the old one is now $kept"
            fi
        }

        # put FILE OWNER: writes standard input to the file.
        put() {
            file=$folder/$1
            (umask 077 && sed "$filling" >"$file.new")
            if keeps_newer "$1"; then return; fi
            keep_old
            if [ "$2" != root ] && [ "$(id -u)" = 0 ]; then
                owner=$(sed -n "s/^$2:[^:]*:\([0-9]*\):.*/\1/p" "$root/etc/passwd")
                [ -n "$owner" ] || fail "there is no user $2: the package makes it; install it again"
                chown "$owner" "$file.new"
            fi
            case $1 in
                *.key | *.dsn | *.url) ;;
                *) chmod 644 "$file.new" ;;
            esac
            mv -f "$file.new" "$file"
        }

        # own ADDRESS: warns if this host does not have it, because two hosts with one certificate throw each other out.
        own() {
            if [ -n "$root" ] || ! command -v ip >/dev/null || ip -o address | grep -qF " $1/"; then return; fi
            echo "this host does not have the address $1. Behind address translation this is normal; otherwise run this host's own bundle now" >&2
        }

        # start UNIT [MORE]...: all of them at every boot, and the first one now. One that runs is restarted for other files.
        start() {
            if ! has_systemd; then
                echo "systemd does not run here: start $1 yourself"
                return
            fi
            systemctl enable --quiet "$@"
            order=start
            [ -z "$changed" ] || order=restart
            # The first of three controllers is ready only when the second one runs.
            if [ "$1" = holdfast-controller ] && [ -e "$folder/etcd.env" ] && ! systemctl is-active --quiet "$1"; then
                set -- "$1" --no-block
            else
                set -- "$1"
            fi
            systemctl "$order" "$@" || fail "$1 does not start: journalctl -u $1 says why"
            # With a mistake in its file, a program starts on the last good copy.
            good=$root/var/lib/holdfast/${1#holdfast-}/last-good.yaml file=$folder/${1#holdfast-}.yaml
            if [ $# = 1 ] && [ -e "$good" ] && [ "$(sed 1d "$good")" != "$(cat "$file")" ]; then
                fail "$1 has not accepted $file, and runs on its last good configuration: $1 --check says why"
            fi
        }

        """#
}

/// An existing bundle, possibly from an older version. It may have been edited, so only the named parts are changed.
struct StoredBundle {
    let path: String
    var text: String

    var host: String { String(path.split(separator: "/").last ?? "") }

    init(_ path: String) throws(CommandFailure) {
        self.path = path
        text = try TextFile.read(path)
    }

    /// The contents of a file that it writes.
    func file(_ name: String) -> String? { place(of: name, after: text.startIndex).map { String(text[$0]) } }

    /// Does nothing if the bundle has no such file.
    mutating func replace(_ name: String, with contents: String) {
        var start = text.startIndex
        while let place = place(of: name, after: start) {
            let offset = text.utf8.distance(from: text.startIndex, to: place.lowerBound)
            text.replaceSubrange(place, with: contents)
            start = text.utf8.index(text.startIndex, offsetBy: offset)
        }
    }

    /// Does nothing if the bundle has no such command. Otherwise it also adds the shell function that the new command
    /// calls.
    mutating func replace(command old: String, with new: String, defining function: String) {
        guard text.contains(old) else { return }
        text.replace(old, with: new)
        text.replace("\nset -eu\n", with: "\nset -eu\n\(function)\n", maxReplacements: 1)
    }

    mutating func expire(at end: Timestamp) {
        text.replace(/\n    unexpired \d+\n/, with: "\n    unexpired \(end.milliseconds / 1000)\n")
    }

    /// From now on the host's controller is set up by that script, which runs after this one.
    mutating func replaceController(by bundle: HostBundle) {
        let separatorComment = "\n# The controller of this host, from holdfast add-controllers:\n"
        if let earlier = text.firstRange(of: separatorComment) { text.removeSubrange(earlier.lowerBound...) }
        text.replace(/(?s) *put (controller\.\w+) \w+ <<'end of \1'\n.*?\nend of \1\n/, with: "")
        text.replace("  start holdfast-controller\n", with: "  : # See below.\n")
        text.replace(StandaloneHistory.requirement, with: ": # The journal is in etcd.")
        text += separatorComment + bundle.text
    }

    func save() throws(CommandFailure) { try TextFile.replace(path, with: text, .ownerOnly) }

    private func place(of name: String, after index: String.Index) -> Range<String.Index>? {
        guard let start = text[index...].firstRange(of: " <<'end of \(name)'\n")?.upperBound,
            let end = text[start...].firstRange(of: "\nend of \(name)\n")?.lowerBound
        else { return nil }
        return start..<text.index(after: end)
    }
}
