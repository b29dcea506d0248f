# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Functions that import the inputs with decant or a worker, and verify the results. They require a machine or
# namespace with a private /run and loopback interface, and REPO and PATH to be set. The first failure ends the
# case.
set -eEuo pipefail
trap 'echo "failed at line $LINENO of ${BASH_SOURCE[0]##*/}: $BASH_COMMAND" >&2' ERR

readonly INPUTS=/run/inputs WEB=http://127.0.0.1:8080 WORKER_PORT=9443
# shellcheck disable=SC2034 # for the cases
readonly FOLDER=s3://bucket/tree/ AGENT_FOLDER=s3+$WEB/bucket/tree/ IMAGE=docker://127.0.0.1:8080/tree
# The users and capabilities of worker pods, for disks and for files.
# shellcheck disable=SC2034
readonly DISK_POD='setpriv --no-new-privs --bounding-set=-all --reuid=107 --regid=107 --clear-groups' \
    FILES_POD='setpriv --no-new-privs --bounding-set=-all,+chown,+dac_override,+fowner,+fsetid,+setfcap,+sys_chroot'
export DECANT_STRICT_FILTER=1 AWS_ENDPOINT_URL=$WEB
unset http_proxy https_proxy all_proxy
worker='' workers=0
trap stop_worker EXIT

die()
{
    echo "wrong: $*" >&2
    exit 1
}

# eventually COMMAND...: retries for up to five minutes, which only a failing test takes.
eventually()
{
    local until=$((SECONDS + 300))
    until "$@"; do
        ((SECONDS < until)) || die "this has not come: $*"
        sleep 0.1
    done
}

listens() { (: <"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }
says() { grep -q -- "$2" "$1" || die "\"$2\" is not in: $(<"$1")"; }

serve_inputs()
{
    cat >/run/nginx.conf <<EOF
user root;
pid /run/nginx.pid;
events {}
http {
    $(printf '%s_temp_path /run/nginx; ' client_body proxy fastcgi uwsgi scgi)
    access_log off;
    sendfile on;
    server {
        listen 127.0.0.1:8080;
        listen 127.0.0.1:8443 ssl http2;
        ssl_certificate $INPUTS/tls/node/tls.crt;
        ssl_certificate_key $INPUTS/tls/node/tls.key;
        root $INPUTS;
        location ~ ^/bucket/?\$ { try_files /listing.xml =404; }
        location = /v2/ { return 200 '{}'; }
    }
}
EOF
    nginx -e /run/nginx.log -c /run/nginx.conf
}

# exits CODE ARGUMENT...: runs decant copy, expects this exit code, and saves the output in the file `said`.
exits()
{
    local got=0
    decant copy "${@:2}" >said 2>&1 || got=$?
    ((got == $1)) || die "decant copy ${*:2} exits with $got, not $1: $(<said)"
}
copy() { exits 0 "$@"; }

# interrupt SOURCE TARGET: interrupts a copy once the file `journal` records some durable data.
interrupt()
{
    rm -f journal
    decant copy --limit-rate 100Ki --journal journal "$@" >said 2>&1 &
    eventually grep -qs '"durable": *"[0-9a-f]' journal
    kill $!
    wait $! || test -s journal
}

# assert_disk TARGET: the target contains the image, followed by zeros.
assert_disk()
{
    local image size
    image=$(stat -c %s $INPUTS/disk.raw)
    size=$(if [[ -b $1 ]]; then blockdev --getsize64 "$1"; else stat -c %s "$1"; fi)
    cmp -n "$image" $INPUTS/disk.raw "$1" && cmp -i "$image:0" -n $((size - image)) "$1" /dev/zero
}
assert_tree() { diff -rq -x lost+found "${@:2}" $INPUTS/tree/ "$1"; }

# start_worker PREFIX OPTION...: starts decant-node through the command PREFIX, with its state in $STATE.
start_worker()
{
    stop_worker
    # Use a relative path, because a non-root user may not be able to traverse the parent directories.
    # shellcheck disable=SC2086 # words
    env -C "${WORKER_BUILD:-$REPO/build}" $1 bin/decant-node --worker --node-name guest --listen 127.0.0.1:$WORKER_PORT --tls-dir $INPUTS/tls/node \
        --state-dir "${STATE:-$PWD/state.$workers}" --allow-address 127.0.0.1/32 "${@:2}" >worker.log 2>&1 &
    worker=$! workers=$((workers + 1))
    eventually is_worker_up
}
is_worker_up() { listens $WORKER_PORT || { kill -0 "$worker" || die "the worker has ended: $(<worker.log)"; false; }; }

stop_worker()
{
    [[ -z $worker ]] || { kill -s KILL "$worker" && wait "$worker"; } 2>/dev/null || true
    worker=''
}

# ask NAMESPACE/ID KIND SOURCE...: runs ../ask_agent.c, expects success, and saves the output in the file `said`.
ask()
{
    ask_agent 127.0.0.1:$WORKER_PORT $INPUTS/tls/controller "${GENERATION:-1}" "${RATE:-0}" "${CAPACITY:-16777216}" "$@" >said 2>&1 ||
        die "$(<said) $(tail -n 5 worker.log)"
}
