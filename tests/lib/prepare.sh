# shellcheck shell=bash
# What deploy/demo and tests/run share: one line a step, packages, the build.

REPO=$(dirname "$(dirname "$(dirname "$(realpath "${BASH_SOURCE[0]}")")")")
STEP_LOG=${TMPDIR:-/tmp}/decant-step.$$.log
BEGUN_S=$(date +%s)
# shellcheck source-path=SCRIPTDIR source=cache.sh
source "$REPO/tests/lib/cache.sh"
# shellcheck source-path=SCRIPTDIR source=packages.sh
source "$REPO/tests/lib/packages.sh"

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

# step TEXT COMMAND...: run it quietly; one line when it is done, its output when it failed.
step()
{
    local text=$1 begun
    shift
    begun=$(now_ms)
    if "$@" >"$STEP_LOG" 2>&1 </dev/null; then
        say "$text ($(elapsed "$begun"))"
        rm -f "$STEP_LOG"
        return
    fi
    tail -n 40 "$STEP_LOG" >&2
    fail "$text: failed; the whole output is in $STEP_LOG"
}

# skip_python_wrapper: where python3 is a script that chooses an interpreter (pyenv), each start takes five times as long.
skip_python_wrapper()
{
    local real
    real=$(python3 -c 'import sys; print(sys.executable)')
    [[ $real -ef $(command -v python3) || $real == "$UNPACKED"/* ]] || PATH=${real%/*}:$PATH
}

# use_compiler_cache: for builds that are configured from here on. Paths in it are relative, so that it serves every checkout.
use_compiler_cache()
{
    type -P ccache >/dev/null || return 0
    export CMAKE_C_COMPILER_LAUNCHER=ccache CCACHE_BASEDIR=$REPO CCACHE_NOHASHDIR=1 CCACHE_MAXSIZE=2G
    export CCACHE_DIR=$CACHE/ccache
}

# build PRESET [TARGET...]: configure once, then compile what changed of these targets, or of all.
build()
{
    local preset=$1 dir=$REPO/build
    shift
    [[ $preset == release ]] || dir=$REPO/build/$preset
    if [[ ! -f $dir/build.ninja ]] || grep -qxE 'DECANT_(WERROR|TESTS):BOOL=OFF' "$dir/CMakeCache.txt"; then
        step "configured ($preset)" cmake -S "$REPO" --preset "$preset" -DDECANT_WERROR=ON -DDECANT_TESTS=ON
    fi
    step "built ($preset)" cmake --build "$dir" --target "${@:-all}"
}
