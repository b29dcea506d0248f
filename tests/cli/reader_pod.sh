# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Runs decant-node as a reader pod and as a worker pod, for the transfer t.1. Source lib.sh first, and set `node` and
# `transfer` to those programs.
: "${node:?}" "${transfer:?}" "${dir:?}"

# certificate DIRECTORY NAME USAGE: issues a certificate, as the controller does.
certificate()
{
    mkdir "$1" && cp ca.crt "$1"
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -CA ca.crt -CAkey ca.key -subj "/CN=$2" \
        -addext basicConstraints=critical,CA:FALSE -addext "extendedKeyUsage=$3" -addext "subjectAltName=DNS:$2" \
        -keyout "$1/tls.key" -out "$1/tls.crt" 2>err || wrong "no certificate for $2"
    chmod a+r "$1/tls.key"
}
chmod a+x "$dir"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=ca -keyout ca.key -out ca.crt 2>err
certificate controller decant-controller clientAuth
certificate worker-tls decant-node serverAuth
certificate reader-tls decant-reader-t.1 serverAuth
certificate client1 decant-copy-t.1-1 clientAuth
certificate client2 decant-copy-t.1-2 clientAuth

# launch NAME COMMAND...: starts a server that logs to NAME.log, and sets `pid` and `address`.
launch()
{
    local i
    : >"$1.log"
    "${@:2}" 2>>"$1.log" &
    pid=$!
    servers+=("$pid")
    for ((i = 0; i < 6000; i++)); do
        address=127.0.0.1:$(sed -nE 's/.*msg=serving.* port=([0-9]+) .*/\1/p' "$1.log")
        [[ $address != *: ]] && return
        kill -0 "$pid" 2>/dev/null || break
        sleep 0.01
    done
    echo "wrong: $1 does not start: $(<"$1.log")"
    exit 1
}
# end_server PID: stops a server, if there is one, and gives its exit status.
end_server()
{
    local i
    [[ -n $1 ]] || return 0
    for i in "${!servers[@]}"; do [[ ${servers[i]} != "$1" ]] || unset 'servers[i]'; done
    kill "$1" 2>/dev/null
    wait "$1"
}

reader_pid='' worker_pid='' run_reader_as=()
# start_reader ARGUMENT...: replaces the reader pod, and sets `reader` to its address.
start_reader()
{
    end_server "$reader_pid"
    launch reader "${run_reader_as[@]}" "$node" --reader --listen=127.0.0.1:0 --tls-dir=reader-tls --fill=t.1 "$@"
    reader=$address reader_pid=$pid
}
# start_worker ARGUMENT...: replaces the worker pod.
start_worker()
{
    end_server "$worker_pid"
    rm -rf state && mkdir state
    launch worker "$node" --worker --listen=127.0.0.1:0 --tls-dir=worker-tls --fill=t.1 --node-name=n \
        --state-dir="$dir/state" --allow-address=127.0.0.0/8 "$@"
    worker=$address worker_pid=$pid
}
# ask COMMAND NAME=VALUE...: calls the worker pod, as transfer.c describes.
ask() { timeout 600 "$transfer" "$1" "server=$worker" client=client1 "${@:2}"; }
# expect REGEX COMMAND NAME=VALUE...: the same, and checks the result, which stays in the file `out`.
expect()
{
    ask "${@:2}" >out 2>err
    grep -qE -- "$1" out || wrong "${*:2} does not give $1${fault:+, with the fault $fault}"
}
mode_of() { if [[ -b $1 ]]; then echo block; else echo filesystem; fi; }

# from_reader VOLUME: starts a reader pod, and sets `from` to the arguments for it.
# shellcheck disable=SC2034 # for the caller
from_reader()
{
    start_reader --volume="$1"
    from=("reader=$reader" "source=$(mode_of "$1")")
}
# export_from ROUTE VOLUME: prepares an export that reads the volume itself (local) or from a reader pod, and sets `from`.
# shellcheck disable=SC2034
export_from()
{
    if [[ $1 == local ]]; then
        start_worker --lend --volume="$2"
        from=("source=$(mode_of "$2")")
    else
        start_worker "${@:3}"
        from_reader "$2"
    fi
}
# copy_into NAME: starts a worker pod with a new, empty directory as its volume.
copy_into()
{
    rm -rf "$1" && mkdir "$1"
    start_worker --volume="$dir/$1"
}

# make_disk DIRECTORY: a volume with a disk.img of 64 MiB: 6 MiB of data, 8 MiB of written zeros, and holes.
make_disk()
{
    mkdir "$1"
    { head -c 5M /dev/urandom && head -c 8M /dev/zero && head -c 1000 /dev/urandom; } >"$1/disk.img"
    head -c 1M /dev/urandom | dd of="$1/disk.img" bs=4k seek=10001 conv=notrunc status=none
    truncate -s 64M "$1/disk.img"
}
# make_files DIRECTORY [COUNT]: a volume with small, large, sparse and linked files.
make_files()
{
    mkdir -p "$1/small" "$1/empty"
    head -c $((${2:-600} * 3000)) /dev/urandom | split -a 6 -d -b 3000 - "$1/small/"
    head -c 5M /dev/urandom >"$1/large"
    head -c 8M /dev/zero >"$1/zeros"
    truncate -s 1G "$1/sparse" && echo end >>"$1/sparse"
    ln "$1/large" "$1/linked"
    ln -s /etc/passwd "$1/symbolic"
    echo name >"$1/"$'caf\xe9 \n'
}
