# shellcheck shell=bash
# What must be so before some commands can run; ways.py calls these functions.

# For scripts of deploy: there is a laboratory, and all is well in it.
lab() {
    deploy/lab status >/dev/null 2>&1 || deploy/lab --binaries "${binaries:?}" up --database
    deploy/lab heal
}

# The region of the PostgreSQL primary was lost, and is back.
replaced() {
    lab
    deploy/lab kill us-east-1
    wait_for deploy/lab shell office bash -c 'holdfast status --output json | jq -e ".applications[0].activeRegion == \"us-west-2\""'
    deploy/lab heal
}

# Runs a command, or a function of this file, at the desk in the office.
office() {
    # shellcheck disable=SC2016
    deploy/lab shell office bash -euo pipefail -c '. "$0"; cd "$desk"; "$@"' "${BASH_SOURCE[0]}" "$@"
}

# Fences fail open, and this agent or region is dead until the shell ends.
powered_off() {
    trap 'deploy/lab heal; office back_on_leases' EXIT
    office failing_open
    deploy/lab kill "$1"
    office wait_for lacks_confirmation
}

# Again and again, until nobody listens: what is typed before a program is ready is lost.
press_q() {
    trap '' PIPE
    while sleep 1 && printf q 2>/dev/null; do :; done
}

# Until a command succeeds.
wait_for() {
    local end=$((SECONDS + 300)) said
    until said=$("$@" 2>&1); do
        [ "$SECONDS" -lt "$end" ] || { printf '%s\n' "$said" "timed out waiting for: $*" >&2; return 1; }
        sleep 0.5
    done
}

# The rest is for the office of a laboratory. What its controllers know, as jq finds it in their answer.
ask() { holdfast "${@:2}" --output json | jq --raw-output --exit-status "$1"; }

# The names for those that the guide has as examples.
incident() { ask '.[-1].id // empty' incidents || ask '.[-1].id // empty' incidents --all; }
question() { ask '.questions[0].id // empty' status; }
execution() { ask '[.[] | select(.state != "failed")][-1].id' executions; }

# The files of programs that are not where they usually are.
configured() { if [[ " $* " == *" --config "* ]]; then command "${@:2}"; else command "${@:2}" --config "$HOLDFAST_LAB/$1"; fi; }
holdfast-agent() { configured east-1.yaml holdfast-agent "$@"; }
holdfast-controller() { configured c1.yaml holdfast-controller "$@"; }

# The plan of the laboratory, with a contact, a channel and drills such as the guide has.
plan() {
    holdfast plan show printapp | sed '/^scenarios:$/r /dev/fd/3' 3<<'END'
  restore-test:
    failover: false
    runbook:
      - {id: test, uses: http.verify, with: {url: "http://192.0.2.10/api/health"}}
  question:
    failover: false
    runbook:
      - {id: ask, uses: approval, with: {question: "Go on?"}}
  new-host:
    failover: false
    runbook:
      - {id: rent, uses: manual, with: {instructions: "Rent a host."}, outputs: [address]}
END
    cat <<'END'
    on-call: {uses: log}
  contacts:
    bob: {email: bob@example.com}
drills:
  weekly-restore: {scenario: restore-test, every: 365d}
  question: {scenario: question, every: 365d}
END
}

# What is on the desk at first: that plan, and it is applied.
begin() {
    plan >plan.yaml
    holdfast plan apply plan.yaml --reason first
}

# The application is active in that region, and can leave it.
at() {
    local -A moves=([us-east-1]=failback [us-west-2]=switchover)
    is_there() { ask ".applications[0].activeRegion == \"$1\"" status; }
    is_there "$1" || wait_for holdfast "${moves[$1]}" printapp --reason "for the next command"
    wait_for is_there "$1"
    unset "moves[$1]"
    wait_for is_movable "${moves[@]}"
}

# No gate denies this kind of move.
is_movable() { holdfast "$1" printapp --dry-run --reason "for the next command" "${@:2}"; }

# A failover is denied only because a silent agent may still have its fence open.
lacks_confirmation() { [[ $(is_movable failover 2>&1) == *"cannot confirm"* ]] && is_movable failover --source-stopped us-east-1; }

# No confirmation is awaited any more. The laboratory has one agent with a fence in each region, so none is left.
has_no_guardian() { [[ $(is_movable failover 2>&1) == *"no agent with a fence reports"* ]]; }

# The plan has confirmed fencing, and the agents of us-east-1 have changed to it.
failing_open() {
    free
    at us-east-1
    sed 's/^fencing: lease$/fencing: confirmed/; s/mode: automatic$/mode: approval/' plan.yaml >confirmed.yaml
    holdfast plan apply confirmed.yaml --reason "for the next command"
    wait_for ask '.applications[0].failOpen.pending == []' status
    at us-east-1
}

back_on_leases() {
    free
    wait_for ask '.applications[0].failOpen == null' status
} >/dev/null

# The plan and the files of agents that the guide has for AWS.
on_aws() {
    local examples=${root:?}/deploy/examples
    mkdir -p aws
    cd aws || return
    cp "$examples/print-on-demand.yaml" plan.yaml
    cp "$examples/print-on-demand/us-east-1.yaml" east.yaml
    cp "$examples/print-on-demand/us-west-2.yaml" west.yaml
}

# This agent of us-east-1 is drained.
drained() {
    at us-west-2
    holdfast agents drain "$1" --reason "for the next command"
}

# Agents that were drained count again.
used_again() {
    for agent in east-1 east-2; do holdfast agents undrain "$agent" --reason "for the next command"; done
}

# What `holdfast init` asks for; it offers an answer to the other questions itself.
answers() { printf '%s\n' asked shop a=10.1.0.5,10.1.0.6 b=10.2.0.5,10.2.0.6 c=10.3.0.5,10.3.0.6 '' '' '' '' '' '' '' '' '' '' '' '' ''; }

# An operator is asked something, which is an incident until it is answered.
asked() {
    is_open() { ask '.[-1].id // empty' incidents; }
    # The incident of an earlier question may have been resolved by hand.
    if question && ! is_open; then holdfast reject "$(question)" --reason "for the next command"; fi
    question || wait_for holdfast drill run printapp question --no-follow --reason "for the next command"
    wait_for question
    wait_for is_open
} >/dev/null

# The manual step `rent` waits for an operator.
at_manual_step() {
    free
    wait_for holdfast run printapp new-host --no-follow --reason "for the next command"
    wait_for question
}

# A move waits for an operator because its step `redeploy` has failed. It is aborted when the shell ends, however that happens.
stuck() {
    trap 'free >/dev/null' EXIT
    at us-east-1
    local step='{id: redeploy, uses: http.verify, with: {url: "http://192.0.2.10/none"}, needs: verify-public}'
    sed "s|^      - id: tell$|      - $step\n&|" plan.yaml >stuck.yaml
    holdfast plan apply stuck.yaml --reason "for the next command"
    # Under a new plan, the other regions have to see the target up first.
    at us-east-1
    holdfast switchover printapp --no-follow --reason "for the next command"
    wait_for ask '.[-1].state == "waitingForPerson"' executions
}

# Nothing waits for an operator.
free() {
    for open in $(ask '.openExecutions[].id' status); do
        # It may have ended meanwhile.
        holdfast executions abort "$open" --reason "for the next command" || true
        wait_for ask "all(.openExecutions[]; .id != \"$open\")" status
    done
    wait_for holdfast plan apply plan.yaml --reason "for the next command"
}
