// SPDX-License-Identifier: Apache-2.0
/*
 * files/list_bucket.c - lists the objects under a prefix in a bucket.
 *
 * An S3 object is read with its listed ETag in If-Match. The ETag is its MD5 if it was uploaded
 * in one part and is not encrypted with a KMS or customer key. For other checksums, see
 * files/s3_checksum.h. Google Cloud Storage objects are read by generation.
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
};

static struct bucket_lister *bucket_of(struct lister *l)
{
    return dc_container_of(l, struct bucket_lister, l);
}

/* --- Files --- */

static void locate_object(struct lister *l, const struct file_entry *e,
                          struct file_address *ret)
{
    const struct dc_object_url *directory = &bucket_of(l)->directory;

    ret->url = dc_object_url_join(directory, e->path,
                                  directory->store == DC_STORE_GOOGLE ? e->version : NULL);
    ret->validator = e->version[0] == '"' ? e->version : NULL;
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

static void step_list(struct lister *l)
{
    struct bucket_lister *b = bucket_of(l);

    if (!b->has_started)
        dc_store_start(&b->page);
    b->has_started = true;
    while (b->page.finished && !l->ended && l->err.kind == DC_OK) {
        l->err = b->page.err;
        if (l->err.kind != DC_OK || add_page_entries(b, &l->err) != 0)
            return;
        b->store->access.max_tries = l->access.options.max_tries;
        l->ended = !b->page.more;
        (l->ended ? dc_store_end : dc_store_start)(&b->page);
    }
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
    const struct dc_store_access to_store = {.loop = access->loop,
                                             .spec = access->spec,
                                             .is_directory = true,
                                             .http = access->http,
                                             .max_tries = access->first_tries,
                                             .backoff = access->options.backoff,
                                             .is_source = true};

    if (!l)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    struct bucket_lister *b = bucket_of(l);
    if (dc_prefix_url_parse(access->spec->url, &b->directory, err) != 0 ||
        dc_store_open(&to_store, &b->store, err) != 0)
        return -1;
    b->page = (struct dc_store_call){.store = b->store,
                                     .op = DC_STORE_LIST,
                                     .name = "",
                                     .deep = true,
                                     .waker = access->waker};
    l->wait_reason = b->store->wait_reason;
    l->access.options.any_encoding = true;
    *ret = dc_steal(l);
    return 0;
}
