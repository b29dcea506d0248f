// SPDX-License-Identifier: Apache-2.0
/*
 * archive/untar_sink.c - a sink that extracts a tar archive into a directory.
 *
 * Filled buffers are passed to a worker thread without copying, and returned once it has read
 * them.
 */
#include "archive/untar_sink.h"

#include <assert.h>
#include <errno.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "archive/safe_paths.h"
#include "archive/unpack.h"
#include "archive/unpack_log.h"
#include "base/err.h"
#include "base/num.h"
#include "base/system/thread.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"

enum { SLOTS_MAX = 64 };

enum work_state { WORK_RUNS, WORK_DONE, WORK_FAILED };

struct slot {
    struct dc_link link; /* Used in the channels to and from the worker thread. */
    struct slot *next;   /* Links the free list. */
    char *buf;
    size_t len;                   /* Bytes in the buffer. Positive while it is in flight. */
    struct dc_stream_point block; /* See dc_sink_archive_mark_block(). Zeroed if none. */
};

struct sink_archive {
    /* k.fd is an eventfd, signalled when a buffer is returned or extraction ends. */
    struct dc_sink k;
    struct dc_archive_options options;
    char *mem;
    struct slot slots[SLOTS_MAX], *free;
    /* Whether reap() has reported the failure, and whether dc_sink_end() was called. */
    bool reported, ended;

    struct dc_threads thread;
    struct dc_channel filled, read;
    struct unpack_counts counts;

    struct dc_stream_point next_block; /* For the next span. */
    /* A checkpoint travels through the channels like a buffer. */
    struct {
        struct dc_link link;
        bool is_complete;
        struct dc_archive_position position;
        uint64_t taken_ns;
    } checkpoint;

    /* Owned by the worker thread while it runs. */
    struct tree tree;
    struct unpack_log *log; /* NULL if there are no checkpoints. */
    struct dc_link *held;   /* The buffer being read. */
    struct dc_err err;      /* Other threads may read this once `work` is WORK_FAILED. */
    _Atomic enum work_state work;
};

static struct sink_archive *archive_of(struct dc_sink *k)
{
    return (struct sink_archive *)(void *)k;
}

/* --- The worker thread --- */

static void wake_owner(const struct sink_archive *s)
{
    /* This only fails if the counter is full, and then the eventfd is readable anyway. */
    (void)eventfd_write(s->k.fd, 1);
}

static int run_checkpoint(struct sink_archive *s, struct dc_err *err)
{
    const uint64_t began_ns = dc_clock_ns();
    const int rc = s->log ? unpack_log_checkpoint(s->log, &s->checkpoint.position, err) : 0;

    s->checkpoint.taken_ns = dc_clock_ns() - began_ns;
    if (dc_channel_put(&s->read, dc_steal(s->held)))
        wake_owner(s);
    return rc;
}

static int read_next(void *arg, const char **ret, size_t *ret_len, struct dc_err *err)
{
    struct sink_archive *s = arg;

    if (s->held && dc_channel_put(&s->read, s->held))
        wake_owner(s);
    while ((s->held = dc_channel_take(&s->filled)) == &s->checkpoint.link) {
        if (run_checkpoint(s, err) != 0)
            return -1;
    }
    if (!s->held && dc_channel_get_state(&s->filled) == DC_CHANNEL_CANCELLED)
        return dc_fail(err, DC_CANCELLED, 0, "unpacking was stopped");
    const struct slot *slot = s->held ? dc_container_of(s->held, struct slot, link) : NULL;
    if (slot && slot->block.in > 0 && s->log)
        unpack_log_mark_block(s->log, slot->block);
    *ret = slot ? slot->buf : NULL;
    *ret_len = slot ? slot->len : 0;
    return 0;
}

static int unpack_and_flush(struct sink_archive *s, struct dc_err *err)
{
    const struct unpack_input input = {.next = read_next, .arg = s, .log = s->log};

    if ((s->options.unpack ? s->options.unpack : unpack_run)(&input, &s->tree, &s->options,
                                                             &s->counts, err) != 0)
        return -1;
    if (s->tree.root >= 0 && syncfs(s->tree.root) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "flush the unpacked files");
    return 0;
}

static void run_thread(void *arg, unsigned index)
{
    struct sink_archive *s = arg;
    struct dc_err cancelled = {0};
    const char *p = NULL;
    size_t len = 0;

    (void)index;
    s->work = unpack_and_flush(s, &s->err) == 0 ? WORK_DONE : WORK_FAILED;
    wake_owner(s);
    /* Return any remaining buffers unread. */
    while (read_next(s, &p, &len, &cancelled) == 0 && len > 0)
        continue;
}

static enum work_state get_work_state(struct sink_archive *s, struct dc_err *err)
{
    const enum work_state at = s->work;

