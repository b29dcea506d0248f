// SPDX-License-Identifier: Apache-2.0
/*
 * files/list_web.c - a single file on a web server, named after the last part of its URL.
 *
 * The download needs the size, and a way to notice that the file changes. If the response
 * headers do not provide both, listing reads the whole file to measure it and compute its
 * checksum.
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "files/lister.h"
#include "net/url.h"

/* Keeps an ETag from being mistaken for that of an S3 object. */
#define VERSION_PREFIX "web:"

struct web_lister {
    struct lister l;
    char *name;
    struct dc_source *source;
    struct dc_digest *digest;
    uint64_t bytes_read;
};

static struct web_lister *web_of(struct lister *l)
{
    return dc_container_of(l, struct web_lister, l);
}

static bool has_size_and_version(const struct dc_source *s)
{
    return s->has_info && s->info.served_bytes > 0 && s->version[0] && s->info.validator[0] &&
           strlen(s->info.validator) + sizeof VERSION_PREFIX <= FILE_VERSION_SIZE;
}

/*
 * Sets the source's version. It excludes the user's checksum, which a probe does not know, so
 * that a probe and a fill agree.
 */
static int set_version(struct lister *l, const struct file_entry *e, struct dc_err *err)
{
    dc_autofree char *text =
        dc_asprintf("%llu %s %s", (unsigned long long)e->size, e->version, e->digest);

    if (!text)
        return dc_fail(err, DC_NO_MEMORY, 0, "version");
    memcpy(l->version, VERSION_PREFIX, sizeof VERSION_PREFIX);
    return dc_sha256_hex(text, strlen(text), l->version + strlen(VERSION_PREFIX), err);
}

static int add_file(struct web_lister *w, struct dc_err *err)
{
    char version[sizeof VERSION_PREFIX + sizeof w->source->info.validator] = "",
                                                digest[DC_DIGEST_TEXT] = "";
    struct file_entry e = {
        .size = w->bytes_read, .path = w->name, .version = version, .digest = digest};

    if (has_size_and_version(w->source)) {
        e.size = w->source->info.served_bytes;
        (void)snprintf(version, sizeof version, VERSION_PREFIX "%s", w->source->info.validator);
    } else if (dc_digest_finish(w->digest, digest, err) != 0) {
        return -1;
    }
    if (set_version(&w->l, &e, err) != 0)
        return -1;
    if (w->l.access.checksum)
        e.digest = w->l.access.checksum;
    w->l.lacks_digests = !e.digest[0];
    dc_stage_close(&dc_steal(w->source)->st);
    w->l.ended = true;
    return file_list_add(w->l.list, &e, err);
}

static void measure_file(struct lister *l)
{
    struct web_lister *w = web_of(l);
    char piece[16 * 1024];

    while (w->source && l->err.kind == DC_OK) {
        struct dc_span span = {.buf = piece, .cap = sizeof piece};
        const enum dc_pull got = dc_stage_pull(&w->source->st, &span, &l->err);

        if (got == DC_PULL_WAIT || got == DC_PULL_FAIL)
            return;
        if (got == DC_PULL_END || has_size_and_version(w->source))
            (void)add_file(w, &l->err);
        else if (dc_digest_add(w->digest, piece, (size_t)span.len, &l->err) == 0)
            w->bytes_read += span.len;
    }
}

static void locate_file(struct lister *l, const struct file_entry *e, struct file_address *ret)
{
    ret->url = strdup(l->access.spec->url);
    ret->validator = e->version[0] ? e->version + strlen(VERSION_PREFIX) : NULL;
}

static void explain_file(struct dc_err *err)
{
    if (err->kind == DC_CORRUPT)
        (void)dc_wrap(err, "the server sent different content for the same URL");
}

static void close_web(struct lister *l)
{
    struct web_lister *w = web_of(l);

    if (w->source)
        dc_stage_close(&w->source->st);
    dc_digest_free(w->digest);
    free(w->name);
}

static const struct lister_ops web_ops = {
    .max_range_bytes = 64 * DC_MIB,
    .step = measure_file,
    .locate = locate_file,
    .explain_file = explain_file,
    .close = close_web,
};

/*
 * Returns the URL's decoded last path component, which the caller frees, or NULL if there is no
 * path.
 */
static char *get_file_name(const char *url)
{
    const char *host = strstr(url, "://") + strlen("://");
    dc_autofree char *path = strndup(host, strcspn(host, "?#\r\n"));
    const char *slash = path ? strrchr(path, '/') : NULL;

    return slash ? dc_url_unescape(slash + 1) : NULL;
}

int lister_open_web(const struct lister_access *access, struct file_list *list,
                    struct lister **ret, struct dc_err *err)
{
    DC_AUTO(lister_close_at)
    struct lister *l = lister_new(sizeof(struct web_lister), &web_ops, access, list);
    struct dc_source_options options = access->options;
    struct dc_source_spec spec = *access->spec;

    if (!l)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    struct web_lister *w = web_of(l);
    w->name = get_file_name(spec.url);
    if (!w->name || !w->name[0] || strchr(w->name, '/'))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a web server cannot list files; use a URL that ends with a file name");
    if (spec.single_request)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "copying a file takes several requests; remove singleRequest");
    spec.kind = DC_SOURCE_HTTP;
    spec.include = spec.exclude = NULL;
    options.max_tries = access->first_tries;
    if (dc_digest_new("sha256", &w->digest, err) != 0 ||
        dc_source_http_open(access->loop, &spec, &options, access->waker, &w->source, err) != 0)
        return -1;
    *ret = dc_steal(l);
    return 0;
}
