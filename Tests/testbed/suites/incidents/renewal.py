"""Unattended certificate expiry, on a cluster set up by `holdfast init` and its bundles."""

import ssl
import time
from dataclasses import dataclass
from functools import partial

from testbed.clients.writes import writes
from testbed.clusters.namespace import NamespaceCluster
from testbed.hosts.namespace import NamespaceHost
from testbed.paths import DEPLOY
from testbed.suites.incidents.runner import CAN, Incident
from testbed.suites.variants.rules import hold
from testbed.support.answer import DONE
from testbed.support.programs import run

DAY: int = 86400
#: In seconds. etcd's clock cannot be moved, and `holdfast pki` issues nothing shorter than a day.
SHORT_LIFETIME: int = 80
OPENSSL_CA: str = """
[ca]
default_ca = short
[short]
database = short.index
new_certs_dir = .
serial = short.serial
default_md = sha256
copy_extensions = copy
policy = policy
[policy]
commonName = supplied
"""


@dataclass(frozen=True)
class Holder:
    host: NamespaceHost
    #: `agent`, `controller` or `etcd`.
    program: str

    @property
    def installed(self) -> str:
        return f"/etc/holdfast/{self.program}.crt"

    @property
    def renewed(self) -> str:
        return self.installed if self.program == "etcd" else f"/var/lib/holdfast/{self.program}/renewed.pem"

    def lasts_beyond(self, moment: float) -> bool:
        pem: str = self.host.read(self.renewed if self.host.file(self.renewed).exists() else self.installed)
        return ssl.cert_time_to_seconds(run("openssl", "x509", "-noout", "-enddate", input=pem).strip().partition("=")[2]) > moment

    def logged(self, words: str) -> int:
        return self.host.read(f"/var/log/holdfast-{self.program}.log").count(words)

    def shorten(self, desk: NamespaceHost) -> None:
        """Installs the same certificate with a short lifetime, and sends no signal."""
        desk.write("/srv/short.cnf", OPENSSL_CA)
        desk.write("/srv/short.index", "")
        desk.write("/srv/long.pem", self.host.read(self.installed) + self.host.read(f"/etc/holdfast/{self.program}.key"))
        authority: str = "acme/pki/etcd/ca" if self.program == "etcd" else "acme/pki/ca"
        end: str = time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + SHORT_LIFETIME))
        desk.do("openssl x509 -x509toreq -copy_extensions copy -in long.pem -key long.pem -out short.csr && "
                f"openssl ca -batch -notext -rand_serial -config short.cnf -cert {authority}.crt -keyfile {authority}.key "
                f"-enddate {end} -in short.csr -out short.crt")
        self.host.write(self.installed, desk.read("/srv/short.crt"))


def holders(cluster: NamespaceCluster) -> list[Holder]:
    everyone: list[Holder] = [Holder(host, program) for program in ("agent", "controller", "etcd") for host in cluster.agents]
    return [one for one in everyone if one.host.file(one.installed).exists()]


def wait_until_renewed(these: list[Holder], beyond: float) -> None:
    for one in these:
        NamespaceCluster.wait(f"the {one.program} on {one.host.label} to renew", partial(one.lasts_beyond, beyond))


def expect_unnoticed(incident: Incident) -> None:
    tried = [one for one in writes(incident.home) if one.asked > incident.began]
    refused = [one for one in tried if not one.is_taken]
    hold(2, tried and not refused, f"{len(refused)} of {len(tried)} writes were refused: {refused[:3]}")
    pages: list[str] = [one.text for one in incident.cluster.pager.pages if "certificate" in one.text]
    hold(5, not pages, f"a certificate that renews itself was paged: {pages[:1]}")
    incident.read.append(f"{len(tried)} writes, none refused")


def start_with_etcd(incident: Incident) -> None:
    cluster: NamespaceCluster = incident.cluster
    cluster.controller_count = 3
    incident.draft()
    # The default lease, and no failover merely because this machine is busy.
    cluster.plan["detection"] = {"confirm": "10s"}
    for host in (one.host for one in holders(cluster) if one.program == "etcd"):
        host.write("/srv/holdfast-etcd", (DEPLOY / "package.d/holdfast-controller/holdfast-etcd").read_text(), 0o755)
        settings: list[str] = [line for line in host.read("/etc/holdfast/etcd.env").splitlines() if line.startswith("ETCD_")]
        host.append("/etc/systemd/system/holdfast-etcd.service", f"Environment={' '.join(settings)}\nExecStart=/srv/holdfast-etcd\n")
        host.do("systemctl start holdfast-etcd holdfast-controller")
    incident.begin()


