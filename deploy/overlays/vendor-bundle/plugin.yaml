# SPDX-License-Identifier: Apache-2.0
# The node plugin of a driver, csi.vendor.example, with the agent as a second container. The controller
# finds the pod by the label app.kubernetes.io/name: decant-node, a container port named fills, and the
# namespace decant-system. The agent needs kubelet's directory at the same path as on the node, with the
# plugin's mounts in it, and a directory that survives a restart.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: vendor-node
  namespace: decant-system
  labels: {app.kubernetes.io/name: vendor-node}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: decant-node, app: vendor-node}
  template:
    metadata:
      labels: {app.kubernetes.io/name: decant-node, app: vendor-node}
    spec:
      serviceAccountName: decant-node
      automountServiceAccountToken: false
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
      terminationGracePeriodSeconds: 60
      containers:
        # Your plugin. It must outlive the agent, which needs up to 20 seconds to unmount its volumes through it.
        # If you can, make it a native sidecar instead, as deploy/examples/bundle/driver.yaml does.
        - name: vendor-plugin
          lifecycle: {preStop: {sleep: {seconds: 25}}}
          image: registry.vendor.example/node-plugin:1.0.0
          args: [--endpoint=unix:///var/lib/kubelet/plugins/csi.vendor.example/csi.sock]
          securityContext: {privileged: true}
          volumeMounts:
            - name: kubelet
              mountPath: /var/lib/kubelet
              mountPropagation: Bidirectional
            - {name: dev, mountPath: /dev}
        - name: decant-node
          image: registry.decant.dev/decant-node:0.7.0
          command: [decant-node]
          args:
            - --node-name=$(NODE_NAME)
            - --node-address=$(HOST_IP)
            - --listen=0.0.0.0:9443
            - --tls-dir=/etc/decant/tls
            - --kubelet-dir=/var/lib/kubelet
            - --state-dir=/var/lib/decant
            - --http=[::]:9808
          env:
            - name: HOST_IP
              valueFrom:
                fieldRef: {fieldPath: status.hostIP}
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
          ports:
            - {name: fills, containerPort: 9443}
            - {name: http, containerPort: 9808}
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: {cpu: 50m, memory: 96Mi}
            limits: {memory: 1Gi}
          securityContext:
            privileged: true
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: tls, mountPath: /etc/decant/tls, readOnly: true}
            - name: kubelet
              mountPath: /var/lib/kubelet
              mountPropagation: HostToContainer
            - {name: state, mountPath: /var/lib/decant}
      volumes:
        # Optional, so that your plugin does not wait for Decant. If the controller creates the Secret after
        # this pod, kubelet delivers it within about a minute.
        - name: tls
          secret: {secretName: decant-node-tls, defaultMode: 0400, optional: true}
        - name: kubelet
          hostPath: {path: /var/lib/kubelet, type: Directory}
        - name: dev
          hostPath: {path: /dev, type: Directory}
        - name: state
          hostPath: {path: /var/lib/decant, type: DirectoryOrCreate}
