"""MongoDB is frozen and copied, drilled, restored and undone. A replica set keeps its configuration."""

from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.compose.servers import Servers
from testbed.support.answer import expect
from testbed.support.claims import wait_for
from testbed.support.programs import Failure

SECONDS = 200

SERVICES = """\
  documents:
    image: "mongo:8"
    environment: {MONGO_INITDB_ROOT_USERNAME: root, MONGO_INITDB_ROOT_PASSWORD: example-password}
    volumes: ["./documents:/data/db"]
  replicated: {image: "mongo:8", command: [--replSet, one], hostname: replicated, volumes: ["./replicated:/data/db"]}
"""
LOGIN = "-u root -p example-password --authenticationDatabase admin"


def ask(blog: Blog, script: str, service: str = "documents") -> str:
    """Waits until the server accepts the script."""
    answers = []

    def succeeds() -> bool:
        try:
            answers.append(blog.inside(service, f"mongo --quiet {LOGIN * (service == 'documents')} {service}/shop --eval '{script}'"))
        except Failure:
            return False
        return True

    wait_for(f"{service} to answer", succeeds)
    return answers[0].strip()


def run(servers: Servers) -> None:
    blog = Blog(servers.add("home"))
    blog.install()
    blog.engine.load("mongo:8")
    file = blog.file("compose.yaml")
    file.write_text(file.read_text().replace("services:\n", "services:\n" + SERVICES, 1))
    blog.up().write(1)
    ask(blog, "rs.initiate()", "replicated")
    ask(blog, 'db.orders.insertOne({state: "good"}, {writeConcern: {j: true}})')
    plan = Plan(blog).init()
    plan.expect_methods(hotCopies=["db"], coldCopies=["documents", "replicated"])
    plan.run(*plan.drill)
    plan.expect_no_copy()

    ask(blog, 'db.orders.updateOne({}, {$set: {state: "bad"}})')
    plan.run(*plan.restore)
    expect(ask(blog, "print(db.orders.findOne().state)") == "good", "the document and the login are restored")
    plan.execution("undo", plan.last_execution())
    expect(ask(blog, "print(db.orders.findOne().state)") == "bad", "an undo brings back the later state")
