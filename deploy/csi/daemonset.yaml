# SPDX-License-Identifier: Apache-2.0
# The reference driver on each node, with the sidecars for its volumes and snapshots. It registers itself with
# kubelet. If kubelet's directory is not /var/lib/kubelet, use deploy/kubelet-dir.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: decant-csi
  namespace: decant-system
  labels:
    app.kubernetes.io/name: decant-csi
    app.kubernetes.io/part-of: decant
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: decant-csi}
  updateStrategy:
    rollingUpdate: {maxUnavailable: 1}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: decant-csi
        app.kubernetes.io/part-of: decant
    spec:
      serviceAccountName: decant-csi
      priorityClassName: decant
      nodeSelector: {kubernetes.io/os: linux}
      # Virtual nodes do not run DaemonSets. A pod for one would stay Pending and block every rolling update.
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - {key: eks.amazonaws.com/compute-type, operator: NotIn, values: [fargate]}
                  - {key: type, operator: NotIn, values: [virtual-kubelet]}
      tolerations:
        - operator: Exists
      containers:
        - name: decant-csi
          image: registry.decant.dev/decant-csi:0.7.0
          command: [decant-csi]
          args:
            - --endpoint=unix://$(KUBELET_DIR)/plugins/csi.decant.dev/csi.sock
            - --node-id=$(NODE_NAME)
            - --data-dir=/var/lib/decant-csi/volumes
            - --kubelet-registration=$(KUBELET_DIR)/plugins_registry
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            - {name: KUBELET_DIR, value: /var/lib/kubelet}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 512Mi}
          securityContext:
            # Creates loop devices and mounts them where kubelet sees them.
            privileged: true
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: kubelet
              mountPath: /var/lib/kubelet
              mountPropagation: Bidirectional
            - {name: data, mountPath: /var/lib/decant-csi}
            - {name: dev, mountPath: /dev}
        - name: csi-provisioner
          image: registry.k8s.io/sig-storage/csi-provisioner:v6.3.0
          args:
            - --csi-address=unix:///csi/csi.sock
            - --feature-gates=Topology=true
            - --strict-topology
            - --immediate-topology=false
            - --node-deployment
            - --node-deployment-immediate-binding=true
            # How long a node waits before it takes a claim that every node could take, so that they do not
            # compete. For a hundred nodes and more, raise these to 20s and 60s.
            - --node-deployment-base-delay=200ms
            - --node-deployment-max-delay=10s
            - --default-fstype=ext4
            - --extra-create-metadata
            # Its default of 5 requests a second is enough for two volumes.
            - --kube-api-qps=50
            - --kube-api-burst=100
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: socket, mountPath: /csi}
        - name: csi-snapshotter
          # Idle until the cluster has the snapshot CRDs, and a snapshot-controller that runs with
          # --enable-distributed-snapshotting. See deploy/docs/tasks/reference-driver.md.
          image: registry.k8s.io/sig-storage/csi-snapshotter:v8.7.0
          args:
            - --csi-address=unix:///csi/csi.sock
            - --node-deployment
            # Group snapshots do not work with --node-deployment.
            - --feature-gates=CSIVolumeGroupSnapshot=false
            - --extra-create-metadata
            - --kube-api-qps=50
            - --kube-api-burst=100
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: socket, mountPath: /csi}
      volumes:
        - name: kubelet
          hostPath: {path: /var/lib/kubelet, type: Directory}
        - name: socket
          hostPath: {path: /var/lib/kubelet/plugins/csi.decant.dev, type: DirectoryOrCreate}
        - name: data
          hostPath: {path: /var/lib/decant-csi, type: DirectoryOrCreate}
        - name: dev
          hostPath: {path: /dev, type: Directory}
