// SPDX-License-Identifier: Apache-2.0
/*
 * push/ownership/standalone.c - finds the backups that need a push's target, and writes its
 * marker.
 */
#include "push/ownership/standalone.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "chain/backup_names.h"
#include "chain/format_version.h"
#include "decant/cleanup.h"
#include "push/ownership/owner_marker.h"
#include "push/pending_record.h"
#include "push/write_and_verify.h"
#include "store/directory/directory.h"

#define NAME_SIZE  (DC_CHAIN_NAME + 32)
#define MARKER_RUN "\nrun "

static int get_volume_len(const char *name)
{
    return dc_ends_with(name, DC_CHAIN_ENDING) && dc_chain_is_name(name)
               ? (int)(strlen(name) - strlen(DC_CHAIN_ENDING))
               : (int)dc_chain_volume_length(name);
}

/* Builds the name of the pushed volume's object with the given extension. Returns ret. */
static const char *name_object(const struct dc_store_prefix *f, const char *ending,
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

int dc_standalone_identify_source(const char *path, const char *id, char ret[DC_SOURCE_ID_SIZE],
                                  struct dc_err *err)
{
    dc_autofree char *name = id ? strdup(id) : name_source(path);
    char hash[DC_SHA256_HEX];

    if (!name)
        return dc_fail(err, DC_DEVICE, errno, "DISK %s", path);
    if (dc_sha256_hex(name, strlen(name), hash, err) != 0)
        return -1;
    (void)snprintf(ret, DC_SOURCE_ID_SIZE, "%.16s %.230s", hash, name);
    return 0;
}

static char *resolve_sibling(const struct dc_store_prefix *f, const char *name)
{
    return dc_store_resolve_links(
        &(struct dc_store_call){.store = f->store, .directory = "../", .name = name});
}

const char *dc_standalone_resolve_base(const struct dc_store_prefix *f, const char *since,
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
    const struct dc_store_prefix *prefix;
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
        dc_autofree char *real = resolve_sibling(s->prefix, name);

        (void)snprintf(name, sizeof name, "../%s/", real ? real : "");
        if (strcmp(name, s->path) == 0)
            return true;
    }
    return strstr(text, s->path) != NULL;
}

/* Returns whether o is the object `name` of another directory, and sets *ret to that. */
static bool locate_neighbour(const struct dependant_search *s, const struct dc_object *o,
                             const char *name, struct dc_store_prefix *ret)
{
    const char *slash = strchr(o->name, '/');

    if (!slash || strcmp(slash + 1, name) != 0)
        return false;
    *ret = *s->prefix;
    (void)snprintf(ret->path, sizeof ret->path, "../%.*s/", (int)(slash - o->name), o->name);
    return strcmp(ret->path, s->path) != 0;
}

/*
 * Fails if o is a sibling backup's index that references the target. Chains only reference
 * their own volume, so other volumes' indexes are skipped. A newer index may reference
 * anything.
 */
static int check_neighbour(void *arg, const struct dc_object *o, struct dc_err *err)
{
    const struct dependant_search *s = arg;
    struct dc_store_prefix there;
    dc_autofree char *index = NULL, *etags = NULL;
    char name[NAME_SIZE];

    if (!locate_neighbour(s, o, s->index, &there))
        return 0;
    /* If the index is encrypted, read its ETag list instead. */
    if (dc_prefix_read(&there, s->index, &index, err) != 0 ||
        (!dc_starts_with(index, "decant-chain ") &&
         dc_prefix_read(&there, name_object(&there, DC_BACKUP_ETAGS, name), &etags, err) !=
             0) ||
        dc_pending_resolve(&there, s->index, etags, err) != 0)
        return -1;
    if (!dc_is_newer_format(index) && !references_target(s, etags ? etags : index))
        return 0;
    return dc_fail(err, DC_EXISTS, 0,
                   "%s cannot be replaced, because backup %.*s depends on it. Push to a new "
                   "directory, and delete old backups with decant backups prune",
                   dc_prefix_object_path(s->prefix, s->prefix->store->name),
                   (int)strcspn(o->name, "/"), o->name);
}

