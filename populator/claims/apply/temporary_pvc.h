// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/temporary_pvc.h - builds the temporary PVC, the patches that record progress on
 * it, and the patch that rebinds its PV.
 *
 * The temporary PVC is created complete, and is normally not updated before it is Bound. An
 * update would conflict with that of kube-controller-manager, which retries only at its
 * 15-second resync.
 *
 * The "source" annotation holds a copy of the source object, so that a fill can continue
 * without it:
 *
 *     {"kind":"Import","name":NAME,"uid":UID,"generation":N,"validator":ETAG,"spec":{...}}
 *
 * A Clone adds "clone":{"way":"csi" or "copy","why":WHY,"volume":NAME,"origin":UID}, with
 * "replays":true and "expands":true where they apply. A PVC that is cloned from a cache has
 * that member too, and a Clone's spec instead of the Import's. "labels" holds the labels that a
 * container image provides for the PVC. The annotation contains names of Secrets, but never
 * their content.
 */
#pragma once
#include <stdint.h>

#include "base/program/opts.h"
#include "base/text/json.h"
#include "decant/err.h"
#include "plan/plan.h"
#include "runtime/storage/destroy.h"

/* On a static PV: the UID of the temporary PVC that last populated it. */
#define DC_ANNOTATION_LAST_ATTEMPT DC_PREFIX "last-attempt"

/* How a Clone is carried out. Unused strings are "" unless stated otherwise. */
struct dc_temporary_pvc_clone {
    enum dc_strategy strategy;
    const char *why;
    /* For a copy: the worker pod mounts the source writable, to replay its journal. */
    bool replays;
    bool awaits_source; /* For a copy: the first fill is recorded later. */
    bool expands;       /* For a CSI clone: the volume is expanded after it is bound. */
    /* If the volume is to be a read-only view: the snapshot's source PV. Otherwise NULL. */
    const char *view_of;
    /* For a CSI clone: the source's size, which is where any extra space begins. */
    uint64_t source_bytes;
    /* Describes the file metadata that the clone may lose, or NULL. */
    const char *not_preserved;
    const char *kept_route; /* The value of DC_ANNOTATION_KEPT_ROUTE, or NULL. */
    const char *snapshot;   /* For a CSI clone: the VolumeSnapshot in the volumes namespace. */
    const char *claim;  /* For a CSI clone: the PVC to clone instead of a snapshot, or NULL. */
    const char *volume; /* For a copy: the PV to read. */
    const char *origin; /* The UID of the PVC or VolumeSnapshot that the Clone references. */
    const char *node;   /* A node that can reach the source. */
};

struct dc_temporary_pvc_spec {
    const json_t *claim;        /* The user's PVC. */
    const json_t *source;       /* The Import, Clone or Upload. */
    const char *volumes_ns;     /* The namespace of temporary PVCs. */
    const char *class;          /* The StorageClass, or NULL for that of the user's PVC. */
    const char *static_volume;  /* The name of the static PV to bind, or NULL. */
    uint64_t bytes;             /* The size to request, or 0 for that of the user's PVC. */
    struct dc_growth growth;    /* Zeros, unless the size was raised for the files to fit. */
    const char *node;           /* The selected node, or "" for Immediate binding. */
    const char *suggested_node; /* With Immediate binding, where to provision; or NULL. */
    /* The node that serves the source, or "" or NULL if no second node is involved. */
    const char *source_node;
    /*
     * Identifies the agents that ship with the CSI driver, or NULL to use Decant's own agents.
     */
    const char *bundle;
    const char *validator; /* The version of the source that the probe found. */
    json_t *labels;        /* The labels that the source provides for the PVC, or NULL. */
    unsigned attempt;      /* Starts at 1. */
    struct dc_route route;
    bool reuses_volume; /* An earlier attempt has written the static volume. */
    const struct dc_temporary_pvc_clone *clone; /* NULL unless the PVC is cloned. */
    const char *cached; /* The name of the cache PVC that provides the data, or NULL. */
    /*
     * If set, this spec is recorded instead of the source's: a Clone of the cached volume, or
     * the Import of a backup.
     */
    const json_t *used_spec;
    const json_t *spare; /* The pre-populated PV (spare) to take from the cache, or NULL. */
    /* The provisioner to annotate the PVC with, or NULL to leave that to Kubernetes. */
    const char *provisioner;
    /*
     * Kubernetes could bind the PVC to an existing PV, which must be prevented. See
     * shared/volumes/new_pv_binding.h.
     */
    bool may_bind_existing_volume;
};

