// SPDX-License-Identifier: Apache-2.0
/* csi/service/node.c - the node service. See CSI spec v1.12.0, "Node Service RPC". */
#include "base/num.h"
#include "base/system/required_memory.h"
#include "csi/driver.h"
#include "csi/request.h"
#include "csi/stage/stage.h"
#include "decant/log.h"
#include "rpc/msg.h"

#define autorelease DC_AUTO(dc_volume_lock_release)

/*
 * True if a map is invalid. A macro, because stage and publish requests have different types.
 */
#define CHECK_MAPS(req, err)                                                                 \
    (dc_check_map_field("secrets", (req)->n_secrets, (req)->secrets, (err)) != 0 ||          \
     dc_check_map_field("publish_context", (req)->n_publish_context, (req)->publish_context, \
                        (err)) != 0 ||                                                       \
     dc_check_map_field("volume_context", (req)->n_volume_context, (req)->volume_context,    \
                        (err)) != 0)

static int check_staging_supported(const struct dc_csi_driver *d, struct dc_err *err)
{
    if (!d->no_stage)
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0, "the driver has no STAGE_UNSTAGE_VOLUME");
}

static int stage_volume(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                        ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__NodeStageVolumeRequest *req = (const Csi__V1__NodeStageVolumeRequest *)msg;
    autorelease struct dc_volume_lock busy = {0};
    const struct dc_csi_served_node *node = service;
    struct dc_csi_driver *d = node->driver;
    struct dc_stage_request want = {.path = req->staging_target_path,
                                    .default_fs = d->default_fs};
    struct dc_cap cap;

    (void)call;
    (void)reply;
    if (check_staging_supported(d, err) != 0 ||
        dc_check_text_field("volume_id", req->volume_id, err) != 0 ||
        dc_check_path_field("staging_target_path", req->staging_target_path, err) != 0 ||
        dc_csi_parse_capability(d, req->volume_capability, &cap, err) != 0 ||
        CHECK_MAPS(req, err) ||
        dc_volume_lock_take(&d->locks, req->volume_id, &busy, err) != 0 ||
        dc_csi_check_attached(node, req->volume_id, req->n_publish_context,
                              req->publish_context, &want.readonly, err) != 0)
        return -1;
    want.cap = &cap;
    if (dc_stage_volume(d->store, req->volume_id, &want, err) != 0)
        return -1;
    dc_log(DC_LOG_INFO, "csi", "staged", {"volume", req->volume_id}, {"path", want.path});
    return 0;
}

static int unstage_volume(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                          ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__NodeUnstageVolumeRequest *req =
        (const Csi__V1__NodeUnstageVolumeRequest *)msg;
    autorelease struct dc_volume_lock busy = {0};
    const struct dc_csi_served_node *node = service;
    struct dc_csi_driver *d = node->driver;

    (void)call;
    (void)reply;
    if (check_staging_supported(d, err) != 0 ||
        dc_check_text_field("volume_id", req->volume_id, err) != 0 ||
        dc_check_path_field("staging_target_path", req->staging_target_path, err) != 0 ||
        dc_volume_lock_take(&d->locks, req->volume_id, &busy, err) != 0)
        return -1;
    if (dc_unstage_volume(d->store, req->volume_id, req->staging_target_path, err) != 0)
        return -1;
    dc_log(DC_LOG_INFO, "csi", "unstaged", {"volume", req->volume_id},
           {"path", req->staging_target_path});
    return 0;
}

