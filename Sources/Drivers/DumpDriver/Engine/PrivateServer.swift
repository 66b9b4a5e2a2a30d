import CDriverScripts
import Domain
import Driver
import Host
import Ports

/// A server without networking on a restored copy. It outlives the step that starts it.
package struct PrivateServer: Sendable {
    package let place: Place
    package let data: String
    /// Has its options, log and process ID.
    package let work: String
    private let mark: String

    /// `dataOption` is how the server is told its data directory, such as `--datadir`.
    package init(at place: Place, data: String, work: String, dataOption: String) {
        (self.place, self.data, self.work, mark) = (place.patient, data, work, "\(dataOption)=\(data)")
    }

    /// For its socket. Only the server's user and root can enter it.
    package var runDirectory: String { "\(work)/run" }

    /// Creates its directories, and records the options for each later start. `owner` is `nil` for the place's own user.
    ///
    /// - Returns: all its options.
    @discardableResult
    package func create(options: [String], owner: String?) async throws(PortError) -> [String] {
        let text: String = """
            set -e; umask 022; mkdir -p "${1%/*}/" "${2%/*}/"
            umask 077; mkdir -p "$1/run" "$2"; chmod 711 "$1"
            [ -z "$3" ] || chown -h "$3:$(id -g "$3")" "$1/run" "$2"
            """
        try await place.script(text, work, data, owner ?? "")
        try await write("options", (options + [mark]).joined(separator: "\n"))
        return options + [mark]
    }

    package func options() async throws(PortError) -> [String] {
        try await read("options").split(separator: "\n").map { String($0) }
    }

    /// A file of ``work``; empty if there is none.
    package func read(_ file: String) async throws(PortError) -> String {
        try await place.script(#"[ ! -e "$1" ] || cat "$1""#, "\(work)/\(file)")
    }

    package func write(_ file: String, _ text: String) async throws(PortError) {
        try await place.script(#"umask 077; cat >"$1""#, "\(work)/\(file)", input: "\(text)\n")
    }

    /// Starts the program with the recorded options unless it is running, and waits until the `sh` command `probe` succeeds.
    package func start(_ program: [String], adding fixed: [String], probe: String) async throws(PortError) {
        let options: [String] = try await options()
        guard !options.isEmpty, try await place.script(#"[ -d "$1" ] || echo gone"#, data).isEmpty else {
            throw place.refusal("the copy is no longer at \(data); restore again")
        }
        try await control(["start", probe] + program + options + fixed)
    }

    /// Killing it is quicker, if the copy is about to be deleted.
    package func stop(killing: Bool = false) async throws(PortError) {
        try await control(["stop", killing ? "KILL" : "TERM"])
    }

    private func control(_ arguments: [String]) async throws(PortError) {
        let words: [String] = ["sh", "-c", String(cString: script_private_server), "sh", work, mark]
        try await place.run(words + arguments)
    }
}
