// SPDX-License-Identifier: Apache-2.0
/*
 * csi/service/group_snapshots.c - the group controller service. CSI spec v1.12.0,
 * "GroupController".
 */
#include <stdio.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "csi/service/service.h"
#include "decant/log.h"
#include "rpc/msg.h"

static int compare_strings(const void *a, const void *b)
{
    return strcmp(a, b);
}

/*
 * Validates the source volume IDs, and sorts them so that their order does not matter in a
 * retry.
 */
static int read_sources(const Csi__V1__CreateVolumeGroupSnapshotRequest *req,
                        struct dc_group *g, struct dc_err *err)
{
    if (req->n_source_volume_ids == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "source_volume_ids is missing");
    if (req->n_source_volume_ids > DC_GROUP_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "source_volume_ids has %zu, at most %d are allowed",
                       req->n_source_volume_ids, DC_GROUP_MAX);
    for (size_t i = 0; i < req->n_source_volume_ids; i++) {
        const char *id = req->source_volume_ids[i];

        if (dc_check_text_field("source_volume_ids", id, err) != 0)
            return -1;
        if (!dc_volume_id_ok(id))
            return dc_fail(err, DC_NOT_FOUND, 0,
                           "source_volume_ids: volume %s is not on this node", id);
        (void)snprintf(g->volumes[g->n++], DC_VOLUME_ID, "%s", id);
    }
    qsort(g->volumes, g->n, sizeof g->volumes[0], compare_strings);
    for (size_t i = 0; i < g->n; i++) {
        if (i > 0 && strcmp(g->volumes[i - 1], g->volumes[i]) == 0)
            return dc_fail(err, DC_BAD_INPUT, 0, "source_volume_ids has %s twice",
                           g->volumes[i]);
        if (dc_member_id(g->id, g->volumes[i], g->members[i], err) != 0)
            return -1;
    }
    return 0;
}

/* Scratch space for a group snapshot, too large for the stack. */
struct group_scratch {
    struct dc_copy_item items[DC_GROUP_MAX];
    struct dc_copy_source_info was[DC_GROUP_MAX];
    struct dc_snapshot members[DC_GROUP_MAX];
    char args[DC_GROUP_MAX * DC_VOLUME_ID];
};

static int plan_items(const struct dc_csi_driver *d, const struct dc_group *g,
                      struct group_scratch *w, struct dc_err *err)
{
    struct dc_volume v;
    size_t used = 0;

    for (size_t i = 0; i < g->n; i++) {
        struct dc_copy_item *item = &w->items[i];

        if (dc_csi_load_for_snapshot(d, g->volumes[i], &v, err) != 0)
            return dc_wrap(err, "source_volume_ids");
        item->objects = dc_store_snapshots(d->store);
        item->size = v.size;
        memcpy(item->id, g->members[i], sizeof item->id);
        memcpy(item->source, g->volumes[i], sizeof item->source);
        used += (size_t)snprintf(w->args + used, sizeof w->args - used, "%s ", g->volumes[i]);
    }
    return 0;
}

static void describe_members(const struct dc_group *g, struct group_scratch *w)
{
    for (size_t i = 0; i < g->n; i++) {
        struct dc_snapshot *s = &w->members[i];

        *s = (struct dc_snapshot){.size = w->was[i].size,
                                  .capacity = w->was[i].capacity,
                                  .changed_blocks = w->was[i].changed_blocks,
                                  .taken_ns = g->taken_ns};
        memcpy(s->id, g->members[i], sizeof s->id);
        memcpy(s->name, g->name, sizeof s->name);
        memcpy(s->volume, g->volumes[i], sizeof s->volume);
        memcpy(s->group, g->id, sizeof s->group);
        memcpy(s->pool, w->was[i].pool, sizeof s->pool);
        memcpy(s->fs, w->was[i].fs, sizeof s->fs);
        memcpy(s->formatting, w->was[i].formatting, sizeof s->formatting);
    }
}

static int take_group_snapshot(struct dc_csi_driver *d, struct dc_rpc_call *call,
                               struct dc_group *g, struct dc_err *err)
{
    const struct dc_copy_caller caller = {dc_csi_is_call_cancelled, call};
    dc_autofree struct group_scratch *w = dc_xcalloc(1, sizeof *w);

