// SPDX-License-Identifier: Apache-2.0
/* catalogue/catalogue.c - lists the backups below one url, and puts them in order. */
#include "catalogue/catalogue.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "age/age.h"
#include "base/num.h"
#include "base/system/cgroup.h"
#include "base/text/text.h"
#include "base/text/text_list.h"
#include "base/time/retention.h"
#include "chain/backup_names.h"
#include "chain/index.h"
#include "chain/manifests_header.h"
#include "push/store_prefix.h"
#include "store/concurrent_calls.h"
#include "store/directory/directory.h"

#define LEVELS_MAX   16u
#define NAME_SIZE    (DC_CHAIN_NAME + 32)
#define SCHEDULE_MAX 200 /* Snapshot names truncate the schedule name to this length. */
#define TIME_LEN     (sizeof "-20260131-020000" - 1)

/* --- Names --- */

const char *dc_backup_describe_damage(const struct dc_backup *b)
{
    if (b->is_newer)
        return "";
    return b->state == DC_BACKUP_DAMAGED ? b->problem : b->drill.damage;
}

const char *dc_backup_describe_problem(const struct dc_catalogue *c, const struct dc_backup *b)
{
    if (c->top.key && !b->encrypted)
        return "it is not encrypted, so anybody who can write to the bucket could have created "
               "it";
    return b->problem[0] ? b->problem : b->drill.damage;
}

bool dc_backup_is_good(const struct dc_catalogue *c, const struct dc_backup *b)
{
    return (b->state == DC_BACKUP_COMPLETE || b->state == DC_BACKUP_PARTIAL) &&
           !dc_backup_describe_problem(c, b)[0] && !b->drill.is_suspect && !b->is_newer;
}

const char *dc_backup_state_name(const struct dc_backup *b)
{
    static const char *const names[] = {[DC_BACKUP_UNREAD] = "unread",
                                        [DC_BACKUP_UNFINISHED] = "unfinished",
                                        [DC_BACKUP_COMPLETE] = "complete",
                                        [DC_BACKUP_PARTIAL] = "partial",
                                        [DC_BACKUP_DAMAGED] = "damaged",
                                        [DC_BACKUP_NEEDS_KEY] = "needs-key",
                                        [DC_BACKUP_UNREADABLE] = "unreadable",
                                        [DC_BACKUP_NEWER] = "newer",
                                        [DC_BACKUP_GONE] = "gone"};

    if (b->is_newer)
        return names[DC_BACKUP_NEWER];
    if (b->has_manifests && b->drill.damage[0])
        return names[DC_BACKUP_DAMAGED];
    if (b->is_archived && (b->state == DC_BACKUP_COMPLETE || b->state == DC_BACKUP_UNREADABLE))
        return "archived";
    return b->state == DC_BACKUP_COMPLETE && b->losses ? "degraded" : names[b->state];
}

bool dc_backup_is_finished(const struct dc_backup *b)
{
    return b->has_manifests || (b->is_pushed && b->has_index);
}

size_t dc_backup_schedule_len(const char *name)
{
    return strlen(name) > TIME_LEN && dc_retention_parse_name_time(name) > 0
               ? strlen(name) - TIME_LEN
               : 0;
}

bool dc_backup_is_of_schedule(const char *name, const char *schedule)
{
    const size_t len = dc_backup_schedule_len(name);

    return len == strnlen(schedule, SCHEDULE_MAX) && strncmp(name, schedule, len) == 0;
}

bool dc_backup_shares_schedule(const char *name, const char *other)
{
    const size_t len = dc_backup_schedule_len(name);

    return len == dc_backup_schedule_len(other) && strncmp(name, other, len) == 0;
}

struct dc_store_prefix dc_catalogue_prefix(const struct dc_catalogue *c,
                                           const struct dc_backup *backup)
{
    struct dc_store_prefix prefix = c->top;
    const size_t len = strlen(prefix.path);

    (void)snprintf(prefix.path + len, sizeof prefix.path - len, "%s/", backup->name);
    return prefix;
}

char *dc_catalogue_resolve_links(const struct dc_catalogue *c, const char *path)
{
    return dc_store_resolve_links(&DC_PREFIX_CALL(&c->top, STAT, path));
}

/* --- Memory --- */

