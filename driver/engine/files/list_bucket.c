// SPDX-License-Identifier: Apache-2.0
/*
 * files/list_bucket.c - lists the objects under a prefix in a bucket.
 *
 * An S3 object is read with its listed ETag in If-Match. The ETag is its MD5 if it was uploaded
 * in one part and is not encrypted with a KMS or customer key. For other checksums, see
 * files/s3_checksum.h. Google Cloud Storage objects are read by generation.
 *
 * A URL without a trailing slash may also be the key of one object. That is tried if the prefix
 * is empty or cannot be listed.
 */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "archive/entry_path.h"
#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/text/text.h"
#include "bucket/object_url.h"
#include "decant/cleanup.h"
#include "decant/err.h"
#include "files/file_digest.h"
#include "files/lister.h"
#include "location/struct_fields.h"
#include "net/http.h"
#include "store/object.h"
#include "store/store.h"

/*
 * Directory markers may have content, since Google's console used to write "placeholder" into
 * them.
 */
#define MARKER_BYTES_MAX 64
/* Maximum objects held back while deciding whether the first is a directory marker. */
#define WAITING_MAX 5000

struct bucket_lister {
    struct lister l;
    struct dc_object_url directory;
    struct dc_store *store;
    struct dc_store_call page;
    bool has_started;
    struct dc_object *waiting; /* Listed objects not yet added to the file list. */
    size_t n_waiting;

    /* The URL as a single object. Its `path` is NULL if it can only be a prefix. */
    struct dc_object_url object;
    enum { LISTS_PREFIX, LISTS_OBJECT, STATS_OBJECT } stage;
    struct dc_err prefix_err; /* Reported if there is no such object either. */
};

static struct bucket_lister *bucket_of(struct lister *l)
{
    return dc_container_of(l, struct bucket_lister, l);
}

/* --- Files --- */

static void locate_object(struct lister *l, const struct file_entry *e,
                          struct file_address *ret)
{
    const struct bucket_lister *b = bucket_of(l);
    const char *etag = e->version[0] == '"' ? e->version : NULL;
    const char *generation = b->directory.store == DC_STORE_GOOGLE && !etag ? e->version : NULL;

    ret->url = b->stage == LISTS_PREFIX ? dc_object_url_join(&b->directory, e->path, generation)
                                        : dc_object_url_join(&b->object, "", generation);
    ret->validator = etag;
}

static void adjust_object_error(struct dc_err *err)
{
    if (err->kind != DC_NOT_FOUND)
        return;
    dc_err_clear(err);
    (void)dc_fail(err, DC_CHANGED, 0, "it was deleted or replaced after the prefix was listed");
}

/*
 * Rejects an object stored with gzip encoding, unless it is named as a gzip file. Its listed
 * size and checksum describe only the compressed bytes.
 */
static int refuse_transcoded(const char *path, struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];

    if (dc_ends_with(path, ".gz") || dc_ends_with(path, ".tgz"))
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "file %s is stored with Content-Encoding: gzip, which Google's tools unpack "
                   "and Decant does not; upload it without that encoding, or exclude it",
                   entry_path_show(path, show));
}

static int check_object_head(struct lister *l, const struct file_entry *e,
                             const struct dc_http_head *head, struct dc_err *err)
{
    const bool is_google = bucket_of(l)->directory.store == DC_STORE_GOOGLE;

    return is_google && dc_is_same_text(head->content_encoding, "gzip")
               ? refuse_transcoded(e->path, err)
               : 0;
}

/* --- The list --- */

/*
 * Builds an object's version string. Some stores list ETags without quotes, and some have none
 * for files that were not uploaded through their API.
 */
static void format_object_version(const struct dc_object *o, char ret[FILE_VERSION_SIZE])
{
    const char *tag = o->etag + (o->etag[0] == '"');
    const size_t len = strcspn(tag, "\"");

    if (len > 0 && len < FILE_VERSION_SIZE - 3)
        (void)snprintf(ret, FILE_VERSION_SIZE, "\"%.*s\"", (int)len, tag);
    else
        (void)snprintf(ret, FILE_VERSION_SIZE, "%s", o->version[0] ? o->version : o->modified);
}

