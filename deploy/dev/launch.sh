# Shared by the scripts that run the real programs. They source it with their own arguments.

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
testbed=$root/Tests/testbed
export PYTHONPATH=$root/Tests
binaries=
arguments=()
while [ $# -gt 0 ]; do
    case $1 in
        --binaries)
            [ -d "${2-}" ] || { echo "$0: --binaries needs the directory of the built programs, not '${2-}'" >&2; exit 2; }
            binaries=$(cd "$2" && pwd)
            shift
            ;;
        # The script's first comment; behind a command it is a question about that.
        -h | --help)
            [ ${#arguments[@]} -gt 0 ] || { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0; }
            arguments+=("$1")
            ;;
        *) arguments+=("$1") ;;
    esac
    shift
done

[ "$(id -u)" -eq 0 ] || [[ " ${arguments[*]-} " =~ " "(-h|--help)" " ]] || { echo "$0: needs root, for namespaces and nftables of its own: sudo $0" >&2; exit 1; }

# A script can replace this, to say what is coming before anything takes time. It gets the groups of packages.
announce() { :; }

# Installs these groups of packages, and builds the programs unless --binaries names them; $build_options goes to swift.
# Questions, mistakes and what needs no programs come first: without --binaries main.py does what it can, and ends with 5 if
# programs are all that is missing. HOLDFAST_PREBUILT tells it whether they would have to be built.
prepare() {
    local code=0 announced=
    command -v python3 >/dev/null || { announce "$@"; announced=yes; "$root/deploy/dev/install" "$@"; }
    HOLDFAST_PREBUILT=$binaries python3 -B "$main" ${arguments[@]+"${arguments[@]}"} || code=$?
    [ "$code" -eq 5 ] || exit "$code"
    [ -n "$announced" ] || announce "$@"
    if [ -n "$binaries" ]; then
        "$root/deploy/dev/install" "$@"
        return
    fi
    "$root/deploy/dev/install" build "$@"
    local build=("$root/deploy/build" ${build_options-})
    # A debug build beside the tests keeps their settings: otherwise each would recompile what the other has built.
    if [ -n "${build_options-}" ] || [ ! -e "$root/.build/debug/holdfastPackageTests.xctest" ]; then
        # Only the discovery of tests needs the index.
        build=(env HOLDFAST_PROGRAMS_ONLY=1 "${build[@]}" --disable-index-store)
    fi
    echo "building the three programs (the first time, that takes about three minutes on two processors)" >&2
    "${build[@]}" >&2
    binaries=$("${build[@]}" --show-bin-path)
}
