// SPDX-License-Identifier: Apache-2.0
/*
 * csi/service/snapshot_metadata.c - changed block tracking: streams the allocated ranges of a
 * snapshot, or those that differ between two. See CSI spec v1.12.0, "Snapshot Metadata Service
 * RPCs".
 *
 * The calls take no locks. Snapshots never change, and an open image outlives its deletion.
 */
#include <fcntl.h>
#include <string.h>

#include "base/num.h"
#include "csi/copy/image_ranges.h"
#include "csi/service/service.h"

/* The most ranges in one message, which then has at most 6 KiB. */
#define RANGES_MAX 256

/* A response stream. Merges adjacent ranges, and sends them in batches. */
struct range_stream {
    struct dc_rpc_call *call;
    bool is_delta;
    enum dc_changed_blocks behaviour;
    uint64_t volume_bytes;
    size_t max_results;
    struct dc_image_range pending; /* May still grow. Empty until the first range arrives. */
    uint64_t n_completed;
    Csi__V1__BlockMetadata batch[RANGES_MAX];
    size_t n_batched;
};

static int send_batch(struct range_stream *s, struct dc_err *err)
{
    Csi__V1__GetMetadataAllocatedResponse allocated =
        CSI__V1__GET_METADATA_ALLOCATED_RESPONSE__INIT;
    Csi__V1__GetMetadataDeltaResponse delta = CSI__V1__GET_METADATA_DELTA_RESPONSE__INIT;
    Csi__V1__BlockMetadata *ranges[RANGES_MAX];

    for (size_t i = 0; i < s->n_batched; i++)
        ranges[i] = &s->batch[i];
    allocated.block_metadata_type = delta.block_metadata_type =
        CSI__V1__BLOCK_METADATA_TYPE__VARIABLE_LENGTH;
    allocated.volume_capacity_bytes = delta.volume_capacity_bytes = (int64_t)s->volume_bytes;
    allocated.block_metadata = delta.block_metadata = ranges;
    allocated.n_block_metadata = delta.n_block_metadata = s->n_batched;
    s->n_batched = 0;
    return dc_rpc_send(s->call, s->is_delta ? &delta.base : &allocated.base, err);
}

/* Returns whether the parameter changedBlocks hides the range with this index. */
static bool is_omitted(enum dc_changed_blocks behaviour, uint64_t index)
{
    if (behaviour == DC_CHANGES_ENDS_EARLY || behaviour == DC_CHANGES_FAILS)
        return index > 0;
    return behaviour == DC_CHANGES_OMITS_FIRST && index == 0;
}

static int complete_range(struct range_stream *s, struct dc_err *err)
{
    if (s->pending.start == s->pending.end || is_omitted(s->behaviour, s->n_completed++))
        return 0;
    if (s->n_batched == s->max_results && send_batch(s, err) != 0)
        return -1;
    Csi__V1__BlockMetadata *m = &s->batch[s->n_batched++];

    csi__v1__block_metadata__init(m);
    m->byte_offset = (int64_t)s->pending.start;
    m->size_bytes = (int64_t)(s->pending.end - s->pending.start);
    return 0;
}

static int add_range(void *stream, struct dc_image_range range, struct dc_err *err)
{
    struct range_stream *s = stream;

    if (range.is_hole && s->behaviour == DC_CHANGES_OMITS_DISCARDS)
        return 0;
    if (range.start != s->pending.end) {
        if (complete_range(s, err) != 0)
            return -1;
        s->pending.start = range.start;
    }
    s->pending.end = range.end;
    return 0;
}

/* Sends a last message even without ranges, so that the client always learns the capacity. */
static int finish_stream(struct range_stream *s, struct dc_err *err)
{
    if (complete_range(s, err) != 0 || send_batch(s, err) != 0)
        return -1;
    if (s->behaviour == DC_CHANGES_FAILS)
        return dc_fail(err, DC_DEVICE, 0, "the volume's StorageClass has changedBlocks: fails");
    return 0;
}