/*
 * Builds the temporary PVC. Like all builders below, it returns a new reference in `*ret`, or
 * fails with DC_INTERNAL if a value is missing or not valid UTF-8.
 */
int dc_temporary_pvc_make(const struct dc_temporary_pvc_spec *spec, json_t **ret,
                          struct dc_err *err);

/*
 * The "record" functions build JSON Patches that fail if the temporary PVC has been replaced,
 * or if another generation has been recorded on it.
 *
 * This one records the node and generation of the next fill. `starts_over` clears the
 * checkpoint.
 */
int dc_temporary_pvc_record_fill(const json_t *temporary_pvc, const struct dc_action *a,
                                 const char *bundle, bool starts_over, json_t **ret,
                                 struct dc_err *err);
/* Builds a patch that raises the temporary PVC's size to that of the user's PVC. */
int dc_temporary_pvc_expand(const json_t *temporary_pvc, const json_t *claim, json_t **ret,
                            struct dc_err *err);
int dc_temporary_pvc_record_checkpoint(const json_t *temporary_pvc, const char *text,
                                       json_t **ret, struct dc_err *err);
struct dc_fill_result {
    const char *digest, *content_sum; /* Each is "" if unknown. */
    json_t *labels;                   /* Labels for the user's PVC, or NULL. */
    const char *left_out;             /* "" if nothing was left out. */
};
/*
 * Builds a patch that adds the completion marker. With `releases`, it also removes our
 * finalizer.
 */
int dc_temporary_pvc_record_done(const json_t *temporary_pvc,
                                 const struct dc_fill_result *result, bool releases,
                                 json_t **ret, struct dc_err *err);
/* Whether the recorded checksum was copied from a cached volume, not computed for this PVC. */
bool dc_temporary_pvc_inherits_digest(const json_t *temporary_pvc);
int dc_temporary_pvc_record_writer(const json_t *temporary_pvc, const char *node, json_t **ret,
                                   struct dc_err *err);
int dc_temporary_pvc_record_failed(const json_t *temporary_pvc, const struct dc_report *report,
                                   json_t **ret, struct dc_err *err);
/*
 * Builds a patch that removes our finalizer from the temporary PVC. With `unused`, it also
 * removes the pvc-protection finalizer: kube-controller-manager does that one PVC at a time, so
 * many of ours would delay everyone else's.
 */
int dc_temporary_pvc_release(const json_t *temporary_pvc, bool unused, json_t **ret,
                             struct dc_err *err);
/*
 * These build patches that add our finalizer to the user's PVC, and remove it. With `unused`,
 * the pvc-protection finalizer is removed too.
 */
int dc_claim_add_finalizer(const json_t *claim, json_t **ret, struct dc_err *err);
int dc_claim_release(const json_t *claim, bool unused, json_t **ret, struct dc_err *err);
/*
 * Builds the patch that moves the PV to the user's PVC. The patch fails unless the PV is
 * unchanged, and is Bound to the temporary PVC or to the spare that it has reserved.
 *
 * The PV gets the access modes of a read-only PVC, since it was provisioned as writable. A
 * pending expansion on the node is left to the user's PVC. The reclaim policy is weakened only
 * if `permit` allows deletion.
 */
int dc_volume_rebind(const json_t *volume, const json_t *temporary_pvc, const json_t *claim,
                     struct dc_permit permit, json_t **ret, struct dc_err *err);
/*
 * Builds a patch that removes the PVC's selected-node annotation, provided that it is still
 * `node`.
 */
int dc_claim_clear_selected_node(const json_t *claim, const char *node, json_t **ret,
                                 struct dc_err *err);

/*
 * Our VolumeAttachments are named differently from those of Kubernetes, because the
 * attach/detach controller deletes any attachment with its own naming scheme that no pod needs.
 */
#define DC_ATTACHMENT_NAME_SIZE 80

/*
 * Returns "decant-" and the SHA-256 of the temporary PVC's UID and the node, or "" on failure.
 */
const char *dc_attachment_name(const char *temporary_pvc_uid, const char *node,
                               char ret[DC_ATTACHMENT_NAME_SIZE]);

/*
 * Builds our VolumeAttachment for a PV. Fails with DC_BAD_INPUT if the PV is not a CSI volume.
 */
int dc_attachment_make(const json_t *temporary_pvc, const json_t *volume, const char *node,
                       json_t **ret, struct dc_err *err);
/* Takes the next step to remove our VolumeAttachment without detaching the volume. */
void dc_attachment_hand_over(const json_t *ours, struct dc_outcome *out);

/* Whether an export or a drill has created the PVC, and deletes it after use. */
bool dc_is_scratch_claim(const json_t *claim);
