"""PostgreSQL and MariaDB are restored to a time between two backups, and each restored row has its file."""

import time

from testbed.compose.plans import Plan
from testbed.compose.projects import Blog, Django, Project
from testbed.compose.servers import Servers
from testbed.support.answer import expect

SECONDS = 300


def a_second_of_its_own() -> str:
    """The binary log has whole seconds, and a file may be a second later than its row."""
    second = int(time.time()) + 2
    time.sleep(second + 2.1 - time.time())
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(second))


def restore_to_a_time(project: Project, damage: str, service: str) -> Plan:
    project.up().write(1)
    plan = Plan(project, str(project.engine.directory / "repository")).init()
    project.write(2)
    moment = a_second_of_its_own()
    project.write(3)
    project.inside(service, damage)
    # No backup has followed that time yet.
    plan.run(*plan.restore, "--input", f"to={moment}")
    expect(project.read() == [1, 2], f"{project.name} has the rows and files of {moment}: {project.rows()}")
    project.write(4)
    plan.run(*plan.take)
    return plan


def run(servers: Servers) -> None:
    blog = Blog(servers.add("postgres"))
    plan = restore_to_a_time(blog, "psql -c 'DELETE FROM posts'; rm /uploads/1.txt", "web")
    expect(blog.inside("web", "ls /uploads").split() == ["1.txt", "2.txt", "4.txt"], "no later file is restored")
    # The restored server has a timeline of its own.
    blog.write(5)
    moment = a_second_of_its_own()
    blog.write(6)
    plan.run(*plan.take)
    blog.engine.kill()
    recovered = blog.on(servers.add("blank"))
    plan.recover(recovered.engine, "--to", moment)
    expect(recovered.read() == [1, 2, 4, 5], f"a blank server is recovered to {moment}")
    recovered.engine.kill()

    notes = Django(servers.add("mariadb"))
    notes.install()
    notes.shell("sed -i 's/command: --transaction/command: --log-bin=binlog --binlog-format=ROW --transaction/' compose.yaml")
    restore_to_a_time(notes, "mariadb -uroot -pexample-root-password -e 'DROP DATABASE notes'", "db")