    if (plan_items(d, g, w, err) != 0 || dc_disk_space_check(d->store, 0, err) != 0)
        return -1;
    const struct dc_copy_plan plan = {.store = d->store,
                                      .locks = &d->locks,
                                      .id = g->id,
                                      .args = w->args,
                                      .items = w->items,
                                      .n = g->n};
    if (dc_copy_jobs_run(&d->copies, &plan, &caller, w->was, &g->taken_ns, err) != 0)
        return -1;
    describe_members(g, w);
    if (dc_group_commit(d->store, g, w->members, err) != 0)
        return -1;
    dc_log(DC_LOG_INFO, "csi", "group snapshot taken", {"group", g->id}, {"name", g->name});
    return 0;
}

static int find_or_take_group_snapshot(struct dc_csi_driver *d, struct dc_rpc_call *call,
                                       struct dc_group *g, struct dc_err *err)
{
    struct dc_err absent = {0};
    struct dc_group old;

    if (dc_group_load(d->store, g->id, &old, &absent) == 0) {
        if (strcmp(old.name, g->name) != 0 || old.n != g->n ||
            memcmp(old.volumes, g->volumes, sizeof old.volumes) != 0)
            return dc_fail(err, DC_EXISTS, 0,
                           "a group snapshot with this name already exists for other volumes");
        *g = old;
        return 0;
    }
    if (absent.kind == DC_NOT_FOUND)
        return take_group_snapshot(d, call, g, err);
    *err = absent;
    return -1;
}

/*
 * Builds the message at `ret`, which points into the reply. A partial result is freed with the
 * reply.
 */
static int group_message(const struct dc_csi_driver *d, const struct dc_group *g,
                         Csi__V1__VolumeGroupSnapshot **ret, struct dc_err *err)
{
    Csi__V1__VolumeGroupSnapshot *m =
        dc_xcheck(dc_msg_new(&csi__v1__volume_group_snapshot__descriptor));

    *ret = m;
    m->ready_to_use = 1;
    m->creation_time = dc_csi_time_message(g->taken_ns);
    m->group_snapshot_id = dc_xstrdup(g->id);
    m->snapshots = dc_xcalloc(g->n, sizeof(void *));
    for (size_t i = 0; i < g->n; i++) {
        struct dc_snapshot s;

        if (dc_snapshot_load(d->store, g->members[i], &s, err) != 0)
            return -1;
        m->snapshots[m->n_snapshots++] = dc_csi_snapshot_message(&s);
    }
    return 0;
}

static int create_group(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                        ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__CreateVolumeGroupSnapshotRequest *req =
        (const Csi__V1__CreateVolumeGroupSnapshotRequest *)msg;
    struct dc_csi_driver *d = service;
    struct dc_group g = {0};
    char id[DC_VOLUME_ID];
    autorelease struct dc_volume_lock busy = {0};

    if (dc_check_name_field("name", req->name, err) != 0 ||
        dc_check_map_field("secrets", req->n_secrets, req->secrets, err) != 0 ||
        dc_csi_snapshot_parameters(req->n_parameters, req->parameters, err) != 0 ||
        dc_group_id(req->name, id, err) != 0)
        return -1;
    memcpy(g.id, id, sizeof g.id);
    (void)snprintf(g.name, sizeof g.name, "%s", req->name);
    if (read_sources(req, &g, err) != 0 ||
        dc_volume_lock_take(&d->locks, id, &busy, err) != 0 ||
        find_or_take_group_snapshot(d, call, &g, err) != 0)
        return -1;
    return group_message(
        d, &g, &((Csi__V1__CreateVolumeGroupSnapshotResponse *)reply)->group_snapshot, err);
}

/* Checks that `ids` lists exactly the group's snapshots, in any order. */
static int check_members(const struct dc_group *g, size_t n, char *const *ids,
                         struct dc_err *err)
{
    size_t found = 0;

