# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Claims that are not filled are let go of, and what was made to fill them is taken away. Only what has the
# controller's label is touched: the hidden namespace may have claims of others.

readonly CLAIM_FINALIZER=$GROUP/populate-target-protection PRIME_FINALIZER=$GROUP/prime-protection

# drop_finalizer NAMESPACE NAME FINALIZER [KIND]: guarded, so that nobody else's is taken. KIND defaults to pvc.
drop_finalizer()
{
    local at
    at=$(kubectl -n "$1" get "${4:-pvc}" "$2" -o json --ignore-not-found |
        jq --arg name "$3" '.metadata.finalizers // [] | index($name) // empty')
    [[ -n $at ]] || return 0
    kubectl -n "$1" patch "${4:-pvc}" "$2" --type=json -p "[
        {\"op\": \"test\", \"path\": \"/metadata/finalizers/$at\", \"value\": \"$3\"},
        {\"op\": \"remove\", \"path\": \"/metadata/finalizers/$at\"}]"
}

# remove_made KIND JQ-CONDITION: those of a cluster's kind that a controller made, and that belong to $VOLUMES:
# those of another installation have the same label.
remove_made()
{
    local names
    mapfile -t names < <(kubectl get "$1" -l "$MADE" -o json |
        jq -r --arg ns "$VOLUMES" ".items[] | select($2) | .metadata.name")
    ((${#names[@]} == 0)) || remove "$1" "${names[@]}" --timeout=60s ||
        say "these are not deleted yet, because finalizers hold them: kubectl get $1 ${names[*]}"
}

# Volumes attached for fills, or for hidden claims: none of a user's pod.
detach_hidden()
{
    local attached
    attached=$(kubectl get pv -o json |
        jq -c --arg ns "$VOLUMES" '[.items[] | select(.spec.claimRef.namespace == $ns) | .metadata.name]')
    remove_made volumeattachments ".spec.source.persistentVolumeName | IN(${attached}[])"
}

# discard_volume VOLUME CLAIM-UID: one that was made for the hidden claim, and is still its own, is
# half-written and goes with it. One that was given to a user's claim stays, and so does one that somebody
# else had made. So does a file system, whose directory other volumes may share, and a PV that
# the controller has decided to keep.
discard_volume()
{
    kubectl get pv "$1" -o json --ignore-not-found | jq -e --arg uid "$2" '.spec.claimRef.uid == $uid and
        .spec.persistentVolumeReclaimPolicy == "Retain" and .spec.volumeMode == "Block" and
        (.metadata.annotations["pv.kubernetes.io/bound-by-controller"] | not) and
        (.metadata.annotations["populator.cdi.kubevirt.io/kept-because"] | not) and
        .metadata.annotations["pv.kubernetes.io/provisioned-by"]' >/dev/null || return 0
    kubectl patch pv "$1" -p '{"spec": {"persistentVolumeReclaimPolicy": "Delete"}}'
}

# retain_volume PVC-UID: keep the PV that was provisioned for the PVC. Fails if there is none yet.
retain_volume()
{
    local volume
    volume=$(kubectl get pv -o json | jq -er --arg uid "$1" \
        'first(.items[] | select(.spec.claimRef.uid == $uid or (.metadata.name | endswith($uid)))).metadata.name') || return
    kubectl patch pv "$volume" -p '{"spec": {"persistentVolumeReclaimPolicy": "Retain"}}'
}

# discard_claims KUBECTL-GET-OPTION...: delete these temporary PVCs. A shared directory, a volume that was not empty,
# or any volume after a restore of etcd, may contain users' data. Its PV is retained first.
discard_claims()
{
    local namespace name uid may_have_data volume
    while read -r namespace name uid may_have_data volume; do
        if [[ $may_have_data == false ]]; then
            [[ -z $volume ]] || discard_volume "$volume" "$uid"
        elif ! retain_volume "$uid"; then
            say "PVC $namespace/$name stays, because its volume may contain users' data. Set its PV's reclaim policy to Retain before you delete it"
            drop_finalizer "$namespace" "$name" "$PRIME_FINALIZER"
            continue
        fi
        kubectl -n "$namespace" delete pvc "$name" --wait=false --ignore-not-found
        drop_finalizer "$namespace" "$name" "$PRIME_FINALIZER"
    done < <(kubectl get pvc "$@" -o json | jq -r --arg group "$GROUP" '.items[] | .metadata as $m |
        ($m.annotations["\($group)/etcd-restored"] != null or
            ($m.annotations["\($group)/failed"] // "" | contains("VolumeNotEmpty")) or
            ($m.labels["\($group)/provisions-for"] != null and $m.annotations["\($group)/private-storage"] == "false")) as $data |
        "\($m.namespace) \($m.name) \($m.uid) \($data) \(.spec.volumeName // "")"')
}

# list_unsafe_duplicates: prints an array of our duplicate PVs whose deletion would make the driver destroy the volume.
list_unsafe_duplicates()
{
    kubectl get pv,storageclasses,csidrivers -o json | jq -c --arg group "$GROUP" --arg ns "$VOLUMES" '
        def declared: .metadata.annotations["\($group)/safe-duplicate-pvs"] // "" | ascii_downcase | select(IN("true", "false"));
        (.items | INDEX("\(.kind)/\(.metadata.name)")) as $all |
        [.items[] | .metadata.annotations["\($group)/twin-of"] as $original |
            select($original and .spec.claimRef.namespace == $ns) |
            (if .spec.vsphereVolume then "kubernetes.io/vsphere-volume" else .spec.csi.driver end) as $driver |
            $all["StorageClass/\($all["PersistentVolume/\($original)"].spec.storageClassName)"] as $class |
            select((($class | declared | select(. == "false" or $class.provisioner == $driver)) //
                ($all["CSIDriver/\($driver)"] | declared) //
                ($driver | IN("io.openebs.csi-mayastor", "csi.vsphere.vmware.com", "kubernetes.io/vsphere-volume") | not | tostring)) == "false")]'
}

# check_duplicates: a terminating duplicate is deleted as soon as its PVC is.
check_duplicates()
{
    local names
    names=$(list_unsafe_duplicates | jq -r 'map(.metadata | select(.deletionTimestamp).name) | join(", ")')
    [[ -z $names ]] || fail "nothing was changed, because uninstalling would delete PV $names, and the driver would then" \
        "destroy a user's volume. See deploy/docs/tasks/kept-volumes.md#duplicate-pvs"
}

# keep_unsafe_duplicates: does what the controller's dc_duplicate_pv_remove() does.
keep_unsafe_duplicates()
{
    local names name
    names=$(list_unsafe_duplicates | jq -r '.[].metadata.name')
    for name in $names; do
        kubectl patch pv "$name" --type=merge -p "{
            \"metadata\": {\"annotations\": {\"$GROUP/kept-because\": \"Duplicate\"},
                \"labels\": {\"$GROUP/managed-by\": null, \"$GROUP/claim-uid\": null, \"protection.decant.dev/export-uid\": null}},
            \"spec\": {\"claimRef\": {\"name\": \"kept-duplicate\", \"uid\": null, \"resourceVersion\": null}}}"
        say "PV $name stays, because deleting it can destroy a user's volume. See deploy/docs/tasks/kept-volumes.md#duplicate-pvs"
    done
}

# unlock_volumes: detaches the users' volumes that agents were reading. Pods are denied until that is done.
unlock_volumes()
{
    remove volumeattachments -l "$GROUP/reads-volume" --timeout=120s >/dev/null ||
        fail "some volumes are not detached yet. Run this command again when these are gone: kubectl get volumeattachments -l $GROUP/reads-volume"
    kubectl annotate pv -l "$GROUP/read-by" "$GROUP"/read-{on,generation,for}- >/dev/null
    kubectl label pv -l "$GROUP/read-by" "$GROUP/read-by-" >/dev/null
}

discard_hidden()
{
    keep_unsafe_duplicates
    discard_claims -n "$VOLUMES" -l "$MADE"
    discard_claims --all-namespaces -l "$GROUP/provisions-for"
    kubectl delete storageclasses -l "$MADE" --wait=false >/dev/null
    # Second names of volumes that were copied: their policy is Retain, so that the volumes themselves stay.
    # shellcheck disable=SC2016 # jq's own variable
    remove_made pv '.spec.claimRef.namespace == $ns'
    hidden_volumes_gone || say "the CSI driver has not deleted all unfinished volumes yet: kubectl get pv"
}

hidden_volumes_gone()
{
    local try
    for ((try = 0; try < 60; try++)); do
        kubectl get pv -o json | jq -e --arg ns "$VOLUMES" 'all(.items[]; .spec.claimRef.namespace != $ns or
            (.spec.persistentVolumeReclaimPolicy == "Retain" and .status.phase == "Released") or
            (.spec.claimRef.name | test("^(prime|source|cache|spare)-") | not))' >/dev/null && return
        sleep 0.5
    done
    return 1
}

# Snapshots that were taken, or handed over, to clone from. Contents of the latter are Retain.
discard_snapshots()
{
    kubectl get crd volumesnapshotcontents.snapshot.storage.k8s.io >/dev/null 2>&1 || return 0
    remove -n "$VOLUMES" volumesnapshots.snapshot.storage.k8s.io -l "$MADE" --timeout=60s ||
        say "these are not deleted yet, because finalizers hold them: kubectl get volumesnapshots -n $VOLUMES"
    # shellcheck disable=SC2016 # jq's own variable
    remove_made volumesnapshotcontents.snapshot.storage.k8s.io '.spec.volumeSnapshotRef.namespace == $ns'
}

# list_with_finalizer KIND FINALIZER: prints the namespace, name and UID of each such object.
list_with_finalizer()
{
    kubectl get "$1" -A -o json | jq -r --arg name "$2" '.items[].metadata |
        select(.finalizers // [] | index($name)) | "\(.namespace) \(.name) \(.uid)"'
}

free_claims()
{
    local namespace name uid
    while read -r namespace name uid; do
        drop_finalizer "$namespace" "$name" "$CLAIM_FINALIZER"
    done < <(list_with_finalizer pvc "$CLAIM_FINALIZER")
    # A read-only view needs its source volume, so Retain takes the place of the finalizer.
    while read -r namespace name uid; do
        retain_volume "$uid" || say "could not retain the PV of PVC $namespace/$name. Keep that PVC while it has read-only views"
        drop_finalizer "$namespace" "$name" "$GROUP/view-source"
    done < <(list_with_finalizer pvc "$GROUP/view-source")
}

# has_other_agents: in pods that are not Decant's, beside a CSI driver that brings the agent with it. Those run on.
has_other_agents()
{
    kubectl -n "$SYSTEM" get pods -l app.kubernetes.io/name=decant-node -o json | jq -e 'any(.items[];
        .metadata.ownerReferences[0].name // "decant-node" | . != "decant-node")' >/dev/null
}

# stop_fills: nobody but a controller can have such agents end their fills. One more does, and nothing else;
# what it does not get done is done without it, as far as that is possible.
stop_fills()
{
    jq -e 'first(.items[] | select(.kind == "Deployment" and .status.readyReplicas and
            .spec.template.spec.containers[0].command[0] == "decant-controller")) |
        {apiVersion: "batch/v1", kind: "Job", metadata: {name: "decant-uninstall", namespace: .metadata.namespace},
         spec: {backoffLimit: 0, template: (.spec.template | .spec.restartPolicy = "Never" |
            .spec.topologySpreadConstraints = [] | .spec.containers[0] |= (del(.ports, .startupProbe, .readinessProbe, .livenessProbe) |
                .args = ([.args[] | select(startswith("--http=") | not)] + ["--release-claims"])))}}' \
        "$WORK/ours" >"$WORK/job" && has_other_agents || return 0
    remove -f "$WORK/job"
    { kubectl create -f "$WORK/job" && kubectl -n "$SYSTEM" wait job/decant-uninstall --for=condition=complete --timeout=300s; } ||
        say "some fills have not ended: kubectl -n $SYSTEM logs job/decant-uninstall"
    remove -f "$WORK/job"
}

# release_claims: another installation goes on with the claims that this one has begun.
release_claims()
{
    if [[ -n $SHARED ]]; then
        say "temporary PVCs in $VOLUMES stay, because Decant in namespace $SHARED uses that namespace too"
    else
        detach_hidden
        discard_hidden
        discard_snapshots
    fi
    [[ -n $OTHERS ]] || unlock_volumes
    [[ -n $OTHERS ]] || free_claims
}
