// SPDX-License-Identifier: Apache-2.0
/*
 * csi/snap_calls.c - CSI calls for snapshots and clones, and a file system for the driver's
 * data.
 */
#include "snap_calls.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "lib/tool.h"

static char *drop_const(const char *s)
{
    return (char *)(uintptr_t)s; /* Protobuf fields are not const, but they are only read. */
}

static void kill_driver(struct driver *d)
{
    assert_int_equal(kill(d->pid, SIGKILL), 0);
    driver_wait_killed(d);
}

/* Runs a command on one or two paths in the driver's directory. */
static void run(const struct driver *d, const char *command, const char *one, const char *two)
{
    char line[512];

    (void)snprintf(line, sizeof line, "%s %s/%s%s%s%s", command, d->dir, one, two ? " " : "",
                   two ? d->dir : "", two ? two : "");
    assert_int_equal(t_run(line), 0);
}

void disk_open(struct driver *d, const char *fs, uint64_t bytes)
{
    char make[64];

    kill_driver(d);
    (void)snprintf(make, sizeof make, "truncate -s %llu", (unsigned long long)bytes);
    run(d, make, "disk", NULL);
    (void)snprintf(make, sizeof make, "mkfs.%s -q", fs);
    run(d, make, "disk", NULL);
    run(d, "mount -o loop", "disk", "/data");
    driver_start(d);
}

void disk_close(struct driver *d)
{
    kill_driver(d);
    run(d, "umount", "data", NULL);
    run(d, "rm", "disk", NULL);
    driver_start(d);
}

static int call_controller(struct driver *d, const char *method, const ProtobufCMessage *req,
                           ProtobufCMessage **ret)
{
    return driver_call(d, &csi__v1__controller__descriptor, method, req, ret);
}

static int call_group_controller(struct driver *d, const char *method,
                                 const ProtobufCMessage *req, ProtobufCMessage **ret)
{
    return driver_call(d, &csi__v1__group_controller__descriptor, method, req, ret);
}

int snap_create(struct driver *d, const char *name, const char *volume, char ret_id[DRIVER_ID])
{
    Csi__V1__CreateSnapshotRequest req = CSI__V1__CREATE_SNAPSHOT_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;

    req.name = drop_const(name);
    req.source_volume_id = drop_const(volume);
    int status = call_controller(d, "CreateSnapshot", &req.base, &reply);
    if (status != 0 || !reply)
        return status;
    const Csi__V1__Snapshot *s = ((Csi__V1__CreateSnapshotResponse *)reply)->snapshot;
    assert_true(s->ready_to_use);
    assert_true(s->size_bytes > 0 && s->creation_time && s->creation_time->seconds > 0);
    assert_string_equal(s->source_volume_id, volume);
    (void)snprintf(ret_id, DRIVER_ID, "%s", s->snapshot_id);
    protobuf_c_message_free_unpacked(reply, NULL);
    return 0;
}

int snap_delete(struct driver *d, const char *id)
{
    Csi__V1__DeleteSnapshotRequest req = CSI__V1__DELETE_SNAPSHOT_REQUEST__INIT;

    req.snapshot_id = drop_const(id);
    return call_controller(d, "DeleteSnapshot", &req.base, NULL);
}

int snap_list(struct driver *d, int max, const char *snapshot, const char *volume,
              char token[DRIVER_ID], char ret[512])
{
    Csi__V1__ListSnapshotsRequest req = CSI__V1__LIST_SNAPSHOTS_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;
    size_t used = 0;

    req.max_entries = max;
    req.snapshot_id = drop_const(snapshot);
    req.source_volume_id = drop_const(volume);
    req.starting_token = token;
    int status = call_controller(d, "ListSnapshots", &req.base, &reply);
    if (status != 0 || !reply)
        return status;
    const Csi__V1__ListSnapshotsResponse *r = (const Csi__V1__ListSnapshotsResponse *)reply;
    ret[0] = '\0';
    for (size_t i = 0; i < r->n_entries; i++)
        used += (size_t)snprintf(ret + used, 512 - used, "%s ",
                                 r->entries[i]->snapshot->snapshot_id);
    (void)snprintf(token, DRIVER_ID, "%s", r->next_token);
    protobuf_c_message_free_unpacked(reply, NULL);
    return 0;
}

