# SPDX-License-Identifier: Apache-2.0
# A drain may evict every gateway, even the last one; otherwise it could not drain a cluster's only node.
# Interrupted uploads continue through another gateway, or when there is one again.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: decant-gateway
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  maxUnavailable: 100%
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: decant-gateway}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: decant-gateway
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: decant-gateway}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: https, protocol: TCP}
        - {port: api, protocol: TCP}
        - {port: http, protocol: TCP}
