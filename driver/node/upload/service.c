// SPDX-License-Identifier: Apache-2.0
/* node/upload/service.c - FindUpload and PutUpload, which the gateway calls. */
#include <stdlib.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/fair_share.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "base/volume/extents.h"
#include "node/upload/upload_priv.h"

/* How long a call waits for the fill to be ready, for buffer space, or for the result. */
#define WAIT_MS 10000u
/* How much of WAIT_MS a call may spend waiting for a run slot. */
#define RUN_SLOT_WAIT_MS 5000u
/* Maximum number of waiting calls: half of the streams of a gateway's connection. */
#define WAITING_MAX 64
/* How often a waiting call checks whether the job has been parked again. */
#define POLL_NS (100 * DC_NS_PER_MS)
static int reply_state(struct dc_upload *u, ProtobufCMessage *reply, struct dc_err *err)
{
    return dc_upload_state(u, (Decant__V1alpha1__UploadState *)reply)
               ? 0
               : dc_fail(err, DC_NO_MEMORY, 0, "state of an upload");
}

/* --- FindUpload --- */

static struct dc_upload *find_upload(struct dc_agent *agent, const char *name,
                                     const char *fill_id, struct dc_err *err)
{
    struct dc_upload *u = dc_upload_get(&agent->uploads, name, fill_id);

    if (!u)
        (void)dc_fail(err, DC_NOT_FOUND, 0, "no PVC on this node is waiting for Upload %s",
                      name);
    return u;
}

static int on_find(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                   ProtobufCMessage *reply, struct dc_err *err)
{
    const Decant__V1alpha1__FindUploadRequest *req =
        (const Decant__V1alpha1__FindUploadRequest *)msg;
    struct dc_agent *agent = service;
    struct dc_upload *u = find_upload(agent, req->upload, req->fill_id, err);

    (void)call;
    if (!u)
        return -1;
    int rc = reply_state(u, reply, err);
    dc_upload_unref(&agent->uploads, u);
    return rc;
}

/* --- PutUpload --- */

/* Field number of PutUploadRequest.data, which is read in place from gRPC's buffers. */
#define BULK   6u
#define PIECES 64
/* Copying a shorter run of zeros is cheaper than waiting for the fill to drain its buffer. */
#define SHORT_ZEROS_BYTES (64u * 1024)
/* Zeros are fed in steps, so that the upload's offset shows how far the fill has got. */
#define ZEROS_STEP_BYTES (256 * DC_MIB)

struct put_call {
    struct dc_agent *agent;
    struct dc_rpc_call *call;
    const Decant__V1alpha1__PutUploadRequest *req;
    size_t len;           /* Number of data bytes in the request. */
    uint64_t offset, end; /* The range of the upload that the request covers. */
    struct dc_upload *u;
    uint64_t until_ns;
    unsigned run; /* The engine run that this call feeds. */
};

/* Sets the call's range. Returns false if the request's extents are invalid. */
static bool measure_range(struct put_call *p)
{
    const Decant__V1alpha1__PutUploadRequest *req = p->req;
    uint64_t len = p->len;

    p->offset = req->n_extents > 0 ? req->extents_offset : req->offset;
    if (req->n_extents > 0 &&
        (p->offset > INT64_MAX ||
         !dc_extents_measure(req->extents, req->n_extents, p->len, INT64_MAX, &len)))
        return false;
    p->end = p->offset + len;
    /* A few bytes could otherwise keep the fill busy without any limit. */
    return req->n_extents == 0 || p->end <= req->total;
}

static int check_put(struct put_call *p, struct dc_err *err)
{
    const Decant__V1alpha1__PutUploadRequest *req = p->req;
    size_t len = strlen(req->sender);

    if (len < 1 || len > DC_UPLOAD_SENDER_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "sender: expected 1 to %d bytes",
                       DC_UPLOAD_SENDER_MAX);
    if (req->data.len > 0 || p->len > DC_UPLOAD_DATA_MAX)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "data: expected at most %u bytes, in a single field near the end of the message",
            DC_UPLOAD_DATA_MAX);
    if (req->total > INT64_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "total: expected at most 2^63 - 1 bytes");
    if (!measure_range(p))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "extents: expected pairs of lengths that match the data and the total");
    return 0;
}