/* Fails if o is a sibling's ETag list that references the target, in either of its texts. */
static int check_etag_list(void *arg, const struct dc_object *o, struct dc_err *err)
{
    const struct dependant_search *s = arg;
    struct dc_store_prefix there;
    dc_autofree char *etags = NULL;
    char name[NAME_SIZE];

    if (!locate_neighbour(s, o, name_object(s->prefix, DC_BACKUP_ETAGS, name), &there))
        return 0;
    if (dc_prefix_read(&there, name, &etags, err) != 0)
        return -1;
    return references_target(s, etags) ? dc_fail(err, DC_EXISTS, 0, "%s needs it", o->name) : 0;
}

static int check_neighbours(struct dependant_search *s, dc_object_fn *check, struct dc_err *err)
{
    struct dc_store *store = s->prefix->store;
    const char *path = store->path + store->bucket_len;
    const struct dc_store_prefix parent = {.store = store, .path = "../"};

    if (!path[0]) /* No index can reference the root of a bucket. */
        return 0;
    const char *slash = memrchr(path, '/', strlen(path) - 1);
    (void)snprintf(s->path, sizeof s->path, "../%s", slash ? slash + 1 : path);
    if (dc_store_run(&DC_PREFIX_CALL(&parent, LIST, "", .deep = true, .levels = 1), check, s,
                     err) == 0)
        return 0;
    return err->kind == DC_EXISTS
               ? -1
               : dc_wrap(err, "the target exists, and other backups may depend on it");
}

static int check_hold(const struct dc_store_prefix *f, struct dc_err *err)
{
    bool is_held;

    if (dc_prefix_has_object(f, DC_BACKUP_HOLD, &is_held, err) != 0)
        return -1;
    if (!is_held)
        return 0;
    return dc_fail(err, DC_EXISTS, 0,
                   "%s cannot be replaced, because the backup is on hold. Push to a new "
                   "directory, or delete its " DC_BACKUP_HOLD,
                   dc_prefix_object_path(f, f->store->name));
}

/* Fails if a later release wrote `text`, the contents of the object `name` or NULL (I32). */
static int check_format(const struct dc_store_prefix *f, const char *name, const char *text,
                        struct dc_err *err)
{
    if (!text || !dc_is_newer_format(text))
        return 0;
    return dc_fail(err, DC_EXISTS, 0,
                   "%s cannot be replaced, because a later version of Decant wrote it. Push to "
                   "a new directory",
                   dc_prefix_object_path(f, name));
}

/* Reads the volume's marker into *ret, which stays NULL if there is none. */
static int read_marker(const struct dc_store_prefix *f, char **ret, struct dc_err *err)
{
    char name[NAME_SIZE];
    bool exists;

    if (dc_prefix_has_object(f, name_object(f, DC_BACKUP_PUSH, name), &exists, err) != 0 ||
        (exists && dc_prefix_read(f, name, ret, err) != 0))
        return -1;
    return check_format(f, name, *ret, err);
}

/*
 * Checks a single object that is named like the data of the chain `index`. The chain also
 * overwrites and deletes the missing objects that its marker lists.
 */
static int check_single_object(const struct dc_store_prefix *f, const char *index,
                               struct dc_err *err)
{
    dc_autofree char *marker = NULL;
    bool exists;

    if (dc_prefix_has_object(f, f->store->name, &exists, err) != 0 ||
        read_marker(f, &marker, err) != 0)
        return -1;
    if (!exists && !(marker && dc_marker_has_object(marker, f->store->name)))
        return 0;
    return dc_fail(err, DC_EXISTS, 0,
                   "%s cannot be replaced, because the complete backup %s depends on it. Use "
                   "another name",
                   dc_prefix_object_path(f, f->store->name), index);
}

static int check_reserved_name(const struct dc_store_prefix *f, struct dc_err *err)
{
    static const char *const endings[] = {(DC_CHAIN_SECOND DC_CHAIN_ENDING),
                                          DC_CHAIN_TABLE,
                                          DC_BACKUP_ETAGS,
                                          DC_BACKUP_PUSH,
                                          DC_BACKUP_OWNER,
                                          DC_BACKUP_DRILL_FILE};

    for (size_t i = 0; i < DC_LEN(endings); i++)
        if (dc_ends_with(f->store->name, endings[i]))
            return dc_fail(err, DC_PRECONDITION, 0,
                           "%s: %s is reserved for the objects of backups. Use another name",
                           dc_prefix_object_path(f, f->store->name), endings[i]);
    return 0;
}