static int publish_volume(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                          ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__NodePublishVolumeRequest *req =
        (const Csi__V1__NodePublishVolumeRequest *)msg;
    autorelease struct dc_volume_lock busy = {0};
    const struct dc_csi_served_node *node = service;
    struct dc_csi_driver *d = node->driver;
    struct dc_stage_request want = {.default_fs = d->default_fs};
    struct dc_cap cap;

    (void)call;
    (void)reply;
    if (dc_check_text_field("volume_id", req->volume_id, err) != 0 ||
        dc_check_path_field("target_path", req->target_path, err) != 0 ||
        dc_csi_parse_capability(d, req->volume_capability, &cap, err) != 0 ||
        CHECK_MAPS(req, err) ||
        dc_volume_lock_take(&d->locks, req->volume_id, &busy, err) != 0 ||
        dc_csi_check_attached(node, req->volume_id, req->n_publish_context,
                              req->publish_context, &want.readonly, err) != 0)
        return -1;
    want.cap = &cap;
    want.no_recovery = d->no_recovery && req->readonly && !cap.block;
    /* Ignore the staging path, which kubelet may send without having staged. */
    if (d->no_stage)
        return dc_publish_unstaged(d->store, d->staging_dir, req->volume_id, req->target_path,
                                   &want, req->readonly != 0, err);
    return dc_publish_volume(d->store, req->volume_id, req->staging_target_path,
                             req->target_path, &cap, req->readonly != 0, err);
}

static int unpublish_volume(void *service, struct dc_rpc_call *call,
                            const ProtobufCMessage *msg, ProtobufCMessage *reply,
                            struct dc_err *err)
{
    const Csi__V1__NodeUnpublishVolumeRequest *req =
        (const Csi__V1__NodeUnpublishVolumeRequest *)msg;
    autorelease struct dc_volume_lock busy = {0};
    const struct dc_csi_served_node *node = service;
    struct dc_csi_driver *d = node->driver;

    (void)call;
    (void)reply;
    if (dc_check_text_field("volume_id", req->volume_id, err) != 0 ||
        dc_check_path_field("target_path", req->target_path, err) != 0 ||
        dc_volume_lock_take(&d->locks, req->volume_id, &busy, err) != 0)
        return -1;
    return dc_unpublish_unstaged(d->store, d->staging_dir, req->volume_id, req->target_path,
                                 err);
}

static void add_usage(Csi__V1__NodeGetVolumeStatsResponse *r, Csi__V1__VolumeUsage__Unit unit,
                      uint64_t total, uint64_t available, uint64_t used)
{
    Csi__V1__VolumeUsage *u = dc_xcheck(dc_msg_new(&csi__v1__volume_usage__descriptor));

    r->usage[r->n_usage++] = u;
    u->unit = unit;
    u->total = (int64_t)total;
    u->available = (int64_t)available;
    u->used = (int64_t)used;
}

static int get_stats(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                     ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__NodeGetVolumeStatsRequest *req =
        (const Csi__V1__NodeGetVolumeStatsRequest *)msg;
    Csi__V1__NodeGetVolumeStatsResponse *r = (Csi__V1__NodeGetVolumeStatsResponse *)reply;
    autorelease struct dc_volume_lock busy = {0};
    const struct dc_csi_served_node *node = service;
    struct dc_csi_driver *d = node->driver;
    struct dc_condition condition;
    struct dc_usage usage;

    (void)call;
    if (dc_check_text_field("volume_id", req->volume_id, err) != 0)
        return -1;
    if (req->volume_path[0] == '\0')
        return dc_fail(err, DC_BAD_INPUT, 0, "volume_path is missing");
    if (dc_volume_lock_take(&d->locks, req->volume_id, &busy, err) != 0 ||
        dc_volume_usage(d->store, req->volume_id, req->volume_path, &usage, &condition, err) !=
            0)
        return -1;
    r->volume_condition = dc_csi_condition_message(&condition);
    if (!usage.known)
        return 0;
    r->usage = dc_xcalloc(2, sizeof(void *));
    add_usage(r, CSI__V1__VOLUME_USAGE__UNIT__BYTES, usage.total, usage.available, usage.used);
    if (!usage.block)
        add_usage(r, CSI__V1__VOLUME_USAGE__UNIT__INODES, usage.inodes, usage.inodes_available,
                  usage.inodes_used);
    return 0;
}

