// SPDX-License-Identifier: Apache-2.0
/* runtime/names.h - the names, labels, annotations and finalizers of Decant's objects. */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/text/json.h"
#include "runtime/cdi_names.h"

#define DC_CONTROLLER "decant-controller"
#define DC_PREFIX     "populator.cdi.kubevirt.io/"

#define DC_CLAIM_FINALIZER         DC_PREFIX "populate-target-protection"
#define DC_TEMPORARY_PVC_FINALIZER DC_PREFIX "prime-protection"
#define DC_DATAVOLUME_FINALIZER    DC_PREFIX "claim-protection"

/*
 * Label on the CRDs that Decant installs in other projects' API groups. Unlike
 * app.kubernetes.io/part-of, installers do not overwrite it.
 */
#define DC_LABEL_SERVED_BY DC_PREFIX "served-by"
/*
 * Annotation on a DataImportCron's image, with its own name. A copy inherits it, and is
 * recognised by the mismatch.
 */
#define DC_ANNOTATION_IMAGE_NAME DC_PREFIX "image-name"

/* Path, in the worker image, of the program that writes and verifies test volumes. */
#define DC_WITNESS "/usr/lib/decant/decant-witness"

/*
 * The Secret with the agents' certificate, in Decant's namespace and in that of each CSI driver
 * with bundled agents.
 */
#define DC_AGENT_SECRET "decant-node-tls"
/*
 * "NAMESPACE/NAME" of a set of agents bundled with a CSI driver. Set on the CSIDriver, and on
 * each temporary PVC that they populate.
 */
#define DC_ANNOTATION_BUNDLE DC_PREFIX "bundle"
/* On pods with a bundled agent: the name of the bundle, and the agent's port. */
#define DC_LABEL_BUNDLE          DC_PREFIX "bundle-name"
#define DC_ANNOTATION_AGENT_PORT DC_PREFIX "agent-port"

/* Labels on a temporary PVC. */
#define DC_LABEL_MANAGED_BY DC_PREFIX "managed-by"
#define DC_LABEL_CLAIM_NS   DC_PREFIX "claim-namespace"
#define DC_LABEL_CLAIM_NAME DC_PREFIX "claim-name"
#define DC_LABEL_CLAIM_UID  DC_PREFIX "claim-uid"
#define DC_LABEL_NO_BACKUP  "velero.io/exclude-from-backup"
/* Additional labels on a worker pod. */
#define DC_LABEL_TEMPORARY_PVC_UID DC_PREFIX "prime-uid"
/* The temporary PVC's fencing generation when the pod was created. */
#define DC_LABEL_GENERATION DC_PREFIX "generation"

/* Annotations on a temporary PVC. */
#define DC_ANNOTATION_CLAIM DC_PREFIX "claim" /* "namespace/name" of the user's PVC. */
/* The temporary PVC's copy of its Import, Clone or Upload; see claims/apply/temporary_pvc.h. */
#define DC_ANNOTATION_SOURCE DC_PREFIX "source"
#define DC_ANNOTATION_NODE   DC_PREFIX "node" /* The node that populates the volume. */
/* The node whose agent exports the source, or waits for the upload. */
#define DC_ANNOTATION_FROM DC_PREFIX "from"
/* Fencing token of the latest attempt to write the volume. */
#define DC_ANNOTATION_GENERATION DC_PREFIX "generation"
/* The fencing generation for which a client is sending upload data. */
#define DC_ANNOTATION_SENDS DC_PREFIX "sends"
/* Which of the temporary PVCs for the user's PVC this is, counting from 1. */
#define DC_ANNOTATION_ATTEMPT DC_PREFIX "attempt"
/*
 * Users change this on their PVC to request a retry. The temporary PVC records the value that
 * it started with.
 */
#define DC_ANNOTATION_RETRY DC_PREFIX "retry"
/* Completion marker, also set on the PV: the digest, or a note that none was requested. */
#define DC_ANNOTATION_POPULATED \
    DC_PREFIX                   \
    "populated"
