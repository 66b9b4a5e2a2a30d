import Domain
import FileDriver
import Ports
import Testing

@testable import ComposeDriver

struct ContainerSettingsTests {
    private let image: JSON = ["Env": ["PATH=/bin"], "Cmd": ["serve"], "Labels": ["vendor": "acme"]]

    private func settings(_ inspected: String, declared: JSON = [:]) throws -> JSON {
        var json: JSON = try JSON(printed: inspected)
        json.set("Id", "0123456789abcdef")
        json.set("Name", "/blog-web-1")
        json.set("Config", "Hostname", "0123456789ab")
        json.set(
            "Config",
            "Labels",
            [Container.projectLabel: "blog", "com.docker.compose.service": "web", "vendor": "acme"]
        )
        return Container(json: json).settings(declared: declared, image: image, among: [])
    }

    @Test func filesThatWereNotAppliedChangeNothing() throws {
        let running: String = #"{"Config": {"Image": "web:1", "Env": ["PATH=/bin", "DB_PASS=x"], "Cmd": ["serve"]}}"#
        let edited: JSON = [
            "image": "web:2", "environment": ["DATABASE_PASSWORD": "x"], "command": ["migrate"], "user": "app",
            "ports": [["target": 80, "published": "81"]], "healthcheck": ["test": "curl"], "read_only": true,
            "network_mode": "host", "hostname": "new", "container_name": "site", "devices": ["/dev/dri"],
            "volumes": [["type": "tmpfs", "target": "/data"]],
        ]
        let found: JSON = try settings(running, declared: edited)
        #expect(try found == settings(running))
        #expect(found == ["image": "web:1", "environment": ["DB_PASS": "x"], "labels": [:], "volumes": []])
    }

    @Test func variableThatWasUnsetStaysUnset() throws {
        #expect(
            try settings(#"{"Config": {"Env": ["PATH", "EMPTY="]}}"#)["environment"] == ["PATH": .null, "EMPTY": ""]
        )
    }

    @Test func imageMountsAndUnknownMountsAreKept() throws {
        let mounts: String = """
            {"Mounts": [{"Type": "image", "Name": "assets:1", "Destination": "/static"},
                        {"Type": "cluster", "Source": "shared", "Destination": "/shared"}]}
            """
        let web = Deployment.Service(named: "web", try settings(mounts, declared: ["teleport": true, "x-note": 1]))
        var deployment: Deployment = Manifest(of: [web]).deployment
        deployment.otherImages = ["assets:1": "sha256:2"]
        let created: JSON = deployment.productionModel(images: [:]) { $0 }[["services", "web"]] ?? .null
        #expect(created.items("volumes").map { $0.text("source") } == ["shared", "sha256:2"])
        #expect(created["teleport"] == true)
        #expect(
            web.unknownSettings.map { $0.finding(in: "app").id.rawValue } == [
                "not-checked:app/web/teleport", "data-not-backed-up:app/web/shared",
            ]
        )
    }

    @Test func renamedDirectoryRenamesTheProjectAndItsVolumes() {
        let data = Directory(path: "/var/lib/docker/volumes/blog_data/_data")
        var manifest = Manifest(of: [
            Deployment.Service(named: "web", mounts: [.init(source: data, target: "/data", volume: "blog_data")])
        ])
        manifest.deployment.files = ["/srv/blog/compose.yaml"]
        manifest.deployment.model = ["volumes": ["data": ["name": "blog_data"], "outer": ["name": "blogroll"]]]
        manifest.deployment.volumes["blog_data"] = .init(path: data, driver: "local", options: [:], labels: [:])
        manifest.snapshots = [.init(paths: [data, manifest.deployment.directory])]
        let move = Relocation(of: manifest.deployment, to: Directory(path: "/opt/news"), named: "news")
        let staging = Staging(manifest, engineRoot: Directory(path: "/engine"), label: "a", preserving: [], after: move)
        move.apply(to: &manifest.deployment)
        #expect(staging.production(of: data).path == "/engine/volumes/news_data/_data")
        #expect(staging.production(of: Directory(path: "/srv/blog/.env")).path == "/opt/news/.env")
        #expect(manifest.deployment.files == ["/opt/news/compose.yaml"])
        let volumes: JSON? = manifest.deployment.productionModel(images: [:]) { $0 }["volumes"]
        #expect(volumes == ["data": ["name": "news_data", "external": true], "outer": ["name": "blogroll"]])
    }

    @Test func findingAboutAPageKeepsItsURL() {
        let gaps = [CoverageGap(kind: .page, service: "web", place: "http://127.0.0.1:8080/a")]
        #expect(CoverageGap.all(in: CoverageGap.fact(for: gaps)) == gaps)
    }
}