static int add_object(struct file_list *list, const struct dc_object *o, struct dc_err *err)
{
    const bool is_directory =
        o->size <= MARKER_BYTES_MAX && (!o->name[0] || dc_ends_with(o->name, "/"));
    char version[FILE_VERSION_SIZE], digest[DC_DIGEST_TEXT] = "";
    const struct file_entry e = {.kind = is_directory ? FILE_DIRECTORY : FILE_REGULAR,
                                 .size = is_directory ? 0 : o->size,
                                 .path = o->name,
                                 .version = version,
                                 .digest = digest};

    if (is_directory && !o->name[0])
        return 0;
    if (!o->name[0])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the bucket has an object with data whose key is the prefix itself, "
                       "including the slash; rename that object");
    if (o->is_transcoded && e.size > 0 && file_list_selects(list, o->name) &&
        refuse_transcoded(o->name, err) != 0)
        return -1;
    format_object_version(o, version);
    if (e.size > 0 && o->algorithm)
        (void)file_digest_from_base64(o->algorithm, o->checksum, digest);
    else if (e.size > 0)
        (void)dc_etag_to_md5(o->etag, digest);
    return file_list_add(list, &e, err);
}

enum object_class { IS_FILE, IS_MARKER, IS_UNDECIDED };

/*
 * Decides whether an empty object "a" only marks the directory "a/", as some tools create. Keys
 * such as "a.txt" sort between the two, so this needs lookahead.
 */
static enum object_class classify_object(const struct bucket_lister *b, size_t i)
{
    const char *name = b->waiting[i].name;
    const size_t len = strlen(name);

    if (b->waiting[i].size > 0 || len == 0 || name[len - 1] == '/')
        return IS_FILE;
    for (size_t k = i + 1; k < b->n_waiting; k++) {
        const char *later = b->waiting[k].name;

        if (strncmp(later, name, len) != 0 || (unsigned char)later[len] > '/')
            return IS_FILE;
        if (later[len] == '/')
            return IS_MARKER;
    }
    return b->page.more && b->n_waiting - i < WAITING_MAX ? IS_UNDECIDED : IS_FILE;
}

static int add_page_entries(struct bucket_lister *b, struct dc_err *err)
{
    struct dc_object *all =
        reallocarray(b->waiting, b->n_waiting + b->page.n_entries + 1, sizeof *all);
    size_t done = 0;

    if (!all)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    b->waiting = all;
    for (size_t i = 0; i < b->page.n_entries; i++) {
        all[b->n_waiting++] = b->page.entries[i];
        b->page.entries[i].name = NULL;
    }
    for (enum object_class is;
         done < b->n_waiting && (is = classify_object(b, done)) != IS_UNDECIDED; done++) {
        if (is == IS_FILE && add_object(b->l.list, &all[done], err) != 0)
            return -1;
        free(dc_steal(all[done].name));
    }
    b->n_waiting -= done;
    memmove(all, all + done, b->n_waiting * sizeof *all);
    return 0;
}

/* --- A single object --- */

static int open_store(struct bucket_lister *b, bool is_directory, struct dc_err *err)
{
    const struct lister_access *access = &b->l.access;
    const struct dc_store_access to_store = {.loop = access->loop,
                                             .spec = access->spec,
                                             .is_directory = is_directory,
                                             .http = access->http,
                                             .max_tries = access->first_tries,
                                             .backoff = access->options.backoff,
                                             .is_source = true};

    dc_store_end(&b->page);
    b->l.wait_reason = "";
    dc_store_close(&b->store);
    if (dc_store_open(&to_store, &b->store, err) != 0)
        return -1;
    b->page = (struct dc_store_call){.store = b->store,
                                     .op = DC_STORE_LIST,
                                     .name = b->store->name,
                                     .deep = is_directory,
                                     .waker = access->waker};
    b->l.wait_reason = b->store->wait_reason;
    return 0;
}

/* Returns true if the store has refused the request, or found nothing. */
static bool is_refusal(const struct dc_err *err)
{
    return err->kind == DC_DENIED || err->kind == DC_NOT_FOUND || err->kind == DC_BAD_INPUT;
}

static bool may_be_single_object(const struct bucket_lister *b)
{
    const struct dc_store_call *page = &b->page;

    return b->object.path && b->l.list->entries == 0 && b->l.list->offered == 0 &&
           b->n_waiting == 0 &&
           (is_refusal(&page->err) ||
            (page->err.kind == DC_OK && page->n_entries == 0 && !page->more));
}

