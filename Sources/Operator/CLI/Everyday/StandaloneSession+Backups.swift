import Client
import Domain

extension StandaloneSession {
    func backups(in region: RegionID) throws(CommandFailure) -> [LocalBackupSet] {
        try environment.requireHost().backups(of: plan, paths, in: region)
    }

    /// The region with the production data, and the backups that Holdfast takes there.
    func takenBackups() async throws(CommandFailure) -> (region: RegionID, sets: [LocalBackupSet]) {
        guard let region = try await Agenda.read(in: self).active else {
            throw CommandFailure(
                .refused,
                "a move is not finished, so no region has the production data: see holdfast status"
            )
        }
        let sets: [LocalBackupSet] = try backups(in: region).filter { $0.take != nil }
        guard !sets.isEmpty else {
            throw CommandFailure(
                .usage,
                "Holdfast takes no backups of \(plan.application): see restore/taking.md in the guide"
            )
        }
        return (region, sets)
    }

    /// Runs a backup command of the region's agent, and returns what it has printed.
    func runBackupCommand(_ words: [String], in region: RegionID) async throws(CommandFailure) -> [String] {
        let host: any StandaloneHost = try environment.requireHost()
        let arguments: [String] =
            [host.program, "agent", "backup"] + words + ["--config", paths.agentFile(of: region)]
        let answer: HostAnswer = await host.run(arguments, input: "")
        guard answer.hasSucceeded else {
            throw CommandFailure(.failed, String(answer.lastLine.trimmingPrefix("error: ")))
        }
        return answer.lines
    }
}