/* What the fill could not store as the source has it, for the Population's status.leftOut. */
#define DC_ANNOTATION_LEFT_OUT DC_PREFIX "left-out"
/* A permanent failure, as {"reason", "message", "error"}. */
#define DC_ANNOTATION_FAILED DC_PREFIX "failed"
/* The worker pod's checkpoint, from which another pod can resume. */
#define DC_ANNOTATION_CHECKPOINT DC_PREFIX "checkpoint"
/* "worker" if one worker pod populates the volume, and "workers" if two do. */
#define DC_ANNOTATION_MODE DC_PREFIX "mode"

/*
 * On a temporary PVC: the namespace of the proxy PVC that provisions its volume. See
 * observe/proxy_pvc.h.
 */
#define DC_ANNOTATION_MADE_IN DC_PREFIX "made-in"
/* The temporary PVC uses a static PV: "true", or "reused" after an earlier attempt. */
#define DC_ANNOTATION_STATIC DC_PREFIX "static"
/* Label on a static PV. With "true", an administrator allows Decant to populate it once. */
#define DC_LABEL_FILLABLE DC_PREFIX "fillable"
/* Label on Decant's own PVCs in users' namespaces, which belong to no workload. */
#define DC_LABEL_TEMPORARY DC_PREFIX "temporary"

/* Annotations on the user's PVC. */
#define DC_ANNOTATION_IMMEDIATE DC_PREFIX "immediate" /* Do not wait for a consumer. */
/* CDI's equivalent of DC_ANNOTATION_IMMEDIATE. */
#define DC_ANNOTATION_CDI_IMMEDIATE "cdi.kubevirt.io/storage.bind.immediate.requested"
#define DC_ANNOTATION_MANIFEST      "kubectl.kubernetes.io/last-applied-configuration"
/* The name of the bound PV, to accept it although it was not populated. See claim_data.h. */
#define DC_ANNOTATION_ACCEPT_VOLUME DC_PREFIX "accept-volume"
/* The size of disk.img, as a quantity. */
#define DC_ANNOTATION_DISK_SIZE DC_PREFIX "disk-size"
/* Provision the volume near that of this PVC in the same namespace. */
#define DC_ANNOTATION_NEAR_CLAIM DC_PREFIX "near-claim"
/* "WORKLOAD/REPLICA". The PVCs of one replica are placed on the same node. */
#define DC_ANNOTATION_PLACEMENT DC_PREFIX "placement"
/*
 * Set to "true" on PVCs that use the CDI annotations in cdi_names.h, so that a controller can
 * select them.
 */
#define DC_LABEL_UPLOAD_TARGET DC_PREFIX "upload-target"
#define DC_LABEL_ANNOTATED     DC_PREFIX "annotated-source"
/*
 * Annotations on a temporary VolumeSnapshot and its VolumeSnapshotContent. DC_ANNOTATION_ORIGIN
 * is also set on objects created from it for copying.
 */
/* UIDs of the PVCs that need it, space-separated. */
#define DC_ANNOTATION_FOR    DC_PREFIX "for"
#define DC_ANNOTATION_ORIGIN DC_PREFIX "origin" /* UID of the source PVC or snapshot. */

/* Annotation on a second PV for the same storage as a source's PV: the name of the original. */
#define DC_ANNOTATION_DUPLICATE_PV_OF DC_PREFIX "twin-of"

/* Annotation of a worker pod: a hash of the PodTemplate that it was made from. */
#define DC_ANNOTATION_TEMPLATE DC_PREFIX "template"

/*
 * Annotation in the worker PodTemplate. "false" disables mounting container images as volumes.
 */
#define DC_ANNOTATION_IMAGE_VOLUMES DC_PREFIX "image-volumes"
/*
 * Annotation in the worker PodTemplate. "true" means that its decant-node can populate several
 * volumes, so PVCs may share a pod.
 */
