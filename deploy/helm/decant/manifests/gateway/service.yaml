# SPDX-License-Identifier: Apache-2.0
# Where clients inside the cluster connect; deploy/optional has ways in from outside.
apiVersion: v1
kind: Service
metadata:
  name: decant-gateway
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  ipFamilyPolicy: PreferDualStack
  selector: {app.kubernetes.io/name: decant-gateway}
  ports:
    - {name: https, port: 443, targetPort: https}
---
# The addresses of all agents: the gateway asks which of them waits for an upload.
apiVersion: v1
kind: Service
metadata:
  name: decant-agents
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  clusterIP: None
  selector: {app.kubernetes.io/name: decant-node}
  ports:
    - {name: fills, port: 9443, targetPort: fills}
---
# Gives each worker pod that waits for an upload a DNS name (its hostname and subdomain).
apiVersion: v1
kind: Service
metadata:
  name: decant-workers
  namespace: decant-volumes
  labels: {app.kubernetes.io/part-of: decant}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: decant-worker}
  ports:
    - {name: fills, port: 9443, targetPort: fills}
