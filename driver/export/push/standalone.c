// SPDX-License-Identifier: Apache-2.0
/* push/standalone.c - finds the backups that need a push's target, and writes its marker. */
#include "push/standalone.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "age/age.h"
#include "base/num.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "chain/backup_names.h"
#include "chain/format_version.h"
#include "decant/cleanup.h"
#include "push/owner_marker.h"
#include "push/write_and_verify.h"
#include "store/directory/directory.h"

#define NAME_SIZE (DC_CHAIN_NAME + 32)

static const char *const block_endings[] = {".zst",
                                            ".gz",
                                            DC_CHAIN_CHANGES,
                                            ".zst" DC_AGE_ENDING,
                                            ".gz" DC_AGE_ENDING,
                                            DC_CHAIN_CHANGES DC_AGE_ENDING};

int dc_volume_name_length(const char *name)
{
    for (size_t i = 0; i < DC_LEN(block_endings); i++)
        if (dc_ends_with(name, block_endings[i]) && dc_chain_is_name(name))
            return (int)(strlen(name) - strlen(block_endings[i]));
    return 0;
}

static int get_volume_len(const char *name)
{
    return dc_ends_with(name, DC_CHAIN_ENDING) && dc_chain_is_name(name)
               ? (int)(strlen(name) - strlen(DC_CHAIN_ENDING))
               : dc_volume_name_length(name);
}

/* Builds the name of the pushed volume's object with the given extension. Returns ret. */
static const char *name_object(const struct dc_store_directory *f, const char *ending,
                               char ret[NAME_SIZE])
{
    (void)snprintf(ret, NAME_SIZE, "%.*s%s", get_volume_len(f->store->name), f->store->name,
                   ending);
    return ret;
}

/* --- The source and the base --- */

/*
 * Names the pushed disk by host and path. Symbolic links within /dev are not resolved, because
 * kernel names such as dm-7 are reused for other disks.
 */
static char *name_source(const char *path)
{
    char host[HOST_NAME_MAX + 1] = "", real[PATH_MAX];

    if (gethostname(host, sizeof host - 1) != 0 || !realpath(path, real))
        return NULL;
    return dc_asprintf("%s:%s", host,
                       dc_starts_with(path, "/dev/") && dc_starts_with(real, "/dev/") ? path
                                                                                      : real);
}

int dc_standalone_identify_source(const char *path, const char *id,
                                  char ret[DC_PUSH_SOURCE_SIZE], struct dc_err *err)
{
    dc_autofree char *name = id ? strdup(id) : name_source(path);
    char hash[DC_SHA256_HEX];

    if (!name)
        return dc_fail(err, DC_DEVICE, errno, "DISK %s", path);
    if (dc_sha256_hex(name, strlen(name), hash, err) != 0)
        return -1;
    (void)snprintf(ret, DC_PUSH_SOURCE_SIZE, "%.16s %.230s", hash, name);
    return 0;
}

static char *resolve_sibling(const struct dc_store_directory *f, const char *name)
{
    return dc_store_resolve_links(
        &(struct dc_store_call){.store = f->store, .directory = "../", .name = name});
}

const char *dc_standalone_resolve_base(const struct dc_store_directory *f, const char *since,
                                       char buffer[DC_CHAIN_NAME + 1], struct dc_err *why_not)
{
    dc_autofree char *real =
        since && dc_chain_is_name(since) ? resolve_sibling(f, since) : NULL;

    if (!real)
        return since;
    if (!dc_chain_is_name(real)) {
        (void)dc_fail(why_not, DC_PRECONDITION, 0,
                      "it is a symbolic link to %s, but a base must be next to the new backup, "
                      "and have a name of letters, digits, '.', '-' and '_'",
                      real);
        return NULL;
    }
    (void)snprintf(buffer, DC_CHAIN_NAME + 1, "%s", real);
    return buffer;
}

/* --- Backups that need the target --- */

