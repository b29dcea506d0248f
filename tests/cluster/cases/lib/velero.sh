# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Runs Velero beside the cluster with Decant's plugin, the S3 plugin and a stand-in for KubeVirt's. Also creates
# PVCs to back up.
# shellcheck source-path=SCRIPTDIR source=s3.sh
source "$REPO/tests/cluster/cases/lib/s3.sh"

# shellcheck disable=SC2154 # the case sets $work
# serve_backups: serves the bucket "backups" at $S3_ADDRESS until stop_s3. The credentials are in $work/login.
serve_backups()
{
    mkdir -p "$work/buckets/backups"
    printf '[default]\naws_access_key_id = decant\naws_secret_access_key = let-me-in\n' >"$work/login"
    serve_buckets "$work"
}

# backup_is_stored NAME: the backup's archive is in the bucket.
backup_is_stored() { [[ -s $work/buckets/backups/backups/$1/$1.tar.gz ]]; }

# install_velero DIR: installs Velero's CRDs and other objects until remove_velero. Its plugins and log are in
# DIR.
install_velero()
{
    local dir=$1 bin
    bin=$("$REPO/tests/cluster/build" velero)
    mkdir -p "$dir"/{plugins,account}
    install "$bin/velero-plugin-for-aws" "$REPO/build/tests/velero_kubevirt" "$dir/plugins/"
    "$REPO/build/bin/decant-velero" --install "$dir/plugins"
    "$bin/velero" install --crds-only --dry-run -o yaml | kubectl apply -f - >/dev/null
    eventually kubectl wait --for=condition=Established crd -l component=velero --timeout=60s >/dev/null
    apply <<YAML
apiVersion: v1
kind: Namespace
metadata: {name: velero}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: velero, namespace: velero}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: velero}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: velero, namespace: velero}]
---
# Velero derives the spec of its pods from this Deployment.
apiVersion: apps/v1
kind: Deployment
metadata: {name: velero, namespace: velero}
spec:
  replicas: 0
  selector: {matchLabels: {name: velero}}
  template:
    metadata: {labels: {name: velero}}
    spec: {containers: [{name: velero, image: none}]}
---
apiVersion: velero.io/v1
kind: BackupStorageLocation
metadata: {name: default, namespace: velero}
spec:
  provider: aws
  default: true
  objectStorage: {bucket: backups, caCert: $(base64 -w 0 "$IMAGES_CA")}
  config: {region: us-east-1, s3ForcePathStyle: "true", s3Url: "https://$S3_ADDRESS"}
YAML
    # Provide the ServiceAccount files that a pod would have.
    kubectl create token velero -n velero --duration=2h >"$dir/account/token"
    cp "$CLUSTER_DIR/pki/ca.crt" "$dir/account/"
}

# start_velero DIR [FEATURE]: starts the Velero that install_velero has prepared.
start_velero()
{
    local dir=$1 server lock
    # Velero always listens on port 8080, so only one can run on this machine. It holds the lock until it exits.
    exec {lock}>"${TMPDIR:-/tmp}/decant-velero.lock"
    flock --timeout 900 "$lock"
    server=$(sed -nE 's,.*server: https://,,p' "$CLUSTER_DIR/kubeconfig")
    env DECANT_VELERO_ACCOUNT="$dir/account" KUBERNETES_SERVICE_HOST="${server%:*}" \
        KUBERNETES_SERVICE_PORT="${server##*:}" AWS_SHARED_CREDENTIALS_FILE="$work/login" AWS_EC2_METADATA_DISABLED=true \
        "$("$REPO/tests/cluster/build" velero)/velero" server -n velero --kubeconfig "$CLUSTER_DIR/kubeconfig" \
        --plugin-dir "$dir/plugins" --features "${2:-}" --metrics-address "127.0.0.1:$(free_port)" \
        --profiler-address "127.0.0.1:$(free_port)" --item-operation-sync-frequency 1s --backup-sync-period 1s \
        >>"$dir/velero.log" 2>&1 &
    VELERO_PID=$!
    exec {lock}>&-
    VELERO_LOG=$dir/velero.log
    kubectl wait -n velero bsl/default --for=jsonpath='{.status.phase}'=Available --timeout=200s >/dev/null ||
        die "$(tail -n 5 "$VELERO_LOG" | cut -c1-600)"
}

