import Domain
import OperatorAPI
import Ports
import Synchronization
import Testing

@testable import Client
@testable import OperatorFixtures

struct RestoreTests {
    /// Keeps what it is given to do.
    final class RecordingBackups: Backups {
        struct Sink: BackupSink {
            let rotation: RecordingBackups
            let head: BackupHead
            var position: JournalPosition = 0
            var isComplete: Bool { position >= head.position }

            mutating func add(_ records: [String]) throws(PortError) {
                position = JournalPosition(position.rawValue + UInt64(records.count))
            }
            func finish() throws(PortError) { rotation.log("sealed at \(position)") }
            func discard() { rotation.log("discarded") }
        }

        private let lines = Mutex<[String]>([])
        private let commands = Mutex<[RestoreRequest]>([])
        let refusal: PortError?

        init(refusal: PortError? = nil) { self.refusal = refusal }

        var logged: [String] { lines.withLock { $0 } }
        var ordered: [RestoreRequest] { commands.withLock { $0 } }
        func log(_ line: String) { lines.withLock { $0.append(line) } }

        func create(_ path: String, cluster: String, _ head: BackupHead) throws(PortError) -> any BackupSink {
            log("\(path) of \(cluster)")
            return Sink(rotation: self, head: head)
        }

        func verify(_ path: String) throws(PortError) -> BackupCheck { throw PortError(.damaged, "\(path) is damaged") }

        func breakGlass(_ request: BreakGlassRequest) async throws(PortError) -> RestoreReport {
            log("\(request.operators.map(\.certificate)): \(request.reason)")
            return try await restore(
                RestoreRequest(
                    file: "",
                    configuration: request.configuration,
                    controllers: [],
                    replaces: true,
                    by: [],
                    reason: request.reason,
                    at: request.at
                )
            )
        }

        func restore(_ request: RestoreRequest) async throws(PortError) -> RestoreReport {
            commands.withLock { $0.append(request) }
            if let refusal { throw refusal }
            return RestoreReport(
                place: "/var/lib/x",
                controller: "c1",
                controllers: ["c1", "c2", "c3"],
                position: 8,
                aside: nil,
                applications: ["printapp"]
            )
        }
    }

    /// A controller whose journal has so many records, and gives two at a time.
    private static func controller(records count: Int, ends end: Int? = nil) -> FakeController {
        FakeController { command in
            guard case .backup(let after) = command else { return OperatorAnswer(.usage, "unexpected") }
            let head = BackupHead(
                controller: "c1",
                at: FakeTime.start,
                position: JournalPosition(UInt64(count)),
                hash: "00",
                state: CoordinationState(snapshot: CoordinationSnapshot())
            )
            let first = min(Int(after.rawValue), end ?? count)
            let records = (first..<min(first + 2, end ?? count)).map { "record \($0 + 1)" }
            return OperatorAnswer(.done, "", body: .backup(BackupPage(head: head, records: records)))
        }
    }

    @Test func aBackupIsTakenPageByPage() async throws {
        let rotation = RecordingBackups()
        let run = try await (try Bench([Self.controller(records: 5)], backups: rotation)).runAsOperator([
            "control-plane", "backup", "b.hfb",
        ])
        #expect(run.code == 0, "\(run.error)")
        #expect(rotation.logged == ["b.hfb of test", "sealed at 5"])
        #expect(run.output.contains("b.hfb is valid: test up to record 5"))
    }

    @Test func aBackupThatCannotBeFinishedLeavesNoFile() async throws {
        let rotation = RecordingBackups()
        let short = Self.controller(records: 5, ends: 3)
        let run = try await (try Bench([short], backups: rotation)).runAsOperator(["control-plane", "backup", "b.hfb"])
        #expect(run.code == 1)
        #expect(rotation.logged == ["b.hfb of test", "discarded"])
    }

    @Test func restorePrintsTheNextSteps() async throws {
        let rotation = RecordingBackups()
        let bench = try Bench(backups: rotation, environment: ["SUDO_USER": "ann", "USER": "root"])
        let message = [
            "control-plane", "restore", "b.hfb", "--config", "c.yaml", "--controllers", "c1", "c2", "c3", "--reason",
            "all is lost",
        ]
        let run = await bench.run(message)
        #expect(run.code == 0, "\(run.error)")
        let request = try #require(rotation.ordered.first)
        #expect(request.by == ["ann"] && request.controllers == ["c1", "c2", "c3"] && !request.replaces)
        for part in ["on the hosts of c2 and c3", "holdfast declare printapp --active REGION"] {
            #expect(run.output.contains(part), "\(run.output)")
        }
    }

    @Test func restoreOverARunningControllerIsRefused() async throws {
        let rotation = RecordingBackups(refusal: PortError(.conditionFailed, "a controller is running"))
        let run = await (try Bench(backups: rotation)).run([
            "control-plane", "restore", "b.hfb", "--config", "c.yaml", "--reason", "x",
        ])
        #expect(run.code == 3)
        #expect(run.error.contains("a controller is running"))
    }

    @Test(arguments: ["--cert a.crt --key a.key", "--cert a.crt --cert b.crt --key a.key"])
    func breakGlassNeedsTwoOperators(line: String) async throws {
        let rotation = RecordingBackups()
        let message = ["break-glass", "--reason", "x"] + line.split(separator: " ").map(String.init)
        let run = await (try Bench(backups: rotation)).run(message)
        #expect(run.code == 2)
        #expect(run.error.contains("two operators"))
        #expect(rotation.logged.isEmpty)
    }

    @Test func twoOperatorsCanBreakTheGlass() async throws {
        let rotation = RecordingBackups()
        let line = "break-glass --cert a.crt --key a.key --cert b.crt --key b.key --reason floods"
        let run = await (try Bench(backups: rotation)).run(line.split(separator: " ").map(String.init))
        #expect(run.code == 0, "\(run.error)")
        #expect(rotation.logged == [#"["a.crt", "b.crt"]: floods"#])
        #expect(run.output.contains("holdfast declare printapp --active REGION"))
    }

    @Test func aDamagedBackupFails() async throws {
        let run = await (try Bench(backups: RecordingBackups())).run(["control-plane", "backup", "verify", "b.hfb"])
        #expect(run.code == 1)
        #expect(run.error.contains("b.hfb is damaged"))
    }

    @Test func aDeclarationGoesToTheLeader() async throws {
        let controller = FakeController { _ in OperatorAnswer(.done, "it will be") }
        let bench = try Bench([controller])
        let run = try await bench.runAsOperator([
            "declare", "printapp", "--active", "west", "--reason", "writes go there",
        ])
        #expect(run.code == 0)
        let wanted = OperatorCommand.declare(application: "printapp", active: "west", reason: "writes go there")
        #expect(controller.asked == [wanted])
    }
}
