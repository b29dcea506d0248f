// SPDX-License-Identifier: Apache-2.0
/*
 * csi/service/attachments.c - ControllerPublishVolume and ControllerUnpublishVolume (CSI spec
 * v1.12.0), enabled by --attach-required.
 *
 * The data is already on the node, so attaching only issues a token that the node service
 * requires. This makes the driver as strict as network storage.
 */
#include <stdio.h>
#include <string.h>

#include "base/time/clock.h"
#include "csi/service/service.h"
#include "csi/stage/stage.h"
#include "csi/store/store.h"
#include "decant/log.h"
#include "rpc/msg.h"

#define autorelease DC_AUTO(dc_volume_lock_release)

#define TOKEN_KEY "attachment" /* Key in publish_context. */

static int check_attach_supported(const struct dc_csi_driver *d, struct dc_err *err)
{
    if (d->attach_required)
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0, "the driver has no PUBLISH_UNPUBLISH_VOLUME");
}

static int check_node(const struct dc_csi_driver *d, const char *node, struct dc_err *err)
{
    if (dc_csi_find_node(d, node))
        return 0;
    for (size_t i = 0; i < d->other_nodes.n; i++)
        if (strcmp(node, d->other_nodes.item[i]) == 0)
            return 0;
    return dc_fail(err, DC_NOT_FOUND, 0,
                   "node %.*s is not known: this is the driver of node %s", DC_CSI_NODE_MAX,
                   node, d->node_id);
}

static int check_node_field(const char *node, bool required, struct dc_err *err)
{
    size_t len = strlen(node);

    if (len == 0 && required)
        return dc_fail(err, DC_BAD_INPUT, 0, "node_id is missing");
    if (len > DC_CSI_NODE_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "node_id has %zu bytes, at most %d are allowed",
                       len, DC_CSI_NODE_MAX);
    return 0;
}

/*
 * Checks that the node is below --max-volumes. Volumes with unreadable records are not counted.
 */
static int check_attach_limit(const struct dc_csi_driver *d, const char *node,
                              struct dc_err *err)
{
    dc_autoids struct dc_ids ids = {0};
    struct dc_attachments a;
    uint64_t n = 0;

    if (d->max_volumes == 0)
        return 0;
    if (dc_store_list(d->store, &ids, err) != 0)
        return -1;
    for (size_t i = 0; i < ids.n; i++) {
        struct dc_err ignored = {0};

        if (dc_attachments_load(d->store, ids.id[i], &a, &ignored) == 0 &&
            dc_attachment_of(&a, node))
            n++;
    }
    if (n >= d->max_volumes)
        return dc_fail(err, DC_EXHAUSTED, 0,
                       "%llu volumes are attached to node %s, and --max-volumes is %llu",
                       (unsigned long long)n, node, (unsigned long long)d->max_volumes);
    return 0;
}

/*
 * Rejects a second node unless both attachments use a multi-node mode. See the
 * ControllerPublishVolume errors in the CSI spec.
 */
static int check_other_attachments(const struct dc_attachments *a,
                                   const struct dc_attachment *want, const char *id,
                                   struct dc_err *err)
{
    for (size_t i = 0; i < a->n; i++)
        if (!a->at[i].many_nodes || !want->many_nodes)
            return dc_fail(err, DC_PRECONDITION, 0,
                           "volume %s is attached to node %s: detach it there first", id,
                           a->at[i].node);
    return 0;
}

static int take_attach_slot(struct dc_csi_driver *d, const char *id,
                            const struct dc_attachment *want, struct dc_attachments *a,
                            struct dc_err *err)
{
    pthread_mutex_lock(&d->attach_slots);
    const bool is_taken = check_attach_limit(d, want->node, err) == 0 &&
                          dc_attachments_add(a, want, err) == 0 &&
                          dc_attachments_save(d->store, id, a, err) == 0;
    pthread_mutex_unlock(&d->attach_slots);
    return is_taken ? 0 : -1;
}

static int attach_volume(struct dc_csi_driver *d, const struct dc_volume *v,
                         const struct dc_attachment *want, struct dc_attachments *a,
                         struct dc_err *err)
{
    const struct dc_attachment *old = dc_attachment_of(a, want->node);
    const char *id = v->id;

