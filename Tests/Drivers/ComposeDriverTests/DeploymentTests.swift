import AgentFile
import Domain
import FileDriver
import Foundation
import Ports
import TestSupport
import Testing

@testable import ComposeDriver

struct DeploymentTests {
    @Test(arguments: [
        ("compose up", true, true), ("compose up", false, false), ("compose up -Vd", true, false),
        ("compose up --wait", true, false), ("compose logs -f", true, false),
        ("compose -f /other.yaml up", true, false),
        ("compose --file=/own.yaml up --build", false, true),
    ])
    func foregroundComposeIsRecognised(line: String, isInProject: Bool, isAttached: Bool) {
        var deployment = Manifest(of: []).deployment
        deployment.files = ["/own.yaml"]
        let directory: Directory = isInProject ? deployment.directory : Directory(path: "/other")
        #expect(deployment.isAttached(by: line.fields(separatedBy: " "), in: directory) == isAttached)
    }

    @Test func requirementsThatADrillDropsAreListed() {
        let web = Deployment.Service(named: "web", ["gpus": "all", "logging": ["driver": "loki"]])
        var deployment = Manifest(of: [web, Deployment.Service(named: "db", ["logging": ["driver": "local"]])])
            .deployment
        deployment.externalNetworks = ["lan": ["--driver=macvlan", "--opt=parent=eno1"]]
        let expected: [String] = [
            "a GPU for web", "a working loki logging driver for web", "the network interface eno1",
        ]
        #expect(deployment.hostRequirements == expected)
    }

    @Test func databasesStartFirstAndServicesAfterTheirDependencies() {
        var database = Deployment.Service(named: "db")
        database.isDatabase = true
        let web = Deployment.Service(named: "web", ["depends_on": ["cache": [:], "absent": [:]]])
        let cycle = Deployment.Service(named: "cycle", ["depends_on": ["cycle": [:]]])
        let tiers = Manifest(of: [cycle, web, Deployment.Service(named: "cache"), database]).deployment.tiers
        let names: [[String]] = tiers.map { $0.map(\.name) }
        #expect(names == [["db"], ["cache"], ["web"], ["cycle"]])
    }

    @Test(arguments: [
        ("10.7.0.2", "10.7.0.0/24", "db", true), ("10.7.0.3", "10.7.0.0/24", "db", false),
        ("10.7.0.2", "10.7.0.128/25", "db", false), ("10.7.0.2", "10.7.0.0/24", "dns", false),
    ])
    func staticAddressThatAnotherServiceCouldTakeIsFound(address: String, range: String, needs: String, conflicts: Bool)
    {
        let dns = Deployment.Service(named: "dns", ["networks": ["lan": ["ipv4_address": .text(address)]]])
        let web = Deployment.Service(named: "web", ["networks": ["lan": .null], "depends_on": .object([needs: [:]])])
        var deployment = Manifest(of: [dns, web]).deployment
        let pool: JSON = ["subnet": "10.7.0.0/24", "ip_range": .text(range)]
        deployment.model = ["networks": ["lan": ["ipam": ["config": [pool]]]]]
        #expect((deployment.addressConflict != nil) == conflicts)
    }

    @Test(arguments: [
        ("URL", "postgresql://app:p@ss@db.example.com/app", true), ("URL", "postgres://app:p@ss@db:5432/app", false),
        ("DB_HOST", "db.example.com", true), ("GITEA__database__HOST", "site-db:5432", false),
        ("PGHOST", "/run/postgresql", false), ("S3_BUCKET", "media", true), ("S3_BUCKET", "", false),
    ])
    func dataOutsideTheProjectIsReportedWithoutItsValue(key: String, value: String, isExternal: Bool) {
        let web = Deployment.Service(named: "web", ["environment": .object([key: .text(value)])])
        let manifest = Manifest(of: [web, Deployment.Service(named: "db", ["container_name": "site-db"])])
        let expected: [CoverageGap] = isExternal ? [CoverageGap(kind: .external, service: "web", place: key)] : []
        #expect(manifest.deployment.externalData == expected)
    }

    @Test func eachPlaceOutsideTheVolumesIsOneFinding() {
        let changes = ["A /app/uploads/1", "A /app/uploads/a/2", "C /srv/a:b.db", "A /tmp/x.db", "A /app/main.pyc"]
        let fact = CoverageGap.fact(for: Deployment.Service(named: "web").unsavedData(among: changes))
        let found: [String] = CoverageGap.all(in: fact).map { $0.finding(in: "app").id.rawValue }
        #expect(found == ["data-not-backed-up:app/web/app/uploads", "data-not-backed-up:app/web/srv/a%3Ab.db"])
    }

