# SPDX-License-Identifier: Apache-2.0
# virtctl image-upload pvc creates a claim without a source, and old manifests for CDI name in annotations what is imported or
# cloned. Here such claims get an Upload, Import or Clone as their source, because that cannot be added later. No other claims
# are sent to the first webhook. decant-controller sets the caBundle of all, as in apiservice.yaml.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: decant-upload-targets
  labels: {app.kubernetes.io/part-of: decant}
webhooks:
  - name: upload-targets.populator.cdi.kubevirt.io
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Fail
    timeoutSeconds: 10
    clientConfig:
      service: {name: decant-upload-api, namespace: decant-system, port: 443, path: /upload-targets}
    rules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [persistentvolumeclaims]
        scope: Namespaced
    matchConditions:
      - name: becomes-target
        expression: >-
          has(object.metadata.annotations) && (
          "cdi.kubevirt.io/storage.upload.target" in object.metadata.annotations &&
          !(oldObject != null && has(oldObject.metadata.annotations) &&
          "cdi.kubevirt.io/storage.upload.target" in oldObject.metadata.annotations) ||
          oldObject == null && !has(object.spec.dataSourceRef) &&
          ("cdi.kubevirt.io/storage.import.endpoint" in object.metadata.annotations ||
          "cdi.kubevirt.io/storage.import.source" in object.metadata.annotations ||
          "k8s.io/CloneRequest" in object.metadata.annotations))
      # Claims of DataVolumes have it.
      - name: has-no-label
        expression: >-
          !has(object.metadata.labels) || !("populator.cdi.kubevirt.io/upload-target" in object.metadata.labels)
  # Class, modes and size by the StorageProfile. KubeVirt sets the label on the claims with the state of virtual machines, which
  # are complete without this: they must not wait for a gateway that is down.
  - name: storage-profiles.populator.cdi.kubevirt.io
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Ignore
    timeoutSeconds: 10
    clientConfig:
      service: {name: decant-upload-api, namespace: decant-system, port: 443, path: /storage-profiles}
    objectSelector:
      matchLabels: {cdi.kubevirt.io/applyStorageProfile: "true"}
    rules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [persistentvolumeclaims]
        scope: Namespaced
  # Changes nothing. It holds a new DataVolume back until the deleted one of that name has lost Decant's finalizer.
  - name: datavolumes.populator.cdi.kubevirt.io
    admissionReviewVersions: [v1]
    sideEffects: None
    failurePolicy: Ignore
    timeoutSeconds: 5
    clientConfig:
      service: {name: decant-upload-api, namespace: decant-system, port: 443, path: /datavolumes}
    rules:
      - apiGroups: [cdi.kubevirt.io]
        apiVersions: [v1beta1]
        operations: [CREATE]
        resources: [datavolumes]
        scope: Namespaced
---
# decant-controller creates the Import that the annotations describe, which may name a Secret. So whoever writes them needs the
# right to create Imports. Later changes by others, such as that the claim is bound, leave them as they are.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-annotated-claims
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [persistentvolumeclaims]
  matchConditions:
    - name: imports-by-annotation
      expression: >-
        has(object.metadata.labels) && "populator.cdi.kubevirt.io/annotated-source" in object.metadata.labels &&
        has(object.spec.dataSourceRef) && object.spec.dataSourceRef.kind == "Import"
  variables:
    - name: wasTarget
      expression: >-
        oldObject != null && has(oldObject.metadata.labels) &&
        "populator.cdi.kubevirt.io/annotated-source" in oldObject.metadata.labels
    - name: notes
      expression: "has(object.metadata.annotations) ? object.metadata.annotations : {}"
    - name: oldNotes
      expression: "variables.wasTarget && has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}"
  validations:
    - expression: >-
        variables.wasTarget && variables.notes.all(key, !key.startsWith("cdi.kubevirt.io/storage.import.") ||
        key in variables.oldNotes && variables.oldNotes[key] == variables.notes[key]) ||
        authorizer.group("populator.cdi.kubevirt.io").resource("imports").namespace(request.namespace).check("create").allowed()
      messageExpression: >-
        "user " + request.userInfo.username + " needs the permission to create imports of populator.cdi.kubevirt.io in namespace " +
        request.namespace + " for a claim with the annotations cdi.kubevirt.io/storage.import.*"
      message: the permission to create imports of populator.cdi.kubevirt.io is missing
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-annotated-claims
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-annotated-claims
  validationActions: [Deny]
