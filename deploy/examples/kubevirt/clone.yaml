# SPDX-License-Identifier: Apache-2.0
# Clones a VM's boot disk from a golden image in another namespace. The owner of golden-images
# creates the Role and RoleBinding, which allow the group team-1 to create such DataVolumes.
apiVersion: cdi.kubevirt.io/v1beta1
kind: DataVolume
metadata:
  name: vm1-boot
  namespace: ns1
spec:
  source:
    pvc:
      namespace: golden-images
      name: rhel9
  storage: {} # as large as rhel9
---
# Allows the team that works in ns1 to clone from golden-images.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: clone-images
  namespace: golden-images
rules:
  - apiGroups: [cdi.kubevirt.io]
    resources: [datavolumes/source]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: clone-images
  namespace: golden-images
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: clone-images}
subjects:
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: team-1}
