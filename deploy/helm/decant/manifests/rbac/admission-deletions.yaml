# SPDX-License-Identifier: Apache-2.0
# The controller deletes only the extra PVs through which a pod reads the source of a clone or an export. The name
# counts as well as the label, because the controller can add a label to other PVs.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-pv-deletions
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [persistentvolumes]
  matchConditions:
    - name: the-controller
      expression: >-
        request.userInfo.username in ["system:serviceaccount:decant-system:decant-controller",
        "system:serviceaccount:decant-system:decant-uninstall"]
  validations:
    - expression: >-
        oldObject.metadata.name.startsWith("decant-") &&
        oldObject.metadata.?labels[?"populator.cdi.kubevirt.io/managed-by"].orValue("") == "decant-controller"
      message: decant-controller deletes only PersistentVolumes that it has created
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-pv-deletions
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-pv-deletions
  validationActions: [Deny]
---
# Kubernetes deletes a PVC whose owner is gone, so adding an owner amounts to deleting it. The controller adds one only
# when a DataVolume that it serves adopts a PVC, or when it restores a VM with the role decant-restores.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-pvc-owners
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [persistentvolumeclaims]
  matchConditions:
    - name: the-controller
      expression: >-
        request.userInfo.username in ["system:serviceaccount:decant-system:decant-controller",
        "system:serviceaccount:decant-system:decant-uninstall"]
  validations:
    - expression: >-
        object.metadata.?ownerReferences.orValue([]).all(o, o in oldObject.metadata.?ownerReferences.orValue([]) ||
        o.kind == "DataVolume" &&
        authorizer.group("cdi.kubevirt.io").resource("datavolumes").subresource("status").check("patch").allowed()) ||
        authorizer.group("apps").resource("statefulsets").namespace(request.namespace).check("patch").allowed()
      message: decant-controller adds an owner to a PVC only for a DataVolume that it serves, or for a restore
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-pvc-owners
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-pvc-owners
  validationActions: [Deny]