#define DC_ANNOTATION_SHARED_PODS DC_PREFIX "shared-pods"

/* Annotation on a DataImportCron: the checksumFile to use when polling its source. */
#define DC_ANNOTATION_CHECKSUM_FILE DC_PREFIX "checksum-file"
/*
 * Annotation on a DataVolume: the checksum for its Import, where spec.source has no such field.
 */
#define DC_ANNOTATION_CHECKSUM DC_PREFIX "checksum"

/* Annotation on a populated PV: "namespace/name" of its Import, Clone or Upload. */
#define DC_ANNOTATION_POPULATED_FROM DC_PREFIX "populated-from"

/* Names defined by Kubernetes. */
#define DC_PROTECTION_FINALIZER           "kubernetes.io/pvc-protection"
#define DC_ANNOTATION_PROVISIONER         "volume.kubernetes.io/storage-provisioner"
#define DC_ANNOTATION_SELECTED_NODE       "volume.kubernetes.io/selected-node"
#define DC_ANNOTATION_BIND_COMPLETED      "pv.kubernetes.io/bind-completed"
#define DC_ANNOTATION_PROVISIONED_BY      "pv.kubernetes.io/provisioned-by"
#define DC_ANNOTATION_BETA_CLASS          "volume.beta.kubernetes.io/storage-class"
#define DC_ANNOTATION_BETA_PROVISIONER    "volume.beta.kubernetes.io/storage-provisioner"
#define DC_ANNOTATION_BOUND_BY_CONTROLLER "pv.kubernetes.io/bound-by-controller"
/*
 * With --node-deployment, this label selects the node whose csi-snapshotter handles the
 * snapshot.
 */
#define DC_LABEL_SNAPSHOT_NODE "snapshot.storage.kubernetes.io/managed-by"

/* Fits a 36-character UUID. Longer UIDs are truncated. */
#define DC_UID_SIZE                  40
#define DC_TEMPORARY_PVC_NAME_SIZE   (DC_UID_SIZE + 8)
#define DC_TEMPORARY_PVC_NAME_PREFIX "prime-"
/*
 * Return the temporary PVC's name, "prime-<uid>". An overlong UID, which does not occur in
 * practice, is truncated.
 */
const char *dc_temporary_pvc_name(const char *uid, char ret[DC_TEMPORARY_PVC_NAME_SIZE]);

/* A worker's name in its certificate: "decant-worker-" plus the temporary PVC's UID. */
#define DC_WORKER_NAME_SIZE (DC_UID_SIZE + 16)
const char *dc_worker_name(const char *temporary_pvc_uid, char ret[DC_WORKER_NAME_SIZE]);

#define DC_SHARED_SNAPSHOT_NAME_SIZE (DC_UID_SIZE + 8)

/* Name prefix of the PVC that a clone is copied from. The UID of the user's PVC follows. */
#define DC_COPY_SOURCE_NAME_PREFIX "source-"

/* Name prefix of a DataVolume's Import, Clone or Upload. The DataVolume's UID follows. */
#define DC_DATAVOLUME_SOURCE_PREFIX "datavolume-"
/*
 * Name prefix of the source that is generated for a PVC with CDI's annotations. A UID follows.
 */
#define DC_CLAIM_SOURCE_PREFIX "claim-"

/* Label on scheduled WorkloadSnapshots: dc_label_value() of the schedule's name. */
#define DC_LABEL_SCHEDULE "protection.decant.dev/schedule"

/* Prefix of a VolumeExport's ID on the agents. The export's UID follows. */
#define DC_EXPORT_ID_PREFIX "export-"
/* Label with a VolumeExport's UID, on its worker pod and that pod's PVC and PV. */
#define DC_LABEL_EXPORT_UID "protection.decant.dev/export-uid"
/*
 * Name prefix of the Import and PVC of a restore test (drill), and their label with the
 * VolumeExport's UID.
 */
