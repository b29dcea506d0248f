# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# What the manifests of deploy/ make is taken away again, object by object: what has the name that it has
# there, and our label.

# The reference driver, which may stay when Decant goes.
readonly DRIVER='((.metadata.name | IN("decant-csi", "decant-csi-snapshot-metadata")) or (.kind | IN("StorageClass", "CSIDriver", "VolumeSnapshotClass")))'
readonly DATAVOLUMES=datavolumes.cdi.kubevirt.io
readonly PART=app.kubernetes.io/part-of=decant
readonly WORKLOAD='(.kind | IN("Deployment", "DaemonSet"))'

# manifests: all that there may be of kinds that the cluster has, with the namespaces of this installation.
manifests()
{
    local file kinds
    kinds=$(kubectl api-resources --no-headers | awk '{printf "%s ", $NF}')
    {
        kubectl kustomize "$DEPLOY/overlays/demo"
        echo ---
        kubectl kustomize "$DEPLOY/cdi/crds"
        echo ---
        kubectl kustomize "$DEPLOY/cdi"
        echo ---
        kubectl kustomize "$DEPLOY/cdi/virtctl"
        echo ---
        kubectl kustomize "$DEPLOY/vmexport"
        for file in "$DEPLOY"/monitoring/{named-metrics,podmonitor,rules}.yaml "$DEPLOY"/openshift/constraints.yaml \
            "$DEPLOY"/optional/{drains-wait,egress,front-classes,gateway-ingress,gateway-tlsroute}.yaml \
            "$DEPLOY"/optional/{host-directories,snapshot-metadata,snapshotclass,volumepopulators}.yaml; do
            echo ---
            cat "$file"
        done
        # Version 0.5.0 had these, and an upgrade with kubectl apply leaves them in place.
        printf -- '---\napiVersion: admissionregistration.k8s.io/v1\n%b\n' \
            'kind: ValidatingAdmissionPolicy'{,Binding}'\nmetadata:\n  name: decant-'{restore,snapshot}-keeps-claims
    } | sed "s/decant-system/$SYSTEM/g; s/decant-volumes/$VOLUMES/g" | awk -v kinds=" $kinds" '
        function flush() { if (index(kinds, " " kind " ")) printf "---\n%s", text; text = kind = "" }
        /^---$/ { flush(); next }
        /^kind: / { kind = $2 }
        { text = text $0 "\n" }
        END { flush() }'
}

# released: of these kinds what a release of Helm made here, which may have given it other names.
released()
{
    local release
    release=$(kubectl -n "$SYSTEM" get deployments -l "$PART" -o json |
        jq -r 'first(.items[].metadata.annotations["meta.helm.sh/release-name"] // empty)')
    [[ -n $release ]] || return 0
    kubectl get "$(sed -n 's/^kind: //p' "$WORK/manifests" | sort -u | paste -sd,)" -A -l "$PART" -o json |
        jq --arg release "$release" --arg ns "$SYSTEM" '.items |= map(select(.metadata.annotations |
            .["meta.helm.sh/release-name"] == $release and .["meta.helm.sh/release-namespace"] == $ns))'
}

# look_up: $WORK/ours has what is there of them. Whose a CRD is: as in populator/runtime/crd_owner.c. An API group has one
# owner, because the CRD of the kind CDI has no label of CDI's: deleting it would remove CDI, and all disks of DataVolumes.
look_up()
{
    manifests >"$WORK/manifests" && kubectl get -f "$WORK/manifests" --ignore-not-found -o json >"$WORK/found" &&
        released >>"$WORK/found" && jq -s --arg group "$GROUP" '
            def is_crd: .kind == "CustomResourceDefinition";
            def is_labelled: .metadata.labels // {} |
                any(.["app.kubernetes.io/part-of", $group + "/served-by"]; . == "decant") and
                (keys | any(test("^((cdi[.])?kubevirt[.]io$|operator[.]cdi[.]kubevirt[.]io/)")) | not);
            [.[] | if .kind == "List" then .items[] else . end] |
            (map(select(is_crd and (is_labelled | not)).spec.group) - [$group, "protection.decant.dev"]) as $theirs |
            {items: map(select(if is_crd then .spec.group | IN($theirs[]) | not else is_labelled end)) |
                unique_by([.kind, .metadata.namespace, .metadata.name])}' "$WORK/found" >"$WORK/ours"
}

