import Domain
import FileDriver
import Ports
import TestSupport
import Testing

struct ChangeLayersTests {
    private let scratch: Scratch
    private let live: Directory

    init() throws {
        scratch = try Scratch()
        live = Directory(resolving: scratch.file("live"))
    }

    @discardableResult
    private func run(_ script: String) throws -> String {
        let program = try Program("bash", "-c", #"mkdir -p "$0"; cd "$0"; "# + script, live.path)
        try #require(program.status == 0, "\(program.output)")
        return program.output
    }

    /// Bash's generator is seeded. Most operations fail, because their paths are random.
    private func churn(seed: Int) throws {
        try run(
            #"""
            RANDOM=\#(seed); names=(a b $'c\xff d' -e)
            pick() { path=./${names[RANDOM % 4]}; while ((RANDOM % 2)); do path+=/${names[RANDOM % 4]}; done; }
            for _ in {1..60}; do
                pick; other=$path; pick
                case $((RANDOM % 9)) in
                    0 | 1) mkdir -p "$path" ;; 2 | 3) [ -L "$path" ] || echo $RANDOM >>"$path" ;; 4) rm -rf "$path" ;; 5 | 6) mv -T "$path" "$other" ;;
                    7) chmod 7$((RANDOM % 8))0 "$path" ;; 8) ln -sT nowhere "$path" ;;
                esac
            done 2>/dev/null; true
            """#
        )
    }

    private func listing(of top: String) throws -> String {
        try run(#"cd "\#(top)"; { find . -printf '%p %y %m %l\n'; grep -ra .; } | sort | od -An -c"#)
    }

    private func restore(_ layers: String = "layers") async throws -> String {
        try await ChangeLayers.apply(Directory(path: scratch.file(layers)), to: Directory(path: scratch.file("copy")))
        return scratch.file("copy") + live.path
    }

    private func makeLayers(omitting paths: [String] = []) -> ChangeLayers {
        ChangeLayers(
            of: live,
            omitting: paths.map(live.appending),
            and: ".staged",
            into: Directory(path: scratch.file("layers"))
        )
    }

    private var upload: String { #"mkdir -p ../copy"$0"; cp -aT . ../copy"$0""# }

    @Test(arguments: 1...8)
    func copyOfAChangingTreeBecomesTheTreeAtTheCut(seed: Int) async throws {
        let layers: ChangeLayers = makeLayers()
        try churn(seed: seed)
        try await layers.begin()
        try churn(seed: seed + 100)
        try run(upload)
        try churn(seed: seed + 200)
        try await layers.finish()
        let expected: String = try listing(of: live.path)
        try churn(seed: seed + 300)
        #expect(try await listing(of: restore()) == expected)
    }

    @Test func onlyWhatHasChangedIsCopiedWhileWritersWait() async throws {
        let layers: ChangeLayers = makeLayers(omitting: ["cache"])
        // A file counts as active for up to two seconds.
        let rest: String = #"until [ $(date +%s) -gt $(($(stat -c %Z .) + 2)) ]; do sleep 0.1; done"#
        try run("mkdir cache old .staged; echo 1 | tee cache/x old/file same gone; \(rest)")
        try await layers.begin()
        try run("\(upload); head -c 33M /dev/zero >large; touch journal; rm gone; \(rest)")
        try await layers.catchUp()
        try run("mv old new; rm journal; echo 2 | tee cache/x .staged/x")
        try await layers.finish()
        let last: String = try run(#"tar -tf ../layers/2.tar | sed 's,.*/live/,,' | sort | xargs"#)
        #expect(last == "new/ new/file\n")
        let copy: String = try await restore()
        #expect(
            try run("cd \(copy); find . -type f | sort | xargs; cat cache/x")
                == "./cache/x ./large ./new/file ./same\n1\n"
        )
    }

    @Test func fileThatIsAddedBeforeTheLastLayerStays() async throws {
        let layers: ChangeLayers = makeLayers(omitting: ["dump.rdb"])
        try run(upload)
        try await layers.begin()
        try run("echo keys >dump.rdb")
        try await layers.add(live.appending("dump.rdb"))
        try await layers.finish()
        let copy: String = try await restore()
        #expect(try run("cat \(copy)/dump.rdb") == "keys\n")
    }

    @Test func laterFilesAreAddedButNoneIsReplaced() async throws {
        try run(
            """
            mkdir -p later/{new,db} tree; echo old >tree/kept; chmod 750 later/new; touch -d @100 later/beside
            echo new | tee later/{kept,new/file,new/app.db-wal,db/page}; touch -d @100 later/{new/*,db/page}; touch -d @300 later/{kept,new/after}
            """
        )
        let left: Int = try await LaterFiles.add(
            from: live.appending("later"),
            to: live.appending("tree"),
            writtenBy: Timestamp(milliseconds: 200_000),
            omitting: [live.appending("later/db")]
        )
        #expect(left == 1)
        #expect(
            try run("cd tree; find . -type f | sort | xargs; cat kept; stat -c %a new")
                == "./kept ./new/file\nold\n750\n"
        )
    }
}
