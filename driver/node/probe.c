// SPDX-License-Identifier: Apache-2.0
/* node/probe.c - ProbeSource: a look at the head of a source, on a writer's loop. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "node/agent.h"
#include "node/checksum_file.h"
#include "rpc/fill_error.h"

#define LOOK_MS 200u

/* On the handler's stack: the wait ends when the loop has let go of it. */
struct look {
    struct dc_table *table; /* for its lock and condition */
    struct dc_loop *loop;
    struct dc_source_spec spec;
    struct dc_loop_work start, cancel;
    struct dc_probe *probe; /* the loop's thread only */

    /* Under the table's lock. */
    bool over, has_info, cancel_posted, cancel_ran;
    struct dc_source_info info;
    struct dc_err err;
};

static void probe_end(struct look *l, const struct dc_source_info *info,
                      const struct dc_err *err)
{
    struct dc_table *t = l->table;

    pthread_mutex_lock(&t->lock);
    l->has_info = info && (err->kind == DC_OK || err->kind == DC_UNSUPPORTED);
    if (info)
        l->info = *info;
    l->err = *err;
    l->over = true;
    pthread_cond_broadcast(&t->changed);
    pthread_mutex_unlock(&t->lock); /* from here l may be gone */
}

static void on_done(void *arg, const struct dc_source_info *info, const struct dc_err *err)
{
    struct look *l = arg;

    l->probe = NULL;
    probe_end(l, info, err);
}

static void do_start(struct dc_loop_work *w)
{
    struct look *l = dc_container_of(w, struct look, start);
    const struct dc_probe_events events = {on_done, l};
    struct dc_err err = {0};

    if (dc_probe_start(l->loop, &l->spec, &events, &l->probe, &err) != 0)
        probe_end(l, NULL, &err);
}

static void do_cancel(struct dc_loop_work *w)
{
    struct look *l = dc_container_of(w, struct look, cancel);
    struct dc_table *t = l->table;

    if (l->probe)
        dc_probe_cancel(l->probe);
    pthread_mutex_lock(&t->lock);
    l->cancel_ran = true;
    pthread_cond_broadcast(&t->changed);
    pthread_mutex_unlock(&t->lock);
}

/* Post the cancellation once the caller is gone. Locked; unlocks for the post. */
static void probe_cancel(struct look *l)
{
    l->cancel_posted = true;
    pthread_mutex_unlock(&l->table->lock);
    dc_loop_post(l->loop, &l->cancel);
    pthread_mutex_lock(&l->table->lock);
}

static void probe_await(struct look *l, struct dc_rpc_call *call)
{
    pthread_mutex_lock(&l->table->lock);
    while (!l->over && !l->cancel_ran) {
        if (!l->cancel_posted && (dc_rpc_cancelled(call) || l->table->stopping))
            probe_cancel(l);
        else
            dc_table_wait_locked(l->table, LOOK_MS);
    }
    while (l->cancel_posted && !l->cancel_ran)
        dc_table_wait_locked(l->table, LOOK_MS);
    pthread_mutex_unlock(&l->table->lock);
}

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

static int fill_response(const struct look *l, Decant__V1alpha1__ProbeSourceResponse *r,
                         struct dc_err *err)
{
    if (l->has_info) {
        r->format = strdup(l->info.format);
        r->validator = strdup(l->info.validator);
        r->digest = strdup(l->info.digest);
        r->served_bytes = l->info.served_bytes;
        r->virtual_bytes = l->info.virtual_bytes;
        r->seekable = l->info.seekable;
    }
    if (l->err.kind != DC_OK)
        r->refusal = dc_fill_error_new(&l->err);
    if ((l->has_info &&
         (!r->format || !r->validator || !r->digest || !list_labels(l->info.labels, r))) ||
        (l->err.kind != DC_OK && !r->refusal))
        return dc_fail(err, DC_NO_MEMORY, 0, "probe");
    return 0;
}

/* It has any size, and fits into every volume. */
static int answer_blank(Decant__V1alpha1__ProbeSourceResponse *r, struct dc_err *err)
{
    r->format = strdup("blank");
    r->validator = strdup("");
    r->seekable = true;
    return r->format && r->validator ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "probe");
}

