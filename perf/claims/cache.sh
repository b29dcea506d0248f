# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# What the benchmarks of the cache share. They set $repo, and $DIR to the directory of their cluster.
# shellcheck disable=SC2154 # $repo
readonly GROUP=populator.cdi.kubevirt.io

cluster() { "$repo/tests/cluster/cluster" "$1" --dir "$DIR" "${@:2}"; }

await() # COMMAND...
{
    local until=$((SECONDS + 900))
    until "$@"; do
        ((SECONDS < until)) || { echo "still not so: $*" >&2 && return 1; }
        sleep 0.2
    done
}

# make_xfs NODE MIB: creates a file system with reflinks in $DIR-xfs/NODE. The driver allocates nothing in advance, so it
# needs the size of all PVCs, while the file takes only what is written.
make_xfs()
{
    mkdir -p "$DIR-xfs"
    truncate -s "$(($2 + 1024))M" "$DIR-xfs/$1"
    mkfs.xfs -q -m reflink=1 -l size=64m "$DIR-xfs/$1"
}

# use_reflinks NODE MIB: for a cluster without kubelets.
use_reflinks()
{
    local name
    cluster stop "decant-csi.$1" >/dev/null
    make_xfs "$1" "$2"
    mount -o loop,discard "$DIR-xfs/$1" "$DIR/$1/csi-data"
    cluster start "decant-csi.$1" >/dev/null
    for name in "csi-provisioner.$1" "csi-snapshotter.$1"; do # they end with their driver
        cluster stop "$name" >/dev/null
        cluster start "$name" >/dev/null
    done
}

spares() { kubectl get pvc -n decant-volumes -l "$GROUP/cache=spare" -o "jsonpath={.items[*]$1}"; }
has_spare() { [[ $(spares .status.phase) == Bound && $(spares .metadata.finalizers) != *populate* ]]; }
no_volume() { [[ -z $(kubectl get pv -o name) ]]; }
median() { sort -n "$DIR/seconds-$1" | awk '{all[NR] = $1} END {print all[int((NR + 1) / 2)]}'; }
