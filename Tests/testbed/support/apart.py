"""How a program is run in network, mount and process namespaces of its own, and what it leaves is removed."""

import shutil
import time

# The first process of the namespace is a shell that ends with the program. When the shell or the process that started it ends,
# the kernel kills everything in the namespace, and its networks and mounts are gone. The shell also reaps orphaned processes:
# PostgreSQL does not start while the process number of its predecessor is taken.
FIRST = ["sh", "-c", '"$0" "$@"; exit $?']
NAMESPACES = ["unshare", "--net", "--mount", "--ipc", "--pid", "--mount-proc", "--kill-child", *FIRST]
BOUND = ["setpriv", "--pdeathsig", "KILL", *NAMESPACES]


def remove(directory, seconds=5):
    """What is being killed may still write there for a moment; what is left after that is told."""
    end = time.monotonic() + seconds
    while directory.exists():
        shutil.rmtree(directory, ignore_errors=time.monotonic() < end)
        time.sleep(0.01)
