#!/bin/sh
# compose-resume FILE: starts the containers that a backup has stopped, and removes FILE. Each of its lines has
# containers that depend only on those of earlier lines.
# shellcheck disable=SC2046,SC2086 # Container IDs are single words.
set -eu
# After the final backup of a planned move, FILE.held says until when they stay stopped.
while [ "$(date +%s)" -lt "$(cat "$1.held" 2>/dev/null || echo 0)" ]; do sleep 1; done
# FILE.fenced exists from the end of a lease until the agent has started the workers again.
await_lease() { while [ -e "$1.fenced" ]; do sleep 1; done; }
await_lease "$1"
# The agent removes FILE as soon as another region is active.
tiers=$(cat "$1" 2>/dev/null) && [ -n "$tiers" ] || exit 0
filters() { printf -- '--filter id=%s ' "$@"; }

# The engine completes a stop even if its client is killed, and would do so after our start.
all=$(docker ps --quiet $(filters $tiers))
[ -z "$all" ] || docker stop $all >/dev/null || true
# A service without a restart policy may exit until its database is ready.
for pause in 1 2 4 8 15 30; do
    await_lease "$1"
    down=$(echo "$tiers" | while read -r tier && [ -e "$1" ]; do docker start $tier >/dev/null || echo $tier; done)
    sleep $pause
    [ -e "$1" ] || exit 0
    # A job may have finished, and a container may have been removed.
    tiers=$(docker ps --all --no-trunc --format '{{.ID}} {{.Status}}' --filter status=exited $(filters $tiers) |
        while read -r id _ code _; do case $code$down in *$id*) echo $id ;; '(0)'*) ;; *) echo $id ;; esac; done)
    [ -n "$tiers" ] || exec rm -f "$1"
done
# The next backup tries these again.
echo "$tiers" >"$1"
echo "these containers failed to start again:" $(docker ps --all --format '{{.Names}}' $(filters $tiers))
exit 1
