# SPDX-License-Identifier: Apache-2.0
# For clusters that deny outgoing connections by default: those that Decant's pods need. Elsewhere these policies forbid
# all others. DNS and the API server have other addresses in each cluster, so they are allowed by their ports.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: decant-control-egress
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  podSelector:
    matchExpressions:
      - key: app.kubernetes.io/name
        operator: In
        values: [decant-controller, decant-gateway, decant-csi]
  policyTypes: [Egress]
  egress:
    # DNS; OpenShift's listens on 5353.
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
        - {port: 5353, protocol: UDP}
        - {port: 5353, protocol: TCP}
    # The API server, and token services. Add the port of `kubectl get endpointslice kubernetes -n default` if it is another.
    - ports:
        - {port: 443, protocol: TCP}
        - {port: 6443, protocol: TCP}
    - to:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: decant-node}
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: decant-volumes}
          podSelector:
            matchLabels: {app.kubernetes.io/name: decant-worker}
        - namespaceSelector: {}
          podSelector:
            matchLabels: {app.kubernetes.io/name: decant-reader}
      ports:
        - {port: 9443, protocol: TCP}
    # The agents of bundles, whose vendors choose their ports.
    - to:
        - namespaceSelector: {}
          podSelector:
            matchExpressions:
              - {key: populator.cdi.kubevirt.io/bundle-name, operator: Exists}
---
# Agents connect to whatever Imports and exports name. To narrow that, keep DNS and port 9443 of other agents.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: decant-node-egress
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: decant-node}
  policyTypes: [Egress]
  egress:
    - {}
---
# So do worker pods.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: decant-worker-egress
  namespace: decant-volumes
  labels: {app.kubernetes.io/part-of: decant}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: decant-worker}
  policyTypes: [Egress]
  egress:
    - {}
