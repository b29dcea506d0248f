# SPDX-License-Identifier: Apache-2.0
# Limits what decant-controller may write. Roles cannot do this: they allow "create secrets" whatever the
# Secret holds. With the controller's token, an attacker could otherwise create a token of any service
# account (a Secret of type kubernetes.io/service-account-token), let a machine join the cluster
# (bootstrap.kubernetes.io/token), change what Helm applies next, or mount a node's disk (a PersistentVolume
# with a hostPath).
#
# Admission cannot limit reading: see deploy/docs/concepts/security.md.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-controller
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [secrets, persistentvolumes]
  matchConditions:
    - name: the-controller
      expression: >-
        request.userInfo.username in ["system:serviceaccount:decant-system:decant-controller",
        "system:serviceaccount:decant-system:decant-uninstall"]
  variables:
    - name: isSecret
      expression: request.resource.resource == "secrets"
    # Only objects that the controller created may be changed.
    - name: was
      expression: "request.operation == 'CREATE' ? object : oldObject"
    - name: ofUpload
      expression: >-
        variables.was.metadata.name.startsWith("upload-") &&
        has(variables.was.metadata.ownerReferences) && variables.was.metadata.ownerReferences.exists(o,
        o.kind == "Upload" && o.apiVersion.startsWith("populator.cdi.kubevirt.io/"))
    - name: ofExport
      expression: >-
        variables.was.metadata.name.startsWith("export-") &&
        has(variables.was.metadata.ownerReferences) && variables.was.metadata.ownerReferences.exists(o,
        o.kind == "VolumeExport" && o.apiVersion.startsWith("protection.decant.dev/"))
    - name: ofBundle
      expression: >-
        variables.was.metadata.name.matches("^decant-node-tls(-|$)") &&
        has(variables.was.metadata.ownerReferences) && variables.was.metadata.ownerReferences.exists(o,
        o.kind == "CSIDriver" && o.apiVersion.startsWith("storage.k8s.io/"))
    - name: ofReader
      expression: >-
        request.operation == "CREATE" && has(object.metadata.ownerReferences) && object.metadata.ownerReferences.exists(o,
        o.kind == "Pod" && o.name.startsWith("decant-reader-") && object.metadata.name.startsWith(o.name + "-"))
    - name: ofOurs
      expression: >-
        request.namespace in ["decant-system", "decant-volumes"] && has(variables.was.metadata.labels) &&
        variables.was.metadata.labels[?"populator.cdi.kubevirt.io/managed-by"].orValue("") ==
        "decant-controller"
    - name: path
      expression: object.spec.?hostPath.?path.orValue(object.spec.?local.?path.orValue("/"))
    - name: directory
      expression: variables.path.find("^.*/")
    # For /a/b/c, this is /a/*/. Such an entry is for provisioners that group their volumes in subdirectories.
    # The entry /a/ must not allow that path, because b would then be a volume, and c could be a user's symbolic link.
    - name: wildcard
      expression: variables.directory.find("^.*/[^/]").find("^.*/") + "*/"
  validations:
    - expression: "!variables.isSecret || object.type in ['Opaque', 'kubernetes.io/tls']"
      message: decant-controller writes Secrets of type Opaque and kubernetes.io/tls only
      reason: Forbidden
    - expression: >-
        !variables.isSecret || variables.ofUpload || variables.ofExport || variables.ofBundle || variables.ofReader ||
        variables.ofOurs
      message: >-
        decant-controller writes its own Secrets only: certificates in its namespaces, for bundles and for
        reader pods, and tokens that belong to an Upload or a VolumeExport
      reason: Forbidden
    # A volume without CSI changes hands only if it was made for a claim, or a hidden claim has it, or Decant has
    # populated it and an administrator has freed it. A restore may keep it within its namespace, and later free it.
    - expression: >-
        variables.isSecret || has(object.spec.csi) || oldObject == null ||
        oldObject.spec.?claimRef.?namespace.orValue("") == "decant-volumes" ||
        has(oldObject.metadata.annotations) && "pv.kubernetes.io/provisioned-by" in oldObject.metadata.annotations ||
        !has(oldObject.spec.claimRef) && has(oldObject.metadata.annotations) &&
        "populator.cdi.kubevirt.io/populated-from" in oldObject.metadata.annotations ||
        has(oldObject.spec.claimRef) && object.spec.?claimRef.?namespace.orValue("") == oldObject.spec.claimRef.namespace &&
        (has(oldObject.metadata.annotations) && ("populator.cdi.kubevirt.io/undo-snapshot-uid" in oldObject.metadata.annotations ||
        "populator.cdi.kubevirt.io/given-up" in oldObject.metadata.annotations) ||
        authorizer.group("apps").resource("statefulsets").namespace(oldObject.spec.claimRef.namespace).check("patch").allowed())
      message: decant-controller changes no static PersistentVolume without CSI that a hidden claim does not have
      reason: Forbidden
    - expression: >-
        variables.isSecret || has(object.spec.csi) || oldObject != null || has(object.spec.nfs) ||
        has(object.spec.awsElasticBlockStore) || has(object.spec.azureDisk) || has(object.spec.azureFile) ||
        has(object.spec.cinder) || has(object.spec.gcePersistentDisk) || has(object.spec.portworxVolume) ||
        has(object.spec.vsphereVolume) ||
        variables.path.matches("./[^/.][^/]*$") &&
        (authorizer.group("populator.cdi.kubevirt.io").resource("hostdirectories").name(variables.directory).check("use").allowed() ||
        variables.directory.matches("./[^/.][^/]*/$") &&
        authorizer.group("populator.cdi.kubevirt.io").resource("hostdirectories").name(variables.wildcard).check("use").allowed())
      messageExpression: >-
        "decant-controller writes PersistentVolumes of CSI drivers only, of NFS, and of listed directories; to have volumes in " +
        variables.directory + " read, an administrator applies deploy/optional/host-directories.yaml with it " +
        "(Helm: classesWithoutCsi.hostDirectories)"
      message: decant-controller writes PersistentVolumes of CSI drivers only, of NFS, and of listed directories
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-controller
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-controller
  validationActions: [Deny]
---
# The role decant-logins lets the controller ask for tokens of ServiceAccounts. With the API server as their audience, which is
# the default, they would give it the permissions of those accounts.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-logins
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [serviceaccounts/token]
  matchConditions:
    - name: the-controller
      expression: request.userInfo.username == "system:serviceaccount:decant-system:decant-controller"
  variables:
    # Each CSI driver chooses its own audience. This account has no permission that the controller could gain from.
    - name: isForSnapshotMetadata
      expression: request.namespace == "decant-system" && request.name == "decant-snapshot-metadata"
  validations:
    - expression: >-
        variables.isForSnapshotMetadata ||
        object.spec.audiences.size() == 1 && object.spec.expirationSeconds <= 3600 && object.spec.audiences.all(a,
        a.matches("^(sts[.]amazonaws[.]com|//iam[.]googleapis[.]com/.+|[^/]+[.]svc[.]id[.]goog)$"))
      message: decant-controller asks for tokens only for the token services of object stores, and for an hour at most
      reason: Forbidden
    - expression: >-
        !variables.isForSnapshotMetadata || object.spec.audiences.size() == 1 && object.spec.expirationSeconds <= 600
      message: a token for a snapshot metadata service has one audience, and lasts ten minutes at most
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-logins
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-logins
  validationActions: [Deny]
