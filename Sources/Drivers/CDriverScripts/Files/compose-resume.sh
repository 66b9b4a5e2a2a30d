#!/bin/sh
# compose-resume FILE: starts the containers that a backup has stopped, and removes FILE. Each of its lines has
# containers that depend only on those of earlier lines.
# shellcheck disable=SC2046,SC2086 # Container IDs are single words.
set -eu
[ -e "$1" ] || exit 0
filters() { printf -- '--filter id=%s ' "$@"; }

# The engine completes a stop even if its client is killed, and would do so after our start.
all=$(docker ps --quiet $(filters $(cat "$1")))
[ -z "$all" ] || docker stop $all >/dev/null || true
# A service without a restart policy may exit until its database is ready.
for pause in 1 2 4 8 15 30; do
    while read -r tier; do docker start $tier >/dev/null || true; done <"$1"
    sleep $pause
    down=$(docker ps --all --format '{{.Names}}' --filter status=exited --filter status=created $(filters $(cat "$1")))
    [ -n "$down" ] || break
done
rm "$1"
[ -z "$down" ] || { echo "these containers failed to start again:" $down; exit 1; }
