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
# After a move, restore or undo, a PVC can differ from its manifest in immutable fields, so a forced apply would delete it
# and create an empty one. That is denied for as long as its annotation lists such a field.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-moved-pvcs
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [persistentvolumeclaims]
  matchConditions:
    - name: differs-from-its-manifest
      expression: >-
        oldObject.metadata.?annotations[?"protection.decant.dev/moved"].orValue("") != "" &&
        !has(oldObject.metadata.deletionTimestamp)
    # Holding up the garbage collector would only delay the deletion, and keep a StatefulSet from scaling up again.
    - name: not-a-controller
      expression: >-
        !(request.userInfo.username in ["system:serviceaccount:decant-system:decant-controller",
        "system:serviceaccount:kube-system:generic-garbage-collector", "system:kube-controller-manager"])
  validations:
    - expression: namespaceObject.status.phase == "Terminating"
      messageExpression: >-
        "PVC " + oldObject.metadata.name + " has been moved or restored, and may differ from its manifest in " +
        oldObject.metadata.annotations["protection.decant.dev/moved"] + ". It is protected so that a forced apply does " +
        "not recreate it without its data. To delete it on purpose, first run: kubectl annotate pvc " +
        oldObject.metadata.name + " -n " + request.namespace + " protection.decant.dev/moved-"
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
  validationActions: [Deny]
---
# A forced apply also recreates a StatefulSet, DataVolume or custom resource whose storage has changed, and the garbage
# collector would then delete the PVCs that it owns. The controller lists those owners in an annotation of the Namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-moved-pvc-owners
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - {apiGroups: ["*"], apiVersions: ["*"], operations: [DELETE], resources: ["*"], scope: Namespaced}
    # These are deleted often. A pod owns a moved PVC only when its StatefulSet is scaled down with whenScaled: Delete.
    excludeResourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [DELETE]
        resources: [pods, events, endpoints, persistentvolumeclaims]
      - apiGroups: [batch, coordination.k8s.io, discovery.k8s.io, events.k8s.io]
        apiVersions: ["*"]
        operations: [DELETE]
        resources: ["*"]
  matchConditions:
    - name: deletes-dependents
      expression: >-
        request.?options.?propagationPolicy.orValue("") != "Orphan" && !request.?options.?orphanDependents.orValue(false) &&
        !has(oldObject.metadata.deletionTimestamp)
    - name: not-a-controller
      expression: >-
        !(request.userInfo.username in ["system:serviceaccount:decant-system:decant-controller",
        "system:serviceaccount:kube-system:generic-garbage-collector", "system:kube-controller-manager"])
  variables:
    - name: claims
      expression: >-
        namespaceObject.metadata.?annotations[?"populator.cdi.kubevirt.io/protected-owners"].orValue("").split(",")
        .filter(item, item.startsWith(oldObject.metadata.uid + "=")).map(item, item.split("=")[1])
  validations:
    - expression: size(variables.claims) == 0 || namespaceObject.status.phase == "Terminating"
      messageExpression: >-
        "this would delete PVC " + variables.claims[0] + ", which has been moved or restored, and may differ from its " +
        "manifest. To keep the PVC, delete with --cascade=orphan. To delete it on purpose, first run: kubectl annotate " +
        "pvc " + variables.claims[0] + " -n " + request.namespace + " protection.decant.dev/moved-"
      message: this would delete a PVC that has been moved. To keep the PVC, delete with --cascade=orphan
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-moved-pvc-owners
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-moved-pvc-owners
  validationActions: [Deny]