/* Estimates, which include the allocator's overhead and the data that retention adds. */
#define OBJECT_BYTES        56u /* Without the name and the ETag. */
#define DIRECTORY_BYTES     256u
#define NESTED_BACKUP_BYTES 640u
#define BACKUP_BYTES        (4 * DC_KIB)

/* Returns what all catalogues of this process may take together, or 0 if there is no limit. */
static uint64_t get_memory_budget(void)
{
    return dc_get_memory_limit() / 4 * 3;
}

static bool fits_budget(struct dc_memory_account *account, uint64_t bytes)
{
    const uint64_t budget = get_memory_budget();

    (void)account;
    return budget == 0 || bytes <= budget;
}

int dc_catalogue_reserve_memory(struct dc_catalogue *c, uint64_t bytes, struct dc_err *err)
{
    static struct dc_memory_account account = {.may_use = fits_budget};

    c->memory.account = &account;
    if (dc_memory_grow(&c->memory, c->memory.bytes + bytes, &(struct dc_err){0}) == 0)
        return 0;
    return dc_fail(err, DC_NO_MEMORY, 0,
                   "the list of backups needs more than the %" PRIu64
                   " MiB that the memory limit allows for it. Raise the limit, or run decant "
                   "backups prune on a computer with more memory. A backup that is selected by "
                   "name can still be restored",
                   (uint64_t)(get_memory_budget() / DC_MIB));
}

/* --- Listing --- */

struct listing {
    struct dc_catalogue *catalogue;
    bool is_below; /* The versions in a subdirectory are being listed. */
};

static bool identifies_backup(const char *name)
{
    return dc_backup_is_manifests(name) || dc_ends_with(name, DC_BACKUP_PUSH);
}

/*
 * Records one backup of each schedule in each prefix. None may be left out, because a PVC
 * starts empty only if its schedule has no backup below the URL.
 */
static int record_nested_backup(struct listing *l, const char *path, struct dc_err *err)
{
    const char *name = strrchr(path, '/');
    const char *directory = memrchr(path, '/', (size_t)(name - path));
    const size_t prefix_len = (size_t)(directory - path);
    json_t *all = l->catalogue->nested_backups;
    char backup[NAME_SIZE];

    if (!identifies_backup(name + 1) && strcmp(name + 1, DC_BACKUP_OWNER) != 0)
        return 0;
    (void)snprintf(backup, sizeof backup, "%.*s", (int)(name - directory - 1), directory + 1);
    const size_t schedule_len = dc_backup_schedule_len(backup);
    const json_t *schedules = json_object_getn(all, path, prefix_len);

    if (json_object_getn(schedules, backup, schedule_len))
        return 0;
    /* If this fails, so does the next call. */
    if (!schedules)
        (void)json_object_setn_new_nocheck(all, path, prefix_len, json_object());
    if (json_object_setn_new_nocheck(json_object_getn(all, path, prefix_len), backup,
                                     schedule_len, json_string_nocheck(backup)) != 0)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    return dc_catalogue_reserve_memory(l->catalogue, NESTED_BACKUP_BYTES, err);
}

/* Returns the memory that a new object adds to its directory, and records it there. */
static uint64_t count_object(struct dc_directory *d, const char *name, const char *etag)
{
    uint64_t bytes = OBJECT_BYTES + strlen(name) + strlen(etag);

    if (d->n == 1)
        bytes += DIRECTORY_BYTES;
    if (d->is_counted_as_backup)
        return bytes;
    d->is_counted_as_backup = identifies_backup(name) || strcmp(name, DC_BACKUP_OWNER) == 0 ||
                              dc_ends_with(name, DC_CHAIN_ENDING);
    return d->is_counted_as_backup ? bytes + BACKUP_BYTES : bytes;
}

static int add_object(struct dc_catalogue *c, const char *directory, const char *name,
                      const struct dc_object *o, struct dc_err *err)
{
    struct dc_directory *d = dc_listing_add(&c->listing, directory, strlen(directory));
    const size_t n = d ? d->n : 0;

    if (!d || !dc_directory_put(d, name, o))
        return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    return d->n > n ? dc_catalogue_reserve_memory(c, count_object(d, name, o->etag), err) : 0;
}