    /* Zonal volumes imitate cloud disks, which do not remember an attachment's capability. */
    if (old && (v->zone[0] || strcmp(old->cap, want->cap) == 0) &&
        old->readonly == want->readonly)
        return 0;
    if (old)
        return dc_fail(err, DC_EXISTS, 0,
                       "volume %s is attached to node %s with another capability or readonly",
                       id, want->node);
    if (check_other_attachments(a, want, id, err) != 0 ||
        take_attach_slot(d, id, want, a, err) != 0)
        return -1;
    dc_csi_sleep_ms(v->parameters.delay_ms[DC_DELAY_ATTACH]);
    dc_log(DC_LOG_INFO, "csi", "volume attached", {"volume", id}, {"node", want->node});
    return 0;
}

static int check_publish(const struct dc_csi_driver *d,
                         const Csi__V1__ControllerPublishVolumeRequest *req, struct dc_cap *ret,
                         struct dc_err *err)
{
    if (check_attach_supported(d, err) != 0 ||
        dc_check_text_field("volume_id", req->volume_id, err) != 0 ||
        check_node_field(req->node_id, true, err) != 0 ||
        dc_csi_parse_capability(d, req->volume_capability, ret, err) != 0 ||
        dc_check_map_field("volume_context", req->n_volume_context, req->volume_context, err) !=
            0)
        return -1;
    return dc_check_map_field("secrets", req->n_secrets, req->secrets, err);
}

int dc_csi_controller_publish(void *service, struct dc_rpc_call *call,
                              const ProtobufCMessage *msg, ProtobufCMessage *reply,
                              struct dc_err *err)
{
    const Csi__V1__ControllerPublishVolumeRequest *req =
        (const Csi__V1__ControllerPublishVolumeRequest *)msg;
    Csi__V1__ControllerPublishVolumeResponse *r =
        (Csi__V1__ControllerPublishVolumeResponse *)reply;
    autorelease struct dc_volume_lock busy = {0};
    struct dc_csi_driver *d = service;
    struct dc_attachment want = {.readonly = req->readonly != 0};
    struct dc_attachments a;
    struct dc_volume v;
    struct dc_cap cap;

    (void)call;
    if (check_publish(d, req, &cap, err) != 0 ||
        dc_volume_lock_take(&d->locks, req->volume_id, &busy, err) != 0 ||
        dc_store_load(d->store, req->volume_id, &v, err) != 0 ||
        check_node(d, req->node_id, err) != 0 ||
        dc_csi_check_attachable(d, &v, req->node_id, err) != 0 ||
        dc_csi_check_access_modes(&v, 1, &req->volume_capability, err) != 0 ||
        dc_attachments_load(d->store, req->volume_id, &a, err) != 0)
        return -1;
    want.many_nodes = cap.many_nodes;
    (void)snprintf(want.node, sizeof want.node, "%s", req->node_id);
    memcpy(want.cap, cap.digest, sizeof want.cap);
    if (v.parameters.delay_ms[DC_DELAY_DEVICE] > 0)
        want.device_ms = dc_csi_delay_end(&v, DC_DELAY_DEVICE) +
                         (int64_t)v.parameters.delay_ms[DC_DELAY_ATTACH];
    if (attach_volume(d, &v, &want, &a, err) != 0)
        return -1;
    const struct dc_kv token = {TOKEN_KEY, dc_attachment_of(&a, want.node)->token};
    return dc_msg_map(
        &csi__v1__controller_publish_volume_response__publish_context_entry__descriptor,
        (struct dc_kvs){&token, 1}, &r->n_publish_context, &r->publish_context, err);
}

/*
 * Returns true if the detach affects a node that this process serves. An empty `node` means all
 * nodes.
 */
static bool is_detach_from_served_node(const struct dc_csi_driver *d,
                                       const struct dc_attachments *a, const char *node)
{
    for (size_t i = 0; i < a->n; i++)
        if ((!node[0] || strcmp(node, a->at[i].node) == 0) &&
            dc_csi_find_node(d, a->at[i].node))
            return true;
    return false;
}

/*
 * Removes an attachment. Fails if the volume is still staged or published on one of our nodes.
 */
static int detach_volume(struct dc_csi_driver *d, const char *id, const char *node,
                         struct dc_err *err)
{
    struct dc_attachments a;
    struct dc_volume v;

