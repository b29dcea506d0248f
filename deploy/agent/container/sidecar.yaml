# SPDX-License-Identifier: Apache-2.0
# The Kustomization beside this file replaces PORT, METRICS_PORT, KUBELET_DIR, BUNDLE and DRIVER.
- op: add
  path: /spec/template/spec/containers/-
  # The agent has no probes, so that only the driver determines whether the pod is ready.
  value:
    name: decant-node
    image: registry.decant.dev/decant-node:0.7.0
    command: [decant-node]
    args:
      - --sidecar
      - --node-name=$(NODE_NAME)
      - --node-address=$(HOST_IP)
      - --listen=0.0.0.0:PORT
      - --tls-dir=/etc/decant/tls
      - --kubelet-dir=KUBELET_DIR
      - --http=[::]:METRICS_PORT
    env:
      - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
      - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
    resources:
      requests: {cpu: 50m, memory: 96Mi}
      limits: {memory: 1Gi}
    securityContext: {privileged: true, readOnlyRootFilesystem: true, runAsUser: 0, runAsNonRoot: false}
    volumeMounts:
      - {name: decant-tls, mountPath: /etc/decant/tls, readOnly: true}
      - {name: decant-kubelet, mountPath: KUBELET_DIR, mountPropagation: HostToContainer}
      - {name: decant-state, mountPath: /var/lib/decant}
# Decant's controller creates the Secret. It is optional so that the driver can start first.
- op: add
  path: /spec/template/spec/volumes/-
  value:
    name: decant-tls
    secret: {secretName: decant-node-tls-BUNDLE, defaultMode: 256, optional: true}
- op: add
  path: /spec/template/spec/volumes/-
  value:
    name: decant-kubelet
    hostPath: {path: KUBELET_DIR, type: Directory}
- op: add
  path: /spec/template/spec/volumes/-
  value:
    name: decant-state
    hostPath: {path: /var/lib/decant-bundles/DRIVER, type: DirectoryOrCreate}