static int record_object(void *arg, const struct dc_object *o, struct dc_err *err)
{
    const char *path = o->name;
    struct listing *l = arg;
    const char *slash = strchr(path, '/'), *name = slash ? slash + 1 : path;
    char directory[NAME_SIZE];

    (void)snprintf(directory, sizeof directory, "%.*s", slash ? (int)(slash - path) : 0, path);
    l->catalogue->is_in_backup |= !slash && identifies_backup(name);
    if (strchr(name, '/'))
        return record_nested_backup(l, path, err);
    if (!dc_prefix_is_plain_name(name) || (slash && !dc_prefix_is_listed_name(directory)))
        return 0;
    return add_object(l->catalogue, directory, name, o, err);
}

/*
 * Records an object version. Versions arrive newest first, so the oldest wins. Holds and
 * restore test results are skipped, because they change over time.
 */
static int record_version(void *arg, const struct dc_object *v, struct dc_err *err)
{
    struct listing *l = arg;

    if (v->kind != DC_OBJECT_DIRECTORY)
        return v->kind == DC_OBJECT_DELETE_MARKER || dc_ends_with(v->name, DC_BACKUP_HOLD) ||
                       dc_ends_with(v->name, DC_BACKUP_DRILL_FILE)
                   ? 0
                   : record_object(arg, v, err);
    if (l->is_below)
        return 0;
    l->is_below = true;
    const int rc = dc_prefix_list_versions(&l->catalogue->top, v->name, record_version, l, err);
    l->is_below = false;
    return rc;
}

static bool is_volume_object(const char *name)
{
    return dc_ends_with(name, DC_CHAIN_ENDING) || dc_ends_with(name, DC_CHAIN_CHANGES) ||
           dc_ends_with(name, ".zst") || dc_ends_with(name, ".gz") ||
           (dc_ends_with(name, DC_AGE_ENDING) && !dc_backup_is_manifests(name));
}

/* Fills *ret from a directory's listing. Returns false if the directory is not a backup. */
static bool describe_directory(const struct dc_directory *d, struct dc_backup *ret)
{
    struct dc_backup b = {
        .name = d->name, .objects = d, .held = dc_directory_find(d, DC_BACKUP_HOLD)};
    const bool is_owned = dc_directory_find(d, DC_BACKUP_OWNER);
    const int64_t named_s = dc_retention_parse_name_time(d->name);

    dc_directory_foreach (d, object) {
        const char *name = object->name;
        const int64_t modified_s = object->modified_s;

        if (!b.has_manifests && strcmp(name, DC_BACKUP_DRILL_FILE) != 0)
            b.stored_s =
                dc_backup_is_manifests(name) ? modified_s : DC_MAX(b.stored_s, modified_s);
        b.has_manifests = b.has_manifests || dc_backup_is_manifests(name);
        b.has_index |= dc_ends_with(name, DC_CHAIN_ENDING);
        /*
         * Older versions of "decant push" wrote an ETag list but no marker. Exports also write
         * the list, and are excluded below because they have an owner.
         */
        b.is_pushed |=
            dc_ends_with(name, DC_BACKUP_PUSH) || dc_ends_with(name, DC_BACKUP_ETAGS);
        b.encrypted = b.encrypted || dc_ends_with(name, DC_AGE_ENDING);
        b.is_incremental |= dc_ends_with(name, DC_CHAIN_CHANGES) ||
                            dc_ends_with(name, DC_CHAIN_CHANGES DC_AGE_ENDING);
        b.is_archived |= is_volume_object(name) && object->is_archived;
        if (is_volume_object(name))
            b.bytes += object->size;
    }
    b.is_pushed &= !is_owned && !b.has_manifests;
    /* Go by the manifests, since unrelated .age files may be in the directory. */
    if (b.has_manifests)
        b.encrypted = dc_directory_find(d, DC_BACKUP_MANIFESTS_AGE);
    /*
     * Use the earlier time: copying a bucket resets the object dates, and the name may come
     * from a wrong clock.
     */
    b.time_s = named_s > 0 && (named_s < b.stored_s || b.stored_s == 0) ? named_s : b.stored_s;
    *ret = b;
    /*
     * Users choose the directory name of a push. Any other backup with an unusual name is a
     * copy, and is ignored.
     */
    if (b.is_pushed)
        return d->name[0] != '\0';
    return dc_chain_is_name(d->name) && (is_owned || b.has_index || b.has_manifests);
}

