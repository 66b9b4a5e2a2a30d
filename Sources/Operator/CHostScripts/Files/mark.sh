#!/bin/sh
# What a host records once its PostgreSQL server is prepared.
: "${rejoin_password?}" "${programs?}" "${data?}"

# It holds for these passwords and these data only.
mark() { { echo "$rejoin_password"; LC_ALL=C "$programs/pg_controldata" "$data" | grep 'system identifier'; } | sha256sum; }
