// SPDX-License-Identifier: Apache-2.0
/*
 * files/download.c - each connection claims a range, downloads and writes it, lets the response
 * finish, and claims the next.
 */
#include "files/download.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "archive/entry_path.h"
#include "base/num.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "files/s3_checksum.h"
#include "net/connection_tuner.h"
#include "net/http.h"

#define BUFFER_BYTES (256 * DC_KIB)
/* Split each file into few ranges, because hubs rate-limit requests. */
#define RANGES_PER_FILE 16
#define RANGE_MIN_BYTES (16 * DC_MIB)

enum {
    /* Start with many connections, which small files need however fast each one is. */
    CONNECTIONS_FIRST = 16,
    SAMPLE_MS = 500,
    /*
     * Few retries for the fallback GET, since range requests have already failed and the server
     * may be down.
     */
    FIRST_PLAIN_TRIES = 2,
};

/*
 * How files are requested, in order of preference. Without ranges, each file uses one
 * connection.
 */
enum request_mode {
    REQUEST_RANGE,
    /* The server ignores ranges, so extract them from the full response. */
    REQUEST_RANGE_OR_FILE,
    REQUEST_PLAIN_GET,
};

struct open_file {
    bool is_open;
    struct partial_file begun; /* Its gaps are the ranges that no connection has claimed. */
    unsigned readers;
    uint64_t summed; /* Bytes hashed, as reported by the last write job. */
    bool has_jobs;   /* Writing has begun, so the expected checksum cannot change. */
    struct s3_checksum stored;
    struct written_file out;
    char path[PATH_MAX], version[FILE_VERSION_SIZE], digest[DC_DIGEST_TEXT];
};

struct connection {
    struct download *d;
    struct open_file *file;   /* NULL once the whole range is written. */
    struct dc_source *source; /* NULL once the response has ended. */
    /* File offsets: written so far, passed to the writer, and end of the range. */
    uint64_t written, at, end;
    bool writes; /* The write job is running. */
    enum request_mode mode;
    struct write_job job;
    char *buffers; /* Two buffers: one for the write job and one for the source. */
};

struct download {
    struct lister *lister;
    struct file_writer writer;
    struct file_reader reader;
    uint64_t next; /* List position of the next file to open. */
    struct open_file files[FILES_OPEN_MAX];
    unsigned n_open, turn;
    struct connection connections[FILES_CONNECTIONS_MAX];
    unsigned n_connections;           /* Connections whose buffers are allocated. */
    struct dc_connection_tuner width; /* Decides how many connections may claim ranges. */
    struct {
        uint64_t ms, received;
        uint32_t retries;
        unsigned ranges; /* Ranges completed since the sample. */
    } last_sample;       /* Counters at the last throughput sample. */
    enum request_mode mode;
    /* The error that ended the use of ranges. Cleared once a plain GET succeeds. */
    struct dc_err range_err;
    struct download_counts counts;
    struct dc_err err; /* The first error from a write job or a header check. */
};

static int add_file_to_error(const struct open_file *f, struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];

    return dc_wrap(err, "file %s", entry_path_show(f->path + f->out.entry.name_at, show));
}

/* --- Files --- */

/*
 * Picks the least loaded writer thread. Large files should not share one, since each file is
 * hashed by a single thread.
 */
static unsigned choose_thread(struct download *d)
{
    const unsigned n = d->writer.threads.n;
    uint64_t load[FILE_WRITER_THREADS] = {0};
    unsigned best = d->turn++ % n;

    for (unsigned i = 0; i < FILES_OPEN_MAX; i++)
        load[d->files[i].out.thread] += d->files[i].is_open ? d->files[i].out.entry.size : 0;
    for (unsigned i = 0; i < n; i++)
        best = load[i] < load[best] ? i : best;
    return best;
}

static struct open_file *open_file(struct download *d, const struct file_entry *e)
{
    struct open_file *f = d->files;

