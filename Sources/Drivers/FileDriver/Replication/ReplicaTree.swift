import CDriverScripts
import Domain
import Driver
import FoundationEssentials
import Glibc
import Host
import Ports

/// The files of a replicated directory. Everything runs as the directory's owner, who could otherwise redirect root
/// with a symbolic link.
///
/// `.holdfast` in it is never copied. It has the marker `lineage-N`, which vanishes with an unmounted or replaced
/// disk; the time of each ``Milestone``; and what passes have displaced, in `replaced` and `diverged`.
struct ReplicaTree: Sendable {
    /// A moment at which another host had all of these files.
    enum Milestone: String {
        case servedFinalPass = "final-pass"
        case receivedFinalPass = "promoted"
    }

    let path: String
    /// A name, or a number if the user has none.
    let owner: String
    /// The mount points below it.
    let mounts: Set<String>
    private let asOwner: [String]

    /// It blocks for as long as the disk does.
    init(_ path: String) throws(PortError) {
        var status: stat = stat()
        guard stat(path + "/.", &status) == 0 else {
            throw PortError(.rejected, "\(path): \(errorText(errno)); mount or create the directory")
        }
        let account: Account? = Account(id: status.st_uid)
        let byNumber: [String] = [
            "setpriv", "--reuid=\(status.st_uid)", "--regid=\(status.st_gid)", "--clear-groups", "--",
        ]
        self.path = path
        owner = account?.name ?? "\(status.st_uid)"
        asOwner = status.st_uid == geteuid() ? [] : account?.setpriv ?? byNumber
        mounts = Directory(resolving: path).mountsBelow
    }

    // MARK: Its state

    /// It blocks for as long as the disk does.
    func isMarked(_ lineage: UInt64) -> Bool { access("\(path)/\(Self.marker(lineage))", F_OK) == 0 }

