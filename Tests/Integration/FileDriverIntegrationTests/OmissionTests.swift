import Domain
import FileDriver
import Foundation
import Ports
import TestSupport
import Testing

/// Links and unreadable files (safety contract, 3.10).
@Suite(.serialized) struct OmissionTests {
    @Test func linkToAnUnreplicatedDirectoryFailsTheCheck() async throws {
        try await ReplicatingHost.pair { east, west in
            try east.shell("mkdir d queue")
            try east.rootShell(#"mkdir ../disk ../blog "$PWD-2"; mkdir -m 700 ../private; ln -s ../../disk queue/hop"#)
            for target in ["../../disk", "$PWD-2", "../queue/hop", "../..", "../../blog", "../../private/x"] {
                try east.shell(#"ln -sfn "\#(target)" d/link"#)
                try await west.pull()
                let seen = await west.replica.observe()
                #expect(seen.outcome == .failed && seen.figure(.lag) == nil && seen.figure(.passFailed) == 1)
                #expect(seen.summary.contains("d/link (a symbolic link to /"), "\(target)")
            }
        }
    }

    @Test func linksThatHideNoDataAreCopiedSilently() async throws {
        try await ReplicatingHost.pair { east, west in
            try east.rootShell("mkdir -m 700 ../media lost+found; mkdir queue; ln -s /etc queue/l; mkdir -m 0 queue/d")
            try east.shell(
                """
                ln -s a k1; ln -s "$PWD/a" k2; ln -s . k3; ln -s k4 k4; ln -s k5/k5 k5; ln -s /nowhere k6
                ln -s /dev/null k7; ln -s ../media k8; ln -s ../media/x k9; ln -s /usr/bin k0
                """
            )
            try await west.pull()
            #expect(await west.replica.observe().summary.hasPrefix("at most"))
            #expect(try west.shell("readlink k?") == east.shell("readlink k?"))
        }
    }

    @Test func standbyKeepsADirectoryThatMovesBehindALink() async throws {
        try await ReplicatingHost.pair { east, west in
            try east.shell("mkdir d; echo two >d/b")
            try await west.pull()
            try east.rootShell("mv d ../disk; ln -s ../disk d; echo new >a")
            try await west.pull()
            #expect(try west.files() == "a:new d/b:two")
            try east.rootShell("mv ../disk ../media; ln -sfn ../media d")
            try await west.pull()
            #expect(try west.shell("readlink d") == "../media")
            #expect(await west.replica.observe().summary.hasPrefix("at most"))
        }
    }

    @Test(arguments: [
        ("install -m 600 a b", "b (unreadable)", true),
        ("ln -s /etc/passwd b", "b (a symbolic link to /etc/passwd)", true),
        ("mkdir -m 744 b; touch b/1", "b/ (unreadable)", false),
        ("umask 077; touch $(seq 11)", "and 1 more", false),
        ("umask 077; touch $(seq 300); mkdir z", "z/ (unreadable)", false),
    ])
    func onlyAFewNamedFilesLeaveTheLagAlone(change: String, name: String, isCurrent: Bool) async throws {
        try await ReplicatingHost.pair { east, west in
            let changed = ContinuousClock.now
            try east.rootShell("echo new >a; \(change)")
            try? await west.pull()
            east.become(.standby, in: 2)
            #expect(await west.refusal() != "")
            let least = ContinuousClock.now - changed
            let seen = await west.replica.observe()
            let lag = try Duration.seconds(#require(seen.figure(.lag)))
            #expect(isCurrent ? lag <= ContinuousClock.now - changed : lag >= least)
            #expect(seen.warningText?.contains(name) == true && seen.figure(.passFailed) == 1)
            #expect(try west.files() == "a:new")
        }
    }

    @Test func unreadableNamesHoldBackNoOtherChange() async throws {
        try await ReplicatingHost.pair { east, west in
            try east.shell("touch gone")
            try await west.pull()
            try east.shell(
                ##"""
                rm gone; touch "$(printf 'n\nl\376')" b 'x\y'; echo new >a; chmod 0 a; umask 777
                touch "$(printf 'n\nl\377')" '*' '[b]' 'x\?' '\#012\c' ' - é ' "'\"%s"
                """##
            )
            try await west.pull()
            let listing = #"find . -maxdepth 1 -type f -readable ! -name a | LC_ALL=C sort | od -c"#
            #expect(try west.shell(listing) == east.shell(listing))
            #expect(try west.files() == "a:one")
            #expect(await west.replica.observe().warningText?.contains("n?l? (unreadable)") == true)
            try east.shell("chmod 600 ./*")
            try await west.pull()
            #expect(await west.replica.observe().figure(.passFailed) == nil)
        }
    }

    @Test(arguments: ["install -m 600 a b", "ln -s /etc b"])
    func finalPassThatWouldOmitAnythingPromotesNothing(change: String) async throws {
        try await ReplicatingHost.pair { east, west in
            try east.rootShell(change)
            east.become(.standby, in: 2)
            let error = await #expect(throws: PortError.self) { try await west.activate(in: 2, afterPassFrom: "east") }
            #expect(error?.code == .rejected)
            #expect(try await !west.replica.isPromoted(in: 2))
        }
    }

    @Test func oldPrimaryFollowsDespiteFilesOfRoot() async throws {
        try await ReplicatingHost.pair { east, west in
            try east.rootShell("install -m 600 a secret; echo two >b; ln -s b link")
            try await west.pull()
            try await west.activate(in: 2)
            east.become(.standby, in: 2)
            try await east.pull()
            #expect(try east.files() == "a:one b:two")
            #expect(try east.shell("ls .holdfast/diverged/*") == "secret")
        }
    }
}