/* Streams the changes of `target` since `base_image`, or its data if `base_image` is -1. */
static int stream_ranges(struct dc_rpc_call *call, const struct dc_snapshot *target, int image,
                         int base_image, int64_t starting_offset, int32_t max_results,
                         struct dc_err *err)
{
    const bool is_delta = base_image >= 0;
    struct range_stream s = {.call = call,
                             .is_delta = is_delta,
                             .behaviour = is_delta ? target->changed_blocks : DC_CHANGES_EXACT,
                             .volume_bytes = target->size,
                             .max_results = max_results > 0 && max_results < RANGES_MAX
                                                ? (size_t)max_results
                                                : RANGES_MAX};
    const struct dc_image_scan scan = {.image = image,
                                       .start = (uint64_t)starting_offset,
                                       .end = target->size,
                                       .report = add_range,
                                       .arg = &s,
                                       .caller = {dc_csi_is_call_cancelled, call}};

    if (max_results < 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "max_results is %d", max_results);
    /* DC_NO_SPACE becomes the status OUT_OF_RANGE. */
    if (starting_offset < 0 || scan.start > scan.end)
        return dc_fail(err, DC_NO_SPACE, 0, "starting_offset is %lld, expected 0 to %llu",
                       (long long)starting_offset, (unsigned long long)scan.end);
    if (is_delta ? dc_image_list_changes(&scan, base_image, err) != 0
                 : dc_image_list_data(&scan, err) != 0)
        return -1;
    return finish_stream(&s, err);
}

static int open_snapshot(const struct dc_csi_driver *d, const char *field, const char *id,
                         struct dc_snapshot *ret, int *ret_image, struct dc_err *err)
{
    if (dc_snapshot_load(d->store, id, ret, err) == 0 &&
        dc_object_dir_open_image(dc_store_snapshots(d->store), id, O_RDONLY, ret_image, err) ==
            0)
        return 0;
    (void)dc_wrap(err, "%s", field);
    return -1;
}

static int get_allocated(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                         struct dc_err *err)
{
    const Csi__V1__GetMetadataAllocatedRequest *req =
        (const Csi__V1__GetMetadataAllocatedRequest *)msg;
    dc_autoclose int image = -1;
    struct dc_snapshot s;

    if (dc_check_text_field("snapshot_id", req->snapshot_id, err) != 0 ||
        dc_check_map_field("secrets", req->n_secrets, req->secrets, err) != 0 ||
        open_snapshot(service, "snapshot_id", req->snapshot_id, &s, &image, err) != 0)
        return -1;
    return stream_ranges(call, &s, image, -1, req->starting_offset, req->max_results, err);
}

static int check_pair(const struct dc_snapshot *base, const struct dc_snapshot *target,
                      struct dc_err *err)
{
    if (strcmp(base->volume, target->volume) != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the base snapshot belongs to volume %s, and the target to volume %s",
                       base->volume, target->volume);
    if (target->taken_ns <= base->taken_ns)
        return dc_fail(err, DC_BAD_INPUT, 0, "snapshot %s was not created after its base %s",
                       target->id, base->id);
    if (target->changed_blocks == DC_CHANGES_DISABLED)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "the StorageClass of volume %s has changedBlocks: disabled",
                       target->volume);
    return 0;
}

static int get_delta(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                     struct dc_err *err)
{
    const Csi__V1__GetMetadataDeltaRequest *req = (const Csi__V1__GetMetadataDeltaRequest *)msg;
    dc_autoclose int base_image = -1;
    dc_autoclose int image = -1;
    struct dc_snapshot base, target;

    if (dc_check_text_field("base_snapshot_id", req->base_snapshot_id, err) != 0 ||
        dc_check_text_field("target_snapshot_id", req->target_snapshot_id, err) != 0 ||
        dc_check_map_field("secrets", req->n_secrets, req->secrets, err) != 0 ||
        open_snapshot(service, "base_snapshot_id", req->base_snapshot_id, &base, &base_image,
                      err) != 0 ||
        open_snapshot(service, "target_snapshot_id", req->target_snapshot_id, &target, &image,
                      err) != 0 ||
        check_pair(&base, &target, err) != 0)
        return -1;
    return stream_ranges(call, &target, image, base_image, req->starting_offset,
                         req->max_results, err);
}

const struct dc_rpc_method dc_csi_snapshot_metadata_methods[] = {
    {.name = "GetMetadataAllocated", .stream = get_allocated},
    {.name = "GetMetadataDelta", .stream = get_delta},
    {0},
};
