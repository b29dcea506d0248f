# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Shared helpers of these scripts: a temporary directory, running decant and checking its output, devices with
# old data, and servers. Source it with the program as the first argument. Everything is removed when the script
# ends.

here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
# shellcheck source-path=SCRIPTDIR source=../lib/cache.sh
source "$here/../lib/cache.sh"
# shellcheck source-path=SCRIPTDIR source=../lib/capabilities.sh
source "$here/../lib/capabilities.sh"
decant=$(realpath "$1")
dir=$(mktemp -d /var/tmp/decant-cli.XXXXXX)
bad=0 devices=() servers=() mounts=()
export DECANT_STRICT_FILTER=1
unset http_proxy https_proxy all_proxy REGISTRY_AUTH_FILE
export XDG_RUNTIME_DIR=$dir XDG_CONFIG_HOME=$dir/settings DOCKER_CONFIG=$dir/docker # ignore this machine's credentials
stop()
{
    local what
    for what in "${servers[@]}"; do kill "$what" 2>/dev/null; done
    for what in "${mounts[@]}"; do umount "$dir/$what" 2>/dev/null; done
    for what in "${devices[@]}"; do losetup -d "$what"; done
    rm -rf "$dir"
}
trap stop EXIT
cd "$dir" || exit 1

# wrong TEXT: records a failure, and prints it with decant's output.
wrong()
{
    echo "wrong: $*"
    sed 's/^/    /' out err 2>/dev/null
    bad=1
}
# skipped_without WHAT: reports that a part of the test is left out. tests/run lists it.
skipped_without() { echo "skipped: needs $1"; }
# find_engines: sets `engines` to the values of --engine that work here.
# shellcheck disable=SC2034 # for the caller
find_engines()
{
    engines=(uring threads)
    can_use io_uring || { engines=(threads) && skipped_without io_uring; }
}
# Call this last: it gives the script's exit status.
ended() { ((bad == 0)); }
# exits CODE ARGUMENT...: runs decant and checks its exit code. Its output is in the files out and err.
exits()
{
    local want=$1 got=0
    shift
    timeout -k 1 300 "$decant" "$@" >out 2>err || got=$?
    [[ $got == "$want" ]] || wrong "decant $* exits with $got, not $want"
}
# refuses TEXT ARGUMENT...: decant rejects the command line with this text. The target must be called x.
refuses()
{
    local text=$1
    shift
    exits 2 "$@" </dev/null
    grep -qF -- "$text" err || wrong "decant $* does not say \"$text\""
    [[ ! -e x && ! -s out ]] || { wrong "decant $* made something"; rm -rf x; }
}
says() { grep -qF -- "$2" "$1" || wrong "\"$2\" is not in $1"; }
# Debian's jq needs over ten times as long to start.
jq() { gojq "$@"; }
# The test images are unsigned, and this machine may have any signature policy, or none.
skopeo() { command skopeo --insecure-policy "$@"; }
json() { jq -e "$1" out >/dev/null || wrong "not so: $1"; }

# luks_make ARGUMENT...: runs qemu-img create with a passphrase. Its benchmark of the iteration count can fail
# if the thread clock is coarse, so it is retried.
luks_make()
{
    local i
    for i in 1 2 3 4 5 6 7 8 9 10; do
        qemu-img create -q --object 'secret,id=s,data=passphrase' "$@" 2>luks.err && return
    done
    cat luks.err
    return 1
}

# garbage BYTES: writes this many bytes of garbage to standard output.
garbage() { tr '\0' '\245' </dev/zero | head -c "$1"; }

# device_make BYTES [SECTOR]: `device` is a loop device full of garbage, or empty if there are none.
device_make()
{
    garbage "$1" >"backing.${#devices[@]}"
    if device=$(losetup --find --show --sector-size "${2:-512}" "backing.${#devices[@]}" 2>/dev/null); then
        devices+=("$device")
    else
        device=''
        skipped_without 'a loop device'
    fi
}

# mounted NAME ARGUMENT...: mount(8) on a new directory of this name, if that is allowed here.
mounted()
{
    mkdir -p "$1"
    mount "${@:2}" "$1" 2>/dev/null || { skipped_without 'the permission to mount' && return 1; }
    mounts+=("$1")
}

# wait_for FILE [REGEX]: waits up to a minute until the file is not empty, or matches REGEX.
wait_for()
{
    local i
    for ((i = 0; i < 600; i++)); do
        [[ -s $1 ]] && grep -qE -- "${2:-}" "$1" && return
        sleep 0.1
    done
    wrong "$1 does not come"
}
# shellcheck disable=SC2034 # for the tests that source this
readonly DURABLE='"durable": *"[0-9a-f]' # matches a journal from which a copy can resume

# serve: serves this directory with ./server, and sets `url`.
serve()
{
    rm -f port
    python3 "$here/server" &
    servers+=($!)
    wait_for port
    # shellcheck disable=SC2034 # for who sources this
    url=http://127.0.0.1:$(<port)
}

# serve_cluster [SERVER]: points decant at canned_api_server with cluster.yaml, or at SERVER. It logs writes in the file writes.
serve_cluster()
{
    "$here/${1:-canned_api_server}" cluster.yaml >api.port 2>writes &
    servers+=($!)
    wait_for api.port
    export KUBECONFIG=$dir/kubeconfig
    echo "{current-context: c, contexts: [{name: c, context: {cluster: c, user: c}}], users: [{name: c, user: {}}],
        clusters: [{name: c, cluster: {server: 'http://127.0.0.1:$(<api.port)'}}]}" >kubeconfig
}

# serve_slow_cluster: like serve_cluster for slow_cluster, which is also a gateway, and creates its certificates.
serve_slow_cluster()
{
    local name
    for name in cluster ingress; do
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name -days 2 \
            -addext subjectAltName=IP:127.0.0.1 -keyout $name.key -out $name.pem 2>/dev/null
    done
    serve_cluster slow_cluster
}
