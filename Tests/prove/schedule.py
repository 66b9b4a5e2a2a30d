"""Decides which parts run side by side. The runner and the estimate of its wall time share these rules."""

from collections.abc import Collection

from prove.table import Part

#: What two cores carry: test clusters of release builds mostly wait. The parts' minutes hold for this load.
DEFAULT_SLOTS: int = 4
#: The release build has the machine to itself.
BUILD_MINUTES: int = 15


def in_order(parts: list[Part]) -> list[Part]:
    """Those that are hardest to place come first, so that short parts fill the gaps at the end."""
    return sorted(parts, key=lambda part: (part.compiles, part.slots, part.minutes), reverse=True)


def next_part(queue: list[Part], running: Collection[Part], slots: int) -> Part | None:
    def fits(part: Part) -> bool:
        if part.compiles and any(other.compiles for other in running):
            return False
        return not running or part.slots + sum(other.slots for other in running) <= slots

    return next(filter(fits, queue), None)


def wall_minutes(parts: list[Part], slots: int) -> int:
    """How long these parts take together, without the build."""
    queue, now = in_order(parts), 0
    running: list[tuple[int, Part]] = []
    while queue or running:
        while part := next_part(queue, [one for _, one in running], slots):
            queue.remove(part)
            running.append((now + part.minutes, part))
        now = min(end for end, _ in running)
        running = [(end, one) for end, one in running if end > now]
    return now


def total_minutes(parts: list[Part], slots: int) -> int:
    return wall_minutes(parts, slots) + (BUILD_MINUTES if any(part.needs_binaries for part in parts) else 0)
