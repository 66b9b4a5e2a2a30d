# shellcheck shell=bash
# Finds and runs the Swift test suites for deploy/test, which sets $binaries and $work.

# These start first, so that all suites end at about the same time.
longest=(PostgresDriverIntegrationTests DecisionTests SimulationTests StoreTests AgentProgramTests)
# These block threads while they wait for servers, and would starve concurrent tests.
serial='^((Postgres?(SQL|Driver)|(RDS|CloudNativePG|Service)?Driver|Checks|Fences|Hooks)IntegrationTests\.|StoreTests\.EtcdProbe)'
# shellcheck disable=SC2034 # deploy/test uses it.
slow="^(?!$(sed -n 's/^!//p' deploy/dev/test.d/slow | paste -sd '|'))($(grep '^[^#!]' deploy/dev/test.d/slow | paste -sd '|'))"
# With all tests of a suite started at once, those that block hold up the others until etcd sessions and HTTP requests time out.
export SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH=8

# Prints the suites that a word stands for: a suite, a module, or unit, integration or all.
suites_named() {
    local name folders=(Tests/[A-Z]*/*Tests)
    case $1 in
        all) ;;
        unit) mapfile -t folders < <(printf '%s\n' "${folders[@]}" | grep -v /Integration/) ;;
        integration) folders=(Tests/Integration/*Tests) ;;
        *)
            for name in "$1" "$1Tests" "${1%Tests}IntegrationTests"; do
                ! grep -xF -e "$name" <(suites_named all) || return 0
            done
            echo "deploy/test: there is no suite '$1'; choose from: $(suites_named all | xargs)" >&2
            return 2
            ;;
    esac
    printf '%s\n' "${folders[@]##*/}"
}

# Prints the pattern for the test IDs of SUITE[/TEST]. TEST is the start of a type, a function or TYPE/FUNCTION.
id_pattern() {
    local test=${1#*/}
    if [[ $1 == */* ]]; then echo "^${1%%/*}\\.([A-Za-z0-9_]+/)*${test%%(*}"; else echo "^$1\\."; fi
}

# `swift test` would spend ten seconds on the package before it starts this program. A suite that hangs fails.
test_program() {
    NO_COLOR=1 timeout --foreground --kill-after=10 2400 "${binaries:?}/holdfastPackageTests.xctest" --testing-library swift-testing "$@"
}

list_tests() { test_program --list-tests >"${work:?}/tests"; }

# tests_of SUITE[/TEST] SKIPPED: prints the IDs of its tests, without those that match the pattern SKIPPED.
tests_of() { grep -E "$(id_pattern "$1")" "$work/tests" | grep -vP "$2"; }

# run_suite SUITE[/TEST] SKIPPED: prints one line, and the failures in full.
run_suite() {
    local log=$binaries/logs/${1//\//.}.log began=$SECONDS result=ok filter tests count
    # It matches only functions: a type that matched would bring all of its tests.
    filter="^(?=$(id_pattern "$1"))(?!$2)(?=.*\\()"
    tests=$(tests_of "$@") || return 0
    : >"$log"
    if grep -qvE "$serial" <<<"$tests"; then
        test_program --filter "$filter(?!$serial)" >>"$log" 2>&1 || result=FAILED
    fi
    if grep -qE "$serial" <<<"$tests"; then
        test_program --filter "$filter(?=$serial)" --no-parallel >>"$log" 2>&1 || result=FAILED
    fi
    count=$(awk '/Test run with [0-9]+ test/ { sum += $5 } END { print sum + 0 }' "$log")
    [ "$count" -eq "$(wc -l <<<"$tests")" ] || result=FAILED
    printf '%-8s%4d s  %s (%d run, %d left out as slow)\n' "$result" $((SECONDS - began)) "$1" "$count" "$(tests_of "$1" '^$' | grep -cP "$2")"
    sed -n 's/^➜ /SKIPPED /p' "$log"
    [ "$result" = ok ] && return
    grep -m 60 -E '✘|error:|Fatal|recorded an issue' -A 2 --no-group-separator "$log" | grep -vE '^(◇|✔)' || tail -n 60 "$log"
    echo "the whole output is in $log"
    touch "$work/failed.${1%%/*}"
}

# run_suites SKIPPED SUITE[/TEST]...: some suites mostly wait and some mostly compute, so four run side by side.
run_suites() {
    local name first=()
    for name in "${@:2}"; do
        tests_of "$name" '^$' >/dev/null && continue
        echo "deploy/test: no test matches $name: check the spelling, and that Package.swift lists the suite" >&2
        exit 2
    done
    for name in "${longest[@]}"; do [[ " ${*:2} " != *" $name "* ]] || first+=("$name"); done
    mkdir -p "$binaries/logs"
    export binaries work serial
    export -f id_pattern test_program tests_of run_suite
    printf '%s\n' "${first[@]}" "${@:2}" | awk '!seen[$0]++' | xargs -P 4 -I{} bash -c 'run_suite "$@"' run_suite {} "$1"
}

# After a rename, an outdated line would change the gate unnoticed.
check_slow_patterns() {
    local pattern
    while read -r pattern; do
        grep -qE "^${pattern#!}" "$work/tests" || { echo "deploy/dev/test.d/slow: no test matches $pattern" >&2; return 1; }
    done < <(grep '^[^#]' deploy/dev/test.d/slow)
}