    while (f->is_open)
        f++;
    f->out = (struct written_file){.entry = *e,
                                   .frame = lister_find_frame(d->lister, e),
                                   .parts = &f->stored.parts,
                                   .thread = choose_thread(d),
                                   .fd = -1};
    f->out.entry.path = memcpy(f->path, e->path, strlen(e->path) + 1);
    f->out.entry.version = memcpy(f->version, e->version, strlen(e->version) + 1);
    f->out.entry.digest = memcpy(f->digest, e->digest, strlen(e->digest) + 1);
    if (file_is_generated(e->kind))
        f->out.text = e->kind == FILE_INDEX ? d->lister->index : f->version;
    f->is_open = true;
    f->readers = 0;
    f->summed = 0;
    f->has_jobs = false;
    f->stored.state = s3_checksum_is_useful(e) ? CHECKSUM_QUERYING : CHECKSUM_NOT_QUERIED;
    d->writer.backlog.expected = ++d->n_open;
    return f;
}

/* Opens the next file in the list. Sets `*ret` to NULL at the end. */
static int open_next_file(struct download *d, struct open_file **ret, struct dc_err *err)
{
    struct file_entry e = {.kind = FILE_DIRECTORY};
    uint64_t position = 0;

    while (e.kind == FILE_DIRECTORY && d->next < d->reader.list->length) {
        position = d->next;
        if (file_reader_next(&d->reader, &d->next, &e, err) != 0)
            return -1;
    }
    *ret = e.kind == FILE_DIRECTORY ? NULL : open_file(d, &e);
    if (*ret)
        (*ret)->begun = (struct partial_file){
            .position = position, .gaps[0].to = e.size, .n_gaps = e.size > 0};
    return 0;
}

static int reopen_files(struct download *d, const struct resume_point *point,
                        struct dc_err *err)
{
    for (unsigned i = 0; i < point->n_begun; i++) {
        const struct partial_file *begun = &point->begun[i];
        uint64_t at = begun->position, missing = 0;
        struct file_entry e;

        if (file_reader_next(&d->reader, &at, &e, err) != 0)
            return -1;
        struct open_file *f = open_file(d, &e);
        f->begun = *begun;
        for (unsigned k = 0; k < begun->n_gaps; k++)
            missing += begun->gaps[k].to - begun->gaps[k].from;
        f->out.exists = missing < e.size;
    }
    d->next = point->next;
    d->counts.unverified = point->unverified;
    return 0;
}

/*
 * Returns the bytes requested but not yet hashed. Keeping this even across files lets their
 * MD5s be computed together.
 */
static uint64_t count_unhashed_bytes(const struct open_file *f)
{
    return f->readers == 0 ? 0
                           : f->begun.gaps[0].from - DC_MIN(f->summed, f->begun.gaps[0].from);
}

/*
 * Picks a file for an idle connection, or sets `*ret` to NULL. A file with nothing left to read
 * still needs one for its final write job.
 */
static int choose_file(struct download *d, struct open_file **ret, struct dc_err *err)
{
    struct open_file *best = NULL, *next = NULL;
    unsigned wanting = 0;

    for (struct open_file *f = d->files; f < d->files + FILES_OPEN_MAX; f++) {
        if (!f->is_open ||
            ((f->begun.n_gaps == 0 || d->mode != REQUEST_RANGE) && f->readers > 0))
            continue;
        wanting++;
        best = !best || count_unhashed_bytes(f) < count_unhashed_bytes(best) ? f : best;
    }
    if ((!best || best->readers > 0) && wanting < d->writer.threads.n &&
        d->n_open < FILES_OPEN_MAX && open_next_file(d, &next, err) != 0)
        return -1;
    *ret = next ? next : best;
    return 0;
}

/* --- Connections --- */

static void close_source(struct connection *c)
{
    if (!c->source)
        return;
    c->d->counts.retries += c->source->retries;
    dc_stage_close(&dc_steal(c->source)->st);
}

