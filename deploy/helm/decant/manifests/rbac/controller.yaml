# SPDX-License-Identifier: Apache-2.0
# The permissions of decant-controller, each with its reason.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: decant-controller
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-controller
  labels: {app.kubernetes.io/part-of: decant}
# The programs need every verb here: the case `rights` of tests/cluster/cases removes each in turn and
# expects a failure.
rules:
  # Users' claims: find those that name a source, set and remove the finalizer, remove the selected node
  # when the provisioner wants another. get: read the claim right before the rebind, because a watch may be
  # behind.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, list, watch, patch]
  # Volumes: find the one of a hidden claim and rebind it with a guarded patch; set the reclaim policy to
  # Delete before a failed fill is discarded.
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [list, watch, patch]
  # Clones and exports that a pod reads: it uses only claims of the hidden namespace, so the source gets a
  # second PersistentVolume meanwhile. PersistentVolumes have no namespace, so this permission cannot be narrower;
  # only those with Decant's label are deleted.
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [create, delete]
  # A claim's class: its driver, and whether it waits for a first consumer. Whether the driver attaches
  # volumes, and on which nodes it runs.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses, csidrivers, csinodes]
    verbs: [list, watch]
  # Attach a volume to the node that fills it, if its driver needs that, and detach it. An attached volume
  # must not change hands; get: read this right before the rebind; patch: leave it attached for a waiting pod.
  - apiGroups: [storage.k8s.io]
    resources: [volumeattachments]
    verbs: [get, list, watch, create, patch, delete]
  # A user's volume is attached for an agent only if the policy that keeps pods away from it is in force.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicybindings]
    resourceNames: [decant-read-fence]
    verbs: [get]
  # Which nodes can reach a volume (labels), and whether a node is gone for good.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list, watch]
  # When a namespace was created: it does not get the cached volumes of an earlier one with its name.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [list, watch]
  # Imports and exports reach an address in the cluster only if NetworkPolicies allow that to the user's pods.
  # The other kinds show which pods are behind an address, and are read only if there are policies.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies, servicecidrs]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [services]
    verbs: [list, watch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch]
  # A PVC that is restored from a backup may get a larger PV than it requests, but only within these limits.
  # A quota on a StorageClass also limits the PVCs of its front class, which Kubernetes does not count.
  - apiGroups: [""]
    resources: [resourcequotas, limitranges]
    verbs: [list, watch]
  # Credentials and CAs that a source names, in the claim's namespace, and Secrets that a volume names for
  # its driver. Sources can be in every namespace, so the permission covers all; it is get only, so that the
  # controller can read only Secrets whose names it knows from the source or the volume. It also reads its
  # own certificates this way.
  - apiGroups: [""]
    resources: [secrets, configmaps]
    verbs: [get]
  # The token of an Upload, in a Secret that is deleted with the Upload. create: also for the controller's
  # own certificates and those of worker and reader pods. Both: for the certificate in the namespace of a bundle.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create, patch]
  # Report on a claim why it waits. Repeated events are counted (patch).
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # Clones: the snapshot that one names, its content (driver and handle), and whether a driver supports
  # snapshots. Sources can be in every namespace.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots, volumesnapshotcontents, volumesnapshotclasses]
    verbs: [list, watch]
  # Clones: a VolumeSnapshotContent makes the snapshot available in the hidden namespace. These objects have
  # no namespace, so this permission cannot be narrower; only those with Decant's label are deleted.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshotcontents]
    verbs: [create, delete]
  # Clones by copy: which pods use which claims, because a source must not be written during the copy. Of
  # each pod, the controller keeps name, node, phase and claims. Also where agents run, and the state of
  # worker pods.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  # Worker pods in decant-volumes, and reader pods in the namespace of the PVC that they read. The policy
  # decant-readers allows no others.
  - apiGroups: [""]
    resources: [pods]
    verbs: [create, delete]
  # Clones from other namespaces: whether the owner allows it.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [referencegrants]
    verbs: [list, watch]
  # The sources that claims name.
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [imports, clones, uploads]
    verbs: [list, watch]
  # The current target of a DataSource that a Clone references, whether Decant or CDI serves that kind.
  - apiGroups: [cdi.kubevirt.io]
    resources: [datasources]
    verbs: [list, watch]
  # Which of the two does, because only Decant's own DataSources get a status from this controller.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [datasources.cdi.kubevirt.io]
    verbs: [get]
  # When a kind is installed, so that nobody has to keep asking. Only names and labels are kept.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [list, watch]
  # What was found out about a source.
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [imports/status, clones/status, uploads/status]
    verbs: [patch]
  # The Population of each claim; one of an older claim with the same name is deleted.
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [populations]
    verbs: [create, delete]
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [populations/status]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-controller
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-controller
subjects:
  - kind: ServiceAccount
    name: decant-controller
    namespace: decant-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: decant-controller
  namespace: decant-volumes
  labels: {app.kubernetes.io/part-of: decant}
