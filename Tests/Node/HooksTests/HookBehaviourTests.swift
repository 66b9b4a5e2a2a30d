import ConfigurationFile
import Foundation
import Host
import TestSupport
import Testing

@testable import Hooks
@testable import HostFixtures

/// Hooks behave over SSH as they do locally.
struct HookBehaviourTests {
    private static let behaviours: [(script: String, code: Int32, printed: String)] = [
        ("test -d absent", 1, ""),
        ("echo a; echo b >&2; printf c", 0, "a\nb\nc"),
        ("cat; read -r line || echo none", 0, "none\n"),
        ("exit 69", 69, ""), ("exit 255", 255, ""), ("kill -KILL $$", 137, ""), ("kill -INT $$", 130, ""),
        ("trap '' TERM; kill 0; echo alive", 0, "alive\n"),
        (#"printf '\036\0361 exit 0\n\0\r'; exit 3"#, 3, "\u{1E}\u{1E}1 exit 0\n\0\r"),
        ("yes | head -n 1", 141, "y\n"),
        ("seq 30000", 0, (1...30000).map { "\($0)\n" }.joined()),
    ]

    @Test(arguments: Site.Kind.allCases) func outputAndExitCodeAreOnlyTheHooksOwn(kind: Site.Kind) async throws {
        try await Site.with(kind) { site in
            for (script, code, printed) in Self.behaviours {
                let result = await site.run(try site.hook(script))
                let ends: [CommandEnd?] = [.exited(code), .signalled(code - 128)]
                #expect(ends.contains(result.end) && result.printed == printed, "\(script)")
            }
        }
    }

    @Test(arguments: Site.Kind.allCases) func parametersArriveWholeAndInNoProcessList(kind: Site.Kind) async throws {
        try await Site.with(kind) { site in
            let word = UUID().uuidString
            try site.scratch.write("word", word)
            let value = " \(word) $(id) `id` \\n \"ü\" %s !\r\n}\n" + String(repeating: "'", count: 60_000) + "\n"
            let script = #"grep -lsf word /proc/[0-9]*/cmdline || true; printf %s "$HOLDFAST_TEXT""#
            let isWhole = await site.run(try site.hook(script, text: value)).printed == value
            #expect(isWhole)
        }
    }

    @Test(arguments: Site.Kind.allCases) func backgroundProcessOutlivesTheHookAndMayPrint(kind: Site.Kind) async throws
    {
        try await Site.with(kind) { site in
            let hook = "nohup sh -c '\(Site.waiting); seq 1000000 && touch alive' &"
            let result = await site.run(try site.hook(hook))
            #expect(result.end == .exited(0))
            try site.scratch.remove("hold")
            #expect(await eventually { site.scratch.exists("alive") })
        }
    }

    @Test(arguments: Site.Kind.allCases) func outputOfAFilterThatEndsLaterIsKept(kind: Site.Kind) async throws {
        try await Site.with(kind) { site in
            let printed = OutputTail()
            _ = try await site.hook("exec > >(sort); echo late").run(output: { printed.append($0) })
            #expect(printed.lines == ["late"])
        }
    }

    @Test(arguments: Site.Kind.allCases) func stopAsksAndThenKillsEveryProcess(kind: Site.Kind) async throws {
        try await Site.with(kind) { site in
            let child = #"timeout 300 sh -c 'trap "" TERM; echo $$; \#(Site.waiting)'"#
            let hook = try site.hook("trap 'echo bye; touch asked; exit' TERM; \(child) & wait")
            let printed = OutputTail()
            async let running = hook.run(output: { printed.append($0) })
            _ = await eventually { !printed.lines.isEmpty }
            hook.stop()
            let end = await running
            let pid = try #require(printed.lines.first.flatMap { Int32($0) })
            #expect(end == .stopped && site.scratch.exists("asked"))
            #expect(await eventually { ProcessEntry(pid: pid)?.isAlive != true })
        }
    }

    @Test(arguments: Site.Kind.allCases) func timeoutKillsAHookThatIgnoresTheSignal(kind: Site.Kind) async throws {
        try await Site.with(kind) { site in
            var limits = CommandLimits(timeout: .milliseconds(500), starting: .seconds(60))
            // It is tried again if the login takes all the time.
            for attempt in 1...7 {
                limits.timeout *= 2
                let hook = try site.hook("trap '' TERM; echo $$; \(Site.waiting)", step: "\(attempt)", limits: limits)
                let result = await site.run(hook)
                guard let pid = Int32(result.printed.trimmed) else { continue }
                #expect(result.end == .timedOut && ProcessEntry(pid: pid)?.isAlive != true)
                return
            }
            Issue.record("it never began")
        }
    }

    @Test(arguments: [Site.Kind.openSSH, .dropbear])
    func hookSurvivesALostConnectionAndRunsAlone(kind: Site.Kind) async throws {
        try await Site.with(kind) { site in
            let script = "kill $(cat ssh.pid); \(Site.waiting); seq 1000000; touch done"
            let lost = await site.run(try site.hook(script))
            let retry = await site.run(try site.hook("true"))
            #expect(lost.end == nil && retry.end == .exited(75))
            try site.scratch.remove("hold")
            #expect(await eventually { site.scratch.exists("done") })
        }
    }

    @Test func loginThatRunsNothingIsNoSuccess() async throws {
        try await Site.with(.openSSH) { site in
            for (code, end): (Int, CommandEnd?) in [(0, nil), (1, .exited(69))] {
                try site.scratch.write(".bashrc", "echo log in as admin; exit \(code)")
                let result = await site.run(try site.hook("true"))
                #expect(result.end == end && result.printed.contains("log in as admin"))
            }
        }
    }
}

/// Where hooks run. A server has its own network and users, and a noisy login.
struct Site {
    enum Kind: CaseIterable { case local, openSSH, dropbear }