/* Returns the offset of the file's first byte that has not been passed to the writer. */
static uint64_t find_first_missing_byte(const struct download *d, const struct open_file *f)
{
    uint64_t first = f->begun.n_gaps > 0 ? f->begun.gaps[0].from : f->out.entry.size;

    for (const struct connection *c = d->connections; c < d->connections + d->n_connections;
         c++) {
        if (c->file == f && c->at < c->end)
            first = DC_MIN(first, c->at);
    }
    return first;
}

/*
 * Selects the expected checksum. One reported by the store is preferred, since an ETag may only
 * look like an MD5.
 */
static void choose_expected_digest(struct open_file *f)
{
    if (!f->digest[0] || f->stored.digest[0])
        memcpy(f->digest, f->stored.digest, sizeof f->digest);
    else
        s3_checksum_done(&f->stored);
    f->has_jobs = true;
}

static void write_buffer(struct connection *c, size_t len)
{
    if (!c->file->has_jobs)
        choose_expected_digest(c->file);
    c->job.file = &c->file->out;
    c->job.off = c->at;
    c->job.len = len;
    c->job.needs_parts = false;
    c->at += len;
    c->job.complete = find_first_missing_byte(c->d, c->file);
    c->writes = true;
    c->d->counts.pulled += len;
    file_writer_put(&c->d->writer, &c->job);
}

static void handle_completed_write(struct connection *c)
{
    struct download *d = c->d;
    struct open_file *f = c->file;

    f->summed = c->job.summed;
    d->counts.written += c->at - c->written;
    c->written = c->at;
    if (c->written < c->end)
        return;
    c->file = NULL;
    f->readers--;
    d->last_sample.ranges++;
    if (c->job.complete < f->out.entry.size)
        return;
    assert(f->readers == 0);
    f->is_open = false;
    d->writer.backlog.expected = --d->n_open;
    d->counts.files += f->out.entry.kind == FILE_REGULAR;
    d->counts.unverified += f->out.entry.size > 0 && !f->digest[0];
    s3_checksum_done(&f->stored);
}

static void on_written(struct dc_loop_work *work)
{
    struct connection *c = dc_container_of(work, struct connection, job.completion);
    struct download *d = c->d;

    c->writes = false;
    if (c->job.err.kind == DC_OK && c->job.needs_parts) {
        c->file->stored.state = CHECKSUM_QUERYING;
    } else if (c->job.err.kind == DC_OK) {
        handle_completed_write(c);
    } else if (d->err.kind == DC_OK) {
        d->err = c->job.err;
        (void)add_file_to_error(c->file, &d->err);
    }
    d->lister->access.waker.wake(d->lister->access.waker.arg);
}

/*
 * Checks a file's response headers. If encryption makes the ETag differ from the MD5, only the
 * store's other checksums are used.
 */
static void on_file_head(void *arg, const struct dc_http_head *head)
{
    struct open_file *f = ((struct connection *)arg)->file;
    struct download *d = ((struct connection *)arg)->d;

    if (((struct connection *)arg)->mode == REQUEST_PLAIN_GET)
        dc_err_clear(&d->range_err);
    if (f && d->lister->ops->check_head && d->err.kind == DC_OK)
        (void)d->lister->ops->check_head(d->lister, &f->out.entry, head, &d->err);
    if (!f || f->has_jobs || f->version[0] != '"')
        return;
    if (head->etag_is_opaque)
        f->digest[0] = '\0';
    s3_checksum_inspect_headers(&f->stored, &f->out.entry, head);
}

static struct file_gap claim_range(struct open_file *f, uint64_t limit)
{
    const uint64_t size = f->out.entry.size;
    const uint64_t most =
        DC_MIN(DC_MAX(dc_align_up(size / RANGES_PER_FILE + 1, DC_MIB), RANGE_MIN_BYTES), limit);
    struct file_gap *gaps = f->begun.gaps, range = {size, size};

