// SPDX-License-Identifier: Apache-2.0
/*
 * push/send_parts.c - sends the parts of an upload over several connections.
 *
 * A part's checksum must be signed before the part is sent. If there is not enough memory for
 * one part per connection, each part is read and compressed twice: for its checksum, and while
 * it is sent. Extra connections are kept only if they outweigh that cost.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "push/bucket_push.h"
#include "push/part_size.h"
#include "store/directory/directory.h"

enum { CONNECTIONS_FIRST = 4 };
/* The parts of a live volume that are kept in temporary files, if memory cannot hold two. */
enum { SPILLED_PARTS = 3 };
/* Memory per connection when parts are re-read instead of buffered. */
#define LANE_MEMORY DC_MIB

/* One upload connection and the part that it is sending, if any. */
struct dc_upload_connection {
    struct dc_store_call call;
    struct dc_part *part;
    uint64_t disk_bytes;          /* Those that the part covers. */
    struct dc_call_stream stream; /* The request body if the part is not buffered. */
    struct dc_part_rereader rereading;
    struct dc_part_reencryptor resealing; /* Zeroed without encryption. */
};

static void count_part(struct dc_bucket_push *p, const struct dc_part *part)
{
    p->result.progress.sent += part->len;
    dc_push_report_progress(p);
}

static int read_part_again(struct dc_call_stream *s, uint64_t at, void *to, size_t cap,
                           size_t *ret, struct dc_err *err)
{
    struct dc_upload_connection *l = dc_container_of(s, struct dc_upload_connection, stream);

    if (l->resealing.file)
        return dc_part_reencryptor_read(&l->resealing, l->part, at, to, cap, ret, err);
    return dc_part_rereader_read(&l->rereading, l->part, at, to, cap, ret, err);
}

static void start_part(struct dc_bucket_push *p, struct dc_upload_connection *l,
                       struct dc_part *part)
{
    l->part = part;
    l->stream.read = read_part_again;
    l->call = DC_PREFIX_CALL(&p->prefix, PART, p->to.name, .upload = &p->to.upload,
                             .part = part->number);
    l->call.body = (struct dc_store_body){.data = part->is_buffered ? part->data : NULL,
                                          .stream = part->is_buffered ? NULL : &l->stream,
                                          .len = part->len,
                                          .sha256 = part->digest,
                                          .md5 = part->md5};
    dc_store_start(&l->call);
}

static uint64_t count_parts_in_memory(const struct dc_bucket_push *p)
{
    const uint64_t given = p->spec->memory_bytes;

    return (given > 0 ? given : DC_PUSH_MEMORY) / p->to.upload.part_bytes;
}

/*
 * Allocates one more part than there are connections, so that reading overlaps sending. Beyond
 * the initial connection count, parts are buffered only if an explicit memory budget covers
 * them. A live volume cannot be read again, so its parts are always buffered.
 */
static void resize_part_pool(struct dc_bucket_push *p)
{
    const uint64_t given = p->spec->memory_bytes, part = p->to.upload.part_bytes;
    const uint64_t fit = count_parts_in_memory(p), wanted = p->tuner.connections + 1;
    const bool keeps =
        p->tuner.connections <= CONNECTIONS_FIRST ? fit >= 2 : given / part >= wanted;

    p->n_held = (unsigned)(keeps ? DC_MIN(fit, wanted) : wanted);
    if (dc_push_is_live(p))
        p->n_held = fit < 2 ? SPILLED_PARTS : (unsigned)DC_MIN(fit, wanted);
    if (!keeps)
        dc_export_disk_expect_rereads(&p->file.disk.disk);
    dc_part_reader_set_parts(p->reader, p->n_held, keeps || dc_push_is_live(p));
}

/*
 * Accounts for a sent part and tunes the connection count. Parts take seconds and tend to
 * finish together, so each sample covers one part per connection.
 */
static void sample_throughput(struct dc_bucket_push *p, const struct dc_upload_connection *l)
{
    const uint64_t now_ms = dc_clock_ms(), taken_ms = now_ms - p->round.since_ms + 1;

    p->round.is_refused |= l->call.tries > 0;
    p->round.bytes += l->part->len;
    if (++p->round.parts < p->tuner.connections)
        return;
    const struct dc_throughput_sample look = {.now_ms = now_ms,
                                              .rate = p->round.bytes * 1000 / taken_ms,
                                              .parts = p->round.parts,
                                              .has_local_bottleneck =
                                                  p->round.starved_ms > taken_ms / 4};
    if (p->round.is_refused && p->tuner.connections > CONNECTIONS_FIRST)
        dc_connection_tuner_shrink(&p->tuner, now_ms);
    else if (!p->round.is_refused)
        dc_connection_tuner_update(&p->tuner, &look, p->n_lanes);
    dc_debug("push",
             "%llu bytes per second, waited %llu of %llu ms for data; continuing with %u "
             "connections",
             (unsigned long long)look.rate, (unsigned long long)p->round.starved_ms,
             (unsigned long long)taken_ms, p->tuner.connections);
    resize_part_pool(p);
    p->round = (struct dc_push_round){.since_ms = now_ms};
}

