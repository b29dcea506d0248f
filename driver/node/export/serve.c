// SPDX-License-Identifier: Apache-2.0
/*
 * node/export/serve.c - serves volumes that users download through decant-gateway.
 *
 * Any number of ReadExport calls can read an export concurrently. Meanwhile, the job's thread
 * scans the disk to compute its digest and map its data extents.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "base/volume/extents.h"
#include "decant/cleanup.h"
#include "export/digest_file.h"
#include "export/exported_file.h"
#include "node/agent.h"
#include "node/export/export.h"
#include "node/export/remote_volume.h"

/* Interval for checking whether the disk was modified or another digest is needed. */
#define POLL_MS 1000u
/* How long after a read of extents the raw digest stays paused. */
#define DEFER_RAW_NS (10 * DC_NS_PER_S)

/* Each format has a digest at its own index. One more covers the raw disk's extents. */
enum { EXTENTS_DIGEST = DC_EXPORT_FORMATS, DIGESTS };

struct dc_served_export {
    struct dc_agent *agent;
    struct dc_job *job;
    const struct dc_source_volume *volume;
    struct dc_remote_volume *remote; /* NULL unless a reader pod has the volume. */
    const Decant__V1alpha1__ServeExport *serve;
    struct dc_exported_disk exported;
    char etag[DC_SHA256_HEX]; /* Base of the ETag. Responses append the format. */

    /* The following fields are protected by the monitor in struct dc_served_exports. */
    char digest[DIGESTS][DC_DIGEST_TEXT]; /* Empty until computed. */
    bool wanted[DIGESTS];                 /* The digests that should be computed. */
    bool raw_digest_requested; /* By a client, and not only for the export's status. */
    uint64_t defer_raw_until_ns;
    unsigned readers; /* Number of calls using this export. */
    struct dc_served_export *next;
};

/* --- List of served exports --- */

static void add_export(struct dc_served_exports *all, struct dc_served_export *e)
{
    dc_monitor_lock(&all->monitor);
    e->next = all->first;
    all->first = e;
    dc_monitor_unlock(&all->monitor);
}

/* Unlinks the export and waits until no call is using it. */
static void remove_export(struct dc_served_exports *all, const struct dc_served_export *e)
{
    struct dc_served_export **at = &all->first;

    dc_monitor_lock(&all->monitor);
    while (*at != e)
        at = &(*at)->next;
    *at = e->next;
    while (e->readers > 0)
        dc_monitor_wait(&all->monitor);
    dc_monitor_unlock(&all->monitor);
}

/* Returns the export, or NULL if it is not being served. Release it with release_export(). */
static struct dc_served_export *acquire_export(struct dc_served_exports *all,
                                               const char *fill_id)
{
    struct dc_served_export *e;

    dc_monitor_lock(&all->monitor);
    for (e = all->first; e && strcmp(e->job->record.fill_id, fill_id) != 0;)
        e = e->next;
    if (e)
        e->readers++;
    dc_monitor_unlock(&all->monitor);
    return e;
}

static void release_export(struct dc_served_exports *all, struct dc_served_export *e)
{
    dc_monitor_lock(&all->monitor);
    e->readers--;
    dc_monitor_wake_all(&all->monitor);
    dc_monitor_unlock(&all->monitor);
}

/* --- The job --- */

/* Fails with DC_CHANGED if the disk was modified after it was attached. */
static int check_unchanged(const struct dc_served_export *e, struct dc_err *err)
{
    if (dc_source_volume_check(e->volume, err) != 0)
        return -1;
    return dc_export_disk_check_unchanged(&e->exported.disk, err);
}

static bool is_stopped(void *arg, struct dc_err *err)
{
    const struct dc_served_export *e = arg;

    return dc_job_cancelled(e->agent->table, e->job) || check_unchanged(e, err) != 0;
}

/* Only the job's thread writes the digests, so it reads them without the lock. */
static void report_state(const struct dc_served_export *e)
{
    struct dc_export_progress now = {.size = e->exported.disk.size,
                                     .tree = e->exported.disk.tree != NULL};

    (void)snprintf(now.token_digest, sizeof now.token_digest, "%s", e->serve->token_digest);
    memcpy(now.digest, e->digest[DC_EXPORT_RAW], sizeof now.digest);
    dc_job_export_progress(e->agent->table, e->job, &now);
}

