# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Starts a container registry. Source lib.sh first.
: "${dir:?}"

# registry NAME [VARIABLE=VALUE...]: sets `at` to its address.
registry()
{
    local name=$1 i
    shift
    env REGISTRY_LOG_LEVEL=info REGISTRY_LOG_ACCESSLOG_DISABLED=true REGISTRY_HTTP_ADDR=127.0.0.1:0 \
        REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY="$dir/$name.data" "$@" \
        docker-registry serve empty.yml >"$name.log" 2>&1 &
    servers+=($!)
    for ((i = 0; i < 200; i++)); do
        at=$(sed -nE 's/.*listening on (127[^",]*).*/\1/p' "$name.log")
        [[ -n $at ]] && return
        sleep 0.1
    done
    wrong "no registry: $(tail -3 "$name.log")"
}
printf 'version: "0.1"\nstorage: {filesystem: {}}\n' >empty.yml
