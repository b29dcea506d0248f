// SPDX-License-Identifier: Apache-2.0
/*
 * files/download.c - opens each file, passes its missing ranges from an HTTP source to the
 * writer, and lets the response finish.
 */
#include "files/download.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "archive/entry_path.h"
#include "base/num.h"
#include "base/text/text.h"
#include "files/proxy_test.h"
#include "files/s3_checksum.h"
#include "files/spare_connections.h"
#include "net/http.h"
#include "source/http/provable_end.h"
#include "source/http/request_limit.h"

#define BUFFER_BYTES (256 * DC_KIB)
/* Two write buffers, and those of the HTTP source and of curl. */
#define BYTES_PER_FILE (2 * BUFFER_BYTES + 192 * DC_KIB)
/* The CDN of Hugging Face refuses to send more than some tens of GB in one response. */
#define REQUEST_MAX_BYTES (8 * DC_GIB)
/* Smaller files hardly ever switch to parallel ranges, so their requests need no limit. */
#define LIMITED_FILE_MIN_BYTES (4 * DC_MIB)
/* Each connection abandons only its last response, so this bounds the waste to an eighth. */
#define REQUESTS_PER_CONNECTION 8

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

/* A slot for one file at a time. */
struct open_file {
    struct download *d;
    bool is_open;              /* The file is not complete yet. */
    bool has_connection;       /* It counts towards the connection limit. */
    struct partial_file begun; /* Its gaps are the ranges that are not written yet. */
    bool has_jobs;             /* Writing has begun, so the expected checksum cannot change. */
    /* The data is not from the listed version, so no later request may add to it. */
    bool has_other_version;
    struct s3_checksum stored;
    struct written_file out;
    char path[PATH_MAX], version[FILE_VERSION_SIZE], digest[DC_DIGEST_TEXT];

    struct dc_source *source; /* NULL between requests. May outlast the file's last write. */
    uint64_t at, end;         /* The range that the source has yet to deliver. */
    bool is_checking;         /* The source has ended, and checks that the file is unchanged. */
    enum request_mode mode;
    bool writes; /* The write job is running. */
    struct write_job job;
    char *buffers; /* Two buffers: one for the write job and one for the source. */
};

struct download {
    struct lister *lister;
    struct file_writer writer;
    struct file_reader reader;
    uint64_t next; /* List position of the next file to open. */
    struct open_file files[FILES_OPEN_MAX];
    unsigned n_open, n_connected, turn;
    unsigned max_connections;
    struct dc_source *head; /* See `download_request`. NULL once the file has taken it. */
    uint64_t head_bytes;
    struct proxy_test proxy_test;
    struct spare_connections spare; /* Unused if the lister has no parallel ranges. */
    struct dc_memory_charge memory;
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
    uint64_t load[FILE_WRITER_MAX_THREADS] = {0};
    unsigned best = d->turn++ % n;

    for (unsigned i = 0; i < FILES_OPEN_MAX; i++)
        load[d->files[i].out.thread] += d->files[i].is_open ? d->files[i].out.entry.size : 0;
    for (unsigned i = 0; i < n; i++)
        best = load[i] < load[best] ? i : best;
    return best;
}

static void open_file(struct open_file *f, const struct file_entry *e)
{
    struct download *d = f->d;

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
    f->has_jobs = f->has_other_version = false;
    f->stored.state = s3_checksum_is_useful(e) ? CHECKSUM_QUERYING : CHECKSUM_NOT_QUERIED;
    d->writer.backlog.expected = ++d->n_open;
}

/* Opens the next file in the list, if there is one. */
static int open_next_file(struct open_file *f, struct dc_err *err)
{
    struct download *d = f->d;
    struct file_entry e = {.kind = FILE_DIRECTORY};
    uint64_t position = 0;

    while (e.kind == FILE_DIRECTORY && d->next < d->reader.list->length) {
        position = d->next;
        if (file_reader_next(&d->reader, &d->next, &e, err) != 0)
            return -1;
    }
    if (e.kind == FILE_DIRECTORY)
        return 0;
    if (d->lister->lacks_size)
        e.size = FILE_SIZE_UNKNOWN;
    open_file(f, &e);
    f->begun =
        (struct partial_file){.position = position, .gaps[0].to = e.size, .n_gaps = e.size > 0};
    return 0;
}

