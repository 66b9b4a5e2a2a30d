#!/bin/sh
# stop-remote-hook PID HOST SECONDS: sends SIGTERM to the hook's process group, and SIGKILL after that grace period.
# Exits with 0 only if it has ended the hook.
pid=$1
ends_within() {
    tenths=$(($1 * 10))
    while kill -0 "$pid" || [ -d "/proc/$pid" ]; do
        [ "$tenths" -gt 0 ] || return 1
        if sleep 0.1; then tenths=$((tenths - 1)); else sleep 1; tenths=$((tenths - 10)); fi
    done
}
# One address may lead to several hosts.
[ "$(uname -n)" = "$2" ] && kill -0 "$pid" && kill -TERM "-$pid" || exit 1
ends_within "$3"
kill -KILL "-$pid"
ends_within 5