int dc_catalogue_list(const struct dc_store_prefix *top, const char *scope,
                      struct dc_catalogue *ret, struct dc_err *err)
{
    struct listing l = {.catalogue = ret};

    *ret = (struct dc_catalogue){.top = *top, .nested_backups = json_object()};
    (void)snprintf(ret->scope, sizeof ret->scope, "%s", scope ? scope : "");
    if ((top->reads_oldest_version
             ? dc_prefix_list_versions(top, ret->scope, record_version, &l, err)
             : dc_store_run(
                   &DC_PREFIX_CALL(top, LIST, ret->scope, .deep = true, .levels = LEVELS_MAX),
                   record_object, &l, err)) != 0)
        return -1;
    ret->backups = calloc(ret->listing.n + 1, sizeof *ret->backups);
    if (!ret->backups)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    for (size_t i = 0; i < ret->listing.n; i++)
        ret->n += describe_directory(ret->listing.directories[i], &ret->backups[ret->n]);
    dc_catalogue_sort(ret);
    return 0;
}

int dc_catalogue_list_schedule(const struct dc_store_prefix *top, const char *schedule,
                               struct dc_catalogue *ret, struct dc_err *err)
{
    char scope[NAME_SIZE];

    (void)snprintf(scope, sizeof scope, "%.*s-", SCHEDULE_MAX, schedule);
    return dc_catalogue_list(top, dc_chain_is_name(schedule) ? scope : NULL, ret, err);
}

/* --- Listing the bases of a backup --- */

/* A denied base concerns only the backups that need it, so it does not fail the listing. */
static int record_base(void *arg, struct dc_store_call *call, struct dc_err *err)
{
    struct listing *l = arg;

    if (call->err.kind == DC_DENIED) {
        dc_listing_find(&l->catalogue->listing, call->name, strlen(call->name) - 1)->is_denied =
            true;
        return 0;
    }
    *err = call->err;
    for (size_t i = 0; err->kind == DC_OK && i < call->n_entries; i++)
        (void)(call->op == DC_STORE_LIST ? record_object : record_version)(l, &call->entries[i],
                                                                           err);
    return err->kind == DC_OK ? 0 : -1;
}

int dc_catalogue_list_bases(struct dc_catalogue *c, const struct dc_chain_index *index,
                            struct dc_err *err)
{
    if (!c->scope[0])
        return 0;
    dc_autofree struct dc_store_call *calls = calloc(index->n_objects + 1, sizeof *calls);
    dc_autofree char(*paths)[NAME_SIZE] = calloc(index->n_objects + 1, sizeof *paths);
    size_t n = 0;

    if (!calls || !paths)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    for (unsigned i = 0; i < index->n_objects; i++) {
        const char *reference = index->objects[i].reference;

        if (!dc_starts_with(reference, "../"))
            continue;
        const char *name = reference + strlen("../");
        const size_t len = strcspn(name, "/");

        if (dc_starts_with(name, c->scope) || dc_listing_find(&c->listing, name, len))
            continue;
        if (!dc_listing_add(&c->listing, name, len))
            return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
        (void)snprintf(paths[n], sizeof *paths, "%.*s/", (int)len, name);
        calls[n] = DC_PREFIX_CALL(&c->top, LIST, paths[n]);
        calls[n++].op = c->top.reads_oldest_version ? DC_STORE_LIST_VERSIONS : DC_STORE_LIST;
    }
    return dc_store_run_concurrently(calls, n, record_base, &(struct listing){c, true}, err);
}

/* --- Finding backups --- */

/* Records the positions of some backups. If that fails, dc_catalogue_find() searches. */
static void record_positions(struct dc_catalogue *c, size_t first, size_t end)
{
    for (size_t i = first; c->positions && i < end; i++)
        if (json_object_set_new_nocheck(c->positions, c->backups[i].name,
                                        json_integer((json_int_t)i)) != 0)
            json_decref(dc_steal(c->positions));
    json_decref(dc_steal(c->groups));
}