    @Test(arguments: [
        ("http://127.0.0.1:8080/posts", "web:80"), ("http://web:9000", "web:9000"), ("https://web/", "web:443"),
        ("http://127.0.0.1:53/", "metrics:53"), ("ftp://web", "none"),
    ])
    func checkGoesToTheServiceBehindItsURL(url: String, expected: String) throws {
        let ports: JSON = [["published": "8080", "target": 80], ["published": "53", "target": 53, "protocol": "udp"]]
        let services = [
            Deployment.Service(named: "metrics", ["network_mode": "host"]),
            Deployment.Service(named: "web", ["ports": ports]),
        ]
        let check = try JSONDecoder().decode(ComposeDefinition.Check.self, from: JSONEncoder().encode(["url": url]))
        let found: String = check.page(among: services).map { "\($0.service):\($0.port)" } ?? "none"
        #expect(found == expected)
    }

    @Test(arguments: [
        ("SecurityOptions", #"["name=rootless"]"#, "rootless"),
        ("SecurityOptions", #"["name=userns"]"#, "userns-remap"),
        ("Swarm", #"{"LocalNodeState": "active"}"#, "Swarm"), ("DockerRootDir", #""/nonexistent""#, "another machine"),
        ("ServerErrors", #"["no daemon"]"#, "no daemon"),
    ])
    func unsupportedEngineIsRefusedWithTheReason(key: String, value: String, reason: String) async throws {
        let scratch = try Scratch()
        try scratch.write("containers", "")
        var info: JSON = ["DockerRootDir": .text(scratch.path)]
        _ = try Docker.Engine(info)
        info.set(key, try JSON(printed: value))
        let error = await failure { () throws(PortError) in _ = try Docker.Engine(info) }
        #expect(error?.message.contains(reason) == true)
        try scratch.remove("containers")
    }

    /// Backups have this text, so never change it.
    @Test func manifestOfTheFirstFormatDecodesWithoutLoss() throws {
        let stored: String = """
            {"format": 1, "architecture": "x86_64",
             "deployment": {
              "name": "blog", "directory": "/srv/blog", "files": ["/srv/blog/compose.yaml"], "environmentFiles": [],
              "model": {"name": "blog"},
              "services": [{
               "name": "db", "model": {"image": "postgres:15"}, "image": "sha256:1", "isIdle": false,
               "isDatabase": true, "listeningPorts": [5432],
               "mounts": [{"source": "/data", "target": "/db", "isReadOnly": false, "volume": "data"},
                          {"source": "/a", "target": "/a", "isReadOnly": true, "link": "/srv/blog/a"}]}],
              "volumes": {"data": {"path": "/data", "driver": "local", "options": {}, "labels": {}}}},
             "stores": [{"label": "data", "path": "/data", "isDirectory": true},
                        {"label": "a", "path": "/a", "isDirectory": true, "omission": "excluded"},
                        {"label": "b", "path": "/b", "isDirectory": true, "omission": "holdfast"},
                        {"label": "c", "path": "/c", "isDirectory": true, "omission": "temporary"},
                        {"label": "d", "path": "/d", "isDirectory": false, "omission": "hostFile"},
                        {"label": "e", "path": "/e", "isDirectory": true, "omission": "hostAccess"}],
             "snapshots": [{"paths": ["/data", "/srv/blog"], "bytes": 4096}], "omitted": ["/a"],
             "dumps": [{"service": "db", "engine": "postgres", "data": "/data", "owner": "999:999", "settings": ["blog"]},
                       {"service": "shop", "engine": "mysql", "data": "/shop", "owner": "999:999", "settings": []}],
             "coldCopies": {"old": "cold_copy names it"}, "planFiles": {"/srv/blog/blog.yaml": "version: 1"},
             "warnings": []}
            """
        let manifest = try JSONDecoder().decode(Manifest.self, from: Data(stored.utf8))
        let again = try JSONDecoder().decode(JSON.self, from: JSONEncoder().encode(manifest))
        #expect(try again == JSON(printed: stored))
    }
}

extension Deployment.Service {
    init(named name: String, _ model: JSON = [:], mounts: [Deployment.Mount] = []) {
        self.init(name: name, model: model, image: "sha256:1", mounts: mounts)
    }
}

extension Manifest {
    /// Every mount is saved.
    init(of services: [Deployment.Service], in directory: Directory = Directory(path: "/srv/blog")) {
        self.init(
            architecture: "x86_64",
            deployment: Deployment(name: "blog", directory: directory, model: [:], services: services)
        )
        stores = services.flatMap(\.mounts).map { Store(label: $0.target, path: $0.source, isDirectory: true) }
    }
}
