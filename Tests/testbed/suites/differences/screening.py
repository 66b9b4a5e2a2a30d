"""Finds out, before Holdfast starts, which differences are likely to need a move of their own.

The moves decide the verdicts: a difference that is missed here only costs time, because its group fails and is bisected.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace

from testbed.hosts.host import Diary
from testbed.suites.differences.cluster import DifferencesCluster, Fingerprint, changes, is_locked_out
from testbed.suites.differences.configuration import Difference, Loading
from testbed.support.answer import expect

Group = list[Difference]

#: Neighbours in pg_settings have similar effects, so most runs of this many have no effect at all.
SCREENED_TOGETHER: int = 16
#: In seconds: how long the workload and the replay of a commit may take here.
PATIENCE: int = 3


def groups(differences: Sequence[Difference], size: int) -> list[Group]:
    """Few groups, in none of which two differences have the same subject."""
    found: list[Group] = []
    alone: list[Group] = []
    for one in differences:
        if not one.can_be_combined:
            alone.append([one])
        elif group := next((group for group in found if len(group) < size and all(one.subject != other.subject for other in group)), None):
            group.append(one)
        else:
            found.append([one])
    return found + alone


def halves(group: Group) -> tuple[Group, Group]:
    return group[:len(group) // 2], group[len(group) // 2:]


def culprits(differences: Sequence[Difference], passes: Callable[[Group], bool], diary: Diary) -> list[Difference]:
    def search(group: Group) -> Iterator[Difference]:
        has_passed: bool = passes(group)
        diary.note(f"{passes.__name__}: {has_passed} for {len(group)} from {group[0].name}")
        if not has_passed:
            yield from group if len(group) == 1 else (one for part in parts(group) for one in search(part))

    def parts(group: Group) -> Sequence[Group]:
        # Culprits are often neighbours, and then halving down to pairs only adds steps.
        return [group[start:start + 4] for start in range(0, len(group), 4)] if len(group) > 4 else [[one] for one in group]

    # Groups without a restart are much faster.
    restarted: Group = [one for one in differences if one.loading is Loading.RESTART]
    kinds: list[Group] = [restarted, [one for one in differences if one not in restarted]]
    return [one for kind in kinds for group in groups(kind, SCREENED_TOGETHER) for one in search(group)]


@dataclass
class Screening:
    #: On a primary, they change the workload's results.
    noticed: list[Difference]
    #: Those of them with which a client cannot log in. Only they justify a rollback.
    locking_out: list[Difference]
    #: With them, the standby does not start, answer or follow.
    disabling: list[Difference]
    #: The server runs, and has not taken their value. They would test nothing.
    ignored: list[Difference]


def screen(cluster: DifferencesCluster, differences: Sequence[Difference], baseline: Fingerprint) -> Screening:
    """Starts the standby halfway, because it could not follow a primary with higher limits."""
    locking_out: list[Difference] = []

    def is_unnoticed(group: Group) -> bool:
        # PostgreSQL ignores an invalid file, and would keep the previous group's. A move may reload edited files.
        if not group[0].can_be_combined:
            cluster.load(cluster.active, [])
        cluster.load(cluster.active, [replace(one, loading=Loading.RELOAD) if one.loading is Loading.FILES_ONLY else one for one in group])
        fingerprint: Fingerprint = cluster.fingerprint(PATIENCE)
        if is_locked_out(fingerprint) and len(group) == 1:
            locking_out.extend(group)
        return not changes(baseline, fingerprint)

    noticed: list[Difference] = culprits(differences, is_unnoticed, cluster.diary)
    cluster.load(cluster.active, [])
    expect(not changes(baseline, cluster.fingerprint()), "no difference has a lasting effect on the workload")
    cluster.servers.start_standby()
    query: str = "LOAD 'plpgsql'; SELECT name || '=' || coalesce(reset_val, '') FROM pg_settings"
    common: set[str] = set(cluster.servers.sql(cluster.standby, query).splitlines())
    ignored: list[Difference] = []

    def is_loaded_and_follows(group: Group) -> bool:
        cluster.load(cluster.standby, group)
        if not cluster.follows(PATIENCE):
            return False
        unchanged: set[str] = {line.partition("=")[0] for line in common.intersection(cluster.ask(cluster.standby, query).text.splitlines())}
        is_loaded: bool = not any(one.setting in unchanged for one in group)
        if not is_loaded and len(group) == 1:
            ignored.extend(group)
        return is_loaded

    failing: list[Difference] = culprits(differences, is_loaded_and_follows, cluster.diary)
    cluster.load(cluster.standby, [])
    return Screening(noticed, locking_out, [one for one in failing if one not in ignored], ignored)
