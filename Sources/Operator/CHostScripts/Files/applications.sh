#!/bin/sh
# The steps of holdfast add-application and remove-application, after check-configuration.sh.

set -e
agent_file=/etc/holdfast/agent.yaml

# These two print yes or nothing, because a failure means that the host could not be asked.
unit_runs() { if systemctl is-active --quiet "$1"; then echo yes; fi; }
has_files() { if [ -n "$(ls -A "$1" 2>/dev/null)" ]; then echo yes; fi; }

# It needs postgres.sh.
preview_primary() {
    find_server
    is_primary || fail "PostgreSQL ${version?}/${name?} is not a running primary: start it, or correct --active"
    show_changes
}

# It needs postgres.sh, and runs before the primary is changed.
require_standby() {
    find_server
    is_usable=$(sql "SELECT pg_is_in_recovery() OR ${has_no_data?}" 2>/dev/null) ||
        fail "PostgreSQL does not run here: start it with systemctl enable --now ${unit?}"
    [ "$is_usable" = t ] || fail "PostgreSQL here has data of its own, which are never replaced: move them away, or name another host"
}

# stage: writes standard input next to agent.yaml, with the same owner and mode, and checks it.
stage() {
    cp -p "$agent_file" "$agent_file.staged"
    sed "${filling-}" >"$agent_file.staged"
    check_configuration holdfast-agent "$agent_file.staged"
}

# activate reload|restart
activate() {
    mv "$agent_file.staged" "$agent_file"
    systemctl "$1" holdfast-agent
}

has_unit() { systemctl cat "$1" >/dev/null 2>&1; }
enable_job() { if has_unit "$1"; then systemctl --quiet add-wants multi-user.target "$1"; fi; }
disable_job() { if has_unit "$1"; then systemctl --quiet disable "$1"; fi; }

# remove_application IS-STAGED APPLICATION [OPTION of fence uninstall]...: the host keeps its old agent.yaml until the
# fence is uninstalled, so a second run can continue. It ends the script if there is nothing to remove.
remove_application() {
    previous=$agent_file.with-$2
    if [ "$1" = true ]; then
        cp -p "$agent_file" "$previous"
        mv "$agent_file.staged" "$agent_file"
    fi
    shift
    [ -e "$previous" ] || exit 0
    systemctl restart holdfast-agent
    holdfast-agent fence uninstall "$@" --previous "$previous"
    rm "$previous"
}
