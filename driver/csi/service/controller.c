// SPDX-License-Identifier: Apache-2.0
/*
 * csi/service/controller.c - the controller service's method table, and the calls that list and
 * expand volumes. See CSI spec v1.12.0, "Controller Service RPC".
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "csi/request.h"
#include "csi/service/service.h"
#include "csi/stage/stage.h"
#include "csi/system/filesystem.h"
#include "decant/log.h"
#include "rpc/msg.h"

static void confirm_capabilities(const Csi__V1__ValidateVolumeCapabilitiesRequest *req,
                                 Csi__V1__ValidateVolumeCapabilitiesResponse *r)
{
    Csi__V1__ValidateVolumeCapabilitiesResponse__Confirmed *c = dc_xcheck(
        dc_msg_new(&csi__v1__validate_volume_capabilities_response__confirmed__descriptor));

    r->confirmed = c;
    c->n_volume_capabilities = req->n_volume_capabilities;
    c->volume_capabilities = dc_xcalloc(c->n_volume_capabilities, sizeof(void *));
    for (size_t i = 0; i < c->n_volume_capabilities; i++)
        c->volume_capabilities[i] = dc_xcheck(dc_msg_copy(&req->volume_capabilities[i]->base));
}

/* An unsupported capability is reported in the response's message, not as a gRPC error. */
static int validate_capabilities(void *service, struct dc_rpc_call *call,
                                 const ProtobufCMessage *msg, ProtobufCMessage *reply,
                                 struct dc_err *err)
{
    const Csi__V1__ValidateVolumeCapabilitiesRequest *req =
        (const Csi__V1__ValidateVolumeCapabilitiesRequest *)msg;
    Csi__V1__ValidateVolumeCapabilitiesResponse *r =
        (Csi__V1__ValidateVolumeCapabilitiesResponse *)reply;
    const struct dc_csi_driver *d = service;
    struct dc_err why = {0};
    struct dc_volume v;
    bool xfs;

    (void)call;
    if (dc_check_text_field("volume_id", req->volume_id, err) != 0)
        return -1;
    if (req->n_volume_capabilities == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "volume_capabilities is missing");
    if (dc_store_load(d->store, req->volume_id, &v, err) != 0)
        return -1;
    if (dc_csi_check_capabilities(d, req->n_volume_capabilities, req->volume_capabilities, &xfs,
                                  &why) != 0 ||
        dc_csi_check_access_modes(&v, req->n_volume_capabilities, req->volume_capabilities,
                                  &why) != 0)
        r->message = dc_xstrdup(why.msg);
    else if (req->n_volume_context > 0 || req->n_mutable_parameters > 0)
        r->message = dc_xstrdup("the volume has no context and no mutable parameters");
    else
        confirm_capabilities(req, r);
    return 0;
}

static int get_capabilities(void *service, struct dc_rpc_call *call,
                            const ProtobufCMessage *msg, ProtobufCMessage *reply,
                            struct dc_err *err)
{
#define RPC(name) CSI__V1__CONTROLLER_SERVICE_CAPABILITY__RPC__TYPE__##name
    static const struct {
        Csi__V1__ControllerServiceCapability__RPC__Type type;
        bool attach; /* Advertised only with --attach-required. */
    } claims[] = {
        {RPC(CREATE_DELETE_VOLUME), false},
        {RPC(LIST_VOLUMES), false},
        {RPC(CREATE_DELETE_SNAPSHOT), false},
        {RPC(LIST_SNAPSHOTS), false},
        {RPC(GET_SNAPSHOT), false},
        {RPC(CLONE_VOLUME), false},
        {RPC(GET_CAPACITY), false},
        {RPC(GET_VOLUME), false},
        {RPC(VOLUME_CONDITION), false},
        {RPC(EXPAND_VOLUME), false},
        {RPC(SINGLE_NODE_MULTI_WRITER), false},
        {RPC(PUBLISH_UNPUBLISH_VOLUME), true},
        {RPC(PUBLISH_READONLY), true},
        {RPC(LIST_VOLUMES_PUBLISHED_NODES), true},
    };
#undef RPC
    const struct dc_csi_driver *d = service;
    Csi__V1__ControllerGetCapabilitiesResponse *r =
        (Csi__V1__ControllerGetCapabilitiesResponse *)reply;
    Csi__V1__ControllerServiceCapability cap = CSI__V1__CONTROLLER_SERVICE_CAPABILITY__INIT;
    Csi__V1__ControllerServiceCapability__RPC rpc =
        CSI__V1__CONTROLLER_SERVICE_CAPABILITY__RPC__INIT;

