import TestSupport
import Testing

/// Commands of an agent see and change the host as if an operator had typed them there. An agent whose unit gives
/// it mounts of its own (systemd.exec(5), `PrivateTmp` and others) is played by unshare(1), which makes the same kind.
struct HostViewTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    /// Runs the agent's program, which closes its fence at once, as a part of a script. `host` comes before, `then` after it.
    private func close(by command: String, _ environment: String, host: String = "true", then: String = "true") throws
        -> TestSupport.Program
    {
        let fence = """
            {kind: command, close: [sh, -c, "\(command)"], open: ["true"],
                hard_stop: {kill_pid_file: \(scratch.file("shared/app.pid"))}, fence_timeout: 7s}
            """
        try scratch.write("agent.yaml", Files.agent(in: scratch, controllerPort: 1, statusPort: 1, fence: fence))
        let agent =
            "\(Testbed.binary("holdfast-agent")) --config \(scratch.file("agent.yaml")) --fence-expired --at-once"
        let script = "set -e; cd \(scratch.path); mkdir -p shared; \(host); \(environment) \(agent); \(then)"
        return try TestSupport.Program("unshare", "--mount", "--propagation", "shared", "sh", "-c", script)
    }

    @Test func whatAFenceUnmountsIsUnmountedOnTheHost() throws {
        let data = scratch.file("data")
        let run = try close(
            by: "umount \(data)",
            "unshare --mount --propagation slave",
            host: "mkdir data; mount -t tmpfs none data; mountpoint -q data",
            then: "! mountpoint -q data"
        )
        #expect(run.status == 0, "\(run.output)")
    }

    /// In a /tmp of its own the agent sees no process to kill.
    @Test func theHardStopFindsTheProcessOfTheHost() throws {
        let hide = #"unshare --mount --propagation slave sh -c 'mount -t tmpfs none shared; "$@"' sh"#
        let run = try close(
            by: "false",
            hide,
            host: "sleep 30 & pid=$!; echo $pid >shared/app.pid",
            then: "status=0; wait $pid || status=$?; test $status = 137"
        )
        #expect(run.status == 0, "\(run.output)")
    }

    @Test func aCommandHasTheUmaskAndTheVariablesOfALogin() throws {
        let run = try close(
            by: "umask >\(scratch.file("found")); echo $HOME $USER $LOGNAME $SHELL >>\(scratch.file("found"))",
            "env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin sh -c 'umask 077; \"$@\"' sh",
            then: "getent passwd 0 | awk -F: '{print $6, $1, $1, $7}'"
        )
        #expect(run.status == 0)
        let login = try #require(run.output.split(separator: "\n").last)
        #expect(scratch.text("found") == "0022\n\(login)\n")
    }

    /// A container that mounts a single file keeps that file, even when another one takes its name.
    @Test func parameterReachesAContainerThatMountsItsFile() throws {
        let text = Files.agent(
            in: scratch,
            controllerPort: 1,
            statusPort: 1,
            fence: "{kind: nftables, ports: [5432], fence_timeout: 2s}"
        )
        try scratch.write("agent.yaml", "\(text)\nparameters:\n  host: {file: env, key: DB_HOST}\n")
        try scratch.write("env", "SECRET=x\nDB_HOST=db-1.acme.example\nLAST=1\n")
        let script = """
            set -e; cd \(scratch.path); touch seen; mount --bind env seen
            \(Testbed.binary("holdfast-agent")) parameter set host 10.2.0.5 --config agent.yaml; cat seen
            """
        let run = try TestSupport.Program("unshare", "--mount", "--propagation", "private", "sh", "-c", script)
        #expect(run.output == "SECRET=x\nDB_HOST=10.2.0.5\nLAST=1\n")
        #expect(scratch.text("env") == run.output)
    }
}
