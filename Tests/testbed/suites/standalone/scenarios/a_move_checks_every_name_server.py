"""Safety contract, 3.4 and 3.8, against BIND: a hidden primary, and name servers that are stale, lame, silent or unknown."""

import shutil
import socket

from testbed.support import programs
from testbed.support.answer import DONE, FAILED, REFUSED
from testbed.support.claims import wait_for

SECONDS = 20
PRIMARY, STALE, LAME, SILENT = "127.0.0.2", ("127.0.0.3", "127.0.0.4", "::1"), "127.0.0.5", "127.0.0.6"
PLAN = """
version: 1
application: shop
regions: {east: {role: active}, west: {role: standby}}
dns:
  public:
    uses: rfc2136
    with: {server: 127.0.0.2, zone: example.com, key_file: HOME/dns.key}
    record: {name: shop.example.com, type: A, ttl: 5, values: {east: [192.0.2.10], west: [198.51.100.10]}}
scenarios:
  move:
    failover: true
    runbook: [{id: dns, uses: dns.failover, with: {record: public, to: "{{target}}"}, timeout: 5s}]
  switchover:
    failover: true
    runbook: [{id: dns, uses: dns.failover, with: {record: public, to: "{{target}}"}, timeout: 5s}]
  repair:
    runbook: [{id: start, uses: hook, with: {region: "{{source}}", hook: start}}]
"""
ZONE = f"""$TTL 5
@ SOA hidden hostmaster 1 60 60 60 5
@ NS two
@ NS six
@ NS lame
@ NS glueless.example.net.
@ NS unknown.example.net.
two A {SILENT}
two A {STALE[0]}
six AAAA {STALE[2]}
lame A {LAME}
shop A 192.0.2.10
shop AAAA 2001:db8::10
"""
MOVE, READY, REPAIR = "holdfast run shop.yaml move --source-stopped east", "holdfast ready shop.yaml", "holdfast run shop.yaml repair"


def start_bind(laptop, name, addresses, zone="example.com"):
    """Each is a primary, so none follows another."""
    for address in addresses:
        programs.run("ip", "address", "replace", address, "dev", "lo")
    listed = "".join(f"{address}; " for address in addresses)
    laptop.write(f"{name}.zone", ZONE)
    laptop.write(f"{name}.conf", f"""include "dns.key"; controls {{ }};
        options {{ pid-file none; session-keyfile none; listen-on {{ {listed} }}; listen-on-v6 {{ {listed} }};
            recursion no; notify no; dnssec-validation no; }};
        zone "{zone}" {{ type primary; file "{name}.zone"; update-policy {{ grant holdfast name other.{zone} A;
            grant holdfast name shop.{zone} A; grant holdfast name _holdfast.shop.{zone} TXT; }}; }};""")
    programs.Program(laptop.shell(f"exec ./named -g -n 1 -c {name}.conf"), laptop.file(f"{name}.log"), laptop.home)
    wait_for("BIND", lambda: "hostmaster" in laptop.type(f"dig +short +tries=1 +time=1 @{addresses[0]} {zone} SOA").text)


def run(laptop):
    def update(server, name, record):
        change = f"update delete {name}.example.com {record.split()[0]}\nupdate add {name}.example.com 5 {record}"
        laptop.do("nsupdate -k dns.key", f"server {server}\nzone example.com\n{change}\nsend\n")

    programs.run("sysctl", "net.ipv4.ip_unprivileged_port_start=53")
    laptop.write("shop.yaml", PLAN.replace("HOME", str(laptop.home)))
    laptop.write("shop.commands.yaml", "hooks: {start: {run: 'true'}}")
    laptop.write("dns.key", laptop.do("tsig-keygen holdfast"))
    laptop.append("/etc/hosts", f"{STALE[1]} glueless.example.net\n")
    # AppArmor's profile for /usr/sbin/named would keep it away from this directory.
    shutil.copy("/usr/sbin/named", laptop.home)
    start_bind(laptop, "primary", [PRIMARY])
    start_bind(laptop, "stale", STALE)
    start_bind(laptop, "lame", [LAME], "example.org")

    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        silent.bind((SILENT, 53))
        laptop.do("mkdir primary.zone.jnl")
        laptop.type(READY).must_be(FAILED, "SERVFAIL to a test write")
        laptop.type("holdfast run shop.yaml switchover --source-stopped east").must_be(REFUSED, "SERVFAIL to a test write")
        laptop.do("rmdir primary.zone.jnl")
        update(PRIMARY, "other", "A 192.0.2.99")
        laptop.type(READY).must_be(DONE, "has serial 1", "lame delegation", SILENT, "unknown.example.net", "AAAA 2001:db8::10")
        update(STALE[0], "shop", "A 192.0.2.9")
        laptop.type(READY).must_be(FAILED, *(f"({address}) answers 192.0.2.9" for address in STALE))
        laptop.type(MOVE).must_be(FAILED, "AAAA 2001:db8::10", "still answers 192.0.2.9")
        update(STALE[0], "shop", "A 198.51.100.10")
        laptop.type(f"{MOVE} --retry dns").must_be(DONE)

    laptop.write("shop.yaml", PLAN.replace("HOME", "/nowhere"))
    laptop.type(REPAIR).must_be(DONE)
    laptop.type(f"{REPAIR} --state-dir other").must_be(REFUSED, "last moved to west")
    update(PRIMARY, "_holdfast.shop", 'TXT "v=1;app=shop;epoch=1;region=west"')
    laptop.type(f"{REPAIR} --override readiness").must_be(REFUSED, "a cluster guards shop")