# Velero stops its plugins, but does not exit by itself during a restore.
stop_velero()
{
    local plugins
    [[ -n ${VELERO_PID:-} ]] || return 0
    mapfile -t plugins < <(pgrep -P "$VELERO_PID" || true)
    kill "$VELERO_PID" 2>/dev/null || true
    timeout 30 tail --pid="$VELERO_PID" -f /dev/null || kill -KILL "$VELERO_PID" "${plugins[@]}" 2>/dev/null || true
    wait "$VELERO_PID" 2>/dev/null || true
    VELERO_PID=''
}

# Also removes Velero's CRDs and RBAC objects, which other cases do not expect.
remove_velero()
{
    # Delete the restores first, because only Velero removes their finalizers.
    kubectl delete restores.velero.io --all -n velero --timeout=60s >/dev/null
    stop_velero
    kubectl delete namespace/velero clusterrolebinding/velero --timeout=100s --ignore-not-found >/dev/null
    kubectl delete crd -l component=velero --timeout=100s >/dev/null
    kubectl delete volumesnapshotcontents -l velero.io/restore-name --wait=false >/dev/null
}

# velero_starts KIND NAME SPEC: creates a Backup or Restore.
velero_starts()
{
    printf '{apiVersion: velero.io/v1, kind: %s, metadata: {name: %s, namespace: velero}, spec: {%s}}\n' "$@" | apply
}

# velero_ends KIND NAME [PHASE]: waits until it finishes in PHASE, by default Completed.
velero_ends()
{
    kubectl wait -n velero "$1/$2" --for=jsonpath='{.status.phase}'="${3:-Completed}" --timeout=300s >/dev/null || {
        kubectl get -n velero "$1/$2" -o yaml
        grep -E 'level=(error|warning)' "$VELERO_LOG" | cut -c1-600 | tail -n 20
        return 1
    }
}

velero_does()
{
    velero_starts "$@"
    velero_ends "$1" "$2"
}

# The other cases expect the default installation, which lacks these CRDs.
remove_datavolumes()
{
    kubectl delete -k "$CDI_API" --timeout=100s >/dev/null 2>&1
    cluster stop decant-controller >/dev/null
    cluster start decant-controller >/dev/null
}

# fill_claims PATH: populates the PVC "disk" and the DataVolume "machine" from this path of the image server.
fill_claims()
{
    kubectl create secret generic login -n "$NS" --from-literal=accessKeyId=decant --from-literal=secretKey=let-me-in >/dev/null
    import disk "$HTTP/$1" "    secretRef: login"
    claim disk disk 32Mi
    apply <<YAML
apiVersion: cdi.kubevirt.io/v1beta1
kind: DataVolume
metadata: {name: machine, namespace: $NS}
spec:
  source: {http: {url: "$HTTP/$1"}}
  pvc: {storageClassName: decant, volumeMode: Block, accessModes: [ReadWriteOnce], resources: {requests: {storage: 32Mi}}}
YAML
}

claims_filled()
{
    bound disk
    kubectl wait -n "$NS" dv/machine --for=jsonpath='{.status.phase}'=Succeeded --timeout=200s >/dev/null
}

# Changes the volumes as a pod would, so that a backup differs from the import's source.
change_claims()
{
    local claim
    for claim in disk machine; do
        printf changed | dd of="$(backing_file "$claim")" conv=notrunc status=none
    done
}

claims_are_changed()
{
    local claim
    for claim in disk machine; do
        printf changed | cmp -n 7 - "$(backing_file "$claim")"
    done
    [[ $(field pvc/machine .spec.dataSourceRef.kind) == VolumeSnapshot ]]
    claim disk disk 32Mi # its manifest still applies
}

claims_hold() # FILE
{
    holds_image disk "$1"
    holds_image machine "$1"
}
