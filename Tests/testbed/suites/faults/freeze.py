"""Stops a process with ptrace, which SIGCONT cannot undo. Prints the pid of the tracer, whose end resumes the process."""

import ctypes
import os
import sys

PTRACE_SEIZE: int = 0x4206
PTRACE_INTERRUPT: int = 0x4207


def freeze(process: int) -> None:
    libc = ctypes.CDLL(None, use_errno=True)
    for request in PTRACE_SEIZE, PTRACE_INTERRUPT:
        if libc.ptrace(request, process, None, None) != 0:
            sys.exit(f"cannot trace process {process}: {os.strerror(ctypes.get_errno())}")
    os.waitpid(process, 0)
    print(os.getpid(), flush=True)
    os.closerange(0, 3)
    # If the process is killed, its parent is not notified until the tracer has been.
    os.waitpid(process, 0)


if __name__ == "__main__" and os.fork() == 0:
    freeze(int(sys.argv[1]))
