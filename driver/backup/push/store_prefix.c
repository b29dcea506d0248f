// SPDX-License-Identifier: Apache-2.0
/* push/store_prefix.c - stats, reads, lists and deletes the objects under one prefix. */
#include "push/store_prefix.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"

struct dc_store_prefix dc_store_get_prefix(struct dc_store *store)
{
    return (struct dc_store_prefix){.store = store,
                                    .key = store->access.spec->key,
                                    .reads_oldest_version = store->reads_oldest_version};
}

struct dc_store_prefix dc_prefix_locate(const struct dc_store_prefix *f, const char *reference,
                                        const char **ret_name)
{
    const char *slash = strrchr(reference, '/');
    struct dc_store_prefix there = *f;

    *ret_name = slash ? slash + 1 : reference;
    (void)snprintf(there.path, sizeof there.path, "%.*s", (int)(*ret_name - reference),
                   reference);
    return there;
}

bool dc_prefix_is_plain_name(const char *name)
{
    return name[strspn(name, ".")] && !name[strspn(name, NAME_CHARACTERS)];
}

bool dc_prefix_is_listed_name(const char *name)
{
    bool is_visible = name[0] && name[0] != '.' && strlen(name) <= DC_CHAIN_NAME;

    while (is_visible && *name)
        name += dc_scan_printable_char(name, &is_visible);
    return is_visible;
}

/* --- One object --- */

struct version_search {
    struct dc_store_call call;
    struct dc_object oldest;
};

/*
 * Processes a whole page on its first entry, and stops the listing once the oldest version is
 * known.
 */
static int scan_version_page(void *arg, const struct dc_object *o, struct dc_err *err)
{
    struct version_search *s = arg;

    (void)err;
    if (o == s->call.entries && dc_store_track_oldest_version(&s->call, &s->oldest))
        s->call.more = false;
    return 0;
}

int dc_prefix_find_oldest(const struct dc_store_prefix *f, const char *name,
                          struct dc_object *ret, struct dc_err *err)
{
    struct version_search s = {.call = DC_PREFIX_CALL(f, LIST_VERSIONS, name)};

    if (dc_store_run(&s.call, scan_version_page, &s, err) != 0)
        return -1;
    if (!s.oldest.version[0])
        return dc_fail(err, DC_NOT_FOUND, 0, "%s: the bucket has no version of it",
                       dc_store_show(&s.call));
    *ret = s.oldest;
    return 0;
}

int dc_prefix_stat_object(const struct dc_store_prefix *f, const char *name,
                          struct dc_object *ret, struct dc_err *err)
{
    struct dc_store_call c = DC_PREFIX_CALL(f, STAT, name);

    if (f->reads_oldest_version)
        return dc_prefix_find_oldest(f, name, ret, err);
    if (dc_store_run(&c, NULL, NULL, err) != 0)
        return -1;
    *ret = c.object;
    return 0;
}

int dc_prefix_find_object(const struct dc_store_prefix *f, const char *name,
                          struct dc_object *ret, bool *ret_exists, struct dc_err *err)
{
    const bool exists = dc_prefix_stat_object(f, name, ret, err) == 0;

    if (!exists && err->kind != DC_NOT_FOUND && err->kind != DC_DENIED)
        return -1;
    dc_err_clear(err);
    *ret_exists = exists;
    return 0;
}

int dc_prefix_has_object(const struct dc_store_prefix *f, const char *name, bool *ret,
                         struct dc_err *err)
{
    return dc_prefix_find_object(f, name, &(struct dc_object){0}, ret, err);
}

int dc_prefix_read_range(const struct dc_store_prefix *f, const char *name, char *version,
                         struct dc_call_range *range, struct dc_err *err)
{
    const bool is_named = version && version[0];
    struct dc_object oldest = {0};
    struct dc_store_call c = DC_PREFIX_CALL(
        f, READ, name, .version = is_named ? version : oldest.version, .range = range);

    if ((f->reads_oldest_version && !is_named &&
         dc_prefix_find_oldest(f, name, &oldest, err) != 0) ||
        dc_store_run(&c, NULL, NULL, err) != 0)
        return -1;
    if (version && !is_named)
        memcpy(version, c.object.version, DC_VERSION_SIZE);
    return 0;
}

struct text_download {
    struct dc_call_range range;
    struct dc_buf *to;
};

static int add_to_buffer(struct dc_call_range *range, const void *data, size_t len,
                         struct dc_err *err)
{
    struct dc_buf *to = dc_container_of(range, struct text_download, range)->to;

    return dc_buf_add(to, data, len) ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "text of an object");
}

int dc_prefix_load(const struct dc_store_prefix *f, const char *name, char *version,
                   struct dc_buf *ret, struct dc_err *err)
{
    struct text_download l = {.range = {.end = DC_MIB, .take = add_to_buffer}, .to = ret};

    if (dc_prefix_read_range(f, name, version, &l.range, err) != 0)
        return -1;
    /* Make sure that an empty object yields "", not NULL. */
    return add_to_buffer(&l.range, "", 0, err);
}

int dc_prefix_read(const struct dc_store_prefix *f, const char *name, char **ret,
                   struct dc_err *err)
{
    dc_autobuf struct dc_buf data = DC_BUF(DC_MIB);

    if (dc_prefix_load(f, name, NULL, &data, err) != 0)
        return -1;
    *ret = dc_buf_steal(&data);
    return *ret ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "text of an object");
}

int dc_prefix_remove_object(const struct dc_store_prefix *f, const char *name,
                            struct dc_err *err)
{
    return dc_store_run(&DC_PREFIX_CALL(f, DELETE, name), NULL, NULL, err);
}

/* --- Lists --- */

int dc_prefix_list_versions(const struct dc_store_prefix *f, const char *prefix,
                            dc_object_fn *each, void *arg, struct dc_err *err)
{
    return dc_store_run(&DC_PREFIX_CALL(f, LIST_VERSIONS, prefix), each, arg, err);
}

/*
 * Versions are listed newest first, so a name's oldest version is known once the next name
 * appears.
 */
struct oldest_listing {
    dc_object_fn *each;
    void *arg;
    struct dc_object last; /* The previous entry. Its name is NULL at first. */
};

static int track_oldest_version(void *arg, const struct dc_object *v, struct dc_err *err)
{
    struct oldest_listing *l = arg;

    if (v->kind != DC_OBJECT_DATA)
        return 0;
    if (l->last.name && strcmp(v->name, l->last.name) != 0 &&
        l->each(l->arg, &l->last, err) != 0)
        return -1;
    free(l->last.name);
    l->last = *v;
    l->last.name = strdup(v->name);
    return l->last.name ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "list of versions");
}

int dc_prefix_list(const struct dc_store_prefix *f, const char *prefix, dc_object_fn *each,
                   void *arg, struct dc_err *err)
{
    struct oldest_listing l = {.each = each, .arg = arg};

    if (!f->reads_oldest_version)
        return dc_store_run(&DC_PREFIX_CALL(f, LIST, prefix), each, arg, err);
    int rc = dc_prefix_list_versions(f, prefix, track_oldest_version, &l, err);
    if (rc == 0 && l.last.name)
        rc = each(arg, &l.last, err);
    free(l.last.name);
    return rc;
}
