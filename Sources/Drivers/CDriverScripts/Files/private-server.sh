#!/bin/sh
# private-server WORK MARK stop SIGNAL, or WORK MARK start PROBE PROGRAM...: returns once that has happened.
# MARK is an argument that only this server has: after a reboot, its process ID may belong to another program.
work=$1 mark=$2 verb=$3 argument=$4
shift 4
is_running() { [ -s "$work/pid" ] && tr '\0' '\n' <"/proc/$(cat "$work/pid")/cmdline" | grep -qxF -- "$mark"; } 2>/dev/null

if [ "$verb" = stop ]; then
    ! is_running || kill "-$argument" "$(cat "$work/pid")"
    while is_running; do sleep 0.02; done
    exit
fi
# In its own session, so that it outlives the step. It must not inherit the agent's protection from the OOM killer,
# or its credentials.
# shellcheck disable=SC2016,SC2046 # The inner shell expands these, and an image may have no setsid.
(
    ! is_running || exit
    umask 077
    echo 500 >/proc/self/oom_score_adj
    exec env -i "PATH=$PATH" ${TZ:+"TZ=$TZ"} ${LD_LIBRARY_PATH:+"LD_LIBRARY_PATH=$LD_LIBRARY_PATH"} \
        $(command -v setsid) sh -c 'echo $$ >"$0" && exec "$@"' "$work/pid" "$@" >"$work/log" 2>&1
) </dev/null >/dev/null 2>&1 &
until eval "$argument" >/dev/null 2>&1; do
    sleep 0.03
    is_running || kill -0 $! 2>/dev/null || { echo "the server on the copy did not start: $(tail "$work/log")" >&2; exit 1; }
done
