"""A server whose only data is a directory, with its backups in remote storage."""

import json

from testbed.services.storage import KEY

EXPORT = "export " + " ".join(f"{name}={value}" for name, value in KEY.items())
TAKE = "holdfast agent backup take files --config .holdfast/shop/agents/home/agent.json"
RECOVER = "holdfast recover sheet --source-stopped"


def lose(laptop):
    laptop.do("rm -rf shop.* .holdfast .cache uploads")


def set_up(laptop, location):
    lose(laptop)
    laptop.do("mkdir uploads && echo kept >uploads/note")
    answer = laptop.type(f"{EXPORT}; holdfast init --repository {location} --application shop --files uploads --allow-local --backup-only")
    laptop.do("cp .holdfast/shop/recovery-sheet.yaml sheet")
    return answer


def is_covered(laptop):
    view = json.loads(laptop.type("holdfast ready shop.yaml --output json").text)
    rows = (view[0] if isinstance(view, list) else view)["coverage"]
    return next(row["isCovered"] for row in rows if row["failure"] == "compromisedHost")