/* Journals up to version 0.4.0 have a gap for each connection, often next to each other. */
static void reopen_file(struct open_file *f, const struct file_entry *e,
                        const struct partial_file *begun)
{
    struct file_gap *gaps = f->begun.gaps;
    unsigned n = 0;

    open_file(f, e);
    for (unsigned i = 0; i < begun->n_gaps; i++) {
        if (n > 0 && gaps[n - 1].to == begun->gaps[i].from)
            gaps[n - 1].to = begun->gaps[i].to;
        else
            gaps[n++] = begun->gaps[i];
    }
    f->begun.position = begun->position;
    f->begun.n_gaps = n;
    f->out.exists = (n > 0 ? gaps[0].to - gaps[0].from : 0) < e->size;
}

static int reopen_files(struct download *d, const struct resume_point *point,
                        struct dc_err *err)
{
    for (unsigned i = 0; i < point->n_begun; i++) {
        uint64_t at = point->begun[i].position;
        struct file_entry e;

        if (file_reader_next(&d->reader, &at, &e, err) != 0)
            return -1;
        reopen_file(&d->files[i], &e, &point->begun[i]);
    }
    d->next = point->next;
    d->counts.unverified = point->unverified;
    return 0;
}

static void wake_download(const struct download *d)
{
    d->lister->access.waker.wake(d->lister->access.waker.arg);
}

/* --- Writing --- */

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

/* Returns the offset of the file's first byte that has not been passed to the writer. */
static uint64_t find_first_missing_byte(const struct open_file *f)
{
    if (f->begun.n_gaps > 0 && f->at < f->begun.gaps[0].to)
        return f->at;
    return f->begun.n_gaps > 1 ? f->begun.gaps[1].from : f->out.entry.size;
}

static void write_buffer(struct open_file *f, size_t len)
{
    if (!f->has_jobs)
        choose_expected_digest(f);
    f->job.file = &f->out;
    f->job.off = f->at;
    f->job.len = len;
    f->job.needs_parts = false;
    f->at += len;
    f->job.complete = find_first_missing_byte(f);
    f->writes = true;
    f->d->counts.pulled += len;
    file_writer_put(&f->d->writer, &f->job);
}

static void handle_completed_write(struct open_file *f)
{
    struct download *d = f->d;
    struct file_gap *gaps = f->begun.gaps;

    d->counts.written += f->job.len;
    gaps[0].from = f->at;
    if (f->begun.n_gaps > 0 && gaps[0].from == gaps[0].to)
        memmove(gaps, gaps + 1, --f->begun.n_gaps * sizeof *gaps);
    if (f->job.needs_parts)
        f->stored.state = CHECKSUM_QUERYING;
    if (f->job.needs_parts || f->begun.n_gaps > 0)
        return;
    f->is_open = false;
    d->writer.backlog.expected = --d->n_open;
    d->counts.files += f->out.entry.kind == FILE_REGULAR;
    d->counts.unverified += f->out.entry.size > 0 && !f->digest[0];
    s3_checksum_done(&f->stored);
}

static void on_written(struct dc_loop_work *work)
{
    struct open_file *f = dc_container_of(work, struct open_file, job.completion);
    struct download *d = f->d;

    f->writes = false;
    if (f->job.err.kind == DC_OK) {
        handle_completed_write(f);
    } else if (d->err.kind == DC_OK) {
        d->err = f->job.err;
        (void)add_file_to_error(f, &d->err);
    }
    wake_download(d);
}

/* --- Reading --- */

static void close_source(struct open_file *f)
{
    if (!f->source)
        return;
    spare_connections_release_share(&f->d->spare, f->source);
    f->d->counts.retries += f->source->retries;
    dc_stage_close(&dc_steal(f->source)->st);
}

/*
 * Checks a file's response headers. If encryption makes the ETag differ from the MD5, only the
 * store's other checksums are used.
 */
static void on_file_head(void *arg, const struct dc_http_head *head)
{
    struct open_file *f = arg;
    struct download *d = f->d;

    if (f->mode == REQUEST_PLAIN_GET)
        dc_err_clear(&d->range_err);
    if (d->lister->ops->check_head && d->err.kind == DC_OK)
        (void)d->lister->ops->check_head(d->lister, &f->out.entry, head, &d->err);
    if (f->has_jobs || f->version[0] != '"')
        return;
    if (head->etag_is_opaque)
        f->digest[0] = '\0';
    s3_checksum_inspect_headers(&f->stored, &f->out.entry, head);
}

static int check_provable_end(const struct open_file *f, struct dc_err *err)
{
    const struct lister *l = f->d->lister;

    return l->lacks_size && !l->access.checksum ? dc_source_require_provable_end(f->source, err)
                                                : 0;
}

