// SPDX-License-Identifier: Apache-2.0
/*
 * claims/hidden_claim.h - the objects and patches that we send: the hidden claim, the marks on it, the rebind.
 *
 * The hidden claim is made whole in one request and not written before it is Bound: kube-controller-manager's
 * own update of it would conflict, which it gets over only at its 15 s resync.
 *
 * The hidden claim's annotation "source" says what the source was when the hidden claim was made, so that source is not needed any more:
 *     {"kind":"Import","name":NAME,"uid":UID,"generation":N,"validator":ETAG,"spec":{...}}
 * and of a Clone also "clone":{"way":"csi" or "copy","why":WHY,"volume":NAME,"origin":UID}, with "replays":true
 * and "expands":true if so.
 * A claim that is cloned from the cache of its Import has that too, and the spec of such a Clone in place of the Import's.
 * "labels" are those that a container image has for the claim. It holds names of Secrets, never their content.
 */
#pragma once
#include <stdint.h>

#include "base/program/opts.h"
#include "base/text/json.h"
#include "decant/err.h"
#include "plan/plan.h"
#include "runtime/storage/destroy.h"

/* On a static PV: the UID of the temporary PVC that last populated it. */
#define DC_NOTE_LAST_ATTEMPT DC_PREFIX "last-attempt"

/* How a Clone is done. All "" where there is none. */
struct dc_hidden_claim_clone {
    enum dc_strategy strategy;
    const char *why;
    bool replays;         /* COPY: a pod has that volume writable, for its journal */
    bool expands;         /* CSI: its volume is expanded once it is bound */
    bool read_only;       /* CSI: its volume is a view of the snapshot, and is never written */
    const char *snapshot; /* CSI: of the hidden namespace */
    const char *claim;    /* CSI: what is cloned in place of a snapshot; NULL: nothing */
    const char *volume;   /* COPY: the PersistentVolume that is read */
    const char *origin;   /* UID of the claim or snapshot that the source names */
    const char *node;     /* from where that, or the snapshot, can be reached */
};

struct dc_hidden_claim_spec {
    const json_t *claim;        /* The claim */
    const json_t *source;       /* The source */
    const char *volumes_ns;     /* the hidden namespace */
    const char *class;          /* in which its volume is made; NULL: the claim's */
    const char *marked;         /* the static volume that it takes; NULL: none */
    uint64_t bytes;             /* what it asks for; 0: what the claim does */
    const char *node;           /* "": Immediate binding */
    const char *suggested_node; /* With Immediate binding, where to provision; or NULL. */
    const char *from;           /* from where what is copied is read; "", NULL: node */
    const char *bundle;         /* of the agents on those nodes; NULL: Decant's own */
    const char *validator;      /* of the source, from the probe */
    json_t *labels;             /* ... that it has for the claim; NULL: none */
    unsigned attempt;           /* from 1 */
    struct dc_route route;
    bool reuses_volume; /* An earlier attempt has written the static volume. */
    const struct dc_hidden_claim_clone *clone; /* NULL: the source is no Clone */
    const char
        *cached; /* the claim of the cached volume that the data comes from; NULL: none */
    const json_t *used_spec; /* to note: a Clone of that, or the Import of a backup; or */
    const json_t *spare;     /* ... in this PersistentVolume of a spare */
    const char *provisioner; /* who makes the volume; NULL: Kubernetes names it */
    bool at_risk; /* it alone may give the hidden claim a volume: see agents/new_volume.h */
};

/* All of these: *ret is a new reference; DC_NO_MEMORY. */
int dc_hidden_claim_make(const struct dc_hidden_claim_spec *spec, json_t **ret,
                         struct dc_err *err);

/*
 * Bodies of JSON Patches, with tests that the object is still the one that was planned on: for the hidden claim
 * that no other attempt has been recorded.
 */
int dc_hidden_claim_record_fill(const json_t *hidden, const struct dc_action *a,
                                const char *bundle, bool starts_over, json_t **ret,
                                struct dc_err *err); /* starts_over: without a checkpoint */
/* It asks for as much as the claim. */
int dc_hidden_claim_expand(const json_t *hidden, const json_t *claim, json_t **ret,
                           struct dc_err *err);
int dc_hidden_claim_record_checkpoint(const json_t *hidden, const char *text, json_t **ret,
                                      struct dc_err *err);
struct dc_fill_result {
    const char *digest, *content_sum; /* "": none */
    json_t *labels;                   /* for the claim; NULL: none */
};
/* releases: our finalizer off the hidden claim with it. */
int dc_hidden_claim_record_done(const json_t *hidden, const struct dc_fill_result *result,
                                bool releases, json_t **ret, struct dc_err *err);
/* Whether it is marked with the digest of a cached volume's fill. */
bool dc_hidden_claim_inherits_digest(const json_t *hidden);
int dc_hidden_claim_record_writer(const json_t *hidden, const char *node, json_t **ret,
                                  struct dc_err *err);
int dc_hidden_claim_record_failed(const json_t *hidden, const struct dc_report *report,
                                  json_t **ret, struct dc_err *err);
/*
 * Our finalizer off the hidden claim. unused: Kubernetes' own as well, so that the claim is gone at once: kube-controller-manager
 * takes that off one claim after the other, and everybody's claims wait behind many of ours.
 */
int dc_hidden_claim_release(const json_t *hidden, bool unused, json_t **ret,
                            struct dc_err *err);
/* Our finalizer on the claim, and off; unused: as above. */
int dc_claim_mark(const json_t *claim, json_t **ret, struct dc_err *err);
int dc_claim_release(const json_t *claim, bool unused, json_t **ret, struct dc_err *err);
/*
 * The volume to the claim; holds only while the volume is unchanged, the hidden claim's, and not about to be reclaimed. The volume gets the claim's access modes when none of them can be
 * written by: the hidden claim asked for another one, to be filled. What a node has not done yet of an expansion is handed on to the claim.
 * The volume of a spare that the hidden claim names is taken from that spare's claim.
 * disposable is the evidence that the volume is private and unused. Without it no reclaim policy is weakened.
 */
int dc_volume_rebind(const json_t *volume, const json_t *hidden, const json_t *claim,
                     struct dc_permit permit, json_t **ret, struct dc_err *err);
/* The selected node off the claim; holds only while it is this node. */
int dc_claim_strip_node(const json_t *claim, const char *node, json_t **ret,
                        struct dc_err *err);

/*
 * Our VolumeAttachment of the volume, for drivers that attach (attachRequired). Its name is not the one that kubelet and the
 * attach/detach controller compute: that controller deletes objects of its own name that no pod asks for, whoever made them.
 */
#define DC_ATTACHMENT_NAME_SIZE 80

/* "decant-" and 64 hex digits, of the hidden claim's UID and the node: the same for each try there. "": failed. */
const char *dc_attachment_name(const char *hidden_uid, const char *node,
                               char ret[DC_ATTACHMENT_NAME_SIZE]);

/* The object to create. volume is the PersistentVolume. DC_BAD_INPUT: it is no CSI volume. */
int dc_attachment_make(const json_t *hidden, const json_t *volume, const char *node,
                       json_t **ret, struct dc_err *err);
