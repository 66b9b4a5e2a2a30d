"""A real Prometheus scrapes all controllers and agents while the leader's region dies. Rules and dashboard still get data."""

import json
import re
import urllib.parse
import urllib.request

from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import with_promotion
from testbed.clusters.printshop.postgres import begin, looked_at
from testbed.hosts.regions import APPLICATION, EAST, REGIONS, STATUS_PORT, WEST
from testbed.paths import DEPLOY
from testbed.suites.lab.lab import SEATS
from testbed.support import programs
from testbed.support.answer import expect

SECONDS = 60
MONITORING = DEPLOY / "monitoring"
# The second agent of each region has the usual port.
METRICS_PORT = 7430
CONTROLLERS = [f"{seat.region.address}:{METRICS_PORT}" for seat in SEATS]
AGENTS = [f"{region.address}:{STATUS_PORT}" for region in REGIONS]
PROMETHEUS = "127.0.0.1:9090"


def run_prometheus(lab):
    jobs = {"holdfast-controller": CONTROLLERS, "holdfast-agent": AGENTS}
    file = lab.directory / "prometheus.yaml"
    file.write_text(json.dumps({
        "global": {"scrape_interval": "2s", "evaluation_interval": "2s"}, "rule_files": [str(MONITORING / "alerts.yaml")],
        "scrape_configs": [{"job_name": job, "static_configs": [{"targets": targets}]} for job, targets in jobs.items()]}))
    programs.Program(["prometheus", f"--config.file={file}", f"--storage.tsdb.path={lab.directory}/tsdb", f"--web.listen-address={PROMETHEUS}"],
                     lab.units.logs / "prometheus.log", lab.directory)


def get(address, path):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{address}{path}", timeout=30) as answer:
        return answer.read().decode()


def query(expression):
    try:
        return json.loads(get(PROMETHEUS, f"/api/v1/query?query={urllib.parse.quote(expression)}"))["data"]["result"]
    except OSError:
        return []


def leads(address):
    try:
        return bool(get(address, "/leader"))
    except OSError:
        return False


def expect_clean_metrics():
    names = set()
    for address in CONTROLLERS + AGENTS:
        text = get(address, "/metrics")
        programs.run("promtool", "check", "metrics", input=text)
        names |= set(re.findall(r"^holdfast_\w+", text, re.MULTILINE))
    for file in "alerts.yaml", "dashboard.json":
        missing = set(re.findall(r"holdfast_\w+", (MONITORING / file).read_text())) - names
        expect(not missing, f"{file} has only metrics that the programs have: {missing}")


def run(lab):
    own_store = lab.cluster.store
    lab.cluster.store = lambda seat: own_store(seat) | {"status_listen": f"{seat.region.address}:{METRICS_PORT}"}
    lab.first = SEATS[0]
    begin(lab, with_promotion(looked_at(PLAN)))
    run_prometheus(lab)
    for name in "served", "ready":
        lab.wait_for(f"all controllers to say {name}", lambda name=name: len(query(f"holdfast_application_{name} == 1")) == len(SEATS))
    expect_clean_metrics()
    expect([leads(one) for one in CONTROLLERS] == [seat.id == lab.leader for seat in SEATS], "only the leader answers /leader")
    panels = json.loads((MONITORING / "dashboard.json").read_text())["panels"]
    for target in (target for panel in panels for target in panel.get("targets", [])):
        lab.wait_for(f"figures for {target['expr']}", lambda target=target: query(target["expr"].replace("$application", ".*")))

    began = float(query("vector(time())")[0]["value"][1])
    lab.kill(EAST)
    lab.wait_for("the move to be counted", lambda: len(query('holdfast_moves_total{kind="automatic", outcome="succeeded"} == 1')) == 2)
    lab.wait_for("the west to serve", lambda: len(query(
        f'holdfast_application_active{{region="{WEST.name}"}} == 1 and on (instance) holdfast_application_served == 1')) == 2)
    span = int(float(query("vector(time())")[0]["value"][1]) - began)
    for address in CONTROLLERS[1:]:
        answered = query(f'sum_over_time(up{{instance="{address}"}}[{span}s]) == on (instance) '
                         f'count_over_time(holdfast_application_frozen{{application="{APPLICATION}"}}[{span}s])')
        expect(answered, f"each answer of {address} mentions the application")
    lab.wait_for("the rule to see the lost controller", lambda: query('ALERTS{alertname="HoldfastControllerMissing"}'))