# remove_those JQ-CONDITION [OPTION-OF-KUBECTL...]: of what look_up has found.
remove_those()
{
    jq --arg ns "$SYSTEM" "{apiVersion: \"v1\", kind: \"List\", items: [.items[] | select($1) | {apiVersion, kind,
        metadata: (.metadata | {name} + if .namespace then {namespace} else {} end)}]}" "$WORK/ours" >"$WORK/those"
    [[ $(jq '.items | length' "$WORK/those") == 0 ]] || remove -f "$WORK/those" "${@:2}"
}

# remove_callers: what makes the API server call this gateway. Without it they hold up the deletion of every namespace.
remove_callers()
{
    # shellcheck disable=SC2016 # jq's own variable
    remove_those '(if .kind == "APIService" then .spec.service elif .kind == "MutatingWebhookConfiguration" then
        .webhooks[0].clientConfig.service else null end).namespace == $ns'
}

# First of all: nothing may work against what is done here. An agent that ends lets go of volumes. In the
# foreground: a workload is gone when its pods are.
stop_programs()
{
    remove_those "$WORKLOAD and ($DRIVER | not)" --cascade=foreground --timeout=120s ||
        fail "Decant's pods do not terminate: kubectl -n $SYSTEM get pods; then run this again"
    [[ -n $SHARED ]] || remove -n "$VOLUMES" pods -l app.kubernetes.io/name=decant-guard
    [[ -n $SHARED ]] || remove -n "$VOLUMES" pods -l "$MADE" --timeout=120s ||
        fail "worker pods do not terminate: kubectl -n $VOLUMES get pods; then run this again"
}

# has_found CRD: it is there, and ours.
has_found() { jq -e --arg name "$1" 'any(.items[]; .metadata.name == $name)' "$WORK/ours" >/dev/null; }

# list_operations JQ-CONDITION: prints the snapshots and restores whose status meets the condition.
list_operations()
{
    kubectl get workloadsnapshots.protection.decant.dev,workloadrestores.protection.decant.dev -A -o json |
        jq -r "[.items[] | select(.status | $1)]"' | map("\(.kind) \(.metadata.namespace)/\(.metadata.name)") | join(", ")'
}

# check_stopped_workloads: only the controller restarts a workload that it has stopped, so let a running one finish.
check_stopped_workloads()
{
    local ours=protection.decant.dev busy failed replacing
    [[ -z $OTHERS ]] && has_found "workloadsnapshots.$ours" && has_found "workloadrestores.$ours" || return 0
    busy=$(list_operations '.stopped or .fenced or (.replacing and .phase == "InProgress")')
    [[ -n $busy ]] || return 0
    failed=$(list_operations '.fenced and .replacing and .phase == "Failed"')
    [[ -z $failed ]] || fail "nothing was changed, because these have failed, and keep pods away from mixed volumes: $failed." \
        "Follow the advice in their status first"
    ! jq -e 'any(.items[]; (.metadata.name | endswith("controller")) and .status.availableReplicas > 0)' "$WORK/ours" >/dev/null ||
        fail "nothing was changed, because these have stopped a workload or are replacing its PVCs: $busy. Wait until they finish"
    # Without the fence, a StatefulSet would replace a missing PVC with an empty one, and start its pod.
    replacing=$(list_operations '.replacing and .fenced')
    [[ -z $replacing ]] || fail "nothing was changed, because pods could start with empty or mixed volumes while these are" \
        "replacing PVCs: $replacing. Start the controller, so that they finish"
    say "No controller is running to finish $busy. Evicted pods come back, but start VMs and scaled workloads yourself"
}

# lift_fences: the policies of the fence deny every pod in a labelled namespace once the CRDs are gone.
lift_fences()
{
    [[ -n $OTHERS ]] || kubectl label namespaces -l "$GROUP/stopping" "$GROUP/stopping-" >/dev/null
}