/* Handles a part upload that has succeeded or failed. */
static int end_part(struct dc_bucket_push *p, struct dc_upload_connection *l,
                    struct dc_err *err)
{
    *err = l->call.err;
    p->to.cannot_resume |= l->part->number > DC_PARTS_EVERYWHERE && dc_upload_is_refused(err);
    if (err->kind != DC_OK)
        return -1;
    p->result.progress.retries += l->call.tries;
    /*
     * This comes first, so that a change in buffering mode applies when the part is returned.
     */
    sample_throughput(p, l);
    dc_store_end(&l->call);
    p->covered.in_flight -= l->disk_bytes;
    count_part(p, l->part);
    dc_part_reader_put_back(p->reader, dc_steal(l->part));
    return 0;
}

/* Skipping unchanged blocks is progress even though no part is sent. */
static uint64_t count_examined_bytes(const struct dc_bucket_push *p)
{
    if (dc_push_is_live(p))
        return dc_live_blocks_progress(&p->live);
    return p->changes.file ? dc_changed_blocks_progress(&p->changes) : 0;
}

/*
 * Starts sending the next part that the store lacks. Sets *ret_ended when there are no more
 * parts.
 */
static int start_next_part(struct dc_bucket_push *p, struct dc_upload_connection *l,
                           bool *ret_ended, struct dc_err *err)
{
    const uint64_t examined = count_examined_bytes(p);
    struct dc_part *part;

    while ((part = dc_part_reader_take(p->reader, ret_ended, err))) {
        l->disk_bytes = DC_MAX(part->disk_progress, p->covered.taken) - p->covered.taken;
        p->covered.taken += l->disk_bytes;
        p->to.cannot_resume |= part->number > DC_PARTS_MAX;
        if (part->number > DC_PARTS_MAX)
            return dc_fail(err, DC_UNSUPPORTED, 0,
                           "%s: the file is larger than 48.8 TiB, the limit for an object; use "
                           "a compressed format",
                           dc_prefix_object_path(&p->prefix, p->to.name));
        if (dc_multipart_set_part(&p->sent, part->number, part->len, "", part->digest, err) !=
            0)
            return -1;
        if (p->existing == DC_COMPARES_OBJECT) {
            if (part->len > p->object.size - p->result.progress.sent)
                return dc_push_reject_existing_object(p, err);
        } else if (dc_resumable_upload_has_part(&p->to, part)) {
            dc_sha256_bytes(part->digest, p->to.upload.parts[part->number - 1].sha256);
        } else {
            p->covered.in_flight += l->disk_bytes;
            start_part(p, l, part);
            return 0;
        }
        p->result.progress.resumed += part->len;
        count_part(p, part);
        dc_part_reader_put_back(p->reader, part);
    }
    p->covered.examined = *ret_ended ? count_examined_bytes(p) : examined;
    return err->kind == DC_OK ? 0 : -1;
}

/*
 * Restarts the upload with MD5 after the store rejected SHA-256, and resends the parts in
 * flight.
 */
static int restart_upload_with_md5(struct dc_bucket_push *p, struct dc_err *err)
{
    for (unsigned i = 0; i < p->n_lanes; i++)
        dc_store_end(&p->lanes[i].call);
    dc_resumable_upload_abort(&p->to);
    if (p->result.progress.sent > 0)
        return dc_fail(
            err, DC_REMOTE, 0,
            "%s: the store refuses SHA-256 checksums, which it accepted before. Push it again",
            dc_prefix_object_path(&p->prefix, p->to.name));
    if (dc_resumable_upload_begin(&p->to, err) != 0)
        return -1;
    for (unsigned i = 0; i < p->n_lanes; i++)
        if (p->lanes[i].part)
            start_part(p, &p->lanes[i], p->lanes[i].part);
    return 0;
}

