#!/bin/sh
# Writes the files that a bundle copies byte by byte, after bundle.sh.
: "${root?}" "${folder?}"

# unpack FILE MODE [USER:GROUP]: like put, from base64. FILE may be absolute.
unpack() {
    case $1 in /*) file=$root$1 ;; *) file=$folder/$1 ;; esac
    mkdir -p "${file%/*}"
    (umask 077 && base64 -d >"$file.new")
    keep_old
    [ -z "${3-}" ] || chown "$3" "$file.new"
    chmod "$2" "$file.new"
    mv -f "$file.new" "$file"
}
