// SPDX-License-Identifier: Apache-2.0
/* attach/node_plugin.h - internals of the CSI node plugin client. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

#include "attach/attach.h"
#include "base/text/text.h"
#include "proto/csi.pb-c.h"
#include "rpc/rpc.h"

struct dc_csi_node {
    struct dc_rpc_client *client;
    char driver[DC_CSI_NAME_MAX + 1];
    char socket[512];
    struct dc_csi_stamp {
        dev_t dev;
        ino_t ino;
        struct timespec made;
    } stamp;                   /* Identifies the socket file, to detect a driver restart. */
    struct dc_csi_watch watch; /* `watch.called` may be NULL. */
    bool stages;               /* The driver has the STAGE_UNSTAGE_VOLUME capability. */
    bool multi_writer;         /* The driver has the SINGLE_NODE_MULTI_WRITER capability. */
    uint32_t call_ms;          /* Timeout of one call. */
    /* Limits on the total backoff between retries of one call. */
    uint32_t attach_backoff_ms, detach_backoff_ms;
};

/*
 * What a gRPC status implies about a call's effect. Follows isFinalError() in kubelet's
 * csi_client.go.
 */
enum dc_csi_outcome {
    DC_CSI_DONE,
    DC_CSI_UNCERTAIN, /* The call may have taken effect, or still may. Repeat or undo it. */
    DC_CSI_FINAL,     /* The call failed without effect. */
    DC_CSI_ABSENT,    /* No effect: the driver does not know the volume. */
    DC_CSI_UNKNOWN,   /* No effect: the driver does not implement the call. */
};
enum dc_csi_outcome dc_csi_outcome(int status);

/* These return true if the volume may still be published or staged on this node. */
bool dc_csi_maybe_published(const struct dc_csi_progress *reach);
bool dc_csi_maybe_staged(const struct dc_csi_progress *reach);

/* Records `step` through write(), then updates the state in memory. */
int dc_csi_record_step(struct dc_csi_attach_state *attach_state, enum dc_csi_step step,
                       struct dc_err *err);

/* Maps a driver's gRPC status to an error kind. */
enum dc_err_kind dc_csi_status_to_error_kind(int status);

/*
 * Maps a PV access mode to a CSI one, like kubelet's csi_client.go. NULL and "" mean
 * ReadWriteOnce. So does ReadOnlyMany, because populating the volume requires writing. Fails
 * with DC_BAD_INPUT for an unknown mode.
 */
int dc_csi_access_mode(const char *mode, bool multi_writer,
                       Csi__V1__VolumeCapability__AccessMode__Mode *ret, struct dc_err *err);

/* These build requests. Free them with protobuf_c_message_free_unpacked(). */
int dc_csi_stage_request(const struct dc_csi_node *node, const struct dc_csi_volume *volume,
                         const struct dc_csi_paths *paths, ProtobufCMessage **ret,
                         struct dc_err *err);
int dc_csi_publish_request(const struct dc_csi_node *node, const struct dc_csi_volume *volume,
                           const struct dc_csi_paths *paths, ProtobufCMessage **ret,
                           struct dc_err *err);

/* Creates a new connection, to reset gRPC's growing reconnect backoff. */
void dc_csi_reconnect(struct dc_csi_node *node);

/*
 * Calls the node service, and retries uncertain errors with up to `patience_ms` of total
 * backoff. Always sets `*ret_outcome`. After a failure, it is DC_CSI_UNCERTAIN if any attempt
 * was.
 */
int dc_csi_call(struct dc_csi_node *node, const char *method, const ProtobufCMessage *req,
                uint32_t patience_ms, enum dc_csi_outcome *ret_outcome, struct dc_err *err);
