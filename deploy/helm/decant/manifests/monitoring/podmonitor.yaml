# SPDX-License-Identifier: Apache-2.0
# Scrapes controller, agents and gateway, by their container port named http. These metrics name no object of a team.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: decant
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  selector:
    matchExpressions:
      - key: app.kubernetes.io/name
        operator: In
        values: [decant-controller, decant-node, decant-gateway]
  podMetricsEndpoints:
    - port: http
      path: /metrics
      interval: 30s
      relabelings:
        - sourceLabels: [__meta_kubernetes_pod_node_name]
          targetLabel: node
        - sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_name]
          targetLabel: job
