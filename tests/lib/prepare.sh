# shellcheck shell=bash
# Shared by deploy/demo and tests/run: progress output, package installation and the build.

REPO=$(dirname "$(dirname "$(dirname "$(realpath "${BASH_SOURCE[0]}")")")")
STEP_LOG=${TMPDIR:-/tmp}/decant-step.$$.log
BEGUN_S=$(date +%s)
# shellcheck source-path=SCRIPTDIR source=cache.sh
source "$REPO/tests/lib/cache.sh"
# shellcheck source-path=SCRIPTDIR source=packages.sh
source "$REPO/tests/lib/packages.sh"
# shellcheck source-path=SCRIPTDIR source=capabilities.sh
source "$REPO/tests/lib/capabilities.sh"

now_ms() { date +%s%3N; }

# elapsed SINCE_MS: "12.3 s"
elapsed()
{
    local ms=$(($(now_ms) - $1))
    printf '%d.%d s' $((ms / 1000)) $((ms % 1000 / 100))
}

# say TEXT: one line with the time since the start of the script.
say() { printf '%4ds  %s\n' $(($(date +%s) - BEGUN_S)) "$*"; }

fail()
{
    printf '%s: %s\n' "${0##*/}" "$*" >&2
    exit 1
}

# show_progress LOG: prints the log's last line every 30 seconds, until a line arrives or the input ends.
show_progress()
{
    until read -rt 30 || (($? <= 128)); do
        say "  ... $(tail -n 1 "$1" 2>/dev/null | tr -d '\r' | cut -c 1-100)"
    done
}

# with_progress LOG COMMAND...: runs the command with its output in the log.
with_progress()
{
    local status=0 progress
    exec {progress}> >(trap '' INT && show_progress "$1")
    "${@:2}" >"$1" 2>&1 </dev/null || status=$?
    echo >&"$progress"
    exec {progress}>&-
    return $status
}

# step TEXT COMMAND...: runs the command quietly. Prints one line when it is done, or its output if it fails.
step()
{
    local text=$1 begun
    shift
    begun=$(now_ms)
    if with_progress "$STEP_LOG" "$@"; then
        say "$text ($(elapsed "$begun"))"
        rm -f "$STEP_LOG"
        return
    fi
    tail -n 40 "$STEP_LOG" >&2
    mv "$STEP_LOG" "${STEP_LOG%.log}.$begun.log" # a step of the cleanup would overwrite it
    fail "$text: failed; the whole output is in ${STEP_LOG%.log}.$begun.log"
}

# descendants_of PID...: prints these processes and all below them.
descendants_of()
{
    local pid
    for pid in "$@"; do
        echo "$pid"
        # shellcheck disable=SC2046 # process IDs
        descendants_of $(pgrep -P "$pid" || true)
    done
}

# stop_jobs: terminates this shell's background jobs, which ignore Ctrl-C, and waits while they clean up.
stop_jobs()
{
    local pids until=$((SECONDS + 120))
    # shellcheck disable=SC2046 # process IDs
    pids=$(descendants_of $(jobs -pr) | xargs)
    [[ $pids ]] || return 0
    # shellcheck disable=SC2086 # process IDs
    kill $pids 2>/dev/null || true
    while [[ $(ps -o state= -p "$pids") == *[RSD]* ]] && ((SECONDS < until)); do
        sleep 0.2
    done
}

# prepare_python: puts the real python3 on PATH, because it takes five times as long to start through a wrapper such
# as pyenv's. Debian's modules serve only Debian's own Python, so any other gets those of tests/requirements.txt.
prepare_python()
{
    local real modules
    real=$(python3 -c 'import sys; print(sys.executable)')
    [[ $real -ef $(command -v python3) || $real == "$UNPACKED"/* ]] || PATH=${real%/*}:$PATH
    [[ $real != @(/usr/bin|"$UNPACKED")/* ]] || return 0
    modules=$("$REPO/tests/python-tools" "$REPO/tests/requirements.txt")
    export PYTHONPATH=$modules${PYTHONPATH:+:$PYTHONPATH}
}

# use_compiler_cache: for builds that are configured from here on. Paths in it are relative, so that it serves every checkout.
use_compiler_cache()
{
    type -P ccache >/dev/null || return 0
    export CMAKE_C_COMPILER_LAUNCHER=ccache CCACHE_BASEDIR=$REPO CCACHE_NOHASHDIR=1 CCACHE_MAXSIZE=2G
    export CCACHE_DIR=$CACHE/compiler-cache
}

# build PRESET [TARGET...]: configure once, then compile what changed of these targets, or of all.
build()
{
    local preset=$1 dir=$REPO/build werror=ON
    shift
    [[ $preset == release ]] || dir=$REPO/build/$preset
    # A plain `cmake -B build` generates Makefiles, and CMake cannot change the generator of a build.
    if [[ -f $dir/Makefile ]]; then
        rm -rf "$dir"/{Makefile,CMakeCache.txt,CMakeFiles}
    fi
    # The compilers of other distributions have other warnings, which must not stop the build.
    grep -qsxE 'VERSION_CODENAME=(bookworm|trixie)' /etc/os-release || werror=OFF
    if [[ ! -f $dir/build.ninja ]] || grep -qxE 'DECANT_(WERROR|TESTS):BOOL=OFF' "$dir/CMakeCache.txt"; then
        step "configured ($preset)" cmake -S "$REPO" --preset "$preset" -DDECANT_WERROR=$werror -DDECANT_TESTS=ON
    fi
    step "built ($preset)" cmake --build "$dir" --target "${@:-all}"
}
