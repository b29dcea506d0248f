# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Helpers that copy trees of files into the directory `to`. Source lib.sh first.
: "${decant:?}"

fresh() { rm -rf to && mkdir to; }
# gives FOLDER ARGUMENT...: a copy into an empty directory results in these files.
gives()
{
    fresh
    exits 0 copy --output json "${@:2}" to
    diff -r "$1" to >difference || wrong "${*:2} differs from $1: $(head -3 difference)"
}
# fails CODE TEXT ARGUMENT...: the copy fails with this code and text, and leaves nothing behind.
fails()
{
    fresh
    exits "$1" copy "${@:3}" to
    says err "$2"
    [[ -z $(ls -A to) ]] || wrong "${*:3} has left $(ls -A to)"
}
# has_files PATH...: the target contains exactly these files.
has_files() { [[ $(cd to && find . -type f -printf '%P\n' | LC_ALL=C sort | xargs) == "$*" ]] || wrong "expected $*, found $(find to -type f)"; }
# begin_copy ARGUMENT...: `copy` is a process that has a checkpoint. It cannot end before it is continued.
begin_copy()
{
    fresh
    "$decant" copy --limit-rate 2Mi "$@" to >slow.out 2>slow.err &
    copy=$!
    wait_for to/.decant-files/journal
    signal_copy STOP
}
# signal_copy SIGNAL: signals the copy and its sandboxed child, which does the work.
signal_copy()
{
    local child
    for child in $(pgrep -P "$copy"); do kill "-$1" "$child"; done
    kill "-$1" "$copy"
}
kill_copy()
{
    kill -KILL "$copy"
    wait "$copy" 2>/dev/null
    flock to/.decant-files true # its child may be in a long flush
}

# --- Into the repository "set" of the registry at $at ---

# layer FILE TYPE ANNOTATIONS: upload it, and print its descriptor.
layer()
{
    local digest to
    digest=sha256:$(sha256sum <"$1" | cut -d ' ' -f 1)
    to=$(curl -sf -X POST -o /dev/null -w '%header{location}' "http://${at:?}/v2/set/blobs/uploads/")
    curl -sf -T "$1" "$to&digest=$digest" -o /dev/null || wrong "$1 is not uploaded" >&2
    jq -n --arg type "$2" "{mediaType: \$type, digest: \"$digest\", size: $(stat -c %s "$1"), annotations: {$3}}"
}
# artifact TAG: pushes an artifact with the layers on standard input, and with $config.
artifact()
{
    local type=application/vnd.oci.image.manifest.v1+json
    jq -s "{schemaVersion: 2, mediaType: \"$type\", config: ${config:?}, layers: .}" |
        curl -sf -o /dev/null -X PUT -H "Content-Type: $type" --data-binary @- "http://$at/v2/set/manifests/$1"
}
