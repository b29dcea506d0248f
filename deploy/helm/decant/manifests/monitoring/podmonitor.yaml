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
---
# Scrapes the agents that CSI drivers run in their own pods, at the port in the pods' annotation. Any pod can have
# that label and annotation, so only an agent's metrics are kept. To trust fewer pods, list the drivers' namespaces
# in namespaceSelector.matchNames.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: decant-bundles
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  namespaceSelector: {any: true}
  selector:
    matchExpressions:
      - {key: populator.cdi.kubevirt.io/bundle-name, operator: Exists}
  sampleLimit: 5000
  podMetricsEndpoints:
    - path: /metrics
      interval: 30s
      relabelings:
        - action: keep
          sourceLabels: [__meta_kubernetes_pod_annotation_populator_cdi_kubevirt_io_metrics_port]
          regex: '[0-9]+'
        - sourceLabels: [__meta_kubernetes_pod_ip, __meta_kubernetes_pod_annotation_populator_cdi_kubevirt_io_metrics_port]
          regex: '([0-9.]+);(.+)'
          replacement: '$1:$2'
          targetLabel: __address__
        - sourceLabels: [__meta_kubernetes_pod_ip, __meta_kubernetes_pod_annotation_populator_cdi_kubevirt_io_metrics_port]
          regex: '(.*:.*);(.+)'
          replacement: '[$1]:$2'
          targetLabel: __address__
        # Prometheus discovers a target for each container. Without this label, they are the same target.
        - {action: labeldrop, regex: container}
        - sourceLabels: [__meta_kubernetes_pod_node_name]
          targetLabel: node
        - sourceLabels: [__meta_kubernetes_pod_label_populator_cdi_kubevirt_io_bundle_name]
          targetLabel: bundle
        - {targetLabel: job, replacement: decant-node}
      metricRelabelings:
        - action: keep
          sourceLabels: [__name__]
          regex: 'decant_node_.+|decant_build_info|process_.+'