int dc_standalone_check_target(const struct dc_store_prefix *f, bool *ret_replaces,
                               struct dc_err *err)
{
    const bool is_chain = dc_ends_with(f->store->name, DC_CHAIN_ENDING);
    struct dependant_search s = {.prefix = f};
    dc_autofree char *index = NULL;
    char name[NAME_SIZE];
    bool exists = false;

    *ret_replaces = false;
    if (check_reserved_name(f, err) != 0)
        return -1;
    if (get_volume_len(f->store->name) == 0)
        return 0;
    if (dc_prefix_has_object(f, name_object(f, DC_CHAIN_ENDING, s.index), ret_replaces, err) !=
        0)
        return -1;
    if (!is_chain && *ret_replaces)
        return check_single_object(f, s.index, err);
    /* Later backups need the blocks even if their index is lost. */
    if (!*ret_replaces &&
        dc_prefix_has_object(f, name_object(f, DC_BACKUP_ETAGS, name), &exists, err) != 0)
        return -1;
    if (!*ret_replaces && !exists)
        return 0;
    if (check_hold(f, err) != 0 ||
        (*ret_replaces && dc_prefix_read(f, s.index, &index, err) != 0) ||
        check_format(f, s.index, index, err) != 0)
        return -1;
    return check_neighbours(&s, check_neighbour, err);
}

int dc_standalone_find_late_dependant(const struct dc_store_prefix *f, bool *ret,
                                      struct dc_err *err)
{
    *ret = check_neighbours(&(struct dependant_search){.prefix = f}, check_etag_list, err) != 0;
    if (*ret && err->kind != DC_EXISTS)
        return -1;
    dc_err_clear(err);
    return 0;
}

/* --- The marker --- */

static bool is_name_for_replacement(const char *name, const char *data)
{
    return dc_chain_has_second_stem(name) &&
           strcmp(name + dc_chain_stem_length(name), data + dc_chain_stem_length(data)) == 0;
}

/*
 * Objects are deleted in this order, so what is left never looks complete. Earlier names stay,
 * because a versioned bucket keeps their versions. In such a bucket, releases up to 0.6 delete
 * only what the oldest marker lists, so even that one lists the names for a replacement.
 */
static void add_objects(const struct dc_push_marker *m, struct dc_buf *text)
{
    static const char *const stems[] = {"", DC_CHAIN_SECOND};
    const struct dc_store_prefix *f = m->prefix;
    char ending[32], name[NAME_SIZE];

    dc_marker_add_line(text, DC_MARKER_OBJECT, f->store->name);
    for (size_t stem = 0; stem < DC_LEN(stems); stem++) {
        for (size_t i = 0; i < DC_LEN(dc_chain_data_endings); i++) {
            (void)snprintf(ending, sizeof ending, "%s%s", stems[stem],
                           dc_chain_data_endings[i]);
            if (strcmp(name_object(f, ending, name), m->data) == 0 ||
                strcmp(name, m->old->data) == 0 || is_name_for_replacement(name, m->data) ||
                (m->earlier && dc_marker_has_object(m->earlier, name)))
                dc_marker_add_line(text, DC_MARKER_OBJECT, name);
        }
        (void)snprintf(ending, sizeof ending, "%s" DC_CHAIN_TABLE, stems[stem]);
        dc_marker_add_line(text, DC_MARKER_OBJECT, name_object(f, ending, name));
    }
    /* The probe remains if the credentials may not delete it. */
    (void)name_object(f, DC_PROBE_ENDING, name);
    if (m->access != DC_TARGET_VISIBLE ||
        (m->earlier && dc_marker_has_object(m->earlier, name)))
        dc_marker_add_line(text, DC_MARKER_OBJECT, name);
    dc_marker_add_line(text, DC_MARKER_OBJECT, name_object(f, DC_BACKUP_ETAGS, name));
}

