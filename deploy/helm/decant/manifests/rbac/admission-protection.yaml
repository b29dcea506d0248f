# SPDX-License-Identifier: Apache-2.0
# While the volumes of a workload are being taken, its definition cannot be changed: both belong together. Scaling it is
# allowed. If a snapshot hangs, delete it. Without the kind WorkloadSnapshot, nothing is refused (Ignore).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-snapshot-lock
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: protection.decant.dev/v1alpha1, kind: WorkloadSnapshot}
  matchConstraints:
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, deployments]
      - apiGroups: [kubevirt.io]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [virtualmachines]
  matchConditions:
    - name: the-definition-changes
      expression: object.spec != oldObject.spec
  validations:
    - expression: >-
        !has(params.status) || !has(params.status.sourceUID) || params.status.sourceUID != object.metadata.uid ||
        params.status.phase != "InProgress" || has(params.status.creationTime) || has(params.status.live) ||
        has(params.status.copy) && (has(params.metadata.deletionTimestamp) ||
        params.status.conditions.exists(c, c.type == "Queued" && c.status == "True") ||
        request.userInfo.username == "system:serviceaccount:decant-system:decant-controller")
      messageExpression: >-
        "WorkloadSnapshot " + params.metadata.name + " is being taken, which needs the definition to stay as it is; try " +
        "again in a moment, or delete the snapshot"
      message: a WorkloadSnapshot of this workload is being taken; try again in a moment
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-snapshot-lock
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-snapshot-lock
  # All WorkloadSnapshots in the namespace of the workload.
  paramRef:
    selector: {}
    parameterNotFoundAction: Allow
  validationActions: [Deny]
---
# The definition of the workload becomes readable in the status of its snapshot: whoever creates one has to have the
# right to read it anyway.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-snapshots
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [protection.decant.dev]
        apiVersions: [v1alpha1]
        operations: [CREATE]
        resources: [workloadsnapshots]
  variables:
    - name: resource
      expression: object.spec.source.kind.lowerAscii() + "s"
    - name: group
      expression: >-
        object.spec.source.kind in ['StatefulSet', 'Deployment'] ? 'apps' :
        object.spec.source.kind == 'VirtualMachine' ? 'kubevirt.io' : ''
    - name: name
      expression: "has(object.spec.source.name) ? object.spec.source.name : ''"
    - name: mayReadClaims
      expression: >-
        authorizer.group("").resource("persistentvolumeclaims").namespace(request.namespace).check("get").allowed()
    - name: mayReadSource
      expression: >-
        authorizer.group(variables.group).resource(variables.resource).namespace(request.namespace).name(variables.name).check("get").allowed()
  validations:
    - expression: variables.mayReadSource && (variables.mayReadClaims || variables.resource == "persistentvolumeclaims")
      messageExpression: >-
        "user " + request.userInfo.username + " needs the permission to get " + variables.resource +
        " and persistentvolumeclaims in this namespace"
      message: insufficient permissions to read the source
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-snapshots
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-snapshots
  validationActions: [Deny]
---
# Unless it is Live, spec.copy stops workloads and creates PVCs with Decant's permissions, so whoever sets it must have these too.
# decant-controller, which may write the status, repeats the field for each snapshot of a schedule.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-snapshot-stops
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [protection.decant.dev]
        apiVersions: [v1alpha1]
        operations: [CREATE, UPDATE]
        resources: [workloadsnapshots]
  matchConditions:
    - name: sets-a-spec-with-copy
      expression: has(object.spec.copy) && object.spec.copy.consistency != "Live" && (oldObject == null || object.spec != oldObject.spec)
    - name: not-the-controller
      expression: >-
        !authorizer.group("protection.decant.dev").resource("workloadsnapshots").subresource("status").namespace(request.namespace).check("patch").allowed()
  validations:
    - expression: >-
        authorizer.group("").resource("persistentvolumeclaims").namespace(request.namespace).check("create").allowed()
      message: spec.copy requires the permission to create persistentvolumeclaims in this namespace
      reason: Forbidden
    - expression: >-
        object.spec.source.kind == "VirtualMachine" ?
        authorizer.group("kubevirt.io").resource("virtualmachines").namespace(request.namespace).check("patch").allowed() :
        authorizer.group("apps").resource("statefulsets").namespace(request.namespace).check("patch").allowed()
      message: spec.copy stops workloads, which requires the permission to patch them in this namespace
      reason: Forbidden
    - expression: >-
        object.spec.source.kind == "VirtualMachine" ||
        authorizer.group("apps").resource("deployments").namespace(request.namespace).check("patch").allowed()
      message: spec.copy stops workloads, which requires the permission to patch them in this namespace
      reason: Forbidden
    # Pods of an operator are stopped too.
    - expression: >-
        object.spec.source.kind in ["StatefulSet", "Deployment", "VirtualMachine"] ||
        authorizer.group("").resource("pods").namespace(request.namespace).check("delete").allowed()
      message: spec.copy stops the pods that use the PVCs, which requires the permission to delete pods in this namespace
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-snapshot-stops
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-snapshot-stops
  validationActions: [Deny]
