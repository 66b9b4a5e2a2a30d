"""Unmodified upstream applications: how each is installed, and how a client writes through its HTTP interface."""

import http.client
import json
import re
import shlex
import shutil
from abc import ABC, abstractmethod
from dataclasses import dataclass
from http.cookies import SimpleCookie
from urllib.parse import urlencode

from testbed.hosts.host import Host
from testbed.hosts.systemd import Machine
from testbed.paths import BUILD
from testbed.support.answer import expect

#: Where deploy/dev/install has put them.
INSTALLED = BUILD / "applications"
PASSWORD = "example-password"


@dataclass(frozen=True)
class Database:
    """A PostgreSQL cluster, and how the application reaches it."""

    cluster: str
    port: int
    #: An address, or the directory of the Unix socket.
    host: str


@dataclass(frozen=True)
class Response:
    status: int
    cookies: dict[str, str]
    text: str


class Application(ABC):
    #: Also that of its systemd unit, system user, database and role.
    name: str
    port: int
    #: A page that answers only with the database.
    page: str
    #: The SQL that lists the keys of all writes.
    query: str
    #: What only the first host makes, and the standby needs a copy of.
    files: tuple[str, ...] = ()

    def __init__(self, database: Database) -> None:
        self.database = database

    @abstractmethod
    def install(self, host: Machine) -> None:
        """Programs and configuration, on each host that serves."""

    @abstractmethod
    def create(self, host: Machine) -> None:
        """The schema and an account, once."""

    @abstractmethod
    def log_in(self, address: str) -> None:
        """Once: the session is in the database, and moves with it."""

    @abstractmethod
    def write(self, address: str, key: str) -> bool:
        """Whether the application has confirmed it."""

    def request(self, address: str, path: str, body: str | None = None, headers: dict[str, str] | None = None) -> Response:
        connection = http.client.HTTPConnection(address, self.port, timeout=20)
        try:
            connection.request("GET" if body is None else "POST", path, body, headers or {})
            response = connection.getresponse()
            cookies = SimpleCookie("; ".join(line.split(";")[0] for line in response.headers.get_all("Set-Cookie", [])))
            text = response.read().decode(errors="replace")
            return Response(response.status, {name: one.value for name, one in cookies.items()}, text)
        finally:
            connection.close()

    def write_unit(self, host: Host, *lines: str) -> None:
        host.do(f"useradd --system --create-home {self.name}")
        unit = ["[Service]", f"User={self.name}", *lines, "Restart=always", "RestartSec=5s", "[Install]", "WantedBy=multi-user.target"]
        host.write(f"/etc/systemd/system/{self.name}.service", "\n".join([*unit, ""]))


class Gitea(Application):
    """It opens no port without its database: it tries ten times, exits, and is restarted."""

    PROGRAM = INSTALLED / "gitea/bin/gitea"
    name, port, page, query = "gitea", 3000, "/api/healthz", "SELECT name FROM issue"
    files: tuple[str, ...] = ("/home/gitea", "/etc/gitea")
    token = ""

    def install(self, host: Host) -> None:
        shutil.copy(self.PROGRAM, host.file("/usr/local/bin"))
        self.write_unit(host, "ExecStart=/usr/local/bin/gitea web --config /etc/gitea/app.ini")
        host.write("/etc/gitea/app.ini", f"""RUN_USER = gitea
WORK_PATH = /home/gitea
[server]
OFFLINE_MODE = true
DISABLE_SSH = true
[database]
DB_TYPE = postgres
HOST = {self.database.host}:{self.database.port}
NAME = gitea
USER = gitea
PASSWD = {PASSWORD}
[security]
INSTALL_LOCK = true
[indexer]
ISSUE_INDEXER_TYPE = db
[cron.update_checker]
ENABLED = false
[log]
LEVEL = Warn
logger.router.MODE =
""")
        host.do("chown -R gitea /etc/gitea")

    def create(self, host: Host) -> None:
        def gitea(*words: str) -> str:
            return host.do(f"cd / && runuser -u gitea -- /usr/local/bin/gitea --config /etc/gitea/app.ini {shlex.join(words)}")

        gitea("migrate")
        said = gitea("admin", "user", "create", "--username", "ada", "--password", PASSWORD, "--email", "ada@example.com",
                     "--must-change-password=false", "--access-token", "--access-token-scopes", "all")
        self.token = re.findall(r"\b[0-9a-f]{40}\b", said)[-1]

    def log_in(self, address: str) -> None:
        expect(self.post(address, "/api/v1/user/repos", name="notes"), "Gitea creates a repository")

    def write(self, address: str, key: str) -> bool:
        return self.post(address, "/api/v1/repos/ada/notes/issues", title=key)

    def post(self, address: str, path: str, **fields: str) -> bool:
        headers = {"Authorization": f"token {self.token}", "Content-Type": "application/json"}
        return self.request(address, path, json.dumps(fields), headers).status == 201


