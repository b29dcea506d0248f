// SPDX-License-Identifier: Apache-2.0
/*
 * node/clone/serve_source.c - ReadVolume: serves the source of a clone to the agent that fills
 * it on another node.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/err.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/stage.h"
#include "export/tree_stream.h"
#include "node/agent.h"
#include "node/clone/clone.h"
#include "node/clone/tree_scan.h"
#include "source/source.h"

/* How long one call waits until the volume is attached or scanned. */
#define WAIT_MS 1000u
/* How long one call may scan zeros for data. Shorter than the client's timeout. */
#define SCAN_LIMIT_NS (DC_NS_PER_S / 2)
/* How long a read-ahead call waits for earlier calls to finish. */
#define BUSY_TIMEOUT_NS (5 * DC_NS_PER_S)
/* Granularity of zero detection. */
#define PIECE   ((size_t)64 * 1024)
#define IDLE_MS 60000u

struct dc_clone_source {
    struct dc_job *job;
    const struct dc_source_volume *source_volume;
    const struct dc_tree_opener *opener;
    const char *dir;             /* Directory to serve, or NULL for a device or disk image. */
    struct dc_source *src;       /* Reads the device or disk image. */
    struct dc_tree_stream *pack; /* Archive stream of `dir`, while it is being read. */
    uint64_t archive_offset;     /* Bytes read from the archive. */
    bool ended;                  /* The archive was read to its end. */
    uint64_t next_offset;        /* End offset of the last response. */
    struct dc_err failure;       /* Once set, every read fails with this error. */
    bool busy;                   /* A call is reading. Protected by the list's monitor. */
    struct dc_tree_scan *scan;   /* The latest scan of `dir`, or NULL. */
    uint32_t scan_number;
    struct dc_clone_source *next;
};

void dc_clone_sources_init(struct dc_clone_sources *all)
{
    dc_monitor_init(&all->monitor);
    all->first = NULL;
}

void dc_clone_sources_done(struct dc_clone_sources *all)
{
    dc_monitor_done(&all->monitor);
}

/* --- The job --- */

static void ignore_wakeup(void *arg)
{
    (void)arg; /* File sources never return DC_PULL_WAIT. */
}

static int open_disk(struct dc_clone_source *l, const struct dc_request *req,
                     struct dc_err *err)
{
    const char *target = l->job->record.source_volume.paths.target;
    struct dc_source_spec spec = {.kind = DC_SOURCE_VOLUME, .url = target};
    dc_autofree char *disk = NULL;
    struct dc_source_options options;

    if (!req->source_volume.block && dc_source_volume_find_disk(target, &disk, err) != 0)
        return -1;
    if (disk)
        spec.url = disk;
    dc_source_options_default(&options);
    return dc_source_open(NULL, &spec, &options, (struct dc_waker){ignore_wakeup, NULL},
                          &l->src, err);
}

static void add_source(struct dc_clone_sources *all, struct dc_clone_source *l)
{
    dc_monitor_lock(&all->monitor);
    l->next = all->first;
    all->first = l;
    dc_monitor_unlock(&all->monitor);
}

/* Unlinks the source and waits until no call is using it. */
static void remove_source(struct dc_clone_sources *all, struct dc_clone_source *l)
{
    struct dc_clone_source **at = &all->first;

    dc_monitor_lock(&all->monitor);
    while (*at != l)
        at = &(*at)->next;
    *at = l->next;
    while (l->busy)
        dc_monitor_wait(&all->monitor);
    dc_monitor_unlock(&all->monitor);
}

