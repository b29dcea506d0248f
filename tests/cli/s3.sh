# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Starts an S3 server. Source lib.sh first.
: "${here:?}" "${dir:?}"

s3=$("$here/../cluster/build" s3 2>build.log)/s3 || { cat build.log; exit 1; }
unset "${!AWS_@}"
export HOME=$dir

# start_s3 NAME ARGUMENT...: sets `at` to its address. Each folder of NAME.data is a bucket.
start_s3()
{
    local name=$1
    mkdir -p "$name.data/images"
    rm -f "$name.address" # left by an earlier server; the new one would truncate it too late
    ROOT_ACCESS_KEY=reader ROOT_SECRET_KEY=let/me+in "$s3" "${@:2}" "$name.data" >"$name.address" 2>"$name.log" &
    servers+=($!)
    wait_for "$name.address" ^127
    at=$(grep ^127 "$name.address") || { cat "$name.log"; exit 1; }
}
# bare_ids: removes what opaque_ids.go adds to version IDs and upload IDs, since curl may sign it wrongly.
bare_ids() { sed -E 's,3/Lq\+mSp|\+Xd/Hw==,,g' "$@"; }
# request METHOD PATH ARGUMENT...: signed by curl.
request()
{
    curl -sf -o reply -X "$1" --aws-sigv4 "aws:amz:${region:-us-east-1}:s3" -u reader:let/me+in \
        -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:3}" "http://$at/$2" || wrong "$1 $2: $(<reply)"
}