    if (f->begun.n_gaps == 0)
        return range;
    range = (struct file_gap){gaps[0].from, DC_MIN(gaps[0].to, gaps[0].from + most)};
    gaps[0].from = range.to;
    if (gaps[0].from == gaps[0].to)
        memmove(gaps, gaps + 1, --f->begun.n_gaps * sizeof *gaps);
    return range;
}

/* Claims the file's first gap together with all gaps adjacent to it. */
static struct file_gap claim_contiguous_gaps(struct open_file *f)
{
    struct file_gap range = claim_range(f, UINT64_MAX);

    while (f->begun.n_gaps > 0 && f->begun.gaps[0].from == range.to)
        range.to = claim_range(f, UINT64_MAX).to;
    return range;
}

/*
 * Inserts a gap in order. If the array is full, which only a foreign journal can cause, merges
 * all gaps into one.
 */
static void add_gap(struct partial_file *f, struct file_gap gap)
{
    if (f->n_gaps == FILE_GAPS_MAX) {
        gap = (struct file_gap){DC_MIN(gap.from, f->gaps[0].from),
                                DC_MAX(gap.to, f->gaps[FILE_GAPS_MAX - 1].to)};
        f->n_gaps = 0;
    }
    unsigned i = f->n_gaps++;
    for (; i > 0 && f->gaps[i - 1].from > gap.from; i--)
        f->gaps[i] = f->gaps[i - 1];
    f->gaps[i] = gap;
}

static void give_up_ranges(struct connection *c, enum request_mode mode,
                           const struct dc_err *why)
{
    struct open_file *f = dc_steal(c->file);

    add_gap(&f->begun, (struct file_gap){c->at, c->end});
    f->readers--;
    if (mode == REQUEST_PLAIN_GET && c->d->mode != mode) {
        c->d->range_err = *why;
        c->d->lister->ops->explain_file(&c->d->range_err);
        (void)add_file_to_error(f, &c->d->range_err);
    }
    c->d->mode = DC_MAX(c->d->mode, mode);
    c->d->lister->access.waker.wake(c->d->lister->access.waker.arg);
}

static void begin_range(struct connection *c, struct open_file *f)
{
    const struct file_gap range = c->d->mode != REQUEST_RANGE
                                      ? claim_contiguous_gaps(f)
                                      : claim_range(f, c->d->lister->ops->max_range_bytes);

    c->mode = c->d->mode;
    c->file = f;
    c->written = c->at = range.from;
    c->end = range.to;
    f->readers++;
}

static int request_range(struct connection *c, struct dc_err *err)
{
    struct dc_source_options options = c->d->lister->access.options;
    struct open_file *f = c->file;

    options.window_at = c->at;
    options.window_bytes = c->end - c->at;
    options.max_kept_buffers = 1;
    options.accepts_whole_file = c->mode != REQUEST_RANGE;
    options.plain_get = c->mode == REQUEST_PLAIN_GET;
    if (options.plain_get && c->d->range_err.kind != DC_OK)
        options.max_tries = FIRST_PLAIN_TRIES;
    options.on_head = on_file_head;
    options.arg = c;
    return lister_open_file(c->d->lister, &f->out.entry, &options, &c->source, err) == 0
               ? 0
               : add_file_to_error(f, err);
}

/*
 * Pulls the next buffer of a range. The response is read to its end so that the connection can
 * be reused, but errors after the last byte are ignored.
 */
