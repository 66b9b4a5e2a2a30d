#!/bin/sh
# ssh-connection VARIABLE...: runs the script whose parts are in these variables on the host in $0.
# The script is sent as input: any user can read arguments, and the login shell may not be a POSIX one.
# shellcheck disable=SC2086 # The options are split on purpose.
unset script
for part; do
    eval "script=\${script-}\$$part"
    unset "$part"
done
# This connection is closed when the hook ends, so no other one may depend on it.
options='-T -o BatchMode=yes -o ConnectTimeout=10 -o ServerAliveInterval=10 -o ControlMaster=no -o RemoteCommand=none'
# ssh exits with 255 both for an unreachable host and for a lost connection, so a probe comes first.
ssh $options -- "$0" true || exit 69
# The probe has shown what the login prints. Here it would arrive among the script's output.
printf '%s\n' "${script-}" | ssh $options -- "$0" sh 2>/dev/null
