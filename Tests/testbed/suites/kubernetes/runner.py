"""Runs one scenario on three new clusters, in the namespaces that this process was started in."""

import sys
from pathlib import Path

from testbed.clusters.kubernetes.control_plane import use_tools
from testbed.clusters.kubernetes.three import ThreeClusters
from testbed.suites.kubernetes import kept
from testbed.suites.kubernetes.attempt import SCENARIOS, attempt, save_logs

LOGS: list[str] = ["logs/*.log", "clusters/*/*.log", "clusters/*/log/pods/*/*/*.log", "clusters/*/volumes/*/*.log"]


def main(binaries: str, work: Path, name: str, keep: int) -> int:
    print(f"== {name}")
    use_tools(binaries, work)
    passed = False
    try:
        testbed = ThreeClusters(Path(binaries), work)
        passed = attempt(SCENARIOS[name], testbed)
    finally:
        if not passed:
            save_logs(name, work, LOGS)
    if keep:
        kept.serve(testbed, keep)
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], Path(sys.argv[2]), sys.argv[3], int(sys.argv[4])))
