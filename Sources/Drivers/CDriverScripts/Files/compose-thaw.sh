#!/bin/sh
# compose-thaw FILE: continues the processes that a backup has frozen, and removes FILE. Its first line is the boot ID, and
# each other line has process IDs.
# shellcheck disable=SC2046 # Process IDs are single words.
if [ "$(head -n 1 "$1" 2>/dev/null)" = "$(cat /proc/sys/kernel/random/boot_id)" ]; then
    # Children come first, so that no parent sees one stopped.
    kill -s CONT $(tail -n +2 "$1" | tac) 2>/dev/null
fi
rm -f "$1"
