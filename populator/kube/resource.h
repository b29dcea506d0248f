// SPDX-License-Identifier: Apache-2.0
/* kube/resource.h - the resources of the API that Decant touches, and their paths. */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

#define DC_KUBE_GROUP     "populator.cdi.kubevirt.io"
#define DC_SNAPSHOT_GROUP "snapshot.storage.k8s.io"
/* This group has version v1 as of external-snapshotter 8.6. */
#define DC_GROUP_SNAPSHOTS  "groupsnapshot.storage.k8s.io"
#define DC_PROTECTION_GROUP "protection.decant.dev"
#define DC_KUBEVIRT_GROUP   "kubevirt.io"

/*
 * Columns: enum suffix, API group ("" for core), version, plural, kind, namespaced. Source:
 * Kubernetes API reference v1.36.
 *
 * Events use the core group instead of events.k8s.io, because there we may write count,
 * firstTimestamp and lastTimestamp, which kubectl prints.
 */
#define DC_KUBE_RESOURCES(X)                                                                   \
    X(PVC, "", "v1", "persistentvolumeclaims", "PersistentVolumeClaim", true)                  \
    X(PV, "", "v1", "persistentvolumes", "PersistentVolume", false)                            \
    X(NODE, "", "v1", "nodes", "Node", false)                                                  \
    X(POD, "", "v1", "pods", "Pod", true)                                                      \
    X(PODTEMPLATE, "", "v1", "podtemplates", "PodTemplate", true)                              \
    X(SECRET, "", "v1", "secrets", "Secret", true)                                             \
    X(CONFIGMAP, "", "v1", "configmaps", "ConfigMap", true)                                    \
    X(SERVICEACCOUNT, "", "v1", "serviceaccounts", "ServiceAccount", true)                     \
    X(SERVICE, "", "v1", "services", "Service", true)                                          \
    X(EVENT, "", "v1", "events", "Event", true)                                                \
    X(RESOURCEQUOTA, "", "v1", "resourcequotas", "ResourceQuota", true)                        \
    X(LIMITRANGE, "", "v1", "limitranges", "LimitRange", true)                                 \
    X(NAMESPACE, "", "v1", "namespaces", "Namespace", false)                                   \
    X(STORAGECLASS, "storage.k8s.io", "v1", "storageclasses", "StorageClass", false)           \
    X(CSIDRIVER, "storage.k8s.io", "v1", "csidrivers", "CSIDriver", false)                     \
    X(CSINODE, "storage.k8s.io", "v1", "csinodes", "CSINode", false)                           \
    X(VOLUMEATTACHMENT, "storage.k8s.io", "v1", "volumeattachments", "VolumeAttachment",       \
      false)                                                                                   \
    X(TOKENREVIEW, "authentication.k8s.io", "v1", "tokenreviews", "TokenReview", false)        \
    X(SUBJECTACCESSREVIEW, "authorization.k8s.io", "v1", "subjectaccessreviews",               \
      "SubjectAccessReview", false)                                                            \
    X(APISERVICE, "apiregistration.k8s.io", "v1", "apiservices", "APIService", false)          \
    X(MUTATINGWEBHOOK, "admissionregistration.k8s.io", "v1", "mutatingwebhookconfigurations",  \
      "MutatingWebhookConfiguration", false)                                                   \
    X(ADMISSIONPOLICY, "admissionregistration.k8s.io", "v1", "validatingadmissionpolicies",    \
      "ValidatingAdmissionPolicy", false)                                                      \
    X(ADMISSIONBINDING, "admissionregistration.k8s.io", "v1",                                  \
      "validatingadmissionpolicybindings", "ValidatingAdmissionPolicyBinding", false)          \
    X(LEASE, "coordination.k8s.io", "v1", "leases", "Lease", true)                             \
    X(CRD, "apiextensions.k8s.io", "v1", "customresourcedefinitions",                          \
      "CustomResourceDefinition", false)                                                       \
    X(DEPLOYMENT, "apps", "v1", "deployments", "Deployment", true)                             \
    X(STATEFULSET, "apps", "v1", "statefulsets", "StatefulSet", true)                          \
    X(DAEMONSET, "apps", "v1", "daemonsets", "DaemonSet", true)                                \
    X(REPLICASET, "apps", "v1", "replicasets", "ReplicaSet", true)                             \
    X(BUDGET, "policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget", true)             \
    X(REVISION, "apps", "v1", "controllerrevisions", "ControllerRevision", true)               \
    X(NETWORKPOLICY, "networking.k8s.io", "v1", "networkpolicies", "NetworkPolicy", true)      \
    X(SERVICECIDR, "networking.k8s.io", "v1", "servicecidrs", "ServiceCIDR", false)            \
    X(ENDPOINTSLICE, "discovery.k8s.io", "v1", "endpointslices", "EndpointSlice", true)        \
    X(REFERENCEGRANT, "gateway.networking.k8s.io", "v1beta1", "referencegrants",               \
      "ReferenceGrant", true)                                                                  \
    X(SNAPSHOT, DC_SNAPSHOT_GROUP, "v1", "volumesnapshots", "VolumeSnapshot", true)            \
    X(SNAPSHOTCONTENT, DC_SNAPSHOT_GROUP, "v1", "volumesnapshotcontents",                      \
      "VolumeSnapshotContent", false)                                                          \
    X(SNAPSHOTCLASS, DC_SNAPSHOT_GROUP, "v1", "volumesnapshotclasses", "VolumeSnapshotClass",  \
      false)                                                                                   \
    X(GROUPSNAPSHOT, DC_GROUP_SNAPSHOTS, "v1", "volumegroupsnapshots", "VolumeGroupSnapshot",  \
      true)                                                                                    \
    X(GROUPSNAPSHOTCLASS, DC_GROUP_SNAPSHOTS, "v1", "volumegroupsnapshotclasses",              \
      "VolumeGroupSnapshotClass", false)                                                       \
    X(IMPORT, DC_KUBE_GROUP, "v1alpha1", "imports", "Import", true)                            \
    X(CLONE, DC_KUBE_GROUP, "v1alpha1", "clones", "Clone", true)                               \
    X(UPLOAD, DC_KUBE_GROUP, "v1alpha1", "uploads", "Upload", true)                            \
    X(POPULATION, DC_KUBE_GROUP, "v1alpha1", "populations", "Population", true)                \
    X(WORKLOADSNAPSHOT, DC_PROTECTION_GROUP, "v1alpha1", "workloadsnapshots",                  \
      "WorkloadSnapshot", true)                                                                \
    X(WORKLOADRESTORE, DC_PROTECTION_GROUP, "v1alpha1", "workloadrestores", "WorkloadRestore", \
      true)                                                                                    \
    X(VOLUMEEXPORT, DC_PROTECTION_GROUP, "v1alpha1", "volumeexports", "VolumeExport", true)    \
    X(VIRTUALMACHINE, DC_KUBEVIRT_GROUP, "v1", "virtualmachines", "VirtualMachine", true)      \
    X(MACHINEINSTANCE, DC_KUBEVIRT_GROUP, "v1", "virtualmachineinstances",                     \
      "VirtualMachineInstance", true)                                                          \
    /* KubeVirt's subresources of a running VM, such as freeze and unfreeze. */                \
    X(RUNNINGMACHINE, "subresources." DC_KUBEVIRT_GROUP, "v1", "virtualmachineinstances",      \
      "VirtualMachineInstance", true)                                                          \
    X(INSTANCETYPE, "instancetype." DC_KUBEVIRT_GROUP, "v1beta1",                              \
      "virtualmachineinstancetypes", "VirtualMachineInstancetype", true)                       \
    X(PREFERENCE, "instancetype." DC_KUBEVIRT_GROUP, "v1beta1", "virtualmachinepreferences",   \
      "VirtualMachinePreference", true)                                                        \
    X(CLUSTERINSTANCETYPE, "instancetype." DC_KUBEVIRT_GROUP, "v1beta1",                       \
      "virtualmachineclusterinstancetypes", "VirtualMachineClusterInstancetype", false)        \
    X(CLUSTERPREFERENCE, "instancetype." DC_KUBEVIRT_GROUP, "v1beta1",                         \
      "virtualmachineclusterpreferences", "VirtualMachineClusterPreference", false)            \
    X(VMEXPORT, "export." DC_KUBEVIRT_GROUP, "v1beta1", "virtualmachineexports",               \
      "VirtualMachineExport", true)                                                            \
    X(DATAVOLUME, "cdi.kubevirt.io", "v1beta1", "datavolumes", "DataVolume", true)             \
    X(DATASOURCE, "cdi.kubevirt.io", "v1beta1", "datasources", "DataSource", true)             \
    X(IMPORTCRON, "cdi.kubevirt.io", "v1beta1", "dataimportcrons", "DataImportCron", true)     \
    X(IMPORTSOURCE, "cdi.kubevirt.io", "v1beta1", "volumeimportsources", "VolumeImportSource", \
      true)                                                                                    \
    X(UPLOADSOURCE, "cdi.kubevirt.io", "v1beta1", "volumeuploadsources", "VolumeUploadSource", \
      true)                                                                                    \
    X(CLONESOURCE, "cdi.kubevirt.io", "v1beta1", "volumeclonesources", "VolumeCloneSource",    \
      true)                                                                                    \
    X(STORAGEPROFILE, "cdi.kubevirt.io", "v1beta1", "storageprofiles", "StorageProfile",       \
      false)                                                                                   \
    X(CDICONFIG, "cdi.kubevirt.io", "v1beta1", "cdiconfigs", "CDIConfig", false)               \
    X(CDI, "cdi.kubevirt.io", "v1beta1", "cdis", "CDI", false)                                 \
    /* The remaining kinds cannot be cached; see DC_KIND_BIT(). */                             \
    X(METADATASERVICE, "cbt.storage.k8s.io", "v1beta1", "snapshotmetadataservices",            \
      "SnapshotMetadataService", false)                                                        \
    X(METADATASERVICE_ALPHA, "cbt.storage.k8s.io", "v1alpha1", "snapshotmetadataservices",     \
      "SnapshotMetadataService", false)

