#!/bin/sh
# Writes etcd's revocation list, after certificates.sh.
: "${folder?}" "${changed?}"

# put_der FILE: writes the PEM of standard input to the file as DER.
put_der() {
    sed '/^-----/d' | base64 -d >"$folder/$1.new"
    if keeps_newer "$1"; then return; fi
    [ -e "$folder/$1" ] && [ "$(base64 "$folder/$1")" = "$(base64 "$folder/$1.new")" ] || changed=yes
    mv -f "$folder/$1.new" "$folder/$1"
}
