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
---
# Kubernetes charges quota only for PVCs. This adds the PVs that restores and moves have kept, which the controller reports in
# an annotation of the Namespace. Its own PVCs are exempt, so that an undo or a backup is always possible; it checks restores itself.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-kept-volumes
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: v1, kind: ResourceQuota}
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [persistentvolumeclaims]
  matchConditions:
    - name: requests-storage
      expression: oldObject == null || object.spec.resources != oldObject.spec.resources
    - name: is-for-a-user
      expression: >-
        request.userInfo.username != "system:serviceaccount:decant-system:decant-controller" ||
        object.metadata.?ownerReferences.orValue([]).exists(o, o.kind == "DataVolume")
    - name: the-quota-has-no-scope
      expression: "!has(params.spec.scopes) && !has(params.spec.scopeSelector)"
  variables:
    - name: prefix
      expression: object.spec.?storageClassName.orValue("") + ".storageclass.storage.k8s.io/"
    # Pairs of a quota's resource name and an amount.
    - name: kept
      expression: >-
        namespaceObject.metadata.?annotations[?"populator.cdi.kubevirt.io/kept-usage"].orValue("") == "" ? [] :
        namespaceObject.metadata.annotations["populator.cdi.kubevirt.io/kept-usage"].split(",").map(item, item.split("="))
    - name: exceeded
      expression: >-
        variables.kept.filter(item, item[0] in params.spec.hard && (!item[0].contains("/") || item[0].startsWith(variables.prefix)) &&
        (oldObject == null || item[0].endsWith("requests.storage")) &&
        quantity(params.status.used[item[0]]).add(quantity(item[1]))
        .add(quantity(item[0].endsWith("requests.storage") ? string(dyn(object.spec.resources).requests.storage) : "1"))
        .sub(quantity(oldObject == null ? "0" : string(dyn(oldObject.spec.resources).requests.storage)))
        .isGreaterThan(quantity(params.spec.hard[item[0]])))
  validations:
    - expression: size(variables.exceeded) == 0
      messageExpression: >-
        "exceeded quota: " + params.metadata.name + " limits " + variables.exceeded[0][0] + " to " +
        params.spec.hard[variables.exceeded[0][0]] + ", and the PVs that were kept after restores and moves count too. " +
        "To see how to free them, run: kubectl decant status -n " + request.namespace
      message: "exceeded quota: the PVs that were kept after restores and moves count too"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-kept-volumes
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-kept-volumes
  # All ResourceQuotas in the namespace of the PVC.
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
