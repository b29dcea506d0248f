# SPDX-License-Identifier: Apache-2.0
# Patches that add Decant's agent to a driver's CSIDriver object and node plugin, for manifests that use neither
# the chart decant-agent nor the component deploy/agent. Replace `vendor` with your own names.
#
# The plugin must outlive the agent. Make it a native sidecar, as in driver.yaml, or give its container
# `lifecycle: {preStop: {sleep: {seconds: 25}}}`.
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
      # The ports of --listen and --http. With hostNetwork, a containerPort could keep the pod off a node.
      annotations:
        populator.cdi.kubevirt.io/agent-port: "19443"
        populator.cdi.kubevirt.io/metrics-port: "19444"
    spec:
      terminationGracePeriodSeconds: 60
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
            - --kubelet-dir=/var/lib/kubelet
            - --http=[::]:19444
          env:
            - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          resources:
            requests: {cpu: 50m, memory: 96Mi}
            limits: {memory: 1Gi}
          securityContext: {privileged: true, readOnlyRootFilesystem: true, runAsUser: 0, runAsNonRoot: false}
          volumeMounts:
            - {name: decant-tls, mountPath: /etc/decant/tls, readOnly: true}
            - {name: decant-kubelet, mountPath: /var/lib/kubelet, mountPropagation: HostToContainer}
            - {name: decant-state, mountPath: /var/lib/decant}
      volumes:
        # Decant's controller creates the Secret. It is optional so that the driver can start first.
        # If the namespace has other bundles, use decant-node-tls-vendor, which they do not share.
        - name: decant-tls
          secret: {secretName: decant-node-tls, defaultMode: 0400, optional: true}
        - name: decant-kubelet
          hostPath: {path: /var/lib/kubelet, type: Directory}
        # Each agent on a node needs a directory of its own.
        - name: decant-state
          hostPath: {path: /var/lib/decant-bundles/csi.vendor.example, type: DirectoryOrCreate}
