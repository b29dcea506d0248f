# SPDX-License-Identifier: Apache-2.0
# Who may clone from another namespace: judged once, for the user who writes the DataVolume, because the controller
# that later creates the Clone may do so everywhere. The spec cannot change afterwards. Clones need no ReferenceGrant
# then: populator/claims/observe/clone_grants.h says when the controller relies on this policy, and holds a checksum of its
# spec.
#
# An expression may cost 1,000,000, and each check of the authorizer costs 350,000: at most two fit into one.
#
# What a DataSource leads to cannot be looked up here, and may change. So sourceRef needs the permission for every claim and
# snapshot in the namespace of the DataSource, and the controller refuses what lies in another one.
#
# A DataVolume with the annotation storage.prePopulated reads no source, and backups restore such objects with the
# source still in them. So it is judged when that annotation goes, too.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-datavolumes
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [cdi.kubevirt.io]
        apiVersions: [v1beta1]
        operations: [CREATE, UPDATE]
        resources: [datavolumes]
  variables:
    - name: filledBy
      expression: >-
        has(object.metadata.annotations) && "cdi.kubevirt.io/storage.prePopulated" in object.metadata.annotations
    - name: wasFilledBy
      expression: >-
        oldObject != null && has(oldObject.metadata.annotations) &&
        "cdi.kubevirt.io/storage.prePopulated" in oldObject.metadata.annotations
    - name: isJudged
      expression: "!variables.filledBy && (request.operation == 'CREATE' || variables.wasFilledBy)"
    - name: isSnapshot
      expression: has(object.spec.source) && has(object.spec.source.snapshot)
    - name: isClone
      expression: variables.isSnapshot || has(object.spec.source) && has(object.spec.source.pvc)
    - name: isReference
      expression: has(object.spec.sourceRef)
    - name: sourceName
      expression: >-
        !variables.isClone ? "" : variables.isSnapshot ? object.spec.source.snapshot.name : object.spec.source.pvc.name
    - name: sourceNamespace
      expression: >-
        variables.isReference ?
        (has(object.spec.sourceRef.namespace) ? object.spec.sourceRef.namespace : request.namespace) :
        !variables.isClone ? request.namespace : variables.isSnapshot ?
        (has(object.spec.source.snapshot.namespace) ? object.spec.source.snapshot.namespace : request.namespace) :
        (has(object.spec.source.pvc.namespace) ? object.spec.source.pvc.namespace : request.namespace)
    - name: mayRunPods
      expression: >-
        authorizer.group("").resource("pods").namespace(variables.sourceNamespace).name(variables.sourceName).check("create").allowed()
    - name: mayCreateClaims
      expression: >-
        authorizer.group("").resource("persistentvolumeclaims").namespace(variables.sourceNamespace).check("create").allowed() ||
        authorizer.group("").resource("pvcs").namespace(variables.sourceNamespace).check("create").allowed()
    - name: mayClone
      expression: >-
        authorizer.group("cdi.kubevirt.io").resource("datavolumes").subresource("source").namespace(variables.sourceNamespace)
        .name(variables.sourceName).check("create").allowed() ||
        variables.mayRunPods && (!variables.isSnapshot && !variables.isReference || variables.mayCreateClaims)
  validations:
    - expression: >-
        !variables.isJudged || variables.sourceNamespace in ["", request.namespace] || variables.mayClone
      messageExpression: >-
        "insufficient permissions in clone source namespace " + variables.sourceNamespace + ": user " +
        request.userInfo.username + " needs the right to create datavolumes/source of cdi.kubevirt.io there"
      message: insufficient permissions in clone source namespace
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-datavolumes
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-datavolumes
  validationActions: [Deny]
---
# The same for DataImportCrons whose source is a claim of another namespace: what may clone it is a ServiceAccount of
# the DataImportCron's namespace, as in CDI. The images are DataVolumes that the controller creates.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-dataimportcrons
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [cdi.kubevirt.io]
        apiVersions: [v1beta1]
        operations: [CREATE]
        resources: [dataimportcrons]
  variables:
    - name: source
      expression: object.spec.template.spec.source
    - name: sourceNamespace
      expression: >-
        has(variables.source.pvc) && has(variables.source.pvc.namespace) ? variables.source.pvc.namespace : ""
    - name: account
      expression: >-
        has(object.spec.serviceAccountName) && object.spec.serviceAccountName != "" ? object.spec.serviceAccountName : "default"
    - name: reader
      expression: authorizer.serviceAccount(request.namespace, variables.account)
  validations:
    - expression: >-
        variables.sourceNamespace in ["", request.namespace] ||
        variables.reader.group("cdi.kubevirt.io").resource("datavolumes").subresource("source")
        .namespace(variables.sourceNamespace).name(variables.source.pvc.name).check("create").allowed() ||
        variables.reader.group("").resource("pods").namespace(variables.sourceNamespace)
        .name(variables.source.pvc.name).check("create").allowed()
      messageExpression: >-
        "insufficient permissions in clone source namespace " + variables.sourceNamespace + ": ServiceAccount " +
        variables.account + " needs permission to create datavolumes/source of cdi.kubevirt.io there"
      message: insufficient permissions in clone source namespace
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-dataimportcrons
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-dataimportcrons
  validationActions: [Deny]
---
# The controller copies these settings to the CDIConfig, which every user may read.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-proxy-credentials
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [cdi.kubevirt.io]
        apiVersions: [v1beta1]
        operations: [CREATE, UPDATE]
        resources: [cdis]
  validations:
    - expression: >-
        ["HTTPProxy", "HTTPSProxy"].all(field, !object.?spec.?config.?importProxy[?field].orValue("").contains("@") ||
        oldObject != null && oldObject.?spec.?config.?importProxy[?field] == object.spec.config.importProxy[?field])
      message: >-
        importProxy contains credentials, which every user could read in the CDIConfig. Remove it, and give the node agents
        and worker pods the variables HTTP_PROXY and HTTPS_PROXY from a Secret
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-proxy-credentials
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-proxy-credentials
  validationActions: [Deny]
---
# Settings by which earlier releases of CDI deleted complete DataVolumes: they are accepted, have no effect, and whoever
# writes them gets a warning. So does whoever writes to the CDIConfig.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-without-effect
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [cdi.kubevirt.io]
        apiVersions: [v1beta1]
        operations: [CREATE, UPDATE]
        resources: [datavolumes, cdis, cdiconfigs]
  validations:
    - expression: >-
        !has(object.metadata.annotations) ||
        !("cdi.kubevirt.io/storage.deleteAfterCompletion" in object.metadata.annotations) ||
        object.metadata.annotations["cdi.kubevirt.io/storage.deleteAfterCompletion"] != "true"
      message: >-
        the annotation cdi.kubevirt.io/storage.deleteAfterCompletion has no effect; a complete DataVolume stays until you
        delete it
    - expression: >-
        request.resource.resource != "cdis" || !has(object.spec) || !has(object.spec.config) ||
        !has(object.spec.config.dataVolumeTTLSeconds) || object.spec.config.dataVolumeTTLSeconds < 0
      message: dataVolumeTTLSeconds has no effect; complete DataVolumes stay until you delete them
    - expression: >-
        request.resource.resource != "cdiconfigs" || oldObject == null || !has(object.spec) ||
        has(oldObject.spec) && object.spec == oldObject.spec
      message: Decant overwrites the spec of the CDIConfig; change spec.config of the CDI object
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-without-effect
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-without-effect
  validationActions: [Warn]