/*
 * Returns the index of the next digest to compute, or DIGESTS if there is none. The raw
 * disk comes last: no download depends on its digest to start, and its holes must be hashed.
 */
static unsigned find_missing_digest(struct dc_served_exports *all,
                                    const struct dc_served_export *e)
{
    unsigned found = DIGESTS;

    dc_monitor_lock(&all->monitor);
    for (unsigned i = 0; i < DIGESTS; i++)
        if (e->wanted[i] && !e->digest[i][0] && (found == DIGESTS || found == DC_EXPORT_RAW))
            found = i;
    dc_monitor_unlock(&all->monitor);
    return found;
}

static bool yield_to_other_formats(void *arg, struct dc_err *err);

static int compute_digest(struct dc_served_export *e, unsigned which, struct dc_err *err)
{
    const struct dc_export_cancel_hook watch = {
        .stopped = which == DC_EXPORT_RAW ? yield_to_other_formats : is_stopped, .arg = e};
    struct dc_served_exports *all = &e->agent->served_exports;
    char digest[DC_DIGEST_TEXT];

    if (which == EXTENTS_DIGEST
            ? dc_exported_digest_extents(&e->exported, &watch, digest, err) != 0
            : dc_exported_digest(&e->exported, (enum dc_export_format)which, &watch, digest,
                                 err) != 0)
        return -1;
    dc_monitor_lock(&all->monitor);
    memcpy(e->digest[which], digest, sizeof digest);
    dc_monitor_unlock(&all->monitor);
    report_state(e);
    return 0;
}

/* Returns true while only clients that do not need the raw digest are downloading. */
static bool should_defer_raw_digest(const struct dc_served_export *e)
{
    struct dc_served_exports *all = &e->agent->served_exports;

    dc_monitor_lock(&all->monitor);
    const bool defers = !e->raw_digest_requested && dc_clock_ns() < e->defer_raw_until_ns;
    dc_monitor_unlock(&all->monitor);
    return defers;
}

/*
 * The cancel hook of the raw digest, which pauses while another format is prepared, or while it
 * is deferred.
 */
static bool yield_to_other_formats(void *arg, struct dc_err *err)
{
    struct dc_served_export *e = arg;

    for (;;) {
        const unsigned which = find_missing_digest(&e->agent->served_exports, e);

        if ((which != DC_EXPORT_RAW && compute_digest(e, which, err) != 0) ||
            is_stopped(e, err))
            return true;
        if (!should_defer_raw_digest(e))
            return false;
        if (which == DC_EXPORT_RAW)
            (void)dc_job_sleep(e->agent->table, e->job, POLL_MS);
    }
}

static int serve_until_stopped(struct dc_served_export *e, struct dc_err *err)
{
    while (!is_stopped(e, err)) {
        const unsigned which = find_missing_digest(&e->agent->served_exports, e);

        if (which == DIGESTS)
            (void)dc_job_sleep(e->agent->table, e->job, POLL_MS);
        else if (compute_digest(e, which, err) != 0)
            return -1;
    }
    return err->kind != DC_OK ? -1 : dc_fail(err, DC_CANCELLED, 0, "the export has ended");
}

/*
 * Computes an ETag that differs between exports and changes if the disk may have been modified.
 */
static int make_etag(struct dc_served_export *e, struct dc_err *err)
{
    const struct dc_export_disk *disk = &e->exported.disk;
    const int64_t seconds = disk->regular ? disk->mtime.tv_sec : disk->content.file.mtime_s;
    const long ns = disk->regular ? disk->mtime.tv_nsec : (long)disk->content.file.mtime_ns;
    dc_autofree char *text = dc_asprintf(
        "%s %s %" PRIu64 " %" PRId64 ".%ld%s", e->job->record.fill_id, e->serve->version,
        disk->size, seconds, ns, e->remote ? dc_remote_volume_get_instance(e->remote) : "");

    if (!text)
        return dc_fail(err, DC_NO_MEMORY, 0, "an export");
    return dc_sha256_hex(text, strlen(text), e->etag, err);
}

static void report_listed_files(void *arg, uint64_t files)
{
    const struct dc_served_export *e = arg;

    dc_job_set_listed_files(e->agent->table, e->job, files);
}