static int pull_range(struct connection *c, struct dc_err *err)
{
    struct dc_span span = {.buf = c->job.buf, .cap = c->job.cap, .keep = true};
    struct dc_err why = {0};
    const enum dc_pull got = dc_stage_pull(&c->source->st, &span, &why);

    if (span.buf)
        c->job.buf = span.buf;
    else
        c->job.buf = c->buffers + (c->job.buf == c->buffers ? BUFFER_BYTES : 0);

    if (got == DC_PULL_SPAN) {
        assert(c->file && span.kind == DC_SPAN_DATA && span.len <= c->end - c->at);
        write_buffer(c, (size_t)span.len);
    }
    if (got == DC_PULL_SPAN || got == DC_PULL_WAIT)
        return 0;
    if (c->file && c->source->ignores_ranges && c->mode == REQUEST_RANGE)
        give_up_ranges(c, REQUEST_RANGE_OR_FILE, &why);
    else if (c->file && c->source->failed_at_range)
        give_up_ranges(c, REQUEST_PLAIN_GET, &why);
    close_source(c);
    if (!c->file)
        return 0;
    if (c->mode == REQUEST_PLAIN_GET && c->d->range_err.kind != DC_OK) {
        *err = c->d->range_err;
        return -1;
    }
    *err = why;
    if (got == DC_PULL_END)
        (void)dc_fail(err, DC_CHANGED, 0,
                      "it ends at byte %" PRIu64 ", and was listed with %" PRIu64, c->at,
                      c->file->out.entry.size);
    c->d->lister->ops->explain_file(err);
    return add_file_to_error(c->file, err);
}

/*
 * Advances the file's checksum query. Any of the file's connections may see the result, so the
 * others are then woken.
 */
static int await_checksum(struct download *d, struct open_file *f, struct dc_err *err)
{
    const enum dc_pull got = s3_checksum_step(&f->stored, d->lister, &f->out.entry, err);

    if (got == DC_PULL_END)
        d->lister->access.waker.wake(d->lister->access.waker.arg);
    return got == DC_PULL_FAIL ? add_file_to_error(f, err) : 0;
}

static int step_range(struct connection *c, struct dc_err *err)
{
    if (c->file->stored.state == CHECKSUM_QUERYING)
        return await_checksum(c->d, c->file, err);
    if (c->at == c->end) {
        write_buffer(c, 0);
        return 0;
    }
    return c->source || request_range(c, err) == 0 ? pull_range(c, err) : -1;
}

static int step_connection(struct connection *c, bool *has_work, struct dc_err *err)
{
    struct open_file *f = NULL;

    if (c->file)
        return step_range(c, err);
    if (c->source && pull_range(c, err) != 0)
        return -1;
    if (c->source || !*has_work || c >= c->d->connections + c->d->width.connections)
        return 0;
    if (choose_file(c->d, &f, err) != 0)
        return -1;
    *has_work = f != NULL;
    if (!f)
        return 0;
    begin_range(c, f);
    return step_range(c, err);
}

/* --- The download as a whole --- */

static void adjust_connection_count(struct download *d, uint64_t until, unsigned most)
{
    const struct dc_http *http = d->lister->access.http;
    const uint64_t now_ms = dc_clock_ms(), received = dc_http_received(http);
    struct dc_throughput_sample look = {.now_ms = now_ms, .parts = d->last_sample.ranges};

    if (d->width.connections == 0) {
        d->width.connections = DC_MIN((unsigned)CONNECTIONS_FIRST, most);
    } else if (now_ms - d->last_sample.ms < SAMPLE_MS) {
        return;
    } else if (d->width.is_trial && download_get_counts(d).retries > d->last_sample.retries) {
        dc_connection_tuner_shrink(&d->width, now_ms);
    } else {
        look.rate = (received - d->last_sample.received) * 1000 / (now_ms - d->last_sample.ms);
        look.has_local_bottleneck =
            d->counts.pulled >= until || dc_http_is_limited(http, look.rate);
        dc_connection_tuner_update(&d->width, &look, most);
    }
    d->last_sample.ms = now_ms;
    d->last_sample.received = received;
    d->last_sample.retries = download_get_counts(d).retries;
    d->last_sample.ranges = 0;
}

static int add_connections(struct download *d, struct dc_err *err)
{
    while (d->n_connections < d->width.connections) {
        struct connection *c = &d->connections[d->n_connections];

        c->buffers = aligned_alloc(WRITE_BUFFER_ALIGN, 2 * BUFFER_BYTES);
        if (!c->buffers)
            return dc_fail(err, DC_NO_MEMORY, 0, "buffers for the files");
        c->d = d;
        c->job = (struct write_job){
            .completion.run = on_written, .buf = c->buffers, .cap = BUFFER_BYTES};
        d->n_connections++;
    }
    return 0;
}

