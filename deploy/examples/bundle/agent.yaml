# SPDX-License-Identifier: Apache-2.0
# Patches that add Decant's agent to a driver's CSIDriver object and node plugin.
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: csi.vendor.example
  annotations:
    # The namespace of the pods, and the value of their label bundle-name.
    populator.cdi.kubevirt.io/bundle: vendor-system/vendor
    # Remove this if two of your volumes can share a directory. It lets Decant delete the volume of
    # a failed attempt in a StorageClass with reclaimPolicy: Retain.
    populator.cdi.kubevirt.io/private-storage: "true"
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: vendor-node, namespace: vendor-system}
spec:
  template:
    metadata:
      labels: {populator.cdi.kubevirt.io/bundle-name: vendor}
      # The port of --listen. With hostNetwork, a containerPort could keep the pod off a node.
      annotations: {populator.cdi.kubevirt.io/agent-port: "19443"}
    spec:
      containers:
        # The agent has no probes, so that only the driver determines whether the pod is ready.
        - name: decant-node
          image: registry.decant.dev/decant-node:0.7.0
          command: [decant-node]
          args:
            - --sidecar
            - --node-name=$(NODE_NAME)
            - --node-address=$(HOST_IP)
            - --listen=0.0.0.0:19443
            - --tls-dir=/etc/decant/tls
          env:
            - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          resources:
            requests: {cpu: 50m, memory: 96Mi}
            limits: {memory: 1Gi}
          securityContext: {privileged: true, readOnlyRootFilesystem: true}
          volumeMounts:
            - {name: decant-tls, mountPath: /etc/decant/tls, readOnly: true}
            - {name: decant-kubelet, mountPath: /var/lib/kubelet, mountPropagation: HostToContainer}
            - {name: decant-state, mountPath: /var/lib/decant}
      volumes:
        # Decant's controller creates the Secret. It is optional so that the driver can start first.
        - name: decant-tls
          secret: {secretName: decant-node-tls, defaultMode: 0400, optional: true}
        - name: decant-kubelet
          hostPath: {path: /var/lib/kubelet, type: Directory}
        # Each agent on a node needs a directory of its own.
        - name: decant-state
          hostPath: {path: /var/lib/decant-bundles/csi.vendor.example, type: DirectoryOrCreate}