static int expand_volume(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                         ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__NodeExpandVolumeRequest *req = (const Csi__V1__NodeExpandVolumeRequest *)msg;
    Csi__V1__NodeExpandVolumeResponse *r = (Csi__V1__NodeExpandVolumeResponse *)reply;
    autorelease struct dc_volume_lock busy = {0};
    const struct dc_csi_served_node *node = service;
    struct dc_csi_driver *d = node->driver;
    struct dc_cap cap;
    uint64_t capacity;

    (void)call;
    if (dc_check_text_field("volume_id", req->volume_id, err) != 0)
        return -1;
    if (req->volume_path[0] == '\0')
        return dc_fail(err, DC_BAD_INPUT, 0, "volume_path is missing");
    if ((req->volume_capability &&
         dc_csi_parse_capability(d, req->volume_capability, &cap, err) != 0) ||
        dc_check_map_field("secrets", req->n_secrets, req->secrets, err) != 0 ||
        dc_volume_lock_take(&d->locks, req->volume_id, &busy, err) != 0 ||
        dc_expand_at_path(d->store, req->volume_id, req->volume_path, req->capacity_range,
                          &capacity, err) != 0)
        return -1;
    r->capacity_bytes = (int64_t)capacity;
    return 0;
}

static int get_capabilities(void *service, struct dc_rpc_call *call,
                            const ProtobufCMessage *msg, ProtobufCMessage *reply,
                            struct dc_err *err)
{
#define RPC(name) CSI__V1__NODE_SERVICE_CAPABILITY__RPC__TYPE__##name
    static const Csi__V1__NodeServiceCapability__RPC__Type types[] = {
        RPC(STAGE_UNSTAGE_VOLUME), /* Must be first, because --no-stage skips it. */
        RPC(GET_VOLUME_STATS),     RPC(EXPAND_VOLUME),
        RPC(VOLUME_CONDITION),     RPC(SINGLE_NODE_MULTI_WRITER),
    };
#undef RPC
    const struct dc_csi_served_node *node = service;
    const struct dc_csi_driver *d = node->driver;
    Csi__V1__NodeGetCapabilitiesResponse *r = (Csi__V1__NodeGetCapabilitiesResponse *)reply;
    Csi__V1__NodeServiceCapability cap = CSI__V1__NODE_SERVICE_CAPABILITY__INIT;
    Csi__V1__NodeServiceCapability__RPC rpc = CSI__V1__NODE_SERVICE_CAPABILITY__RPC__INIT;

    (void)call;
    (void)msg;
    (void)err;
    r->capabilities = dc_xcalloc(DC_LEN(types), sizeof(void *));
    cap.type_case = CSI__V1__NODE_SERVICE_CAPABILITY__TYPE_RPC;
    cap.rpc = &rpc;
    for (size_t i = d->no_stage ? 1 : 0; i < DC_LEN(types); i++) {
        rpc.type = types[i];
        r->capabilities[r->n_capabilities++] = dc_xcheck(dc_msg_copy(&cap.base));
    }
    return 0;
}

static int get_info(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                    ProtobufCMessage *reply, struct dc_err *err)
{
    Csi__V1__NodeGetInfoResponse *r = (Csi__V1__NodeGetInfoResponse *)reply;
    const struct dc_csi_served_node *node = service;
    const struct dc_csi_driver *d = node->driver;

    (void)call;
    (void)msg;
    (void)err;
    r->node_id = dc_xstrdup(node->id);
    r->max_volumes_per_node = (int64_t)d->max_volumes;
    if (!d->no_topology)
        r->accessible_topology = dc_csi_topology(d, node->zone);
    return 0;
}

const struct dc_rpc_method dc_csi_node_methods[] = {
    {.name = "NodeStageVolume", .unary = stage_volume},
    {.name = "NodeUnstageVolume", .unary = unstage_volume},
    {.name = "NodePublishVolume", .unary = publish_volume},
    {.name = "NodeUnpublishVolume", .unary = unpublish_volume},
    {.name = "NodeGetVolumeStats", .unary = get_stats},
    {.name = "NodeExpandVolume", .unary = expand_volume},
    {.name = "NodeGetInfo", .unary = get_info, .quick = true},
    {.name = "NodeGetCapabilities", .unary = get_capabilities, .quick = true},
    {0},
};