/*
 * Makes this client the upload's only sender, or fails with DC_BUSY. Requires the uploads lock.
 */
static int become_sender(struct put_call *p, struct dc_err *err)
{
    struct dc_upload *u = p->u;

    if (dc_upload_busy(u) && strcmp(u->sender, p->req->sender) != 0)
        return dc_fail(
            err, DC_BUSY, 0,
            "another client is sending to this upload; try again when it has finished");
    memcpy(u->sender, p->req->sender, strlen(p->req->sender) + 1);
    u->last_request_ns = dc_clock_ns();
    if (p->req->begin || p->req->discard || p->req->total > 0)
        u->announced = p->req->total;
    return 0;
}

static bool has_run_ended(const struct put_call *p)
{
    return p->u->done || p->u->gone || p->u->run != p->run;
}

/* Makes the current engine run fail, so that a new one starts. Requires the uploads lock. */
static void restart_fill(struct dc_upload *u)
{
    struct dc_err why = {0};

    dc_fail(&why, DC_CHANGED, 0, "the sender restarted the upload");
    u->restart = true;
    dc_fed_source_fail(u->fed_source, &why);
    dc_monitor_wake_all(&u->agent->uploads.monitor);
}

static bool has_bytes(struct dc_upload *u)
{
    struct dc_fed_source_state s;

    dc_fed_source_get_state(u->fed_source, &s);
    /* A declared size counts even if no data has arrived. */
    return s.wanted > 0 || s.ended || s.total > 0;
}

static bool has_data(const struct put_call *p)
{
    return p->end != p->offset || p->req->last;
}

/*
 * Limits unfinished uploads, so that one namespace cannot block others. Requires the uploads
 * lock.
 */
static int check_open_upload_limit(const struct put_call *p, struct dc_err *err)
{
    unsigned all = 0, own = 0;

    for (const struct dc_upload *u = p->agent->uploads.first; u; u = u->next) {
        all += u->open;
        own += u->open && dc_same_namespace(u->claim, p->u->claim);
    }
    if (dc_fair_share_allows(own, all, DC_UPLOADS_OPEN_MAX))
        return 0;
    return dc_fail(err, DC_EXHAUSTED, 0,
                   "%u uploads on this node are unfinished, %u of them in this namespace; "
                   "finish some of them",
                   all, own);
}

/*
 * Queues a parked job when its first bytes arrive, or asks the controller for a volume if it
 * has none. Requires the uploads lock, and releases it temporarily.
 */
static int wake_fill(struct put_call *p, struct dc_err *err)
{
    struct dc_uploads *all = &p->agent->uploads;

    if (check_open_upload_limit(p, err) != 0)
        return -1;
    if (p->u->job->attach_later) {
        p->u->needs_volume = true;
        dc_table_notify_watchers(p->agent->table, p->u->job);
        return 0;
    }
    (void)dc_table_unpark(p->agent->table, p->u->job);
    dc_monitor_unlock(&all->monitor);
    dc_jobs_schedule(p->agent);
    dc_monitor_lock(&all->monitor);
    return 0;
}

/* Requires the uploads lock. */
static bool lacks_run_slot(const struct put_call *p)
{
    return p->u->job && dc_table_lacks_run_slot(p->agent->table, p->u->job);
}

/* Fails with the reason why the upload cannot accept data. Requires the uploads lock. */
static int fail_unready(const struct put_call *p, struct dc_err *err)
{
    if (p->u->gone)
        return dc_fail(err, DC_NOT_FOUND, 0, "the transfer has ended; check the PVC's events");
    if (lacks_run_slot(p))
        return dc_fail(err, DC_EXHAUSTED, 0,
                       "this node is at its limit of transfers or memory, so this upload is "
                       "queued; try again soon");
    return dc_fail(err, DC_UNAVAILABLE, 0, "the volume is not ready yet; try again");
}

/*
 * Returns true if one more waiting call could block other namespaces. Requires the uploads
 * lock.
 */
