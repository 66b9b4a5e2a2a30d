"""Tests the testbed itself, without Holdfast."""

from testbed.compose.projects import PROJECTS, Django, EntangledBlog
from testbed.compose.servers import Servers
from testbed.support.answer import expect
from testbed.support.claims import wait_for

SECONDS = 120


def run(servers: Servers) -> None:
    blank = servers.add("blank")
    for name, kind in PROJECTS.items():
        engine = servers.add(name)
        project = kind(engine).up()
        project.write(1)
        project.write(2)
        engine.reboot()
        project.wait()
        project.write(3)
        expect(project.read() == [1, 2, 3], f"{name} has all its records")
        expect(project.text in project.request(project.page), f"the page of {name} shows its data")
        if isinstance(project, Django):
            wait_for("the worker to do its jobs", lambda project=project: not project.pending())
        if isinstance(project, EntangledBlog):
            expect(len(project.starts()) == 14, "seven mounts have recorded two starts each")
        expect(not project.on(blank).serves() and not blank.file(project.directory).exists(), f"another server has no {name}")
        expect(not blank.run("docker", "images", "--quiet"), "another server has no images")
        engine.kill()
