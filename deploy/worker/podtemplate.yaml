# SPDX-License-Identifier: Apache-2.0
# The template of worker pods, which fill volumes of CSI drivers that agents do not call,
# in decant-volumes. Changes apply to the next pod, and to a pod that cannot start.
# Without this object, such claims are not filled. What the controller adds: deploy/docs/concepts/worker-pods.md.
apiVersion: v1
kind: PodTemplate
metadata:
  name: decant-worker
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
template:
  metadata:
    annotations:
      # Claims that are created together share a pod. This decant-node can do that, older ones cannot.
      populator.cdi.kubevirt.io/shared-pods: "true"
      # Autoscalers leave the node alone until the fill has ended.
      cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
      karpenter.sh/do-not-disrupt: "true"
    labels:
      app.kubernetes.io/name: decant-worker
      app.kubernetes.io/part-of: decant
  spec:
    nodeSelector: {kubernetes.io/os: linux}
    # Time to stop the fill.
    terminationGracePeriodSeconds: 30
    containers:
      - name: decant-node
        image: registry.decant.dev/decant-node:0.7.0
        command: [decant-node]
        args:
          - --node-name=$(NODE_NAME)
          - --listen=0.0.0.0:9443
          # In the container: with an emptyDir, kubectl drain would need --delete-emptydir-data.
          - --state-dir=/tmp/decant
          # Sources on the node are refused: see deploy/docs/concepts/security.md.
          - --node-address=$(HOST_IP)
        env:
          - name: HOST_IP
            valueFrom:
              fieldRef: {fieldPath: status.hostIP}
          - name: NODE_NAME
            valueFrom:
              fieldRef: {fieldPath: spec.nodeName}
        ports:
          - {name: fills, containerPort: 9443}
        resources:
          requests: {cpu: 50m, memory: 96Mi}
          # A fill needs at most 64 MiB.
          limits: {memory: 256Mi}
