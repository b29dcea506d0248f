// SPDX-License-Identifier: Apache-2.0
/* csi/listing.c - which volumes there are. CSI spec v1.12.0, "ListVolumes", "GetCapacity". */
#include <stdio.h>
#include <string.h>

#include "csi/capability.h"
#include "csi/controller.h"
#include "csi/mkfs.h"
#include "csi/volume_health.h"
#include "decant/log.h"
#include "rpc/msg.h"

int dc_csi_condition_message(const struct dc_condition *condition,
                             Csi__V1__VolumeCondition **ret, struct dc_err *err)
{
    Csi__V1__VolumeCondition *c = dc_msg_new(&csi__v1__volume_condition__descriptor);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "volume condition");
    *ret = c;
    c->abnormal = condition->abnormal;
    return dc_msg_text(&c->message, condition->text, err);
}

/* A volume of which not even the condition can be found out is a bad one. */
static int get_condition(const struct dc_csi_driver *d, const char *id,
                         Csi__V1__VolumeCondition **ret, struct dc_err *err)
{
    struct dc_condition condition;
    struct dc_err own = {0};

    if (dc_volume_health(d->store, id, &condition, &own) != 0) {
        condition.abnormal = true;
        (void)snprintf(condition.text, sizeof condition.text, "%.*s",
                       (int)sizeof condition.text - 1, own.msg);
    }
    return dc_csi_condition_message(&condition, ret, err);
}

static int fill_entry(const struct dc_csi_driver *d, const struct dc_volume *v,
                      Csi__V1__ListVolumesResponse__Entry *e, struct dc_err *err)
{
    e->volume = dc_csi_volume_message(d, v);
    e->status = dc_msg_new(&csi__v1__list_volumes_response__volume_status__descriptor);
    if (!e->volume || !e->status)
        return dc_fail(err, DC_NO_MEMORY, 0, "list volumes");
    if (get_condition(d, v->id, &e->status->volume_condition, err) != 0)
        return -1;
    return dc_csi_attached_nodes(d, v->id, &e->status->n_published_node_ids,
                                 &e->status->published_node_ids, err);
}

/* The volumes from `first` on, at most max (0: all); *r takes them. */
static int add_entries(const struct dc_csi_driver *d, const struct dc_ids *ids, size_t first,
                       size_t max, Csi__V1__ListVolumesResponse *r, struct dc_err *err)
{
    size_t end = max == 0 || ids->n - first < max ? ids->n : first + max;

    if (dc_msg_list(end - first, &r->entries, err) != 0)
        return -1;
    for (size_t i = first; i < end; i++) {
        Csi__V1__ListVolumesResponse__Entry *e;
        struct dc_err own = {0};
        struct dc_volume v;

        if (dc_store_load(d->store, ids->id[i], &v, &own) != 0) {
            if (own.kind != DC_NOT_FOUND) /* deleted meanwhile */
                dc_log_err(DC_LOG_WARN, "csi", "ignoring: a volume is not listed", &own, NULL);
            continue;
        }
        e = dc_msg_new(&csi__v1__list_volumes_response__entry__descriptor);
        if (!e)
            return dc_fail(err, DC_NO_MEMORY, 0, "list volumes");
        r->entries[r->n_entries++] = e;
        if (fill_entry(d, &v, e, err) != 0)
            return -1;
    }
    return end < ids->n ? dc_msg_text(&r->next_token, ids->id[end], err) : 0;
}

/* A token is the id of the next volume; if that one is gone, what follows it. */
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
        return dc_fail(err, DC_BUSY, 0, "starting_token is none of ours: list from the start");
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
    if (dc_field_text("volume_id", req->volume_id, err) != 0 ||
        dc_store_load(d->store, req->volume_id, &v, err) != 0)
        return -1;
    r->volume = dc_csi_volume_message(d, &v);
    r->status = dc_msg_new(&csi__v1__controller_get_volume_response__volume_status__descriptor);
    if (!r->volume || !r->status)
        return dc_fail(err, DC_NO_MEMORY, 0, "answer of ControllerGetVolume");
    if (get_condition(d, v.id, &r->status->volume_condition, err) != 0)
        return -1;
    return dc_csi_attached_nodes(d, v.id, &r->status->n_published_node_ids,
                                 &r->status->published_node_ids, err);
}

/* Whether CreateVolume would make such a volume here. */
static bool could_make(const struct dc_csi_driver *d, const Csi__V1__GetCapacityRequest *req,
                       bool *ret_xfs)
{
    struct dc_err ignored = {0}; /* what cannot be made has a capacity of 0 */

    *ret_xfs = false;
    if ((req->accessible_topology && !dc_csi_is_here(d, req->accessible_topology)) ||
        dc_csi_snapshot_parameters(req->n_parameters, req->parameters, &ignored) != 0)
        return false;
    return req->n_volume_capabilities == 0 ||
           dc_csi_caps(d, req->n_volume_capabilities, req->volume_capabilities, ret_xfs,
                       &ignored) == 0;
}

/* Volumes are sparse, so that free space is a hint: more than it can be promised. */
int dc_csi_get_capacity(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                        ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__GetCapacityRequest *req = (const Csi__V1__GetCapacityRequest *)msg;
    Csi__V1__GetCapacityResponse *r = (Csi__V1__GetCapacityResponse *)reply;
    const struct dc_csi_driver *d = service;
    uint64_t bytes;
    bool xfs;

    (void)call;
    if (dc_store_alive(d->store, err) != 0 || dc_store_free_bytes(d->store, &bytes, err) != 0)
        return -1;
    if (!could_make(d, req, &xfs))
        return 0;
    r->available_capacity =
        (int64_t)(bytes > DC_CSI_RESERVE_BYTES ? bytes - DC_CSI_RESERVE_BYTES : 0);
    if (!xfs)
        return 0;
    r->minimum_volume_size = dc_msg_new(&google__protobuf__int64_value__descriptor);
    if (!r->minimum_volume_size)
        return dc_fail(err, DC_NO_MEMORY, 0, "answer of GetCapacity");
    r->minimum_volume_size->value = (int64_t)DC_XFS_MIN_BYTES;
    return 0;
}