int dc_catalogue_add_gone(struct dc_catalogue *c, const char *name, struct dc_err *err)
{
    struct dc_backup *all = reallocarray(c->backups, c->n + 1, sizeof *all);

    if (!all)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    c->backups = all;
    all[c->n++] = (struct dc_backup){
        .name = name, .time_s = dc_retention_parse_name_time(name), .state = DC_BACKUP_GONE};
    record_positions(c, c->n - 1, c->n);
    return 0;
}

void dc_catalogue_done(struct dc_catalogue *c)
{
    for (size_t i = 0; i < c->n; i++) {
        json_decref(c->backups[i].cached_objects);
        json_decref(c->backups[i].summary);
        json_decref(c->backups[i].volumes);
        json_decref(c->backups[i].lineages);
        json_decref(c->backups[i].pushes);
        json_decref(c->backups[i].missing);
        json_decref(c->backups[i].needs);
    }
    free(c->backups);
    dc_prefetch_done(&c->prefetch);
    dc_listing_done(&c->listing);
    json_decref(c->positions);
    json_decref(c->groups);
    json_decref(c->nested_backups);
    dc_memory_release(&c->memory);
    *c = (struct dc_catalogue){0};
}

struct dc_backup *dc_catalogue_find(const struct dc_catalogue *c, const char *name)
{
    const json_t *position = json_object_get(c->positions, name);

    for (size_t i = 0; !c->positions && i < c->n; i++)
        if (strcmp(c->backups[i].name, name) == 0)
            return &c->backups[i];
    return position ? &c->backups[json_integer_value(position)] : NULL;
}

/* --- Marking the bases of backups --- */

void dc_catalogue_mark_bases(struct dc_catalogue *c, const struct dc_backup *b)
{
    const json_t *name;
    size_t i;

    if (b->needs_unknown)
        c->n_marked = DC_MAX(c->n_marked, (size_t)(b - c->backups));
    json_array_foreach (b->needs, i, name) {
        struct dc_backup *base = dc_catalogue_find(c, json_string_value(name));

        if (base)
            base->is_marked_as_base = true;
    }
}

void dc_catalogue_clear_marks(struct dc_catalogue *c)
{
    c->n_marked = 0;
    dc_catalogue_foreach (c, b)
        b->is_marked_as_base = false;
}

bool dc_backup_is_marked(const struct dc_catalogue *c, const struct dc_backup *b)
{
    return b->is_marked_as_base || b < c->backups + c->n_marked;
}

/* --- Sorting --- */

/* Prefer the store's clock, which is the only one that all writers share. */
static int compare_backups(const void *first, const void *second)
{
    const struct dc_backup *a = first, *b = second;
    const int64_t a_s = DC_MAX(a->record.time_s, a->time_s),
                  b_s = DC_MAX(b->record.time_s, b->time_s);

    if (a_s != b_s)
        return a_s > b_s ? 1 : -1;
    if (a->record.clock_ms != b->record.clock_ms)
        return a->record.clock_ms > b->record.clock_ms ? 1 : -1;
    return strcmp(a->name, b->name);
}

/* Returns the position of backup i's last dependency if that comes after i, otherwise i. */
static size_t find_last_needed(const struct dc_catalogue *c, size_t i)
{
    const struct dc_backup *last = &c->backups[i];
    const json_t *name;
    size_t k;

    json_array_foreach (c->backups[i].needs, k, name) {
        const struct dc_backup *base = dc_catalogue_find(c, json_string_value(name));

        last = base && base > last ? base : last;
    }
    return (size_t)(last - c->backups);
}

void dc_catalogue_sort(struct dc_catalogue *c)
{
    /* Limit the moves, because forged indexes could form a dependency cycle. */
    size_t moves = c->n * DC_CHAIN_OBJECTS_MAX;

    qsort(c->backups, c->n, sizeof *c->backups, compare_backups);
    json_decref(c->positions);
    c->positions = json_object();
    record_positions(c, 0, c->n);
    for (size_t i = 0; i < c->n && moves > 0;) {
        const size_t to = find_last_needed(c, i);
        const struct dc_backup moved = c->backups[i];

        if (to == i) {
            i++;
            continue;
        }
        memmove(&c->backups[i], &c->backups[i + 1], (to - i) * sizeof moved);
        c->backups[to] = moved;
        record_positions(c, i, to + 1);
        moves--;
    }
}
