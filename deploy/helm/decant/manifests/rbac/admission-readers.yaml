# SPDX-License-Identifier: Apache-2.0
# The controller may create pods in every namespace, so that a reader pod can mount a user's PVC. These policies keep that
# permission from being good for anything else. See deploy/docs/concepts/reader-pods.md.
#
# Fields are listed where they are allowed, so that a field of a later Kubernetes is denied too. The spec is built in
# populator/shared/reader_pod/reader_spec.c.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-readers
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  matchConditions:
    - name: the-controller
      expression: >-
        request.userInfo.username in ["system:serviceaccount:decant-system:decant-controller",
        "system:serviceaccount:decant-system:decant-uninstall"]
    - name: in-a-namespace-of-others
      expression: request.namespace != "decant-volumes"
    - name: real-or-a-reader
      expression: "!request.dryRun || request.name.startsWith('decant-reader-')"
  variables:
    - {name: pod, expression: dyn(object.spec)}
    - {name: container, expression: "variables.pod.containers[0]"}
    - {name: source, expression: "variables.pod.volumes.filter(v, v.name == 'decant-source')"}
  validations:
    - expression: >-
        object.metadata.name.matches("^decant-reader-[-0-9a-z]+$") && !has(object.metadata.finalizers) &&
        object.metadata.?labels[?"app.kubernetes.io/name"].orValue("") == "decant-reader"
      message: outside decant-volumes, decant-controller creates only reader pods
      reason: Forbidden
    - expression: >-
        variables.pod.all(field, field in ["containers", "volumes", "securityContext", "restartPolicy",
        "terminationGracePeriodSeconds", "serviceAccount", "serviceAccountName", "automountServiceAccountToken",
        "enableServiceLinks", "imagePullSecrets", "dnsPolicy", "dnsConfig", "schedulerName", "nodeSelector", "affinity",
        "tolerations", "topologySpreadConstraints", "priority", "priorityClassName", "preemptionPolicy"]) &&
        size(variables.pod.containers) == 1
      message: a reader pod has one container, and shares no namespace with its node
      reason: Forbidden
    - expression: >-
        variables.pod.?serviceAccountName.orValue("default") == "default" &&
        !variables.pod.?automountServiceAccountToken.orValue(true) && !variables.pod.?enableServiceLinks.orValue(true)
      message: a reader pod has the ServiceAccount default, and no token
      reason: Forbidden
    - expression: >-
        variables.container.all(field, field in ["name", "image", "imagePullPolicy", "command", "args", "ports", "resources",
        "volumeMounts", "volumeDevices", "securityContext", "terminationMessagePath", "terminationMessagePolicy"]) &&
        variables.container.terminationMessagePath == "/dev/termination-log" &&
        variables.container.ports.all(p, !has(p.hostPort)) &&
        variables.container.command == ["decant-node"] && variables.container.args.all(a, !a.contains(" ")) &&
        variables.container.args.join(" ").matches(
        "^--reader --listen=0[.]0[.]0[.]0:9443 --tls-dir=/etc/decant/tls --fill=[-.0-9a-z]+( --volume=(/source|/dev/decant-source))?$")
      message: a reader pod runs decant-node --reader, without environment variables, probes, hooks or host ports
      reason: Forbidden
    - expression: >-
        variables.pod.volumes.all(v, size(v) == 2 && (
        v.name == "decant-tmp" && has(v.emptyDir) && size(v.emptyDir) == 0 ||
        v.name == "decant-tls" && has(v.secret) && v.secret.secretName.startsWith(object.metadata.name + "-") ||
        v.name == "decant-source" && has(v.persistentVolumeClaim)))
      message: a reader pod has only one PVC, its own certificate and an emptyDir
      reason: Forbidden
    # A file system may have to be attached writable to replay its journal, but the container still cannot write to it.
    - expression: >-
        variables.container.volumeMounts.all(m, m.all(field, field in ["name", "mountPath", "readOnly"]) &&
        m.mountPath == {"decant-tmp": "/tmp", "decant-tls": "/etc/decant/tls", "decant-source": "/source"}[m.name] &&
        (m.name == "decant-tmp" || m.?readOnly.orValue(false))) &&
        variables.container.?volumeDevices.orValue([]).all(d, d.devicePath == "/dev/decant-source" &&
        variables.source.all(v, v.persistentVolumeClaim.?readOnly.orValue(false)))
      message: a reader pod mounts its PVC read-only
      reason: Forbidden
    # OpenShift adds the namespace's SELinux level.
    - expression: >-
        [variables.pod.securityContext, variables.container.securityContext].all(c,
        c.?seLinuxOptions.orValue({}).all(field, field == "level")) &&
        variables.pod.securityContext.all(field, field in ["runAsUser", "runAsGroup", "runAsNonRoot", "seccompProfile", "seLinuxOptions"]) &&
        variables.pod.securityContext.runAsUser in [0, 107] &&
        variables.pod.securityContext.runAsGroup == variables.pod.securityContext.runAsUser &&
        variables.pod.securityContext.seccompProfile.type == "RuntimeDefault" &&
        variables.container.securityContext.all(field, field in ["allowPrivilegeEscalation", "readOnlyRootFilesystem", "capabilities", "seLinuxOptions"]) &&
        !variables.container.securityContext.allowPrivilegeEscalation && variables.container.securityContext.readOnlyRootFilesystem &&
        variables.container.securityContext.capabilities.drop == ["ALL"] &&
        variables.container.securityContext.capabilities.?add.orValue([]).all(c, c == "DAC_OVERRIDE")
      message: a reader pod runs as user 107 or as root, with no capability but DAC_OVERRIDE
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-readers
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-readers
  validationActions: [Deny]
