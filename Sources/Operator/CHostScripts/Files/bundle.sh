#!/bin/sh
# The functions of every bundle.

set -eu
umask 022
root=${DESTDIR-}
folder=$root/etc/holdfast
part=${1-}
changed='' wanted='' has_server=''
# A script of sed, for what only this host knows.
filling=

fail() {
    echo "$*" >&2
    exit 1
}

case $part in
    '' | agent | controller | prepare-postgres) ;;
    *) fail "there is no part $part: write agent, controller, prepare-postgres, or nothing" ;;
esac

wants() {
    case $part:$1 in
        :* | "$1:$1" | "prepare-postgres:${has_server:+agent}") wanted=yes ;;
        *) return 1 ;;
    esac
}

unexpired() {
    [ "$(date +%s)" -lt "$1" ] || fail "the certificates of this bundle have expired: renew it with holdfast add-host --renew"
}

# With the files of another region's host, this one would get that region's lease.
same_host() {
    if ! [ -e "$folder/host" ] || [ "$(cat "$folder/host")" = "$1" ]; then return; fi
    fail "this host is set up as $(cat "$folder/host"), not $1: run its own bundle. If it has really become $1, remove $folder/host"
}

# need PROGRAM: its package has the same name, and also makes its units and its user.
need() {
    [ -x "$root/usr/bin/$1" ] || fail "$1 is not installed: install the package $1, then run this again"
}

has_systemd() { [ -d "$root/run/systemd/system" ]; }

# Before $file.new replaces $file: one that was there and differs is kept next to it.
keep_old() {
    if ! [ -e "$file" ]; then
        changed=yes
    elif [ "$(cat "$file")" != "$(cat "$file.new")" ]; then
        changed=yes
        kept=$file.$(date -u +%Y%m%dT%H%M%SZ)
        cp -p "$file" "$kept"
        echo "$file was different: the old one is now $kept"
    fi
}

# put FILE OWNER: writes standard input to the file.
put() {
    file=$folder/$1
    mkdir -p "${file%/*}"
    (umask 077 && sed "$filling" >"$file.new")
    if keeps_newer "$1"; then return; fi
    keep_old
    if [ "$2" != root ] && [ "$(id -u)" = 0 ]; then
        owner=$(sed -n "s/^$2:[^:]*:\([0-9]*\):.*/\1/p" "$root/etc/passwd")
        [ -n "$owner" ] || fail "there is no user $2: the package makes it; install it again"
        chown "$owner" "$file.new"
    fi
    case $1 in
        *.key | *.dsn | *.url) ;;
        *) chmod 644 "$file.new" ;;
    esac
    mv -f "$file.new" "$file"
}

# own ADDRESS: warns if this host does not have it, because two hosts with one certificate throw each other out.
own() {
    if [ -n "$root" ] || ! command -v ip >/dev/null || ip -o address | grep -qF " $1/"; then return; fi
    echo "this host does not have the address $1. Behind address translation this is normal; otherwise run this host's own bundle now" >&2
}

# start UNIT [MORE]...: all of them at every boot, and the first one now. One that runs is restarted for other files.
start() {
    if ! has_systemd; then
        echo "systemd does not run here: start $1 yourself"
        return
    fi
    systemctl enable --quiet "$@"
    order=start
    [ -z "$changed" ] || order=restart
    # The first of three controllers is ready only when the second one runs.
    if [ "$1" = holdfast-controller ] && [ -e "$folder/etcd.env" ] && ! systemctl is-active --quiet "$1"; then
        set -- "$1" --no-block
    else
        set -- "$1"
    fi
    systemctl "$order" "$@" || fail "$1 does not start: journalctl -u $1 says why"
    # With a mistake in its file, a program starts on the last good copy.
    good=$root/var/lib/holdfast/${1#holdfast-}/last-good.yaml file=$folder/${1#holdfast-}.yaml
    # An agent that cannot try its file yet runs on it without saving it.
    [ ! -e "$root/run/holdfast/${1#holdfast-}/unproven.yaml" ] || return 0
    if [ $# = 1 ] && [ -e "$good" ] && [ "$(sed 1d "$good")" != "$(cat "$file")" ]; then
        fail "$1 has not accepted $file, and runs on its last good configuration: $1 --check says why"
    fi
}

need_root() { [ -n "$root" ] || [ "$(id -u)" = 0 ] || fail "run this as root"; }

has_part() { [ -n "$wanted" ] || { echo "this bundle has no $part"; return 1; }; }

report() { if [ -n "$changed" ]; then echo "$1 is set up"; else echo "$1 is set up; nothing changed"; fi; }
