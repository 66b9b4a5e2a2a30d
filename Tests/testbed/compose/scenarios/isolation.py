"""A drill touches nothing of production's and reaches nothing on the host, wherever it is killed."""

import json
from pathlib import Path

from testbed.compose.breakpoints import MUTATING, Breakpoints, crash, expect_end
from testbed.compose.plans import Plan
from testbed.compose.projects import EntangledBlog
from testbed.compose.servers import Servers
from testbed.support.answer import DONE, FAILED, expect
from testbed.support.claims import wait_for
from testbed.support.programs import Program

SECONDS = 600

# A web server and a resolver that log their requests. The resolver knows no name.
LISTENERS = """
import http.server, socket, threading
threading.Thread(target=http.server.HTTPServer(("", 2525), http.server.BaseHTTPRequestHandler).serve_forever).start()
resolver = socket.socket(type=socket.SOCK_DGRAM)
resolver.bind(("127.0.0.53", 53))
print("listening", flush=True)
while True:
    query, client = resolver.recvfrom(512)
    print(query, flush=True)
    resolver.sendto(query[:2] + bytes([0x81, 0x83]) + query[4:], client)
"""

PRODUCTION = """
docker inspect --format '{{.Id}} {{.State.Status}} {{.State.StartedAt}}' $(docker compose ps --all --quiet | sort)
docker network inspect --format '{{.Id}} {{json .Containers}}' proxy entangled_default host
docker volume inspect --format '{{.Mountpoint}} {{json .Labels}}' fixed outer entangled_device entangled_uploads entangled_database
docker ps --all --quiet --filter label=traefik.enable=true
"""


def reached(blog: EntangledBlog, container: str, address: str, log: Path) -> list[str]:
    """Which of the host's listeners get a request from the container."""
    gateway = "$(ip route | awk '/src/ { sub(\"0/.*\", 1, $1); print $1 }')"
    blog.engine.run("docker", "exec", container, "sh", "-c",
                    f"for host in {address} {gateway}; do timeout 5 wget -qO- http://$host:2525/http-{container} & done;"
                    f"timeout 5 nslookup dns-{container}.test; wait")
    return [kind for kind in ("http", "dns") if f"{kind}-{container}" in log.read_text()]


def examine_copy(blog: EntangledBlog, address: str, log: Path) -> None:
    containers = json.loads(blog.shell("docker inspect $(docker ps -qf label=holdfast.copy -f label=com.docker.compose.service)"))
    services = {one["Config"]["Labels"]["com.docker.compose.service"]: one for one in containers}
    expect(sorted(services) == ["db", "metrics", "web"], f"only the service that needs the engine is left out: {list(services)}")
    expect("blog.example.com" not in json.dumps(containers), "no label or variable announces the copy to a proxy")
    for name in "web", "metrics":
        expect(not reached(blog, services[name]["Id"][:12], address, log), f"the copy of {name} reaches nothing on the host")
    blog.engine.run("docker", "exec", services["web"]["Id"], "psql", "-c", "INSERT INTO posts VALUES (99)")


def run(servers: Servers) -> None:
    engine, address, log = servers.add("home"), servers.addresses["home"], servers.directory / "listeners.log"
    # Docker reads this file if /etc/resolv.conf names the stub of systemd-resolved.
    engine.run("install", "-D", "/etc/resolv.conf", "/run/systemd/resolve/resolv.conf")
    Program(engine.command("python3", "-c", LISTENERS), log, "/")
    blog = EntangledBlog(engine).up()
    wait_for("the listeners", lambda: "listening" in log.read_text())
    expect(reached(blog, "site", address, log) == ["http", "dns"], "production reaches both listeners")
    blog.write(1)
    plan = Plan(blog).init()
    blog.wait()

    def production() -> object:
        return blog.shell(PRODUCTION), blog.starts(), blog.read()

    before, volumes, breakpoints = production(), blog.shell("docker volume ls -q | sort"), Breakpoints(plan)
    breakpoints.watch(MUTATING)
    plan.run(*plan.drill)
    calls = breakpoints.calls.read_text().splitlines()
    expect(calls and production() == before, "a whole drill leaves production untouched")

    for number, call in enumerate(calls, 1):
        with breakpoints.after(MUTATING, plan.drill, number) as drill:
            crash(drill)
        expect(production() == before, f"production is untouched by a drill that is killed after docker {call}")
        resumed = plan.attempt(*plan.drill)
        expect(resumed.code in (DONE, FAILED), f"the drill ends when it is resumed after docker {call}: {resumed}")
        plan.expect_no_copy()

    with breakpoints.after("^compose .* start .*web", plan.drill) as drill:
        examine_copy(blog, address, log)
    expect_end(drill, DONE)
    expect(production() == before, "the copy's writes do not reach production")
    expect(blog.shell("docker volume ls -q | sort") == volumes, "no volume was added or removed")
