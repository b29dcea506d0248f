# SPDX-License-Identifier: Apache-2.0
# Rejects a new PVC whose data source the API server has dropped, because it would get an empty volume. That happens to
# a dataSource other than a PVC or a VolumeSnapshot, and to a dataSourceRef with a namespace unless the feature gate
# CrossNamespaceVolumeDataSource is on (pkg/api/persistentvolumeclaim/util.go in Kubernetes).
#
# Validation runs after the field is dropped, but managedFields still list it. They have no values, so the policy
# applies to the kinds of every populator. Templates of StatefulSets and ephemeral volumes keep the field, and their
# PVCs are rejected in the same way.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-data-sources
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [persistentvolumeclaims]
  matchConditions:
    - name: has-no-source
      expression: has(object.metadata.managedFields) && !has(object.spec.dataSourceRef)
  variables:
    # Backup tools remove a PVC's source on purpose, and send its old managedFields along. The entry of this request is
    # the one that manages accessModes. Velero's own entry can include fields from an earlier restore.
    - name: requested
      expression: >-
        dyn(object.metadata).managedFields
        .filter(m, !(m.?manager.orValue("").startsWith("velero") && "velero.io/restore-name" in object.metadata.?labels.orValue({})))
        .map(m, m.?fieldsV1[?"f:spec"].orValue({}))
        .filter(spec, "f:accessModes" in spec)
  validations:
    - expression: '!variables.requested.exists(spec, "f:namespace" in spec[?"f:dataSourceRef"].orValue({}))'
      message: >-
        this cluster ignores a spec.dataSourceRef that has a namespace, so the PVC would be empty. Remove
        dataSourceRef.namespace, and reference a source in the PVC's own namespace. To copy from another namespace,
        let that source be a Clone
      reason: Forbidden
    - expression: '!variables.requested.exists(spec, "f:dataSource" in spec)'
      message: >-
        Kubernetes ignores a spec.dataSource that is not a PVC or a VolumeSnapshot, so the PVC would be empty. Write
        dataSourceRef in place of dataSource, or remove the field if it has no value
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-data-sources
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-data-sources
  validationActions: [Deny]
