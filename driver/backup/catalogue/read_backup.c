// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/read_backup.c - determines a backup's state and dependencies without reading its
 * data blocks.
 */
#include "catalogue/read_backup.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "age/age.h"
#include "base/num.h"
#include "base/text/secret_text.h"
#include "base/text/text.h"
#include "base/text/text_list.h"
#include "base/time/retention.h"
#include "catalogue/catalogue.h"
#include "chain/backup_names.h"
#include "chain/format_version.h"
#include "chain/index.h"
#include "chain/lineage.h"
#include "chain/losses.h"
#include "chain/manifests_header.h"
#include "push/ownership/standalone.h"
#include "push/pending_record.h"
#include "store/directory/directory.h"

#define NAME_SIZE (DC_CHAIN_NAME + 32)
/*
 * A store may return 5xx for a single lost object. More such errors than this are treated as an
 * outage.
 */
#define OUTAGES_MAX   2u
#define KEPT_TEXT_MAX (16 * DC_KIB)
#define GZIP_MAGIC    0x1f
/* The cache has no room for more. */
#define KEPT_TEXTS_MAX (8 * DC_MIB)

/* Appends a name to the array, unless it is invalid or already present. */
static int add_name(json_t *names, const char *text, size_t len, struct dc_err *err)
{
    char name[NAME_SIZE];

    (void)snprintf(name, sizeof name, "%.*s", (int)DC_MIN(len, sizeof name), text);
    if (!dc_chain_is_name(name) || dc_json_strings_contain(names, name) ||
        json_array_append_new(names, json_string(name)) == 0)
        return 0;
    return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
}

/*
 * Records that b depends on the backup named by the first component of `path`. If the path goes
 * through a symbolic link, b also depends on the backup that the link points to.
 */
static int add_dependency(const struct dc_catalogue *c, struct dc_backup *b, const char *path,
                          struct dc_err *err)
{
    errno = 0;
    dc_autofree char *real = path[0] ? dc_catalogue_resolve_links(c, path) : NULL;
    const char *const paths[] = {path, real};
    char name[NAME_SIZE];

    if (errno == ENOMEM)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    for (size_t i = 0; i < DC_LEN(paths) && paths[i]; i++) {
        (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(paths[i], "/"), paths[i]);
        if ((dc_chain_is_name(name) ||
             (name[0] && dc_listing_has_directory(&c->listing, name))) &&
            strcmp(name, b->name) != 0 && !dc_json_strings_contain(b->needs, name) &&
            json_array_append_new(b->needs, json_string(name)) != 0)
            return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    }
    return 0;
}

/* Returns the listing entry of the object VOLUME + ENDING, or NULL. */
static const struct dc_listed_object *find_object(const struct dc_backup *b, const char *volume,
                                                  const char *ending, char ret_name[NAME_SIZE])
{
    (void)snprintf(ret_name, NAME_SIZE, "%s%s", volume, ending);
    return dc_directory_find(b->objects, ret_name);
}

/* Records a problem and the resulting state, unless one is already recorded. */
__attribute__((format(printf, 3, 4))) static void record_problem(struct dc_backup *b,
                                                                 enum dc_backup_state state,
                                                                 const char *format, ...)
{
    char text[sizeof b->problem];
    va_list args;

    if (b->problem[0])
        return;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    (void)dc_escape_unprintable(text, b->problem, sizeof b->problem);
    b->state = state;
}

/* A later release may record dependencies in a way that this one does not know. */
static void mark_newer(struct dc_backup *b)
{
    b->is_newer = b->needs_unknown = true;
}

/*
 * Marks the backup as unreadable and clears the error, so that one denied, archived or just
 * deleted object does not hide the other backups. Returns -1 for other errors.
 */