rules:
  # Hidden claims, only in this namespace.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [create, delete]
  # Read a worker pod right before the rebind, because a watch may be behind, and find out who has a worker's
  # name. The permissions for all namespaces cover the rest.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get]
  # Why a volume cannot be created or mounted: provisioner and kubelet report it here, where users cannot
  # read it.
  - apiGroups: [""]
    resources: [events]
    verbs: [list, watch]
  # Snapshots that are made available to hidden claims.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots]
    verbs: [create, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: decant-controller
  namespace: decant-volumes
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: decant-controller
subjects:
  - kind: ServiceAccount
    name: decant-controller
    namespace: decant-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: decant-controller
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
rules:
  # The template of the worker pods.
  - apiGroups: [""]
    resources: [podtemplates]
    verbs: [list, watch]
  # Only one controller leads. For create, a rule cannot name the object.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [decant-controller]
    verbs: [get, update]
  # The report on which bundled agents respond, for `decant doctor`.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [decant-bundles]
    verbs: [get, patch]
  # The certificates of controller and agents: created by the permission for all namespaces, watched and renewed here.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames:
      - decant-ca
      - decant-controller-tls
      - decant-node-tls
      - decant-gateway-tls
      - decant-upload-tls
      - decant-metrics-tls
    verbs: [list, watch, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: decant-controller
  namespace: decant-system
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: decant-controller
subjects:
  - kind: ServiceAccount
    name: decant-controller
    namespace: decant-system
---
# Authorisation of the scrapers that ask for the named metrics. The case `metrics` of tests/cluster/cases tests it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-controller-metrics
  labels: {app.kubernetes.io/part-of: decant}
rules:
  # Whose token a scraper has sent.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  # Whether that user may get /metrics.
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-controller-metrics
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-controller-metrics
subjects:
  - kind: ServiceAccount
    name: decant-controller
    namespace: decant-system
---
# Read access to CDI's kinds, whether Decant or CDI serves them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-controller-cdi
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: cdi}
rules:
  # Whether these kinds are installed, and by whom: a controller whose kinds belong to another project is off.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames:
      - imports.populator.cdi.kubevirt.io
      - clones.populator.cdi.kubevirt.io
      - uploads.populator.cdi.kubevirt.io
      - datavolumes.cdi.kubevirt.io
      - dataimportcrons.cdi.kubevirt.io
      - storageprofiles.cdi.kubevirt.io
      - cdiconfigs.cdi.kubevirt.io
      - cdis.cdi.kubevirt.io
    verbs: [get]
  # Clones of DataVolumes from other namespaces: what each clones, and whether the API server has asked for the permission
  # to it (deploy/cdi/admission.yaml). The claims of DataVolumes need no ReferenceGrant then.
  - apiGroups: [cdi.kubevirt.io]
    resources: [datavolumes]
    verbs: [list, watch]
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicies, validatingadmissionpolicybindings]
    resourceNames: [decant-datavolumes]
    verbs: [list, watch]
  # Registries that an administrator lets be read without TLS, and the VolumeSnapshotClass for clones of each storage class.
  - apiGroups: [cdi.kubevirt.io]
    resources: [cdiconfigs, storageprofiles]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-controller-cdi
  labels: {app.kubernetes.io/part-of: decant, populator.cdi.kubevirt.io/feature: cdi}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-controller-cdi
subjects:
  - kind: ServiceAccount
    name: decant-controller
    namespace: decant-system
