"""What a scenario is given: any number of blank servers on one network, with no route to anywhere else."""

from pathlib import Path

from testbed.compose.engine import Engine
from testbed.paths import BUILD
from testbed.support.claims import wait_for
from testbed.support.programs import Program, run

#: Where the servers reach the scenario's own listeners, such as a bucket or a mail relay.
GATEWAY = "192.0.2.1"
BUCKET = f"s3:http://{GATEWAY}:5000/backups/app"


class Servers:
    """Must be created in private network and mount namespaces."""

    def __init__(self, binaries: str, directory: Path) -> None:
        self.binaries, self.directory = Path(binaries), directory
        self.engines: list[Engine] = []
        self.addresses: dict[str, str] = {}
        self.credentials: dict[str, str] = {}
        run("ip", "-batch", "-", input=f"link set lo up\nlink add servers up type bridge\naddress add {GATEWAY}/24 dev servers\n")

    def add(self, name: str, settings: dict[str, object] | None = None) -> Engine:
        """Starts a server that has no image and no project. `settings` are added to Docker's daemon.json."""
        number = 10 + len(self.engines)
        address = self.addresses[name] = f"192.0.2.{number}"
        network = self.directory / f"{name}.network"
        network.touch()
        run("unshare", f"--net={network}", "true")
        run("ip", "link", "add", f"server{number}", "up", "master", "servers", "type", "veth", "peer", "eth0", "netns", network)
        run("nsenter", f"--net={network}", "ip", "-batch", "-",
            input=f"link set eth0 up\naddress add {address}/24 dev eth0\nroute add default via {GATEWAY}\n")
        engine = Engine(self.directory / name, network, self.binaries)
        engine.environment |= self.credentials
        engine.settings |= settings or {}
        self.engines.append(engine)
        engine.start()
        return engine

    def start_bucket(self) -> Program:
        """Serves `BUCKET`. Servers that are added later have its credentials."""
        self.credentials = {"AWS_ACCESS_KEY_ID": "example-key", "AWS_SECRET_ACCESS_KEY": "example-secret"}
        moto = Program([BUILD / "python/bin/python3", "-m", "moto.server", "--host", GATEWAY, "--port", "5000"],
                       self.directory / "bucket.log", "/", environment={"AWS_EC2_METADATA_DISABLED": "true"})
        wait_for("moto", lambda: "Running on" in moto.last_words())
        return moto

    def conclude(self) -> None:
        for engine in self.engines:
            engine.kill()
            run("umount", engine.network)
