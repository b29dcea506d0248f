# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# An etcd cluster with three replicas and a PodDisruptionBudget of one. Sourced after node.sh.
readonly ETCD=registry.decant.dev/etcd:1 REPLICAS=(db-{0,1,2})

load_etcd()
{
    local etcd
    # An etcd that was unpacked into the cache is on PATH only as a wrapper script.
    # shellcheck source=/dev/null
    etcd=$(source "$REPO/tests/lib/cache.sh" && PATH=$UNPACKED/root/usr/bin:$PATH command -v etcd)
    "$REPO/tests/cluster/lib/image" $ETCD "$CLUSTER_DIR/etcd.tar" sh sh curl sleep "$etcd"
    cluster load "$CLUSTER_DIR/etcd.tar"
}

# create_etcd: creates the StatefulSet db in the default StorageClass, and the pod client. The client writes
# numbered rows until it has the file /tmp/end, and logs "row NUMBER" for each one that is acknowledged.
create_etcd()
{
    local name
    # Each replica has a Service, so that its address stays the same.
    for name in "${REPLICAS[@]}"; do
        apply <<<"{apiVersion: v1, kind: Service, metadata: {name: $name, namespace: $NS}, spec: {publishNotReadyAddresses: true,
            selector: {statefulset.kubernetes.io/pod-name: $name}, ports: [{name: client, port: 2379}, {name: peer, port: 2380}]}}"
    done
    # In a rolling backup, db-2 is the oldest and db-0 the newest. Raft must not elect a leader without the newest, so db-2
    # waits for the others. etcd's JSON API takes keys in base64, and eight digits are valid as that.
    apply <<END
{apiVersion: v1, kind: Service, metadata: {name: db, namespace: $NS}, spec: {selector: {app: etcd}, ports: [{port: 2379}]}}
---
{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: db, namespace: $NS},
    spec: {maxUnavailable: 1, selector: {matchLabels: {app: etcd}}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: $NS}
spec:
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: etcd}}
  template:
    metadata: {labels: {app: etcd}}
    spec:
      containers:
        - name: db
          image: $ETCD
          env: [{name: ETCD_UNSUPPORTED_ARCH, value: $(uname -m | sed s/aarch64/arm64/)}]
          command:
            - sh
            - -ec
            - |
              while [ \$HOSTNAME = db-2 ] && [ -e /data/etcd ] && ! curl -sf -m 3 db-0:2379/health; do sleep 1; done
              exec etcd --name \$HOSTNAME --data-dir /data/etcd --logger zap --log-level warn \\
                  --heartbeat-interval 200 --election-timeout 2000 --pre-vote \\
                  --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://\$HOSTNAME:2379 \\
                  --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://\$HOSTNAME:2380 \\
                  --initial-cluster db-0=http://db-0:2380,db-1=http://db-1:2380,db-2=http://db-2:2380
          readinessProbe: {httpGet: {path: /health, port: 2379}, periodSeconds: 1, timeoutSeconds: 3, failureThreshold: 30}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 256Mi}}}}
---
apiVersion: v1
kind: Pod
metadata: {name: client, namespace: $NS}
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: client
      image: $ETCD
      command:
        - sh
        - -c
        - |
          row=10000000
          until [ -e /tmp/end ]; do
              row=\$((row + 1))
              curl -sf -m 2 -o /dev/null db:2379/v3/kv/put -d "{\\"key\\": \\"\$row\\"}" && echo "row \$row"
              sleep 0.2
          done
          echo ended
          sleep 1d
END
}