# wake_workloads: a StatefulSet or ReplicaSet whose pods were denied retries as soon as its annotation is removed.
wake_workloads()
{
    local namespace name
    [[ -z $OTHERS ]] || return 0
    while read -r namespace name; do
        kubectl annotate -n "$namespace" "$name" "$GROUP/stopped-by-" >/dev/null
    done < <(kubectl get statefulsets.apps,replicasets.apps -A -o json | jq -r --arg key "$GROUP/stopped-by" '.items[] |
        select(.metadata.annotations[$key]) | "\(.metadata.namespace) \(.kind).apps/\(.metadata.name)"')
}

# save_sources: what users wrote goes with the kinds, and they may want it again.
save_sources()
{
    local file count kind kinds="imports.$GROUP,clones.$GROUP,uploads.$GROUP"
    ! keeps_kinds && has_kind imports || return 0
    for kind in {datasources,dataimportcrons,volume{import,upload,clone}sources}.cdi.kubevirt.io; do
        ! has_found "$kind" || kinds+=,$kind
    done
    kubectl get "$kinds" -A -o json | jq 'del(.items[].status) |
        del(.items[].metadata | .uid, .resourceVersion, .generation, .creationTimestamp, .managedFields,
            .annotations["kubectl.kubernetes.io/last-applied-configuration"])' >"$WORK/sources"
    count=$(jq '.items | length' "$WORK/sources")
    ((count > 0)) || return 0
    file=$PWD/decant-sources-$(date +%Y%m%d-%H%M%S).json
    (umask 077 && cp "$WORK/sources" "$file") || fail "cannot write $file; nothing was changed"
    say "$count Imports, Clones, Uploads, DataSources, DataImportCrons and other sources are deleted with their CRDs. To restore them later: kubectl apply -f $file"
}

# Another installation needs them.
keeps_kinds() { [[ -n $KEEP_CRDS || -n $OTHERS ]]; }

# free_datavolumes: nobody is left who would remove the controller's finalizer. On those that stay, Kubernetes' own takes its
# place and keeps their claims if the CRD is deleted: see populator/cdi/datavolumes/kept_claims.h. Guarded, so that nobody else's is taken.
free_datavolumes()
{
    local at change name=$GROUP/claim-protection
    kubectl get crd "$DATAVOLUMES" >/dev/null 2>&1 || return 0
    kubectl get "$DATAVOLUMES" -A -o json | jq --arg name "$name" '[.items[] | {apiVersion, kind} + (.metadata |
        {metadata: {name, namespace}, at: (.finalizers // [] | index($name)),
         change: (if .deletionTimestamp or any(.finalizers[]?; . == "orphan") then "remove" else "replace" end)}) | select(.at)]' >"$WORK/held"
    while read -r at change; do
        jq --argjson at "$at" --arg change "$change" '{apiVersion: "v1", kind: "List",
            items: map(select(.at == $at and .change == $change) | del(.at, .change))}' "$WORK/held" >"$WORK/those"
        [[ $change == remove ]] || kubectl annotate -f "$WORK/those" --overwrite "$GROUP/added-orphan=true" >/dev/null
        kubectl patch -f "$WORK/those" --type=json -p "[
            {\"op\": \"test\", \"path\": \"/metadata/finalizers/$at\", \"value\": \"$name\"},
            {\"op\": \"$change\", \"path\": \"/metadata/finalizers/$at\", \"value\": \"orphan\"}]" ||
            fail "DataVolumes keep the finalizer $name; run this again"
    done < <(jq -r 'map("\(.at) \(.change)") | unique[]' "$WORK/held")
}

# claims_released: no DataVolume owns one, and the garbage collector is done with them. It may take half a minute to learn of a kind.
claims_released()
{
    local try
    for ((try = 0; try < 120; try++)); do
        kubectl get pvc -A -o json | jq -e 'all(.items[].metadata; .deletionTimestamp or
            all(.ownerReferences[]?; .kind != "DataVolume"))' >/dev/null &&
            ! kubectl get "$DATAVOLUMES" -A -o json | jq -e 'any(.items[].metadata.finalizers[]?; . == "orphan")' >/dev/null && return
        sleep 1
    done
    return 1
}