static void begin_marker(const struct dc_push_marker *m, const struct dc_prefix_record *record,
                         struct dc_buf *ret)
{
    dc_buf_free(ret);
    *ret = DC_BUF(DC_MARKER_MAX);
    dc_marker_begin(ret, DC_PUSH_OWNER, "decant push");
    add_objects(m, ret);
    dc_marker_add_record(ret, record);
}

/* Sets m->current. A backup without a marker has the date of its index. */
static int describe_old_backup(struct dc_push_marker *m, struct dc_err *err)
{
    const struct dc_prefix_record record = {.time_s = m->old->index.modified_ms / 1000};
    dc_autobuf struct dc_buf text = {0};

    if (!m->earlier) {
        begin_marker(m, &record, &text);
        if (dc_marker_end(&text, err) != 0)
            return -1;
    }
    m->current = strdup(m->earlier ? m->earlier : text.data);
    if (!m->current)
        return dc_fail(err, DC_NO_MEMORY, 0, "ownership marker");
    return dc_pending_resolve(m->prefix, m->prefix->store->name, m->current, err);
}

static int write_marker(const struct dc_push_marker *m, const char *next_id, struct dc_err *err)
{
    char name[NAME_SIZE];

    if (m->is_owned)
        return 0;
    (void)name_object(m->prefix, DC_BACKUP_PUSH, name);
    if (next_id)
        return dc_pending_write(m->prefix, name, m->current, next_id, m->text.data, err);
    return dc_put_text(m->prefix, &m->text, &(struct dc_written_object){.name = name}, err);
}

static int date_and_write_marker(struct dc_push_marker *m, const char *next_id,
                                 struct dc_err *err)
{
    struct dc_prefix_record record = {.time_s = dc_store_now(m->prefix->store),
                                      .clock_ms = dc_clock_wall_ms()};

    (void)snprintf(record.since, sizeof record.since, "%s", m->since ? m->since : "");
    begin_marker(m, &record, &m->text);
    dc_marker_add_line(&m->text, DC_MARKER_CONTENT, m->is_tree ? "files" : "disk");
    dc_marker_add_line(&m->text, DC_MARKER_SOURCE, m->source);
    dc_marker_add_line(&m->text, MARKER_RUN, m->run);
    if (dc_marker_end(&m->text, err) != 0)
        return -1;
    return m->access == DC_TARGET_HIDDEN ? 0 : write_marker(m, next_id, err);
}

int dc_push_marker_begin(struct dc_push_marker *m, struct dc_err *err)
{
    if (dc_prefix_has_object(m->prefix, DC_BACKUP_OWNER, &m->is_owned, err) != 0 ||
        (!m->is_owned && read_marker(m->prefix, &m->earlier, err) != 0) ||
        (m->old->exists && describe_old_backup(m, err) != 0))
        return -1;
    (void)snprintf(m->run, sizeof m->run, "%08x%08x", arc4random(), arc4random());
    return date_and_write_marker(m, m->old->exists ? DC_PENDING_UNKNOWN : NULL, err);
}

/* Credentials that cannot read the marker cannot see other pushes. */
int dc_push_marker_check(const struct dc_push_marker *m, struct dc_err *err)
{
    dc_autofree char *stored = NULL;

    if (!m->run[0] || m->is_owned)
        return 0;
    if (read_marker(m->prefix, &stored, err) != 0)
        return -1;
    if (!stored || strstr(stored, m->run))
        return 0;
    return dc_fail(err, DC_EXISTS, 0,
                   "%s: another push to it has started, and takes over. Run only one at a time",
                   dc_prefix_object_path(m->prefix, m->prefix->store->name));
}

int dc_push_marker_prepare(struct dc_push_marker *m, const char *index_id, struct dc_err *err)
{
    return dc_push_marker_check(m, err) == 0 ? date_and_write_marker(m, index_id, err) : -1;
}

int dc_push_marker_settle(const struct dc_push_marker *m, struct dc_err *err)
{
    return write_marker(m, NULL, err);
}

void dc_push_marker_done(struct dc_push_marker *m)
{
    free(m->earlier);
    free(m->current);
    dc_buf_free(&m->text);
}
