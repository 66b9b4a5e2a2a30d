#!/bin/sh
# Installs rsync on a host that replicates a directory.
: "${root?}"

[ -n "$root" ] || { command -v rsync || dnf install -y rsync || { apt-get update; DEBIAN_FRONTEND=noninteractive apt-get install -y rsync; }; } >/dev/null 2>&1 || fail "rsync is not installed: install it, then run this again"
