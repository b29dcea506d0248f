// SPDX-License-Identifier: Apache-2.0
/*
 * csi/service/snapshots.c - creates, deletes, gets and lists snapshots. See CSI spec v1.12.0.
 */
#include <stdio.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "csi/service/service.h"
#include "csi/stage/emulated_quirks.h"
#include "decant/log.h"
#include "rpc/msg.h"

/* csi-snapshotter passes Kubernetes object names under this prefix. */
#define SIDECAR_PREFIX "csi.storage.k8s.io/"

bool dc_csi_is_call_cancelled(const void *call)
{
    return dc_rpc_cancelled(call);
}

Google__Protobuf__Timestamp *dc_csi_time_message(int64_t ns)
{
    Google__Protobuf__Timestamp *m =
        dc_xcheck(dc_msg_new(&google__protobuf__timestamp__descriptor));

    m->seconds = ns / (int64_t)DC_NS_PER_S;
    m->nanos = (int32_t)(ns % (int64_t)DC_NS_PER_S);
    return m;
}

Csi__V1__Snapshot *dc_csi_snapshot_message(const struct dc_snapshot *s)
{
    Csi__V1__Snapshot *m = dc_xcheck(dc_msg_new(&csi__v1__snapshot__descriptor));

    m->size_bytes = s->used_bytes > 0 ? s->used_bytes : (int64_t)s->capacity;
    m->ready_to_use = s->ready_ms <= dc_clock_wall_ms();
    m->creation_time = dc_csi_time_message(s->taken_ns);
    m->snapshot_id = dc_xstrdup(s->id);
    m->source_volume_id = dc_xstrdup(s->volume);
    m->group_snapshot_id = dc_xstrdup(s->group);
    return m;
}

int dc_csi_snapshot_parameters(size_t n, void *entries, struct dc_err *err)
{
    const struct dc_msg_entry *const *e = entries;

    for (size_t i = 0; i < n; i++)
        if (strncmp(e[i]->key, SIDECAR_PREFIX, strlen(SIDECAR_PREFIX)) != 0)
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "parameter '%.100s' is not known; snapshots have none", e[i]->key);
    return dc_check_map_field("parameters", n, entries, err);
}

/* Counts a volume's snapshots, plus each volume that was restored from a deleted one. */
static uint64_t count_snapshots(const struct dc_csi_driver *d, const char *volume)
{
    struct dc_ids snapshots = {0}, volumes = {0};
    struct dc_snapshot s;
    struct dc_volume v;
    uint64_t n = 0;

    (void)dc_snapshot_list(d->store, &snapshots, &(struct dc_err){0});
    (void)dc_store_list(d->store, &volumes, &(struct dc_err){0});
    for (size_t i = 0; i < snapshots.n; i++)
        n += dc_snapshot_load(d->store, snapshots.id[i], &s, &(struct dc_err){0}) == 0 &&
             strcmp(s.volume, volume) == 0;
    for (size_t i = 0; i < volumes.n; i++)
        n += dc_store_load(d->store, volumes.id[i], &v, &(struct dc_err){0}) == 0 &&
             strcmp(v.parameters.parent, volume) == 0 &&
             dc_snapshot_load(d->store, v.source, &s, &(struct dc_err){0}) != 0;
    dc_ids_free(&snapshots);
    dc_ids_free(&volumes);
    return n;
}

int dc_csi_load_for_snapshot(const struct dc_csi_driver *d, const char *id,
                             struct dc_volume *ret, struct dc_err *err)
{
    if (dc_store_load(d->store, id, ret, err) != 0)
        return -1;
    if (ret->parameters.snapshot_limit &&
        count_snapshots(d, id) >= ret->parameters.snapshot_limit)
        return dc_fail(err, DC_EXHAUSTED, 0,
                       "volume %s has as many snapshots as its snapshotLimit allows", id);
    if (ret->parameters.view_of[0])
        return dc_fail(err, DC_BAD_INPUT, 0, "volume %s is a view of a snapshot", id);
    if (ret->parameters.no_snapshots)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the StorageClass of volume %s has snapshots: \"false\"", id);
    return 0;
}

/* Takes the snapshot, or joins a copy that an earlier call started. */
static int take_snapshot(struct dc_csi_driver *d, struct dc_rpc_call *call,
                         struct dc_snapshot *s, struct dc_err *err)
{
    const struct dc_copy_caller caller = {dc_csi_is_call_cancelled, call};
    struct dc_copy_item item = {.objects = dc_store_snapshots(d->store)};
    struct dc_err ignored = {0};
    struct dc_copy_source_info was;
    struct dc_volume v;