static int tolerate_read_error(struct dc_catalogue *c, struct dc_backup *b, struct dc_err *err)
{
    if (err->kind != DC_NOT_FOUND && err->kind != DC_DENIED && err->kind != DC_UNSUPPORTED &&
        (err->kind != DC_REMOTE || ++c->outages > OUTAGES_MAX))
        return -1;
    if (!b->problem[0])
        b->error_kind = err->kind == DC_UNSUPPORTED ? DC_DENIED : err->kind;
    record_problem(b, DC_BACKUP_UNREADABLE, "%s", err->msg);
    dc_err_clear(err);
    return 0;
}

/*
 * Reads a small object, using the cache if possible. *ret stays NULL if it is missing,
 * unreadable or in a newer format.
 */
static int read_text(struct dc_catalogue *c, struct dc_backup *b, const char *object,
                     char **ret, struct dc_err *err)
{
    const struct dc_store_prefix prefix = dc_catalogue_prefix(c, b);

    if (!dc_directory_find(b->objects, object))
        return 0;
    const char *known = json_string_value(json_object_get(b->cached_objects, object));
    if (known)
        return (*ret = strdup(known)) ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    dc_autobuf struct dc_buf text = DC_BUF(DC_MIB);
    if (dc_prefetch_load(&c->prefetch, &prefix, b->objects, object, &text, err) != 0)
        return tolerate_read_error(c, b, err);
    *ret = dc_steal(text.data);
    if (dc_is_newer_format(*ret)) {
        free(dc_steal(*ret));
        mark_newer(b);
        return 0;
    }
    if (b->cached_objects && strlen(*ret) <= KEPT_TEXT_MAX &&
        c->cached_bytes < KEPT_TEXTS_MAX) {
        (void)dc_json_put(b->cached_objects, object, json_string(*ret));
        c->cached_bytes += strlen(*ret);
    }
    return 0;
}

/* Reduces a record to the text that describes the volume's index, which a push may replace. */
static int resolve_record(struct dc_catalogue *c, struct dc_backup *b, const char *index,
                          char *text, struct dc_err *err)
{
    const struct dc_store_prefix prefix = dc_catalogue_prefix(c, b);

    return dc_pending_resolve(&prefix, index, text, err) == 0 ? 0
                                                              : tolerate_read_error(c, b, err);
}

/* --- The ownership marker --- */

static void parse_marker_record(struct dc_backup *b, const char *mark)
{
    const int64_t named_s = dc_retention_parse_name_time(b->name);

    dc_marker_parse_record(mark, &b->record);
    if (b->record.time_s > 0)
        b->time_s = named_s > 0 ? DC_MIN(named_s, b->record.time_s) : b->record.time_s;
}

static int parse_lineages(struct dc_backup *b, const char *mark, struct dc_err *err)
{
    char line[NAME_SIZE + DC_LINEAGE_SIZE];

    for (const char *at = mark; (at = strstr(at, DC_MARKER_LINEAGE)); at++) {
        char *lineage = line;

        dc_marker_get_value(at, DC_MARKER_LINEAGE, line, sizeof line);
        const char *volume = strsep(&lineage, " ");
        if (!b->lineages)
            b->lineages = json_object();
        if (lineage && !dc_json_put(b->lineages, volume, json_string(lineage)))
            return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    }
    return 0;
}

static int parse_marker(const struct dc_catalogue *c, struct dc_backup *b, const char *mark,
                        struct dc_err *err)
{
    char name[NAME_SIZE];

    parse_marker_record(b, mark);
    b->is_being_deleted = dc_marker_is_deleting(mark);
    /*
     * Anyone could have added encrypted manifests next to the plain ones that the marker lists.
     * If a key is given, though, only encrypted manifests count.
     */
    if (!c->top.key && dc_directory_find(b->objects, DC_BACKUP_MANIFESTS) &&
        dc_marker_has_object(mark, DC_BACKUP_MANIFESTS))
        b->encrypted = false;
    for (const char *at = mark; (at = strstr(at, DC_MARKER_OBJECT)); at++) {
        dc_marker_get_value(at, DC_MARKER_OBJECT, name, sizeof name);
        if (dc_ends_with(name, DC_CHAIN_ENDING) &&
            add_name(b->volumes, name, strlen(name) - strlen(DC_CHAIN_ENDING), err) != 0)
            return -1;
    }
    return parse_lineages(b, mark, err);
}