static int send_parts(struct dc_bucket_push *p, struct dc_err *err)
{
    bool ended = false;

    p->round.since_ms = dc_clock_ms();
    for (;;) {
        unsigned busy = 0, over = 0;

        if (p->store->wants_md5)
            dc_part_reader_add_md5(p->reader);
        if (p->store->wants_md5 && p->to.upload.has_sha256 &&
            restart_upload_with_md5(p, err) != 0)
            return -1;
        for (unsigned i = 0; i < p->n_lanes; i++) {
            struct dc_upload_connection *l = &p->lanes[i];

            if (l->part && l->call.finished && end_part(p, l, err) != 0)
                return -1;
            if (!l->part && !ended && i < p->tuner.connections &&
                start_next_part(p, l, &ended, err) != 0)
                return -1;
            busy += l->part != NULL;
            over += l->part && l->call.finished;
        }
        if (ended && busy == 0)
            return 0;
        dc_push_report_progress(p);
        const uint64_t before_ms = dc_clock_ms();
        if (dc_store_step(p->store, over == 0, err) != 0)
            return -1;
        p->round.starved_ms += busy + 1 < p->n_held ? dc_clock_ms() - before_ms : 0;
    }
}

static bool is_directory(const struct dc_bucket_push *p)
{
    return p->store->type == &dc_store_directory;
}

/*
 * A directory checks no part by itself, so their checksums only serve to resume or to verify.
 */
static bool needs_part_digests(const struct dc_bucket_push *p)
{
    return !is_directory(p) || p->spec->read_back != DC_READ_BACK_NOTHING ||
           p->existing == DC_COMPARES_OBJECT || p->to.upload.n > 0;
}

static int start_reader(struct dc_bucket_push *p, struct dc_err *err)
{
    const struct dc_part_file whole = {.read = dc_disk_file_read,
                                       .get_progress = dc_disk_file_progress,
                                       .arg = &p->file,
                                       .get_position = dc_disk_file_position};
    struct dc_part_file file = dc_push_is_live(p) ? dc_live_blocks_get_stream(&p->live)
                               : p->blocks        ? dc_changed_blocks_get_stream(&p->changes)
                                                  : whole;
    const size_t part = (size_t)p->to.upload.part_bytes;
    const uint64_t affordable = p->spec->memory_bytes / LANE_MEMORY;
    /* A directory writes one part at a time. More connections would only cost their buffers. */
    unsigned most = is_directory(p) ? 1 : dc_connection_limit(p->spec->connections);

    if (p->spec->memory_bytes > 0 && affordable < most)
        most = DC_MIN(most, DC_MAX((unsigned)affordable, (unsigned)CONNECTIONS_FIRST));
    p->lanes = calloc(most, sizeof *p->lanes);
    if (!p->lanes)
        return dc_fail(err, DC_NO_MEMORY, 0, "connections");
    p->n_lanes = most;
    p->tuner.connections = DC_MIN(most, (unsigned)CONNECTIONS_FIRST);
    for (unsigned i = 0; i < p->n_lanes; i++)
        p->lanes[i].rereading = (struct dc_part_rereader){
            .file = &p->file, .only = p->changes.stored.words ? &p->changes.stored : NULL};
    for (unsigned i = 0; p->spec->to.key && i < p->n_lanes; i++)
        p->lanes[i].resealing =
            (struct dc_part_reencryptor){.file = &p->sealed, .plain = &p->lanes[i].rereading};
    if (p->spec->to.key)
        file = dc_encrypted_stream_wrap(&p->sealed, &file, part);
    file.spills = dc_push_is_live(p) && count_parts_in_memory(p) < 2;
    file.spill_dir = p->spec->spill_dir;
    file.skips_digest = !dc_push_has_stream_digest(p);
    file.skips_part_digests = !needs_part_digests(p);
    file.md5 = p->existing != DC_COMPARES_OBJECT && !p->to.upload.has_sha256;
    if (dc_part_reader_new(p->spec->loop, &file, part, &p->reader, err) != 0)
        return -1;
    resize_part_pool(p);
    return 0;
}

int dc_push_send_parts(struct dc_bucket_push *p, struct dc_err *err)
{
    int rc = start_reader(p, err) == 0 ? send_parts(p, err) : -1;

    for (unsigned i = 0; i < p->n_lanes; i++) {
        dc_store_end(&p->lanes[i].call);
        dc_part_rereader_done(&p->lanes[i].rereading);
        dc_part_reencryptor_done(&p->lanes[i].resealing);
    }
    free(dc_steal(p->lanes));
    return rc;
}
