#!/bin/sh
# remote-hook TOKEN COMMAND...: runs the command as a local hook runs, and writes the records that RemoteTranscript reads.
exec </dev/null 2>/dev/null
record="\\036$1 %s\\n"
shift
# shellcheck disable=SC2059 # The token is a number.
report() { printf "$record" "$*"; }
report begin || exit

# A command outlives its connection, so a PID file keeps a retry or an inspection from running beside it.
file=~/.holdfast-$HOLDFAST_APPLICATION-${HOLDFAST_STEP:-$$}.pid
if read -r pid <"$file" && [ "$pid" ] && { kill -0 "$pid" || [ -d "/proc/$pid" ]; }; then
    echo "an earlier attempt is still running: wait for the process in $file, or end it"
    report exit 75
    exit
fi

# A bash that finds itself directly under sshd reads its startup files, even for a script.
export SHLVL=2
# shellcheck disable=SC2016 # The command's own process expands it.
start='echo $$ >"$1"; printf "$2" "process $$ $(uname -n)"; shift 2; exec "$@" 2>&1'
set -- sh -c "$start" sh "$file" "$record" "$@"
if command -v setsid >/dev/null; then set -- setsid "$@"; fi
{
    "$@"
    code=$?
    rm -f "$file"
    report exit "$code"
} | {
    # Once the connection is closed, whatever still prints must not die of SIGPIPE.
    cat || exec cat >/dev/null
}