/*
 * Derives the volume names from the object names, because the marker may be unreadable, and
 * version 0.1.0 wrote none. Only its index completes a pushed volume.
 */
static int find_unmarked_volumes(struct dc_backup *b, struct dc_err *err)
{
    static const char *const endings[] = {DC_CHAIN_ENDING, DC_CHAIN_CHANGES,
                                          DC_CHAIN_CHANGES DC_AGE_ENDING};
    const size_t n_endings = b->is_pushed ? 1 : DC_LEN(endings);

    dc_directory_foreach (b->objects, o)
        for (size_t i = 0; i < n_endings; i++)
            if (dc_ends_with(o->name, endings[i]) &&
                add_name(b->volumes, o->name, strlen(o->name) - strlen(endings[i]), err) != 0)
                return -1;
    return 0;
}

/*
 * Parses the marker that "decant push" wrote for one volume. The time and source are stored per
 * volume, because the volumes of a backup directory are pushed separately.
 */
static int parse_push_marker(struct dc_backup *b, const char *marker, const char *text,
                             struct dc_err *err)
{
    char source[DC_SOURCE_ID_SIZE];

    dc_marker_parse_owner(text, marker, &b->owner);
    parse_marker_record(b, text);
    dc_marker_get_value(text, DC_MARKER_SOURCE, source, sizeof source);
    if (!b->pushes)
        b->pushes = json_object();

    json_t *push = json_pack("{sI sI}", "time", (json_int_t)b->record.time_s, "clock",
                             (json_int_t)b->record.clock_ms);
    if (json_object_setn_new_nocheck(b->pushes, marker, strlen(marker) - strlen(DC_BACKUP_PUSH),
                                     push) != 0 ||
        (source[0] && !dc_json_put(push, "source", json_string(source))))
        return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    return 0;
}

/*
 * Reads the marker that "decant push" wrote for one volume. A volume without an index counts as
 * missing: it is still being pushed, or its push was interrupted.
 */
static int read_push_marker(struct dc_catalogue *c, struct dc_backup *b, const char *marker,
                            struct dc_err *err)
{
    const size_t len = strlen(marker) - strlen(DC_BACKUP_PUSH);
    dc_autofree char *text = NULL;
    char index[NAME_SIZE];

    if (read_text(c, b, marker, &text, err) != 0)
        return -1;
    b->is_being_deleted &= text && dc_marker_is_deleting(text);
    (void)snprintf(index, sizeof index, "%.*s" DC_CHAIN_ENDING, (int)len, marker);
    if (resolve_record(c, b, index, text, err) != 0 ||
        (text && parse_push_marker(b, marker, text, err) != 0))
        return -1;
    if (dc_directory_find(b->objects, index))
        return 0;
    if (add_dependency(c, b, b->record.since, err) != 0)
        return -1;
    return add_name(b->missing, marker, len, err);
}

/*
 * A pushed backup has an owner, and so can be pruned, only if each of its volumes has a marker.
 */
static int read_push_markers(struct dc_catalogue *c, struct dc_backup *b, struct dc_err *err)
{
    char marker[NAME_SIZE];
    const json_t *item;
    size_t i;

    b->is_being_deleted = true;
    dc_directory_foreach (b->objects, o)
        if (dc_ends_with(o->name, DC_BACKUP_PUSH) && read_push_marker(c, b, o->name, err) != 0)
            return -1;
    b->is_being_deleted &= b->pushes != NULL;
    json_array_foreach (b->volumes, i, item)
        if (!find_object(b, json_string_value(item), DC_BACKUP_PUSH, marker))
            b->owner = (struct dc_prefix_owner){0};
    return 0;
}

