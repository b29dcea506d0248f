// SPDX-License-Identifier: Apache-2.0
/* export/live_stream.c - a ring buffer between the thread that packs and the calls. */
#include "export/live_stream.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/thread.h"
#include "decant/cleanup.h"
#include "export/volume_call.h"

#define RING_BYTES ((size_t)8 * DC_VOLUME_CALL_MAX)

struct dc_live_stream {
    const char *directory;
    struct dc_threads thread;
    atomic_bool is_stopped;
    _Atomic uint64_t listed_files;

    struct dc_monitor monitor; /* Protects the fields below. */
    struct dc_live_estimate estimate;
    bool has_ended;
    struct dc_err failure;
    uint64_t start, end; /* The stream's offsets of the bytes in the ring. */
    char ring[RING_BYTES];
};

/* --- The thread --- */

static bool is_stopped(void *arg, struct dc_err *err)
{
    (void)err;
    return ((struct dc_live_stream *)arg)->is_stopped;
}

static void record_listed_files(void *arg, uint64_t files)
{
    ((struct dc_live_stream *)arg)->listed_files = files;
}

static bool put_bytes(void *arg, const void *data, size_t len)
{
    struct dc_live_stream *s = arg;

    dc_monitor_lock(&s->monitor);
    for (size_t done = 0; done < len && !s->is_stopped;) {
        const size_t at = (size_t)(s->end % RING_BYTES), used = (size_t)(s->end - s->start);
        const size_t n = DC_MIN(len - done, RING_BYTES - DC_MAX(at, used));

        memcpy(s->ring + at, (const char *)data + done, n);
        s->end += n;
        done += n;
        if (used + n >= DC_VOLUME_CALL_MAX)
            dc_monitor_wake_all(&s->monitor);
        if (n == 0)
            dc_monitor_wait(&s->monitor);
    }
    dc_monitor_unlock(&s->monitor);
    return !s->is_stopped;
}

static void run_stream(void *arg, unsigned index)
{
    struct dc_live_stream *s = arg;
    struct dc_export_cancel_hook watch = {
        .stopped = is_stopped, .on_listed = record_listed_files, .arg = s};
    DC_AUTO(moved_files_done) struct moved_files moved;
    struct dc_live_estimate estimate;
    struct dc_err err = {0};

    (void)index;
    moved_files_init(&moved);
    if (dc_live_pack_estimate(s->directory, &watch, &moved, &estimate, &err) == 0) {
        dc_monitor_lock(&s->monitor);
        s->estimate = estimate;
        dc_monitor_wake_all(&s->monitor);
        dc_monitor_unlock(&s->monitor);
        watch.on_listed = NULL; /* From here on, the frames show the progress. */
        (void)dc_live_pack_write(s->directory, &watch, &moved,
                                 &(struct dc_pack_out){put_bytes, s}, &err);
    }
    dc_monitor_lock(&s->monitor);
    s->failure = err;
    s->has_ended = true;
    dc_monitor_wake_all(&s->monitor);
    dc_monitor_unlock(&s->monitor);
}

int dc_live_stream_start(const char *directory, struct dc_live_stream **ret, struct dc_err *err)
{
    DC_AUTO(dc_live_stream_stop_at) struct dc_live_stream *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    s->directory = directory;
    s->thread = (struct dc_threads){.run = run_stream, .arg = s};
    dc_monitor_init(&s->monitor);
    const int sys = dc_threads_start(&s->thread, 1);
    if (sys != 0)
        return dc_fail(err, DC_NO_MEMORY, sys, "start a thread to read the volume");
    *ret = dc_steal(s);
    return 0;
}

void dc_live_stream_stop_at(struct dc_live_stream **s)
{
    if (!*s)
        return;
    dc_monitor_lock(&(*s)->monitor);
    (*s)->is_stopped = true;
    dc_monitor_wake_all(&(*s)->monitor);
    dc_monitor_unlock(&(*s)->monitor);
    dc_threads_join(&(*s)->thread);
    dc_monitor_done(&(*s)->monitor);
    free(dc_steal(*s));
}

/* --- Calls --- */

uint64_t dc_live_stream_count_listed_files(const struct dc_live_stream *s)
{
    return s->listed_files;
}

int dc_live_stream_get_estimate(struct dc_live_stream *s, uint64_t until_ns,
                                struct dc_live_estimate *ret, struct dc_err *err)
{
    dc_monitor_lock(&s->monitor);
    while (s->estimate.entries == 0 && !s->has_ended &&
           dc_monitor_wait_until(&s->monitor, until_ns))
        continue;
    *ret = s->estimate;
    *err = s->failure;
    dc_monitor_unlock(&s->monitor);
    return err->kind == DC_OK ? 0 : -1;
}

/* The caller holds the monitor. */
static int read_ring(struct dc_live_stream *s, uint64_t off, char *to, size_t cap,
                     uint64_t until_ns, size_t *ret, struct dc_err *err)
{
    if (off > s->start && off <= s->end) {
        s->start = off;
        dc_monitor_wake_all(&s->monitor);
    }
    while (off == s->start && s->end - off < cap && !s->has_ended &&
           dc_monitor_wait_until(&s->monitor, until_ns))
        continue;
    if (s->failure.kind != DC_OK) {
        *err = s->failure;
        return -1;
    }
    if (off != s->start || (s->has_ended && off == s->end))
        return dc_fail(err, DC_CHANGED, 0, "the files of a live backup can be read only once");
    const size_t at = (size_t)(off % RING_BYTES);

    *ret = (size_t)DC_MIN(s->end - off, DC_MIN(cap, RING_BYTES - at));
    memcpy(to, s->ring + at, *ret);
    return 0;
}

int dc_live_stream_read(struct dc_live_stream *s, uint64_t off, void *to, size_t cap,
                        uint64_t until_ns, size_t *ret, struct dc_err *err)
{
    dc_monitor_lock(&s->monitor);
    const int rc = read_ring(s, off, to, cap, until_ns, ret, err);
    dc_monitor_unlock(&s->monitor);
    return rc;
}
