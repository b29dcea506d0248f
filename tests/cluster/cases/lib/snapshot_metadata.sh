# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Changed block tracking: runs Kubernetes' csi-snapshot-metadata sidecar beside a reference driver on node-1, with
# the permissions that deploy/optional/snapshot-metadata.yaml gives it.

SNAPSHOT_METADATA=$("$REPO/tests/cluster/build" snapshot_metadata)
readonly SNAPSHOT_METADATA SNAPSHOT_METADATA_ACCOUNT=decant-csi-snapshot-metadata
readonly SNAPSHOT_METADATA_MANIFEST=$REPO/deploy/optional/snapshot-metadata.yaml

certify_snapshot_metadata() # DIR SUBJECT-ALT-NAME
{
    mkdir -p "$1"
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 1 -subj /CN=snapshot-metadata \
        -addext "subjectAltName=$2" -keyout "$1/tls.key" -out "$1/tls.crt" 2>/dev/null
}

snapshot_metadata_service() # DRIVER ADDRESS CERTIFICATE-DIR
{
    cat <<YAML
apiVersion: cbt.storage.k8s.io/v1beta1
kind: SnapshotMetadataService
metadata: {name: $1}
spec: {address: "$2", audience: $SNAPSHOT_METADATA_ACCOUNT, caCert: $(base64 -w0 "$3/tls.crt")}
YAML
}

# --- On a cluster without kubelets ---

# Leaves out the Service and the Deployment.
snapshot_metadata_rbac() { sed '/^kind: Service$/,$d' "$SNAPSHOT_METADATA_MANIFEST" | sed '$d'; }

# start_snapshot_metadata: creates the CRD and the SnapshotMetadataService csi.decant.dev, and waits until the
# sidecar is ready. Its log is $CLUSTER_DIR/log/csi-snapshot-metadata.log.
start_snapshot_metadata()
{
    local dir=$CLUSTER_DIR/tmp/snapshot-metadata first_port token
    first_port=$(<"$CLUSTER_DIR/ports")
    local port=$((first_port + 5)) health=127.0.0.1:$((first_port + 6))
    kubectl apply -f "$SNAPSHOT_METADATA/crd" >/dev/null
    snapshot_metadata_rbac | apply
    eventually kubectl wait --for=condition=Established -f "$SNAPSHOT_METADATA/crd"
    await_permission "system:serviceaccount:decant-system:$SNAPSHOT_METADATA_ACCOUNT" get volumesnapshots

    certify_snapshot_metadata "$dir" IP:127.0.0.1
    snapshot_metadata_service csi.decant.dev "127.0.0.1:$port" "$dir" | apply
    token=$(kubectl -n decant-system create token "$SNAPSHOT_METADATA_ACCOUNT")
    sed "s/token: .*/token: $token/" "$CLUSTER_DIR/decant-csi.kubeconfig" >"$dir/kubeconfig"
    # The variable lets `cluster down` find the process if the case fails.
    DECANT_CLUSTER_PROCESS=$CLUSTER_DIR "$SNAPSHOT_METADATA/csi-snapshot-metadata" --kubeconfig="$dir/kubeconfig" \
        --csi-address="$CLUSTER_DIR/node-1/kubelet/plugins/csi.decant.dev/csi.sock" --port="$port" \
        --http-endpoint="$health" --tls-cert="$dir/tls.crt" --tls-key="$dir/tls.key" --disable-metrics \
        --kube-api-qps=100 --kube-api-burst=200 -v=4 >>"$CLUSTER_DIR/log/csi-snapshot-metadata.log" 2>&1 &
    snapshot_metadata=$!
    eventually curl -sf "http://$health/health"
}

stop_snapshot_metadata()
{
    kill "$snapshot_metadata"
    wait "$snapshot_metadata" || true
    snapshot_metadata_rbac | kubectl delete -f - >/dev/null
    kubectl delete -f "$SNAPSHOT_METADATA/crd" >/dev/null
}

# --- On nodes that run pods ---

# load_snapshot_metadata_image: builds the sidecar's image and loads it, because the tests cannot pull one.
load_snapshot_metadata_image()
{
    local archive=$CLUSTER_DIR/images/csi-snapshot-metadata.tar
    "$REPO/tests/cluster/lib/image" "$(sed -n 's/^ *image: //p' "$SNAPSHOT_METADATA_MANIFEST")" "$archive" \
        csi-snapshot-metadata "$SNAPSHOT_METADATA/csi-snapshot-metadata"
    cluster load "$archive"
}

# snapshot_metadata_sidecar DRIVER: prints the manifests of a sidecar for a driver of lib/driver.sh on node-1.
snapshot_metadata_sidecar()
{
    local name=${1%%.*}-snapshot-metadata files=$CLUSTER_DIR/tmp/snapshot-metadata-$1
    certify_snapshot_metadata "$files" "DNS:$name.decant-system.svc"
    sed "s/$SNAPSHOT_METADATA_ACCOUNT/$name/; s/csi\.decant\.dev/$1/
        s|nodeSelector: .*|nodeSelector: {kubernetes.io/hostname: node-1}|" "$SNAPSHOT_METADATA_MANIFEST"
    echo ---
    kubectl create secret tls "$name" -n decant-system --cert="$files/tls.crt" --key="$files/tls.key" --dry-run=client -o yaml
    echo ---
    snapshot_metadata_service "$1" "$name.decant-system.svc:50051" "$files"
}