/* Continues the response from which the file was listed, since its URL may work only once. */
static int adopt_source(struct open_file *f, struct dc_err *err)
{
    f->source = dc_steal(f->d->lister->open_source);
    f->source->reads_forward = true;
    if (check_provable_end(f, err) != 0)
        return -1;
    if (f->at == 0 && f->end == f->out.entry.size)
        return 0;
    /* A server may honour ranges without announcing them. Otherwise this response is used. */
    f->source->info.seekable = true;
    return dc_stage_seek(&f->source->st, f->at, f->end - f->at, err);
}

/* Returns the size of the file's first request behind a reverse proxy, or 0 for no limit. */
static uint64_t choose_request_limit(const struct open_file *f)
{
    const struct download *d = f->d;
    const uint64_t missing = f->begun.gaps[0].to - f->begun.gaps[0].from;
    const uint64_t limit =
        DC_MAX(http_choose_first_request_limit(missing),
               d->reader.list->bytes / d->max_connections / REQUESTS_PER_CONNECTION);

    if (d->mode != REQUEST_RANGE || d->lister->is_single_file ||
        d->max_connections < PARALLEL_MIN_CONNECTIONS)
        return 0;
    return missing > DC_MAX(limit, LIMITED_FILE_MIN_BYTES) ? limit : 0;
}

/* Returns true while the file's request has to wait. */
static bool await_proxy_test(const struct open_file *f)
{
    if (choose_request_limit(f) == 0)
        return false;
    proxy_test_start(&f->d->proxy_test, &f->out.entry);
    return f->d->proxy_test.verdict == PROXY_TESTING;
}

static int request_first_gap(struct open_file *f, struct dc_err *err)
{
    struct download *d = f->d;
    struct dc_source_options options = lister_get_download_options(d->lister);

    f->mode = d->mode;
    f->at = f->begun.gaps[0].from;
    f->end = f->begun.gaps[0].to;
    if (d->lister->open_source)
        return adopt_source(f, err);
    if (d->head) {
        f->source = dc_steal(d->head);
        f->end = d->head_bytes;
        return 0;
    }
    if (f->mode == REQUEST_RANGE)
        f->end = DC_MIN(f->end, f->at + REQUEST_MAX_BYTES);
    options.window_at = f->at;
    options.window_bytes = f->end - f->at;
    if (d->proxy_test.verdict == PROXY_LIMIT_REQUESTS)
        options.request_bytes = choose_request_limit(f);
    options.accepts_whole_file = f->mode != REQUEST_RANGE;
    options.plain_get = f->mode == REQUEST_PLAIN_GET;
    if (options.plain_get)
        options.ranges = d->range_err.kind != DC_OK ? DC_RANGES_TO_RESUME : DC_RANGES_TRUSTED;
    options.on_head = on_file_head;
    options.arg = f;
    if (lister_open_file(d->lister, &f->out.entry, &options, &f->source, err) != 0)
        return -1;
    f->source->stays_on_one_connection = true;
    return check_provable_end(f, err);
}

/* Call when a source has failed. Returns true if the rest can be requested in a simpler way. */
static bool give_up_ranges(const struct open_file *f, const struct dc_err *why)
{
    struct download *d = f->d;
    const bool is_ignored = f->source->ignores_ranges && f->mode == REQUEST_RANGE;

    if (f->has_other_version || (!is_ignored && !f->source->failed_at_range))
        return false;
    if (!is_ignored && d->mode != REQUEST_PLAIN_GET)
        d->range_err = *why;
    d->mode = DC_MAX(d->mode, is_ignored ? REQUEST_RANGE_OR_FILE : REQUEST_PLAIN_GET);
    return true;
}

static int check_and_close_source(struct open_file *f, struct dc_err *err)
{
    const enum dc_pull got = dc_source_check_unchanged(f->source, err);

    f->is_checking = got == DC_PULL_WAIT;
    if (!f->is_checking)
        close_source(f);
    return got == DC_PULL_FAIL ? -1 : 0;
}