# remove_datavolumes: before their kind. They own their claims, which would go with them and take the data along, and
# DataImportCrons may own images. DataVolumes that KubeVirt creates again own nothing, as no controller runs.
remove_datavolumes()
{
    local later="kubectl get datavolumes,dataimportcrons -A; then run this again"
    ! has_found dataimportcrons.cdi.kubevirt.io ||
        remove dataimportcrons.cdi.kubevirt.io --all -A --cascade=orphan --timeout=120s ||
        fail "DataImportCrons are not deleted yet: $later"
    has_found "$DATAVOLUMES" || return 0
    kubectl delete "$DATAVOLUMES" --all -A --cascade=orphan --wait=false
    claims_released || fail "DataVolumes still own PVCs, so the CRDs were not deleted; stop every decant-controller: $later"
    free_datavolumes
    remove "$DATAVOLUMES" --all -A --cascade=orphan --timeout=120s || fail "DataVolumes are not deleted yet: $later"
}

# is_going CRD: somebody has deleted it, and only finalizers hold its objects.
is_going() { [[ -n $(kubectl get crd "$1" --ignore-not-found -o 'jsonpath={.metadata.deletionTimestamp}') ]]; }

# save_schedules FILE: writes the schedules in $WORK/snapshots, and their VolumeExports, as manifests of new objects.
save_schedules()
{
    jq '[.items[] | select(.spec.schedule).metadata | [.namespace, "WorkloadSnapshot", .name]] as $schedules |
        .items |= map(select(.spec.schedule or (.spec.destination and
                ([.metadata.namespace, .spec.source.kind, .spec.source.name] | IN($schedules[])))) |
            select(.metadata.deletionTimestamp | not) |
            {apiVersion, kind, spec, metadata: (.metadata | {name, namespace, labels, annotations})} |
            del(.spec.backupRequest, .metadata.labels["velero.io/restore-name"],
                .metadata.annotations["protection.decant.dev/identity", "kubectl.kubernetes.io/last-applied-configuration"]))' \
        "$WORK/snapshots" >"$WORK/schedules"
    [[ $(jq '.items | length' "$WORK/schedules") != 0 ]] || return 0
    (umask 077 && cp "$WORK/schedules" "$1") || fail "cannot write $1; the CRDs were not deleted"
    say "Schedules and their VolumeExports are deleted with their CRDs. To restore them later: kubectl apply -f $1"
}

# allow_deleting_held_snapshots: the API server takes a moment to notice that the policy is gone.
allow_deleting_held_snapshots()
{
    local try
    remove_those '.kind == "ValidatingAdmissionPolicyBinding" and (.spec.policyName | endswith("held-snapshots"))'
    for ((try = 0; try < 30; try++)); do
        [[ $(kubectl delete workloadsnapshots.protection.decant.dev --all -A --dry-run=server 2>&1) == *'is on hold'* ]] || return 0
        sleep 1
    done
}

# remove_snapshots: before their kinds. They own VolumeSnapshots, which people may need more than Decant. Nobody is left
# who would remove a finalizer.
remove_snapshots()
{
    local ours=protection.decant.dev kinds count file namespace kind name
    has_found "workloadsnapshots.$ours" || return 0
    kinds=workloadsnapshots.$ours
    for kind in {workloadrestores,volumeexports}.$ours; do
        ! has_found "$kind" || kinds+=,$kind
    done
    kubectl get "$kinds" -A -o json >"$WORK/snapshots"
    count=$(jq '.items | length' "$WORK/snapshots")
    ((count > 0)) || return 0
    file=$PWD/decant-snapshots-$(date +%Y%m%d-%H%M%S).json
    # Without a kind, kubectl refuses to apply this record of past operations.
    (umask 077 && jq '{items}' "$WORK/snapshots" >"$file") || fail "cannot write $file; the CRDs were not deleted"
    save_schedules "$PWD/decant-schedules-${file##*/decant-snapshots-}"
    while read -r namespace kind name; do
        kubectl patch -n "$namespace" "$kind.$ours/$name" --type=merge -p '{"metadata": {"finalizers": null}}' >/dev/null
    done < <(jq -r '.items[] | select(.metadata.finalizers) | "\(.metadata.namespace) \(.kind | ascii_downcase)s \(.metadata.name)"' "$WORK/snapshots")
    allow_deleting_held_snapshots
    # Removing the last finalizer may have completed an earlier deletion of the CRD.
    remove "workloadsnapshots.$ours" --all -A --cascade=orphan --timeout=120s ||
        [[ -z $(kubectl get crd "workloadsnapshots.$ours" --ignore-not-found -o name || echo unknown) ]] ||
        fail "WorkloadSnapshots are not deleted yet: kubectl get workloadsnapshots -A; then run this again"
    say "VolumeSnapshots of WorkloadSnapshots stay, and $file describes them. That file is for reference, and cannot be applied"
}

