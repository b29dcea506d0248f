// SPDX-License-Identifier: Apache-2.0
/* csi/driver_calls.c - implements the CSI calls of driver_fixture.h. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "driver_fixture.h"
#include "rpc/msg.h"

#define CALL_MS 30000

static int call(struct driver *d, const ProtobufCServiceDescriptor *service, const char *method,
                const ProtobufCMessage *req, ProtobufCMessage **ret)
{
    struct dc_err err = {0};
    ProtobufCMessage *reply = NULL;
    int status = -1;

    if (dc_rpc_call(d->client, service, method, req, CALL_MS, &reply, &status, &err) != 0) {
        assert_true(err.msg[0] != '\0');
        (void)snprintf(d->why, sizeof d->why, "%s", err.msg);
        return status;
    }
    if (ret)
        *ret = reply;
    else
        protobuf_c_message_free_unpacked(reply, NULL);
    return status;
}

static char *drop_const(const char *s)
{
    return (char *)(uintptr_t)s; /* Protobuf fields are not const, but they are only read. */
}

/* A VolumeCapability with the messages that it points to, so that they have one lifetime. */
struct capability {
    Csi__V1__VolumeCapability cap;
    Csi__V1__VolumeCapability__AccessMode mode;
    Csi__V1__VolumeCapability__BlockVolume block;
    Csi__V1__VolumeCapability__MountVolume mount;
    char *flag;
};

static Csi__V1__VolumeCapability *init_capability(struct capability *c, struct use use)
{
    csi__v1__volume_capability__init(&c->cap);
    csi__v1__volume_capability__access_mode__init(&c->mode);
    csi__v1__volume_capability__block_volume__init(&c->block);
    csi__v1__volume_capability__mount_volume__init(&c->mount);
    c->mode.mode = use.mode ? (Csi__V1__VolumeCapability__AccessMode__Mode)use.mode
                            : CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__MODE__SINGLE_NODE_WRITER;
    c->cap.access_mode = &c->mode;
    if (use.block) {
        c->cap.access_type_case = CSI__V1__VOLUME_CAPABILITY__ACCESS_TYPE_BLOCK;
        c->cap.block = &c->block;
        return &c->cap;
    }
    if (use.fs)
        c->mount.fs_type = drop_const(use.fs);
    if (use.flag) {
        c->flag = drop_const(use.flag);
        c->mount.mount_flags = &c->flag;
        c->mount.n_mount_flags = 1;
    }
    c->cap.access_type_case = CSI__V1__VOLUME_CAPABILITY__ACCESS_TYPE_MOUNT;
    c->cap.mount = &c->mount;
    return &c->cap;
}

void driver_add_parameter(const struct driver *d, Csi__V1__CreateVolumeRequest *req)
{
    static _Thread_local Csi__V1__CreateVolumeRequest__ParametersEntry entry, *entries[1];

    if (!d->parameter.key)
        return;
    csi__v1__create_volume_request__parameters_entry__init(&entry);
    entry.key = drop_const(d->parameter.key);
    entry.value = drop_const(d->parameter.value);
    entries[0] = &entry;
    req->parameters = entries;
    req->n_parameters = 1;
}

int driver_create(struct driver *d, const char *name, uint64_t bytes, char ret_id[DRIVER_ID])
{
    Csi__V1__CreateVolumeRequest req = CSI__V1__CREATE_VOLUME_REQUEST__INIT;
    Csi__V1__CapacityRange range = CSI__V1__CAPACITY_RANGE__INIT;
    struct capability c;
    Csi__V1__VolumeCapability *caps[] = {init_capability(&c, (struct use){.block = true})};
    ProtobufCMessage *reply = NULL;

    range.required_bytes = (int64_t)bytes;
    req.name = drop_const(name);
    driver_add_parameter(d, &req);
    req.capacity_range = &range;
    req.volume_capabilities = caps;
    req.n_volume_capabilities = 1;
    int status = call(d, &csi__v1__controller__descriptor, "CreateVolume", &req.base, &reply);
    if (status == 0 && reply) {
        const Csi__V1__Volume *v = ((Csi__V1__CreateVolumeResponse *)reply)->volume;
        (void)snprintf(ret_id, DRIVER_ID, "%s", v->volume_id);
        assert_int_equal(v->n_accessible_topology, 1);
        assert_string_equal(v->accessible_topology[0]->segments[0]->value, d->node_id);
        protobuf_c_message_free_unpacked(reply, NULL);
    }
    return status;
}

