# SPDX-License-Identifier: Apache-2.0
# Makes a drain wait for the fills of its node: see deploy/docs/tasks/operations.md.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: decant-fills
  namespace: decant-volumes
  labels: {app.kubernetes.io/part-of: decant}
spec:
  # More pods than there can be. maxUnavailable works only for pods of a workload that can be scaled.
  minAvailable: 1000000
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchExpressions:
      - key: app.kubernetes.io/name
        operator: In
        values: [decant-guard, decant-worker]
