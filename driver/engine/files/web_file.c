// SPDX-License-Identifier: Apache-2.0
/* files/web_file.c - lists a single file from the headers of its download. */
#include "files/web_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "net/http.h"
#include "net/signed_url.h"
#include "net/url.h"
#include "source/http/recovery.h"

/* Keeps an ETag from being mistaken for that of an S3 object. */
#define VERSION_PREFIX "web:"

struct web_file {
    struct lister l;
    char *name;
    struct dc_source first; /* What the source reported after its first response. */
    enum dc_range_outcome range_outcome;
    char identity[DC_SHA256_HEX];
};

static struct web_file *get_web_file(struct lister *l)
{
    return dc_container_of(l, struct web_file, l);
}

const char *web_file_get_validator(struct lister *l)
{
    const struct dc_source *first = &get_web_file(l)->first;

    return first->has_weak_version || first->has_mirror_etag ? "" : first->info.validator;
}

const char *web_file_get_content_id(struct lister *l)
{
    return get_web_file(l)->first.version;
}

const char *web_file_get_identity(struct lister *l)
{
    return get_web_file(l)->identity;
}

bool web_file_can_resume(struct lister *l)
{
    return !get_web_file(l)->first.has_weak_version && !l->lacks_size &&
           !l->access.spec->single_request;
}

bool web_file_is_identified_by_list(struct lister *l)
{
    const struct dc_source *first = &get_web_file(l)->first;
    const struct dc_version v = dc_version_parse(first->validators, first->info.served_bytes);

    return l->access.checksum || first->info.validator[0] == '"' || !dc_version_needs_etag(&v);
}

bool web_file_may_be_mixed(struct lister *l, const struct dc_err *err)
{
    const struct web_file *w = get_web_file(l);

    return dc_download_may_be_mixed(w->range_outcome, w->first.validators, err);
}

/* Version 0.4.0 reported a hash as the validator, and unfinished imports have recorded that. */
static bool expects_hash(const struct lister *l)
{
    return l->access.version && dc_starts_with(l->access.version, VERSION_PREFIX);
}

static int check_expected_hash(const struct lister *l, const struct file_entry *e,
                               struct dc_err *err)
{
    char text[FILE_VERSION_SIZE + 32], hash[DC_SHA256_HEX];

    (void)snprintf(text, sizeof text, "%" PRIu64 " %s ", e->size, e->version);
    if (dc_sha256_hex(text, strlen(text), hash, err) != 0)
        return -1;
    return strcmp(hash, l->access.version + strlen(VERSION_PREFIX)) == 0
               ? 0
               : dc_fail(err, DC_CHANGED, 0,
                         "the file has changed since it was first inspected");
}

/* With a checksum, the URL may change, since a different file would be detected. */
static int set_identity(struct web_file *w, struct dc_err *err)
{
    const char *checksum = w->l.access.checksum;
    const bool has_version = !w->first.has_weak_version;
    dc_autofree char *place =
        checksum ? strdup(w->name) : dc_url_remove_signature(w->l.access.spec->url);
    dc_autofree char *text =
        place ? dc_asprintf("%s\n%s\n%s\n%" PRIu64, place, checksum ? checksum : "",
                            has_version ? w->first.validators : "",
                            has_version ? w->first.info.served_bytes : 0)
              : NULL;

    return text ? dc_sha256_hex(text, strlen(text), w->identity, err)
                : dc_fail(err, DC_NO_MEMORY, 0, "version");
}

static int add_file(struct web_file *w, struct dc_err *err)
{
    char version[FILE_VERSION_SIZE] = "";

    w->first = *w->l.open_source;
    const struct file_entry e = {.size = w->first.info.served_bytes,
                                 .path = w->name,
                                 .version = version,
                                 .digest = w->l.access.checksum ? w->l.access.checksum : ""};
    if (w->first.version[0])
        (void)snprintf(version, sizeof version, VERSION_PREFIX "%.251s",
                       w->first.info.validator);
    if ((expects_hash(&w->l) && check_expected_hash(&w->l, &e, err) != 0) ||
        set_identity(w, err) != 0)
        return -1;
    w->l.ended = true;
    return file_list_add(w->l.list, &e, err);
}

static void on_head(void *arg, const struct dc_http_head *head)
{
    struct lister *l = arg;

    if (l->open_source && !l->open_source->has_info)
        l->lacks_size = head->content_length < 0;
}

static void await_headers(struct lister *l)
{
    char unused;

    if (l->ended || l->err.kind != DC_OK)
        return;
    if (l->open_source->has_info)
        (void)add_file(get_web_file(l), &l->err);
    else /* Without a response, this takes no data. It reports an error, or arms the waker. */
        (void)dc_stage_pull(&l->open_source->st, &(struct dc_span){.buf = &unused, .cap = 1},
                            &l->err);
}

static void locate_file(struct lister *l, const struct file_entry *e, struct file_address *ret)
{
    (void)e;
    ret->url = strdup(l->access.spec->url);
    ret->validator = get_web_file(l)->first.validators;
}

static void close_file(struct lister *l)
{
    free(get_web_file(l)->name);
}

static const struct lister_ops web_ops = {
    .step = await_headers,
    .locate = locate_file,
    .close = close_file,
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

static int request_file(struct lister *l, struct dc_err *err)
{
    const struct lister_access *access = &l->access;
    struct dc_source_options options = lister_get_download_options(l);
    struct dc_source_spec spec = *access->spec;

    spec.kind = DC_SOURCE_HTTP;
    spec.include = spec.exclude = NULL;
    options.max_tries = access->first_tries;
    options.validator = expects_hash(l) ? NULL : access->version;
    options.on_head = on_head;
    options.arg = l;
    if (dc_source_http_open(access->loop, &spec, &options, access->waker, &l->open_source,
                            err) != 0)
        return -1;
    /* Comparing requires hashing all data, so it is left to the last attempt. */
    l->open_source->on_etag_change = access->ranges != DC_RANGES_TESTED ? DC_ETAG_CHANGE_COMPARE
                                     : access->checksum ? DC_ETAG_CHANGE_CONTINUE
                                                        : DC_ETAG_CHANGE_FAIL;
    return 0;
}

int web_file_open(const struct lister_access *access, struct file_list *list,
                  struct lister **ret, struct dc_err *err)
{
    DC_AUTO(lister_close_at)
    struct lister *l = lister_new(sizeof(struct web_file), &web_ops, access, list);

    if (!l)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    struct web_file *w = get_web_file(l);
    l->is_single_file = true;
    l->access.options.denial_is_final = false;
    l->access.options.detects_overwrite = !access->checksum;
    l->access.options.outcome = &w->range_outcome;
    w->name = get_file_name(access->spec->url);
    if (!w->name || !w->name[0] || strchr(w->name, '/'))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a web server cannot list files; use a URL that ends with a file name");
    if (request_file(l, err) != 0)
        return -1;
    *ret = dc_steal(l);
    return 0;
}
