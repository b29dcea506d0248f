# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# StatefulSets whose stop can be held, for clusters without kubelets. Sourced after restores.sh.

# create_set NAME: two replicas. Each volume contains the name of its PVC.
create_set()
{
    local claim
    apply <<END
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: $1, namespace: $NS}
spec:
  replicas: 2
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1}}
    spec:
      terminationGracePeriodSeconds: 0
      containers: [{name: c, image: none, volumeDevices: [{name: data, devicePath: /dev/data}]}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {storageClassName: decant, volumeMode: Block, accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi}}}
END
    for claim in "data-$1"-{0,1}; do
        bound "$claim"
        write "$claim" "$claim"
    done
    eventually has_pods "$1"
}

has_pods() { field_is "pod/$1-0" "$SCHEDULED" node-1 && field_is "pod/$1-1" "$SCHEDULED" node-1; } # STATEFULSET
readonly SCHEDULED='.spec.nodeName}{.metadata.deletionTimestamp'

is_terminating() { field_is "$1" .metadata.deletionTimestamp '?*'; }

mount_claim() # PVC: creates a pod as a dry run
{
    kubectl run intruder -n "$NS" --image=none --dry-run=server \
        --overrides="{\"spec\": {\"volumes\": [{\"name\": \"v\", \"persistentVolumeClaim\": {\"claimName\": \"$1\"}}]}}"
}

is_rejected() # TEXT COMMAND...
{
    local said
    said=$("${@:2}" 2>&1) && { die "this has succeeded: ${*:2}" || return; }
    [[ $said == *"$1"* ]] || die "expected '$1' from ${*:2}: $said"
}

# has_no_stop_markers KINDS: no namespace, and no object of these kinds, has the label or annotation of a stop.
has_no_stop_markers()
{
    { kubectl get namespaces -o json && kubectl get "$1" -n "$NS" -o json; } |
        jq -es --arg group "$GROUP" 'length == 2 and
            all(.[].items[].metadata; .labels[$group + "/stopping"] == null and .annotations[$group + "/stopped-by"] == null)'
}
