#!/bin/sh
# graft DIRECTORY PATH COMMAND...: in a mount namespace, runs the command with the directory at that path, which need not exist.
set -eu
(umask 077; mkdir -p "$1" root)
own=$1 place=$(realpath -m "$2") parent=$(realpath -m "$2")
shift 2
# It can be created only within an earlier graft.
if mkdir -p "$place" 2>/dev/null; then
    mount -n --bind "$own" "$place"
    case $PWD in "$place"/*) mkdir -p "$PWD"; mount -n --no-canonicalize --rbind . "$PWD"; cd "$PWD" ;; esac
    exec "$@"
fi
until [ -e "$parent" ]; do parent=$(dirname "$parent"); done
# The parent is read-only, so a likeness of it gets the mount point.
mount -n -t tmpfs -o mode=755 tmpfs root
mount -n --make-unbindable root
for entry in "${parent%/}"/* "${parent%/}"/.[!.]*; do
    name=root/${entry##*/}
    if [ -L "$entry" ]; then cp -P "$entry" root; continue; fi
    if [ -d "$entry" ]; then mkdir "$name"; elif [ -e "$entry" ]; then : >"$name"; else continue; fi
    mount -n --rbind "$entry" "$name"
done
mkdir -p "root/${place#"$parent"}"
mount -n --bind "$own" "root/${place#"$parent"}"
mount -n -o remount,bind,ro root
mount -n --make-private root
[ "$parent" != / ] || exec unshare --root=root --wd="$PWD" -- "$@"
mount -n --move root "$parent"
cd "$PWD"
exec "$@"
