# SPDX-License-Identifier: Apache-2.0
# Who may connect to Decant's pods. Kubelet's probes come from the node itself, which network plugins let
# through. Outgoing connections are not limited here: see deploy/optional/egress.yaml.
#
# To reserve the metrics for one Prometheus, add a "from" to the rules of the http and https ports.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: decant-node
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: decant-node}
  policyTypes: [Ingress]
  ingress:
    # Fills, over mutual TLS.
    - from:
        - podSelector:
            matchExpressions:
              - key: app.kubernetes.io/name
                operator: In
                # Agents read volumes from each other when they copy from node to node.
                values: [decant-controller, decant-gateway, decant-node]
      ports:
        - {port: fills, protocol: TCP}
    - ports:
        - {port: http, protocol: TCP}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: decant-controller
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: decant-controller}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: http, protocol: TCP}
        # The controller itself authorises these clients.
        - {port: https, protocol: TCP}
---
# Worker pods.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: decant-worker
  namespace: decant-volumes
  labels: {app.kubernetes.io/part-of: decant}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: decant-worker}
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: decant-system}
          podSelector:
            matchExpressions:
              - key: app.kubernetes.io/name
                operator: In
                values: [decant-controller, decant-gateway]
        # For copies from node to node, a worker pod reads from another one.
        - podSelector:
            matchLabels: {app.kubernetes.io/name: decant-worker}
      ports:
        - {port: fills, protocol: TCP}
---
# The reference driver serves a socket on its node, and nothing on the network.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: decant-csi
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: decant-csi}
  policyTypes: [Ingress]
