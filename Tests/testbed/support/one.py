"""Tries one scenario, in the namespaces that this process was started in; the exit status says whether it holds.

When it ends, the kernel ends everything that was started.
"""

import importlib
import sys
from pathlib import Path

from testbed.support.programs import Failure


def main():
    module, kind, binaries, directory = sys.argv[1:]
    world_module, world_class = kind.split(":")
    world = getattr(importlib.import_module(world_module), world_class)(binaries, Path(directory))
    try:
        importlib.import_module(module).run(world)
        world.conclude()
        return 0
    except Failure as failure:
        print(failure)
        return 1


if __name__ == "__main__":
    sys.exit(main())
