// SPDX-License-Identifier: Apache-2.0
/* runtime/names.h - the names by which our objects and marks are known in the cluster. */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/text/json.h"
#include "runtime/cdi_names.h"

#define DC_CONTROLLER "decant-controller"
#define DC_PREFIX     "populator.cdi.kubevirt.io/"

#define DC_CLAIM_FINALIZER        DC_PREFIX "populate-target-protection"
#define DC_HIDDEN_CLAIM_FINALIZER DC_PREFIX "prime-protection"
#define DC_DATAVOLUME_FINALIZER   DC_PREFIX "claim-protection"

/* On our CRDs in the API groups of other projects. Unlike part-of, no installer overwrites it. */
#define DC_LABEL_SERVED_BY DC_PREFIX "served-by"
/* On an image of a DataImportCron: its name. A copy has the annotation too, and another name. */
#define DC_NOTE_IMAGE_NAME DC_PREFIX "image-name"

/* In the image of worker pods. */
#define DC_WITNESS "/usr/lib/decant/decant-witness"

/* The agents' certificate, in Decant's namespace and in that of each bundle. */
#define DC_AGENT_SECRET "decant-node-tls"
/* On a CSIDriver, "NAMESPACE/NAME": its agents. On a hidden claim: those that have its fill. */
#define DC_NOTE_BUNDLE DC_PREFIX "bundle"
/* On the pods of a bundle: NAME, and the port on which their agent listens. */
#define DC_LABEL_BUNDLE    DC_PREFIX "bundle-name"
#define DC_NOTE_AGENT_PORT DC_PREFIX "agent-port"

/* Labels of P. */
#define DC_LABEL_MANAGED_BY DC_PREFIX "managed-by"
#define DC_LABEL_CLAIM_NS   DC_PREFIX "claim-namespace"
#define DC_LABEL_CLAIM_NAME DC_PREFIX "claim-name"
#define DC_LABEL_CLAIM_UID  DC_PREFIX "claim-uid"
#define DC_LABEL_NO_BACKUP  "velero.io/exclude-from-backup"
/* ... and of a worker pod, beside them. */
#define DC_LABEL_HIDDEN_CLAIM_UID DC_PREFIX "prime-uid"
#define DC_LABEL_GENERATION       DC_PREFIX "generation" /* P's when the pod was made */

/* Annotations of P. */
#define DC_NOTE_CLAIM  DC_PREFIX "claim"  /* namespace/name of U                       */
#define DC_NOTE_SOURCE DC_PREFIX "source" /* S as it was used: see claims/hidden_claim.h     */
#define DC_NOTE_NODE   DC_PREFIX "node"   /* where the fill runs                       */
#define DC_NOTE_FROM \
    DC_PREFIX "from" /* whose agent exports the source, or waits for an upload */
#define DC_NOTE_GENERATION \
    DC_PREFIX "generation"                /* fencing number of the latest fill         */
#define DC_NOTE_SENDS   DC_PREFIX "sends" /* the generation for which somebody sends an upload */
#define DC_NOTE_ATTEMPT DC_PREFIX "attempt" /* which P of U this is, from 1              */
#define DC_NOTE_RETRY   DC_PREFIX "retry"   /* on U: a person's wish; on P: U's then     */
#define DC_NOTE_POPULATED \
    DC_PREFIX             \
    "populated" /* completion marker: the digest, or that none was asked for; also on V */
#define DC_NOTE_FAILED DC_PREFIX "failed" /* {"reason","message"}: ended for good      */
#define DC_NOTE_CHECKPOINT \
    DC_PREFIX "checkpoint" /* of the pod that fills: from where another one can go on */
#define DC_NOTE_MODE DC_PREFIX "mode" /* "worker": a pod of ours fills it; "workers": two */

/* The namespace of its proxy PVC: see observe/proxy_claim.h. */
#define DC_NOTE_MADE_IN DC_PREFIX "made-in"
/* It references a fillable static volume: "true", or "reused" after an earlier attempt. */
#define DC_NOTE_STATIC DC_PREFIX "static"
/* Label of a static PersistentVolume, "true": an administrator allows one fill of it. */
#define DC_LABEL_FILLABLE DC_PREFIX "fillable"
/* Label of our claims in users' namespaces that belong to no workload. */
#define DC_LABEL_TEMPORARY DC_PREFIX "temporary"

