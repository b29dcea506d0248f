# SPDX-License-Identifier: Apache-2.0
# In a namespace that denies incoming traffic, lets Decant connect to its reader pods, and to nothing else.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: decant-reader
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: decant-reader}
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchExpressions:
              - {key: kubernetes.io/metadata.name, operator: In, values: [decant-system, decant-volumes]}
      ports:
        - {port: 9443, protocol: TCP}