int dc_backup_read_marker(struct dc_catalogue *c, struct dc_backup *b, struct dc_err *err)
{
    dc_autofree char *mark = NULL;

    if (b->volumes)
        return 0;
    b->volumes = json_array();
    if (read_text(c, b, DC_BACKUP_OWNER, &mark, err) != 0)
        return -1;
    if (mark)
        dc_marker_parse_owner(mark, DC_BACKUP_OWNER, &b->owner);
    if (mark && b->owner.owner[0] && parse_marker(c, b, mark, err) != 0)
        return -1;
    return json_array_size(b->volumes) > 0 ? 0 : find_unmarked_volumes(b, err);
}

/* --- The manifests --- */

/*
 * Parses the list of missing volumes, such as "data, logs and 3 more", from the manifests'
 * first line.
 */
static int parse_missing_volumes(struct dc_backup *b, const char *text, struct dc_err *err)
{
    if (!dc_starts_with(text, DC_MANIFESTS_PARTIAL))
        return 0;
    for (const char *at = text + strlen(DC_MANIFESTS_PARTIAL);; at += strlen(", ")) {
        const size_t len = strcspn(at, ", \n");

        if (add_name(b->missing, at, len, err) != 0)
            return -1;
        at += len;
        if (!dc_starts_with(at, ", "))
            return 0;
    }
}

/* The marker is written first, so it also lists the volumes that could not be read later. */
static void drop_missing_volumes(struct dc_backup *b)
{
    for (size_t i = json_array_size(b->volumes); i-- > 0;)
        if (dc_json_strings_contain(b->missing,
                                    json_string_value(json_array_get(b->volumes, i))))
            (void)json_array_remove(b->volumes, i);
}

static int read_manifests(struct dc_catalogue *c, struct dc_backup *b, struct dc_err *err)
{
    DC_AUTO(dc_secret_free) char *text = NULL;
    struct dc_err flaw = {0};

    if (dc_catalogue_open_manifests(c, b, &text, &flaw, err) != 0)
        return tolerate_read_error(c, b, err);
    if (text) {
        b->losses = dc_losses_of_backup(text, b->record.indications);
        if (parse_missing_volumes(b, text, err) != 0)
            return -1;
        drop_missing_volumes(b);
        return 0;
    }
    if (flaw.kind == DC_UNSUPPORTED)
        mark_newer(b);
    if (flaw.kind == DC_DENIED)
        b->error_kind = DC_DENIED;
    record_problem(b, flaw.kind == DC_DENIED ? DC_BACKUP_NEEDS_KEY : DC_BACKUP_DAMAGED,
                   "%s: %s", dc_backup_manifests_name(b), flaw.msg);
    return 0;
}

/* --- The indexes --- */

struct index_head {
    struct dc_call_range range;
    struct dc_chain_parser parser;
    struct dc_chain_index index;
    struct dc_err damage;
    /* The first bytes of the index, which name its key if it is encrypted. */
    char start[DC_KIB];
};

static int parse_head(struct dc_call_range *range, const void *data, size_t len,
                      struct dc_err *err)
{
    struct index_head *h = dc_container_of(range, struct index_head, range);

    (void)err;
    if (range->at < sizeof h->start - 1 && len > 0)
        memcpy(h->start + range->at, data,
               DC_MIN(len, sizeof h->start - 1 - (size_t)range->at));
    if (h->damage.kind == DC_OK)
        (void)dc_chain_parse(&h->parser, data, len, &h->damage);
    return 0;
}

static void free_index_head(struct index_head *h)
{
    dc_chain_parser_done(&h->parser);
    dc_chain_index_done(&h->index);
}

static int load_index_head(const struct dc_catalogue *c, const struct dc_backup *b,
                           const struct dc_listed_object *listed, struct index_head *h,
                           struct dc_err *err)
{
    const struct dc_store_prefix prefix = dc_catalogue_prefix(c, b);
    const uint64_t size = listed->size;