enum dc_pull download_step(struct download *d, uint64_t until, unsigned connections,
                           struct dc_err *err)
{
    bool has_work = true;

    assert(connections > 0 && connections <= FILES_CONNECTIONS_MAX);
    adjust_connection_count(d, until, connections);
    *err = d->err;
    if (err->kind == DC_OK)
        (void)add_connections(d, err);
    for (unsigned i = 0; i < d->n_connections && err->kind == DC_OK && d->counts.pulled < until;
         i++) {
        if (!d->connections[i].writes)
            (void)step_connection(&d->connections[i], &has_work, err);
    }
    if (err->kind != DC_OK)
        return DC_PULL_FAIL;
    return d->n_open == 0 && d->next == d->reader.list->length ? DC_PULL_END : DC_PULL_WAIT;
}

bool download_stop(struct download *d)
{
    bool rests = true;

    d->writer.stop = true;
    for (unsigned i = 0; i < FILES_OPEN_MAX; i++)
        s3_checksum_stop(&d->files[i].stored);
    for (unsigned i = 0; i < d->n_connections; i++) {
        close_source(&d->connections[i]);
        rests = rests && !d->connections[i].writes;
    }
    if (rests)
        file_writer_close_completed(&d->writer);
    return rests;
}

void download_get_resume_point(const struct download *d, struct resume_point *ret)
{
    ret->next = d->next;
    ret->unverified = d->counts.unverified;
    ret->n_begun = 0;
    for (const struct open_file *f = d->files; f < d->files + FILES_OPEN_MAX; f++) {
        if (!f->is_open)
            continue;
        struct partial_file *begun = &ret->begun[ret->n_begun++];
        *begun = f->begun;
        for (const struct connection *c = d->connections; c < d->connections + d->n_connections;
             c++) {
            if (c->file == f && c->written < c->end)
                add_gap(begun, (struct file_gap){c->written, c->end});
        }
    }
}

struct download_counts download_get_counts(const struct download *d)
{
    struct download_counts counts = d->counts;
    bool all_wait = true;

    for (unsigned i = 0; i < d->n_connections; i++) {
        const struct connection *c = &d->connections[i];
        const struct dc_source *source =
            c->file && c->file->stored.request ? c->file->stored.request : c->source;

        counts.is_writing = counts.is_writing || c->writes;
        if (!source)
            continue;
        counts.connections++;
        counts.retries += source->retries;
        counts.wait_reason = source->wait_reason;
        all_wait = all_wait && source->wait_reason[0];
    }
    if (!all_wait || !counts.wait_reason)
        counts.wait_reason = "";
    return counts;
}

void download_close(struct download *d)
{
    if (!d)
        return;
    const bool rests = download_stop(d);
    assert(rests);
    file_writer_close(&d->writer);
    for (unsigned i = 0; i < FILES_OPEN_MAX; i++) {
        if (d->files[i].is_open)
            written_file_close(&d->files[i].out);
        s3_checksum_done(&d->files[i].stored);
    }
    for (unsigned i = 0; i < d->n_connections; i++)
        free(d->connections[i].buffers);
    free(d);
}

static void close_download_at(struct download **d)
{
    download_close(*d);
}

int download_open(struct lister *lister, const struct download_request *request,
                  struct download **ret, struct dc_err *err)
{
    DC_AUTO(close_download_at) struct download *d = calloc(1, sizeof *d);

    if (!d)
        return dc_fail(err, DC_NO_MEMORY, 0, "download");
    d->lister = lister;
    d->reader.list = request->list;
    if (file_writer_open(&d->writer, lister->access.loop, request->dir, request->meta, err) !=
            0 ||
        reopen_files(d, request->point, err) != 0)
        return -1;
    *ret = dc_steal(d);
    return 0;
}