static bool has_too_many_waiters(const struct put_call *p)
{
    unsigned all = 0, own = 0;

    for (const struct dc_upload *u = p->agent->uploads.first; u; u = u->next) {
        all += u->waiting;
        own += u->waiting > 0 && dc_same_namespace(u->claim, p->u->claim) ? u->waiting : 0;
    }
    return !dc_fair_share_allows(own, all, WAITING_MAX);
}

static bool has_time_left(const struct put_call *p)
{
    uint64_t left_ns = p->until_ns - DC_MIN(p->until_ns, dc_clock_ns());

    return left_ns > (lacks_run_slot(p) ? (WAIT_MS - RUN_SLOT_WAIT_MS) * DC_NS_PER_MS : 0);
}

static int wait_for_upload_change(struct put_call *p, struct dc_err *err)
{
    if (has_too_many_waiters(p))
        return fail_unready(p, err);
    p->u->waiting++;
    (void)dc_monitor_wait_until(&p->agent->uploads.monitor, dc_clock_ns() + POLL_NS);
    p->u->waiting--;
    return 0;
}

/*
 * Waits for a usable fed source. Sets `*ret` to NULL if the upload is done, or if the job is
 * parked and this request does not start it. Requires the uploads lock.
 */
static int await_fed_source(struct put_call *p, struct dc_fed_source **ret, struct dc_err *err)
{
    struct dc_upload *u = p->u;

    *ret = NULL;
    while ((!u->fed_source || u->restart) && !u->done) {
        bool parked = dc_upload_parked(u);

        bool first = has_data(p) && p->offset == 0;

        /*
         * If the controller may have a checkpoint of the previous upload, wake the job to
         * discard it before accepting a new upload.
         */
        if (parked && !first && !(u->checkpoint_reported && (p->req->begin || p->req->discard)))
            return 0;
        if (u->gone || !has_time_left(p))
            return fail_unready(p, err);
        if (parked && !u->needs_volume ? wake_fill(p, err) != 0
                                       : wait_for_upload_change(p, err) != 0)
            return -1;
    }
    *ret = u->done ? NULL : u->fed_source;
    return 0;
}

/*
 * Acquires the fed source until release_fed_source(). `*ret` may be NULL, as for
 * await_fed_source(). Requires the uploads lock.
 */
static int acquire_fed_source(struct put_call *p, struct dc_fed_source **ret,
                              struct dc_err *err)
{
    struct dc_upload *u = p->u;

    if (become_sender(p, err) != 0 || await_fed_source(p, ret, err) != 0)
        return -1;
    if (*ret && (p->req->begin || p->req->discard) && has_bytes(u)) {
        restart_fill(u);
        if (await_fed_source(p, ret, err) != 0)
            return -1;
    }
    p->run = u->run;
    u->users += *ret != NULL;
    return 0;
}

static void release_fed_source(struct put_call *p)
{
    struct dc_uploads *all = &p->agent->uploads;

    dc_monitor_lock(&all->monitor);
    p->u->users--;
    dc_monitor_wake_all(&all->monitor);
    dc_monitor_unlock(&all->monitor);
}

/* Ensures that the job has a run slot before it accepts data, also after a pause. */
static int activate_fill(struct put_call *p, struct dc_err *err)
{
    struct dc_uploads *all = &p->agent->uploads;

    if (!has_data(p))
        return 0;
    /* Using the fed source keeps the job alive, and only the single sender sets `active`. */
    dc_monitor_lock(&all->monitor);
    uint32_t ms = has_too_many_waiters(p) ? 0 : RUN_SLOT_WAIT_MS;
    dc_monitor_unlock(&all->monitor);
    if (!p->u->active && dc_table_reacquire_run_slot(p->agent->table, p->u->job, ms, err) != 0)
        return -1;
    dc_monitor_lock(&all->monitor);
    p->u->active = true;
    dc_err_clear(&p->u->problem);
    dc_monitor_unlock(&all->monitor);
    return 0;
}

/* Keeps the upload for this client during a long call, or fails if another has taken over. */
static int remain_sender(struct put_call *p, struct dc_err *err)
{
    struct dc_uploads *all = &p->agent->uploads;

    dc_monitor_lock(&all->monitor);
    int rc = become_sender(p, err);
    dc_monitor_unlock(&all->monitor);
    return rc;
}

