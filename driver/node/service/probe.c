// SPDX-License-Identifier: Apache-2.0
/*
 * node/service/probe.c - ProbeSource: detects a source's format and size from its first bytes.
 */
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "files/files_probe.h"
#include "location/source_kinds.h"
#include "node/fill/fill.h"
#include "node/fill/multiple_sources.h"
#include "node/service/service.h"
#include "node/tasks/tasks.h"
#include "rpc/fill_error.h"

static bool list_labels(const char *text, Decant__V1alpha1__ProbeSourceResponse *r)
{
    size_t n = 0, len;

    for (const char *at = text; *at; at++)
        n += *at == '\n';
    r->labels = n > 0 ? calloc(n, sizeof *r->labels) : NULL;
    if (n > 0 && !r->labels)
        return false;
    for (size_t i = 0; i < n; i++, text += len + 1) {
        len = strcspn(text, "\n");
        r->labels[i] = strndup(text, len);
        if (!r->labels[i])
            return false;
        r->n_labels++;
    }
    return true;
}

static int fill_response(const struct dc_probe_run *p, Decant__V1alpha1__ProbeSourceResponse *r,
                         struct dc_err *err)
{
    if (p->has_info) {
        /* An optional "VARIANT\n" precedes the version. See dc_probe_request_version(). */
        const char *end = strchr(p->version, '\n');

        r->format = strdup(p->info.format);
        r->validator = strdup(p->info.validator);
        r->digest = strdup(p->info.digest);
        r->version = strdup(end ? end + 1 : p->version);
        r->variant = strndup(p->version, end ? (size_t)(end - p->version) : 0);
        r->served_bytes = p->info.served_bytes;
        r->virtual_bytes = p->info.virtual_bytes;
        r->seekable = p->info.seekable;
        r->files = p->info.files;
        r->folders = p->info.folders;
        r->room_bytes = p->info.room_bytes;
    }
    if (p->err.kind != DC_OK)
        r->refusal = dc_fill_error_new(&p->err);
    if ((p->has_info && (!r->format || !r->validator || !r->digest || !r->version ||
                         !r->variant || !list_labels(p->info.labels, r))) ||
        (p->err.kind != DC_OK && !r->refusal))
        return dc_fail(err, DC_NO_MEMORY, 0, "probe");
    return 0;
}

/* A blank source reports no size, because it fits any volume. */
static int answer_blank(Decant__V1alpha1__ProbeSourceResponse *r, struct dc_err *err)
{
    r->format = strdup("blank");
    r->validator = strdup("");
    r->seekable = true;
    return r->format && r->validator ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "probe");
}

/*
 * Returns true if the source is a tar or zip file. The probe searched it for a disk image, but
 * the result of that search is irrelevant for unpacking files.
 */
static bool is_archive(const struct dc_probe_run *p)
{
    const enum dc_err_kind kind = p->err.kind;

    if (kind != DC_OK && kind != DC_UNSUPPORTED && kind != DC_CORRUPT && kind != DC_BAD_INPUT)
        return false;
    const char *format = p->info.inner[0] ? p->info.inner : p->info.format;
    return p->info.disk[0] || strcmp(format, "tar") == 0 || strcmp(format, "zip") == 0;
}

/*
 * Reinterprets the probe result for contentType archive: accepts archives, rejects disk images.
 */
static void probe_as_archive(struct dc_probe_run *p)
{
    const char *what = p->info.inner[0] ? p->info.inner : p->info.format;
    bool image = strcmp(what, "raw") == 0 || p->info.image.version > 0;

    if (is_archive(p)) {
        p->has_info = true;
        dc_err_clear(&p->err);
    } else if (p->err.kind == DC_OK && image) {
        dc_fail(&p->err, DC_UNSUPPORTED, 0,
                "the source is %s, and contentType archive expects a tar archive, compressed "
                "or not; use contentType kubevirt for disk images",
                what);
    }
    p->info.virtual_bytes = 0; /* The unpacked size is not known in advance. */
}

/*
 * Uses the size recorded with a backup. Archives and disk.img files report none, because they
 * fitted in a PVC of the recorded size, even without the usual overhead.
 */
static void probe_as_exact(struct dc_probe_run *p, const Decant__V1alpha1__Exact *exact,
                           bool archive)
{
    if (archive || exact->disk_file)
        p->info.virtual_bytes = 0;
    else if (exact->size > 0)
        p->info.virtual_bytes = exact->size;
}

static bool is_call_cancelled(void *arg)
{
    return dc_rpc_cancelled(arg);
}

static void probe_checksum(struct dc_probe_run *p, struct dc_rpc_call *call, const char *name)
{
    const struct dc_checksum_file file = {&p->spec, name, is_call_cancelled, call};

    if (name[0] && p->err.kind == DC_OK)
        (void)dc_checksum_file_read(p->sandboxing, &file, p->info.digest, &p->err);
}

static void probe_directories(struct dc_agent *agent, const Decant__V1alpha1__Files *files,
                              struct dc_probe_run *p)
{
    DC_AUTO(dc_directories_done) struct dc_directories directories = {0};

    dc_directories_probe(&directories, agent, files, p);
}

int dc_node_probe(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                  ProtobufCMessage *reply, struct dc_err *err)
{
    const Decant__V1alpha1__ProbeSourceRequest *req =
        (const Decant__V1alpha1__ProbeSourceRequest *)msg;
    struct dc_agent *agent = service;
    struct dc_probe_run p = {
        .asks_version = req->asks_version, .is_stopped = is_call_cancelled, .arg = call};
    DC_AUTO(dc_packed_done) struct dc_packed storage = {0};

    if (dc_request_source(req->source, req->content_type, &agent->policy, &p.spec, &storage,
                          &p.err) != 0)
        return fill_response(&p, (Decant__V1alpha1__ProbeSourceResponse *)reply, err);
    if (dc_source_has_trait(&p.spec, DC_TRAIT_UPLOAD))
        return dc_fail(err, DC_BAD_INPUT, 0, "an upload is inspected when it arrives");
    if (dc_source_has_trait(&p.spec, DC_TRAIT_VOLUME))
        return dc_fail(err, DC_BAD_INPUT, 0, "a volume is inspected when it is attached");
    if (dc_source_has_trait(&p.spec, DC_TRAIT_ZEROS))
        return answer_blank((Decant__V1alpha1__ProbeSourceResponse *)reply, err);
    p.tenant = req->source->tenant;
    p.spec.probe_bytes = req->reads_layers ? DC_FILES_PROBE_BYTES : 0;
    if (dc_has_directories(req->source->files))
        probe_directories(agent, req->source->files, &p);
    else
        dc_probe_run(agent, &p);
    if (p.cancelled)
        return dc_fail(err, DC_CANCELLED, 0, "the inspection of the source was cancelled");
    /* The controller sizes the restore of a backup in another way than a tree of files. */
    if (dc_err_problem(&p.err) == DC_PROBLEM_FILES)
        p.info.files = p.info.room_bytes = p.info.virtual_bytes = 0;
    if (dc_request_is_archive(req->content_type) && !p.spec.compression)
        probe_as_archive(&p);
    if (req->source->exact)
        probe_as_exact(&p, req->source->exact, dc_request_is_archive(req->content_type));
    probe_checksum(&p, call, req->checksum_file);
    return fill_response(&p, (Decant__V1alpha1__ProbeSourceResponse *)reply, err);
}
