"""The Compose projects in `examples`, and their clients. A record is a row and an uploaded file, written over HTTP."""

import copy
import itertools
import json
import re
import shutil
from pathlib import Path
from typing import Self

from testbed.compose.engine import Engine
from testbed.suites.applications.products import PASSWORD
from testbed.support.claims import wait_for
from testbed.support.programs import Failure

EXAMPLES = Path(__file__).with_name("examples")


def content(number: int) -> str:
    return f"the file of record {number}"


def numbers(page: str) -> list[int]:
    return sorted(int(line) for line in page.splitlines()[1:])


class Project:
    name: str
    #: Those that a real server would pull.
    images: tuple[str, ...]
    port: int
    #: A page that reads the database, and a text on it.
    page: str
    text: str
    #: Followed by a record's number, the path of its file.
    files: str

    def __init__(self, engine: Engine) -> None:
        self.engine = engine
        #: As the server sees them.
        self.directory = Path("/srv") / self.name
        self.url = f"http://127.0.0.1:{self.port}"

    def on(self, engine: Engine) -> Self:
        """A client with the same credentials for another server. It changes nothing there."""
        other = copy.copy(self)
        other.engine = engine
        return other

    def install(self) -> None:
        """Puts the files on the server. Call it before `up` to edit them."""
        shutil.copytree(EXAMPLES / self.name, self.engine.file(self.directory))

    def up(self) -> Self:
        """Installs the project if necessary, starts it, and waits until it serves."""
        if not self.engine.file(self.directory).exists():
            self.install()
        self.engine.load(*self.images)
        try:
            self.compose("up", "--detach", "--pull", "never")
            self.initialise()
            self.wait()
        except Failure as failure:
            raise Failure(f"{failure}\n{self.compose('logs', '--tail', '20')}") from None
        return self

    def initialise(self) -> None:
        """What an administrator does after the first start."""

    def compose(self, *words: str) -> str:
        return self.engine.run("docker", "compose", *words, directory=self.directory)

    def file(self, name: str) -> Path:
        return self.engine.file(self.directory / name)

    def shell(self, script: str) -> str:
        return self.engine.run("sh", "-ec", script, directory=self.directory)

    def inside(self, service: str, script: str) -> str:
        return self.compose("exec", "-T", service, "sh", "-ec", script)

    def request(self, path: str, *options: str, input: str = "") -> str:
        """Runs curl on the server. Any status from 400 is a `Failure`."""
        return self.engine.run("curl", "-sS", "--fail-with-body", "--max-time", "30", *options, self.url + path, input=input)

    def serves(self, path: str | None = None) -> bool:
        try:
            self.request(path or self.page)
        except Failure:
            return False
        return True

    def wait(self) -> None:
        wait_for(f"{self.name} to serve", self.serves, pause=0.3)

    def write(self, number: int) -> None:
        """Raises `Failure` unless the application acknowledges the record."""
        self.request(f"{self.files}{number}", "--data-binary", content(number))

    def rows(self) -> dict[int, str]:
        """The path of each record's file."""
        return {number: f"{self.files}{number}" for number in numbers(self.request(self.page))}

    def read(self) -> list[int]:
        """The numbers of all records, in order. Raises `Failure` if the file of a row is missing or wrong."""
        rows = self.rows()
        for number, path in rows.items():
            if (found := self.request(path)) != content(number):
                raise Failure(f"the file of record {number} in {self.name} contains {found!r}")
        return sorted(rows)


class Blog(Project):
    """A CGI script with PostgreSQL, which starts quickly. Its front page is static, and works without the data."""

    name, port, page, text, files = "blog", 8080, "/cgi-bin/posts", "Latest posts", "/cgi-bin/posts?"
    images = ("web:1", "postgres:15")


class EntangledBlog(Blog):
    """The blog, with every setting that another project name does not isolate."""

    name = "entangled"

    def install(self) -> None:
        super().install()
        shutil.copytree(EXAMPLES / Blog.name, self.engine.file(self.directory), dirs_exist_ok=True)
        self.engine.run("mkdir", "-p", *(f"/srv/storage/{name}" for name in ("absolute", "device", "linked")))
        self.engine.run("ln", "-s", "/srv/storage/linked", self.directory / "link")
        self.engine.run("docker", "volume", "create", "outer")
        self.engine.run("docker", "network", "create", "proxy")

    def starts(self) -> list[str]:
        """One line for each of production's mounts and each start of a container on it. A drill must add none."""
        return self.inside("web", "grep . /mnt/*/starts").splitlines()


class Gitea(Project):
    """With PostgreSQL inside the project directory, and no health check. A record is an issue with an attachment."""

    name, port, page, text, files = "gitea", 3000, "/ada/notes", "README.md", "/attachments/"
    images = ("gitea/gitea:1.25", "postgres:15")
    ISSUES = "/api/v1/repos/ada/notes/issues"
    authorisation: tuple[str, ...] = ()

    def initialise(self) -> None:
        if self.authorisation:
            return
        wait_for("Gitea to create its schema", lambda: self.serves("/api/healthz"), pause=0.5)
        output = self.compose("exec", "-T", "--user", "git", "server", "gitea", "admin", "user", "create", "--username", "ada",
                              "--password", PASSWORD, "--email", "ada@example.com", "--must-change-password=false",
                              "--access-token", "--access-token-scopes", "all")
        self.authorisation = ("--oauth2-bearer", re.findall(r"\b[0-9a-f]{40}\b", output)[-1])
        self.request("/api/v1/user/repos", *self.authorisation, "--json", json.dumps({"name": "notes", "auto_init": True}))

    def write(self, number: int) -> None:
        issue = json.loads(self.request(self.ISSUES, *self.authorisation, "--json", json.dumps({"title": str(number)})))
        self.request(f"{self.ISSUES}/{issue['number']}/assets", *self.authorisation,
                     "--form", f"attachment=@-;filename={number}.txt", input=content(number))

    def rows(self) -> dict[int, str]:
        """An issue without an attachment is an unacknowledged write, and is left out."""
        pages = (json.loads(self.request(f"{self.ISSUES}?limit=50&page={page}")) for page in itertools.count(1))
        return {int(issue["title"]): self.files + asset["uuid"]
                for issues in itertools.takewhile(bool, pages) for issue in issues for asset in issue["assets"]}


class Django(Project):
    """Built on the server. It has MariaDB, a worker, and Redis on an anonymous volume."""

    name, port, page, text, files = "django", 8000, "/", "Latest notes", "/notes/"
    images = ("django:5.2", "mariadb:10.11", "redis:7")

    def pending(self) -> list[int]:
        """The records whose job the worker has not done yet."""
        return numbers(self.request("/pending"))