enum dc_kube_kind {
#define X(name, group, version, plural, kind, namespaced) DC_KUBE_##name,
    DC_KUBE_RESOURCES(X)
#undef X
};

#define DC_KUBE_KINDS (DC_KUBE_METADATASERVICE_ALPHA + 1) /* Number of kinds. */

struct dc_kube_resource {
    const char *group, *version, *plural;
    const char *kind;        /* Such as "PersistentVolumeClaim". */
    const char *api_version; /* The objects' apiVersion, such as "v1" or "storage.k8s.io/v1". */
    bool namespaced;
};

/* Return the static description of a kind. Never returns NULL. */
const struct dc_kube_resource *dc_kube_resource(enum dc_kube_kind kind);

#define DC_CRD_NAME_SIZE 128
/* Write the kind's CRD name, PLURAL.GROUP, to `ret`, and return `ret`. */
const char *dc_kube_crd_name(enum dc_kube_kind kind, char ret[DC_CRD_NAME_SIZE]);

/* Identifies the object or collection of a request. Strings are borrowed. */
struct dc_kube_ref {
    enum dc_kube_kind kind;
    const char *ns;   /* NULL for a cluster-scoped kind, or to list all namespaces. */
    const char *name; /* NULL for the collection. */
    /* Such as "status", or NULL for the object itself. Requires `name`. */
    const char *subresource;
};

/*
 * Build a path such as "/api/v1/namespaces/NS/persistentvolumeclaims/NAME/status". The caller
 * frees *ret.
 *
 * Names often come from users, so they are percent-encoded, and those that could escape their
 * path segment ("..", "a/b", "%2f", "") fail with DC_BAD_INPUT. So does a namespace for a
 * cluster-scoped kind, or a name without a namespace for a namespaced kind.
 */
int dc_kube_path(const struct dc_kube_ref *ref, char **ret, struct dc_err *err);

/* Whether the string is safe to use as a name or namespace in a path. */
bool dc_kube_is_name(const char *s);