/* Annotations of U. */
#define DC_NOTE_IMMEDIATE     DC_PREFIX "immediate" /* fill it before anybody uses it */
#define DC_NOTE_CDI_IMMEDIATE "cdi.kubevirt.io/storage.bind.immediate.requested" /* the same */
#define DC_NOTE_MANIFEST      "kubectl.kubernetes.io/last-applied-configuration"
/* The name of its volume, which nobody has filled: its owner takes it as it is. See claim_data.h. */
#define DC_NOTE_ACCEPT_VOLUME DC_PREFIX "accept-volume"
#define DC_NOTE_DISK_SIZE     DC_PREFIX "disk-size"  /* of its disk.img, a quantity */
#define DC_NOTE_NEAR_CLAIM    DC_PREFIX "near-claim" /* a claim of its namespace */
#define DC_NOTE_PLACEMENT     DC_PREFIX "placement"  /* "WORKLOAD/REPLICA" */
/* Labels of claims with the annotations of cdi_names.h, "true": so that they can be watched. */
#define DC_LABEL_UPLOAD_TARGET DC_PREFIX "upload-target"
#define DC_LABEL_ANNOTATED     DC_PREFIX "annotated-source"
/* Annotations of a snapshot in the hidden namespace, and of its content; ORIGIN also of what is made
 * from it to be copied. */
#define DC_NOTE_FOR    DC_PREFIX "for" /* UIDs of the U's that it is for, with blanks between */
#define DC_NOTE_ORIGIN DC_PREFIX "origin" /* UID of the claim or snapshot that it is of */

/* Annotation of the twin of a source's PersistentVolume: the name of that */
#define DC_NOTE_SECOND_VOLUME_OF DC_PREFIX "twin-of"

/* Annotation of a worker pod: a hash of the PodTemplate that it was made from. */
#define DC_NOTE_TEMPLATE DC_PREFIX "template"

/* Annotation of pods in that PodTemplate, "false": container images are not mounted as volumes. */
#define DC_NOTE_IMAGE_VOLUMES DC_PREFIX "image-volumes"
/* ..., "true": its decant-node fills several volumes, so that claims may share a pod. */
#define DC_NOTE_SHARED_PODS DC_PREFIX "shared-pods"

/* Annotation of a DataImportCron: checksumFile of its polls. */
#define DC_NOTE_CHECKSUM_FILE DC_PREFIX "checksum-file"
/* Annotation of a DataVolume: checksum of its Import, for sources that have no such field. */
#define DC_NOTE_CHECKSUM DC_PREFIX "checksum"

/* Annotation of V: "namespace/name" of S. */
#define DC_NOTE_POPULATED_FROM DC_PREFIX "populated-from"

/* The cluster's own. */
#define DC_PROTECTION_FINALIZER \
    "kubernetes.io/pvc-protection" /* on claims, for the pods that use them */
#define DC_NOTE_PROVISIONER         "volume.kubernetes.io/storage-provisioner"
#define DC_NOTE_SELECTED_NODE       "volume.kubernetes.io/selected-node"
#define DC_NOTE_BIND_COMPLETED      "pv.kubernetes.io/bind-completed"
#define DC_NOTE_PROVISIONED_BY      "pv.kubernetes.io/provisioned-by"
#define DC_NOTE_BETA_CLASS          "volume.beta.kubernetes.io/storage-class"
#define DC_NOTE_BETA_PROVISIONER    "volume.beta.kubernetes.io/storage-provisioner"
#define DC_NOTE_BOUND_BY_CONTROLLER "pv.kubernetes.io/bound-by-controller"

#define DC_UID_SIZE                 40 /* UUIDs: 36 and an end; what is longer is cut */
#define DC_HIDDEN_CLAIM_NAME_SIZE   (DC_UID_SIZE + 8)
#define DC_HIDDEN_CLAIM_NAME_PREFIX "prime-"
/* "prime-<uid>". A UID that does not fit (none does in practice) is cut. */
const char *dc_hidden_claim_name(const char *uid, char ret[DC_HIDDEN_CLAIM_NAME_SIZE]);

/* "decant-worker-" and the hidden claim's UID: a worker's name in its certificate. */
#define DC_WORKER_NAME_SIZE (DC_UID_SIZE + 16)
const char *dc_worker_name(const char *hidden_uid, char ret[DC_WORKER_NAME_SIZE]);

#define DC_SHARED_SNAPSHOT_NAME_SIZE (DC_UID_SIZE + 8)

