# SPDX-License-Identifier: Apache-2.0
# The node agent. It waits for the Secret decant-node-tls in decant-system, which the controller creates;
# kubelet delivers it, and each renewal, within a minute or two. If kubelet's directory is not
# /var/lib/kubelet, use deploy/kubelet-dir.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: decant-node
  namespace: decant-system
  labels:
    app.kubernetes.io/name: decant-node
    app.kubernetes.io/part-of: decant
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: decant-node}
  updateStrategy:
    rollingUpdate: {maxUnavailable: 1}
  template:
    metadata:
      labels:
        # The controller finds agents by this label, and their port by its name.
        app.kubernetes.io/name: decant-node
        app.kubernetes.io/part-of: decant
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9808"
    spec:
      serviceAccountName: decant-node
      automountServiceAccountToken: false
      priorityClassName: decant
      hostNetwork: false
      nodeSelector: {kubernetes.io/os: linux}
      # Virtual nodes do not run DaemonSets. A pod for one would stay Pending and block every rolling update.
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - {key: eks.amazonaws.com/compute-type, operator: NotIn, values: [fargate]}
                  - {key: type, operator: NotIn, values: [virtual-kubelet]}
      # The agent must run wherever a CSI driver's node plugin runs.
      tolerations:
        - operator: Exists
      # Time to stop fills and detach their volumes.
      terminationGracePeriodSeconds: 60
      containers:
        - name: decant-node
          image: registry.decant.dev/decant-node:0.7.0
          command: [decant-node]
          args:
            - --node-name=$(NODE_NAME)
            - --listen=0.0.0.0:9443
            - --tls-dir=/etc/decant/tls
            - --kubelet-dir=/var/lib/kubelet
            - --state-dir=/var/lib/decant
            # Sources on this node, link-local addresses and clouds' metadata services are refused.
            # --allow-address=CIDR makes exceptions, --deny-address=CIDR refuses more, for example the
            # cluster's own networks. --limit-rate and --fills limit what fills may use.
            - --node-address=$(HOST_IP)
            # Metrics and health, for kubelet and Prometheus: see deploy/docs/tasks/operations.md.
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
          # The agent answers when it has its certificate.
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 300
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          # A restart interrupts fills, so it happens only if nothing has moved for two minutes.
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests: {cpu: 50m, memory: 96Mi}
            # Fills wait for their part of this limit, so it decides how many run at once.
            limits: {memory: 1Gi}
          securityContext:
            # Opens block devices of the node, with io_uring.
            privileged: true
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: tls, mountPath: /etc/decant/tls, readOnly: true}
            # At the same path as on the node, because the CSI driver gets paths below it. Mounts of the
            # driver's plugin must appear here; the agent mounts nothing itself.
            - name: kubelet
              mountPath: /var/lib/kubelet
              mountPropagation: HostToContainer
            - {name: state, mountPath: /var/lib/decant}
      volumes:
        - name: tls
          # Not optional: kubelet delivers an optional Secret up to a minute late.
          secret: {secretName: decant-node-tls, defaultMode: 0400}
        - name: kubelet
          hostPath: {path: /var/lib/kubelet, type: Directory}
        - name: state
          hostPath: {path: /var/lib/decant, type: DirectoryOrCreate}
