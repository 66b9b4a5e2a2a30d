"""Incident tests: each injects a fault, and checks that the page and `holdfast status` name its cause and lead to a recovery.

  deploy/dev/suite incidents                          all of them
  deploy/dev/suite incidents NAME…                    only these functions of Tests/testbed/suites/incidents/catalog.py
  deploy/dev/suite incidents --at-once N …            that many in parallel
  deploy/dev/suite incidents --binaries DIRECTORY …   with prebuilt binaries

Each test has its own namespaces, and changes nothing on this host. The transcript and logs of a failed one stay in .build/variants.
"""

import argparse
import ast
import sys
from pathlib import Path

from testbed.suites.variants.main import Runner, positive

HERE: Path = Path(__file__).parent


def incidents() -> list[str]:
    """Without running them, as with variants."""
    module = ast.parse((HERE / "catalog.py").read_text())
    return [one.name for one in module.body if isinstance(one, ast.FunctionDef)]


def incident_name(text: str) -> str:
    if text not in incidents():
        raise argparse.ArgumentTypeError(f"there is no incident test {text}; there are {', '.join(incidents())}")
    return text


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/dev/suite incidents")
    parser.add_argument("names", nargs="*", type=incident_name, metavar="NAME")
    parser.add_argument("--at-once", type=positive, default=1, metavar="N")
    parser.add_argument("--binaries", help=argparse.SUPPRESS)
    options = parser.parse_args()
    runner = Runner(options.binaries, HERE / "runner.py", parser.prog, shrinks=False)
    return runner.run({name: [name] for name in options.names or incidents()}, options.at_once)


if __name__ == "__main__":
    sys.exit(main())
