# shellcheck shell=bash
# What a case stands on: a namespace of its own, manifests, waiting, and looking at volumes.
# A case is a script that ends with 0 when all it expects came true. Its environment is made by
# ../run: KUBECONFIG, PATH, CLUSTER_DIR, HTTP, HTTPS, IMAGES, IMAGES_CA.
set -Eeuo pipefail
exec {CASE_OUTPUT}>&1

CASE=$(basename "$0")
REPO=$(realpath "${BASH_SOURCE[0]%/*}/../../../..")
NS=case-${CASE//_/-}-$$
RESIDENT=${RESIDENT:-$("$REPO/tests/cluster/build" resident)}
readonly GROUP=populator.cdi.kubevirt.io
# shellcheck source-path=SCRIPTDIR source=images.sh
source "$REPO/tests/cluster/cases/lib/images.sh"

# Debian's jq needs over ten times as long to start. The scripts of deploy/ do not inherit this function.
jq() { gojq "$@"; }

cluster() { "$REPO/tests/cluster/cluster" "$1" --dir "$CLUSTER_DIR" "${@:2}"; }

# For cases with two of them.
use_cluster() # DIR
{
    CLUSTER_DIR=$1
    eval "$(cluster env)"
}

# line_of_case: where the case itself is, whatever function of lib/ it has called.
line_of_case()
{
    local frame
    for ((frame = 1; frame < ${#BASH_SOURCE[@]}; frame++)); do
        [[ ${BASH_SOURCE[frame]} != "$0" ]] || break
    done
    echo "${BASH_LINENO[frame - 1]}"
}

# On failure: the place, and what a person would look at next. In a subshell only the place: its
# output may be read by what called it, which fails in its turn or minds not.
case_failed()
{
    local status=$? line
    line=$(line_of_case)
    if [[ $BASHPID != "$$" ]]; then
        echo "$CASE: line $line, in a subshell: $BASH_COMMAND" >&2
        exit $((status == 0 ? 1 : status))
    fi
    trap - ERR
    exec >&"$CASE_OUTPUT" 2>&1 # what has failed may be in a function whose output is thrown away
    echo "$CASE: failed at line $line: $(sed -n "${line}{s/^ *//;p}" "$0")"
    # What tells most comes last: tests/run shows the end.
    logs_of_ours || true
    kubectl get pv 2>&1 || true
    kubectl get pvc -n decant-volumes -o wide 2>&1 || true
    kubectl get pvc,imports,clones,populations -n "$NS" -o wide 2>&1 || true
    kubectl get events -n "$NS" --sort-by=.lastTimestamp 2>&1 | tail -n 15 || true
    kubectl delete namespace "$NS" --wait=false >/dev/null 2>&1 || true
    exit $((status == 0 ? 1 : status))
}

logs_of_ours() { tail -n 15 "$CLUSTER_DIR"/log/decant-*.log 2>/dev/null; }

case_begin()
{
    trap case_failed ERR
    kubectl create namespace "$NS" >/dev/null
    eventually kubectl get serviceaccount default -n "$NS" # pods are refused without it
}

# Delete what the case made, and see that nothing of it stays anywhere.
case_end()
{
    kubectl delete pvc --all -n "$NS" --wait=true --timeout=100s >/dev/null
    nothing_left
    kubectl delete namespace "$NS" --wait=false >/dev/null
}

# restart_sidecars: they end with the driver that they talk to, some only when they call it next.
restart_sidecars()
{
    local name
    for name in csi-provisioner.node-1 csi-attacher csi-snapshotter.node-1; do
        cluster stop "$name" >/dev/null
        cluster start "$name" >/dev/null
    done
}

die()
{
    echo "$CASE: $*"
    false
}

# eventually [SECONDS] COMMAND...: try until it succeeds, ten times a second at first and less often the longer it takes.
# It fails after a minute, or after so many seconds if that is later: a case tells right from wrong, and perf/ tells fast
# from slow. For a promise about time there is promptly.
eventually()
{
    local begun waited pause limit=60000
    if [[ $1 == [0-9]* ]]; then
        limit=$(($1 < 60 ? 60000 : $1 * 1000))
        shift
    fi
    begun=${EPOCHREALTIME/[.,]/}
    while ! "$@" >/dev/null 2>&1; do
        waited=$(((${EPOCHREALTIME/[.,]/} - begun) / 1000))
        if ((waited > limit)); then
            "$@" || echo "still not so: $*"
            return 1
        fi
        pause=$((waited < 500 ? 100 : waited < 5000 ? waited / 5 : 1000))
        sleep "${pause}e-3"
    done
}

# await_next_second: Kubernetes timestamps have whole seconds. Whatever is created after this call is newer than all before it.
await_next_second() { sleep 1; }

# busy_ms: for how long the threads of the cluster's processes have run or waited for a processor, all added up.
busy_ms()
{
    local file pid threads=()
    for file in "$CLUSTER_DIR"/run/*.pid; do
        read -r pid _ <"$file" && threads+=("/proc/$pid"/task/*/schedstat)
    done
    { cat "${threads[@]}" 2>/dev/null || true; } | awk '{ns += $1 + $2} END {printf "%.0f\n", ns / 1e6}'
}

# promptly COMMAND...: it succeeds within the 2 s in which a claim is told what it waits for. They are counted so that a
# busy machine cannot use them up: only time counts in which the cluster's processes neither ran nor waited for a
# processor, and of a stall of the whole machine one step. What is left is what timers, back-off and polling take.
promptly()
{
    local idle=0 begun=$SECONDS before now step
    if [[ ${CLUSTER_STALLS:-} ]]; then
        eventually "$@"
        return
    fi
    before=$((${EPOCHREALTIME/[.,]/} / 1000 - $(busy_ms)))
    until "$@" >/dev/null 2>&1; do
        if ((idle > 2000 || SECONDS - begun > 60)); then
            echo "not so within 2 s: $*"
            return 1
        fi
        sleep 0.1
        now=$((${EPOCHREALTIME/[.,]/} / 1000 - $(busy_ms)))
        step=$((now - before)) before=$now
        idle=$((idle + (step < 0 ? 0 : step > 200 ? 200 : step)))
    done
}

apply() { kubectl apply -f - >/dev/null; }

# install_cdi_api: deploy/cdi, which the default installation lacks. Kinds that the last case has deleted would take the new
# objects with them, and a policy holds only a second after it is created.
install_cdi_api()
{
    eventually 100 no_kind_going
    kubectl apply -k "$REPO/deploy/cdi" >/dev/null
    eventually kubectl wait --for=condition=Established crd/{datavolumes,datasources,dataimportcrons,storageprofiles,cdiconfigs,cdis,volume{import,upload,clone}sources}.cdi.kubevirt.io \
        --timeout=60s >/dev/null
    # The last of the policies, which only warns.
    eventually is_denied 'has no effect' '{kind: DataVolume, spec: {source: {blank: {}}, storage: {resources: {requests: {storage: 1Mi}}}},
        metadata: {name: probe, annotations: {cdi.kubevirt.io/storage.deleteAfterCompletion: "true"}}'
    eventually is_denied 'insufficient permissions' '{kind: DataImportCron, metadata: {name: probe}, spec: {schedule: "",
        managedDataSource: probe, template: {spec: {source: {pvc: {name: disk, namespace: kube-system}}, storage: {}}}}'
}
no_kind_going() { [[ -z $(kubectl get -k "$REPO/deploy/cdi" --ignore-not-found -o 'jsonpath={..deletionTimestamp}') ]]; }
is_denied() { [[ $(kubectl create -n default --dry-run=server -f - <<<"$2, apiVersion: cdi.kubevirt.io/v1beta1}" 2>&1) == *"$1"* ]]; }

# import_yaml NAME URL [EXTRA-YAML-LINE...]: extra lines stand below spec (two spaces deep).
import_yaml()
{
    local name=$1 url=$2
    shift 2
    cat <<EOF
---
apiVersion: $GROUP/v1alpha1
kind: Import
metadata: {name: $name, namespace: $NS}
spec:
  http:
    url: "$url"
EOF
    (($# == 0)) || printf '%s\n' "$@"
}

import() { import_yaml "$@" | apply; }

# claim_yaml NAME IMPORT SIZE [Block|Filesystem] [CLASS]
claim_yaml()
{
    cat <<EOF
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: $1, namespace: $NS}
spec:
  dataSourceRef: {apiGroup: $GROUP, kind: Import, name: $2}
  storageClassName: ${5:-decant}
  volumeMode: ${4:-Block}
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: $3}}
EOF
}

claim() { claim_yaml "$@" | apply; }

field() { kubectl get "$1" -n "$NS" -o "jsonpath={$2}"; }

# field_is OBJECT PATH PATTERN
# shellcheck disable=SC2053 # it is a pattern
field_is() { [[ $(field "$1" "$2") == $3 ]]; }

# is_let_go CLAIM: Decant's finalizer is off, which is the last write for a claim: its Population says Succeeded before.
is_let_go() { [[ $(field "pvc/$1" .metadata.finalizers) == '["kubernetes.io/pvc-protection"]' ]]; }

# await_permission USER VERB RESOURCE [OPTION...]: the API server hears of a binding a moment after it has stored it.
await_permission() { eventually kubectl auth can-i "$2" "$3" --as="$1" -n "$NS" "${@:4}"; }

# create_quota NAMESPACE NAME RESOURCE NUMBER: a quota counts from when its controller has written its status.
create_quota()
{
    kubectl create quota "$2" -n "$1" --hard="$3=$4" >/dev/null
    kubectl wait "quota/$2" -n "$1" --for=jsonpath="{.status.hard.$3}=$4" --timeout=100s >/dev/null
}

bound() # NAME: a controller may still have to create it
{
    eventually kubectl get -n "$NS" "pvc/$1" -o name || return
    kubectl wait -n "$NS" "pvc/$1" --for=jsonpath='{.status.phase}'=Bound \
        --timeout=100s >/dev/null
}

# admin ARGUMENT...: kubectl as the cluster's administrator, whatever a case has made of `kubectl` and KUBECONFIG.
admin() { KUBECONFIG=$CLUSTER_DIR/kubeconfig "$RESIDENT/kubectl-client" "$@"; }

# events_of CLAIM REASON JSONPATH: a line for each such event.
events_of()
{
    admin get events -n "$NS" -o "jsonpath={range .items[*]}$3{'\\n'}{end}" \
        --field-selector "involvedObject.kind=PersistentVolumeClaim,involvedObject.name=$1,reason=$2"
}

has_event() # CLAIM REASON [TEXT]
{
    local messages
    messages=$(events_of "$1" "$2" '{.message}') || return
    [[ $messages && $messages == *"${3:-}"* ]]
}

population_is() # CLAIM PHASE [TEXT-IN-STATUS]: the text as in compact JSON, or as it is in the message
{
    local status
    status=$(admin get "populations.$GROUP/$1" -n "$NS" -o 'jsonpath={.status.phase} {.status} {.status.message}') || return
    [[ $status == "$2 "*"${3:-}"* ]]
}

# told CLAIM REASON TEXT PHASE: within 2 s, by an Event on the claim and by its Population.
told() { promptly is_told_so "$@"; }
is_told_so() { has_event "$1" "$2" "$3" && population_is "$1" "$4" "\"reason\":\"$2\""; }

volume_of() { field "pvc/$1" .spec.volumeName; }

# backing_file CLAIM: the file behind the claim's volume on the node's disk. The volume of an earlier claim of that name may
# still be there.
backing_file()
{
    local uid handle
    uid=$(field "pvc/$1" .metadata.uid) || return
    handle=$(kubectl get pv -o "jsonpath={.items[?(@.spec.claimRef.uid=='$uid')].spec.csi.volumeHandle}")
    [[ $handle ]] || return 1
    # Not by find, which fails when the driver deletes another folder meanwhile.
    compgen -G "$CLUSTER_DIR/*/csi-data/volumes/$handle/image"
}

# found_nowhere GREP-ARGUMENT...: no file matches, in folders neither; else prints those that do.
# The names decide, as grep's status hides a match when another file vanishes during the search.
found_nowhere() { ! { grep -rl "$@" || true; } | grep .; }

# zero_from FILE OFFSET: all that is in FILE from OFFSET on reads as zeros; in a large file holes
# are skipped.
zero_from()
{
    local left=$(($(stat -c %s "$1") - $2))
    if ((left < 16 << 20)); then
        cmp -i "$2:0" -n "$left" "$1" /dev/zero
        return
    fi
    python3 - "$1" "$2" <<'EOF'
import errno, os, sys
fd, at = os.open(sys.argv[1], os.O_RDONLY), int(sys.argv[2])
end = os.fstat(fd).st_size
while at < end:
    try:
        at = os.lseek(fd, at, os.SEEK_DATA)
    except OSError as e:
        if e.errno == errno.ENXIO:
            break
        raise
    piece = os.pread(fd, min(1 << 20, end - at), at)
    if piece != bytes(len(piece)):
        sys.exit(f"{sys.argv[1]}: not zero within {len(piece)} bytes from {at}")
    at += len(piece)
EOF
}

# holds_image CLAIM FILE: the volume starts with the file's bytes and is zero after them.
holds_image()
{
    local volume size
    volume=$(backing_file "$1")
    size=$(stat -c %s "$2")
    cmp -n "$size" "$2" "$volume"
    zero_from "$volume" "$size"
}

sha256() { sha256sum "$1" | sed 's/^\([0-9a-f]*\).*/sha256:\1/'; }

# digest_told CLAIM FILE: the Population names the digest of the bytes as served, which an Import
# with a checksum asks for.
digest_told() { [[ $(field "population/$1" .status.digest) == $(sha256 "$2") ]]; }

# audit_log [TEXT]: its records, or those that contain the text. A line that a killed API server has cut short is none.
audit_log() { { grep -aF "${1:-}" "$CLUSTER_DIR/log/audit.log" || true; } | jq -cR 'fromjson? | objects'; }

# writes_of_ours CLAIM: how often the controller asked to write the claim.
writes_of_ours()
{
    audit_log "\"$NS\"" | jq -rs --arg ns "$NS" --arg name "$1" '[.[] | select(
        .user.username == "system:serviceaccount:decant-system:decant-controller" and
        .objectRef.resource == "persistentvolumeclaims" and
        (.verb | IN("get", "list", "watch") | not) and
        .objectRef.namespace == $ns and .objectRef.name == $name)] | length'
}

# Nothing of a finished or deleted claim may stay: on the API, on the node's disk, mounted.
none_hidden() { [[ $(admin get pvc -n decant-volumes -o 'jsonpath={.items}') == '[]' ]]; }
none_attached() { [[ -z $(find "$CLUSTER_DIR"/*/kubelet/plugins/kubernetes.io -mindepth 2 -name 'prime-*' 2>/dev/null) ]]; }
journals() { find "$CLUSTER_DIR"/*/state -type f ! -name lock ! -name fills.log ! -name handovers.log 2>/dev/null; }
no_journal() { [[ -z $(journals) ]]; }
no_volume()
{
    local volumes
    volumes=$(admin get pv -o 'jsonpath={.items[*].spec.claimRef.namespace}') || return
    [[ " $volumes " != *" $NS "* && " $volumes " != *" decant-volumes "* ]]
}
nothing_mounted() { ! grep -q " $CLUSTER_DIR/[^ ]*/kubelet/plugins/kubernetes.io" /proc/mounts; }

nothing_left()
{
    eventually 100 none_hidden
    eventually 100 no_volume
    eventually nothing_mounted
    eventually no_journal || { journals | xargs -rd '\n' head -vc 500 >&2 && return 1; }
    eventually none_attached
}
