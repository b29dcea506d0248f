# SPDX-License-Identifier: Apache-2.0
# Scrapes the controller's metrics that name namespaces and their objects. That port has no other series, so nothing is
# counted twice. This is a separate PodMonitor because the operator ignores a whole monitor while one of its Secrets is
# missing.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: decant-metrics-reader
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
automountServiceAccountToken: false
---
# A PodMonitor cannot send Prometheus' own token, only one from a Secret in its namespace.
apiVersion: v1
kind: Secret
metadata:
  name: decant-metrics-reader
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
  annotations: {kubernetes.io/service-account.name: decant-metrics-reader}
type: kubernetes.io/service-account-token
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-metrics-reader
  labels: {app.kubernetes.io/part-of: decant}
rules:
  - nonResourceURLs: [/metrics]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-metrics-reader
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-metrics-reader
subjects:
  - kind: ServiceAccount
    name: decant-metrics-reader
    namespace: decant-system
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: decant-named-metrics
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: decant-controller}
  podMetricsEndpoints:
    - port: https
      scheme: https
      path: /metrics
      interval: 30s
      authorization:
        credentials: {name: decant-metrics-reader, key: token}
      tlsConfig:
        serverName: decant-metrics
        ca:
          secret: {name: decant-metrics-tls, key: ca.crt}
      honorLabels: true # namespace is that of a backup, not of the pod
      relabelings:
        - sourceLabels: [__meta_kubernetes_pod_node_name]
          targetLabel: node
        - sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_name]
          targetLabel: job
