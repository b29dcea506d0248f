# SPDX-License-Identifier: Apache-2.0
# The controller. It creates and renews the certificates for itself and the agents, in the Secrets
# decant-ca, decant-controller-tls and decant-node-tls. To supply your own certificates, create the last two
# before (see deploy/certs): the controller uses Secrets without its label and never changes them.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: decant-controller
  namespace: decant-system
  labels:
    app.kubernetes.io/name: decant-controller
    app.kubernetes.io/part-of: decant
spec:
  # One leads, by the Lease decant-controller; the other is on standby.
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: decant-controller}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: decant-controller
        app.kubernetes.io/part-of: decant
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9809"
    spec:
      serviceAccountName: decant-controller
      priorityClassName: decant
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      # On two nodes, if there are two.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: decant-controller}
          # Counts only pods of this version; otherwise an upgrade could leave all on one node.
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: decant-controller
          image: registry.decant.dev/decant-controller:0.7.0
          command: [decant-controller]
          args:
            - --namespace=decant-system
            - --volumes-namespace=decant-volumes
            # One line for each CSI driver in direct mode that is neither tested nor declared.
            - --direct-driver=csi.decant.dev
            # Where clients reach decant-gateway. This is its Service inside the cluster; `kubectl decant
            # upload` also works from outside.
            - --upload-url=https://decant-gateway.decant-system.svc
            # Metrics and health, for kubelet and Prometheus: see deploy/docs/tasks/operations.md.
            - --http=[::]:9809
            # Metrics that name namespaces and their objects, for authorised scrapers.
            - --https=[::]:9811
            - --https-cert-dir=/etc/decant/metrics-cert
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          ports:
            - {name: http, containerPort: 9809}
            - {name: https, containerPort: 9811}
          # So that the readiness probe starts as soon as possible.
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 60
          # Ready to lead, also on standby.
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests: {cpu: 20m, memory: 32Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: metrics-cert, mountPath: /etc/decant/metrics-cert, readOnly: true}
      volumes:
        # Optional, because the leader creates this Secret.
        - name: metrics-cert
          secret: {secretName: decant-metrics-tls, defaultMode: 0440, optional: true}