    if (dc_attachments_load(d->store, id, &a, err) != 0)
        return -1;
    if (a.n == 0 || (node[0] != '\0' && !dc_attachment_of(&a, node)))
        return 0;
    if (is_detach_from_served_node(d, &a, node) && dc_check_unused(d->store, id, err) != 0)
        return -1;
    if (dc_store_load(d->store, id, &v, &(struct dc_err){0}) == 0)
        dc_csi_sleep_ms(v.parameters.delay_ms[DC_DELAY_DETACH]);
    if (node[0] == '\0')
        a.n = 0;
    else
        dc_attachments_drop(&a, node);
    if (dc_attachments_save(d->store, id, &a, err) != 0)
        return -1;
    dc_log(DC_LOG_INFO, "csi", "volume detached", {"volume", id},
           {"node", node[0] != '\0' ? node : "every node"});
    return 0;
}

/* An unknown volume or node counts as already detached. */
int dc_csi_controller_unpublish(void *service, struct dc_rpc_call *call,
                                const ProtobufCMessage *msg, ProtobufCMessage *reply,
                                struct dc_err *err)
{
    const Csi__V1__ControllerUnpublishVolumeRequest *req =
        (const Csi__V1__ControllerUnpublishVolumeRequest *)msg;
    autorelease struct dc_volume_lock busy = {0};
    struct dc_csi_driver *d = service;
    struct dc_err own = {0};

    (void)call;
    (void)reply;
    if (check_attach_supported(d, err) != 0 ||
        dc_check_text_field("volume_id", req->volume_id, err) != 0 ||
        check_node_field(req->node_id, false, err) != 0 ||
        dc_check_map_field("secrets", req->n_secrets, req->secrets, err) != 0 ||
        dc_volume_lock_take(&d->locks, req->volume_id, &busy, err) != 0)
        return -1;
    if (detach_volume(d, req->volume_id, req->node_id, &own) == 0 || own.kind == DC_NOT_FOUND)
        return 0;
    *err = own;
    return -1;
}

/* --- Helpers for other calls --- */

int dc_csi_check_attached(const struct dc_csi_served_node *node, const char *id, size_t n,
                          const void *publish_context, bool *ret_readonly, struct dc_err *err)
{
    const struct dc_csi_driver *d = node->driver;
    const char *token = dc_map_get(n, publish_context, TOKEN_KEY);
    const struct dc_attachment *here;
    struct dc_attachments a;

    if (!d->attach_required) {
        *ret_readonly = false;
        return 0;
    }
    if (dc_attachments_load(d->store, id, &a, err) != 0)
        return -1;
    if (!token)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "publish_context has no '" TOKEN_KEY
                       "': the driver requires attachment; pass the publish_context that "
                       "ControllerPublishVolume returned");
    here = dc_attachment_of(&a, node->id);
    if (!here)
        return dc_fail(err, DC_PRECONDITION, 0, "volume %s is not attached to node %s", id,
                       node->id);
    if (strcmp(here->token, token) != 0)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "publish_context belongs to another attachment of volume %s", id);
    if (here->device_ms > dc_clock_wall_ms())
        return dc_fail(err, DC_NOT_FOUND, 0, "the device of volume %s has not appeared yet",
                       id);
    *ret_readonly = here->readonly;
    return 0;
}

int dc_csi_check_detached(const struct dc_csi_driver *d, const char *id, struct dc_err *err)
{
    struct dc_attachments a;

    if (!d->attach_required)
        return 0;
    if (dc_attachments_load(d->store, id, &a, err) != 0)
        return -1;
    if (a.n > 0)
        return dc_fail(err, DC_PRECONDITION, 0, "volume %s is in use: attached to node %s", id,
                       a.at[0].node);
    return 0;
}

int dc_csi_attached_nodes(const struct dc_csi_driver *d, const char *id, size_t *n, char ***ret,
                          struct dc_err *err)
{
    const char *nodes[DC_ATTACHED_MAX];
    struct dc_attachments a;
    struct dc_err own = {0};

    if (!d->attach_required)
        return 0;
    if (dc_attachments_load(d->store, id, &a, &own) != 0) {
        if (own.kind == DC_NOT_FOUND)
            return 0; /* The volume was deleted meanwhile. */
        *err = own;
        return -1;
    }
    for (size_t i = 0; i < a.n; i++)
        nodes[i] = a.at[i].node;
    return dc_msg_texts(nodes, a.n, n, ret, err);
}
