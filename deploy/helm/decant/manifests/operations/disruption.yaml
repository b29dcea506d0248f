# SPDX-License-Identifier: Apache-2.0
# A drain may evict every controller, even the last one: fills continue in the agents, and the next leader
# finds them. A budget that kept one controller would block the drain of a cluster's only node. Drains
# ignore the agents, which belong to a DaemonSet.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: decant-controller
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
spec:
  maxUnavailable: 100%
  # A pod that is not ready does not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: decant-controller}