struct dependant_search {
    const struct dc_store_directory *directory;
    char index[NAME_SIZE];
    /* The target directory as other indexes reference it, such as "../monday/". */
    char path[NAME_SIZE];
};

/*
 * Returns whether `text`, an index or ETag list, references the directory being pushed to.
 * Resolves symbolic links, because releases up to 0.4 recorded a base backup by the link's
 * name.
 */
static bool references_target(const struct dependant_search *s, const char *text)
{
    char name[NAME_SIZE];

    for (const char *at = text; (at = strstr(at, "../"));) {
        at += strlen("../");
        (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(at, "/"), at);
        dc_autofree char *real = resolve_sibling(s->directory, name);

        (void)snprintf(name, sizeof name, "../%s/", real ? real : "");
        if (strcmp(name, s->path) == 0)
            return true;
    }
    return strstr(text, s->path) != NULL;
}

/*
 * Fails if o is a sibling backup's index that references the target. Chains only reference
 * their own volume, so other volumes' indexes are skipped. A newer index may reference
 * anything.
 */
static int check_neighbour(void *arg, const struct dc_object *o, struct dc_err *err)
{
    const struct dependant_search *s = arg;
    const char *slash = strchr(o->name, '/');
    struct dc_store_directory there = *s->directory;
    dc_autofree char *index = NULL, *etags = NULL;
    char name[NAME_SIZE];

    if (!slash || strcmp(slash + 1, s->index) != 0)
        return 0;
    const int len = (int)(slash - o->name);
    (void)snprintf(there.path, sizeof there.path, "../%.*s/", len, o->name);
    if (strcmp(there.path, s->path) == 0)
        return 0;
    /* If the index is encrypted, read its ETag list instead. */
    if (dc_directory_read(&there, s->index, &index, err) != 0 ||
        (!dc_starts_with(index, "decant-chain ") &&
         dc_directory_read(&there, name_object(&there, DC_BACKUP_ETAGS, name), &etags, err) !=
             0))
        return -1;
    if (!dc_is_newer_format(index) && !references_target(s, etags ? etags : index))
        return 0;
    return dc_fail(err, DC_EXISTS, 0,
                   "%s cannot be replaced, because backup %.*s depends on it. Push to a new "
                   "directory, and delete old backups with decant backups prune",
                   dc_directory_object_path(s->directory, s->directory->store->name), len,
                   o->name);
}

static int check_neighbours(struct dependant_search *s, struct dc_err *err)
{
    struct dc_store *store = s->directory->store;
    const char *path = store->path + store->bucket_len;
    const struct dc_store_directory parent = {.store = store, .path = "../"};

    if (!path[0]) /* No index can reference the root of a bucket. */
        return 0;
    const char *slash = memrchr(path, '/', strlen(path) - 1);
    (void)snprintf(s->path, sizeof s->path, "../%s", slash ? slash + 1 : path);
    if (dc_store_run(&DC_DIRECTORY_CALL(&parent, LIST, "", .deep = true, .levels = 1),
                     check_neighbour, s, err) == 0)
        return 0;
    return err->kind == DC_EXISTS
               ? -1
               : dc_wrap(err, "the target exists, and other backups may depend on it");
}

static int check_hold(const struct dc_store_directory *f, struct dc_err *err)
{
    bool is_held;

    if (dc_directory_has_object(f, DC_BACKUP_HOLD, &is_held, err) != 0)
        return -1;
    if (!is_held)
        return 0;
    return dc_fail(err, DC_EXISTS, 0,
                   "%s cannot be replaced, because the backup is on hold. Push to a new "
                   "directory, or delete its " DC_BACKUP_HOLD,
                   dc_directory_object_path(f, f->store->name));
}

/* Fails if a later release wrote `text`, the contents of the object `name` or NULL (I32). */
static int check_format(const struct dc_store_directory *f, const char *name, const char *text,
                        struct dc_err *err)
{
    if (!text || !dc_is_newer_format(text))
        return 0;
    return dc_fail(err, DC_EXISTS, 0,
                   "%s cannot be replaced, because a later version of Decant wrote it. Push to "
                   "a new directory",
                   dc_directory_object_path(f, name));
}

