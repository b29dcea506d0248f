# SPDX-License-Identifier: Apache-2.0
# Where Decant runs. The node agents are privileged pods.
apiVersion: v1
kind: Namespace
metadata:
  name: decant-system
  labels:
    app.kubernetes.io/part-of: decant
    pod-security.kubernetes.io/enforce: privileged
    pod-security.kubernetes.io/audit: privileged
    pod-security.kubernetes.io/warn: privileged
---
# The namespace of the hidden claims, with half-written volumes of all users: give nobody permissions in it, and
# bind no role of users.yaml here. Worker pods comply with "restricted", except those that write Block
# volumes or unpack archives. To enforce "restricted", see deploy/docs/concepts/worker-pods.md.
apiVersion: v1
kind: Namespace
metadata:
  name: decant-volumes
  labels:
    app.kubernetes.io/part-of: decant
    pod-security.kubernetes.io/enforce: baseline
    pod-security.kubernetes.io/audit: restricted
    pod-security.kubernetes.io/warn: restricted
  annotations:
    # Helm keeps it: without a controller, a namespace with hidden claims would stay Terminating. The next
    # installation uses it again.
    helm.sh/resource-policy: keep
