# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# Changed block tracking on a cluster without kubelets: Kubernetes' csi-snapshot-metadata sidecar beside the
# reference driver of node-1, with the permissions that deploy/optional/snapshot-metadata.yaml gives it.

SNAPSHOT_METADATA=$("$REPO/tests/cluster/build" snapshot_metadata)
readonly SNAPSHOT_METADATA SNAPSHOT_METADATA_ACCOUNT=decant-csi-snapshot-metadata

# Leaves out the Service and the Deployment.
snapshot_metadata_rbac() { sed '/^kind: Service$/,$d' "$REPO/deploy/optional/snapshot-metadata.yaml" | sed '$d'; }

# start_snapshot_metadata: creates the CRD and the SnapshotMetadataService csi.decant.dev, and waits until the
# sidecar is ready. Its log is $CLUSTER_DIR/log/csi-snapshot-metadata.log.
start_snapshot_metadata()
{
    local dir=$CLUSTER_DIR/tmp/snapshot-metadata first_port token
    first_port=$(<"$CLUSTER_DIR/ports")
    local port=$((first_port + 5)) health=127.0.0.1:$((first_port + 6))
    mkdir -p "$dir"
    kubectl apply -f "$SNAPSHOT_METADATA/crd" >/dev/null
    snapshot_metadata_rbac | apply
    eventually kubectl wait --for=condition=Established -f "$SNAPSHOT_METADATA/crd"
    await_permission "system:serviceaccount:decant-system:$SNAPSHOT_METADATA_ACCOUNT" get volumesnapshots

    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 1 -subj /CN=snapshot-metadata \
        -addext subjectAltName=IP:127.0.0.1 -keyout "$dir/tls.key" -out "$dir/tls.crt" 2>/dev/null
    apply <<YAML
{apiVersion: cbt.storage.k8s.io/v1beta1, kind: SnapshotMetadataService, metadata: {name: csi.decant.dev},
    spec: {address: "127.0.0.1:$port", audience: $SNAPSHOT_METADATA_ACCOUNT, caCert: $(base64 -w0 "$dir/tls.crt")}}
YAML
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
