"""Safety contract, 3.8, against BIND. The active site is gone, and the plan is one of the automatic level."""

import shutil

from testbed.suites.standalone.laptop import Terminal
from testbed.support.answer import DONE, FAILED, REFUSED, expect
from testbed.support.claims import wait_for
from testbed.support.programs import Program

SECONDS = 15
PLAN = """
version: 1
application: shop
objectives: {rpo: 1m}
regions: {east: {role: active}, west: {role: standby}, north: {role: witness}}
checks:
  up: {uses: hook, with: {hook: up}, critical: true, from: [local, vantage], timeout: 1m, every: 1m}
  lag: {uses: hook, with: {hook: lag}, measures: replication-lag, timeout: 1m, every: 1m}
dns:
  public:
    uses: rfc2136
    with: {server: "127.0.0.1:5353", zone: example.com, key_file: HOME/dns.key}
    records: [{name: shop.example.com, type: A, ttl: 5, values: {east: [192.0.2.10], west: [198.51.100.10]}}]
scenarios:
  lost:
    when: {verdict: [failed, unreachable]}
    mode: automatic
    runbook:
      - {id: start, uses: hook, with: {region: "{{target}}", hook: start}}
      - {id: dns, uses: dns.failover, with: {record: public, to: "{{target}}"}, needs: start}
  careful:
    failover: true
    runbook:
      - {id: ask, uses: approval, with: {question: "Go on?"}}
      - {id: dns, uses: dns.failover, with: {record: public, to: "{{target}}"}, needs: ask}
"""
COMMANDS = """
hooks:
  up: {run: 'test -e "up-$HOLDFAST_REGION" || exit 2'}
  lag: {run: 'echo "ok | replication_lag_seconds=$(cat lag)"'}
regions:
  east: {hooks: {start: {run: echo east >>effects}}}
  west: {hooks: {start: {run: echo west >>effects}}}
"""
NAMED = """
include "dns.key";
options { pid-file none; session-keyfile none; listen-on port 5353 { 127.0.0.1; }; recursion no; dnssec-validation no; };
controls { };
zone "example.com" { type primary; file "zone"; allow-update { key holdfast; }; };
"""
ZONE = "$TTL 5\n@ SOA ns hostmaster 1 60 60 60 5\n@ NS ns\nns A 127.0.0.1\nshop A 192.0.2.10\n"
MOVE = "holdfast run shop.yaml lost"
TOKEN = "_holdfast.shop.example.com"


def run(laptop):
    def address():
        return laptop.type("dig +short -p 5353 @127.0.0.1 shop.example.com").text.strip()

    def set_token(text):
        added = f'update add {TOKEN} 5 TXT "{text}"\n' if text else ""
        laptop.do("nsupdate -k dns.key", f"server 127.0.0.1 5353\nzone example.com\nupdate delete {TOKEN}\n{added}send\n")

    files = {"shop.yaml": PLAN.replace("HOME", str(laptop.home)), "shop.commands.yaml": COMMANDS, "named.conf": NAMED,
             "zone": ZONE, "lag": "600", "dns.key": laptop.do("tsig-keygen holdfast")}
    for name, text in files.items():
        laptop.write(name, text)
    laptop.type(f"{MOVE} --source-stopped east").must_be(REFUSED, "DNS public")
    # AppArmor's profile for /usr/sbin/named would keep it away from this directory.
    shutil.copy("/usr/sbin/named", laptop.home)
    Program(laptop.shell("exec ./named -g -n 1 -c named.conf"), laptop.file("named.log"), laptop.home)
    wait_for("BIND", lambda: address() == "192.0.2.10")

    set_token("v=1;app=shop;epoch=1;region=east")
    laptop.type(f"{MOVE} --source-stopped east --override readiness --accept-loss 1h").must_be(REFUSED, "a cluster guards shop")
    laptop.type("holdfast ready shop.yaml").must_be(FAILED, "a cluster guards shop")
    set_token("")
    laptop.type(f"{MOVE} --source-stopped east").must_be(REFUSED, "checks of west are down", "--accept-loss")
    laptop.write("up-west", "")
    laptop.type(f"{MOVE} --accept-loss 1h").must_be(REFUSED, "--source-stopped east")
    laptop.type(f"{MOVE} --accept-loss 1h --dry-run").must_be(DONE, "would move")
    expect(not laptop.lines("effects"), "nothing has run so far")

    terminal = Terminal(laptop, MOVE)
    terminal.answer("Accept this loss?", "yes\n")
    terminal.answer("type east", "east\n")
    terminal.end().must_be(DONE)
    expect(laptop.lines("effects") == ["west"] and address() == "198.51.100.10", "it has moved")

    laptop.write("up-east", "")
    laptop.write("lag", "0")
    laptop.type("holdfast ready shop.yaml").must_be(DONE)
    laptop.type(f"{MOVE} --source-stopped east").must_be(REFUSED, "from west to east")
    laptop.type(f"{MOVE} --source-stopped east --state-dir other").must_be(REFUSED, "last moved to west")

    # A cluster takes over the records while the runbook waits.
    laptop.type("holdfast run shop.yaml careful --source-stopped west").must_be(REFUSED, "--approve ask")
    terminal = Terminal(laptop, "holdfast run shop.yaml careful")
    terminal.answer("type west", "west\n")
    terminal.answer("Approve?", "")
    set_token("v=1;app=shop;epoch=1;region=west")
    terminal.answer(":", "y\n")
    terminal.answer("dns has failed", "q\n")
    terminal.end().must_be(FAILED)
    expect(address() == "198.51.100.10", "the cluster's records stay")
    set_token("")
    laptop.do("holdfast run shop.yaml careful --source-stopped west --retry dns")
    expect(address() == "192.0.2.10", "it has moved back")