static int serve_volume(struct dc_served_export *e, struct dc_err *err)
{
    struct dc_agent *agent = e->agent;
    struct dc_job *job = e->job;
    const struct dc_export_cancel_hook watch = {
        .stopped = is_stopped, .on_listed = report_listed_files, .arg = e};
    struct dc_tree_opener opener = agent->tree_opener;

    opener.remote = dc_remote_volume_get_channel(e->remote);
    if (dc_exported_open(job->record.source_volume.paths.target, &opener, &watch, &e->exported,
                         err) != 0)
        return -1;
    if (make_etag(e, err) == 0 &&
        dc_job_set_content(agent->table, job, &e->exported.disk.content, err) == 0) {
        add_export(&agent->served_exports, e);
        report_state(e);
        dc_job_set_phase(agent->table, job, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
        (void)serve_until_stopped(e, err);
        if (e->remote)
            dc_remote_volume_stop(e->remote);
        remove_export(&agent->served_exports, e);
    }
    dc_exported_close(&e->exported);
    return -1;
}

int dc_export_serve(struct dc_agent *agent, struct dc_job *job, const struct dc_request *req,
                    const struct dc_source_volume *volume, struct dc_err *err)
{
    const Decant__V1alpha1__RemoteSource *from = req->export->remote;
    struct dc_served_export e = {
        .agent = agent, .job = job, .volume = volume, .serve = req->export->serve};

    e.wanted[DC_EXPORT_RAW] = true; /* For the export's status and its generated manifests. */
    if (!from || dc_remote_volume_open(agent, job, from,
                                       DECANT__V1ALPHA1__CONTENT_OPERATION__CONTENT_OPEN,
                                       &e.remote, err) == 0)
        (void)serve_volume(&e, err);
    dc_remote_volume_close_at(&e.remote);
    return -1;
}

/* --- ReadExport --- */

/* Maximum data bytes in one response: half of the gRPC message limit. */
#define DATA_MAX (512u * 1024)

#define DATA_FIELD 6u /* Field number of ReadExportResponse.data. */

/* Limits the search for zeros after a response's range, which takes a step per cluster. */
#define LOOKAHEAD_BYTES (4 * DC_GIB)

/* How long a call waits for its confirmation. The gateway then repeats it. */
#define CONFIRMATION_NS (20 * DC_NS_PER_S)

#define DIGEST_PREFIX "sha256:"

/* Compares in constant time. */
static bool equals_constant_time(const char *a, const char *b, size_t len)
{
    unsigned char differs = 0;

    for (size_t i = 0; i < len; i++)
        differs |= (unsigned char)(a[i] ^ b[i]);
    return differs == 0;
}

static int check_token(const struct dc_served_export *e, const char *token, struct dc_err *err)
{
    const char *wanted = e->serve->token_digest + strlen(DIGEST_PREFIX);
    char hex[DC_SHA256_HEX];

    if (dc_sha256_hex(token, strlen(token), hex, err) != 0)
        return -1;
    if (token[0] && equals_constant_time(hex, wanted, DC_SHA256_HEX - 1))
        return 0;
    return dc_fail(err, DC_DENIED, 0, "the token does not match the export");
}

/* --- Reading a disk image or archive --- */

struct export_read {
    struct dc_served_exports *all;
    struct dc_served_export *e;
    enum dc_export_format format;
    const Decant__V1alpha1__ReadExportRequest *req;
    bool reaches_end; /* The response has the last byte of the disk or archive. */
};

/* Returns a copy of a digest, which is empty until the job's thread has computed it. */
static char *request_digest(const struct export_read *a, unsigned which)
{
    dc_monitor_lock(&a->all->monitor);
    const bool is_new =
        which == DC_EXPORT_RAW ? !a->e->raw_digest_requested : !a->e->wanted[which];
    char *digest = strdup(a->e->digest[which]);
    a->e->wanted[which] = true;
    a->e->raw_digest_requested |= which == DC_EXPORT_RAW;
    if (which == EXTENTS_DIGEST)
        a->e->defer_raw_until_ns = dc_clock_ns() + DEFER_RAW_NS;
    dc_monitor_unlock(&a->all->monitor);
    if (is_new)
        dc_table_notify_watchers(a->e->agent->table, a->e->job); /* Wakes the job's thread. */
    return digest;
}

static int describe_file(const struct export_read *a, Decant__V1alpha1__ReadExportResponse *r,
                         struct dc_err *err)
{
    r->etag = dc_asprintf("%.32s-%s%s", a->e->etag, dc_export_format_name(a->format),
                          dc_export_format_version(a->format));
    r->has_extents = a->format == DC_EXPORT_RAW && !a->e->exported.disk.tree;
    r->digest =
        request_digest(a, r->has_extents && a->req->wants_extents_digest ? EXTENTS_DIGEST
                                                                         : (unsigned)a->format);
    return r->etag && r->digest ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "an answer");
}