    while (h->range.at == h->range.end && h->range.end < size && h->index.n_blocks == 0 &&
           h->damage.kind == DC_OK) {
        h->range.end = DC_MIN(size, h->range.end + DC_INDEX_PIECE);
        if (dc_prefetch_read(&c->prefetch, &prefix, listed, &h->range, err) != 0)
            return -1;
    }
    if (h->damage.kind == DC_OK && (h->range.end == size || h->index.n_blocks == 0))
        (void)dc_chain_parse_end(&h->parser, &h->damage);
    return h->damage.kind == DC_NO_MEMORY ? dc_fail(err, DC_NO_MEMORY, 0, "index of a chain")
                                          : 0;
}

/*
 * A listing does not follow symbolic links, so this looks up an object that it lacks. Sets *ret
 * to the object's size if it exists.
 */
static int measure_linked_object(const struct dc_catalogue *c, const char *path, int64_t *ret,
                                 struct dc_err *err)
{
    struct dc_store_call call = DC_PREFIX_CALL(&c->top, STAT, path);

    if (call.store->type != &dc_store_directory)
        return 0;
    if (dc_store_run(&call, NULL, NULL, err) == 0) {
        *ret = (int64_t)call.object.size;
        return 0;
    }
    if (err->kind != DC_NOT_FOUND)
        return -1;
    dc_err_clear(err);
    return 0;
}

static void record_denied_base(const struct dc_catalogue *c, struct dc_backup *b,
                               const char *base)
{
    if (c->trusts_denied_bases || b->problem[0])
        return;
    b->error_kind = DC_DENIED;
    record_problem(
        b, DC_BACKUP_UNREADABLE,
        "%s needs backup %s, which these credentials may not list. Allow them to list "
        "all backups at this URL",
        b->name, base);
}

/*
 * Checks that an object referenced by an index ("NAME" or "../DIRECTORY/NAME") exists with the
 * right size, and records the dependency.
 */
static int check_object(const struct dc_catalogue *c, struct dc_backup *b,
                        const struct dc_chain_object *o, struct dc_err *err)
{
    const char *slash = strrchr(o->reference, '/');
    const char *directory = slash ? strchr(o->reference, '/') + 1 : b->name;
    const size_t len = slash ? (size_t)(slash - directory) : strlen(directory);
    const char *name = slash ? slash + 1 : o->reference;
    const struct dc_directory *objects = dc_listing_find(&c->listing, directory, len);
    const struct dc_listed_object *listed = dc_directory_find(objects, name);
    int64_t size = listed ? (int64_t)listed->size : -1;
    char path[2 * NAME_SIZE];

    (void)snprintf(path, sizeof path, "%.*s/%s", (int)len, directory, name);
    if (objects && objects->is_denied) {
        record_denied_base(c, b, objects->name);
        return add_dependency(c, b, path, err);
    }
    if (!listed && measure_linked_object(c, path, &size, err) != 0)
        return -1;
    /*
     * When reading oldest versions, the index may refer to a newer version than the listed one.
     */
    const bool differs = (uint64_t)size != o->size && !c->top.reads_oldest_version;

    b->is_archived |= listed && listed->is_archived;
    if (size < 0)
        record_problem(b, DC_BACKUP_DAMAGED, "it needs %.*s/%s, which is missing", (int)len,
                       directory, name);
    else if (differs)
        record_problem(b, DC_BACKUP_DAMAGED,
                       "it needs %.*s/%s to be %" PRIu64
                       " bytes long, but its size is %" PRId64,
                       (int)len, directory, name, o->size, size);
    return add_dependency(c, b, path, err);
}

