# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# For a cluster that was started with --bin "$work/bin", a directory of links to the programs.

upgrade() # PROCESS [TREE]
{
    local program=${1%.*} tree=${2:-$REPO} pid
    cluster stop "$1" >/dev/null
    ln -sf "$tree/build/bin/$program" "${work:?}/bin/"
    cluster start "$1" >/dev/null
    read -r pid _ <"$CLUSTER_DIR/run/$1.pid"
    [[ /proc/$pid/exe -ef $tree/build/bin/$program ]] || die "$1 is not the program of $tree"
}