    if (at == WORK_FAILED)
        *err = s->err;
    return at;
}

/* --- Sink operations --- */

static bool archive_borrow(struct dc_sink *k, struct dc_span *span)
{
    struct sink_archive *s = archive_of(k);
    struct slot *slot = s->free;

    if (!slot)
        return false;
    s->free = slot->next;
    span->buf = slot->buf;
    span->cap = s->options.slot_bytes;
    return true;
}

static struct slot *slot_of(struct sink_archive *s, const struct dc_span *span)
{
    size_t nth = (size_t)((char *)span->buf - s->mem) / s->options.slot_bytes;

    assert(nth < s->options.slots && span->buf == s->slots[nth].buf);
    return &s->slots[nth];
}

static void slot_free(struct sink_archive *s, struct slot *slot)
{
    slot->next = s->free;
    s->free = slot;
}

static void archive_give_back(struct dc_sink *k, struct dc_span *span)
{
    slot_free(archive_of(k), slot_of(archive_of(k), span));
}

static int archive_put(struct dc_sink *k, struct dc_span *span, struct dc_err *err)
{
    struct sink_archive *s = archive_of(k);
    struct slot *slot = slot_of(s, span);

    (void)err;
    assert(span->kind == DC_SPAN_DATA &&
           span->off == s->options.from.stream.at + k->submitted && !s->ended);
    slot->len = span->len;
    slot->block = s->next_block;
    s->next_block = (struct dc_stream_point){0};
    k->in_flight++;
    (void)dc_channel_put(&s->filled, &slot->link);
    return 0;
}

static int archive_submit(struct dc_sink *k, struct dc_err *err)
{
    (void)k; /* archive_put() has already queued the buffer. */
    (void)err;
    return 0;
}

static void reclaim_buffers(struct sink_archive *s)
{
    struct dc_link *link;
    eventfd_t count;

    /*
     * Reset the eventfd before draining, since it is only signalled when the queue becomes
     * non-empty.
     */
    (void)eventfd_read(s->k.fd, &count);
    while ((link = dc_channel_poll(&s->read))) {
        s->k.in_flight--;
        if (link == &s->checkpoint.link) {
            s->checkpoint.is_complete = true;
            continue;
        }
        struct slot *slot = dc_container_of(link, struct slot, link);
        s->k.written += slot->len;
        slot_free(s, slot);
    }
}

static int archive_reap(struct dc_sink *k, struct dc_err *err)
{
    struct sink_archive *s = archive_of(k);

    reclaim_buffers(s);
    if (s->reported || get_work_state(s, err) != WORK_FAILED)
        return 0;
    s->reported = true;
    return -1;
}

static void archive_end(struct dc_sink *k)
{
    archive_of(k)->ended = true;
    dc_channel_end(&archive_of(k)->filled);
}

static enum dc_sync archive_sync(struct dc_sink *k, struct dc_err *err)
{
    struct sink_archive *s = archive_of(k);

    assert(s->ended);
    reclaim_buffers(s);
    switch (get_work_state(s, err)) {
    case WORK_DONE:
        return DC_SYNC_DONE;
    case WORK_FAILED:
        return DC_SYNC_FAIL;
    case WORK_RUNS:
        break;
    }
    return DC_SYNC_WAIT;
}

static void archive_close(struct dc_sink *k)
{
    struct sink_archive *s = archive_of(k);

    dc_channel_cancel(&s->filled);
    dc_threads_join(&s->thread);
    dc_channel_done(&s->filled);
    dc_channel_done(&s->read);
    dc_close_at(&k->fd);
    unpack_log_free(s->log);
    tree_close(&s->tree);
    free(s->mem);
    free(s);
}

static const struct dc_sink_ops archive_ops = {
    .name = "archive",
    .borrow = archive_borrow,
    .put = archive_put,
    .give_back = archive_give_back,
    .submit = archive_submit,
    .reap = archive_reap,
    .end = archive_end,
    .sync = archive_sync,
    .close = archive_close,
};

void dc_archive_options_default(struct dc_archive_options *ret)
{
    *ret = (struct dc_archive_options){
        .slots = 8,
        .slot_bytes = 256 * DC_KIB,
        .owners = geteuid() == 0,
        .xattrs = true,
        .log = -1,
    };
}

static void archive_close_at(struct sink_archive **s)
{
    if (*s)
        archive_close(&(*s)->k);
}

static int make_slots(struct sink_archive *s, struct dc_err *err)
{
    s->mem = malloc(s->options.slots * s->options.slot_bytes);
    if (!s->mem)
        return dc_fail(err, DC_NO_MEMORY, 0, "buffers for the archive");
    for (unsigned i = s->options.slots; i-- > 0;) {
        s->slots[i].buf = s->mem + i * s->options.slot_bytes;
        slot_free(s, &s->slots[i]);
    }
    return 0;
}

