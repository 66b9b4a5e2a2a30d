"""What a fence guards: writes as long as the door is there, and says when (CLOCK_BOOTTIME in milliseconds), and `shut` when it no
longer is.

    writer.py DOOR WRITES PIDFILE
"""

import os
import sys
import time

door, writes, pid_file = sys.argv[1:]
log = os.open(writes, os.O_WRONLY | os.O_CREAT | os.O_APPEND)
with open(pid_file, "w") as file:
    file.write(str(os.getpid()))
was_open = False
while True:
    # Before it looks: the door was open then or later, however long the machine takes for the rest.
    now = time.clock_gettime(time.CLOCK_BOOTTIME)
    is_open = os.path.exists(door)
    if is_open:
        os.write(log, b"%d\n" % (now * 1000))
    elif was_open:
        os.write(log, b"shut\n")
    was_open = is_open
    time.sleep(0.005)
