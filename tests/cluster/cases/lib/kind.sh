# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Stands in for kind. The cluster exists, and its nodes have imported the images under other names. Sourced after node.sh.

kind()
{
    local name node ctr version
    case $* in
        'create cluster --name decant') return ;;
        'get kubeconfig --name decant --internal') command kubectl config view --raw --flatten && return ;;
    esac
    [[ ${*:1:4} == 'load docker-image --name decant' ]] || return
    ctr=$("$REPO/tests/cluster/build" containerd)/ctr
    version=$(sed -n 's/^appVersion: //p' "$REPO/deploy/helm/decant/Chart.yaml")
    for name in "${@:5}"; do
        for node in $(<"$CLUSTER_DIR/nodes"); do
            cluster on "$node" "$ctr" -n k8s.io images tag --force "registry.decant.dev/$(basename "${name%:*}"):$version" "$name"
        done
    done
}
