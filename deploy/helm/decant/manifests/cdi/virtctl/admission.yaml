# SPDX-License-Identifier: Apache-2.0
# The controller may patch the webhooks and the APIService in order to set their caBundle. With any other field, it
# could have the API server send it other requests, such as those for all pods.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decant-ca-bundles
  labels: {app.kubernetes.io/part-of: decant}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [admissionregistration.k8s.io]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [mutatingwebhookconfigurations]
      - apiGroups: [apiregistration.k8s.io]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [apiservices]
  matchConditions:
    - name: the-controller
      expression: request.userInfo.username == "system:serviceaccount:decant-system:decant-controller"
  variables:
    - name: after
      expression: dyn(object)
    - name: before
      expression: dyn(oldObject)
  validations:
    - expression: >-
        request.resource.resource != "mutatingwebhookconfigurations" ||
        variables.after.?webhooks.orValue([]).map(w, w.name) == variables.before.webhooks.map(w, w.name) &&
        variables.after.webhooks.all(w, variables.before.webhooks.exists(old, w.name == old.name &&
        w.?rules == old.?rules && w.?matchConditions == old.?matchConditions && w.matchPolicy == old.matchPolicy &&
        w.namespaceSelector == old.namespaceSelector && w.objectSelector == old.objectSelector &&
        w.clientConfig.?service == old.clientConfig.?service && w.clientConfig.?url == old.clientConfig.?url &&
        w.failurePolicy == old.failurePolicy && w.timeoutSeconds == old.timeoutSeconds &&
        w.sideEffects == old.sideEffects && w.reinvocationPolicy == old.reinvocationPolicy &&
        w.admissionReviewVersions == old.admissionReviewVersions))
      message: decant-controller changes only the caBundle of its webhooks
      reason: Forbidden
    # The name of an APIService determines its group and version.
    - expression: >-
        request.resource.resource != "apiservices" ||
        variables.after.spec.?service == variables.before.spec.?service &&
        variables.after.spec.?insecureSkipTLSVerify == variables.before.spec.?insecureSkipTLSVerify &&
        variables.after.spec.groupPriorityMinimum == variables.before.spec.groupPriorityMinimum &&
        variables.after.spec.versionPriority == variables.before.spec.versionPriority
      message: decant-controller changes only the caBundle of its APIService
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decant-ca-bundles
  labels: {app.kubernetes.io/part-of: decant}
spec:
  policyName: decant-ca-bundles
  validationActions: [Deny]
