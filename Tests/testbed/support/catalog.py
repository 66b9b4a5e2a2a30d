"""The kinds of checks, steps, DNS providers and channels, from the plan's schema, which the gate keeps current."""

import json

from testbed.paths import DEPLOY


def parameters() -> dict[str, list[str]]:
    """The parameters of each kind, by names such as `check http`."""
    definitions = json.loads((DEPLOY / "plan.schema.json").read_text())["definitions"]
    return {
        f"{noun} {rule['if']['properties']['uses']['const']}": list(rule["then"]["properties"]["with"].get("properties", {}))
        for noun in ("check", "step", "dns-provider", "channel") for rule in definitions[f"{noun}-parameters"]["allOf"]
    }
