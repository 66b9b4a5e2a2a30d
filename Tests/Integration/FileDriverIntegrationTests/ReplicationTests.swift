import AgentCommands
import Domain
import FileDriver
import Foundation
import NIOCore
import NIOPosix
import Ports
import TestSupport
import Testing

/// Safety contract, 3.10, with real rsync and TLS.
@Suite(.serialized) struct ReplicationTests {
    @Test func passMirrorsEverythingButWhatIsExcluded() async throws {
        try await ReplicatingHost.pair { east, west in
            try east.shell(
                """
                rm a; mkdir queue sealed; echo mail >queue/1; echo x >'sealed/-b *'; chmod 500 sealed; ln -s /nowhere link
                head -c 5M /dev/urandom >large; echo 1 >ref; touch -d @1000.1 ref
                """
            )
            try west.shell("mkdir queue; echo own >queue/2")
            try await west.pull()
            try east.shell("echo 2 >ref; touch -d @1000.2 ref")
            try await west.pull()
            let listing =
                "ls -A . sealed; cksum large ref sealed/*; stat -c '%N %U %a %y' large link sealed/*; stat -c %a sealed"
            #expect(try west.shell(listing) == east.shell(listing))
            #expect(try west.files(in: "queue") == "2:own")
            #expect(try west.shell("cat .holdfast/replaced/*/a .holdfast/replaced/*/ref") == "one 1")
            try west.shell("mkdir -p .holdfast/replaced/2001-01-01/old")
            try await west.pull()
            #expect(try !west.shell("ls .holdfast/replaced").contains("2001"))
        }
    }

    @Test func idleConnectionsDoNotLockOutAStandby() async throws {
        try await ReplicatingHost.pair { east, west in
            let address = try #require(east.replica.definition.address(in: "east"))
            var idle: [any NIOCore.Channel] = []
            for _ in 0..<300 {
                let client = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                idle.append(try await client.connect(host: address.host, port: Int(address.port)).get())
            }
            try east.shell("echo two >a")
            try await west.pull()
            #expect(try west.files() == "a:two")
            for channel in idle { try? await channel.close() }
        }
    }

    /// East is partitioned with an open fence, and believes that it is active. The roles are those of west: running,
    /// rebooted, and as a pass saw it that waited for the promotion's lock.
    @Test(arguments: [HostRole(.active, in: 2), HostRole(.fenced, in: 2), HostRole(.standby, in: 1)])
    func oldPrimaryNeverOverwritesTheNewOne(role: HostRole) async throws {
        try await ReplicatingHost.pair { east, west in
            try await west.activate(in: 2)
            try west.shell("echo new >a")
            try east.shell("echo stale >a")
            west.become(role.phase, in: role.epoch)
            try? await west.pull()
            try await east.pull()
            #expect(try [east.files(), west.files()] == ["a:stale", "a:new"])
        }
    }

    @Test func standbyRefusesASourceOfAnEarlierEpoch() async throws {
        try await ReplicatingHost.pair { east, west in
            try east.shell("echo stale >a")
            west.become(.fenced, in: 2)
            #expect(await west.refusal().contains("epoch 2 has begun"))
            west.become(.standby, in: 1)
            east.become(.standby, in: 2)
            #expect(await west.refusal().contains("not the active region"))
            #expect(try west.files() == "a:one")
        }
    }

    @Test(arguments: ["emptied", "unmounted", "reinstalled"])
    func lostSourceNeverWipesTheStandby(how: String) async throws {
        try await ReplicatingHost.pair { east, west in
            try east.shell(
                how == "emptied"
                    ? "rm a; mkdir skeleton queue; touch queue/excluded" : "rm -r a .holdfast; echo fresh >b"
            )
            if how == "reinstalled" { try east.scratch.remove("state/directory-uploads.json") }
            try? await east.activate(in: 1)
            #expect(await west.refusal().contains("holdfast-agent files accept uploads"))
            try east.shell("echo fresh >b")
            #expect(await west.refusal() != "")
            #expect(try west.files() == "a:one")
            #expect(try await [east.replica.accept(), west.replica.accept()] == [true, false])
            try await west.pull()
            #expect(try [west.files(), west.files(in: ".holdfast/diverged/*")] == ["b:fresh", "a:one"])
        }
    }

    @Test func massDeletionIsKeptUntilAnOperatorRemovesIt() async throws {
        try await ReplicatingHost.pair { east, west in
            for change in ["touch 1 2 3 4 5", "rm 5", "rm 1 2 3 4"] {
                #expect(await west.replica.observe().warningText == nil)
                try east.shell(change)
                try await west.pull()
            }
            #expect(await west.replica.observe().warningText != nil)
            #expect(try west.shell("find .holdfast/diverged -type f | wc -l") == "5")
        }
    }