int driver_delete(struct driver *d, const char *id)
{
    Csi__V1__DeleteVolumeRequest req = CSI__V1__DELETE_VOLUME_REQUEST__INIT;

    req.volume_id = drop_const(id);
    return call(d, &csi__v1__controller__descriptor, "DeleteVolume", &req.base, NULL);
}

/* Every map<string, string> entry has this layout; see rpc/msg.h. */
struct token {
    struct dc_msg_entry e;
};

/* Returns the publish_context from the last attach, as an array with one entry. */
static void *get_publish_context(const struct driver *d, struct token *t, struct token **entry,
                                 size_t *ret_n)
{
    if (d->token[0] == '\0')
        return NULL;
    protobuf_c_message_init(
        &csi__v1__node_stage_volume_request__publish_context_entry__descriptor, t);
    t->e.key = drop_const("attachment");
    t->e.value = drop_const(d->token);
    *entry = t;
    *ret_n = 1;
    return entry;
}

int driver_stage(struct driver *d, const char *id, const char *path, struct use use)
{
    Csi__V1__NodeStageVolumeRequest req = CSI__V1__NODE_STAGE_VOLUME_REQUEST__INIT;
    struct token token, *entry;
    struct capability c;

    req.volume_id = drop_const(id);
    req.staging_target_path = drop_const(path);
    req.volume_capability = init_capability(&c, use);
    req.publish_context = get_publish_context(d, &token, &entry, &req.n_publish_context);
    return call(d, &csi__v1__node__descriptor, "NodeStageVolume", &req.base, NULL);
}

int driver_unstage(struct driver *d, const char *id, const char *path)
{
    Csi__V1__NodeUnstageVolumeRequest req = CSI__V1__NODE_UNSTAGE_VOLUME_REQUEST__INIT;

    req.volume_id = drop_const(id);
    req.staging_target_path = drop_const(path);
    return call(d, &csi__v1__node__descriptor, "NodeUnstageVolume", &req.base, NULL);
}

int driver_publish(struct driver *d, const char *id, const char *staging, const char *target,
                   struct use use)
{
    Csi__V1__NodePublishVolumeRequest req = CSI__V1__NODE_PUBLISH_VOLUME_REQUEST__INIT;
    struct token token, *entry;
    struct capability c;

    req.volume_id = drop_const(id);
    req.staging_target_path = drop_const(staging);
    req.target_path = drop_const(target);
    req.volume_capability = init_capability(&c, use);
    req.readonly = use.readonly;
    req.publish_context = get_publish_context(d, &token, &entry, &req.n_publish_context);
    return call(d, &csi__v1__node__descriptor, "NodePublishVolume", &req.base, NULL);
}

int driver_unpublish(struct driver *d, const char *id, const char *target)
{
    Csi__V1__NodeUnpublishVolumeRequest req = CSI__V1__NODE_UNPUBLISH_VOLUME_REQUEST__INIT;

    req.volume_id = drop_const(id);
    req.target_path = drop_const(target);
    return call(d, &csi__v1__node__descriptor, "NodeUnpublishVolume", &req.base, NULL);
}

int64_t driver_stats(struct driver *d, const char *id, const char *path, int *ret_status)
{
    Csi__V1__NodeGetVolumeStatsRequest req = CSI__V1__NODE_GET_VOLUME_STATS_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;
    int64_t total = -1;

    req.volume_id = drop_const(id);
    req.volume_path = drop_const(path);
    d->abnormal = false;
    *ret_status = call(d, &csi__v1__node__descriptor, "NodeGetVolumeStats", &req.base, &reply);
    if (*ret_status != 0 || !reply)
        return -1;
    const Csi__V1__NodeGetVolumeStatsResponse *r =
        (const Csi__V1__NodeGetVolumeStatsResponse *)reply;
    assert_non_null(r->volume_condition);
    d->abnormal = r->volume_condition->abnormal;
    (void)snprintf(d->why, sizeof d->why, "%s", r->volume_condition->message);
    if (r->n_usage > 0)
        total = r->usage[0]->total;
    protobuf_c_message_free_unpacked(reply, NULL);
    return total;
}

