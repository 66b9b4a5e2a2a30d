"""The one server of a history: it has production, the backups and `holdfast`, all in memory."""

import json
import os
import shlex
from pathlib import Path
from typing import Any

from testbed.hosts.host import Diary, Host
from testbed.services.postgres import AS_POSTGRES
from testbed.support.programs import run

HOME = Path("/var/lib/postgresql")

#: It has no queries: Holdfast must find a bad copy without them.
PLAN: str = """
version: 1
application: shop
objectives: {rto: 1h, rpo: 3d}
regions: {home: {role: active}}
checks:
  backups: {uses: backup, timeout: 1m, every: 5m, with: {backup: main}}
scenarios:
  restore-test:
    runbook:
      - {id: test, uses: backup.test, with: {region: home, backup: main}}
  restore:
    inputs: {to: {description: "a time, a backup or latest"}}
    runbook:
      - {id: restore, uses: backup.restore, with: {region: home, backup: main, to: "{{inputs.to}}"}}
      - {id: stop, uses: hook, with: {region: home, hook: stop}, needs: restore}
      - {id: switch, uses: backup.switch, with: {region: home, backup: main}, needs: stop}
      - {id: start, uses: hook, with: {region: home, hook: start}, needs: switch}
drills:
  weekly: {scenario: restore-test, every: 7d}
"""


class Server(Host):
    label: str = "server"

    def __init__(self, binaries: str, diary: Diary, zone: str) -> None:
        self.diary = diary
        self.variables: dict[str, str] = {
            "HOME": str(HOME), "PATH": f"{HOME}/programs/bin:/usr/sbin:/usr/bin:{HOME}/bin", "LANG": "C.UTF-8", "TZ": zone,
            "LD_LIBRARY_PATH": os.environ.get("LD_LIBRARY_PATH", ""),
        }
        run("ip", "link", "set", "lo", "up")
        run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", HOME)
        run("mount", "--bind", "--mkdir", binaries, HOME / "bin")
        run("mount", "-t", "tmpfs", "tmpfs", "/dev/shm")
        self.do("install -d -o postgres db backups wal")

    def file(self, path: str) -> Path:
        """A relative path starts in the home directory, as commands do."""
        return HOME / path

    def shell(self, command: str) -> list[str]:
        variables: list[str] = [f"{name}={value}" for name, value in self.variables.items()]
        return ["env", "-i", f"--chdir={HOME}", *variables, "bash", "-euo", "pipefail", "-c", command]

    def as_postgres(self, command: str) -> str:
        return self.do(f"{shlex.join(AS_POSTGRES)} {command}")

    def configure(self, commands: dict[str, Any]) -> None:
        hooks: dict[str, Any] = {"stop": {"command": ["/usr/bin/touch", "stopped"]}, "start": {"command": ["/bin/rm", "stopped"]}}
        self.write("shop.yaml", PLAN)
        self.write("shop.commands.yaml", json.dumps(commands | {"hooks": hooks}))
        self.do("cat shop.commands.yaml")

    @property
    def is_application_stopped(self) -> bool:
        return self.file("stopped").exists()

    def create_key(self, encryption: str) -> tuple[str, dict[str, list[str]]]:
        """Returns the filter that encrypts, and the setting that decrypts. Key derivation is as cheap as each tool allows."""
        key: Path = self.file("key")
        if not encryption:
            return "cat", {}
        if encryption == "age":
            recipient: str = self.do("age-keygen -o key; age-keygen -y key").strip()
            return f"age -r {recipient}", {"decrypt": ["/usr/bin/age", "-d", "-i", str(key)]}
        self.do("install -o postgres -m 600 /dev/stdin key", "example")
        if encryption == "gpg":
            command: str = f"/usr/bin/gpg -q --batch --no-autostart --no-symkey-cache --homedir {HOME}/gpg --passphrase-file {key}"
            self.file("gpg").mkdir(0o700)
            return f"{command} --s2k-count 65536 --symmetric", {"decrypt": [*command.split(), "-d"]}
        command = f"/usr/bin/openssl enc -aes-256-cbc -iter 1 -pass file:{key}"
        return command, {"decrypt": [*command.split(), "-d"]}