# free_snapshots: the finalizers of undo snapshots and held snapshots would block the deletion of a namespace. The next
# controller adds them again.
free_snapshots()
{
    local kind=workloadsnapshots.protection.decant.dev finalizer namespace name
    has_found "$kind" || return 0
    for finalizer in protection.decant.dev/{old-volumes,hold}; do
        while read -r namespace name _; do
            drop_finalizer "$namespace" "$name" "$finalizer" "$kind"
        done < <(list_with_finalizer "$kind" "$finalizer")
    done
}

remove_kinds()
{
    if keeps_kinds; then
        [[ -n $OTHERS ]] || ! is_going "$DATAVOLUMES" || remove_datavolumes
        [[ -n $OTHERS ]] || ! has_kind populations || remove "populations.$GROUP" --all -A
        [[ -n $OTHERS ]] || free_snapshots
    else
        remove_datavolumes
        remove_snapshots
        remove_those '.kind == "CustomResourceDefinition"'
    fi
    [[ -n $OTHERS ]] || free_datavolumes
}

# What pods of others still need: a CSI driver that brings the agent with it runs under the agent's account, on
# OpenShift with the constraints of that name.
find_needed()
{
    kubectl get deployments,daemonsets,statefulsets,cronjobs,jobs,pods -A -o json | jq --arg system "$SYSTEM" '[.items[] |
        select(.metadata.ownerReferences == null and .metadata.deletionTimestamp == null) | .metadata.namespace as $ns |
        (.spec.template.spec // .spec.jobTemplate.spec.template.spec // .spec) |
        "ServiceAccount \($ns) \(.serviceAccountName)", "PriorityClass  \(.priorityClassName)",
        (select($ns == $system) | "SecurityContextConstraints  \(.serviceAccountName)")] | unique'
}

# A policy for it is there without it, too.
has_driver() { jq -e 'any(.items[]; .kind == "ServiceAccount" and .metadata.name == "decant-csi")' "$WORK/ours" >/dev/null; }

# remove_rest: but for the namespaces. What belongs to the cluster stays for other installations, and the permissions
# of users while there are objects that they are for.
remove_rest()
{
    local needed condition
    [[ -z $WITH_CSI ]] || remove_those "$WORKLOAD" --cascade=foreground --timeout=120s ||
        fail "pods of the reference driver do not terminate: kubectl -n $SYSTEM get pods; then run this again"
    needed=$(find_needed)
    condition='(.kind | IN("Namespace", "CustomResourceDefinition") | not)'
    condition+=" and (\"\\(.kind) \\(.metadata.namespace // \"\") \\(.metadata.name)\" | IN(${needed}[]) | not)"
    [[ -n $WITH_CSI ]] || ! has_driver || condition+=" and ($DRIVER | not)"
    ! keeps_kinds || condition+=' and (.kind == "ClusterRole" and (.metadata.name | test("-(view|edit|grant)$")) | not)'
    # shellcheck disable=SC2016 # jq's own variable
    [[ -z $OTHERS ]] || condition+=' and (.metadata.namespace or
        (.kind == "ClusterRoleBinding" and all(.subjects[]; .namespace == $ns)))'
    remove_those "$condition"
    # The controller made these. Certificates that somebody brought have no such label.
    remove -n "$SYSTEM" secrets -l "$MADE"
    if [[ -z $OTHERS ]]; then # The certificates of bundles. Those of 0.6.0 lack the second label.
        remove secrets -A -l "$MADE,$PART"
        remove secrets -A -l "$MADE" --field-selector metadata.name=decant-node-tls
    fi
    remove -n "$SYSTEM" leases.coordination.k8s.io decant-bundles
    remove -n "$SYSTEM" leases.coordination.k8s.io decant-controller
    [[ -n $OTHERS ]] || remove -n kube-system leases.coordination.k8s.io decant-installation
}
