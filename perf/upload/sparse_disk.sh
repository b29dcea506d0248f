# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# What perf/upload/run and perf/export/run share for sparse disks. They define DIR, NS, cluster, field and median.

# shellcheck disable=SC2034 # for the scripts that source this file
SPARSE_GIB=(2 64)

# make_sparse_disk FILE GIB: 64 MiB of data and 128 MiB of written zeros, in 16 places. The rest are holes.
make_sparse_disk()
{
    local i
    rm -f "$1"
    truncate -s "$2G" "$1"
    for ((i = 0; i < 16; i++)); do
        dd if=/dev/urandom of="$1" bs=1M count=4 seek=$((i * $2 * 64)) conv=notrunc status=none
        dd if=/dev/zero of="$1" bs=1M count=8 seek=$((i * $2 * 64 + 4)) conv=notrunc status=none
    done
}

backing_file() # PVC
{
    echo "$DIR"/*/csi-data/volumes/"$(field "pv/$(field "pvc/$1" .spec.volumeName)" .spec.csi.volumeHandle)"/image
}

# The bytes of all bodies that the gateway has sent or received.
count_gateway_bytes()
{
    cluster logs decant-gateway | sed -n 's/.* bytes=\([0-9]*\) .*/\1/p' | awk '{ n += $1 } END { printf "%.0f\n", n }'
}

# measure_transfer FILE COMMAND...: appends the command's milliseconds and KiB on the wire to FILE.ms and FILE.kib.
measure_transfer()
{
    local results=$1 bytes begun
    shift
    bytes=$(count_gateway_bytes) begun=$(date +%s%N)
    "$@" >"$results.log" 2>&1 || { cat "$results.log" >&2 && return 1; }
    echo $((($(date +%s%N) - begun) / 1000000)) >>"$results.ms"
    echo $((($(count_gateway_bytes) - bytes) / 1024)) >>"$results.kib"
}

# report_transfers GIB RAW-FILE QCOW2-FILE
report_transfers()
{
    awk -v gib="$1" -v raw_ms="$(median <"$2.ms")" -v raw_kib="$(median <"$2.kib")" \
        -v ms="$(median <"$3.ms")" -v kib="$(median <"$3.kib")" 'BEGIN {
        printf "%d GiB with 64 MiB of data: raw %d ms and %.1f MiB, as qcow2 %d ms and %.1f MiB: %.2f and %.2f times\n",
            gib, raw_ms, raw_kib / 1024, ms, kib / 1024, raw_ms / ms, raw_kib / kib }'
}