---
# The parameter is the policy's own binding, whose annotation kustomize and Helm change with the other images. The
# PodTemplate cannot serve: an API server stops watching such a kind for good once its last binding has been deleted, as in
# an uninstall (kubernetes/kubernetes#130887).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-reader-image
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Fail
  paramKind: {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding}
  matchConstraints:
    objectSelector:
      matchLabels: {app.kubernetes.io/name: decant-reader}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  matchConditions:
    - name: a-reader
      expression: request.name.startsWith("decant-reader-")
  validations:
    - expression: object.spec.containers.all(c, c.image == params.metadata.annotations["populator.cdi.kubevirt.io/image"])
      messageExpression: >-
        "an administrator can allow its image with: kubectl annotate --overwrite validatingadmissionpolicybinding " +
        "decant-reader-image populator.cdi.kubevirt.io/image=" + object.spec.containers[0].image
      message: a reader pod runs the image of decant-node
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-reader-image
  labels: {app.kubernetes.io/part-of: decant}
  annotations:
    populator.cdi.kubevirt.io/image: registry.decant.dev/decant-node:0.7.0
spec:
  policyName: decant-reader-image
  paramRef: {name: decant-reader-image, parameterNotFoundAction: Deny}
  validationActions: [Deny]
---
# Fences let the controller's pods through, and the controller recognises them by name. So nobody else may use such a name
# or change what such a pod runs, and the controller may delete other pods only where it may evict them.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-reader-identity
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE, DELETE], resources: [pods]}
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [pods/ephemeralcontainers]}
  matchConditions:
    - name: a-reader-or-the-controller
      expression: >-
        (object == null ? oldObject : object).metadata.name.startsWith("decant-reader-") ||
        request.operation == "DELETE" && request.userInfo.username.startsWith("system:serviceaccount:decant-system:decant-")
  variables:
    - name: isController
      expression: >-
        request.userInfo.username in ["system:serviceaccount:decant-system:decant-controller",
        "system:serviceaccount:decant-system:decant-uninstall"]
    # A Deployment that happens to be called decant-reader has other labels, or is told to change them.
    - name: readers
      expression: >-
        [dyn(oldObject), dyn(object)].map(pod, pod != null && pod.metadata.name.startsWith("decant-reader-") &&
        pod.metadata.?labels[?"app.kubernetes.io/name"].orValue("") == "decant-reader")
  validations:
    - expression: request.operation != "CREATE" || !variables.readers[1] || variables.isController
      message: "only Decant may create a pod named decant-reader-* with the label app.kubernetes.io/name: decant-reader"
      reason: Forbidden
    - expression: >-
        request.operation != "UPDATE" || variables.readers[0] == variables.readers[1] && (!variables.readers[0] ||
        !has(object.spec.ephemeralContainers) && object.spec.containers[0].image == oldObject.spec.containers[0].image &&
        object.metadata.?annotations[?"populator.cdi.kubevirt.io/reader-request"] ==
        oldObject.metadata.?annotations[?"populator.cdi.kubevirt.io/reader-request"])
      message: a reader pod cannot be changed. You can delete it, and Decant then creates another one
      reason: Forbidden
    - expression: >-
        request.operation != "DELETE" || !variables.isController || variables.readers[0] || request.namespace == "decant-volumes" ||
        authorizer.group("").resource("pods").subresource("eviction").namespace(request.namespace).check("create").allowed()
      message: decant-controller needs the role decant-restores in this namespace to delete a pod other than a reader pod
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-reader-identity
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-reader-identity
  validationActions: [Deny]