    if (dc_csi_load_for_snapshot(d, s->volume, &v, err) != 0)
        return dc_wrap(err, "source_volume_id");
    if (dc_disk_space_check(d->store, 0, err) != 0)
        return -1;
    memcpy(item.id, s->id, sizeof item.id);
    memcpy(item.source, v.id, sizeof item.source);
    item.size = v.size;

    const struct dc_copy_plan plan = {.store = d->store,
                                      .locks = &d->locks,
                                      .id = s->id,
                                      .args = v.id,
                                      .items = &item,
                                      .n = 1};
    if (dc_copy_jobs_run(&d->copies, &plan, &caller, &was, &s->taken_ns, err) != 0)
        return -1;
    s->ready_ms = dc_csi_delay_end(&v, DC_DELAY_SNAPSHOT);
    s->used_bytes = dc_simulate_snapshot_size(d->store, &v);
    s->size = was.size;
    s->capacity = was.capacity;
    s->changed_blocks = was.changed_blocks;
    memcpy(s->pool, was.pool, sizeof s->pool);
    memcpy(s->fs, was.fs, sizeof s->fs);
    memcpy(s->formatting, was.formatting, sizeof s->formatting);
    if (dc_snapshot_commit(d->store, s, err) != 0) {
        /* Report the original error. */
        (void)dc_object_dir_abandon(item.objects, s->id, &ignored);
        return -1;
    }
    dc_log(DC_LOG_INFO, "csi", "snapshot taken", {"snapshot", s->id}, {"volume", s->volume},
           {"name", s->name});
    return 0;
}

static int find_or_take_snapshot(struct dc_csi_driver *d, struct dc_rpc_call *call,
                                 struct dc_snapshot *s, struct dc_err *err)
{
    struct dc_err absent = {0};
    struct dc_snapshot old;

    if (dc_snapshot_load(d->store, s->id, &old, &absent) == 0) {
        if (strcmp(old.name, s->name) != 0 || strcmp(old.volume, s->volume) != 0)
            return dc_fail(err, DC_EXISTS, 0,
                           "a snapshot with this name already exists for volume %s",
                           old.volume);
        *s = old;
        return 0;
    }
    if (absent.kind == DC_NOT_FOUND)
        return take_snapshot(d, call, s, err);
    *err = absent;
    return -1;
}

int dc_csi_create_snapshot(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                           ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__CreateSnapshotRequest *req = (const Csi__V1__CreateSnapshotRequest *)msg;
    Csi__V1__CreateSnapshotResponse *r = (Csi__V1__CreateSnapshotResponse *)reply;
    struct dc_csi_driver *d = service;
    struct dc_snapshot s = {0};
    char id[DC_VOLUME_ID];
    autorelease struct dc_volume_lock busy = {0};

    if (dc_check_text_field("source_volume_id", req->source_volume_id, err) != 0 ||
        dc_check_name_field("name", req->name, err) != 0 ||
        dc_check_map_field("secrets", req->n_secrets, req->secrets, err) != 0 ||
        dc_csi_snapshot_parameters(req->n_parameters, req->parameters, err) != 0 ||
        dc_snapshot_id(req->name, id, err) != 0)
        return -1;
    if (!dc_volume_id_ok(req->source_volume_id))
        return dc_fail(err, DC_NOT_FOUND, 0, "source_volume_id: volume %s is not on this node",
                       req->source_volume_id);
    memcpy(s.id, id, sizeof s.id);
    (void)snprintf(s.name, sizeof s.name, "%s", req->name);
    (void)snprintf(s.volume, sizeof s.volume, "%s", req->source_volume_id);
    if (dc_volume_lock_take(&d->locks, id, &busy, err) != 0 ||
        find_or_take_snapshot(d, call, &s, err) != 0)
        return -1;
    r->snapshot = dc_csi_snapshot_message(&s);
    return 0;
}

