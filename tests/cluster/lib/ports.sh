# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Reserves a block of TCP ports for each cluster, so that several can run side by side.
#
# A reservation is a symbolic link, which only one caller can create. It is named after the first port, points
# to the cluster's directory, and is stale once that directory is gone.

readonly PORT_LINKS=${TMPDIR:-/tmp}/decant-ports-$UID
readonly PORT_FIRST=20000 PORT_BLOCK=32 PORT_BLOCKS=390 # ends below the ephemeral ports

# The port of process NAME ("etcd-peer" is etcd's second).
port()
{
    local base node i=0
    base=$(<"$DIR/ports")
    case $1 in
        etcd) echo "$base" ;;
        etcd-peer) echo $((base + 1)) ;;
        kube-apiserver) echo $((base + 2)) ;;
        decant-gateway) echo $((base + 3)) ;;
        upload-api) echo $((base + 4)) ;; # decant-gateway's second port
        # cases/lib/snapshot_metadata.sh uses the next two.
        decant-node.*)
            while read -r node; do
                if [[ $node == "${1#*.}" ]]; then
                    echo $((base + 8 + i))
                    return
                fi
                i=$((i + 1))
            done <"$DIR/nodes"
            die "no node ${1#*.} in this cluster"
            ;;
    esac
}

port_block_is_free()
{
    local ports
    mapfile -t ports < <(seq "$1" $(($1 + PORT_BLOCK - 1)))
    ! tcp_listens "${ports[@]}"
}

# Succeeds if no existing cluster owns the link, and then removes it.
stale()
{
    local dir
    dir=$(readlink "$1") || return 0
    [[ ! -e $dir/.decant-cluster ]] || return 1
    rm -f "$1"
}

reserve_ports()
{
    local base try
    for ((try = 0; try < 200; try++)); do
        base=$((PORT_FIRST + PORT_BLOCK * (RANDOM % PORT_BLOCKS)))
        mkdir -p "$PORT_LINKS"
        stale "$PORT_LINKS/$base" || continue
        ln -s "$DIR" "$PORT_LINKS/$base" 2>/dev/null || continue
        if port_block_is_free "$base"; then
            echo "$base" >"$DIR/ports"
            return
        fi
        rm -f "$PORT_LINKS/$base"
    done
    die "found no free block of $PORT_BLOCK ports from $PORT_FIRST on; see $PORT_LINKS"
}

release_ports()
{
    local link
    for link in "$PORT_LINKS"/*; do
        [[ $(readlink "$link") != "$DIR" ]] || rm -f "$link"
    done
    rmdir "$PORT_LINKS" 2>/dev/null || true # others still use it
}