/* Moves all blocks of zeros from the response's data to its extents, and looks for more. */
static int convert_to_extents(const struct export_read *a,
                              Decant__V1alpha1__ReadExportResponse *r, struct dc_err *err)
{
    const size_t len = r->data.len;
    const uint64_t end = a->req->offset + r->zeros + len;
    struct dc_export_piece after = {0};
    struct dc_extent e;
    size_t at = 0;

    r->extents = calloc(2 * (len / DC_EXTENT_BLOCK_BYTES + 1), sizeof *r->extents);
    if (!r->extents)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    r->data.len = 0;
    do {
        e = dc_extent_find(r->data.data + at, len - at);
        if (r->data.len < at + e.zeros)
            memmove(r->data.data + r->data.len, r->data.data + at + e.zeros, (size_t)e.len);
        r->extents[r->n_extents++] = e.zeros;
        r->extents[r->n_extents++] = e.len;
        r->data.len += (size_t)e.len;
        at += (size_t)(e.zeros + e.len);
    } while (at < len);
    r->extents[0] += r->zeros;
    r->zeros = 0;
    if (e.len == 0 && dc_exported_read(&a->e->exported, a->format, end, LOOKAHEAD_BYTES,
                                       r->data.data, 0, &after, err) != 0)
        return -1;
    r->zeros_after = after.zeros;
    return 0;
}

static int read_file(struct export_read *a, Decant__V1alpha1__ReadExportResponse *r,
                     struct dc_err *err)
{
    size_t cap = (size_t)DC_MIN(a->req->length, DATA_MAX);
    struct dc_export_piece p;

    r->data.data = malloc(cap);
    if (!r->data.data)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    if (dc_exported_read(&a->e->exported, a->format, a->req->offset, a->req->length,
                         r->data.data, cap, &p, err) != 0)
        return -1;
    r->zeros = p.zeros;
    r->data.len = p.len;
    a->reaches_end = a->req->offset + p.zeros + p.len == r->total;
    if (r->has_extents && a->req->accepts_extents && convert_to_extents(a, r, err) != 0)
        return -1;
    return check_unchanged(a->e, err); /* Catch modifications made during the read. */
}

static int read_piece(struct export_read *a, Decant__V1alpha1__ReadExportResponse *r,
                      struct dc_err *err)
{
    if (a->req->piece > r->pieces)
        return dc_fail(err, DC_BAD_INPUT, 0, "the requested piece is past the end of the file");
    r->data.data = malloc(DC_PACKING_MAX);
    if (!r->data.data)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    if (dc_exported_read_piece(&a->e->exported, a->format, a->req->piece - 1, r->data.data,
                               &r->data.len, err) != 0)
        return -1;
    const uint64_t zeros = dc_exported_count_zero_pieces(&a->e->exported, a->req->piece,
                                                         LOOKAHEAD_BYTES / DC_PACKING_PIECE);
    r->zeros_after = zeros - (zeros > 0);
    a->reaches_end = a->req->piece == r->pieces;
    return check_unchanged(a->e, err); /* Catch modifications made during the read. */
}

static int serve_image(struct export_read *a, Decant__V1alpha1__ReadExportResponse *r,
                       struct dc_err *err)
{
    if (check_token(a->e, a->req->token, err) != 0)
        return -1;
    r->pieces = dc_exported_piece_count(&a->e->exported, a->format);
    r->ready = dc_exported_ready(&a->e->exported, a->format);
    r->scanned_bytes = a->e->exported.scanned;
    r->scan_total = a->e->exported.scan_total;
    if (describe_file(a, r, err) != 0)
        return -1;
    if (a->req->piece > 0)
        return read_piece(a, r, err);
    if (!r->ready)
        return 0;
    r->total = dc_exported_size(&a->e->exported, a->format);
    return a->req->length > 0 ? read_file(a, r, err) : 0;
}

/* --- Reading one file from a directory tree --- */