/* Handles the end of a source, or its error `why`. Errors after the last byte are ignored. */
static int end_request(struct open_file *f, struct dc_err *why, struct dc_err *err)
{
    struct download *d = f->d;

    if (why->kind == DC_OK && f->end == FILE_SIZE_UNKNOWN) {
        f->out.entry.size = f->end = f->at;
        f->begun.n_gaps = 0;
    }
    if (f->at == f->end)
        return check_and_close_source(f, err);
    if (why->kind == DC_OK)
        (void)dc_fail(why, DC_CHANGED, 0,
                      "it ends at byte %" PRIu64 ", but its listed size is %" PRIu64, f->at,
                      f->out.entry.size);
    if (d->lister->ops->explain_file)
        d->lister->ops->explain_file(why);
    (void)add_file_to_error(f, why);
    const bool continues = give_up_ranges(f, why);
    close_source(f);
    if (continues)
        return 0;
    /* If the plain GET fails too, the first error says more, unless it hides a change. */
    const bool has_first_error = f->mode == REQUEST_PLAIN_GET && d->range_err.kind != DC_OK;
    *err = has_first_error && (why->kind != DC_CHANGED || d->range_err.kind == DC_CHANGED)
               ? d->range_err
               : *why;
    return -1;
}

static int pull_buffer(struct open_file *f, struct dc_err *err)
{
    struct dc_span span = {.buf = f->job.buf, .cap = f->job.cap, .keep = true};
    struct dc_err why = {0};
    const enum dc_pull got = dc_stage_pull(&f->source->st, &span, &why);

    if (span.buf)
        f->job.buf = span.buf;
    else
        f->job.buf = f->buffers + (f->job.buf == f->buffers ? BUFFER_BYTES : 0);
    f->d->counts.switched_mirror |= f->source->switched_mirror;
    f->has_other_version |= f->source->switched_mirror && !f->digest[0];
    if (got != DC_PULL_SPAN)
        return got == DC_PULL_WAIT ? 0 : end_request(f, &why, err);
    assert(span.kind == DC_SPAN_DATA);
    if (span.len > f->end - f->at)
        return dc_fail(err, DC_CHANGED, 0, "the server sent more data than the file's size");
    write_buffer(f, (size_t)span.len);
    return 0;
}

/* Advances a file until it has to wait, or until it is complete and its response has ended. */
static int step_file(struct open_file *f, struct dc_err *err)
{
    while (!f->writes && (f->is_open || f->source)) {
        const enum dc_pull got = s3_checksum_step(&f->stored, f->d->lister, &f->out.entry, err);

        if (got != DC_PULL_END)
            return got == DC_PULL_WAIT ? 0 : add_file_to_error(f, err);
        if (f->is_open && f->begun.n_gaps == 0) {
            f->at = f->end = f->out.entry.size;
            write_buffer(f, 0);
            return 0;
        }
        if (!f->source && await_proxy_test(f))
            return 0;
        if (!f->source && request_first_gap(f, err) != 0)
            return add_file_to_error(f, err);
        if ((f->is_checking ? check_and_close_source(f, err) : pull_buffer(f, err)) != 0)
            return -1;
        if (f->source)
            break;
    }
    return 0;
}

/* --- The download as a whole --- */

/* Returns false if there is no memory for another file. */
static bool allocate_buffers(struct open_file *f)
{
    struct dc_memory_charge *memory = &f->d->memory;

    if (f->buffers)
        return true;
    if (dc_memory_grow(memory, memory->bytes + BYTES_PER_FILE, &(struct dc_err){0}) != 0 &&
        f->d->n_connected > 0)
        return false;
    f->buffers = aligned_alloc(WRITE_BUFFER_ALIGN, 2 * BUFFER_BYTES);
    f->job = (struct write_job){
        .completion.run = on_written, .buf = f->buffers, .cap = BUFFER_BYTES};
    return f->buffers != NULL;
}

/*
 * Gives the slot a connection and, unless a file of an earlier run is waiting, the next file.
 */
static int start_file(struct open_file *f, struct dc_err *err)
{
    struct download *d = f->d;

    if (!f->is_open && (d->n_open > d->n_connected || d->next == d->reader.list->length))
        return 0;
    if (!allocate_buffers(f))
        return d->n_connected > 0 ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "buffers for the files");
    if (!f->is_open && open_next_file(f, err) != 0)
        return -1;
    f->has_connection = f->is_open;
    d->n_connected += f->has_connection;
    return step_file(f, err);
}

/*
 * Returns the file with the most bytes left that has no share of the spare connections, or
 * NULL.
 */
static struct open_file *find_largest_unshared_file(struct download *d)
{
    struct open_file *best = NULL;

    for (struct open_file *f = d->files; f < d->files + FILES_OPEN_MAX; f++) {
        if (f->source && f->end - f->at > BUFFER_BYTES &&
            (!best || f->end - f->at > best->end - best->at) &&
            !spare_connections_has_share(&d->spare, f->source))
            best = f;
    }
    return best;
}

