# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# CSI drivers of storage vendors, with Decant's agent as a sidecar. The vendor NAME has the StorageClass NAME, and the
# DaemonSet NAME-node in the namespace NAME-system, which runs on the nodes that have the label $VENDOR_NODES.
# Sourced after node.sh.
# shellcheck source-path=SCRIPTDIR source=manual.sh
source "$REPO/tests/cluster/cases/lib/manual.sh"
VENDOR_NODES='kubernetes.io/hostname: node-1'

# print_example_bundle NAME [KUSTOMIZATION]: prints deploy/examples/bundle, or a variant of it, for this vendor.
print_example_bundle()
{
    kubectl kustomize "${2:-$REPO/deploy/examples/bundle}" |
        sed "s/vendor/$1/g; s|kubernetes.io/os: linux|$VENDOR_NODES|"
}

load_hostpath_image()
{
    local programs
    programs=$("$REPO/tests/cluster/build" hostpath)
    "$REPO/tests/cluster/lib/image" localhost/hostpath:1 "$CLUSTER_DIR/hostpath.tar" hostpathplugin \
        "$programs"/{hostpathplugin,csi-node-driver-registrar} fallocate losetup mount umount
    cluster load "$CLUSTER_DIR/hostpath.tar"
}

print_hostpath_template() { sed "s|kubernetes.io/hostname: node-1|$VENDOR_NODES|" "$REPO/tests/cluster/cases/lib/hostpath.yaml"; }

# write_hostpath_chart DIRECTORY VERSION: writes a chart of csi-driver-host-path without Decant.
write_hostpath_chart()
{
    mkdir -p "$1/templates"
    printf '%s\n' 'apiVersion: v2' 'name: hostpath' "version: $2" >"$1/Chart.yaml"
    print_hostpath_template >"$1/templates/hostpath.yaml"
}

# add_agent_to_hostpath_chart DIRECTORY: runs the command and pastes the snippets of the guide for vendors.
add_agent_to_hostpath_chart()
{
    local guide=tasks/embedding.md command
    command=$(sed -n 's|^    \(helm package .*\) acme/charts$|\1|p' "$REPO/deploy/docs/$guide")
    (cd "$REPO" && eval "${command:?} ${1@Q}/charts")
    printed_blocks $guide yaml 'As a container' >>"$1/Chart.yaml"
    print_hostpath_template |
        sed 's/csi.acme.example/hostpath.csi.k8s.io/; s/acme-plugin/hostpath/
            /^# Your CSIDriver/r /dev/stdin' <(printed_blocks $guide gotemplate 'As a container') >"$1/templates/hostpath.yaml"
}

await_vendor() { kubectl -n "$1-system" rollout status "daemonset/$1-node" --timeout=300s >/dev/null; }
has_logged() { kubectl -n "$1-system" logs "daemonset/$1-node" -c decant-node | grep -E "$2"; } # NAME PATTERN

# await_agent NAME: a change of the pod makes kubelet deliver the certificate before its next round.
await_agent() { await_vendor "$1" && eventually 200 is_agent_serving "$1"; }
is_agent_serving()
{
    has_logged "$1" msg=serving || { kubectl -n "$1-system" annotate pods --all --overwrite "test=$SECONDS" && false; }
}

# populated_by NAME PVC: the PVC is bound, and this vendor's agent has logged its success.
populated_by()
{
    bound "$2"
    eventually has_logged "$1" "fill ends: succeeded.*claim=$NS/$2 "
}