static int serve_tree_file(const struct export_read *a, Decant__V1alpha1__ReadExportResponse *r,
                           struct dc_err *err)
{
    struct dc_tree_reader *tree = a->e->exported.disk.tree;
    const size_t cap = (size_t)DC_MIN(a->req->length, DATA_MAX);
    dc_autofree char *path = calloc(1, a->req->path.len + 1);
    struct dc_tree_file f;

    if (check_token(a->e, a->req->token, err) != 0)
        return -1;
    if (!path || (cap > 0 && !(r->data.data = malloc(cap))))
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    memcpy(path, a->req->path.data, a->req->path.len);
    if (tree->ops->read_file(tree, path + strspn(path, "/"), a->req->offset, r->data.data, cap,
                             &f, err) != 0)
        return -1;
    r->ready = true;
    r->total = f.size;
    r->page = f.is_page;
    r->data.len = (size_t)f.len;
    r->etag = dc_asprintf("%.16s-%s", a->e->etag, f.version);
    return r->etag ? check_unchanged(a->e, err) : dc_fail(err, DC_NO_MEMORY, 0, "an answer");
}

/* Succeeds if the export is still starting. Otherwise fails with DC_NOT_FOUND. */
static int check_export_starting(struct dc_agent *agent, const char *fill_id,
                                 struct dc_err *err)
{
    struct dc_job *job = dc_table_find(agent->table, fill_id);
    struct dc_job_status v = {0};

    if (job) {
        dc_job_get_status(agent->table, job, &v);
        dc_job_unref(agent->table, job);
        if (v.phase <= DECANT__V1ALPHA1__FILL_PHASE__WRITING)
            return 0;
    }
    return dc_fail(err, DC_NOT_FOUND, 0, "no export %s on this node", fill_id);
}

/*
 * Checks that the requested format suits the volume's content (disk or files), then reads it.
 */
static int serve_read(struct export_read *a, Decant__V1alpha1__ReadExportResponse *r,
                      struct dc_err *err)
{
    bool tree = true;

    if (a->req->path.len == 0)
        a->format = dc_export_format_parse(a->req->format, &tree);
    if (a->format == DC_EXPORT_FORMATS)
        return dc_fail(err, DC_BAD_INPUT, 0, "ReadExport: expected a format or a path");
    if ((a->e->exported.disk.tree != NULL) != tree)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the volume has %s; status.links has its URLs",
                       tree ? "a disk, and no other files" : "files, and no disk");
    return a->req->path.len > 0 ? serve_tree_file(a, r, err) : serve_image(a, r, err);
}

/*
 * Without the end, no download succeeds. So that is held back until the controller has seen all
 * pods that could have written to the volume before.
 */
static bool may_respond(const struct export_read *a)
{
    struct dc_table *table = a->e->agent->table;

    return dc_job_has_lease(table, a->e->job) &&
           (!a->reaches_end || !dc_job_is_lease_limited(table, a->e->job) ||
            dc_job_await_confirmation(table, a->e->job, dc_clock_ns() + CONFIRMATION_NS));
}

static int on_read(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                   ProtobufCMessage *reply, struct dc_err *err)
{
    struct dc_agent *agent = service;
    struct export_read a = {.all = &agent->served_exports,
                            .req = (const Decant__V1alpha1__ReadExportRequest *)msg};

    if (!dc_fill_id_valid(a.req->fill_id))
        return dc_fail(err, DC_BAD_INPUT, 0, "ReadExport: expected the id of an export");
    a.e = acquire_export(a.all, a.req->fill_id);
    if (!a.e)
        return check_export_starting(agent, a.req->fill_id, err);
    Decant__V1alpha1__ReadExportResponse *r = (Decant__V1alpha1__ReadExportResponse *)reply;
    int rc = serve_read(&a, r, err);
    if (rc == 0 && !may_respond(&a))
        rc = dc_fail(err, DC_UNAVAILABLE, 0,
                     "the export is paused until decant-controller can check again that no pod "
                     "writes to the volume");
    release_export(a.all, a.e);
    if (rc == 0 && r->data.len > 0)
        dc_rpc_reply_bytes(call, DATA_FIELD, &r->data);
    return rc;
}

const struct dc_rpc_method *dc_export_methods(void)
{
    static const struct dc_rpc_method methods[] = {
        {.name = "ReadExport", .unary = on_read},
        {0},
    };

    return methods;
}