    /// A backup from before the directory was replicated lacks its marker, and replication would halt after its restore.
    static func copyMarkers(from production: Directory, to copy: Directory) async throws(PortError) {
        let script: String = #"""
            if [ ! -d "$2" ] || [ -L "$2/.holdfast" ]; then exit 0; fi
            for marker in "$1"/.holdfast/lineage-*; do
                [ -d "$marker" ] || continue
                mkdir -p -m 700 "$2/.holdfast" "$2/.holdfast/${marker##*/}"
                chown -h --reference="$marker" "$2/.holdfast" "$2/.holdfast/${marker##*/}"
            done
            """#
        try await BackupTool.run("sh", "-ec", script, "sh", production.path, copy.path)
    }

    func mark(_ lineage: UInt64) async throws(PortError) {
        try await run(#"umask 077; mkdir -p "$1"; sync . .holdfast"#, [Self.marker(lineage)])
    }

    /// Where diverged files await an operator; `nil` if there are none. It blocks for as long as the disk does.
    var divergedFiles: String? {
        let kept = Directory(path: "\(path)/\(Self.diverged)")
        return kept.hasContent ? kept.path : nil
    }

    /// What cannot be listed may have files.
    func hasFiles(excluding patterns: [String]) async throws(PortError) -> Bool {
        let script: String =
            #"{ rsync -r --list-only "$@" . || echo unknown; } 2>/dev/null | grep -a -m 1 -v ^d || true"#
        return try await run(script, Self.filters(patterns))
    }

    func record(_ milestone: Milestone) async throws(PortError) {
        try await run("touch .holdfast/\(milestone.rawValue)")
    }

    func isUnchanged(since milestone: Milestone) async -> Bool {
        (try? await run("\(Self.find) -cnewer .holdfast/\(milestone.rawValue) -print -quit")) == false
    }

    /// What a pass from here would not copy.
    func omissions(excluding patterns: [String], allowingLinksTo others: [String]) async throws(PortError) -> Omissions
    {
        let start: SourceScan = await DedicatedThread.run { SourceScan(of: path, allowingLinksTo: others) }
        let script: String = "\(Self.forEachEntry(SourceScan.expression)) | base64 -w 4000"
        let scan: SourceScan = try await tool(script, Self.filters(patterns)).reduce(into: start) { $0.read($1) }
        guard let omissions = scan.omissions else {
            let remedy: String = "check its disk, and that rsync, GNU findutils and coreutils are installed"
            throw PortError(.unavailable, "\(path) cannot be listed as user \(owner); \(remedy)")
        }
        return omissions
    }

    /// Replaces the files of a foreign user and group, such as root's, with equal ones of the owner. The source's have
    /// another group, and every pass would fail to set that. A pass names those that remain.
    func adoptForeignFiles(excluding patterns: [String]) async throws(PortError) {
        guard !asOwner.isEmpty else { return }
        let replace: String = #"cp -PpTf "$0" "$0.~tmp~" && sync -f "${0%/*}" && mv -Tf "$0.~tmp~" "$0""#
        let expression: String =
            #"-type f,l ! -uid $(id -u) $(printf "! -gid %s " $(id -G)) -exec sh -c "$replace" {} \;"#
        try await run("export replace='\(replace)'; \(Self.forEachEntry(expression))", Self.filters(patterns))
    }

    // MARK: rsync

    /// Sends it to the rsync at the other end of the socket, which chooses neither the path nor the options.
    func send(_ lineage: UInt64, isFinal: Bool, over socket: Int32) async throws(PortError) {
        if isFinal { try await record(.servedFinalPass) }
        // What the receiver's options would ask of a remote shell. The letters after `e.` are protocol features.
        let options: [String] = [
            "--server", "--sender", "--stderr=client", "-logtpre.LsfxCIvu", Self.timeout, ".", "./",
        ]
        try await rsync(#"exec rsync "$@" <&3 >&3"#, options, lineage, socket)
    }

    /// Makes it equal to the source. Changes take effect together at the end, so a source that dies meanwhile leaves
    /// the files of the previous pass. What is skipped stays as it is here.
    ///
    /// - Returns: the number of regular files, which the next pass takes as `previousCount`.
    func receive(
        _ lineage: UInt64,
        excluding patterns: [String],
        skipping skipped: [Omissions.Entry],
        mayHaveDiverged: Bool,
        previousCount: Int,
        isFinal: Bool,
        over socket: Int32
    ) async throws(PortError) -> Int {
        let now: Timestamp = SystemTime().wall
        let days: [String] = [now, now + .seconds(-86_400)].map { String($0.description.prefix(10)) }
        let lasting: String = "\(Self.diverged)/\(days[0])-\(now.milliseconds)"
        let kept: String = mayHaveDiverged ? lasting : "\(Self.replaced)/\(days[0])"
        let options: [String] = [
            "-logtpr", "--sparse", "--fsync", "--no-inc-recursive", "--delay-updates", "--delete-after", "--backup",
            "--backup-dir=\(kept)", "--info=nonreg0,stats2", "--no-human-readable", Self.timeout,
            // Nanoseconds count: a file may be rewritten with the same size within a second.
            "--modify-window=-1",
            "--blocking-io", "--rsh=sh -c 'exec 4<&0; cat <&4 >&3 & exec cat <&3'",
        ]
        // 24: files vanished during the pass, as they do while an application runs.
        let tolerance: String = isFinal ? "" : " || { s=$?; [ $s = 24 ] || exit $s; }"
        let count: Int = try await rsync(
            #"skipped=$1; shift; printf %b "$skipped" | rsync --from0 --exclude-from=- "$@""# + tolerance,
            [skipped.map(\.pattern).joined()] + options + Self.filters(patterns) + ["source:./", "./"],
            lineage,
            socket
        )
        // Losing most files at once is more likely an accident than a clean-up, so they do not expire.
        if count * 4 < previousCount {
            try await run(#"[ ! -d "$1" ] || { mkdir -p "$2"; mv "$1" "$2"; }"#, [Self.replaced, lasting])
        }
        try await run(String(cString: script_clean_replica), [Self.diverged, Self.replaced] + days)
        return count
    }

    /// The marker is tested from within the directory, which cannot be unmounted from then on.
    ///
    /// - Returns: the number of regular files in its statistics, which rsync does not translate.
    @discardableResult
    private func rsync(_ script: String, _ options: [String], _ lineage: UInt64, _ socket: Int32)
        async throws(PortError) -> Int
    {
        let tool: BackupTool = tool("ls -d \(Self.marker(lineage)) >/dev/null; \(script)", options, socket: socket)
        return try await tool.reduce(into: 0) { count, line in
            if line.hasPrefix("Number of files:") {
                count = line.firstMatch(of: /reg: (\d{1,12})/).flatMap { Int($0.1) } ?? 0
            }
            return ["Number of", "Total", "Literal", "Matched", "File list", "sent ", "total "].contains {
                line.hasPrefix($0)
            }
        }
    }

    /// - Returns: whether the script printed anything.
    @discardableResult
    private func run(_ script: String, _ arguments: [String] = []) async throws(PortError) -> Bool {
        try await !tool(script, arguments).output(atMost: 1).isEmpty
    }

    private func tool(_ script: String, _ arguments: [String], socket: Int32? = nil) -> BackupTool {
        // The agent's priority for processor time and memory is for leases only.
        let ordinary: [String] = ["nice", "-n", "5", "choom", "-n", "500", "--"]
        var command = Command(
            ordinary + asOwner + ["sh", "-ec", #"cd "$1"; shift; "# + script, "sh", path] + arguments
        )
        command.socket = socket
        return BackupTool(command, named: "\(path), as user \(owner)")
    }

    /// A script that applies an expression of find(1) to each entry, and then to `./.holdfast` if none was missed. rsync
    /// lists them, so that the script's arguments filter as they do in a pass. It writes unusual bytes as `\#ooo`.
    private static func forEachEntry(_ expression: String) -> String {
        ##"""
        export LC_ALL=C
        {
            { rsync -r --list-only "$@" . || case $? in 23 | 24) ;; *) exit ;; esac; echo '- 0 0 0 .holdfast'; } |
                sed -E 's|^[^ ]+ +[^ ]+ [^ ]+ [^ ]+ |./|; s|\\|\\\\|g; s|\\\\#([0-7]{3})|\\0\1|g' |
                xargs -r -d '\n' printf '%b\0' |
                xargs -r -0 sh -c 'find "$@" -maxdepth 0 \##(expression); [ $? -le 1 ] || exit 255' sh
        } 2>/dev/null
        """##
    }

    private static func filters(_ patterns: [String]) -> [String] {
        (["/.holdfast", "lost+found/"] + patterns).map { "--filter=- \($0)" }
    }

    private static func marker(_ lineage: UInt64) -> String { ".holdfast/lineage-\(lineage)" }
    private static let diverged: String = ".holdfast/diverged"
    private static let replaced: String = ".holdfast/replaced"
    private static let timeout: String = "--timeout=60"
    private static let find: String =
        #"find . \( -path ./.holdfast -o -name .~tmp~ -o -type d ! -readable \) -prune -o ! -type d"#
}
