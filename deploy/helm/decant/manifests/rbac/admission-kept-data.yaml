# SPDX-License-Identifier: Apache-2.0
# A held snapshot can be deleted only with its namespace. Deleting the CRD bypasses admission, and leaves the held data.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-held-snapshots
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [protection.decant.dev]
        apiVersions: [v1alpha1]
        operations: [DELETE]
        resources: [workloadsnapshots]
  matchConditions:
    - name: is-held
      expression: oldObject.spec.?hold.orValue(false) && !has(oldObject.metadata.deletionTimestamp)
  validations:
    - expression: namespaceObject.status.phase == "Terminating"
      messageExpression: >-
        "WorkloadSnapshot " + oldObject.metadata.name + " is on hold. To release it, run: kubectl decant hold snapshot/" +
        oldObject.metadata.name + " --release -n " + oldObject.metadata.namespace
      message: the snapshot is on hold. To release it, set spec.hold to false
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-held-snapshots
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-held-snapshots
  validationActions: [Deny]