#define DC_COPY_SOURCE_NAME_PREFIX \
    "source-" /* of the claim from which is copied, and U's UID */

/* Of the Import, Clone or Upload that is created for a DataVolume, and the DataVolume's UID. */
#define DC_DATAVOLUME_SOURCE_PREFIX "datavolume-"
/* Of the Import or Clone for a claim that names it in annotations, and a UID. */
#define DC_CLAIM_SOURCE_PREFIX "claim-"

/* Label of the WorkloadSnapshots that another one takes on schedule: dc_label_value() of its name. */
#define DC_LABEL_SCHEDULE "protection.decant.dev/schedule"

/* How agents know a VolumeExport, beside fills: this, and its UID. */
#define DC_EXPORT_ID_PREFIX "export-"
/* Label of a worker pod that serves one, of its claim and of its PersistentVolume: the UID. */
#define DC_LABEL_EXPORT_UID "protection.decant.dev/export-uid"
/* Of the Import and the claim by which a drill restores a volume; and their label, with the UID of the VolumeExport. */
#define DC_DRILL_PREFIX   "drill-"
#define DC_LABEL_DRILL_OF "protection.decant.dev/drill-of"
/* Of the claims in the manifests of a partial snapshot: the volumes that it lacks. */
#define DC_NOTE_NOT_EXPORTED "protection.decant.dev/not-exported"
/* Of what `decant backups recover` creates: "FOLDER/CHECKSUM". */
#define DC_NOTE_RECOVERED_FROM "protection.decant.dev/recovered-from"

/* Of a claim that never exists, for which a volume of somebody else is reserved; and U's UID. */
#define DC_RETURNED_NAME_PREFIX "returned-"
#define DC_RETURNED_NAME_SIZE   (DC_UID_SIZE + 12)

#define DC_LABEL_SIZE 64
/* A label value for a name of any length: itself, or its beginning and a hash of the whole. */
const char *dc_label_value(const char *name, char ret[DC_LABEL_SIZE]);

#define DC_CLAIM_TEXT_SIZE 256 /* of "namespace/name", as agents take it and keep it on disk */
/* For people: what is longer is cut, and ends in dots. */
const char *dc_claim_text(const char *ns, const char *name, char ret[DC_CLAIM_TEXT_SIZE]);

/*
 * On a claim that names one of CDI's kinds for populators: the source that stands in for it, "claim-UID". Only a controller
 * that serves those kinds writes it, and it does not hold for a copy of the claim.
 */
#define DC_NOTE_TRANSLATED DC_PREFIX "translated-to"
bool dc_is_translated(const json_t *claim);
/* Whether dataSourceRef references one of those kinds, translated or not. */
bool dc_references_cdi_source(const json_t *claim);

/* Whether a PersistentVolumeClaim's dataSourceRef names a kind of our group, or is translated to one. */
bool dc_is_our_claim(const json_t *claim);

/*
 * On such a claim: an Import that fills it in place of its source. A recovered claim can then
 * keep the dataSourceRef of its manifest, which cannot be changed afterwards.
 */
#define DC_NOTE_RECOVER_FROM DC_PREFIX "recover-from"
/* By these annotations, or by dataSourceRef; "": it has none. */
const char *dc_claim_source_kind(const json_t *claim);
const char *dc_claim_source_name(const json_t *claim);
/* Whether that source is an Upload. */
bool dc_takes_upload(const json_t *claim);
/* How the API server has dropped what a claim names as its source. */
enum dc_dropped {
    DC_DROPPED_NOTHING,
    DC_DROPPED_SOURCE, /* dataSource, which is not for kinds like ours                      */
    DC_DROPPED_NAMESPACE, /* dataSourceRef as a whole, as it has a namespace: the feature
                             CrossNamespaceVolumeDataSource is off                             */
};
/*
 * By the claim's manifest, as kubectl apply has noted it, which names a kind of our group. Without
 * one by managedFields, which do not tell the group: volumes of others are as empty.
 */
enum dc_dropped dc_dropped_source(const json_t *claim);
/* Whether we made it for a claim, by its labels; then *ret_uid is the UID of that U, borrowed. */
bool dc_is_ours(const json_t *object, const char **ret_uid);
/* Whether it is a P: in the hidden namespace, with our label. */
bool dc_is_hidden_claim(const json_t *claim, const char *volumes_ns);
