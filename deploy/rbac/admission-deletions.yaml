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
---
# A moved PVC differs from its old manifest in immutable fields, so a GitOps tool may delete and recreate it. That is denied
# for as long as the move's undo snapshot exists. Without the kind WorkloadSnapshot, nothing is denied (Ignore).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-moved-pvcs
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: protection.decant.dev/v1alpha1, kind: WorkloadSnapshot}
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [persistentvolumeclaims]
  matchConditions:
    - name: differs-from-its-old-manifest
      expression: oldObject.metadata.?annotations[?"protection.decant.dev/moved"].orValue("") != ""
    # Holding up the garbage collector would only delay the deletion, and keep a StatefulSet from scaling up again.
    - name: has-no-owner
      expression: size(oldObject.metadata.?ownerReferences.orValue([])) == 0
    - name: is-in-the-undo-snapshot-of-a-move
      expression: >-
        params.spec.?undo.?operation.orValue("") == "Move" && !has(params.metadata.deletionTimestamp) &&
        params.?status.?volumes.orValue([]).exists(v, v.claimName == oldObject.metadata.name)
    - name: not-the-controller
      expression: request.userInfo.username != "system:serviceaccount:decant-system:decant-controller"
  validations:
    - expression: namespaceObject.status.phase == "Terminating"
      messageExpression: >-
        "PVC " + oldObject.metadata.name + " has been moved, and is protected so that a GitOps tool does not recreate it " +
        "without its data. To delete it on purpose, first run: kubectl annotate pvc " + oldObject.metadata.name + " -n " +
        request.namespace + " protection.decant.dev/moved-"
      message: the PVC has been moved. To delete it on purpose, first remove its annotation protection.decant.dev/moved
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-moved-pvcs
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-moved-pvcs
  # All WorkloadSnapshots in the namespace of the request.
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