    (void)call;
    (void)msg;
    (void)err;
    r->capabilities = dc_xcalloc(DC_LEN(claims), sizeof(void *));
    cap.type_case = CSI__V1__CONTROLLER_SERVICE_CAPABILITY__TYPE_RPC;
    cap.rpc = &rpc;
    for (size_t i = 0; i < DC_LEN(claims); i++) {
        if (claims[i].attach && !d->attach_required)
            continue;
        rpc.type = claims[i].type;
        r->capabilities[r->n_capabilities++] = dc_xcheck(dc_msg_copy(&cap.base));
    }
    return 0;
}

const struct dc_rpc_method dc_csi_controller_methods[] = {
    {.name = "CreateVolume", .unary = dc_csi_create_volume},
    {.name = "DeleteVolume", .unary = dc_csi_delete_volume},
    {.name = "ValidateVolumeCapabilities", .unary = validate_capabilities},
    {.name = "ControllerPublishVolume", .unary = dc_csi_controller_publish},
    {.name = "ControllerUnpublishVolume", .unary = dc_csi_controller_unpublish},
    {.name = "ControllerExpandVolume", .unary = dc_csi_controller_expand},
    {.name = "ControllerGetVolume", .unary = dc_csi_get_volume},
    {.name = "ListVolumes", .unary = dc_csi_list_volumes},
    {.name = "CreateSnapshot", .unary = dc_csi_create_snapshot},
    {.name = "DeleteSnapshot", .unary = dc_csi_delete_snapshot},
    {.name = "ListSnapshots", .unary = dc_csi_list_snapshots},
    {.name = "GetSnapshot", .unary = dc_csi_get_snapshot},
    {.name = "GetCapacity", .unary = dc_csi_get_capacity},
    {.name = "ControllerGetCapabilities", .unary = get_capabilities, .quick = true},
    {0},
};

/* --- ListVolumes, ControllerGetVolume, GetCapacity --- */

Csi__V1__VolumeCondition *dc_csi_condition_message(const struct dc_condition *condition)
{
    Csi__V1__VolumeCondition *c = dc_xcheck(dc_msg_new(&csi__v1__volume_condition__descriptor));

    c->abnormal = condition->abnormal;
    c->message = dc_xstrdup(condition->text);
    return c;
}

/* Reports the volume as abnormal if the health check itself fails. */
static Csi__V1__VolumeCondition *get_condition(const struct dc_csi_driver *d, const char *id)
{
    struct dc_condition condition;
    struct dc_err own = {0};

    if (dc_volume_health(d->store, id, &condition, &own) != 0) {
        condition.abnormal = true;
        (void)snprintf(condition.text, sizeof condition.text, "%.*s",
                       (int)sizeof condition.text - 1, own.msg);
    }
    return dc_csi_condition_message(&condition);
}

static int fill_entry(const struct dc_csi_driver *d, const struct dc_volume *v,
                      Csi__V1__ListVolumesResponse__Entry *e, struct dc_err *err)
{
    e->volume = dc_csi_volume_message(d, v);
    e->status =
        dc_xcheck(dc_msg_new(&csi__v1__list_volumes_response__volume_status__descriptor));
    e->status->volume_condition = get_condition(d, v->id);
    return dc_csi_attached_nodes(d, v->id, &e->status->n_published_node_ids,
                                 &e->status->published_node_ids, err);
}

/* Adds up to `max` volumes (0 for all) to `r`, starting at index `first`. */
static int add_entries(const struct dc_csi_driver *d, const struct dc_ids *ids, size_t first,
                       size_t max, Csi__V1__ListVolumesResponse *r, struct dc_err *err)
{
    size_t end = max == 0 || ids->n - first < max ? ids->n : first + max;

    r->entries = dc_xcalloc(end - first, sizeof(void *));
    for (size_t i = first; i < end; i++) {
        Csi__V1__ListVolumesResponse__Entry *e;
        struct dc_err own = {0};
        struct dc_volume v;

        if (dc_store_load(d->store, ids->id[i], &v, &own) != 0) {
            if (own.kind != DC_NOT_FOUND) /* A concurrent deletion needs no warning. */
                dc_log_err(DC_LOG_WARN, "csi", "ignoring: a volume is not listed", &own, NULL);
            continue;
        }
        e = dc_xcheck(dc_msg_new(&csi__v1__list_volumes_response__entry__descriptor));
        r->entries[r->n_entries++] = e;
        if (fill_entry(d, &v, e, err) != 0)
            return -1;
    }
    if (end < ids->n)
        r->next_token = dc_xstrdup(ids->id[end]);
    return 0;
}

/*
 * The page token is the ID of the next volume. If that was deleted, listing continues after it.
 */