/* The progress of one call through its data. */
struct feed {
    struct put_call *p;
    struct dc_fed_source *in;
    struct dc_fed_source_state *state; /* As of the latest write. */
    uint64_t until_ns;
    bool stopped; /* A write was incomplete, so the gateway has to send the rest again. */
};

static uint32_t get_remaining_ms(const struct feed *f)
{
    return (uint32_t)((f->until_ns - DC_MIN(f->until_ns, dc_clock_ns())) / DC_NS_PER_MS);
}

static int feed_pieces(struct feed *f, const struct iovec *pieces, size_t n, size_t len,
                       struct dc_err *err)
{
    const uint64_t off = f->state->wanted;

    if (dc_fed_source_put_pieces(f->in, off, pieces, n, get_remaining_ms(f), f->state, err) !=
        0)
        return -1;
    f->stopped = f->state->closed || f->state->wanted != off + len;
    return 0;
}

/* Feeds the upload up to offset `end`, which corresponds to index `data_end` of the data. */
static int feed_data(struct feed *f, uint64_t end, size_t data_end, struct dc_err *err)
{
    while (!f->stopped && f->state->wanted < end) {
        const size_t left = (size_t)(end - f->state->wanted);
        struct iovec pieces[PIECES];
        size_t n, used = 0, len = 0;

        dc_rpc_bulk(f->p->call, data_end - left, pieces, PIECES, &n);
        for (; used < n && len < left; used++) {
            pieces[used].iov_len = DC_MIN(pieces[used].iov_len, left - len);
            len += pieces[used].iov_len;
        }
        if (feed_pieces(f, pieces, used, len, err) != 0)
            return -1;
    }
    return 0;
}

/* Feeds zeros up to offset `end`. */
static int feed_zeros(struct feed *f, uint64_t end, struct dc_err *err)
{
    static char zeros[SHORT_ZEROS_BYTES];

    while (!f->stopped && f->state->wanted < end) {
        const uint64_t off = f->state->wanted, len = DC_MIN(end - off, ZEROS_STEP_BYTES);

        if (len < sizeof zeros)
            return feed_pieces(f, &(struct iovec){zeros, (size_t)len}, 1, (size_t)len, err);
        const bool has_room = dc_fed_source_wait_zeros(f->in, get_remaining_ms(f));

        dc_fed_source_get_state(f->in, f->state);
        f->stopped = !has_room || f->state->wanted != off;
        if (f->stopped)
            return 0;
        if (remain_sender(f->p, err) != 0 || dc_fed_source_put_zeros(f->in, off, len, err) != 0)
            return -1;
        f->state->wanted += len;
    }
    return 0;
}

/*
 * Feeds as much as fits before the timeout, starting at `state->wanted`, which must lie in the
 * call's range. Updates `*state`.
 */
static int put_data(struct put_call *p, struct dc_fed_source *in,
                    struct dc_fed_source_state *state, struct dc_err *err)
{
    struct feed f = {
        .p = p, .in = in, .state = state, .until_ns = dc_clock_ns() + WAIT_MS * DC_NS_PER_MS};
    const uint64_t *list = p->req->extents;
    uint64_t at = p->offset;
    size_t data_end = 0;

    if (p->req->n_extents == 0)
        return feed_data(&f, p->end, p->len, err);
    for (size_t i = 0; i < p->req->n_extents; i += 2) {
        const uint64_t data_start = at + list[i];

        at = data_start + list[i + 1];
        data_end += (size_t)list[i + 1];
        if (feed_zeros(&f, data_start, err) != 0 || feed_data(&f, at, data_end, err) != 0)
            return -1;
    }
    return 0;
}

/*
 * Waits for the preceding chunk if this one arrived early, then checks that no other client has
 * taken over.
 */
static int await_previous_chunk(struct put_call *p, struct dc_fed_source *in,
                                struct dc_err *err)
{
    struct dc_uploads *all = &p->agent->uploads;
    struct dc_fed_source_state s;

    dc_monitor_lock(&all->monitor);
    dc_fed_source_get_state(in, &s);
    bool early =
        p->end != p->offset && s.wanted < p->offset && dc_upload_allows_pipelining(p->u, &s);
    dc_monitor_unlock(&all->monitor);
    if (!early)
        return 0;
    dc_fed_source_wait_offset(in, p->offset, WAIT_MS);
    return remain_sender(p, err);
}

