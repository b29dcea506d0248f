# SPDX-License-Identifier: Apache-2.0
# Controller and agents take precedence over the pods that wait for their volumes. This is a class of its
# own, because some clusters allow system-node-critical and system-cluster-critical in kube-system only.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: decant
  labels: {app.kubernetes.io/part-of: decant}
value: 1000000000
description: Decant's controller and agents, which fill the volumes that other pods wait for.
