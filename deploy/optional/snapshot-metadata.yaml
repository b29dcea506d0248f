# SPDX-License-Identifier: Apache-2.0
# Changed block tracking for the reference driver, on a cluster with one node. It also needs a certificate and a
# SnapshotMetadataService: see deploy/docs/tasks/reference-driver.md.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: decant-csi-snapshot-metadata
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-csi-snapshot-metadata
  labels: {app.kubernetes.io/part-of: decant}
rules:
  # The audience that a client's token must have.
  - apiGroups: [cbt.storage.k8s.io]
    resources: [snapshotmetadataservices]
    verbs: [get]
  # Who the client is, and whether it may read the namespace's VolumeSnapshots.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  # The handle that the driver gave a snapshot.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots, volumesnapshotcontents]
    verbs: [get]
  # Whether the driver needs a Secret.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshotclasses]
    verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-csi-snapshot-metadata
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-csi-snapshot-metadata
subjects:
  - kind: ServiceAccount
    name: decant-csi-snapshot-metadata
    namespace: decant-system
---
apiVersion: v1
kind: Service
metadata:
  name: decant-csi-snapshot-metadata
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  selector: {app.kubernetes.io/name: decant-csi-snapshot-metadata}
  ports:
    - {name: grpc, port: 50051, targetPort: grpc}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: decant-csi-snapshot-metadata
  namespace: decant-system
  labels:
    app.kubernetes.io/name: decant-csi-snapshot-metadata
    app.kubernetes.io/part-of: decant
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: decant-csi-snapshot-metadata}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: decant-csi-snapshot-metadata
        app.kubernetes.io/part-of: decant
    spec:
      serviceAccountName: decant-csi-snapshot-metadata
      nodeSelector: {kubernetes.io/os: linux}
      containers:
        - name: csi-snapshot-metadata
          image: registry.k8s.io/sig-storage/csi-snapshot-metadata:v1.2.0
          args:
            - --csi-address=unix:///csi/csi.sock
            - --tls-cert=/tls/tls.crt
            - --tls-key=/tls/tls.key
            - --disable-metrics
          ports:
            - {name: grpc, containerPort: 50051}
            - {name: http, containerPort: 8080}
          readinessProbe:
            httpGet: {path: /health, port: http}
            periodSeconds: 2
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 256Mi}
          securityContext:
            # Only root may connect to the driver's socket.
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: socket, mountPath: /csi}
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        - name: socket
          hostPath: {path: /var/lib/kubelet/plugins/csi.decant.dev, type: Directory}
        - name: tls
          secret: {secretName: decant-csi-snapshot-metadata}