int dc_standalone_check_target(const struct dc_store_directory *f, bool *ret_replaces,
                               struct dc_err *err)
{
    const bool is_chain = dc_ends_with(f->store->name, DC_CHAIN_ENDING);
    struct dependant_search s = {.directory = f};
    dc_autofree char *index = NULL;
    char name[NAME_SIZE];
    bool exists = false;

    *ret_replaces = false;
    if (get_volume_len(f->store->name) == 0)
        return 0;
    if (dc_directory_has_object(f, name_object(f, DC_CHAIN_ENDING, s.index), ret_replaces,
                                err) != 0)
        return -1;
    if (!is_chain && *ret_replaces) {
        if (dc_directory_has_object(f, f->store->name, &exists, err) != 0)
            return -1;
        return !exists ? 0
                       : dc_fail(err, DC_EXISTS, 0,
                                 "%s cannot be replaced, because the complete backup %s "
                                 "depends on it. Use another name",
                                 dc_directory_object_path(f, f->store->name), s.index);
    }
    /* Later backups need the blocks even if their index is lost. */
    if (!*ret_replaces &&
        dc_directory_has_object(f, name_object(f, DC_BACKUP_ETAGS, name), &exists, err) != 0)
        return -1;
    if (!*ret_replaces && !exists)
        return 0;
    if (check_hold(f, err) != 0 ||
        (*ret_replaces && dc_directory_read(f, s.index, &index, err) != 0) ||
        check_format(f, s.index, index, err) != 0)
        return -1;
    return check_neighbours(&s, err);
}

/* --- The marker --- */

int dc_standalone_write_marker(const struct dc_store_directory *f, const char *blocks,
                               const char *since, const char *source, bool is_tree,
                               struct dc_err *err)
{
    dc_autobuf struct dc_buf text = DC_BUF(DC_MARKER_MAX);
    struct dc_directory_record record = {0};
    char name[NAME_SIZE];
    dc_autofree char *earlier = NULL; /* the marker that this one replaces */
    bool is_owned, is_marked;

    if (dc_directory_has_object(f, DC_BACKUP_OWNER, &is_owned, err) != 0)
        return -1;
    if (is_owned)
        return 0;
    if (dc_directory_has_object(f, name_object(f, DC_BACKUP_PUSH, name), &is_marked, err) !=
            0 ||
        (is_marked && dc_directory_read(f, name, &earlier, err) != 0) ||
        check_format(f, name, earlier, err) != 0)
        return -1;
    record.time_s = dc_store_now(f->store);
    record.clock_ms = dc_clock_wall_ms();
    (void)snprintf(record.since, sizeof record.since, "%s", since ? since : "");
    dc_marker_begin(&text, DC_PUSH_OWNER, "decant push");
    /* Objects are deleted in this order, so what is left never looks complete. */
    dc_marker_add_line(&text, DC_MARKER_OBJECT, f->store->name);
    for (size_t i = 0; i < DC_LEN(block_endings); i++)
        if (strcmp(name_object(f, block_endings[i], name), blocks) == 0 ||
            (earlier && dc_marker_has_object(earlier, name)))
            dc_marker_add_line(&text, DC_MARKER_OBJECT, name);
    dc_marker_add_line(&text, DC_MARKER_OBJECT, name_object(f, DC_BACKUP_ETAGS, name));
    dc_marker_add_record(&text, &record);
    dc_marker_add_line(&text, DC_MARKER_CONTENT, is_tree ? "files" : "disk");
    dc_marker_add_line(&text, DC_MARKER_SOURCE, source);
    if (dc_marker_end(&text, err) != 0)
        return -1;
    return dc_put_text(
        f, &text, &(struct dc_written_object){.name = name_object(f, DC_BACKUP_PUSH, name)},
        err);
}
