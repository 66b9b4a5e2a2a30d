"""An environment variant is one file in `catalog`: one way in which real sites differ. Its first line says where it occurs.

It has no assertions. It defines a hook, which takes the `NamespaceCluster`, for each phase in which it changes something:

    outline         nothing exists yet: addresses, names, versions, paths
    hosts           the hosts are up, and empty
    servers         both PostgreSQL servers are initialized, but not started
    database        the primary runs, and is not copied yet
    files           the plan and the agents' files are drafted, and nothing of Holdfast runs
    after_apply     the plan is applied, and its records are adopted
    after_failback  the shop has moved and is back
    during_outage   the active region is lost, and the other one serves

Where operators must be notified of it beforehand, `NOTIFIED` is the text that has to appear, and `fix` what they do then: at once
if Holdfast says that it would stop a move, and otherwise when the lost region is back. Without `fix` they type the command that
`holdfast ready` names, if it says no.

If a page is allowed but not required, as when a planned move pauses writes, `PAGED` is the cause that it must name.
With `EACH_MOVE = True` it may come once for each move.

Two variants that share a tag in `ABOUT` are never drawn together: no server has two versions.
"""

import ast
import hashlib
import importlib
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).parent / "catalog"
MOMENTS = ("outline", "hosts", "servers", "database", "files", "after_apply", "after_failback", "during_outage", "fix")
FEWEST, MOST = 2, 4


@dataclass(frozen=True)
class Variant:
    name: str
    who: str
    notified: str | None
    paged: str | None
    each_move: bool
    about: frozenset[str]
    moments: frozenset[str]

    def act(self, moment: str, cluster: Any) -> None:
        if moment in self.moments:
            cluster.diary.note(f"variant {self.name}: {moment}")
            getattr(importlib.import_module(f"testbed.suites.variants.catalog.{self.name}"), moment)(cluster)


def read(file: Path) -> Variant:
    """Parses the file without importing it, so that listing variants needs no dependencies."""
    module = ast.parse(file.read_text())
    values = {target.id: one.value for one in module.body if isinstance(one, ast.Assign)
              for target in one.targets if isinstance(target, ast.Name)}
    moments = {one.name for one in module.body if isinstance(one, ast.FunctionDef)}
    if not moments or not moments <= set(MOMENTS):
        raise SystemExit(f"{file}: its functions must be some of {', '.join(MOMENTS)}")
    notified, paged, each_move, about = (
        ast.literal_eval(values[name]) if name in values else None for name in ("NOTIFIED", "PAGED", "EACH_MOVE", "ABOUT"))
    who = (ast.get_docstring(module) or "").partition("\n")[0]
    return Variant(file.stem, who, notified, paged, bool(each_move), frozenset((about or "").split()), frozenset(moments))


@cache
def known() -> dict[str, Variant]:
    return {file.stem: read(file) for file in sorted(FOLDER.glob("*.py"))}


def draw(seed: int) -> list[str]:
    """Each variant is ranked by its own hash, so a new one changes only the seeds that draw it."""

    def lot(name: str) -> bytes:
        return hashlib.sha256(f"{seed} {name}".encode()).digest()

    drawn: list[Variant] = []
    for name in sorted(known(), key=lot):
        if not any(known()[name].about & other.about for other in drawn):
            drawn.append(known()[name])
    return sorted(one.name for one in drawn[:FEWEST + lot("")[0] % (MOST - FEWEST + 1)])