int dc_csi_delete_snapshot(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                           ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__DeleteSnapshotRequest *req = (const Csi__V1__DeleteSnapshotRequest *)msg;
    struct dc_csi_driver *d = service;
    autorelease struct dc_volume_lock busy = {0};

    (void)call;
    (void)reply;
    if (dc_check_text_field("snapshot_id", req->snapshot_id, err) != 0 ||
        dc_check_map_field("secrets", req->n_secrets, req->secrets, err) != 0 ||
        dc_volume_lock_take(&d->locks, req->snapshot_id, &busy, err) != 0)
        return -1;
    dc_copy_jobs_drop(&d->copies, req->snapshot_id);
    if (dc_csi_drop_dependents(d, req->snapshot_id, err) != 0 ||
        dc_snapshot_remove(d->store, req->snapshot_id, err) != 0)
        return -1;
    dc_log(DC_LOG_INFO, "csi", "snapshot deleted", {"snapshot", req->snapshot_id});
    return 0;
}

int dc_csi_get_snapshot(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                        ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__GetSnapshotRequest *req = (const Csi__V1__GetSnapshotRequest *)msg;
    Csi__V1__GetSnapshotResponse *r = (Csi__V1__GetSnapshotResponse *)reply;
    const struct dc_csi_driver *d = service;
    struct dc_snapshot s;

    (void)call;
    if (dc_check_text_field("snapshot_id", req->snapshot_id, err) != 0 ||
        dc_check_map_field("secrets", req->n_secrets, req->secrets, err) != 0 ||
        dc_snapshot_load(d->store, req->snapshot_id, &s, err) != 0)
        return -1;
    r->snapshot = dc_csi_snapshot_message(&s);
    return 0;
}

/* --- Listing --- */

/*
 * Loads a snapshot and returns true if it matches the request's filters. Logs and skips
 * unreadable ones.
 */
static bool is_requested(const struct dc_csi_driver *d,
                         const Csi__V1__ListSnapshotsRequest *req, const char *id,
                         struct dc_snapshot *ret)
{
    struct dc_err own = {0};

    if (req->snapshot_id[0] != '\0' && strcmp(req->snapshot_id, id) != 0)
        return false;
    if (dc_snapshot_load(d->store, id, ret, &own) != 0) {
        if (own.kind != DC_NOT_FOUND) /* A concurrent deletion needs no warning. */
            dc_log_err(DC_LOG_WARN, "csi", "ignoring: a snapshot is not listed", &own, NULL);
        return false;
    }
    return req->source_volume_id[0] == '\0' || strcmp(req->source_volume_id, ret->volume) == 0;
}

static void add_entry(Csi__V1__ListSnapshotsResponse *r, const struct dc_snapshot *s)
{
    Csi__V1__ListSnapshotsResponse__Entry *e =
        dc_xcheck(dc_msg_new(&csi__v1__list_snapshots_response__entry__descriptor));

    e->snapshot = dc_csi_snapshot_message(s);
    r->entries[r->n_entries++] = e;
}

/* Filters before paginating, so that every page but the last is full. */
static void add_entries(const struct dc_csi_driver *d, const Csi__V1__ListSnapshotsRequest *req,
                        const struct dc_ids *ids, Csi__V1__ListSnapshotsResponse *r)
{
    size_t max = req->max_entries > 0 ? (size_t)req->max_entries : SIZE_MAX;

    r->entries = dc_xcalloc(ids->n < max ? ids->n : max, sizeof(void *));
    for (size_t i = 0; i < ids->n; i++) {
        struct dc_snapshot s;

        if (strcmp(ids->id[i], req->starting_token) < 0 ||
            !is_requested(d, req, ids->id[i], &s))
            continue;
        if (r->n_entries == max) {
            r->next_token = dc_xstrdup(s.id);
            return;
        }
        add_entry(r, &s);
    }
}

/*
 * The page token is the ID of the next snapshot. If that was deleted, listing continues after
 * it.
 */
int dc_csi_list_snapshots(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                          ProtobufCMessage *reply, struct dc_err *err)
{
    const Csi__V1__ListSnapshotsRequest *req = (const Csi__V1__ListSnapshotsRequest *)msg;
    const struct dc_csi_driver *d = service;
    dc_autoids struct dc_ids ids = {0};

    (void)call;
    if (req->max_entries < 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "max_entries is %d", req->max_entries);
    if (req->starting_token[0] != '\0' && !dc_id_ok(DC_SNAPSHOT_PREFIX, req->starting_token))
        return dc_fail(err, DC_BUSY, 0, "starting_token is not valid: list from the start");
    if (dc_check_map_field("secrets", req->n_secrets, req->secrets, err) != 0 ||
        dc_snapshot_list(d->store, &ids, err) != 0)
        return -1;
    add_entries(d, req, &ids, (Csi__V1__ListSnapshotsResponse *)reply);
    return 0;
}
