# SPDX-License-Identifier: Apache-2.0
# While a node agent has a user's volume attached, no pod may use it: the agent's detach would take the volume away from
# that pod. The controller labels the PV before it attaches the volume, and removes the label after the detach.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-read-fence
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: v1, kind: PersistentVolume}
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  validations:
    - expression: >-
        params.status.phase != "Bound" || params.spec.claimRef.namespace != request.namespace ||
        !object.spec.?volumes.orValue([]).exists(v, has(v.persistentVolumeClaim) &&
        v.persistentVolumeClaim.claimName == params.spec.claimRef.name)
      messageExpression: >-
        "Decant is reading PVC " + params.spec.claimRef.name + " for " +
        params.metadata.annotations["populator.cdi.kubevirt.io/read-for"] + ". Wait until that clone or export ends, or cancel it"
      message: Decant is reading a PVC of this pod for a clone or an export
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-read-fence
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-read-fence
  paramRef:
    selector:
      matchExpressions:
        - {key: populator.cdi.kubevirt.io/read-by, operator: Exists}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
