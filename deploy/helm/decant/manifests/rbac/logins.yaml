# SPDX-License-Identifier: Apache-2.0
# For sources and destinations with serviceAccountName. Nobody has it by default, because it is the permission to become any
# ServiceAccount of a namespace at its cloud: give it to decant-controller in the namespaces that need it. See
# deploy/docs/tasks/access-without-keys.md. The policy decant-logins of admission.yaml keeps the tokens from being good for the API server.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-logins
  labels: {app.kubernetes.io/part-of: decant}
rules:
  # Its annotations name the role.
  - apiGroups: [""]
    resources: [serviceaccounts]
    verbs: [get]
  - apiGroups: [""]
    resources: [serviceaccounts/token]
    verbs: [create]
