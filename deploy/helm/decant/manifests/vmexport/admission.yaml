# SPDX-License-Identifier: Apache-2.0
# decant-controller creates a VolumeExport for each VirtualMachineExport, so whoever creates one needs the same permission as for that.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-vmexports
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [export.kubevirt.io]
        apiVersions: ["*"]
        operations: [CREATE]
        resources: [virtualmachineexports]
  validations:
    - expression: authorizer.group("").resource("pods").namespace(request.namespace).check("create").allowed()
      messageExpression: >-
        "user " + request.userInfo.username + " needs the permission to create pods in this namespace, which is what allows " +
        "to read the data of its claims"
      message: insufficient permissions to read the data of the source
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-vmexports
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-vmexports
  validationActions: [Deny]