---
# Backups are read from a snapshot's copies, so nothing may change them.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-snapshot-copies
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  matchConditions:
    - name: not-a-reader-pod
      expression: request.userInfo.username != "system:serviceaccount:decant-system:decant-controller"
  validations:
    - expression: >-
        !object.spec.?volumes.orValue([]).exists(v,
        v.?persistentVolumeClaim.?claimName.orValue("").startsWith("decant-snapshot-copy-"))
      message: a pod cannot use a PVC that is part of a WorkloadSnapshot. Restore the snapshot under another name instead
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-snapshot-copies
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-snapshot-copies
  validationActions: [Deny]
---
# A restore replaces claims and changes the workload with Decant's permissions: whoever creates one has to have these as well.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-restores
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [protection.decant.dev]
        apiVersions: [v1alpha1]
        operations: [CREATE]
        resources: [workloadrestores]
  variables:
    - name: resource
      expression: object.spec.target.kind.lowerAscii() + "s"
    - name: group
      expression: "object.spec.target.kind == 'VirtualMachine' ? 'kubevirt.io' : 'apps'"
    - name: mayReplaceClaims
      expression: >-
        authorizer.group("").resource("persistentvolumeclaims").namespace(request.namespace).check("create").allowed() &&
        authorizer.group("").resource("persistentvolumeclaims").namespace(request.namespace).check("delete").allowed()
    - name: mayChangeTarget
      expression: >-
        variables.resource == "persistentvolumeclaims" ||
        authorizer.group(variables.group).resource(variables.resource).namespace(request.namespace).check("create").allowed() &&
        authorizer.group(variables.group).resource(variables.resource).namespace(request.namespace).check("update").allowed()
  validations:
    - expression: variables.mayReplaceClaims && variables.mayChangeTarget
      messageExpression: >-
        "user " + request.userInfo.username + " needs the permission to create and delete persistentvolumeclaims" +
        (variables.resource == "persistentvolumeclaims" ? "" : ", and to create and update " + variables.resource) +
        ", in this namespace"
      message: insufficient permissions to replace the target
      reason: Forbidden
    - expression: >-
        !object.spec.?stopWorkloads.orValue(false) ||
        authorizer.group("apps").resource("statefulsets").namespace(request.namespace).check("patch").allowed() &&
        authorizer.group("apps").resource("deployments").namespace(request.namespace).check("patch").allowed()
      message: spec.stopWorkloads stops the workloads that use the PVCs, which requires the permission to patch them in this namespace
      reason: Forbidden
    - expression: >-
        !object.spec.?stopWorkloads.orValue(false) ||
        authorizer.group("").resource("pods").namespace(request.namespace).check("delete").allowed()
      message: spec.stopWorkloads stops the pods that use the PVCs, which requires the permission to delete pods in this namespace
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-restores
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-restores
  validationActions: [Deny]