    for (size_t i = 0; i < g->n; i++)
        for (size_t k = 0; k < n; k++)
            if (strcmp(g->members[i], ids[k]) == 0) {
                found++;
                break;
            }
    if (found == g->n && n == g->n)
        return 0;
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "snapshot_ids: %zu of the %zu given are among the %zu snapshots of group "
                   "snapshot %s; name all of them and no other",
                   found, n, g->n, g->id);
}

static int delete_group(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                        ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__DeleteVolumeGroupSnapshotRequest *req =
        (const Csi__V1__DeleteVolumeGroupSnapshotRequest *)msg;
    struct dc_csi_driver *d = service;
    struct dc_err why = {0};
    struct dc_group g;
    autorelease struct dc_volume_lock busy = {0};

    (void)call;
    (void)reply;
    if (dc_check_text_field("group_snapshot_id", req->group_snapshot_id, err) != 0 ||
        dc_check_map_field("secrets", req->n_secrets, req->secrets, err) != 0 ||
        dc_volume_lock_take(&d->locks, req->group_snapshot_id, &busy, err) != 0)
        return -1;
    dc_copy_jobs_drop(&d->copies, req->group_snapshot_id);
    if (dc_group_load(d->store, req->group_snapshot_id, &g, &why) == 0 &&
        check_members(&g, req->n_snapshot_ids, req->snapshot_ids, err) != 0)
        return -1;
    if (why.kind != DC_OK && why.kind != DC_NOT_FOUND && why.kind != DC_CORRUPT) {
        *err = why;
        return -1;
    }
    if (dc_group_remove(d->store, req->group_snapshot_id, err) != 0)
        return -1;
    if (why.kind != DC_NOT_FOUND)
        dc_log(DC_LOG_INFO, "csi", "group snapshot deleted", {"group", req->group_snapshot_id});
    return 0;
}

static int get_group(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                     ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__GetVolumeGroupSnapshotRequest *req =
        (const Csi__V1__GetVolumeGroupSnapshotRequest *)msg;
    const struct dc_csi_driver *d = service;
    struct dc_group g;

    (void)call;
    if (dc_check_text_field("group_snapshot_id", req->group_snapshot_id, err) != 0 ||
        dc_check_map_field("secrets", req->n_secrets, req->secrets, err) != 0 ||
        dc_group_load(d->store, req->group_snapshot_id, &g, err) != 0 ||
        check_members(&g, req->n_snapshot_ids, req->snapshot_ids, err) != 0)
        return -1;
    return group_message(
        d, &g, &((Csi__V1__GetVolumeGroupSnapshotResponse *)reply)->group_snapshot, err);
}

static int get_capabilities(void *service, struct dc_rpc_call *call,
                            const ProtobufCMessage *msg, ProtobufCMessage *reply,
                            struct dc_err *err)
{
    Csi__V1__GroupControllerGetCapabilitiesResponse *r =
        (Csi__V1__GroupControllerGetCapabilitiesResponse *)reply;
    Csi__V1__GroupControllerServiceCapability cap =
        CSI__V1__GROUP_CONTROLLER_SERVICE_CAPABILITY__INIT;
    Csi__V1__GroupControllerServiceCapability__RPC rpc =
        CSI__V1__GROUP_CONTROLLER_SERVICE_CAPABILITY__RPC__INIT;

    (void)service;
    (void)call;
    (void)msg;
    (void)err;
    rpc.type =
        CSI__V1__GROUP_CONTROLLER_SERVICE_CAPABILITY__RPC__TYPE__CREATE_DELETE_GET_VOLUME_GROUP_SNAPSHOT;
    cap.type_case = CSI__V1__GROUP_CONTROLLER_SERVICE_CAPABILITY__TYPE_RPC;
    cap.rpc = &rpc;
    r->capabilities = dc_xcalloc(1, sizeof(void *));
    r->capabilities[r->n_capabilities++] = dc_xcheck(dc_msg_copy(&cap.base));
    return 0;
}

const struct dc_rpc_method dc_csi_group_methods[] = {
    {.name = "GroupControllerGetCapabilities", .unary = get_capabilities, .quick = true},
    {.name = "CreateVolumeGroupSnapshot", .unary = create_group},
    {.name = "DeleteVolumeGroupSnapshot", .unary = delete_group},
    {.name = "GetVolumeGroupSnapshot", .unary = get_group},
    {0},
};
