# shellcheck shell=bash
# The base library of the cluster cases: a namespace for each case, manifests, waiting, and inspecting volumes.
# A case is a script that exits with 0 if it passes. ../run sets KUBECONFIG, PATH, CLUSTER_DIR, HTTP, HTTPS,
# IMAGES and IMAGES_CA.
set -Eeuo pipefail
exec {CASE_OUTPUT}>&1

CASE=$(basename "$0")
REPO=$(realpath "${BASH_SOURCE[0]%/*}/../../../..")
NS=case-${CASE//_/-}-$$
RESIDENT=${RESIDENT:-$("$REPO/tests/cluster/build" resident)}
readonly GROUP=populator.cdi.kubevirt.io
readonly CDI_API=$REPO/tests/cluster/cases/lib/cdi_api
# shellcheck source-path=SCRIPTDIR source=images.sh
source "$REPO/tests/cluster/cases/lib/images.sh"

# Debian's jq needs over ten times as long to start. The scripts of deploy/ do not inherit this function.
jq() { gojq "$@"; }

cluster() { "$REPO/tests/cluster/cluster" "$1" --dir "$CLUSTER_DIR" "${@:2}"; }

# Switches to another cluster, for cases that use two.
use_cluster() # DIR
{
    CLUSTER_DIR=$1
    eval "$(cluster env)"
}

# line_of_case: prints the current line of the case script, even inside a function of lib/.
line_of_case()
{
    local frame
    for ((frame = 1; frame < ${#BASH_SOURCE[@]}; frame++)); do
        [[ ${BASH_SOURCE[frame]} != "$0" ]] || break
    done
    echo "${BASH_LINENO[frame - 1]}"
}

# Reports a failure with its location, logs and objects. A subshell reports only the location, because its
# caller may capture the output, and then either fails too or ignores the failure.
case_failed()
{
    local status=$? line
    line=$(line_of_case)
    if [[ $BASHPID != "$$" ]]; then
        echo "$CASE: line $line, in a subshell: $BASH_COMMAND" >&2
        exit $((status == 0 ? 1 : status))
    fi
    trap - ERR
    exec >&"$CASE_OUTPUT" 2>&1 # the failure may be inside a function whose output is discarded
    echo "$CASE: failed at line $line: $(sed -n "${line}{s/^ *//;p}" "$0")"
    # The most useful output comes last, because tests/run shows only the end.
    print_decant_logs || true
    kubectl get pv 2>&1 || true
    kubectl get pvc -n decant-volumes -o wide 2>&1 || true
    kubectl get pvc,imports,clones,populations -n "$NS" -o wide 2>&1 || true
    kubectl get events -n "$NS" --sort-by=.lastTimestamp 2>&1 | tail -n 15 || true
    kubectl delete namespace "$NS" --wait=false >/dev/null 2>&1 || true
    exit $((status == 0 ? 1 : status))
}

print_decant_logs() { tail -n 15 "$CLUSTER_DIR"/log/decant-*.log 2>/dev/null; }

case_begin()
{
    trap case_failed ERR
    kubectl create namespace "$NS" >/dev/null
    eventually kubectl get serviceaccount default -n "$NS" # pods are refused without it
}

# Deletes what the case created, and checks that nothing is left.
case_end()
{
    kubectl delete pvc --all -n "$NS" --wait=true --timeout=100s >/dev/null
    nothing_left
    kubectl delete namespace "$NS" --wait=false >/dev/null
}

# restart_sidecars: sidecars exit when their driver stops, some only at their next call.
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

# eventually [SECONDS] COMMAND...: retries until the command succeeds, at first ten times a second. It fails
# after a minute or after SECONDS, whichever is later, because cases test correctness and perf/ tests speed. To
# test a time limit, use promptly.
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

# busy_ms: prints the total time that the threads of the cluster's processes have run or waited for a processor.
busy_ms()
{
    local file pid threads=()
    for file in "$CLUSTER_DIR"/run/*.pid; do
        read -r pid _ <"$file" && threads+=("/proc/$pid"/task/*/schedstat)
    done
    { cat "${threads[@]}" 2>/dev/null || true; } | awk '{ns += $1 + $2} END {printf "%.0f\n", ns / 1e6}'
}

# promptly COMMAND...: the command has to succeed within 2 s, the time in which Decant reports why a PVC waits.
# So that load cannot fail the case, only time counts in which the cluster's processes neither ran nor waited
# for a processor, and a stall of the whole machine counts as one step. That leaves timers, backoff and polling.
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

# run_suggestion FILE [ARGUMENT...]: runs the last kubectl command that the messages in FILE suggest.
run_suggestion()
{
    local command
    command=$(sed -n 's/.*kubectl /kubectl /p' "$1" | tail -n 1)
    [[ $command ]] || die "no command is suggested" || return
    eval "$command ${*:2}"
}

apply() { kubectl apply -f - >/dev/null; }

# install_cdi_api: applies deploy/cdi, which the default installation lacks. It waits for the previous case's
# CRDs to be deleted, which would delete new objects too, and for the policies to take effect.
install_cdi_api()
{
    eventually 100 no_crd_terminating
    kubectl apply -k "$CDI_API" >/dev/null
    eventually kubectl wait --for=condition=Established crd/{datavolumes,datasources,dataimportcrons,storageprofiles,cdiconfigs,cdis,volume{import,upload,clone}sources}.cdi.kubevirt.io \
        --timeout=60s >/dev/null
    # Wait for the last policy, which only warns.
    eventually is_denied 'has no effect' '{kind: DataVolume, spec: {source: {blank: {}}, storage: {resources: {requests: {storage: 1Mi}}}},
        metadata: {name: probe, annotations: {cdi.kubevirt.io/storage.deleteAfterCompletion: "true"}}'
    eventually is_denied 'insufficient permissions' '{kind: DataImportCron, metadata: {name: probe}, spec: {schedule: "",
        managedDataSource: probe, template: {spec: {source: {pvc: {name: disk, namespace: kube-system}}, storage: {}}}}'
}
no_crd_terminating() { [[ -z $(kubectl get -k "$CDI_API" --ignore-not-found -o 'jsonpath={..deletionTimestamp}') ]]; }
is_denied() { [[ $(kubectl create -n default --dry-run=server -f - <<<"$2, apiVersion: cdi.kubevirt.io/v1beta1}" 2>&1) == *"$1"* ]]; }

# import_yaml NAME URL [EXTRA-YAML-LINE...]: extra lines go below spec, indented by two spaces.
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

# Edits the output of claim_yaml. The PVC then cannot bind to an existing PV, so it may have an empty StorageClass.
add_own_selector() { sed "s|^spec:|&\n  selector: {matchLabels: {$GROUP/temporary: none}}|"; }

field() { kubectl get "$1" -n "$NS" -o "jsonpath={$2}"; }

# field_is OBJECT PATH PATTERN
# shellcheck disable=SC2053 # it is a pattern
field_is() { [[ $(field "$1" "$2") == $3 ]]; }

# has_no_decant_finalizer PVC: Decant has removed its finalizer. That is its last write, after the Population reports
# Succeeded.
has_no_decant_finalizer() { [[ $(field "pvc/$1" .metadata.finalizers) == '["kubernetes.io/pvc-protection"]' ]]; }

# await_permission USER VERB RESOURCE [OPTION...]: a new RoleBinding takes effect only after a moment.
await_permission() { eventually kubectl auth can-i "$2" "$3" --as="$1" -n "$NS" "${@:4}"; }

# create_quota NAMESPACE NAME RESOURCE NUMBER: waits for the quota's status, because it has no effect before.
create_quota()
{
    kubectl create quota "$2" -n "$1" --hard="$3=$4" >/dev/null
    kubectl wait "quota/$2" -n "$1" --for=jsonpath="{.status.hard.${3//./\\.}}=$4" --timeout=100s >/dev/null
}

bound() # NAME: a controller may still have to create it
{
    eventually kubectl get -n "$NS" "pvc/$1" -o name || return
    kubectl wait -n "$NS" "pvc/$1" --for=jsonpath='{.status.phase}'=Bound \
        --timeout=100s >/dev/null
}

# admin ARGUMENT...: runs kubectl as the administrator, even if the case has redefined `kubectl` or KUBECONFIG.
admin() { KUBECONFIG=$CLUSTER_DIR/kubeconfig "$RESIDENT/kubectl-client" "$@"; }

# events_of PVC REASON JSONPATH: prints a line for each event with this reason.
events_of()
{
    admin get events -n "$NS" -o "jsonpath={range .items[*]}$3{'\\n'}{end}" \
        --field-selector "involvedObject.kind=PersistentVolumeClaim,involvedObject.name=$1,reason=$2"
}

has_event() # PVC REASON [TEXT]
{
    local messages
    messages=$(events_of "$1" "$2" '{.message}') || return
    [[ $messages && $messages == *"${3:-}"* ]]
}

population_is() # PVC PHASE [TEXT]: TEXT occurs in the status as compact JSON, or in its message
{
    local status
    status=$(admin get "populations.$GROUP/$1" -n "$NS" -o 'jsonpath={.status.phase} {.status} {.status.message}') || return
    [[ $status == "$2 "*"${3:-}"* ]]
}

# told PVC REASON TEXT PHASE: within 2 s, both an event on the PVC and its Population report this.
told() { promptly has_event_and_status "$@"; }
has_event_and_status() { has_event "$1" "$2" "$3" && population_is "$1" "$4" "\"reason\":\"$2\""; }

volume_of() { field "pvc/$1" .spec.volumeName; }

# backing_file PVC: prints the file on the node's disk that backs the PVC. The volume of an earlier PVC with
# that name may still exist.
backing_file()
{
    local uid handle
    uid=$(field "pvc/$1" .metadata.uid) || return
    handle=$(kubectl get pv -o "jsonpath={.items[?(@.spec.claimRef.uid=='$uid')].spec.csi.volumeHandle}")
    [[ $handle ]] || return 1
    # find would fail if the driver deleted another directory at the same time.
    compgen -G "$CLUSTER_DIR/*/csi-data/volumes/$handle/image"
}

# found_nowhere GREP-ARGUMENT...: searches recursively, and fails if a file matches, printing its name. It
# checks the output, because grep's exit status hides a match when another file vanishes during the search.
found_nowhere() { ! { grep -rl "$@" || true; } | grep .; }

# zero_from FILE OFFSET: the file contains only zeros from OFFSET on. Holes of large files are skipped.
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

# holds_image PVC FILE: the volume starts with the file's bytes and is zero after them.
holds_image()
{
    local volume size
    volume=$(backing_file "$1")
    size=$(stat -c %s "$2")
    cmp -n "$size" "$2" "$volume"
    zero_from "$volume" "$size"
}

sha256() { sha256sum "$1" | sed 's/^\([0-9a-f]*\).*/sha256:\1/'; }

# reports_digest PVC FILE: the Population reports the file's digest. It does so only if the Import has a checksum.
reports_digest() { [[ $(field "population/$1" .status.digest) == $(sha256 "$2") ]]; }

# audit_log [TEXT]: prints the audit records, or those that contain the text. Skips lines that a killed API
# server has truncated.
audit_log() { { grep -aF "${1:-}" "$CLUSTER_DIR/log/audit.log" || true; } | jq -cR 'fromjson? | objects'; }

# count_controller_writes PVC: prints the number of the controller's write requests for the PVC.
count_controller_writes()
{
    audit_log "\"$NS\"" | jq -rs --arg ns "$NS" --arg name "$1" '[.[] | select(
        .user.username == "system:serviceaccount:decant-system:decant-controller" and
        .objectRef.resource == "persistentvolumeclaims" and
        (.verb | IN("get", "list", "watch") | not) and
        .objectRef.namespace == $ns and .objectRef.name == $name)] | length'
}

# Checks that a populated or deleted PVC leaves no objects, files or mounts behind.
no_temporary_pvc() { [[ $(admin get pvc -n decant-volumes -o 'jsonpath={.items}') == '[]' ]]; }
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
    eventually 100 no_temporary_pvc
    eventually 100 no_volume
    eventually nothing_mounted
    eventually no_journal || { journals | xargs -rd '\n' head -vc 500 >&2 || true; return 1; }
    eventually none_attached
}
