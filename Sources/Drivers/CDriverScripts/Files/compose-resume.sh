#!/bin/sh
# compose-resume FILE: starts the containers that a backup has stopped, and removes FILE. Each of its lines has
# containers that depend only on those of earlier lines.
# shellcheck disable=SC2046,SC2086 # Container IDs are single words.
set -eu
# After the final backup of a planned move, FILE.held says until when they stay stopped.
while [ "$(date +%s)" -lt "$(cat "$1.held" 2>/dev/null || echo 0)" ]; do sleep 1; done
# The agent removes FILE as soon as another region is active.
tiers=$(cat "$1" 2>/dev/null) && [ -n "$tiers" ] || exit 0
filters() { printf -- '--filter id=%s ' "$@"; }

# The engine completes a stop even if its client is killed, and would do so after our start.
all=$(docker ps --quiet $(filters $tiers))
[ -z "$all" ] || docker stop $all >/dev/null || true
# A service without a restart policy may exit until its database is ready.
for pause in 1 2 4 8 15 30; do
    echo "$tiers" | while read -r tier && [ -e "$1" ]; do docker start $tier >/dev/null || true; done
    [ -e "$1" ] || exit 0
    sleep $pause
    down=$(docker ps --all --format '{{.Names}}' --filter status=exited --filter status=created $(filters $tiers))
    [ -n "$down" ] || break
done
rm -f "$1"
[ -z "$down" ] || { echo "these containers failed to start again:" $down; exit 1; }
