# shellcheck shell=bash
# Helpers for clones, snapshots, and transfers between namespaces.

# The snapshot controller starts only after half a minute of looking for the CRDs of group snapshots. Clusters
# with kubelets do not run it.
snapshot_controller_has_started() { grep -q 'Starting snapshot controller' "$CLUSTER_DIR/log/snapshot-controller.log"; }
[[ ! -e $CLUSTER_DIR/log/snapshot-controller.log ]] || eventually 225 snapshot_controller_has_started

# clone_of NAME KIND SOURCE [EXTRA-YAML-LINE...]: extra lines go below spec, indented by two spaces.
clone_of()
{
    local name=$1 kind=$2 source=$3
    shift 3
    {
        cat <<YAML
apiVersion: $GROUP/v1alpha1
kind: Clone
metadata: {name: $name, namespace: $NS}
spec:
  source: {kind: $kind, name: $source${SOURCE_NS:+, namespace: $SOURCE_NS}}
YAML
        (($# == 0)) || printf '%s\n' "$@"
    } | apply
}

# clone_claim NAME CLONE SIZE [Block|Filesystem] [CLASS]
clone_claim_yaml() { claim_yaml "$@" | sed 's/kind: Import/kind: Clone/'; }
clone_claim() { clone_claim_yaml "$@" | apply; }

# snapshot NAME PVC [CLASS]: takes a VolumeSnapshot with the reference driver, and waits until it is ready.
snapshot()
{
    apply <<YAML
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshot
metadata: {name: $1, namespace: $NS}
spec:
  volumeSnapshotClassName: ${3:-decant}
  source: {persistentVolumeClaimName: $2}
YAML
    kubectl wait -n "$NS" "volumesnapshot/$1" --for=jsonpath='{.status.readyToUse}'=true \
        --timeout=100s >/dev/null
}

# reports_strategy PVC STRATEGY REASON: the Population of the populated PVC reports this strategy and reason.
reports_strategy()
{
    [[ $(field "population/$1" .status.strategy) == "$2" ]] &&
        [[ $(field "population/$1" .status.strategyReason) == "$3" ]]
}

handover_objects()
{
    kubectl get volumesnapshots -n decant-volumes -o name
    kubectl get volumesnapshotcontents -l "$GROUP/managed-by=decant-controller" -o name
}
no_handover() { [[ -z $(handover_objects) ]]; }
# Fails if VolumeSnapshotContents are left, and prints them. Ignores those of other cases' namespaces.
no_content()
{
    kubectl get volumesnapshotcontents -o json | jq -ce --arg ns "$NS" '[.items[] |
        select(.spec.volumeSnapshotRef.namespace | startswith($ns) or (startswith("case-") | not)) |
        {of: .spec.volumeSnapshotRef, finalizers: .metadata.finalizers, deleted: .metadata.deletionTimestamp}] | .[], . == []'
}
handed_over() { [[ -n $(handover_objects) ]]; }

# Prints how many snapshots of PVCs have been transferred between namespaces so far.
snapshots_taken()
{
    audit_log volumesnapshots | jq -s '[.[] | select(.verb == "create" and .objectRef.resource == "volumesnapshots" and
        .objectRef.namespace == "decant-volumes" and .responseStatus.code == 201)] | length'
}

# pod_using NAME PVC [NODE]: creates a Pod object that appears to have the PVC mounted.
pod_using()
{
    apply <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1, namespace: $NS}
spec:
  nodeName: ${3:-node-1}
  automountServiceAccountToken: false
  containers: [{name: c, image: none}]
  volumes: [{name: v, persistentVolumeClaim: {claimName: $2}}]
YAML
}

# Configures a driver that needs credentials, like Ceph's: a Secret that the sidecars can read, and a
# StorageClass and a default VolumeSnapshotClass, both named decant-keys, that reference it.
require_driver_credentials()
{
    local class=csi.storage.k8s.io
    apply <<YAML
apiVersion: v1
kind: Secret
metadata: {name: $NS, namespace: decant-system}
stringData: {userID: admin, userKey: let-me-in}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: $NS, namespace: decant-system}
rules: [{apiGroups: [""], resources: [secrets], resourceNames: [$NS], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: $NS, namespace: decant-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: $NS}
subjects: [{kind: ServiceAccount, name: decant-csi, namespace: decant-system}]
---
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata: {name: decant-keys, annotations: {snapshot.storage.kubernetes.io/is-default-class: "true"}}
driver: csi.decant.dev
deletionPolicy: Delete
parameters:
  $class/snapshotter-secret-name: $NS
  $class/snapshotter-secret-namespace: decant-system
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: decant-keys}
provisioner: csi.decant.dev
parameters:
  $class/provisioner-secret-name: $NS
  $class/provisioner-secret-namespace: decant-system
YAML
}
# Delete the Secret last, because deleting the leftovers of a failed case requires it.
drop_key_classes() { kubectl delete volumesnapshotclass/decant-keys storageclass/decant-keys >/dev/null; }
drop_keys() { kubectl delete -n decant-system "rolebinding/$NS" "role/$NS" "secret/$NS" >/dev/null; }

# csi-snapshotter has read the Secret, and again after a VolumeSnapshotContent was deleted.
keys_used()
{
    local verbs
    verbs=$(audit_log snapshot | jq -rs --arg name "$NS" 'sort_by(.requestReceivedTimestamp)[] | select(.responseStatus.code == 200) |
        select((.objectRef.resource == "secrets" and .objectRef.name == $name and .verb == "get" and
        (.userAgent | startswith("csi-snapshotter/"))) or
        (.objectRef.resource == "volumesnapshotcontents" and .verb == "delete")) | .verb')
    [[ $verbs == *get*delete*get* ]]
}
