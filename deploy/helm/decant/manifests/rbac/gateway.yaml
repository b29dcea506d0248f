# SPDX-License-Identifier: Apache-2.0
# The gateway asks whose a token is and what that user may do, and reads a few objects. It writes none.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: decant-gateway
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-gateway
  labels: {app.kubernetes.io/part-of: decant}
rules:
  # Whose token is this?
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  # May that user update the Upload?
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  # Which node fills the volume of this Upload? The token is sent to no other.
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [uploads]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-gateway
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-gateway
subjects:
  - kind: ServiceAccount
    name: decant-gateway
    namespace: decant-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-gateway-exports
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
rules:
  # Which node serves the volume of this VolumeExport?
  - apiGroups: [protection.decant.dev]
    resources: [volumeexports]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-gateway-exports
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: protection}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-gateway-exports
subjects:
  - kind: ServiceAccount
    name: decant-gateway
    namespace: decant-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-gateway-cdi
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: cdi}
rules:
  # Which versions of TLS and which ciphers are allowed? It asks on clusters without this kind, too.
  - apiGroups: [cdi.kubevirt.io]
    resources: [cdiconfigs]
    resourceNames: [config]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-gateway-cdi
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: cdi}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-gateway-cdi
subjects:
  - kind: ServiceAccount
    name: decant-gateway
    namespace: decant-system
---
# For users who upload and download through `kubectl port-forward`. It is bound to nobody, because Kubernetes cannot
# limit it to the gateway's pods: whoever has it can read all pods of this namespace, and connect to their ports.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: decant-port-forward
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
rules:
  - apiGroups: [""]
    resources: [services]
    resourceNames: [decant-gateway]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
  # Over a WebSocket it takes both.
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