int driver_attach(struct driver *d, const char *id, const char *node, struct use use)
{
    Csi__V1__ControllerPublishVolumeRequest req =
        CSI__V1__CONTROLLER_PUBLISH_VOLUME_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;
    struct capability c;

    req.volume_id = drop_const(id);
    req.node_id = drop_const(node);
    req.volume_capability = init_capability(&c, use);
    req.readonly = use.readonly;
    int status =
        call(d, &csi__v1__controller__descriptor, "ControllerPublishVolume", &req.base, &reply);
    if (status != 0 || !reply)
        return status;
    const Csi__V1__ControllerPublishVolumeResponse *r =
        (const Csi__V1__ControllerPublishVolumeResponse *)reply;
    assert_int_equal(r->n_publish_context, 1);
    assert_string_equal(r->publish_context[0]->key, "attachment");
    (void)snprintf(d->token, sizeof d->token, "%s", r->publish_context[0]->value);
    protobuf_c_message_free_unpacked(reply, NULL);
    return status;
}

int driver_detach(struct driver *d, const char *id, const char *node)
{
    Csi__V1__ControllerUnpublishVolumeRequest req =
        CSI__V1__CONTROLLER_UNPUBLISH_VOLUME_REQUEST__INIT;

    req.volume_id = drop_const(id);
    req.node_id = drop_const(node);
    return call(d, &csi__v1__controller__descriptor, "ControllerUnpublishVolume", &req.base,
                NULL);
}

int driver_expand(struct driver *d, const char *id, uint64_t required, uint64_t limit,
                  uint64_t *ret)
{
    Csi__V1__ControllerExpandVolumeRequest req =
        CSI__V1__CONTROLLER_EXPAND_VOLUME_REQUEST__INIT;
    Csi__V1__CapacityRange range = CSI__V1__CAPACITY_RANGE__INIT;
    ProtobufCMessage *reply = NULL;

    req.volume_id = drop_const(id);
    req.capacity_range = &range;
    range.required_bytes = (int64_t)required;
    range.limit_bytes = (int64_t)limit;
    int status =
        call(d, &csi__v1__controller__descriptor, "ControllerExpandVolume", &req.base, &reply);
    if (status != 0 || !reply)
        return status;
    const Csi__V1__ControllerExpandVolumeResponse *r =
        (const Csi__V1__ControllerExpandVolumeResponse *)reply;
    assert_true(r->node_expansion_required);
    *ret = (uint64_t)r->capacity_bytes;
    protobuf_c_message_free_unpacked(reply, NULL);
    return status;
}

int driver_expand_at(struct driver *d, const char *id, const char *path, uint64_t required,
                     uint64_t *ret)
{
    Csi__V1__NodeExpandVolumeRequest req = CSI__V1__NODE_EXPAND_VOLUME_REQUEST__INIT;
    Csi__V1__CapacityRange range = CSI__V1__CAPACITY_RANGE__INIT;
    ProtobufCMessage *reply = NULL;

    req.volume_id = drop_const(id);
    req.volume_path = drop_const(path);
    if (required > 0)
        req.capacity_range = &range;
    range.required_bytes = (int64_t)required;
    int status = call(d, &csi__v1__node__descriptor, "NodeExpandVolume", &req.base, &reply);
    if (status != 0 || !reply)
        return status;
    *ret = (uint64_t)((const Csi__V1__NodeExpandVolumeResponse *)reply)->capacity_bytes;
    protobuf_c_message_free_unpacked(reply, NULL);
    return status;
}

int driver_get(struct driver *d, const char *id, char ret_nodes[256])
{
    Csi__V1__ControllerGetVolumeRequest req = CSI__V1__CONTROLLER_GET_VOLUME_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;

    req.volume_id = drop_const(id);
    int status =
        call(d, &csi__v1__controller__descriptor, "ControllerGetVolume", &req.base, &reply);
    if (status != 0 || !reply)
        return status;
    const Csi__V1__ControllerGetVolumeResponse *r =
        (const Csi__V1__ControllerGetVolumeResponse *)reply;
    assert_string_equal(r->volume->volume_id, id);
    d->abnormal = r->status->volume_condition->abnormal;
    (void)snprintf(d->why, sizeof d->why, "%s", r->status->volume_condition->message);
    size_t used = 0;
    ret_nodes[0] = '\0';
    for (size_t i = 0; i < r->status->n_published_node_ids; i++)
        used += (size_t)snprintf(ret_nodes + used, 256 - used, "%s ",
                                 r->status->published_node_ids[i]);
    protobuf_c_message_free_unpacked(reply, NULL);
    return status;
}

int driver_call(struct driver *d, const ProtobufCServiceDescriptor *service, const char *method,
                const ProtobufCMessage *req, ProtobufCMessage **ret)
{
    return call(d, service, method, req, ret);
}
