# SPDX-License-Identifier: Apache-2.0
# The gateway for uploads. The controller creates two Secrets for it: decant-gateway-tls, for calls to the
# agents, and decant-upload-tls, the certificate for clients. To supply that one yourself, create
# decant-gateway-cert of type kubernetes.io/tls: see deploy/docs/tasks/upload.md.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: decant-gateway
  namespace: decant-system
  labels:
    app.kubernetes.io/name: decant-gateway
    app.kubernetes.io/part-of: decant
spec:
  # Every gateway serves every request: they store nothing.
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: decant-gateway}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: decant-gateway
        app.kubernetes.io/part-of: decant
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9810"
    spec:
      serviceAccountName: decant-gateway
      priorityClassName: decant
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: decant-gateway}
          # Counts only pods of this version; otherwise an upgrade could leave all on one node.
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: decant-gateway
          image: registry.decant.dev/decant-gateway:0.7.0
          command: [decant-gateway]
          args:
            - --listen=[::]:8443
            - --cert-dir=/etc/decant/cert
            - --cert-dir=/etc/decant/own-cert
            - --tls-dir=/etc/decant/tls
            # The headless Service in service.yaml, with the addresses of all agents.
            - --agent=decant-agents.decant-system.svc:9443
            # Also there: the worker pods, by name.
            - --workers=decant-workers.decant-volumes.svc:9443
            # For the API server, which calls only with deploy/cdi/virtctl. The firewalls of private
            # GKE and EKS clusters admit this port, because kubelet uses it too.
            - --api-listen=[::]:10250
            # Metrics and health, for kubelet and Prometheus.
            - --http=[::]:9810
          ports:
            - {name: https, containerPort: 8443}
            - {name: api, containerPort: 10250}
            - {name: http, containerPort: 9810}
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
            requests: {cpu: 50m, memory: 64Mi}
            # 100 requests at once (--requests) with 3 MiB each, and the rest.
            limits: {memory: 384Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: tls, mountPath: /etc/decant/tls, readOnly: true}
            - {name: cert, mountPath: /etc/decant/cert, readOnly: true}
            - {name: own-cert, mountPath: /etc/decant/own-cert, readOnly: true}
      volumes:
        - name: tls
          secret: {secretName: decant-gateway-tls, defaultMode: 0440}
        - name: cert
          secret: {secretName: decant-gateway-cert, defaultMode: 0440, optional: true}
        - name: own-cert
          secret: {secretName: decant-upload-tls, defaultMode: 0440}
