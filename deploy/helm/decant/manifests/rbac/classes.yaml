# SPDX-License-Identifier: Apache-2.0
# What decant-controller needs for storage classes without CSI, and for those that depend on the claim's namespace.
# admission-classes.yaml narrows each permission to write.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-classes
  labels: {app.kubernetes.io/part-of: decant}
rules:
  # A front class for each class without CSI.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [create, delete]
  # The claim by which a volume is made in a user's namespace. delete: also the copy of a snapshot, once it is stored.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [create, delete]
  # The provisioner's errors for such a PVC, which are repeated on the user's PVC.
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  # The directories on nodes whose volumes may be cloned and exported. No such resource exists; admission.yaml asks for
  # the permission.
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [hostdirectories]
    resourceNames:
      - /opt/local-path-provisioner/
      - /var/local-path-provisioner/ # kind
      - /var/lib/rancher/k3s/storage/
      - /var/openebs/local/
      - /var/mnt/local-path-provisioner/ # Talos
      - /tmp/hostpath-provisioner/*/ # minikube
      - /var/lib/k8s-pvs/*/ # Docker Desktop
    verbs: [use]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-classes
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-classes
subjects:
  - kind: ServiceAccount
    name: decant-controller
    namespace: decant-system