    static let waiting = "while test -e hold; do sleep 0.05; done"

    let scratch: Scratch
    let kind: Kind

    static func with(_ kind: Kind, _ body: (Site) async throws -> Void) async throws {
        let site = Site(scratch: try Scratch(), kind: kind)
        let home = site.scratch.path
        try site.scratch.write("hold", "")
        guard kind != .local else { return try await body(site) }
        try site.scratch.write(".bashrc", "echo ::output noise=1; echo error >&2; printf welcome")
        let server =
            kind == .openSSH
            ? "exec \"$(command -v sshd)\" -D -E $PWD/log -f /dev/null -h $PWD/.ssh/id_ed25519 -o StrictModes=no"
            : "dropbearkey -t ed25519 -f host.key; exec dropbear -FEs -r host.key -p 127.0.0.1:22"
        let script = """
            cd \(home); echo $$ >server.pid; ip link set lo up
            PATH='\(repositoryFile(".build/openssh/usr/sbin").path)':$PATH
            printf '%s\\n' 'root:*:0:0::\(home):/bin/bash' 'sshd:*:1:1::/:/bin/false' >passwd
            mount --bind passwd /etc/passwd; mount -t tmpfs tmpfs /run; mkdir -m 700 /run/sshd .ssh
            ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; cp .ssh/id_ed25519.pub .ssh/authorized_keys
            printf '%s\\n' 'StrictHostKeyChecking accept-new' 'KexAlgorithms curve25519-sha256' >.ssh/config
            (until ss -Hltn | grep -q :22; do sleep 0.02; done; echo listening) &
            \(server)
            """
        _ = try site.scratch.script(
            "ssh",
            #"cd \#(home); echo $$ >ssh.pid; exec nsenter -m -n -t "$(cat server.pid)" /usr/bin/ssh "$@""#
        )
        try await Background.with(["unshare", "--mount", "--net", "sh", "-ec", script]) { server in
            let line = await server.line("listening")
            try #require(line != nil, "run deploy/dev/install test: \(server.lines)")
            try await body(site)
        }
    }

    func hook(
        _ script: String,
        text: String = "",
        step: String = "load",
        limits: CommandLimits = CommandLimits(timeout: .seconds(120), grace: .seconds(60), starting: .seconds(60))
    ) throws -> HookProcess {
        var hook = try JSONDecoder().decode(HookDefinition.self, from: JSONEncoder().encode(["run": script]))
        let destination = try JSONDecoder().decode(SSHDestination.self, from: JSONEncoder().encode("127.0.0.1"))
        hook.location = kind == .local ? .local(directory: scratch.path) : .remote(destination)
        let variables = ["PATH": "\(scratch.path):/usr/bin:/bin", "HOLDFAST_STEP": step, "HOLDFAST_TEXT": text]
        return HookProcess(hook.command, of: hook, with: variables, limits: limits)
    }

    func run(_ hook: HookProcess) async -> (end: CommandEnd?, printed: String) {
        let printed = OutputTail(size: 1 << 20)
        let end = await hook.run(admit: { _ in true }, output: { printed.append($0) })
        return (end, printed.written)
    }
}
