# SPDX-License-Identifier: Apache-2.0
# Without CSI, a claim gets an empty volume whatever its dataSourceRef says. So a claim with a source of Decant's is refused in
# such a class. The API server decides that alone, also while Decant is down, and no error here refuses a claim (Ignore).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-classes-without-csi
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Ignore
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
    - name: waits-for-a-volume
      expression: object.spec.?volumeName.orValue("") == ""
    # Kubernetes gives a claim without a class the default one as soon as there is one.
    - name: gets-its-class
      expression: has(object.spec.storageClassName) && (oldObject == null || !has(oldObject.spec.storageClassName))
  variables:
    - name: wanted
      expression: object.spec.storageClassName
  validations:
    # No CSI driver has a slash in its name. Of other provisioners the controller tells, by their front class.
    - expression: >-
        params.provisioner == "populator.cdi.kubevirt.io/front" ? params.parameters.storageClassName != variables.wanted :
        !(params.metadata.name == variables.wanted && params.provisioner.matches("/"))
      messageExpression: >-
        "StorageClass " + variables.wanted + " has no CSI driver, and would give this PVC an empty volume. Set " +
        "storageClassName: " + variables.wanted + "-decant, which has the same storage. From Kubernetes 1.36 on, a manifest " +
        "that ships with Decant does that for all PVCs: kubectl apply -f deploy/optional/front-classes.yaml " +
        "(Helm: set classesWithoutCsi.rewriteClaims=true)"
      message: the StorageClass has no CSI driver; add -decant to its name
    # With Decant's selector, the PVC cannot bind to such a PV.
    - expression: 'variables.wanted != "" || "populator.cdi.kubevirt.io/temporary" in object.spec.?selector.?matchLabels.orValue({})'
      message: >-
        with an empty storageClassName, Kubernetes would bind this PVC to an existing PV without its data. Specify a
        StorageClass, or remove storageClassName to use the default one
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-classes-without-csi
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-classes-without-csi
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
---
# Limits which StorageClasses and PVCs the controller creates and deletes. A policy cannot see RoleBindings, so it
# recognises each role by one of its permissions:
#
#     patch statefulsets       decant-restores
#     create clones            decant-exports, decant-restores or decant-datavolumes
#     patch dataimportcrons    decant-datavolumes
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-classes
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, DELETE]
        resources: [persistentvolumeclaims]
      - apiGroups: [storage.k8s.io]
        apiVersions: [v1]
        operations: [CREATE, DELETE]
        resources: [storageclasses]
  matchConditions:
    - name: the-controller
      expression: >-
        request.userInfo.username in ["system:serviceaccount:decant-system:decant-controller",
        "system:serviceaccount:decant-system:decant-uninstall"]
  variables:
    - name: creates
      expression: request.operation == "CREATE"
    - name: it
      expression: "variables.creates ? object : oldObject"
    - name: isClass
      expression: request.resource.resource == "storageclasses"
    - name: isTemporary
      expression: >-
        variables.it.metadata.name.matches(variables.creates ? "^(prime|source)-[0-9a-f-]{36}$" :
        "^(prime|source|export)-[0-9a-f-]{36}")
    - name: isUserClaim
      expression: '!variables.isClass && request.namespace != "decant-volumes" && !variables.isTemporary'
  validations:
    - expression: >-
        !variables.isClass || variables.it.provisioner == "populator.cdi.kubevirt.io/front" &&
        !(variables.creates && has(object.metadata.annotations))
      message: decant-controller creates and deletes front classes only
      reason: Forbidden
    - expression: >-
        !variables.isUserClaim || !variables.creates ||
        object.metadata.?ownerReferences.orValue([]).exists(o, o.kind in ["DataVolume", "VolumeExport", "Import"]) &&
        authorizer.group("populator.cdi.kubevirt.io").resource("clones").namespace(request.namespace).check("create").allowed() ||
        authorizer.group("apps").resource("statefulsets").namespace(request.namespace).check("patch").allowed()
      message: decant-controller needs the role decant-restores or decant-exports in this namespace
      reason: Forbidden
    # An outdated image of a DataImportCron can be a PVC without a DataVolume.
    - expression: >-
        !variables.isUserClaim || variables.creates ||
        oldObject.metadata.?labels[?"cdi.kubevirt.io/dataImportCron"].orValue("") != "" &&
        authorizer.group("cdi.kubevirt.io").resource("dataimportcrons").namespace(request.namespace).check("patch").allowed() ||
        authorizer.group("apps").resource("statefulsets").namespace(request.namespace).check("patch").allowed()
      message: decant-controller needs the role decant-restores in this namespace
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-classes
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-classes
  validationActions: [Deny]
