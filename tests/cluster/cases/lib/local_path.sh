# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# The real local-path-provisioner as the default StorageClass, as in kind and k3s. Sourced after node.sh.
readonly PROVISIONER=registry.decant.dev/local-path:1

local_path_yaml() # STORAGECLASS DIRECTORY
{
    sed "s|name: local-path,|name: $1,|; s|/var/lib/rancher/k3s/storage|$2|" "$REPO/tests/cluster/cases/lib/local_path.yaml"
}

prepare_local_path()
{
    "$REPO/tests/cluster/lib/image" $PROVISIONER "$CLUSTER_DIR/local-path.tar" local-path-provisioner \
        "$("$REPO/tests/cluster/build" local_path)/local-path-provisioner"
    cluster load "$CLUSTER_DIR/local-path.tar"
    # The previous case may have left it terminating.
    kubectl delete namespace local-path-storage --ignore-not-found --timeout=100s
}

install_local_path() # STORAGECLASS DIRECTORY
{
    prepare_local_path
    local_path_yaml "$@" | apply
}

remove_local_path() { local_path_yaml "$1" / | kubectl delete --wait=false -f - >/dev/null; } # STORAGECLASS