---
# Administrators of namespaces may bind the role decant-restores without having its permissions (decant-protection-grant in
# protection.yaml). That is for decant-controller: any other subject would gain these permissions.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-restores-grant
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [rbac.authorization.k8s.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [rolebindings]
  matchConditions:
    - name: binds-decant-restores
      expression: object.roleRef.kind == "ClusterRole" && object.roleRef.name == "decant-restores" && has(object.subjects)
  validations:
    - expression: >-
        object.subjects.all(s,
        s.kind == "ServiceAccount" && s.name == "decant-controller" && has(s.namespace) && s.namespace == "decant-system" ||
        oldObject != null && has(oldObject.subjects) && s in oldObject.subjects) ||
        authorizer.group("rbac.authorization.k8s.io").resource("clusterroles").namespace(request.namespace).check("bind").allowed()
      message: >-
        the role decant-restores can only be bound to the ServiceAccount decant-controller in the namespace decant-system
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-restores-grant
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-restores-grant
  validationActions: [Deny]
---
# An export makes the data of its source readable for everybody who has its token: whoever creates one has to be able to
# read them anyway, as a pod does that uses the claim.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-exports
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [protection.decant.dev]
        apiVersions: [v1alpha1]
        operations: [CREATE, UPDATE]
        resources: [volumeexports]
  # Extending a link takes the same permissions as creating one.
  matchConditions:
    - name: sets-the-lifetime
      expression: oldObject == null || object.spec.ttlDuration != oldObject.spec.ttlDuration
  validations:
    # Who may write the status is decant-controller, which creates one for each snapshot of a schedule. Whoever has created
    # the VolumeExport of the schedule was checked.
    - expression: >-
        authorizer.group("").resource("pods").namespace(request.namespace).check("create").allowed() ||
        authorizer.group("protection.decant.dev").resource("volumeexports").subresource("status").namespace(request.namespace).check("patch").allowed()
      messageExpression: >-
        "user " + request.userInfo.username + " needs the permission to create pods in this namespace, which is what allows " +
        "to read the data of its claims"
      message: insufficient permissions to read the data of the source
      reason: Forbidden
    # Its definitions become readable in the status of the export.
    - expression: >-
        object.spec.source.kind != "WorkloadSnapshot" ||
        authorizer.group("protection.decant.dev").resource("workloadsnapshots").namespace(request.namespace).name(object.spec.source.name).check("get").allowed()
      messageExpression: >-
        "user " + request.userInfo.username + " needs the permission to get workloadsnapshots in this namespace"
      message: insufficient permissions to read the source
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-exports
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-exports
  validationActions: [Deny]
---
# spec.include puts objects into a bucket with Decant's permissions, and spec.drill creates claims: whoever adds either, also to
# the export of somebody else, has to have these too. A workload may name other objects tomorrow, so they have to hold
# for the whole namespace. A backup without spec.include gets a default list from decant-controller before it has a phase.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-export-additions
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [protection.decant.dev]
        apiVersions: [v1alpha1]
        operations: [CREATE, UPDATE]
        resources: [volumeexports]
  matchConditions:
    - name: has-additions
      expression: has(object.spec.destination) && object.spec.source.kind == "WorkloadSnapshot"
    # Who may write the status is decant-controller, which repeats spec.include for each snapshot of a schedule.
    - name: not-the-controller
      expression: >-
        !authorizer.group("protection.decant.dev").resource("volumeexports").subresource("status").namespace(request.namespace).check("patch").allowed()
  variables:
    - name: defaults
      expression: >-
        oldObject != null && oldObject.?status.?phase.orValue("") != "" ? [] :
        has(object.spec.destination.encryption) ? ["Services", "ServiceAccounts", "ConfigMaps", "Secrets"] :
        ["Services", "ServiceAccounts", "ConfigMaps"]
    - name: added
      expression: >-
        object.spec.?include.orValue(variables.defaults).filter(word,
        oldObject == null || !(word in oldObject.spec.?include.orValue(variables.defaults)))
    - name: addsDrill
      expression: >-
        has(object.spec.drill) && has(object.spec.drill.schedule) &&
        (oldObject == null || !has(oldObject.spec.drill) || !has(oldObject.spec.drill.schedule))
  validations:
    - expression: >-
        !("Services" in variables.added) ||
        authorizer.group("").resource("services").namespace(request.namespace).check("list").allowed()
      message: to include Services, you need the permission to list services in this namespace. Or set spec.include to a list without them
      reason: Forbidden
    - expression: >-
        !("ServiceAccounts" in variables.added) ||
        authorizer.group("").resource("serviceaccounts").namespace(request.namespace).check("get").allowed()
      message: to include ServiceAccounts, you need the permission to get serviceaccounts in this namespace. Or set spec.include to a list without them
      reason: Forbidden
    - expression: >-
        !("ConfigMaps" in variables.added) ||
        authorizer.group("").resource("configmaps").namespace(request.namespace).check("get").allowed()
      message: to include ConfigMaps, you need the permission to get configmaps in this namespace. Or set spec.include to a list without them
      reason: Forbidden
    - expression: >-
        !("Secrets" in variables.added) ||
        authorizer.group("").resource("secrets").namespace(request.namespace).check("get").allowed()
      message: to include Secrets, you need the permission to get secrets in this namespace. Or set spec.include to a list without them
      reason: Forbidden
    - expression: >-
        !("Schedule" in variables.added) ||
        authorizer.group("protection.decant.dev").resource("volumeexports").namespace(request.namespace).check("get").allowed() &&
        authorizer.group("protection.decant.dev").resource("workloadsnapshots").namespace(request.namespace).check("get").allowed()
      message: to include Schedule, you need the permission to get volumeexports and workloadsnapshots in this namespace
      reason: Forbidden
    - expression: >-
        !variables.addsDrill ||
        authorizer.group("").resource("persistentvolumeclaims").namespace(request.namespace).check("create").allowed()
      message: for drills, you need the permission to create persistentvolumeclaims in this namespace
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-export-additions
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-export-additions
  validationActions: [Deny]
---
# Lets `kubectl decant` check that a namespace is prepared before it starts a backup or a restore. The edit role can
# neither read RoleBindings nor create access reviews. The plugin therefore submits a dry run of an Upload that specifies
# a permission, and the rejection reports whether decant-controller has that permission in the user's namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-permission-check
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [populator.cdi.kubevirt.io]
        apiVersions: [v1alpha1]
        operations: [CREATE]
        resources: [uploads]
  matchConditions:
    - name: has-the-reserved-name
      expression: object.metadata.name == "decant-permission-check"
    - name: is-a-dry-run
      expression: request.dryRun
  variables:
    - name: granted
      expression: >-
        authorizer.serviceAccount("decant-system", "decant-controller").group(object.metadata.annotations.group)
        .resource(object.metadata.annotations.resource).namespace(request.namespace).check(object.metadata.annotations.verb).allowed()
  # populator/cli/common/preflight.c parses these messages.
  validations:
    - expression: variables.granted
      message: permission=missing controller-namespace=decant-system
    - expression: "!variables.granted"
      message: permission=granted controller-namespace=decant-system
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-permission-check
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-permission-check
  validationActions: [Deny]
---
# The role decant-protection lets the controller patch Namespaces. Their labels decide about Pod Security and network
# policies, and a new owner can get them deleted.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-namespaces
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [namespaces]
  matchConditions:
    - name: the-controller
      expression: >-
        request.userInfo.username in ["system:serviceaccount:decant-system:decant-controller",
        "system:serviceaccount:decant-system:decant-uninstall"]
  variables:
    - {name: new, expression: "object.metadata.?annotations.orValue({})"}
    - {name: old, expression: "oldObject.metadata.?annotations.orValue({})"}
    - {name: newLabels, expression: "object.metadata.?labels.orValue({})"}
    - {name: oldLabels, expression: "oldObject.metadata.?labels.orValue({})"}
  validations:
    - expression: >-
        [variables.newLabels, variables.oldLabels].all(labels, labels.all(key,
        key == "populator.cdi.kubevirt.io/stopping" || variables.newLabels[?key] == variables.oldLabels[?key])) &&
        object.metadata.?finalizers == oldObject.metadata.?finalizers &&
        object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences &&
        [variables.new, variables.old].all(annotations, annotations.all(key,
        key in ["populator.cdi.kubevirt.io/kept-volumes", "populator.cdi.kubevirt.io/kept-usage",
        "populator.cdi.kubevirt.io/protected-owners"] ||
        variables.new[?key] == variables.old[?key]))
      message: decant-controller changes only the annotations and the label of a Namespace that describe its kept PVs, protected PVCs and stops
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-namespaces
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
spec:
  policyName: decant-namespaces
  validationActions: [Deny]
