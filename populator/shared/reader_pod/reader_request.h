// SPDX-License-Identifier: Apache-2.0
/*
 * shared/reader_pod/reader_request.h - how a clone or an export gets a reader pod.
 *
 * A reader pod mounts a user's PVC in the user's namespace, and serves it to one worker pod.
 * The clone or export writes its request on its PVC in the volumes namespace, the "anchor".
 * claims/upkeep/reader_pods.c creates the pod, replaces it if it is lost, and reports on the
 * anchor too. It deletes the pod when the request or the anchor goes away.
 *
 * Users can read the pod's key and run programs in it, so nothing that it sends is trusted.
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "runtime/reader_names.h"
#include "shared/agent_client/pod_lookup.h"

struct dc_reader_request {
    /* The user's PVC. A new PVC of the same name is not read. */
    const char *ns, *claim, *claim_uid;
    const char *transfer_id;   /* The ID of the fill or export that may read. */
    const char *selinux_level; /* That of the pods that use the PVC meanwhile, or NULL. */
    /* Only test that a reader pod can run. It mounts nothing, and is deleted afterwards. */
    bool is_trial;
    /* Read as root, also if the PVC seems to contain only a disk image. */
    bool needs_root;
    bool replays_journal; /* The driver replays the journal only of a writable volume. */
};

/* Parses the anchor's request. The view owns the strings. Returns false if there is none. */
bool dc_reader_get_request(struct dc_view *view, const json_t *anchor,
                           struct dc_reader_request *ret);
/* Queues a patch that sets the anchor's request, or withdraws it if `request` is NULL. */
void dc_reader_set_request(struct dc_outcome *out, const json_t *anchor,
                           const struct dc_reader_request *request);
/* Whether the anchor, or its pod, has exactly this request. */
bool dc_reader_is_requested(const json_t *anchor, const struct dc_reader_request *request);

enum dc_reader_state {
    DC_READER_NONE, /* There is neither a request nor a pod. */
    DC_READER_STARTING,
    DC_READER_READY,  /* The pod runs, and has answered the controller. */
    DC_READER_PASSED, /* The trial has succeeded, and its pod is gone. */
    /* The pod cannot run until somebody acts. Decant keeps trying. */
    DC_READER_BLOCKED,
    DC_READER_ENDING, /* The request is gone, but the pod is not. */
};

struct dc_reader_report {
    enum dc_reader_state state;
    /* The cause and remedy if BLOCKED, or why STARTING takes long. Otherwise "". */
    const char *message;
    /* The rest is set if READY. A replaced pod has another UID and address. */
    struct dc_agent_pod endpoint;
    const char *peer_name; /* The name in the pod's certificate. */
    bool is_root;
};

/* Reports on the anchor's current request. `anchor` may be NULL. The view owns the strings. */
struct dc_reader_report dc_reader_observe(struct dc_view *view, const json_t *anchor);

/* Returns the reader pod of the anchor with this UID, in any namespace, or NULL. */
const json_t *dc_reader_find_pod(struct dc_view *view, const char *anchor_uid);

/*
 * Returns a user's pod that cannot be scheduled while a reader pod has this ReadWriteOncePod
 * PVC, or NULL. Treat it like a pod that uses the PVC.
 */
const json_t *dc_reader_find_blocked_pod(struct dc_view *view, const json_t *claim);

/* --- For the reconciler of reader pods --- */

/* Whether the anchor's request is a trial that has succeeded. Its pod may still exist. */
bool dc_reader_has_passed(struct dc_view *view, const json_t *anchor);
/*
 * Queues a patch with the state of the anchor's current request, unless that is recorded
 * already. Returns true if it has queued one. `pod` is the pod that is READY, or NULL.
 */
bool dc_reader_record_state(struct dc_outcome *out, const json_t *anchor,
                            enum dc_reader_state state, const json_t *pod, const char *message);
