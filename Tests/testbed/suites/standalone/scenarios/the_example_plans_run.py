"""The examples in deploy/examples/standalone, with stand-ins for docker, kubectl and aws. ServiceStepTests runs pilot-light.yaml."""

from testbed.paths import DEPLOY
from testbed.support.answer import DONE, FAILED, REFUSED, expect

SECONDS = 8
#: It logs its call, and fails if its second argument names a region that is down.
STAND_IN = '#!/bin/sh\necho "${0##*/} $*" >>"$HOME/calls"\ntest ! -e "$HOME/down-$2"\n'


def run(laptop):
    def called(*beginnings):
        calls = laptop.lines("calls")
        rest = iter(calls)
        expect(all(any(call.startswith(text) for call in rest) for text in beginnings), f"{calls} has {beginnings} in order")
        laptop.file("calls").unlink()

    for example in (DEPLOY / "examples/standalone").glob("*.yaml"):
        laptop.write(example.name, example.read_text())
    for name in ("docker", "kubectl", "aws"):
        laptop.write(f"../bin/{name}", STAND_IN, 0o755)
    for name in ("blog", "orders", "pilot-light"):
        expect("warning" not in laptop.do(f"holdfast plan lint {name}.yaml"), f"{name} has no warnings")
    laptop.do("cp orders.yaml alone.yaml")
    laptop.type("holdfast plan lint alone.yaml --standalone").must_be(DONE, "can be run standalone")
    for command in ("lint alone.yaml", "lint orders.yaml --no-standalone", "apply orders.yaml --reason test"):
        laptop.type(f"holdfast plan {command}").must_be(FAILED, "no-vantage-check")

    laptop.do("mkdir -p backups/latest uploads && echo good >uploads/a && tar -cf backups/latest/uploads.tar uploads")
    laptop.do("echo bad >uploads/a && cd backups/latest && touch blog.dump && sha256sum * >SHA256SUMS")
    laptop.do("holdfast drill run blog.yaml weekly")
    load = "docker exec --interactive  pg_restore --create --clean --if-exists --username"
    called("docker run", load, "docker rm")
    expect(laptop.do("cat uploads/a").split() == ["bad"], "the drill leaves the uploads alone")
    laptop.do("holdfast ready blog.yaml")
    laptop.do("holdfast run blog.yaml wrong-data --input set=latest --approve confirm")
    called("docker compose stop", "docker compose exec -T db pg_dump", "docker compose ps", load)
    expect(laptop.do("cat uploads/a kept/*/uploads/a").split() == ["good", "bad"], "the uploads are restored, the old ones kept")
    laptop.do("holdfast run blog.yaml server-lost --input set=latest --approve fetch,finish")
    called("docker compose ps", load, "docker compose up")

    laptop.write("down-us-east-1", "")
    laptop.do("holdfast run orders.yaml triage --approve decide")
    move = "holdfast run orders.yaml region-lost --source-stopped us-east-1"
    laptop.type(move).must_be(REFUSED, "--approve stopped")
    laptop.do(f"{move} --approve stopped")
    called("kubectl --context us-east-1 scale", "aws rds failover", "kubectl --context us-west-2 scale")
    laptop.do("holdfast run orders.yaml bad-release")
    called("kubectl --context us-west-2 rollout undo")
    laptop.file("down-us-east-1").unlink()
    laptop.do("holdfast run orders.yaml failback --source-stopped us-west-2")
    called("kubectl --context us-west-2 scale", "aws rds switchover", "kubectl --context us-east-1 scale")
