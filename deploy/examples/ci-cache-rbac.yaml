# SPDX-License-Identifier: Apache-2.0
# The permissions of a job that runs `kubectl decant publish deps pvc/warm --snapshot`; see ci-cache.yaml.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: refresh
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: refresh
rules:
  # Label the DataSource, and wait until it has switched.
  - {apiGroups: [cdi.kubevirt.io], resources: [datasources], resourceNames: [deps], verbs: [get, patch]}
  # Create the schedule in the first run, request a snapshot, and wait for it.
  - {apiGroups: [protection.decant.dev], resources: [workloadsnapshots], verbs: [get, create]}
  - {apiGroups: [protection.decant.dev], resources: [workloadsnapshots], resourceNames: [publish-deps], verbs: [patch]}
  - {apiGroups: [protection.decant.dev], resources: [volumeexports], verbs: [list]}
  # Whoever creates a schedule must be able to read its source.
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: refresh
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: refresh}
subjects:
  - {kind: ServiceAccount, name: refresh}