int clone_create(struct driver *d, const char *name, const char *source, uint64_t required,
                 uint64_t limit, char ret_id[DRIVER_ID])
{
    Csi__V1__CreateVolumeRequest req = CSI__V1__CREATE_VOLUME_REQUEST__INIT;
    Csi__V1__CapacityRange range = CSI__V1__CAPACITY_RANGE__INIT;
    Csi__V1__VolumeCapability cap = CSI__V1__VOLUME_CAPABILITY__INIT, *caps[] = {&cap};
    Csi__V1__VolumeCapability__BlockVolume block =
        CSI__V1__VOLUME_CAPABILITY__BLOCK_VOLUME__INIT;
    Csi__V1__VolumeCapability__AccessMode mode = CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__INIT;
    Csi__V1__VolumeContentSource from = CSI__V1__VOLUME_CONTENT_SOURCE__INIT;
    Csi__V1__VolumeContentSource__SnapshotSource snapshot =
        CSI__V1__VOLUME_CONTENT_SOURCE__SNAPSHOT_SOURCE__INIT;
    Csi__V1__VolumeContentSource__VolumeSource volume =
        CSI__V1__VOLUME_CONTENT_SOURCE__VOLUME_SOURCE__INIT;
    ProtobufCMessage *reply = NULL;

    mode.mode = d->copies_read_only
                    ? CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__MODE__MULTI_NODE_READER_ONLY
                    : CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__MODE__SINGLE_NODE_WRITER;
    cap.access_mode = &mode;
    cap.access_type_case = CSI__V1__VOLUME_CAPABILITY__ACCESS_TYPE_BLOCK;
    cap.block = &block;
    req.name = drop_const(name);
    req.volume_capabilities = caps;
    req.n_volume_capabilities = 1;
    if (strncmp(source, "vol", 3) == 0) {
        volume.volume_id = drop_const(source);
        from.type_case = CSI__V1__VOLUME_CONTENT_SOURCE__TYPE_VOLUME;
        from.volume = &volume;
    } else {
        snapshot.snapshot_id = drop_const(source);
        from.type_case = CSI__V1__VOLUME_CONTENT_SOURCE__TYPE_SNAPSHOT;
        from.snapshot = &snapshot;
    }
    req.volume_content_source = &from;
    driver_add_parameter(d, &req);
    range.required_bytes = (int64_t)required;
    range.limit_bytes = (int64_t)limit;
    if (required != 0 || limit != 0)
        req.capacity_range = &range;
    int status = call_controller(d, "CreateVolume", &req.base, &reply);
    if (status != 0 || !reply)
        return status;
    const Csi__V1__Volume *v = ((Csi__V1__CreateVolumeResponse *)reply)->volume;
    assert_non_null(v->content_source);
    assert_int_equal(v->content_source->type_case, from.type_case);
    assert_true(v->capacity_bytes >= (int64_t)required);
    (void)snprintf(ret_id, DRIVER_ID, "%s", v->volume_id);
    protobuf_c_message_free_unpacked(reply, NULL);
    return 0;
}

int group_create(struct driver *d, const char *name, const char *one, const char *two,
                 char ret_id[DRIVER_ID], char ret_members[2][DRIVER_ID])
{
    Csi__V1__CreateVolumeGroupSnapshotRequest req =
        CSI__V1__CREATE_VOLUME_GROUP_SNAPSHOT_REQUEST__INIT;
    char *volumes[] = {drop_const(one), drop_const(two)};
    ProtobufCMessage *reply = NULL;

    req.name = drop_const(name);
    req.source_volume_ids = volumes;
    req.n_source_volume_ids = two ? 2 : 1;
    int status = call_group_controller(d, "CreateVolumeGroupSnapshot", &req.base, &reply);
    if (status != 0 || !reply)
        return status;
    const Csi__V1__VolumeGroupSnapshot *g =
        ((Csi__V1__CreateVolumeGroupSnapshotResponse *)reply)->group_snapshot;
    assert_true(g->ready_to_use && g->creation_time);
    assert_int_equal(g->n_snapshots, req.n_source_volume_ids);
    for (size_t i = 0; i < g->n_snapshots; i++) {
        const Csi__V1__Snapshot *s = g->snapshots[i];

        assert_string_equal(s->group_snapshot_id, g->group_snapshot_id);
        /* Return the members in the caller's order, whatever order the response has. */
        size_t at = strcmp(s->source_volume_id, one) == 0 ? 0 : 1;
        (void)snprintf(ret_members[at], DRIVER_ID, "%s", s->snapshot_id);
    }
    (void)snprintf(ret_id, DRIVER_ID, "%s", g->group_snapshot_id);
    protobuf_c_message_free_unpacked(reply, NULL);
    return 0;
}

int group_delete(struct driver *d, const char *id, const char *one, const char *two)
{
    Csi__V1__DeleteVolumeGroupSnapshotRequest req =
        CSI__V1__DELETE_VOLUME_GROUP_SNAPSHOT_REQUEST__INIT;
    char *ids[] = {drop_const(one), drop_const(two)};

    req.group_snapshot_id = drop_const(id);
    req.snapshot_ids = ids;
    req.n_snapshot_ids = two ? 2 : 1;
    return call_group_controller(d, "DeleteVolumeGroupSnapshot", &req.base, NULL);
}

int group_get(struct driver *d, const char *id, const char *one, const char *two)
{
    Csi__V1__GetVolumeGroupSnapshotRequest req =
        CSI__V1__GET_VOLUME_GROUP_SNAPSHOT_REQUEST__INIT;
    char *ids[] = {drop_const(one), drop_const(two)};

    req.group_snapshot_id = drop_const(id);
    req.snapshot_ids = ids;
    req.n_snapshot_ids = two ? 2 : 1;
    return call_group_controller(d, "GetVolumeGroupSnapshot", &req.base, NULL);
}