int dc_csi_list_volumes(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                        ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__ListVolumesRequest *req = (const Csi__V1__ListVolumesRequest *)msg;
    const struct dc_csi_driver *d = service;
    DC_AUTO(dc_ids_free) struct dc_ids ids = {0};
    size_t first = 0;

    (void)call;
    if (req->max_entries < 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "max_entries is %d", req->max_entries);
    if (req->starting_token[0] != '\0' && !dc_volume_id_ok(req->starting_token))
        return dc_fail(err, DC_BUSY, 0, "starting_token is not valid: list from the start");
    if (dc_store_list(d->store, &ids, err) != 0)
        return -1;
    while (first < ids.n && strcmp(ids.id[first], req->starting_token) < 0)
        first++;
    return add_entries(d, &ids, first, (size_t)req->max_entries,
                       (Csi__V1__ListVolumesResponse *)reply, err);
}

int dc_csi_get_volume(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                      ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__ControllerGetVolumeRequest *req =
        (const Csi__V1__ControllerGetVolumeRequest *)msg;
    Csi__V1__ControllerGetVolumeResponse *r = (Csi__V1__ControllerGetVolumeResponse *)reply;
    const struct dc_csi_driver *d = service;
    struct dc_volume v;

    (void)call;
    if (dc_check_text_field("volume_id", req->volume_id, err) != 0 ||
        dc_store_load(d->store, req->volume_id, &v, err) != 0)
        return -1;
    r->volume = dc_csi_volume_message(d, &v);
    r->status = dc_xcheck(
        dc_msg_new(&csi__v1__controller_get_volume_response__volume_status__descriptor));
    r->status->volume_condition = get_condition(d, v.id);
    return dc_csi_attached_nodes(d, v.id, &r->status->n_published_node_ids,
                                 &r->status->published_node_ids, err);
}

/*
 * Returns true if CreateVolume would accept this topology, these parameters and these
 * capabilities.
 */
static bool could_create_volume(const struct dc_csi_driver *d,
                                const Csi__V1__GetCapacityRequest *req, bool *ret_xfs)
{
    struct dc_err ignored = {0}; /* Invalid requests just get a capacity of 0. */
    struct dc_parameters parameters;

    *ret_xfs = false;
    if ((req->accessible_topology && !dc_csi_match_node(d, req->accessible_topology)) ||
        dc_parameters_parse(req->n_parameters, req->parameters, &parameters, &ignored) != 0)
        return false;
    return req->n_volume_capabilities == 0 ||
           dc_csi_check_capabilities(d, req->n_volume_capabilities, req->volume_capabilities,
                                     ret_xfs, &ignored) == 0;
}

/* The result is only a hint: volumes are sparse, so the disk can be overcommitted. */
int dc_csi_get_capacity(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                        ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__GetCapacityRequest *req = (const Csi__V1__GetCapacityRequest *)msg;
    Csi__V1__GetCapacityResponse *r = (Csi__V1__GetCapacityResponse *)reply;
    const struct dc_csi_driver *d = service;
    uint64_t bytes;
    bool xfs;

    (void)call;
    if (dc_store_check_present(d->store, err) != 0 ||
        dc_store_free_bytes(d->store, &bytes, err) != 0)
        return -1;
    if (!could_create_volume(d, req, &xfs))
        return 0;
    r->available_capacity =
        (int64_t)(bytes > DC_CSI_RESERVE_BYTES ? bytes - DC_CSI_RESERVE_BYTES : 0);
    if (!xfs)
        return 0;
    r->minimum_volume_size = dc_xcheck(dc_msg_new(&google__protobuf__int64_value__descriptor));
    r->minimum_volume_size->value = (int64_t)DC_XFS_MIN_BYTES;
    return 0;
}

/* --- ControllerExpandVolume --- */

#define autorelease DC_AUTO(dc_volume_lock_release)

int dc_csi_controller_expand(void *service, struct dc_rpc_call *call,
                             const ProtobufCMessage *msg, ProtobufCMessage *reply,
                             struct dc_err *err)
{
    const Csi__V1__ControllerExpandVolumeRequest *req =
        (const Csi__V1__ControllerExpandVolumeRequest *)msg;
    Csi__V1__ControllerExpandVolumeResponse *r =
        (Csi__V1__ControllerExpandVolumeResponse *)reply;
    autorelease struct dc_volume_lock busy = {0};
    struct dc_csi_driver *d = service;
    struct dc_cap cap;
    uint64_t capacity;

    (void)call;
    if (dc_check_text_field("volume_id", req->volume_id, err) != 0)
        return -1;
    if (!req->capacity_range)
        return dc_fail(err, DC_BAD_INPUT, 0, "capacity_range is missing");
    if ((req->volume_capability &&
         dc_csi_parse_capability(d, req->volume_capability, &cap, err) != 0) ||
        dc_check_map_field("secrets", req->n_secrets, req->secrets, err) != 0 ||
        dc_volume_lock_take(&d->locks, req->volume_id, &busy, err) != 0 ||
        dc_expand_image(d->store, req->volume_id, req->capacity_range, &capacity, err) != 0)
        return -1;
    r->capacity_bytes = (int64_t)capacity;
    r->node_expansion_required = 1; /* A loop device does not notice that its file has grown. */
    return 0;
}
