#!/bin/sh
# Keeps the controller from starting with an empty journal.
: "${root?}"

[ -s "$root/var/lib/holdfast/controller/coordination.sqlite" ] || fail "the controller has no journal. On the first set-up, run the cluster directory's script 'history' here; on a replacement host, run holdfast control-plane restore. Then run this bundle again"
