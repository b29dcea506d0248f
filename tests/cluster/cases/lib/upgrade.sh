# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# For a cluster that was started with --bin "$work/bin", a directory of links to the programs.

# Does what kubelet does once the controller has given the agents a certificate with their own name.
deliver_agent_certificate()
{
    local secret name
    secret=$(kubectl -n decant-system get secret decant-node-tls -o json) || return
    for name in ca.crt tls.crt tls.key; do
        jq -j --arg name $name '.data[$name] | @base64d' <<<"$secret" >"$CLUSTER_DIR/tls/$name" || return
    done
    openssl x509 -in "$CLUSTER_DIR/tls/tls.crt" -noout -checkhost platform.decant-node | grep 'does match' || return
    mv "$CLUSTER_DIR"/tls/{ca.crt,tls.crt,tls.key} "$CLUSTER_DIR/tls/node/"
}

upgrade() # PROCESS [TREE]
{
    local program=${1%.*} tree=${2:-$REPO} pid
    cluster stop "$1" >/dev/null
    ln -sf "$tree/build/bin/$program" "${work:?}/bin/"
    cluster start "$1" >/dev/null
    read -r pid _ <"$CLUSTER_DIR/run/$1.pid"
    [[ /proc/$pid/exe -ef $tree/build/bin/$program ]] || die "$1 is not the program of $tree"
    [[ $program != decant-controller || $tree != "$REPO" ]] || eventually deliver_agent_certificate
}
