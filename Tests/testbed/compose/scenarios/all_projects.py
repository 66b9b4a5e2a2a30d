"""One command protects all projects of a host, and one recovers all or some. Fixed addresses and sidecars do not get in the way."""

from testbed.compose.engine import Engine
from testbed.compose.plans import holdfast
from testbed.compose.projects import Blog
from testbed.compose.servers import GATEWAY, Servers
from testbed.support.answer import DONE, FAILED, expect
from testbed.support.claims import wait_for
from testbed.support.programs import Program

SECONDS = 260

# The proxy needs the store at its address, and by a name from extra_hosts. The sidecar needs another host. One volume is the blog's.
WIKI = f"""
services:
  store:
    image: web:1
    command: httpd -f -p 172.30.9.250:80 -h /data
    init: true
    volumes: ["pages:/data", "uploads:/uploads"]
    networks: {{default: {{ipv4_address: 172.30.9.250}}}}
  proxy:
    image: web:1
    command: sh -c 'until wget -O /tmp/index.html http://vault/page; do sleep 0.2; done; exec httpd -f -p 80 -h /tmp'
    init: true
    extra_hosts: ["vault:172.30.9.250"]
    ports: ["8081:80"]
  sidecar:
    image: web:1
    command: sh -c 'timeout 3 wget -O /tmp/list http://{GATEWAY}:5001/ && exec sleep 1d'
    init: true
volumes: {{pages: {{}}, uploads: {{name: blog_uploads, external: true}}}}
networks: {{default: {{ipam: {{config: [{{subnet: 172.30.9.0/24}}]}}}}}}
"""


def wiki_page(engine: Engine) -> str:
    return engine.attempt("curl", "-fsS", "--max-time", "5", "http://127.0.0.1:8081/").stdout


def run(servers: Servers) -> None:
    Program(["python3", "-m", "http.server", "--bind", GATEWAY, "5001"], servers.directory / "mirror.log", servers.directory)
    home, repository = servers.add("home"), str(servers.directory / "repository")
    blog = Blog(home).up()
    blog.write(1)
    home.run("install", "-D", "/dev/stdin", "/srv/wiki/compose.yaml", input=WIKI)
    home.run("sh", "-ec", "docker compose up -d; docker compose exec -T store sh -c 'echo welcome >/data/page'", directory="/srv/wiki")
    wait_for("the wiki", lambda: wiki_page(home) == "welcome\n")

    init = ("init", "--repository", repository, "--allow-local", "--all")
    holdfast(home, *init).must_be(DONE, "It recovers all projects")
    holdfast(home, *init).must_be(DONE, "blog.commands.yaml already backs it up", "wiki.commands.yaml already backs it up")
    holdfast(home, "drill", "run", "/srv/wiki/wiki.yaml", "weekly").must_be(FAILED, "sidecar has exited", "untested")
    sheet = servers.directory / "sheet"
    sheet.write_text(blog.shell("cat .holdfast/blog/recovery-sheet.yaml"))
    home.kill()

    blank = servers.add("blank")
    recover = ("recover", str(sheet), "--source-stopped")
    holdfast(blank, *recover, "--application", "shop").must_be(FAILED, "has the plans of blog, wiki")
    holdfast(blank, *recover, "--application", "wiki").must_be(DONE, "wiki is restored")
    expect(wiki_page(blank) == "welcome\n" and not blank.file("/srv/blog").exists(), "only the wiki is recovered")
    holdfast(blank, *recover).must_be(DONE, "wiki is already on this server", "blog is restored")
    expect(blog.on(blank).read() == [1], "the blog is recovered with the same sheet")
