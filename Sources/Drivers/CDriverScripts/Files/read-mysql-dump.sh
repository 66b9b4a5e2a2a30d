#!/bin/bash
# read-mysql-dump READER: prints facts about the dump that this shell command prints, as "=", a key and a value.
# Exits with 65 if a program rejects its input. One that is missing or was killed says nothing about the dump.
export LC_ALL=C
bash -o pipefail -c "$1" | awk '
    function fact(key, value) { if (!seen[key, value]++) printf "=\t%s\t%s\n", key, value }
    { bytes += length($0) + 1 }
    /^(INSERT|\()/ { last = ""; next }
    { sub(/\r$/, "") }
    /./ { last = $0 }
    /^(-- (MariaDB|MySQL) dump|\/\*!40101 SET )/ { fact("dump", "") }
    /^-- Host: .* Database: ./ { sub(/.* Database: /, ""); fact("header", $0) }
    /^-- Server version/ { split($4, parts, "."); fact("version", parts[1] "." parts[2]) }
    /^-- Dumping (events|routines) for database/ { fact("covers", $3) }
    /^CREATE DATABASE / { fact("creates", "") }
    /^USE `.*`;$/ { name = substr($0, 6, length($0) - 7); gsub(/``/, "`", name); fact("uses", name) }
    END {
        fact("bytes", sprintf("%.0f", bytes))
        if (last ~ /^-- Dump completed|^\/\*.*=@OLD_(SQL_NOTES|NOTE_VERBOSITY) \*\/;$/) fact("complete", "")
        if (last ~ /^-- Dump completed on [-0-9 :]+$/ && (("date +%s -d \"" substr(last, 22) "\"") | getline time) > 0) fact("ended", time)
    }'
codes=("${PIPESTATUS[@]}")
[ "${codes[1]}" = 0 ] && [ "${codes[0]}" -lt 126 ] || exit 1
[ "${codes[0]}" = 0 ] || exit 65
