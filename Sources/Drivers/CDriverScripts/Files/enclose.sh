#!/bin/sh
# enclose DIRECTORY COMMAND...: runs the command with every other mount read-only, except the kernel's own in /sys.
# In /proc/self/mountinfo a blank is written as \040 (proc(5)).
set -eu
own=$(realpath "$1")
mount --bind "$own" "$own"
while read -r _ _ _ _ point _; do
    case $point in
        /sys | /sys/*) continue ;;
        *\\*) point=$(printf %b "$point") ;;
    esac
    if [ "$point" = "$own" ] || [ ! -e "$point" ] || mount -o remount,bind,ro "$point" 2>/dev/null; then continue; fi
    # Another mount may hide this one, or it may have just vanished.
    { mount --rbind "$point" "$point" && mount -o remount,bind,ro "$point"; } || [ ! -e "$point" ]
done </proc/self/mountinfo
cd "$own"
shift
exec "$@"
