# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# The data set and the manifests of the catalogue's benchmarks. DataSources are published in the namespace default.
# shellcheck source-path=SCRIPTDIR source=../claims/cache.sh
source "$(dirname "${BASH_SOURCE[0]}")/../claims/cache.sh"

apply() { kubectl apply -f - >/dev/null; }

# volume_mib MIB FILES: the size of a volume with enough blocks and inodes for the data set.
volume_mib() { echo $(($1 * 5 / 4 + $2 / 60 + 64)); }

# write_files_command MIB FILES: prints a shell command that writes the data set into the current directory.
write_files_command()
{
    local size=$((($1 << 20) / $2))
    echo "head -c $((size * $2)) /dev/urandom | split -a 6 -b $size - file-"
}

install_catalogue()
{
    kubectl apply -k "$repo/deploy/catalogue" >/dev/null
    kubectl apply --server-side --force-conflicts -f "$repo/deploy/optional/referencegrant-crd.yaml" >/dev/null
    kubectl wait --for=condition=Established crd/{datasources.cdi.kubevirt.io,referencegrants.gateway.networking.k8s.io} >/dev/null
}

# print_claim_spec MIB CLASS [CLONE]
print_claim_spec()
{
    echo "{storageClassName: $2, accessModes: [ReadWriteOnce], resources: {requests: {storage: $1Mi}}
        ${3:+, dataSourceRef: {apiGroup: $GROUP, kind: Clone, name: $3\}}}"
}

# print_claim NAMESPACE NAME MIB CLASS [CLONE]
print_claim()
{
    echo "---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {namespace: $1, name: $2}, spec: $(print_claim_spec "${@:3}")}"
}

# print_team NAMESPACE DATASOURCE: the namespace, its grant, and a Clone with the DataSource's name.
print_team()
{
    echo "---
{apiVersion: v1, kind: Namespace, metadata: {name: $1}}
---
{apiVersion: gateway.networking.k8s.io/v1beta1, kind: ReferenceGrant, metadata: {namespace: default, name: $2-$1},
    spec: {from: [{group: '', kind: PersistentVolumeClaim, namespace: $1}], to: [{group: cdi.kubevirt.io, kind: DataSource, name: $2}]}}
---
{apiVersion: $GROUP/v1alpha1, kind: Clone, metadata: {namespace: $1, name: $2},
    spec: {source: {kind: DataSource, namespace: default, name: $2}}}"
}

# print_datasource NAME SOURCE METADATA
print_datasource()
{
    echo "---
{apiVersion: cdi.kubevirt.io/v1beta1, kind: DataSource, metadata: {namespace: default, name: $1, $3}, spec: {source: {$2}}}"
}

# print_job NAME MIB [CLONE]: a pod in the namespace ci, with an ephemeral volume. It prints the volume's version.
print_job()
{
    echo "---
{apiVersion: v1, kind: Pod, metadata: {namespace: ci, name: $1}, spec: {restartPolicy: Never, automountServiceAccountToken: false,
    containers: [{name: job, image: 'registry.decant.dev/test-tools:1', volumeMounts: [{name: data, mountPath: /data}],
        command: [sh, -c, 'cat /data/version 2>/dev/null || echo none']}],
    volumes: [{name: data, ephemeral: {volumeClaimTemplate: {spec: $(print_claim_spec "$2" decant-wffc "${3:-}")}}}]}}"
}

has_account() { kubectl get serviceaccount default -n "$1" >/dev/null 2>&1; }