int dc_clone_source_serve(struct dc_agent *agent, struct dc_job *job,
                          const struct dc_request *req,
                          const struct dc_source_volume *source_volume, struct dc_err *err)
{
    bool tree = !req->source_volume.block &&
                req->msg->lend->mode == DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    struct dc_clone_source l = {
        .job = job, .source_volume = source_volume, .opener = &agent->tree_opener};
    struct dc_err ignored = {0};

    if (tree)
        l.dir = job->record.source_volume.paths.target;
    else if (open_disk(&l, req, err) != 0)
        return -1;
    add_source(&agent->clone_sources, &l);
    dc_job_set_phase(agent->table, job, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    while (!dc_job_sleep(agent->table, job, IDLE_MS))
        continue;
    remove_source(&agent->clone_sources, &l);
    (void)dc_tree_stream_end(l.pack, &ignored); /* Discard the unread part of the archive. */
    dc_tree_scan_free_at(&l.scan);
    if (l.src)
        dc_stage_close(&l.src->st);
    return dc_fail(err, DC_CANCELLED, 0, "the volume is no longer being served");
}

/* --- Reading a device or disk image --- */

/*
 * Appends one piece to the response, which holds zeros followed by data. Returns DC_PULL_WAIT
 * when the response is full or zeros follow the data.
 */
static enum dc_pull read_piece(struct dc_clone_source *l,
                               Decant__V1alpha1__ReadVolumeResponse *r, struct dc_err *err)
{
    size_t room = DC_READ_VOLUME_MAX - r->data.len;
    struct dc_span span = {.buf = r->data.data + r->data.len, .cap = DC_MIN(room, PIECE)};
    enum dc_pull got = dc_stage_pull(&l->src->st, &span, err);

    if (got != DC_PULL_SPAN)
        return got;
    if (span.kind == DC_SPAN_DATA && !dc_all_zero(span.buf, span.len))
        r->data.len += span.len;
    else if (r->data.len == 0)
        r->zeros += span.len;
    else
        return DC_PULL_WAIT;
    return r->data.len < DC_READ_VOLUME_MAX ? DC_PULL_SPAN : DC_PULL_WAIT;
}

static int read_disk(struct dc_clone_source *l, uint64_t offset,
                     Decant__V1alpha1__ReadVolumeResponse *r, struct dc_err *err)
{
    uint64_t until = dc_clock_ns() + SCAN_LIMIT_NS;
    enum dc_pull got;

    r->total = l->src->info.served_bytes;
    r->validator = strdup(l->src->info.validator);
    if (!r->validator)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    if (dc_stage_seek(&l->src->st, offset, UINT64_MAX, err) != 0)
        return -1;
    do
        got = read_piece(l, r, err);
    while (got == DC_PULL_SPAN && (r->data.len > 0 || dc_clock_ns() < until));
    r->last = got == DC_PULL_END;
    if (got != DC_PULL_FAIL)
        return 0;
    l->failure = *err;
    return -1;
}

/* --- Reading a directory tree --- */

static int end_archive(struct dc_clone_source *l, struct dc_err *err)
{
    struct dc_tree_stream *pack = dc_steal(l->pack);

    l->ended = true;
    return dc_tree_stream_end(pack, err) == 0 ? 0 : dc_wrap(err, "read the source volume");
}

/* Positions the archive stream, which can only continue or restart from offset 0. */
static int seek_archive(struct dc_clone_source *l, uint64_t offset, struct dc_err *err)
{
    struct dc_err ignored = {0};

    if (offset == l->archive_offset && (l->pack || l->ended))
        return 0;
    if (offset != 0)
        return dc_fail(
            err, DC_PRECONDITION, 0,
            "byte %" PRIu64
            " of the archive is not available, because the archive is read in order: "
            "start over",
            offset);
    (void)dc_tree_stream_end(dc_steal(l->pack), &ignored);
    l->archive_offset = 0;
    l->ended = false;
    return dc_tree_stream_start(l->dir, l->opener, &l->pack, err);
}

static int read_tree(struct dc_clone_source *l, uint64_t offset,
                     Decant__V1alpha1__ReadVolumeResponse *r, struct dc_err *err)
{
    ssize_t n = 1;

    if (seek_archive(l, offset, err) != 0)
        return -1;
    while (!l->ended && n > 0 && r->data.len < DC_READ_VOLUME_MAX) {
        n = read(dc_tree_stream_fd(l->pack), r->data.data + r->data.len,
                 DC_READ_VOLUME_MAX - r->data.len);
        if (n < 0 && errno != EINTR)
            return dc_fail(err, DC_REMOTE, errno, "read the archive of the volume");
        r->data.len += n > 0 ? (size_t)n : 0;
        l->archive_offset += n > 0 ? (size_t)n : 0;
        n = n < 0 ? 1 : n;
    }
    if (n == 0 && end_archive(l, err) != 0) {
        /* Keep the error, or the next call would report the archive as complete. */
        l->failure = *err;
        return -1;
    }
    r->last = l->ended;
    return 0;
}

/* --- Summarising a directory tree --- */

static int write_summary(const struct dc_tree_summary *summary,
                         Decant__V1alpha1__ReadVolumeResponse *r, struct dc_err *err)
{
    dc_autofree uint64_t *sums = malloc(sizeof summary->sums);

    r->summary = sums ? malloc(sizeof *r->summary) : NULL;
    if (!r->summary)
        return dc_fail(err, DC_NO_MEMORY, 0, "summary of the volume");
    decant__v1alpha1__tree_summary__init(r->summary);
    for (size_t i = 0; i < DC_TREE_ASPECTS; i++) {
        sums[r->summary->n_sums++] = summary->sums[i].lo;
        sums[r->summary->n_sums++] = summary->sums[i].hi;
    }
    r->summary->sums = dc_steal(sums);
    r->summary->entries = summary->entries;
    r->summary->bytes = summary->bytes;
    r->ready = true;
    return 0;
}

static int scan_tree(struct dc_clone_source *l, const Decant__V1alpha1__TreeScan *scan,
                     Decant__V1alpha1__ReadVolumeResponse *r, struct dc_err *err)
{
    struct dc_tree_summary summary;

    if (!l->dir)
        return dc_fail(err, DC_BAD_INPUT, 0, "only a Filesystem volume can be scanned");
    if (!l->scan || l->scan_number != scan->number) {
        dc_tree_scan_free_at(&l->scan);
        l->scan_number = scan->number;
        return dc_tree_scan_start(l->dir, scan->reads_data, &l->scan, err);
    }
    if (!dc_tree_scan_wait(l->scan, WAIT_MS))
        return 0;
    if (dc_tree_scan_get_result(l->scan, &summary, err) != 0)
        return -1;
    return write_summary(&summary, r, err);
}

/* --- ReadVolume --- */

static int read_source(struct dc_clone_source *l, uint64_t offset,
                       Decant__V1alpha1__ReadVolumeResponse *r, struct dc_err *err)
{
    if (l->failure.kind != DC_OK) {
        *err = l->failure;
        return -1;
    }
    r->data.data = malloc(DC_READ_VOLUME_MAX);
    if (!r->data.data)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    r->ready = r->can_follow = true;
    r->offset = offset;
    if ((l->dir ? read_tree(l, offset, r, err) : read_disk(l, offset, r, err)) != 0)
        return -1;
    l->next_offset = offset + r->zeros + r->data.len;
    return r->last ? dc_source_volume_check(l->source_volume, err) : 0;
}

/* The caller holds `all->monitor`. */
static struct dc_clone_source *find_source(const struct dc_clone_sources *all,
                                           const struct dc_job *job)
{
    struct dc_clone_source *l = all->first;

    while (l && l->job != job)
        l = l->next;
    return l;
}

/* Acquires the job's source for exclusive use. Sets `*ret` to NULL if it is not served yet. */
static int acquire_source(struct dc_clone_sources *all, const struct dc_job *job, bool waits,
                          struct dc_clone_source **ret, struct dc_err *err)
{
    const uint64_t until = dc_clock_ns() + BUSY_TIMEOUT_NS;
    int rc = 0;

    dc_monitor_lock(&all->monitor);
    struct dc_clone_source *l = find_source(all, job);
    while (waits && l && l->busy) {
        waits = dc_monitor_wait_until(&all->monitor, until);
        l = find_source(all, job);
    }
    if (l && l->busy)
        rc = dc_fail(err, DC_BUSY, 0,
                     "another call is reading this volume; only one can read it at a time");
    else if (l)
        l->busy = true;
    *ret = rc == 0 ? l : NULL;
    dc_monitor_unlock(&all->monitor);
    return rc;
}

static void release_source(struct dc_clone_sources *all, struct dc_clone_source *l)
{
    dc_monitor_lock(&all->monitor);
    l->busy = false;
    dc_monitor_wake_all(&all->monitor);
    dc_monitor_unlock(&all->monitor);
}

/* Fails with a retryable error: the controller restarts the serving job on its next attempt. */
static int fail_not_served(const char *fill_id, struct dc_err *err)
{
    return dc_fail(err, DC_RESTARTED, 0,
                   "the agent on the source's node is not serving the volume for transfer %s, "
                   "possibly after a restart; the next attempt resumes the copy",
                   fill_id);
}

/*
 * Checks that the job matches the request and can still serve it. Waits briefly if the volume
 * is being attached.
 */
static int await_source(struct dc_agent *agent, const struct dc_job *job,
                        const Decant__V1alpha1__ReadVolumeRequest *req, struct dc_err *err)
{
    struct dc_job_status v;

    if (job->record.generation != req->generation)
        return dc_fail(
            err, DC_FENCED, 0,
            "fill %s: generation %lld was requested, but this node has generation %lld",
            req->fill_id, (long long)req->generation, (long long)job->record.generation);
    if (strcmp(job->record.driver, DC_NO_TARGET_DRIVER) != 0)
        return fail_not_served(req->fill_id, err);
    dc_job_get_status(agent->table, job, &v);
    if (v.phase == DECANT__V1ALPHA1__FILL_PHASE__ATTACHING) {
        dc_job_wait(agent->table, job, v.version, WAIT_MS);
        dc_job_get_status(agent->table, job, &v);
    }
    if (job->recovering)
        return fail_not_served(req->fill_id, err);
    if (v.err.kind != DC_OK && v.err.kind != DC_CANCELLED) {
        *err = v.err;
        /* Blame the CSI driver, so that the reader does not take this for an invalid source. */
        if (dc_err_is_temporary(err) && !dc_err_retryable(err->kind))
            err->kind = DC_DEVICE;
        return -1;
    }
    return v.phase > DECANT__V1ALPHA1__FILL_PHASE__WRITING ? fail_not_served(req->fill_id, err)
                                                           : 0;
}

static int read_job_volume(struct dc_agent *agent, const struct dc_job *job,
                           const Decant__V1alpha1__ReadVolumeRequest *req,
                           Decant__V1alpha1__ReadVolumeResponse *reply, struct dc_err *err)
{
    struct dc_clone_source *l = NULL;

    if (await_source(agent, job, req, err) != 0 ||
        acquire_source(&agent->clone_sources, job, req->follows, &l, err) != 0)
        return -1;
    if (!l)
        return 0;
    int rc = req->scan
                 ? scan_tree(l, req->scan, reply, err)
                 : read_source(l, req->follows ? l->next_offset : req->offset, reply, err);
    release_source(&agent->clone_sources, l);
    return rc;
}

/*
 * Checks that the caller's certificate was issued for this fill and generation. Must run before
 * anything about the fill is revealed.
 */
static int check_reader(struct dc_rpc_call *call,
                        const Decant__V1alpha1__ReadVolumeRequest *req, struct dc_err *err)
{
    char name[sizeof DC_READER_PREFIX + DC_FILL_ID_MAX + 24];

    if (!dc_fill_id_valid(req->fill_id) || req->generation < 1)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "ReadVolume: expected the id and the generation of a fill");
    (void)snprintf(name, sizeof name, DC_READER_PREFIX "%s-%lld", req->fill_id,
                   (long long)req->generation);
    return dc_rpc_check_caller(call, name, err);
}

static int on_read(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                   ProtobufCMessage *reply, struct dc_err *err)
{
    const Decant__V1alpha1__ReadVolumeRequest *req =
        (const Decant__V1alpha1__ReadVolumeRequest *)msg;
    struct dc_agent *agent = service;

    if (check_reader(call, req, err) != 0)
        return -1;
    struct dc_job *job = dc_table_find(agent->table, req->fill_id);
    if (!job)
        return fail_not_served(req->fill_id, err);
    Decant__V1alpha1__ReadVolumeResponse *r = (Decant__V1alpha1__ReadVolumeResponse *)reply;
    int rc = read_job_volume(agent, job, req, r, err);
    dc_job_unref(agent->table, job);
    if (rc == 0 && r->data.len > 0)
        dc_rpc_reply_bytes(call, DC_READ_VOLUME_DATA, &r->data);
    return rc;
}

const struct dc_rpc_method *dc_clone_source_methods(void)
{
    static const struct dc_rpc_method methods[] = {
        {.name = "ReadVolume", .unary = on_read},
        {0},
    };

    return methods;
}