/* Prefers a listing to HEAD, which may describe the object after decompression. */
static int start_object_search(struct bucket_lister *b, struct dc_err *err)
{
    b->prefix_err = b->page.err;
    b->stage = LISTS_OBJECT;
    if (open_store(b, false, err) != 0)
        return -1;
    dc_store_start(&b->page);
    return 0;
}

/* The exact key sorts before all longer ones. A response without an ETag is about a bucket. */
static const struct dc_object *get_found_object(const struct bucket_lister *b)
{
    const struct dc_store_call *c = &b->page;

    if (c->err.kind != DC_OK)
        return NULL;
    if (b->stage == STATS_OBJECT)
        return c->object.etag[0] ? &c->object : NULL;
    return c->n_entries > 0 && strcmp(c->entries->name, c->name) == 0 ? c->entries : NULL;
}

static int continue_object_search(struct bucket_lister *b, struct dc_err *err)
{
    struct dc_store_call *c = &b->page;
    const struct dc_object *found = get_found_object(b);

    if (b->stage == LISTS_OBJECT && is_refusal(&c->err)) {
        dc_store_end(c);
        b->stage = STATS_OBJECT;
        c->op = DC_STORE_STAT;
        dc_store_start(c);
        return 0;
    }
    if (c->err.kind == DC_OK && c->n_entries == 0 && c->more) {
        dc_store_start(c);
        return 0;
    }
    if (!found) {
        *err = c->err.kind == DC_OK || is_refusal(&c->err) ? b->prefix_err : c->err;
        b->l.ended = err->kind == DC_OK;
        return b->l.ended ? 0 : -1;
    }
    if (found->lacks_size)
        return dc_fail(err, DC_DENIED, 0,
                       "%s: the store reports this object's size only in a listing; allow "
                       "these credentials to list the bucket",
                       dc_store_show(c));
    struct dc_object named = *found;
    named.name = b->store->name;
    if (add_object(b->l.list, &named, err) != 0)
        return -1;
    b->l.ended = true;
    return 0;
}

/* --- The lister --- */

static int continue_prefix_listing(struct bucket_lister *b, struct dc_err *err)
{
    if (may_be_single_object(b))
        return start_object_search(b, err);
    *err = b->page.err;
    if (err->kind != DC_OK || add_page_entries(b, err) != 0)
        return -1;
    b->store->access.max_tries = b->l.access.options.max_tries;
    b->l.ended = !b->page.more;
    if (!b->l.ended)
        dc_store_start(&b->page);
    return 0;
}

static void step_list(struct lister *l)
{
    struct bucket_lister *b = bucket_of(l);

    if (!b->has_started)
        dc_store_start(&b->page);
    b->has_started = true;
    while (b->page.finished && !l->ended && l->err.kind == DC_OK)
        (void)(b->stage == LISTS_PREFIX ? continue_prefix_listing
                                        : continue_object_search)(b, &l->err);
    if (l->ended)
        dc_store_end(&b->page);
}

static void close_bucket(struct lister *l)
{
    struct bucket_lister *b = bucket_of(l);

    for (size_t i = 0; i < b->n_waiting; i++)
        free(b->waiting[i].name);
    free(b->waiting);
    dc_store_end(&b->page);
    dc_store_close(&b->store);
    dc_object_url_done(&b->directory);
    dc_object_url_done(&b->object);
}

static const struct lister_ops bucket_ops = {
    .step = step_list,
    .locate = locate_object,
    .check_head = check_object_head,
    .explain_file = adjust_object_error,
    .close = close_bucket,
};

int lister_open_bucket(const struct lister_access *access, struct file_list *list,
                       struct lister **ret, struct dc_err *err)
{
    DC_AUTO(lister_close_at)
    struct lister *l = lister_new(sizeof(struct bucket_lister), &bucket_ops, access, list);

    if (!l)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    struct bucket_lister *b = bucket_of(l);
    if (dc_prefix_url_parse(access->spec->url, &b->directory, err) != 0 ||
        open_store(b, true, err) != 0)
        return -1;
    if (dc_object_url_parse(access->spec->url, &b->object, &(struct dc_err){0}) == 0 &&
        dc_ends_with(b->object.path, "/"))
        dc_object_url_done(&b->object);
    l->access.options.any_encoding = true;
    *ret = dc_steal(l);
    return 0;
}