/* The look went into a tar in search of a disk. What it has found there, or missed, does not count for an archive of files. */
static bool is_tar(const struct look *l)
{
    const enum dc_err_kind kind = l->err.kind;

    if (kind != DC_OK && kind != DC_UNSUPPORTED && kind != DC_CORRUPT && kind != DC_BAD_INPUT)
        return false;
    if (l->info.disk[0])
        return strcmp(l->info.format, "zip") != 0;
    return strcmp(l->info.inner[0] ? l->info.inner : l->info.format, "tar") == 0;
}

/* A tar is refused as a disk image, and a disk image as an archive. */
static void probe_as_archive(struct look *l)
{
    const char *what = l->info.inner[0] ? l->info.inner : l->info.format;
    bool image = strcmp(what, "raw") == 0 || l->info.image.version > 0;

    if (is_tar(l)) {
        l->has_info = true;
        dc_err_clear(&l->err);
    } else if (l->err.kind == DC_OK && image) {
        dc_fail(&l->err, DC_UNSUPPORTED, 0,
                "the source is %s, and contentType archive expects a tar archive, compressed "
                "or not; use contentType kubevirt for disk images",
                what);
    }
    l->info.virtual_bytes = 0; /* what is in it shows as it comes */
}

/* A disk.img had room in a claim of the size that its export has recorded, also with less than the usual reserve. */
static void probe_as_exact(struct look *l, const Decant__V1alpha1__Exact *exact, bool archive)
{
    if (archive || exact->disk_file)
        l->info.virtual_bytes = 0;
    else if (exact->size > 0)
        l->info.virtual_bytes = exact->size;
}

static bool is_given_up(void *arg)
{
    return dc_rpc_cancelled(arg);
}

static void probe_checksum(struct look *l, struct dc_rpc_call *call, const char *name)
{
    const struct dc_checksum_file file = {&l->spec, name, is_given_up, call};

    if (name[0] && l->err.kind == DC_OK)
        (void)dc_checksum_file_read(&file, l->info.digest, &l->err);
}

int dc_node_probe(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                  ProtobufCMessage *reply, struct dc_err *err)
{
    const Decant__V1alpha1__ProbeSourceRequest *req =
        (const Decant__V1alpha1__ProbeSourceRequest *)msg;
    struct dc_agent *agent = service;
    struct look l = {.table = agent->table,
                     .loop = dc_writers_next(agent->writers),
                     .start.run = do_start,
                     .cancel.run = do_cancel};
    const char **made = NULL;

    if (dc_request_source(req->source, req->content_type, &l.spec, &made, &l.err) != 0)
        return fill_response(&l, (Decant__V1alpha1__ProbeSourceResponse *)reply, err);
    dc_autofree const char **headers = made; /* l.spec points to it */
    (void)headers;
    if (l.spec.kind == DC_SOURCE_INLET)
        return dc_fail(err, DC_BAD_INPUT, 0, "an upload is looked at when it comes");
    if (l.spec.kind == DC_SOURCE_VOLUME || l.spec.kind == DC_SOURCE_REMOTE)
        return dc_fail(err, DC_BAD_INPUT, 0, "a volume is looked at when it is attached");
    if (l.spec.kind == DC_SOURCE_BLANK)
        return answer_blank((Decant__V1alpha1__ProbeSourceResponse *)reply, err);
    dc_policy_apply(&agent->policy, &l.spec);
    dc_loop_post(l.loop, &l.start);
    probe_await(&l, call);
    if (!l.over)
        return dc_fail(err, DC_CANCELLED, 0, "the look at the source was given up");
    if (req->source->exact)
        probe_as_exact(&l, req->source->exact, dc_request_is_archive(req->content_type));
    else if (dc_request_is_archive(req->content_type))
        probe_as_archive(&l);
    probe_checksum(&l, call, req->checksum_file);
    return fill_response(&l, (Decant__V1alpha1__ProbeSourceResponse *)reply, err);
}