static int check_objects(struct dc_catalogue *c, struct dc_backup *b,
                         const struct dc_chain_index *index, struct dc_err *err)
{
    if (dc_catalogue_list_bases(c, index, err) != 0)
        return -1;
    for (unsigned i = 0; i < index->n_objects; i++)
        if (check_object(c, b, &index->objects[i], err) != 0)
            return -1;
    return 0;
}

/*
 * If the index cannot be read, gets the dependencies from the ETag list stored next to it (see
 * push/incremental/base_backup.h).
 */
static int read_etags(struct dc_catalogue *c, struct dc_backup *b, const char *volume,
                      struct dc_err *err)
{
    static const char line[] = "\n../";
    dc_autofree char *text = NULL;
    char name[NAME_SIZE];

    if (!b->is_incremental)
        return 0;
    if (find_object(b, volume, DC_BACKUP_ETAGS, name) && read_text(c, b, name, &text, err) != 0)
        return -1;
    b->needs_unknown |= !text && dc_backup_is_finished(b);
    (void)find_object(b, volume, DC_CHAIN_ENDING, name);
    if (resolve_record(c, b, name, text, err) != 0)
        return -1;
    for (const char *at = text; at && (at = strstr(at, line));) {
        at += strlen(line);
        (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(at, "/\n"), at);
        if (add_dependency(c, b, name, err) != 0)
            return -1;
    }
    return 0;
}

static int read_index(struct dc_catalogue *c, struct dc_backup *b, const char *volume,
                      struct dc_err *err)
{
    DC_AUTO(free_index_head)
    struct index_head h = {
        .range.take = parse_head,
        .parser = {.index = &h.index, .key = b->encrypted ? c->top.key : NULL}};
    char name[NAME_SIZE], whole[NAME_SIZE];
    const struct dc_listed_object *listed = find_object(b, volume, DC_CHAIN_ENDING, name);

    if (!listed) {
        /*
         * An unencrypted full backup needs no index, because its manifests reference the data
         * object directly.
         */
        if (!b->record.since[0] &&
            (find_object(b, volume, ".zst", whole) || find_object(b, volume, ".gz", whole)))
            return 0;
        record_problem(b, DC_BACKUP_DAMAGED, "%s is missing", name);
    } else if (load_index_head(c, b, listed, &h, err) != 0) {
        if (err->kind == DC_UNSUPPORTED) {
            b->is_archived = true;
            dc_err_clear(err);
        } else if (tolerate_read_error(c, b, err) != 0) {
            return -1;
        }
    } else if (h.damage.kind == DC_DENIED && b->is_pushed) {
        b->error_kind = DC_DENIED;
        dc_age_header_key_name(h.start, b->key);
        record_problem(b, DC_BACKUP_NEEDS_KEY, "%s: %s", name, h.damage.msg);
    } else if (h.damage.kind != DC_OK) {
        if (dc_is_newer_format(h.start) || dc_is_newer_format(h.parser.line))
            mark_newer(b);
        record_problem(b, DC_BACKUP_DAMAGED, "%s: %s", name, h.damage.msg);
    } else {
        return check_objects(c, b, &h.index, err);
    }
    return read_etags(c, b, volume, err);
}

/* --- Reading a whole backup --- */

static void apply_cached_summary(struct dc_backup *b)
{
    (void)snprintf(b->key, sizeof b->key, "%s", dc_json_text_or_empty(b->summary, "key"));
    b->losses = (unsigned)dc_json_int(b->summary, "losses");
    json_decref(b->needs);
    b->needs = json_incref(json_object_get(b->summary, "needs"));
}

/* A volume that is pushed later changes the backup, so earlier results do not describe it. */
static void parse_drill_file(struct dc_backup *b, const char *text)
{
    struct dc_drill_file drill;
    const char *volume;
    json_t *push;

    dc_drill_file_parse(text, &drill);
    json_object_foreach (b->pushes, volume, push)
        if (dc_json_int(push, "time") >= drill.tried_s)
            return;
    b->drill = drill;
}