def run_with_short_lifetimes(incident: Incident) -> None:
    cluster: NamespaceCluster = incident.cluster
    start_with_etcd(incident)
    everyone: list[Holder] = holders(cluster)
    for one in everyone:
        one.shorten(cluster.desk)
    time.sleep(2 * SHORT_LIFETIME)
    hold(2, all(one.lasts_beyond(time.time()) for one in everyone), "a certificate has expired")
    hold(2, not any(one.logged("expired") for one in everyone if one.program != "etcd"), "a connection has outlived its certificate")
    expect_unnoticed(incident)

    # etcd's peers keep their connections, so only a restart shows that they accept each other's renewed certificates.
    leader: str = cluster.holdfast("status --output json").view["leader"]
    name, host = ("c3", cluster.west.hosts[1]) if leader != "c3" else ("c1", cluster.controller)
    rerun: str = host.do("sh -s controller", cluster.desk.read(f"/srv/acme/hosts/{host.known}"))
    hold(2, "nothing changed" in rerun, f"the old bundle has replaced a newer certificate: {rerun}")
    host.do("systemctl restart holdfast-etcd")
    cluster.wait("every etcd member to answer", lambda: host.type("holdfast-controller --check").code == DONE)

    host.do("mv /etc/holdfast/etcd-issuer.crt /srv")
    incident.expect_page(CAN, f"the expiring certificate of controller {name} in /etc/holdfast/etcd.crt")
    host.do("mv /srv/etcd-issuer.crt /etc/holdfast")
    cluster.wait("the page to resolve", lambda: not any("certificate" in one.text for one in cluster.pager.unresolved))

    incident.lifecycle.preflight.expect_ready(2)
    incident.lose(cluster.east)
    incident.expect_served(incident.away)

    # etcd refuses a renewed certificate once the member is revoked.
    member: NamespaceHost = cluster.west.hosts[1]
    ask: str = ("cd /etc/holdfast && etcdctl --cacert etcd-ca.crt --cert etcd.crt --key etcd.key "
                f"--endpoints https://{cluster.controller.known}:7424 get x")
    member.do(ask)
    cluster.desk.do("holdfast pki revoke acme/pki/etcd/issued/controller-c3.crt --all --dir acme/pki/etcd")
    cluster.controller.do("openssl crl -outform DER -out /etc/holdfast/etcd-ca.crl", cluster.desk.read("/srv/acme/pki/etcd/ca.crl"))
    hold(2, member.type(ask).code != DONE and Holder(cluster.controller, "etcd").logged("revoked"), "etcd admits a revoked member")


def use_earlier_root(cluster: NamespaceCluster) -> None:
    """The root of an earlier release allows no intermediate CA."""
    cluster.desk.write("/srv/root.cnf", "basicConstraints=critical,CA:TRUE,pathlen:0\nkeyUsage=critical,keyCertSign,cRLSign\n")
    root: str = cluster.desk.do("openssl x509 -in acme/pki/ca.crt -key acme/pki/ca.key -preserve_dates -clrext -extfile root.cnf")
    cluster.desk.write("/srv/acme/operator/ca.crt", root)
    for host in cluster.agents:
        host.write("/etc/holdfast/ca.crt", root)


def run_with_moved_clocks(incident: Incident) -> None:
    cluster: NamespaceCluster = incident.cluster
    incident.draft()
    use_earlier_root(cluster)
    # A jump of the wall clock closes fences that depend on leases.
    cluster.plan["fencing"] = "confirmed"
    cluster.plan["scenarios"]["region-failure"]["mode"] = "approval"
    everyone: list[Holder] = holders(cluster)
    full, revoked = Holder(cluster.witness.hosts[1], "agent"), Holder(cluster.west.hosts[1], "agent")
    full.host.add_disk("/var/lib/holdfast", 4)
    for one in everyone:
        one.host.set_clock(f"holdfast-{one.program}", 0)
    incident.begin()

    def move_clocks(days: int) -> float:
        for host in cluster.agents:
            host.step_clock(days * DAY)
        return time.time() + days * DAY

    full.host.fill("/var/lib/holdfast")
    move_clocks(190)
    cluster.wait("the full disk to be logged", lambda: full.logged("renewed.pem.candidate"))
    full.host.do("rm /var/lib/holdfast/other.log")
    # The revocation list is overdue from the second step on.
    for days in 190, 380, 570, 760:
        wait_until_renewed(everyone, move_clocks(days) + 364 * DAY)
    expect_unnoticed(incident)

    # The installed certificates have expired by now.
    cluster.desk.file("/etc/clock.so").write_bytes(cluster.controller.file("/etc/clock.so").read_bytes())
    cluster.desk.set_variables(LD_PRELOAD="/etc/clock.so", CLOCK_AHEAD=str(760 * DAY))
    cluster.desk.do("holdfast pki issue operator ada --renew --dir acme/pki && "
                    "for end in crt key; do cp acme/pki/issued/operator-ada.$end acme/operator/operator.$end; done")
    for one in everyone:
        one.host.do(f"systemctl restart holdfast-{one.program}")

    def wait_for_agents(without: NamespaceHost | None = None) -> None:
        def connected() -> set[str]:
            answer = cluster.holdfast("agents --output json", is_noted=False)
            return {one["agent"] for one in answer.view if one["isConnected"]} if answer.code == DONE else set()

        expected: set[str] = {host.known for host in cluster.agents if host is not without}
        cluster.wait(f"just {sorted(expected)} to be connected", lambda: connected() == expected)

    wait_for_agents()
    lost: NamespaceHost = revoked.host
    cluster.desk.do(f"holdfast pki revoke acme/pki/issued/agent-{lost.site.name}-{lost.known}.crt --dir acme/pki")
    cluster.controller.write("/etc/holdfast/ca.crl", cluster.desk.read("/srv/acme/pki/ca.crl"))
    wait_for_agents(without=lost)
    cluster.desk.do(f"holdfast add-host {lost.site.name}={lost.known} --renew --dir acme")
    lost.do("sh", cluster.desk.read(f"/srv/acme/hosts/{lost.known}"))
    wait_for_agents()
