// SPDX-License-Identifier: Apache-2.0
/*
 * files/file_list.c - selects files by patterns, checks their names, and keeps them as records.
 */
#include "files/file_list.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "archive/entry_path.h"
#include "archive/patterns.h"
#include "base/num.h"
#include "base/text/text.h"

/* Growth step of the array. The manifest's size limit bounds its length. */
#define ARCHIVES_STEP 64
#define BYTES_MAX     (UINT64_C(1) << 60)

/* A list record. It is followed by the NUL-terminated path, version and digest. */
struct list_record {
    uint64_t size;
    uint32_t texts; /* Total length of the three strings. */
    uint16_t name_at, kind;
};

int file_list_init(struct file_list *l, const struct dc_source_spec *spec, int dir,
                   struct dc_err *err)
{
    *l = (struct file_list){.include = spec->include,
                            .exclude = spec->exclude,
                            .largest = DC_BUF(FILE_RECORD_MAX),
                            .records = spool_in_target(dir)};
    if (patterns_validate(l->include, err) != 0 || patterns_validate(l->exclude, err) != 0)
        return -1;
    return dc_digest_new("sha256", &l->digest, err);
}

void file_list_done(struct file_list *l)
{
    dc_digest_free(dc_steal(l->digest));
    spool_done(&l->records);
    dc_buf_free(&l->largest);
    free(dc_steal(l->archives));
}

/* --- Include and exclude patterns --- */

static bool is_selected(const struct file_list *l, uint64_t included, uint64_t excluded)
{
    return (included != 0 || !l->include || !l->include[0]) && excluded == 0;
}

bool file_list_selects(const struct file_list *l, const char *name)
{
    return is_selected(l, patterns_match(l->include, name), patterns_match(l->exclude, name));
}

static bool select_entry(struct file_list *l, const struct file_entry *e)
{
    const uint64_t in = patterns_match(l->include, e->path + e->name_at);
    const uint64_t out = patterns_match(l->exclude, e->path + e->name_at);

    l->offered += e->kind == FILE_REGULAR;
    l->included |= in;
    l->excluded |= out;
    return is_selected(l, in, out);
}

int file_list_check_patterns(const struct file_list *l, struct dc_err *err)
{
    if (l->offered == 0)
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "the source has no files; check that the url points to a directory or "
                       "prefix that contains files");
    if (patterns_require_matches(l->include, l->included, "include", err) != 0 ||
        patterns_require_matches(l->exclude, l->excluded, "exclude", err) != 0)
        return -1;
    return l->files > 0 ? 0
                        : dc_fail(err, DC_NOT_FOUND, 0,
                                  "the patterns exclude every file; change them so that at "
                                  "least one file matches");
}

/* Rejects names that are not clean paths. Normalizing them could make two names collide. */
static int check_name(const struct file_entry *e, char ret[PATH_MAX], struct dc_err *err)
{
    const size_t len = strlen(e->path) - (e->kind == FILE_DIRECTORY);
    char show[ENTRY_PATH_SHOW];
    struct dc_err ignored = {0};

    if (entry_path_clean(e->path, ret, &ignored) == 0 && len > 0 && strlen(ret) == len)
        return 0;
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "the name \"%s\" is not a valid path; expected parts of 1 to %d bytes "
                   "between slashes, none of them \".\" or \"..\": rename or exclude it",
                   entry_path_show(e->path + e->name_at, show), NAME_MAX);
}

/* --- Records --- */

static int store_record(struct file_list *l, const char *bytes, size_t len, struct dc_err *err)
{
    if (l->records.target < 0 && l->length + len >= SPOOL_BUFFER_BYTES) {
        l->only_counts = true;
        spool_done(&l->records);
    }
    return l->only_counts ? 0 : spool_append(&l->records, bytes, len, err);
}

static int keep_record(struct file_list *l, const struct file_entry *e, const char *path,
                       struct dc_err *err)
{
    char bytes[FILE_RECORD_MAX];
    struct list_record head = {
        .size = e->size, .name_at = (uint16_t)e->name_at, .kind = (uint16_t)e->kind};

    assert(strlen(e->version) < FILE_VERSION_SIZE && strlen(e->digest) < DC_DIGEST_TEXT);
    head.texts = (uint32_t)snprintf(bytes + sizeof head, sizeof bytes - sizeof head,
                                    "%s%c%s%c%s", path, 0, e->version, 0, e->digest) +
                 1;
    memcpy(bytes, &head, sizeof head);
    const size_t len = sizeof head + head.texts;
    /*
     * Leave the index out of the digest. It is derived from the other entries, and journals
     * store the digest without it.
     */
    if ((e->kind != FILE_INDEX && dc_digest_add(l->digest, bytes, len, err) != 0) ||
        store_record(l, bytes, len, err) != 0)
        return -1;
    if (e->kind == FILE_REGULAR && e->size > l->largest_bytes) {
        l->largest_bytes = e->size;
        dc_buf_reset(&l->largest);
        if (!dc_buf_add(&l->largest, bytes, len))
            return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    }
    l->length += len;
    return 0;
}