/* The log does not record the state of other formats and of overrides. */
static bool can_log(const struct dc_archive_options *options)
{
    const struct dc_archive_overrides *o = &options->overrides;

    return !options->unpack && !o->include && !o->exclude && !o->has_owner && !o->file_mode &&
           !o->directory_mode;
}

/* If dir is -1, name is a path. If name is NULL, nothing is extracted. */
static int open_sink(int dir, const char *name, const struct dc_archive_options *options,
                     struct dc_sink **ret, struct dc_err *err)
{
    assert(options->slots > 0 && options->slots <= SLOTS_MAX && options->slot_bytes > 0);
    DC_AUTO(archive_close_at) struct sink_archive *s = calloc(1, sizeof *s);
    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "archive sink");
    s->k = (struct dc_sink){
        .ops = &archive_ops, .size = UINT64_MAX, .block = 1, .fd = -1, .stream = true};
    s->options = *options;
    s->tree.root = s->tree.cached_dir = -1;
    s->thread = (struct dc_threads){.run = run_thread, .arg = s};
    dc_channel_init(&s->filled);
    dc_channel_init(&s->read);
    if (make_slots(s, err) != 0 ||
        (name && (dir < 0 ? tree_open(name, &s->tree, err)
                          : tree_open_below(dir, name, &s->tree, err)) != 0))
        return -1;
    s->tree.source_dev = options->source_dev;
    s->tree.source_ino = options->source_ino;
    if (options->from.stream.at > 0 && (options->log < 0 || !can_log(options)))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "the restore cannot be resumed without its log, or with these options");
    if (options->log >= 0 && can_log(options) &&
        unpack_log_open(&s->tree, options->log, &options->from, &s->log, err) != 0)
        return -1;
    s->k.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (s->k.fd < 0)
        return dc_fail(err, DC_EXHAUSTED, errno, "create an eventfd");
    int rc = dc_threads_start(&s->thread, 1);
    if (rc != 0)
        return dc_fail(err, DC_NO_MEMORY, rc, "start a thread for the archive");
    *ret = &dc_steal(s)->k;
    return 0;
}

int dc_sink_archive_open(const char *directory, const struct dc_archive_options *options,
                         struct dc_sink **ret, struct dc_err *err)
{
    return open_sink(-1, directory, options, ret, err);
}

int dc_sink_archive_open_below(int dir, const char *name,
                               const struct dc_archive_options *options, struct dc_sink **ret,
                               struct dc_err *err)
{
    assert(dir >= 0);
    return open_sink(dir, name, options, ret, err);
}

int dc_sink_archive_open_dry(const struct dc_archive_options *options, struct dc_sink **ret,
                             struct dc_err *err)
{
    assert(options->choose && !options->verify);
    return open_sink(-1, NULL, options, ret, err);
}

void dc_sink_archive_mark_block(struct dc_sink *k, struct dc_stream_point point)
{
    archive_of(k)->next_block = point;
}

void dc_sink_archive_request_checkpoint(struct dc_sink *k)
{
    struct sink_archive *s = archive_of(k);

    assert(!s->ended);
    k->in_flight++;
    (void)dc_channel_put(&s->filled, &s->checkpoint.link);
}

bool dc_sink_archive_take_checkpoint(struct dc_sink *k, struct dc_archive_position *ret,
                                     uint64_t *ret_ns)
{
    struct sink_archive *s = archive_of(k);

    if (!s->checkpoint.is_complete)
        return false;
    s->checkpoint.is_complete = false;
    *ret = s->checkpoint.position;
    *ret_ns = s->checkpoint.taken_ns;
    return true;
}

int dc_sink_archive_check_nodes(struct dc_sink *k, struct dc_err *err)
{
    const struct sink_archive *s = archive_of(k);
    const unsigned long long n = s->counts.nodes_skipped;

    if (n == 0)
        return 0;
    (void)dc_fail(err, DC_UNSUPPORTED, 0, "%llu device %s left out: %s", n,
                  n == 1 ? "node was" : "nodes were", s->counts.skipped_nodes);
    if (s->options.work_directory)
        dc_err_append(err, ". Everything else is restored, so another attempt needs an empty "
                           "directory");
    if (s->options.device_nodes) {
        dc_err_append(err, ". To create them, run as root with CAP_MKNOD");
        return -1;
    }
    return dc_err_set_problem(err, DC_PROBLEM_DEVICE_NODES);
}

bool dc_sink_archive_almost_fits(struct dc_sink *k)
{
    return archive_of(k)->counts.almost_fits;
}

void dc_sink_archive_counts(struct dc_sink *k, struct dc_archive_counts *ret)
{
    unpack_counts_read(&archive_of(k)->counts, ret);
}