#define DC_DRILL_PREFIX   "drill-"
#define DC_LABEL_DRILL_OF "protection.decant.dev/drill-of"
/* Annotation on the PVCs in a partial backup's manifests: the volumes that are missing. */
#define DC_ANNOTATION_NOT_EXPORTED "protection.decant.dev/not-exported"
/* Annotation on objects created by `decant backups recover`: "BACKUP/CHECKSUM". */
#define DC_ANNOTATION_RECOVERED_FROM "protection.decant.dev/recovered-from"

/*
 * Name prefix of a nonexistent PVC, for which a PV that is not ours is reserved while we give
 * it back. The UID of the user's PVC follows.
 */
#define DC_RETURNED_NAME_PREFIX "returned-"
#define DC_RETURNED_NAME_SIZE   (DC_UID_SIZE + 12)

#define DC_LABEL_SIZE 64
/*
 * Convert a name of any length to a label value. A long name is truncated, and gets a hash
 * suffix.
 */
const char *dc_label_value(const char *name, char ret[DC_LABEL_SIZE]);

/* Buffer size for a PVC's "namespace/name", which agents accept and store on disk. */
#define DC_CLAIM_TEXT_SIZE 256
/* Format "namespace/name" for display, truncating it with "..." if necessary. */
const char *dc_claim_text(const char *ns, const char *name, char ret[DC_CLAIM_TEXT_SIZE]);

/*
 * Annotation on a PVC that references one of CDI's populator kinds: the name of the equivalent
 * Decant source, "claim-UID". Only the controller for those kinds sets it, and the UID makes it
 * invalid on a copy of the PVC.
 */
#define DC_ANNOTATION_TRANSLATED DC_PREFIX "translated-to"
bool dc_is_translated(const json_t *claim);
/*
 * Whether dataSourceRef references a VolumeImportSource, VolumeUploadSource or
 * VolumeCloneSource.
 */
bool dc_references_cdi_source(const json_t *claim);

/*
 * Whether Decant provides the PVC's volume. It does if dataSourceRef is in Decant's API group
 * or has been translated to it, or if it needs an implicit source (restored_claim.h). It never
 * does if Velero's data mover supplies the PV.
 */
bool dc_is_our_claim(const json_t *claim);

/*
 * Annotation on a PVC: an Import that populates it instead of its dataSourceRef. This lets a
 * recovered PVC keep the immutable dataSourceRef of its original manifest.
 */
#define DC_ANNOTATION_RECOVER_FROM DC_PREFIX "recover-from"
/*
 * Return the kind or name of the PVC's source, or "" if it has none.
 * DC_ANNOTATION_RECOVER_FROM, DC_ANNOTATION_TRANSLATED and the in-memory sources of
 * storage/restored_claim.h take precedence over dataSourceRef.
 */
const char *dc_claim_source_kind(const json_t *claim);
const char *dc_claim_source_name(const json_t *claim);
/* Whether the PVC's source is an Upload. */
bool dc_takes_upload(const json_t *claim);
/* Which data source field of a PVC the API server has silently dropped. */
enum dc_dropped {
    DC_DROPPED_NOTHING,
    DC_DROPPED_SOURCE, /* dataSource, which does not support custom kinds. */
    /*
     * All of dataSourceRef, because it has a namespace and CrossNamespaceVolumeDataSource is
     * disabled.
     */
    DC_DROPPED_NAMESPACE,
};
/*
 * Detect a dropped reference to one of our kinds from kubectl's last-applied annotation.
 * Without that, use managedFields. They do not show the API group, but another populator's
 * volume would be just as empty.
 */
enum dc_dropped dc_dropped_source(const json_t *claim);
/*
 * Whether the object's labels show that Decant created it for a user's PVC. If so, *ret_uid
 * borrows that PVC's UID.
 */
bool dc_is_ours(const json_t *object, const char **ret_uid);
/* Whether this is a temporary PVC: in `volumes_ns`, and with Decant's labels. */
bool dc_is_temporary_pvc(const json_t *claim, const char *volumes_ns);