class Django(Application):
    """Its admin site and flat pages under gunicorn. It starts without its database, and answers with errors."""

    name, port, page, query = "django", 8000, "/pages/health/", "SELECT name FROM auth_group"
    SETTINGS = """SECRET_KEY, ALLOWED_HOSTS, ROOT_URLCONF, SITE_ID, STATIC_URL = "example", ["*"], "urls", 1, "/static/"
INSTALLED_APPS = ["django.contrib." + app for app in "admin auth contenttypes sessions messages sites flatpages".split()]
MIDDLEWARE = ["django.contrib.sessions.middleware.SessionMiddleware", "django.middleware.csrf.CsrfViewMiddleware",
              "django.contrib.auth.middleware.AuthenticationMiddleware", "django.contrib.messages.middleware.MessageMiddleware"]
TEMPLATES = [dict(BACKEND="django.template.backends.django.DjangoTemplates", DIRS=["/opt/django/templates"], APP_DIRS=True,
                  OPTIONS=dict(context_processors=["django.template.context_processors.request",
                      "django.contrib.auth.context_processors.auth", "django.contrib.messages.context_processors.messages"]))]
DATABASES = dict(default=dict(ENGINE="django.db.backends.postgresql", NAME="django", USER="django", PASSWORD="{password}",
                              HOST="{host}", PORT={port}, CONN_MAX_AGE=600, CONN_HEALTH_CHECKS=True))
LOGGING = dict(version=1, loggers=dict(django=dict(handlers=[], propagate=False, level="CRITICAL")))
"""
    URLS = """from django.contrib import admin
from django.urls import include, path
urlpatterns = [path("admin/", admin.site.urls), path("pages/", include("django.contrib.flatpages.urls"))]
"""
    PAGE = "FlatPage.objects.create(url='/health/', title='health', content='ok').sites.add(1)"

    def __init__(self, database: Database) -> None:
        super().__init__(database)
        self.cookies: dict[str, str] = {}

    def install(self, host: Machine) -> None:
        shutil.copytree(INSTALLED / "django/lib/application", host.root / "opt/django")
        settings = self.SETTINGS.format(password=PASSWORD, host=self.database.host, port=self.database.port)
        host.write("/opt/django/settings.py", settings)
        host.write("/opt/django/urls.py", self.URLS)
        host.write("/opt/django/templates/flatpages/default.html", "{{ flatpage.content }}")
        self.write_unit(host, "WorkingDirectory=/opt/django", "Environment=DJANGO_SETTINGS_MODULE=settings",
                        'ExecStart=python3 -m gunicorn -b :8000 --threads 4 -t 120 "django.core.wsgi:get_wsgi_application()"')
        host.run("chown", "-R", "django", "/opt/django")

    def create(self, host: Machine) -> None:
        host.run("runuser", "-u", self.name, "--", "sh", "-ec", f"""cd /opt/django
            export DJANGO_SETTINGS_MODULE=settings DJANGO_SUPERUSER_PASSWORD={PASSWORD}
            python3 -m django migrate; python3 -m django createsuperuser --noinput --username ada --email ada@example.com
            python3 -m django shell -c "{self.PAGE}" """)

    def log_in(self, address: str) -> None:
        self.cookies = self.request(address, "/admin/login/").cookies
        self.cookies |= self.post(address, "/admin/login/", username="ada", password=PASSWORD).cookies
        expect("sessionid" in self.cookies, "Django lets ada log in")

    def write(self, address: str, key: str) -> bool:
        response = self.post(address, "/admin/auth/group/add/", name=key)
        # A redirect to the login page has no message of success.
        return response.status == 302 and "messages" in response.cookies

    def post(self, address: str, path: str, **fields: str) -> Response:
        headers = {"Cookie": "; ".join(f"{name}={value}" for name, value in self.cookies.items()),
                   "Content-Type": "application/x-www-form-urlencoded", "X-CSRFToken": self.cookies["csrftoken"]}
        return self.request(address, path, urlencode(fields), headers)