/* Counts the directories in `path` that the previous entry did not share. */
static void count_directories(struct file_list *l, const char *path)
{
    const char *last = strrchr(path, '/');
    const int len = last ? (int)(last + 1 - path) : 0;
    int at = 0;

    while (at < len && path[at] == l->last_directory[at])
        at++;
    for (; at < len; at++)
        l->directories += path[at] == '/';
    (void)snprintf(l->last_directory, sizeof l->last_directory, "%.*s", len, path);
}

int file_list_add(struct file_list *l, const struct file_entry *e, struct dc_err *err)
{
    char path[PATH_MAX];

    if (!file_is_generated(e->kind) && !select_entry(l, e))
        return 0;
    if (check_name(e, path, err) != 0)
        return -1;
    if (l->entries >= FILE_LIST_MAX && !file_is_generated(e->kind))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the source has more than %u files; use a subdirectory, or select files "
                       "with patterns",
                       FILE_LIST_MAX);
    if (e->size > BYTES_MAX - l->bytes)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the files of the source total more than 1 EiB");
    if (strpbrk(e->version, "\r\n")) /* The version is used in headers and URLs. */
        return dc_fail(err, DC_REMOTE, 0,
                       "the source lists an ETag, version or date that contains a line break");
    count_directories(l, e->path);
    l->entries++;
    l->files += e->kind == FILE_REGULAR;
    l->bytes += e->size;
    return keep_record(l, e, path, err);
}

/*
 * Adds patterns to the list's digest, since they determine which files an archive contributes.
 */
static int digest_patterns(struct file_list *l, const char *const *patterns, struct dc_err *err)
{
    for (; patterns && *patterns; patterns++) {
        if (dc_digest_add(l->digest, *patterns, strlen(*patterns) + 1, err) != 0)
            return -1;
    }
    return dc_digest_add(l->digest, "", 1, err);
}

static uint64_t match_archive(const struct file_list *l, const char *name)
{
    char directory[PATH_MAX];

    (void)snprintf(directory, sizeof directory, "%s/", name ? name : "");
    return name ? patterns_match(l->exclude, name) | patterns_match(l->exclude, directory) : 0;
}

bool file_list_excludes_archive(const struct file_list *l, const char *name)
{
    return match_archive(l, name) != 0;
}

int file_list_add_archive(struct file_list *l, const char *name, const char *digest,
                          uint64_t bytes, struct dc_err *err)
{
    const uint64_t out = match_archive(l, name);

    l->excluded |= out;
    l->offered += out != 0;
    if (out != 0)
        return 0;
    if (bytes > BYTES_MAX - l->archive_bytes)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the layers of the source total more than 1 EiB");
    if (l->n_archives % ARCHIVES_STEP == 0) {
        struct dc_oci_blob *more =
            reallocarray(l->archives, l->n_archives + ARCHIVES_STEP, sizeof *more);

        if (!more)
            return dc_fail(err, DC_NO_MEMORY, 0, "list of layers");
        l->archives = more;
    }
    struct dc_oci_blob *blob = &l->archives[l->n_archives++];
    blob->bytes = bytes;
    (void)snprintf(blob->digest, sizeof blob->digest, "%s", digest);
    (void)snprintf(blob->name, sizeof blob->name, "%s", name ? name : digest);
    l->archive_bytes += bytes;
    if (digest_patterns(l, l->include, err) != 0 || digest_patterns(l, l->exclude, err) != 0)
        return -1;
    return dc_digest_add(l->digest, digest, strlen(digest), err);
}

int file_list_end(struct file_list *l, char ret[DC_DIGEST_TEXT], struct dc_err *err)
{
    return spool_finish(&l->records, err) == 0 ? dc_digest_finish(l->digest, ret, err) : -1;
}

/* Decodes a record and returns its length. */
static size_t parse_record(const char *bytes, struct file_entry *ret)
{
    struct list_record head;

    memcpy(&head, bytes, sizeof head);
    *ret = (struct file_entry){.kind = (enum file_kind)head.kind,
                               .size = head.size,
                               .path = bytes + sizeof head,
                               .name_at = head.name_at};
    ret->version = ret->path + strlen(ret->path) + 1;
    ret->digest = ret->version + strlen(ret->version) + 1;
    return sizeof head + head.texts;
}

bool file_list_find_largest(const struct file_list *l, struct file_entry *ret)
{
    return l->largest.len > 0 && parse_record(l->largest.data, ret) > 0;
}

int file_reader_next(struct file_reader *r, uint64_t *at, struct file_entry *ret,
                     struct dc_err *err)
{
    assert(!r->list->only_counts && *at < r->list->length);
    const char *bytes = spool_load(&r->list->records, &r->window, r->buf, sizeof r->buf, *at,
                                   FILE_RECORD_MAX, err);
    if (!bytes)
        return -1;
    *at += parse_record(bytes, ret);
    return 0;
}
