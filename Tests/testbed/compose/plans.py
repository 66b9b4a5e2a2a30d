"""What an operator does with Holdfast in a project's directory."""

import json
from typing import Any, Self

from testbed.compose.engine import Engine
from testbed.compose.projects import Project
from testbed.support.answer import DONE, Answer, expect


def holdfast(engine: Engine, *words: str, directory: str = "/") -> Answer:
    done = engine.attempt("holdfast", *words, directory=directory)
    return Answer(f"holdfast {' '.join(words)}", done.returncode, done.stdout, done.stderr)


class Plan:
    def __init__(self, project: Project, repository: str | None = None) -> None:
        """The default repository is a directory that all servers share."""
        self.project, self.engine = project, project.engine
        self.repository = repository or str(self.engine.directory.with_name("repository"))
        self.file = f"{project.name}.yaml"
        #: The operator's copy, which outlives the server.
        self.password = self.engine.directory.with_name("password")
        self.drill = ("drill", "run", self.file, "weekly")
        self.restore = ("run", self.file, "restore")

    @property
    def take(self) -> tuple[str, ...]:
        file = self.project.shell(f'ls "$PWD"/.holdfast/{self.project.name}/agents/*/agent.json').strip()
        return "agent", "backup", "take", "app", "--config", file

    def attempt(self, *words: str) -> Answer:
        return holdfast(self.engine, *words, directory=str(self.project.directory))

    def run(self, *words: str) -> Answer:
        return self.attempt(*words).must_be(DONE)

    def init(self) -> Self:
        project = self.project
        self.run("init", "--repository", self.repository, "--application", project.name, *["--allow-local"] * self.repository.startswith("/"),
                 "--web", project.url + project.page, "--contains", project.text)
        file = project.directory / f"{project.name}.password"
        # In a Git checkout, it is elsewhere.
        if self.engine.file(file).exists():
            self.engine.run("cp", "-p", file, self.password)
        return self

    def configure(self, **settings: object) -> None:
        # deploy/bench imports this module before it installs packages.
        import yaml  # type: ignore[import-untyped]

        file = self.project.file(f"{self.project.name}.commands.yaml")
        commands = yaml.safe_load(file.read_text())
        commands["backups"]["app"]["compose"].update(settings)
        file.write_text(yaml.safe_dump(commands))
        # This regenerates the agent's file, whatever its verdict.
        self.attempt("ready", self.file)

    def last_execution(self) -> str:
        words = self.run("executions", "list", "--plan", self.file).text.split()
        numbers = [word.removeprefix(f"{self.project.name}-") for word in words if word.startswith(f"{self.project.name}-")]
        return f"{self.project.name}-{max(int(number) for number in numbers if number.isdigit())}"

    def execution(self, action: str, name: str) -> None:
        self.run("executions", action, name, "--plan", self.file, "--reason", "a test")

    def recover(self, blank: Engine, *options: str) -> None:
        expect(not blank.run("docker", "images", "--quiet"), "the new server has no images")
        done = holdfast(blank, "recover", self.repository, "--password-file", str(self.password), "--source-stopped", *options).must_be(DONE)
        expect("to undo" not in done.text, "no undo is offered on a blank server")

    def manifest(self) -> Any:
        """That of the newest backup, as plain restic reads it."""
        return json.loads(self.engine.run("restic", "--quiet", "--repo", self.repository, "--password-file", self.password,
                                          "dump", "--path=/application.json", "latest", "application.json"))

    def expect_methods(self, **methods: list[str]) -> None:
        """The services under `dumps`, `hotCopies` and `coldCopies`. What is not named is empty."""
        manifest = self.manifest()
        found = {key: [one["service"] for one in manifest.get(key, [])] for key in ("dumps", "hotCopies")}
        found["coldCopies"] = list(manifest["coldCopies"])
        expect({key: names for key, names in found.items() if names} == methods, f"the methods are {methods}: {found}, {manifest['coldCopies']}")

    def expect_no_copy(self) -> None:
        left = self.project.shell("docker ps -aqf label=holdfast.copy; docker network ls -qf label=holdfast.copy;"
                                  "find /srv /var/lib/docker -maxdepth 2 -path '*/.holdfast-copies/*'")
        expect(not left, f"the drill has left nothing behind: {left}")
