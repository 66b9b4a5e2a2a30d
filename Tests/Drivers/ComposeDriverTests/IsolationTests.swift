import AgentFile
import Domain
import Driver
import FileDriver
import Ports
import TestSupport
import Testing

@testable import ComposeDriver

struct IsolationTests {
    private func isolate(_ manifest: Manifest) -> JSON {
        IsolatedModel(manifest, untested: []).json(id: "copy", memory: nil) { Directory(path: "/view\($0)") }
    }

    private func web(_ model: JSON) -> JSON {
        isolate(Manifest(of: [Deployment.Service(named: "web", model)]))[["services", "web"]] ?? .null
    }

    @Test(arguments: [
        #"{"ports": [{"published": "80", "target": 80}]}"#, #"{"networks": {"proxy": {"ipv4_address": "10.9.0.2"}}}"#,
        #"{"labels": {"traefik.enable": "true", "caddy": "example.com"}}"#, #"{"network_mode": "host"}"#,
        #"{"environment": {"VIRTUAL_HOST": "example.com", "LETSENCRYPT_HOST": "example.com"}}"#,
        #"{"network_mode": "container:vpn"}"#, #"{"privileged": true, "pid": "host", "volumes_from": ["db"]}"#,
        #"{"dns": ["192.0.2.1"], "logging": {"driver": "syslog"}, "unknown": 1}"#,
    ])
    func settingThatLeadsToProductionHasNoEffect(setting: String) throws {
        #expect(try web(JSON(printed: setting)) == web([:]))
    }

    @Test func containerNameBecomesAnAliasInThePrivateNetwork() {
        let service: JSON = web(["container_name": "site"])
        #expect(service["container_name"] == nil)
        #expect(service.strings("networks", "default", "aliases") == ["site", "web", "blog-web-1"])
        #expect(service.strings("dns") == ["127.0.0.1"])
        #expect(service.text("labels", "traefik.enable") == "false")
    }

    @Test func onlyNetworkIsInternalAndHasNoGateway() throws {
        var manifest = Manifest(of: [])
        manifest.deployment.model = try JSON(
            printed: #"{"networks": {"proxy": {"external": true}, "default": {"ipam": {}}}}"#
        )
        let networks: [String: JSON] = isolate(manifest).entries("networks")
        let network: JSON = try #require(networks["default"])
        #expect(networks.count == 1)
        #expect(network["ipam"] == nil)
        #expect(network["internal"] == JSON.boolean(true))
        #expect(network.text("driver_opts", "com.docker.network.bridge.inhibit_ipv4") == "true")
    }

    @Test(arguments: ["volume", "bind"])
    func everyMountIsReplacedWithStagedData(type: String) {
        var mount = Deployment.Mount(source: Directory(path: "/data"), target: "/mnt")
        if type == "volume" { mount.volume = "fixed" } else { mount.link = Directory(path: "/srv/blog/link") }
        let declared: JSON = ["type": .text(type), "source": "fixed", "target": "/mnt"]
        var manifest = Manifest(of: [Deployment.Service(named: "web", ["volumes": [declared]], mounts: [mount])])
        manifest.deployment.model = ["volumes": ["fixed": ["name": "fixed", "external": true]]]
        let staged: JSON = ["type": "bind", "source": "/view/data", "target": "/mnt", "read_only": false]
        #expect(isolate(manifest).items("services", "web", "volumes") == [staged])
        #expect(isolate(manifest)["volumes"] == nil)

        manifest.stores[0].omission = .excluded
        let empty: JSON = ["type": "volume", "target": "/mnt"]
        #expect(isolate(manifest).items("services", "web", "volumes") == [empty])
    }

    @Test func serviceWithTheEngineSocketIsReportedAsUntested() {
        let socket = Deployment.Mount(source: Directory(path: "/run/docker.sock"), target: "/tmp/engine")
        var manifest = Manifest(of: [
            Deployment.Service(named: "proxy", mounts: [socket]),
            Deployment.Service(named: "web", ["depends_on": ["proxy": [:]]]),
        ])
        manifest.stores[0].omission = .hostAccess
        #expect(IsolatedModel(manifest, untested: []).untested == ["proxy needs the host's /run/docker.sock"])
        #expect(isolate(manifest).entries("services") == ["web": web([:])])
    }

    @Test(arguments: [
        (#"{"Mounts": [{"Type": "bind", "Source": "VIEW/data"}, {"Type": "volume", "Name": "new"}]}"#, true),
        (#"{"HostConfig": {"NetworkMode": "container:own"}}"#, true),
        (#"{"Mounts": [{"Type": "bind", "Source": "VIEW-other"}]}"#, false),
        (#"{"Mounts": [{"Type": "bind", "Source": "VIEW/link"}]}"#, false),
        (#"{"Mounts": [{"Type": "volume", "Name": "fixed"}]}"#, false),
        (#"{"HostConfig": {"NetworkMode": "host"}}"#, false),
        (#"{"HostConfig": {"NetworkMode": "container:other"}}"#, false),
        (#"{"NetworkSettings": {"Networks": {"proxy": {}}}}"#, false),
        (#"{"HostConfig": {"Privileged": true}}"#, false),
        (#"{"HostConfig": {"PortBindings": {"80/tcp": []}}}"#, false),
    ])
    func proofAcceptsOnlyTheCopysOwnMountsAndNetwork(inspected: String, isIsolated: Bool) async throws {
        let scratch = try Scratch()
        _ = try Program("ln", "-s", "..", scratch.file("link"))
        let site = ComposeSite(
            name: "app",
            definition: ComposeDefinition(directory: "/srv/blog"),
            docker: Docker(environment: [:]),
            protected: []
        )
        let copy = ApplicationCopy(site: site, context: StepContext(copy: "a") { _ in })
        let proof = IsolationProof(copy: copy, views: [Directory(resolving: scratch.path)], foreignVolumes: ["fixed"])
        var json: JSON = try JSON(printed: inspected.replacing("VIEW", with: scratch.path))
        json.set("Id", "own")
        if json.text("HostConfig", "NetworkMode").isEmpty { json.set("HostConfig", "NetworkMode", .text(copy.id)) }
        let error = await failure { () throws(PortError) in try proof.examine([Container(json: json)]) }
        #expect((error == nil) == isIsolated)
        try scratch.remove("link")
    }
}
