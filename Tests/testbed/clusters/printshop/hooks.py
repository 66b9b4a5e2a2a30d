"""Commands that agents run as hooks, each of which keeps count of its runs."""

from testbed.hosts.regions import SERVING, Region


class Hook:
    """A shell script; every run adds a line to a file before it does anything."""

    def __init__(self, directory, name, script, inspect=None):
        self.name = name
        self.runs_file = directory / f"{name}.runs"
        self.definition = {"command": ["/bin/sh", "-c", f"echo $HOLDFAST_ATTEMPT >> {self.runs_file}\n{script}"],
                           "timeout": "2m"}
        if inspect:
            self.definition["inspect"] = ["/bin/sh", "-c", inspect]

    @property
    def runs(self):
        return len(self.runs_file.read_text().splitlines()) if self.runs_file.exists() else 0


def of_region(region: Region, **hooks: Hook) -> dict[str, dict]:
    """The same hooks for the agents of a region."""
    return {agent: definitions(hooks) for agent in region.agents}


def of_serving_regions(**hooks):
    """The same hooks for the agents of both regions that serve."""
    return {agent: found for region in SERVING for agent, found in of_region(region, **hooks).items()}


def of_first_agents(**hooks):
    """The same hooks for one agent of each region that serves; the other one has none."""
    return {region.agents[0]: definitions(hooks) for region in SERVING}


def definitions(hooks):
    return {name: hook.definition for name, hook in hooks.items()}