int dc_backup_read(struct dc_catalogue *c, struct dc_backup *b, struct dc_err *err)
{
    dc_autofree char *drill = NULL;
    const json_t *volume;
    size_t i;

    b->missing = json_array();
    b->needs = json_array();
    if (!b->needs)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    if (dc_backup_read_marker(c, b, err) != 0 ||
        read_text(c, b, DC_BACKUP_DRILL_FILE, &drill, err) != 0 ||
        (b->is_pushed && read_push_markers(c, b, err) != 0) ||
        (b->has_manifests && !b->summary && read_manifests(c, b, err) != 0))
        return -1;
    if (drill)
        parse_drill_file(b, drill);
    if (b->summary)
        apply_cached_summary(b);
    json_array_foreach (b->summary ? NULL : b->volumes, i, volume)
        if (read_index(c, b, json_string_value(volume), err) != 0)
            return -1;
    if (json_array_size(b->volumes) == 0)
        record_problem(b, DC_BACKUP_DAMAGED, "it has no volume index");
    if (!dc_backup_is_finished(b)) {
        b->state = DC_BACKUP_UNFINISHED;
        b->problem[0] = '\0';
        return add_dependency(c, b, b->record.since, err);
    }
    /* What looks like damage to this release may be part of the newer format. */
    if (b->is_newer && b->state == DC_BACKUP_DAMAGED) {
        b->problem[0] = '\0';
        b->error_kind = DC_UNSUPPORTED;
        record_problem(b, DC_BACKUP_NEWER, DC_BACKUP_NEWER_TEXT);
    }
    if (b->problem[0])
        return 0;
    b->state = json_array_size(b->missing) > 0 ? DC_BACKUP_PARTIAL : DC_BACKUP_COMPLETE;
    /* It was read without a key, so any encrypted objects belong to another push. */
    if (!c->top.key && !b->is_archived)
        b->encrypted = false;
    return 0;
}

/* --- Access --- */

int dc_backup_check_access(const struct dc_backup *b, struct dc_err *err)
{
    if (b->state == DC_BACKUP_NEEDS_KEY)
        return dc_fail(err, DC_DENIED, 0, "%s/%s", b->name, b->problem);
    if (b->state == DC_BACKUP_NEWER)
        return dc_fail(err, b->error_kind, 0, "%s: %s", b->name, b->problem);
    return b->state == DC_BACKUP_UNREADABLE ? dc_fail(err, b->error_kind, 0, "%s", b->problem)
                                            : 0;
}

int dc_catalogue_check_access(const struct dc_catalogue *c, struct dc_err *err)
{
    const struct dc_backup *refused = NULL;

    dc_catalogue_foreach (c, b) {
        if (!b->needs || !dc_backup_is_finished(b))
            continue;
        if (b->state != DC_BACKUP_UNREADABLE || b->is_archived)
            return 0;
        refused = b;
    }
    return refused ? dc_backup_check_access(refused, err) : 0;
}

/*
 * One sample is enough: an export compresses all volumes the same way, and every object starts
 * with a complete gzip or zstd frame.
 */
int dc_catalogue_detect_compression(const struct dc_catalogue *c, const struct dc_backup *b,
                                    const char **ret, struct dc_err *err)
{
    const struct dc_store_prefix prefix = dc_catalogue_prefix(c, b);
    dc_autofree char *head = NULL;
    const json_t *volume;
    char name[NAME_SIZE];
    size_t i;

    *ret = "zstd";
    json_array_foreach (b->record.time_s > 0 ? NULL : b->volumes, i, volume) {
        if (!head && find_object(b, json_string_value(volume), DC_CHAIN_CHANGES, name) &&
            dc_prefix_read(&prefix, name, &head, err) != 0)
            return -1;
        if (head ? head[0] == GZIP_MAGIC
                 : find_object(b, json_string_value(volume), ".gz", name) != NULL)
            *ret = "gzip";
    }
    return 0;
}
