# SPDX-License-Identifier: Apache-2.0
# Lets Decant clone and export the hostPath and local volumes that lie directly in these directories of the nodes. Whoever
# controls decant-controller can then read and write all of them. End each directory with a slash.
# If the volumes are one level deeper, as in /mnt/disks/NAMESPACE/VOLUME, write /mnt/disks/*/.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-host-directories
  labels: {app.kubernetes.io/part-of: decant}
rules:
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [hostdirectories]
    resourceNames: [/mnt/disks/]
    verbs: [use]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-host-directories
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-host-directories
subjects:
  - kind: ServiceAccount
    name: decant-controller
    namespace: decant-system
