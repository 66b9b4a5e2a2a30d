import Foundation
import Host
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Reports
@testable import Setup

struct AlertWebhookTests {
    private static let key = "0123456789abcdef0123456789abcdef"
    private static let url = "https://events.example.com/integration/\(key)/enqueue"

    @Test func onlyAURLWithoutAKeyIsForThePlan() throws {
        #expect(AlertWebhook(url: Self.url).parameter == "url_file: /etc/holdfast/alerts.url")
        let plain = AlertWebhook(url: "https://example.com/alerts")
        #expect(plain.parameter == #"url: "https://example.com/alerts""# && plain.files.isEmpty)
    }

    @Test func aURLWithAKeyGoesToTheControllersAlone() async throws {
        let (bench, root) = (try Bench(), try Scratch())
        let options = ["--dir", bench.path("acme"), "--alerts", Self.url] + InitTests.regions
        #expect(await bench.run(["init", "acme"] + options, time: SystemTime()).code == 0)
        #expect(try !TextFile.read(bench.path("acme/hosts/10.3.0.6")).contains(Self.key))
        let script = """
            cd "$0" && mkdir -p etc usr/bin && echo holdfast:x:4711: >etc/passwd && ln -s /bin/true usr/bin/holdfast-controller
            DESTDIR=$0 sh "$1" controller >/dev/null && stat -c %a etc/holdfast/alerts.url && cat etc/holdfast/alerts.url
            """
        let run = try Program("sh", "-c", script, root.path, bench.path("acme/hosts/10.3.0.5"))
        #expect(run.output == "600\n\(Self.url)\n")
        let plan: String = try TextFile.read(bench.path("acme/acme.yaml"))
        #expect(plan.contains("{url_file: /etc/holdfast/alerts.url}") && !plan.contains(Self.key))
    }
}
