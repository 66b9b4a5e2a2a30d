#!/bin/bash
# compose-image ID: prints the image as an archive. With the containerd image store, `docker save` skips missing layers
# and still succeeds (moby/moby issue 49473), so this compares the archive with its manifest.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
mkfifo first second
{ tar -tf - >entries || true; cat; } <first >/dev/null &
{ tar -xOf - manifest.json >manifest || true; cat; } <second >/dev/null &
docker save "$1" | tee first second
wait
if ! grep -oE '[0-9a-f]+/layer\.tar|blobs/[^"]+' manifest >layers || grep -qvxFf entries layers; then
    echo "docker save has left out layers of $1; pull or build that image again" >&2
    exit 1
fi
