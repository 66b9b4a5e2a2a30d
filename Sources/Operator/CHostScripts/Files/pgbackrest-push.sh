#!/bin/bash
# Installed as /usr/local/bin/holdfast-pgbackrest-push. pgBackRest requires its own name in archive_command.

# archive_command = 'holdfast-pgbackrest-push STANZA %p CONFIGURATION...'
#
# Archives WAL to each of pgBackRest's repositories separately, so that a lost one does not hold up the others.
# PostgreSQL keeps a file, and retries it, until all have it. Meanwhile the others get the later files ahead of time.
# Once the waiting WAL is half as large as the free space, the oldest is dropped for the repositories that lack it.
shopt -s nullglob
stanza=$1 file=${2##*/} statuses=pg_wal/archive_status
configuration=$(cat "${@:3}" </dev/null) || exit 1
repositories=$(sed -n 's/^\(repo[0-9]*\)-path *=.*/\1/p' <<<"$configuration" | sort -u)
[ -n "$repositories" ] || { echo "there is no repo1-path in ${*:3}" >&2; exit 1; }
# pgBackRest checks the size of the queue only when it starts, so it must not hang.
minutes=$(($(stat -c %s "$2") >> 24))
bound=--archive-push-queue-max=$(($(stat -fc '%a*%S' pg_wal/) / 2))

has() { [ -e "$statuses/$2.$1" ]; }

# push REPOSITORY FILE [OPTION]
push() {
    if has "$1" "$2"; then return; fi
    sed "/^repo[0-9]*-/{/^$1-/!d}" <<<"$configuration" | timeout -k 5 "$((minutes > 1 ? minutes : 1))m" \
        pgbackrest --config=/dev/stdin --stanza="$stanza" --no-archive-async "${@:3}" archive-push "pg_wal/$2" || return
    touch "$statuses/$2.$1" || true
}

# send_ahead REPOSITORY...: it ends in time for the next check of the queue.
send_ahead() {
    local repository ready
    for repository; do
        has "$repository" "$file" || continue
        for ready in "$statuses"/*.ready; do
            ready=${ready##*/}
            if ((SECONDS > 90)) || ! push "$repository" "${ready%.ready}"; then break; fi
        done
    done
}

ahead=() pushes=() status=0
for repository in $repositories; do
    if has "$repository" "$file"; then ahead+=("$repository"); fi
    push "$repository" "$file" "$bound" &
    pushes+=($!)
done
# shellcheck disable=SC2086 # Several words.
while [ -n "$(jobs -pr)" ]; do
    if ((SECONDS > 1)); then send_ahead $repositories; sleep 0.5; else sleep 0.01; fi
done
for job in "${pushes[@]}"; do wait "$job" || status=1; done
if ((status)); then
    # shellcheck disable=SC2086 # Several words.
    send_ahead $repositories
    exit 1
fi
# While one repository catches up, the others stay current.
send_ahead "${ahead[@]}"
stale=()
for mark in "$statuses"/*.repo[0-9]*; do
    if [ "${mark%.*}" = "$statuses/$file" ] || [ ! -e "${mark%.*}.ready" ]; then stale+=("$mark"); fi
done
rm -f "${stale[@]}" || true