static void share_spare_connections(struct download *d, unsigned connections)
{
    const unsigned spare = connections - DC_MIN(d->n_connected, connections);

    if (!d->lister->access.parallel_ranges || d->n_connected == 0)
        return;
    /* A file's last write may take long, because it completes the checksum. */
    for (const struct open_file *f = d->files; f < d->files + FILES_OPEN_MAX; f++) {
        if (f->source && f->at == f->end)
            spare_connections_release_share(&d->spare, f->source);
    }
    /* While a cache is loading, each further range would make it fetch the file again. */
    for (struct open_file *f;
         spare > 0 && !d->proxy_test.request && (f = find_largest_unshared_file(d));) {
        if (!spare_connections_grant_share(&d->spare, f->source, f->end - f->at, spare))
            break;
    }
    spare_connections_divide(&d->spare, connections, spare);
}

enum dc_pull download_step(struct download *d, unsigned connections, struct dc_err *err)
{
    assert(connections > 0 && connections <= FILES_CONNECTIONS_MAX);
    *err = d->err;
    d->max_connections = connections;
    proxy_test_step(&d->proxy_test);
    for (unsigned i = 0; i < FILES_OPEN_MAX && err->kind == DC_OK; i++) {
        struct open_file *f = &d->files[i];

        if (f->has_connection && step_file(f, err) == 0 && !f->is_open && !f->source) {
            f->has_connection = false;
            d->n_connected--;
        }
    }
    for (unsigned i = 0;
         i < FILES_OPEN_MAX && err->kind == DC_OK && d->n_connected < connections; i++) {
        if (!d->files[i].has_connection)
            (void)start_file(&d->files[i], err);
    }
    if (err->kind != DC_OK)
        return DC_PULL_FAIL;
    share_spare_connections(d, connections);
    if (d->lister->access.options.detects_overwrite && d->n_connected > 0)
        return DC_PULL_WAIT;
    return d->n_open == 0 && d->next == d->reader.list->length ? DC_PULL_END : DC_PULL_WAIT;
}

bool download_stop(struct download *d)
{
    bool rests = true;

    d->writer.stop = true;
    proxy_test_stop(&d->proxy_test);
    for (struct open_file *f = d->files; f < d->files + FILES_OPEN_MAX; f++) {
        s3_checksum_stop(&f->stored);
        close_source(f);
        rests = rests && !f->writes;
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
        if (f->is_open && (f->has_other_version || d->lister->lacks_size))
            ret->next = f->begun.position; /* Only possible in a list of one file. */
        else if (f->is_open)
            ret->begun[ret->n_begun++] = f->begun;
    }
}

struct download_counts download_get_counts(const struct download *d)
{
    struct download_counts counts = d->counts;
    bool all_wait = true;

    for (const struct open_file *f = d->files; f < d->files + FILES_OPEN_MAX; f++) {
        const struct dc_source *source = f->stored.request ? f->stored.request : f->source;

        counts.is_writing = counts.is_writing || f->writes;
        if (!source)
            continue;
        counts.connections++;
        counts.retries += source->retries;
        counts.wait_reason = source->wait_reason;
        all_wait = all_wait && source->wait_reason[0];
    }
    counts.connections += spare_connections_count_running(&d->spare);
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
    for (struct open_file *f = d->files; f < d->files + FILES_OPEN_MAX; f++) {
        if (f->is_open)
            written_file_close(&f->out);
        s3_checksum_done(&f->stored);
        free(f->buffers);
    }
    dc_stage_close(d->head ? &d->head->st : NULL);
    dc_memory_release(&d->memory);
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

    if (!d) {
        dc_stage_close(request->head ? &request->head->st : NULL);
        return dc_fail(err, DC_NO_MEMORY, 0, "download");
    }
    d->head = request->head;
    d->head_bytes = request->head_bytes;
    d->lister = d->proxy_test.lister = lister;
    d->reader.list = request->list;
    d->memory.account = lister->access.options.memory;
    if (lister->access.parallel_ranges)
        spare_connections_init(&d->spare, lister->access.parallel_ranges);
    for (unsigned i = 0; i < FILES_OPEN_MAX; i++)
        d->files[i].d = d;
    if (file_writer_open(&d->writer, lister->access.loop, request->dir, request->meta, err) !=
            0 ||
        reopen_files(d, request->point, err) != 0)
        return -1;
    *ret = dc_steal(d);
    return 0;
}
