import Domain
import OperatorAPI
import Testing

@Suite struct ConfigurationPageTests {
    @Test func anAgentOnItsLastGoodConfigurationPagesOnceUntilFixed() throws {
        let cluster = Cluster.healthy()
        var severities: [Notification.Severity] {
            cluster.pages.filter { $0.title.contains("agent b1 runs on its last good") }.map(\.severity)
        }
        cluster.introduce("b1") { $0.configurationDefect = "/etc/holdfast/agent.yaml:7" }
        cluster.run(for: .seconds(1))
        let ready = try #require(cluster.ask(.ready).flatMap(OperatorQuestion<[ReadinessView]>.ready.view)?.first)
        #expect(ready.isReady && ready.notes.contains { $0.contains("agent.yaml:7") })
        cluster.kill(agent: "b1")
        cluster.restartController()
        cluster.run(for: .seconds(2))
        cluster.revive(agent: "b1")
        cluster.run(for: .seconds(2))
        #expect(severities == [.page])
        cluster.introduce("b1") { $0.configurationDefect = nil }
        cluster.run(for: .seconds(1))
        #expect(severities == [.page, .resolved])
    }
}
