# SPDX-License-Identifier: Apache-2.0
# What decant-controller needs for DataVolumes beside the permissions of the default installation, each with its reason,
# and what users may do. The other permissions for DataSources are in deploy/catalogue/roles.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-datavolumes
  labels: {app.kubernetes.io/part-of: decant}
rules:
  # DataVolumes, and how far they are.
  - apiGroups: [cdi.kubevirt.io]
    resources: [datavolumes]
    verbs: [list, watch]
  - apiGroups: [cdi.kubevirt.io]
    resources: [datavolumes/status]
    verbs: [patch]
  # The claim of a DataVolume, in its namespace.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [create]
  # Its source, which is deleted when the claim is filled.
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [imports, clones, uploads]
    verbs: [create, delete]
  # What claims name in place of an Import, Upload or Clone, and whether those kinds are Decant's.
  - apiGroups: [cdi.kubevirt.io]
    resources: [volumeimportsources, volumeuploadsources, volumeclonesources]
    verbs: [list, watch]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [volumeimportsources.cdi.kubevirt.io, volumeuploadsources.cdi.kubevirt.io, volumeclonesources.cdi.kubevirt.io]
    verbs: [get]
  # Whom the API server trusts when it calls decant-gateway for virtctl; see virtctl/apiservice.yaml.
  - apiGroups: [apiregistration.k8s.io]
    resources: [apiservices]
    resourceNames: [v1beta1.upload.cdi.kubevirt.io]
    verbs: [list, watch, patch]
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    resourceNames: [decant-upload-targets]
    verbs: [list, watch, patch]
  # DataImportCrons, and how far they are; patch: the version that was found.
  - apiGroups: [cdi.kubevirt.io]
    resources: [dataimportcrons]
    verbs: [list, watch, patch]
  - apiGroups: [cdi.kubevirt.io]
    resources: [dataimportcrons/status]
    verbs: [patch]
  # Whether the ServiceAccount of one may clone a claim of another namespace, before each image.
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  # Their images, and the DataSources that name them.
  - apiGroups: [cdi.kubevirt.io]
    resources: [datavolumes]
    verbs: [create, patch, delete]
  - apiGroups: [cdi.kubevirt.io]
    resources: [datavolumes/source]
    verbs: [create]
  - apiGroups: [cdi.kubevirt.io]
    resources: [datasources]
    verbs: [create]
  # Images of earlier releases of CDI, which kept only the claim.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [delete]
  # Images that are kept as snapshots.
  - apiGroups: [snapshot.storage.k8s.io]
    resources: [volumesnapshots]
    verbs: [create, patch, delete]
  # How far the claim is filled.
  - apiGroups: [populator.cdi.kubevirt.io]
    resources: [populations]
    verbs: [list, watch]
  # A StorageProfile for each storage class; the settings as clients read them; and the object CDI, in which people write
  # them. Where people create their own, Decant's is deleted.
  - apiGroups: [cdi.kubevirt.io]
    resources: [storageprofiles, cdiconfigs]
    verbs: [list, watch, create, patch]
  # A profile gets its class as an owner. With the admission plugin OwnerReferencesPermissionEnforcement, as on OpenShift, only
  # those may change the owners of an object who may delete it.
  - apiGroups: [cdi.kubevirt.io]
    resources: [storageprofiles]
    verbs: [delete]
  - apiGroups: [cdi.kubevirt.io]
    resources: [cdis]
    verbs: [list, watch, create, delete]
  - apiGroups: [cdi.kubevirt.io]
    resources: [storageprofiles/status, cdis/status]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-datavolumes
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-datavolumes
subjects:
  - kind: ServiceAccount
    name: decant-controller
    namespace: decant-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-datavolumes-view
  labels:
    app.kubernetes.io/part-of: decant
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [cdi.kubevirt.io]
    resources: [datavolumes, dataimportcrons, volumeimportsources, volumeuploadsources, volumeclonesources]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-datavolumes-edit
  labels:
    app.kubernetes.io/part-of: decant
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  - apiGroups: [cdi.kubevirt.io]
    resources: [datavolumes, dataimportcrons, volumeimportsources, volumeuploadsources, volumeclonesources]
    verbs: [create, update, patch, delete, deletecollection]
  # To clone from this namespace into another one; see admission.yaml.
  - apiGroups: [cdi.kubevirt.io]
    resources: [datavolumes/source]
    verbs: [create]
---
# virt-api and virtctl read these with the permissions of whoever asks them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: decant-datavolumes-config
  labels: {app.kubernetes.io/part-of: decant}
rules:
  - apiGroups: [cdi.kubevirt.io]
    resources: [cdiconfigs, storageprofiles]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: decant-datavolumes-config
  labels: {app.kubernetes.io/part-of: decant}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: decant-datavolumes-config
subjects:
  - kind: Group
    apiGroup: rbac.authorization.k8s.io
    name: system:authenticated
