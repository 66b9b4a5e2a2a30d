#!/bin/sh
# Shared by the set-up of pgBackRest on one server and in a cluster. The command $as_owner runs a program as $owner.
: "${as_owner=}" "${owner=}"

# Takes a directory, and the name of one in it that the owner gets. restic keeps its own files there private.
create_folder() {
    if [ ! -e "$1/$2" ]; then
        (umask 066 && mkdir -p "$1") || true
        if [ -O "$1" ] && [ ! -L "$1" ] && { [ -d "$1/snapshots" ] || [ -z "$(ls -A "$1")" ]; }; then chmod o+x "$1"; fi
        $as_owner mkdir -m 700 "$1/$2" 2>/dev/null || { mkdir -m 700 "$1/$2" && chown -h "$owner:" "$1/$2"; }
    fi
    $as_owner test -w "$1/$2" || { rmdir "$1/$2" 2>/dev/null; echo "$owner cannot write to $1/$2"; return 1; }
}

# Takes a file in a directory of root, and its text. Writes FILE.new, which only the owner can read.
stage_configuration() {
    install -d -m 755 "${1%/*}"
    (umask 277 && printf %s "$2" >"$1.new")
    chown "$owner" "$1.new"
    sync "$1.new"
}
