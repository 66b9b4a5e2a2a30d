import TestSupport
import Testing

/// A directory with a standalone plan, from which an operator sets up hosts. Each host is a directory, and its programs
/// listen on the loopback device.
struct Workstation {
    let scratch: Scratch
    private let port = freePort()

    init(plan: String, commands: String) throws {
        scratch = try Scratch()
        try scratch.write("shop.yaml", plan)
        try scratch.write("shop.commands.yaml", commands)
        try succeed("mkdir tools")
        _ = try scratch.script(
            "tools/ssh",
            """
            while [ "${1#*@}" = "$1" ]; do shift; done
            export DESTDIR=\(scratch.path)/${1#*@}
            shift
            sed "/^ls -d/s| /| $DESTDIR/|g" | "$@" >"$DESTDIR.output" || exit
            sed "s|^$DESTDIR||" "$DESTDIR.output"
            """
        )
    }

    func run(_ script: String) throws -> TestSupport.Program {
        let variables = [
            "PATH=\(scratch.path)/tools:\(Testbed.binary("")):/usr/bin:/bin", "HOME=\(scratch.path)",
        ]
        return try TestSupport.Program(
            ["-i", "-C", scratch.path] + variables + ["timeout", "120", "sh", "-ec", script]
        )
    }

    @discardableResult
    func succeed(_ script: String, sourceLocation: SourceLocation = #_sourceLocation) throws -> String {
        let result = try run(script)
        try #require(result.status == 0, "\(script): \(result.output)", sourceLocation: sourceLocation)
        return result.output
    }

    func wait(for script: String, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        guard try await !eventually({ try run(script).status == 0 }) else { return }
        try succeed(script, sourceLocation: sourceLocation)
    }

    /// Also moves the controller of the cluster `acme` to a free port, and configures the operator.
    func installPackages(on hosts: String...) throws {
        try succeed(
            """
            for host in \(hosts.joined(separator: " ")); do
                mkdir -p $host/etc $host/usr/bin $host/var/lib/holdfast/controller
                echo "holdfast:x:$(id -u):0::/:" >$host/etc/passwd
                ln -s $(command -v holdfast-agent) $(command -v holdfast-controller) $host/usr/bin
            done
            sed -i '/^controllers:/s/"]/:\(port)"]/' acme/hosts/* acme/operator/config.yaml
            install -D -m 600 -t ~/.config/holdfast acme/operator/*
            """
        )
    }

    /// Runs the controller of 127.0.0.1 and the agents of these hosts with the files of their bundles.
    func withCluster(agents: String..., body: () async throws -> Void) async throws {
        let data = "../../var/lib/holdfast"
        let programs =
            try [program("controller", on: "127.0.0.1", "listen: 127.0.0.1:\(port)\ndata_dir: \(data)/controller")]
            + agents.map { try program("agent", on: $0, "state_dir: \(data)/agent\nruntime_dir: \(data)/run") }
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { for program in programs { program.stop() } }
            for program in programs { group.addTask { await program.run() } }
            do { try await body() } catch {
                Issue.record("\(programs.map(\.text).joined())")
                throw error
            }
        }
    }

    private func program(_ name: String, on host: String, _ settings: String) throws -> Program {
        let file = "\(host)/etc/holdfast/\(name).yaml"
        let text = try #require(scratch.text(file)).replacing("backup_dir: /", with: "backup_dir: ../../")
        try scratch.write(file, text + "status_listen: 127.0.0.1:\(freePort())\n\(settings)\n")
        return Program([Testbed.binary("holdfast-\(name)"), "--config", scratch.file(file)], environment: [:])
    }
}