static int put_bytes(struct put_call *p, struct dc_fed_source *in, struct dc_err *err)
{
    const Decant__V1alpha1__PutUploadRequest *req = p->req;
    struct dc_fed_source_state s;
    bool first = p->offset == 0 && has_data(p);
    uint64_t total = first && req->total == 0 ? p->u->announced : req->total;

    dc_fed_source_wait_ready(in, WAIT_MS);
    if (await_previous_chunk(p, in, err) != 0)
        return -1;
    dc_fed_source_get_state(in, &s);
    const bool continues_extents =
        req->n_extents > 0 && s.wanted > p->offset && s.wanted < p->end;
    if (s.closed || (s.wanted != p->offset && !continues_extents))
        return 0; /* The response tells the client which offset is expected. */
    if (!s.ready)
        return dc_fail(err, DC_UNAVAILABLE, 0, "the volume is not ready yet; try again");
    if ((first || total > 0) && dc_fed_source_set_total(in, total, err) != 0)
        return -1;
    if (activate_fill(p, err) != 0)
        return -1;
    if (put_data(p, in, &s, err) != 0)
        return -1;
    /* No lock is needed, because only the single sender sets this flag. */
    if (!p->u->resume_file_saved)
        dc_upload_save_resume_file(p->u, in);
    if (req->last && s.wanted == p->end && !s.closed)
        return dc_fed_source_end(in, err);
    return 0;
}

/* After the last byte, waits for the fill's result or for the call's deadline. */
static void await_end(struct put_call *p)
{
    struct dc_uploads *all = &p->agent->uploads;

    dc_monitor_lock(&all->monitor);
    while (!has_run_ended(p) && !dc_rpc_cancelled(p->call) &&
           dc_monitor_wait_until(&all->monitor, p->until_ns))
        continue;
    dc_monitor_unlock(&all->monitor);
}

static int receive_data(struct put_call *p, struct dc_err *err)
{
    struct dc_uploads *all = &p->agent->uploads;
    struct dc_fed_source_state s = {0};

    struct dc_fed_source *in = NULL;
    dc_monitor_lock(&all->monitor);
    int rc = p->u->done ? 0 : acquire_fed_source(p, &in, err);
    dc_monitor_unlock(&all->monitor);
    if (!in)
        return rc;
    rc = put_bytes(p, in, err);
    dc_fed_source_get_state(in, &s);
    release_fed_source(p);
    if (rc == 0 && (s.closed || (p->req->last && s.ended)))
        await_end(p);
    return rc;
}

static void leave_upload(struct put_call *p)
{
    struct dc_uploads *all = &p->agent->uploads;

    dc_monitor_lock(&all->monitor);
    if (strcmp(p->u->sender, p->req->sender) == 0)
        p->u->sender[0] = '\0';
    dc_monitor_unlock(&all->monitor);
}

static int on_put(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                  ProtobufCMessage *reply, struct dc_err *err)
{
    const Decant__V1alpha1__PutUploadRequest *req =
        (const Decant__V1alpha1__PutUploadRequest *)msg;
    struct put_call p = {.agent = service,
                         .call = call,
                         .req = req,
                         .len = dc_rpc_get_bulk_len(call),
                         .until_ns = dc_clock_ns() + WAIT_MS * DC_NS_PER_MS};
    int rc = -1;

    if (check_put(&p, err) != 0)
        return -1;
    p.u = find_upload(p.agent, req->upload, req->fill_id, err);
    if (!p.u)
        return -1;
    rc = req->leave && !req->discard ? 0 : receive_data(&p, err);
    if (req->leave)
        leave_upload(&p);
    if (rc == 0)
        rc = reply_state(p.u, reply, err);
    dc_upload_unref(&p.agent->uploads, p.u);
    return rc;
}

const struct dc_rpc_method *dc_upload_methods(void)
{
    static const struct dc_rpc_method methods[] = {
        {.name = "FindUpload", .unary = on_find},
        {.name = "PutUpload", .unary = on_put, .bulk = BULK},
        {0},
    };

    return methods;
}
