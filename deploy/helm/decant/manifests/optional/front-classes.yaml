# SPDX-License-Identifier: Apache-2.0
# Gives a claim with a source of Decant's the front class of its storage class, if that has one. It needs Kubernetes 1.36.
# See deploy/docs/tasks/kind-and-k3s.md.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: decant-front-classes
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Ignore
  reinvocationPolicy: IfNeeded
  paramKind: {apiVersion: storage.k8s.io/v1, kind: StorageClass}
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [persistentvolumeclaims]
  matchConditions:
    # CDI's kinds count only where Decant serves them, which shows in a permission from deploy/cdi/roles.yaml.
    - name: names-a-source-of-decant
      expression: >-
        object.spec.?dataSourceRef.?apiGroup.orValue("") == "populator.cdi.kubevirt.io" ||
        object.spec.?dataSourceRef.?apiGroup.orValue("") == "cdi.kubevirt.io" &&
        object.spec.dataSourceRef.kind in ["VolumeImportSource", "VolumeUploadSource", "VolumeCloneSource"] &&
        authorizer.serviceAccount("decant-system", "decant-controller")
        .group("cdi.kubevirt.io").resource("volumeimportsources").check("watch").allowed()
    - name: is-behind-this-front
      expression: >-
        params.provisioner == "populator.cdi.kubevirt.io/front" &&
        params.parameters.storageClassName == object.spec.?storageClassName.orValue("")
    # A manifest that is applied again asks for its own class again, which cannot be changed.
    - name: gets-or-has-the-front
      expression: >-
        oldObject != null && has(oldObject.spec.storageClassName) ? oldObject.spec.storageClassName == params.metadata.name :
        object.spec.?volumeName.orValue("") == ""
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: '[JSONPatch{op: "replace", path: "/spec/storageClassName", value: params.metadata.name}]'
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: decant-front-classes
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-front-classes
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