    @Test func mountThatVanishesInsideTheSourceStopsReplication() async throws {
        try await ReplicatingHost.pair { east, west in
            try east.shell("mkdir disk")
            do {
                let disk = try SmallDisk(at: "\(east.path)/disk", size: "1m")
                defer { disk.remove() }
                try east.shell("echo two >disk/b")
                try await east.activate(in: 1)
                try await west.pull()
            }
            #expect(await west.refusal().contains("/disk is not mounted"))
            #expect(try west.files() == "a:one disk/b:two")
        }
    }

    @Test func unmountedStandbyIsNeitherWrittenNorPromoted() async throws {
        try await ReplicatingHost.pair { _, west in
            try west.shell("rm -r a .holdfast")
            #expect(await west.refusal().contains("not mounted"))
            #expect(await west.replica.observe().outcome == .failed)
            await #expect(throws: PortError.self) { try await west.activate(in: 2) }
            #expect(try west.shell("ls -A") == "")
        }
    }

    @Test(arguments: [false, true])
    func reversalKeepsFilesThatOnlyTheOldPrimaryHas(afterFinalPass: Bool) async throws {
        try await ReplicatingHost.pair { east, west in
            east.become(.standby, in: 2)
            try await west.activate(in: 2, afterPassFrom: afterFinalPass ? "east" : nil)
            try east.shell("echo edited >a; mkdir d; echo late >d/b")
            try await east.pull()
            try west.shell("echo new >a")
            try await east.pull()
            #expect(try [east.files(), east.files(in: ".holdfast/diverged/*")] == ["a:new", "a:edited d/b:late"])
            #expect(await east.replica.observe().warningText?.contains(".holdfast/diverged") == true)
            try east.shell("rm -r .holdfast/diverged")
            #expect(await east.replica.observe().warningText == nil)
        }
    }

    @Test func finalPassWaitsForTheSourceAndLosesNothing() async throws {
        try await ReplicatingHost.pair { east, west in
            for role in [HostRole(.active, in: 1), HostRole(.fenced, in: 1), HostRole(.changing, in: 2)] {
                east.become(role.phase, in: role.epoch)
                await #expect(throws: PortError.self) { try await west.activate(in: 2, afterPassFrom: "east") }
            }
            #expect(try await !west.replica.isPromoted(in: 2))
            try east.shell("echo last >b")
            east.become(.standby, in: 2)
            try await west.activate(in: 2, afterPassFrom: "east")
            try west.shell("echo new >a")
            // A repeated step must not copy again.
            try await west.activate(in: 2, afterPassFrom: "east")
            try await east.pull()
            #expect(try [east.files(), west.files()] == ["a:new b:last", "a:new b:last"])
            #expect(await east.replica.observe().warningText == nil)
        }
    }

    @Test func lagCountsFromTheLastCompletePass() async throws {
        try await ReplicatingHost.pair { east, west in
            #expect(await east.replica.observe().figure(.lag) == nil)
            let written = ContinuousClock.now
            try east.shell("rm -r .holdfast/*")
            #expect(await west.refusal().contains("not mounted"))
            let missing = ContinuousClock.now - written
            let seen = await west.replica.observe()
            #expect(try .seconds(#require(seen.figure(.lag))) >= missing)
            #expect(seen.outcome == .passed && seen.warningText != nil)
        }
    }

    @Test func onlyAgentsOfTheListedRegionsTakePart() async throws {
        try await ReplicatingHost.pair { east, _ in
            let (witness, misled) = try (
                east.client(in: "witness", expecting: "east"), east.client(in: "west", expecting: "north")
            )
            #expect(await witness.refusal().contains("among its hosts"))
            #expect(await misled.refusal().contains("no agent of north"))
        }
    }

    @Test(arguments: [
        ("application: shop", "application: blog", "directories.uploads.application: blog has no fence"),
        ("/srv/uploads", "/var/lib", "directories.uploads.path: /var/lib overlaps state_dir"),
        (", west: b", "", "directories.uploads.hosts: name the host in each region"),
        ("west: b", "west: b/c", "directories.uploads.hosts.west: write a host"),
        ("5s", "0s", "directories.uploads.every: write at least 1s"),
        ("jobs:", "jobs_stop_timeout: 2h\njobs:", "jobs_stop_timeout: write a duration"),
        ("mail.timer", "../mail", "jobs.shop: \"../mail\" is invalid"),
    ])
    func invalidSettingIsRefusedWithItsKey(old: String, new: String, expected: String) throws {
        let scratch = try Scratch()
        let text = """
            controllers: [127.0.0.1]
            fences: {shop: {ports: [5432]}}
            directories: {uploads: {application: shop, path: /srv/uploads, hosts: {east: a, west: b}, every: 5s}}
            jobs: {shop: [mail.timer]}
            """
        try scratch.write("agent.yaml", text.replacing(old, with: new))
        let error = #expect(throws: PortError.self) {
            try AgentConfiguration.read(scratch.file("agent.yaml")) { file throws(PortError) in
                try RoleResources(file)
            }
        }
        #expect(error?.message.contains(expected) == true)
    }
}
