// SPDX-License-Identifier: Apache-2.0
/* push/catalogue.c - the backups in the folders below one url, from nothing but what the bucket has. */
#include "push/catalogue.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "age/age.h"
#include "base/num.h"
#include "base/text/text.h"
#include "base/text/text_list.h"
#include "base/time/retention.h"
#include "chain/backup_names.h"
#include "chain/index.h"
#include "chain/manifests_head.h"
#include "push/folder.h"

/* 1,100 backups of 100 volumes. Each takes some 500 bytes of memory. */
#define OBJECTS_MAX 400000u
#define DEEPER_MAX  8u
/* The lines of an index that name its objects and their keys, up to the end of a chunk if it is encrypted. */
#define INDEX_HEAD \
    ((uint64_t)DC_CHAIN_OBJECTS_MAX * (DC_CHAIN_LINE + 128) + DC_AGE_SEALED + DC_KIB)
#define NAME_SIZE (DC_CHAIN_NAME + 32)
#define TIME_LEN  (sizeof "-20260131-020000" - 1)

/* --- Names --- */

const char *dc_backup_state_name(enum dc_backup_state state)
{
    static const char *const names[] = {
        [DC_BACKUP_UNREAD] = "unread",     [DC_BACKUP_UNFINISHED] = "unfinished",
        [DC_BACKUP_COMPLETE] = "complete", [DC_BACKUP_PARTIAL] = "partial",
        [DC_BACKUP_DAMAGED] = "damaged",   [DC_BACKUP_UNOPENED] = "needs-key"};

    return names[state];
}

size_t dc_backup_schedule_len(const char *name)
{
    return dc_retention_time_of(name) > 0 ? strlen(name) - TIME_LEN : 0;
}

bool dc_backup_is_of_schedule(const char *name, const char *schedule)
{
    const size_t len = dc_backup_schedule_len(name);

    return len == strlen(schedule) && strncmp(name, schedule, len) == 0;
}

bool dc_backup_needs(const struct dc_backup *a, const struct dc_backup *earlier)
{
    return (a->needs_unknown && earlier < a) || dc_json_texts_have(a->needs, earlier->name);
}

/* Once. What is no name is left out. */
static int add_name(json_t *names, const char *text, size_t len, struct dc_err *err)
{
    char name[NAME_SIZE];

    (void)snprintf(name, sizeof name, "%.*s", (int)DC_MIN(len, sizeof name), text);
    if (!dc_chain_is_name(name) || dc_json_texts_have(names, name) ||
        json_array_append_new(names, json_string(name)) == 0)
        return 0;
    return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
}

/* --- The list --- */

struct listing {
    struct dc_catalogue *catalogue;
    unsigned count;
    bool is_below; /* the versions of one of the folders are being listed */
};

static void note_deeper(struct dc_catalogue *c, const char *path)
{
    const char *name = strrchr(path, '/');
    const char *folder = memrchr(path, '/', (size_t)(name - path));

    if (dc_backup_is_manifests(name + 1) && json_object_size(c->deeper) < DEEPER_MAX)
        (void)json_object_setn_new(c->deeper, path, (size_t)(folder - path),
                                   json_true()); /* a hint */
}

static int note_object(void *arg, const struct dc_object *o, struct dc_err *err)
{
    const char *path = o->name;
    struct listing *l = arg;
    json_t *folders = l->catalogue->folders;
    const char *slash = strchr(path, '/'), *name = slash ? slash + 1 : path;
    char folder[NAME_SIZE];

    (void)snprintf(folder, sizeof folder, "%.*s", slash ? (int)(slash - path) : 0, path);
    l->catalogue->is_in_backup |= !slash && dc_backup_is_manifests(name);
    if (strchr(name, '/'))
        note_deeper(l->catalogue, path);
    if (!dc_folder_is_plain_name(name) || (slash && !dc_chain_is_name(folder)))
        return 0;
    if (++l->count > OBJECTS_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "%s: the folders there have more than %u objects",
                       dc_folder_show(&l->catalogue->top, ""), OBJECTS_MAX);
    if ((json_object_get(folders, folder) || dc_json_put(folders, folder, json_object())) &&
        dc_json_put(json_object_get(folders, folder), name,
                    json_pack("{sI sI}", "size",
                              (json_int_t)DC_MIN(o->size, (uint64_t)INT64_MAX), "modified",
                              (json_int_t)(o->modified_ms / 1000))))
        return 0;
    return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
}

/* The versions of a name come from the latest to the oldest, which is the one that stays. An earlier hold is none. */
static int note_version(void *arg, const struct dc_object *v, struct dc_err *err)
{
    struct listing *l = arg;

    if (v->kind != DC_OBJECT_FOLDER)
        return v->kind == DC_OBJECT_MARKER || dc_ends_with(v->name, DC_BACKUP_HOLD)
                   ? 0
                   : note_object(arg, v, err);
    if (l->is_below)
        return 0;
    l->is_below = true;
    const int rc = dc_folder_list_versions(&l->catalogue->top, v->name, note_version, l, err);
    l->is_below = false;
    return rc;
}

static bool holds_volume(const char *name)
{
    return dc_ends_with(name, DC_CHAIN_ENDING) || dc_ends_with(name, DC_CHAIN_CHANGES) ||
           dc_ends_with(name, ".zst") || dc_ends_with(name, ".gz") ||
           (dc_ends_with(name, DC_AGE_ENDING) && !dc_backup_is_manifests(name));
}

/* False: the folder is no backup. */
static bool describe_folder(const char *folder, json_t *objects, struct dc_backup *ret)
{
    struct dc_backup b = {
        .name = folder, .objects = objects, .held = json_object_get(objects, DC_BACKUP_HOLD)};
    bool is_ours = json_object_get(objects, DC_BACKUP_OWNER);
    const int64_t named_s = dc_retention_time_of(folder);
    const char *name;
    json_t *object;

    json_object_foreach (objects, name, object) {
        const int64_t modified_s = dc_json_int(object, "modified");

        if (!b.has_manifests)
            b.stored_s =
                dc_backup_is_manifests(name) ? modified_s : DC_MAX(b.stored_s, modified_s);
        b.has_manifests = b.has_manifests || dc_backup_is_manifests(name);
        is_ours = is_ours || dc_ends_with(name, DC_CHAIN_ENDING);
        b.encrypted = b.encrypted || dc_ends_with(name, DC_AGE_ENDING);
        if (holds_volume(name))
            b.bytes += (uint64_t)dc_json_int(object, "size");
    }
    if (b.has_manifests) /* others may have put files there */
        b.encrypted = json_object_get(objects, DC_BACKUP_MANIFESTS_AGE);
    b.time_s = named_s > 0 && (named_s < b.stored_s || b.stored_s == 0) ? named_s : b.stored_s;
    *ret = b;
    return folder[0] && (is_ours || b.has_manifests);
}

static int compare_backups(const void *first, const void *second)
{
    const struct dc_backup *a = first, *b = second;

    return a->time_s != b->time_s ? (a->time_s > b->time_s ? 1 : -1) : strcmp(a->name, b->name);
}

int dc_catalogue_list(const struct dc_store_folder *top, struct dc_catalogue *ret,
                      struct dc_err *err)
{
    struct listing l = {.catalogue = ret};
    const char *folder;
    json_t *objects;

    *ret =
        (struct dc_catalogue){.top = *top, .folders = json_object(), .deeper = json_object()};
    if ((top->sees_oldest ? dc_folder_list_versions(top, "", note_version, &l, err)
                          : dc_store_run(&DC_FOLDER_CALL(top, LIST, "", .deep = true),
                                         note_object, &l, err)) != 0)
        return -1;
    ret->backups = calloc(json_object_size(ret->folders) + 1, sizeof *ret->backups);
    if (!ret->backups)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    json_object_foreach (ret->folders, folder, objects)
        ret->n += describe_folder(folder, objects, &ret->backups[ret->n]);
    qsort(ret->backups, ret->n, sizeof *ret->backups, compare_backups);
    return 0;
}

static void forget_reading(struct dc_backup *b)
{
    json_decref(dc_steal(b->volumes));
    json_decref(dc_steal(b->missing));
    json_decref(dc_steal(b->needs));
}

void dc_catalogue_done(struct dc_catalogue *c)
{
    for (size_t i = 0; i < c->n; i++)
        forget_reading(&c->backups[i]);
    free(c->backups);
    json_decref(c->folders);
    json_decref(c->deeper);
    *c = (struct dc_catalogue){0};
}

struct dc_backup *dc_catalogue_find(const struct dc_catalogue *c, const char *name)
{
    for (size_t i = 0; i < c->n; i++)
        if (strcmp(c->backups[i].name, name) == 0)
            return &c->backups[i];
    return NULL;
}

/* --- One backup --- */

struct dc_store_folder dc_catalogue_folder(const struct dc_catalogue *c,
                                           const struct dc_backup *backup)
{
    struct dc_store_folder folder = c->top;
    const size_t len = strlen(folder.path);

    (void)snprintf(folder.path + len, sizeof folder.path - len, "%s/", backup->name);
    return folder;
}

static int read_text(struct dc_catalogue *c, const struct dc_backup *backup, const char *object,
                     char **ret, struct dc_err *err)
{
    const struct dc_store_folder folder = dc_catalogue_folder(c, backup);

    return dc_folder_read(&folder, object, ret, err);
}

const char *dc_backup_manifests_name(const struct dc_backup *backup)
{
    return backup->encrypted ? DC_BACKUP_MANIFESTS_AGE : DC_BACKUP_MANIFESTS;
}

/* What the store refuses is err, and what the key does not open is refusal. *ret is then NULL. */
static int open_manifests(struct dc_catalogue *c, const struct dc_backup *backup, char **ret,
                          struct dc_err *refusal, struct dc_err *err)
{
    const char *name = dc_backup_manifests_name(backup), *key = c->top.key;
    dc_autobuf struct dc_buf sealed = DC_BUF(DC_MIB), plain = {0};

    *ret = NULL;
    if (!backup->encrypted)
        return read_text(c, backup, name, ret, err);
    if (!key) {
        (void)dc_age_fail_without_key(refusal);
        return 0;
    }
    const struct dc_store_folder folder = dc_catalogue_folder(c, backup);
    if (dc_folder_load(&folder, name, NULL, &sealed, err) != 0)
        return -1;
    if (dc_age_open(key, DC_AGE_TEXT, sealed.data ? sealed.data : "", sealed.len, &plain,
                    refusal) == 0)
        *ret = strdup(plain.data ? plain.data : "");
    if (*ret || refusal->kind == DC_DENIED || refusal->kind == DC_CORRUPT)
        return 0;
    if (refusal->kind == DC_OK)
        return dc_fail(err, DC_NO_MEMORY, 0, "manifests");
    *err = *refusal;
    return -1;
}

int dc_catalogue_manifests(struct dc_catalogue *c, const struct dc_backup *backup, char **ret,
                           struct dc_err *err)
{
    struct dc_err refusal = {0};

    if (open_manifests(c, backup, ret, &refusal, err) != 0)
        return -1;
    *err = refusal;
    return *ret ? 0 : -1;
}

__attribute__((format(printf, 2, 3))) static void note_problem(struct dc_backup *b,
                                                               const char *format, ...)
{
    va_list args;

    if (b->problem[0])
        return;
    va_start(args, format);
    (void)vsnprintf(b->problem, sizeof b->problem, format, args);
    va_end(args);
}

/* A schedule may delete a backup between the list and the reading. */
static int pass_if_gone(struct dc_backup *b, const char *object, struct dc_err *err)
{
    if (err->kind != DC_NOT_FOUND)
        return -1;
    dc_err_clear(err);
    note_problem(b, "%s is listed, but cannot be found", object);
    return 0;
}

static int read_mark(struct dc_catalogue *c, struct dc_backup *b, struct dc_err *err)
{
    static const char object[] = "\nobject ";
    const size_t ending = strlen(DC_CHAIN_ENDING);
    dc_autofree char *mark = NULL;

    if (!json_object_get(b->objects, DC_BACKUP_OWNER))
        return 0;
    if (read_text(c, b, DC_BACKUP_OWNER, &mark, err) != 0)
        return pass_if_gone(b, DC_BACKUP_OWNER, err);
    dc_owner_parse_mark(mark, DC_BACKUP_OWNER, &b->owner);
    for (const char *at = mark; b->owner.owner[0] && (at = strstr(at, object)); at++) {
        const char *name = at + strlen(object);
        const size_t len = strcspn(name, "\n");

        if (len > ending && strncmp(name + len - ending, DC_CHAIN_ENDING, ending) == 0 &&
            add_name(b->volumes, name, len - ending, err) != 0)
            return -1;
    }
    return 0;
}

/* Version 0.1.0 wrote no marks. */
static int find_unmarked_volumes(struct dc_backup *b, struct dc_err *err)
{
    const char *name;
    json_t *object;

    json_object_foreach (b->objects, name, object)
        if ((dc_ends_with(name, DC_CHAIN_ENDING) || dc_ends_with(name, DC_CHAIN_CHANGES)) &&
            add_name(b->volumes, name, (size_t)(strrchr(name, '.') - name), err) != 0)
            return -1;
    return 0;
}

/* "data, logs and 3 more" in the first line. */
static int read_missing(struct dc_catalogue *c, struct dc_backup *b, bool *ret_unopened,
                        struct dc_err *err)
{
    dc_autofree char *text = NULL;
    struct dc_err refusal = {0};

    if (open_manifests(c, b, &text, &refusal, err) != 0)
        return pass_if_gone(b, dc_backup_manifests_name(b), err);
    if (!text) {
        *ret_unopened = refusal.kind == DC_DENIED;
        note_problem(b, "%s: %s", dc_backup_manifests_name(b), refusal.msg);
        return 0;
    }
    const char *documents;
    if (dc_manifests_check_head(text, &documents, &refusal) != 0 &&
        refusal.kind != DC_CORRUPT) {
        *err = refusal;
        return -1;
    }
    if (refusal.kind != DC_OK)
        note_problem(b, "%s", refusal.msg);
    if (!strstr(text, "\nkind: Import\n"))
        note_problem(b, "its manifests name no volume");
    if (strncmp(text, DC_MANIFESTS_PARTIAL, strlen(DC_MANIFESTS_PARTIAL)) != 0)
        return 0;
    for (const char *at = text + strlen(DC_MANIFESTS_PARTIAL);; at += strlen(", ")) {
        const size_t len = strcspn(at, ", \n");

        if (add_name(b->missing, at, len, err) != 0)
            return -1;
        at += len;
        if (strncmp(at, ", ", strlen(", ")) != 0)
            return 0;
    }
}

struct index_head {
    struct dc_call_range range;
    struct dc_chain_parser parser;
    struct dc_err damage;
};

static int parse_head(struct dc_call_range *range, const void *data, size_t len,
                      struct dc_err *err)
{
    struct index_head *h = dc_container_of(range, struct index_head, range);

    (void)err;
    if (h->damage.kind == DC_OK)
        (void)dc_chain_parse(&h->parser, data, len, &h->damage);
    return 0;
}

/* reference: "NAME" or "../FOLDER/NAME". */
static int check_object(const struct dc_catalogue *c, struct dc_backup *b,
                        const struct dc_chain_object *o, struct dc_err *err)
{
    const char *slash = strrchr(o->reference, '/'),
               *folder = slash ? strchr(o->reference, '/') + 1 : b->name;
    const size_t len = slash ? (size_t)(slash - folder) : strlen(folder);
    const char *name = slash ? slash + 1 : o->reference;
    const json_t *objects = json_object_getn(c->folders, folder, len),
                 *listed = json_object_get(objects, name);

    if (!listed)
        note_problem(b, "it needs %.*s/%s, which is missing", (int)len, folder, name);
    else if ((uint64_t)dc_json_int(listed, "size") != o->size &&
             !c->top.sees_oldest) /* it may name a later version */
        note_problem(b, "it needs %.*s/%s with %" PRIu64 " bytes, which has %" PRId64, (int)len,
                     folder, name, o->size, dc_json_int(listed, "size"));
    return objects == b->objects ? 0 : add_name(b->needs, folder, len, err);
}

static bool has_object(const struct dc_backup *b, const char *volume, const char *ending)
{
    char name[NAME_SIZE];

    (void)snprintf(name, sizeof name, "%s%s", volume, ending);
    return json_object_get(b->objects, name);
}

/* Without the key: the record beside an index has a line "../FOLDER/NAME VERSION" for each earlier object (push/earlier_chain.h). */
static int read_record(struct dc_catalogue *c, struct dc_backup *b, const char *volume,
                       struct dc_err *err)
{
    static const char line[] = "\n../";
    dc_autofree char *text = NULL;
    char name[NAME_SIZE];

    (void)snprintf(name, sizeof name, "%s" DC_BACKUP_ETAGS, volume);
    if (!json_object_get(b->objects, name)) {
        b->needs_unknown = true;
        return 0;
    }
    if (read_text(c, b, name, &text, err) != 0)
        return pass_if_gone(b, name, err);
    for (const char *at = text; (at = strstr(at, line));) {
        at += strlen(line);
        if (add_name(b->needs, at, strcspn(at, "/\n"), err) != 0)
            return -1;
    }
    return 0;
}

static void end_head(struct index_head *h)
{
    dc_chain_parser_done(&h->parser);
}

static int read_index(struct dc_catalogue *c, struct dc_backup *b, const char *volume,
                      struct dc_err *err)
{
    DC_AUTO(dc_chain_index_done) struct dc_chain_index index = {0};
    DC_AUTO(end_head)
    struct index_head h = {
        .range.take = parse_head,
        .parser = {.index = &index, .key = b->encrypted ? c->top.key : NULL}};
    char name[NAME_SIZE];

    (void)snprintf(name, sizeof name, "%s" DC_CHAIN_ENDING, volume);
    if (!json_object_get(b->objects, name)) {
        if (!has_object(b, volume, ".zst") &&
            !has_object(b, volume, ".gz")) /* a whole copy needs none */
            note_problem(b, "%s is missing", name);
        return 0;
    }
    const uint64_t size = (uint64_t)dc_json_int(json_object_get(b->objects, name), "size");
    h.range.end = DC_MIN(size, INDEX_HEAD);
    const struct dc_store_folder folder = dc_catalogue_folder(c, b);
    if (size > 0 && dc_folder_read_range(&folder, name, NULL, &h.range, err) != 0)
        return pass_if_gone(b, name, err);
    if (h.damage.kind == DC_OK && size <= INDEX_HEAD)
        (void)dc_chain_parse_end(&h.parser, &h.damage);
    if (h.damage.kind == DC_NO_MEMORY)
        return dc_fail(err, DC_NO_MEMORY, 0, "index of a chain");
    if (h.damage.kind != DC_OK)
        note_problem(b, "%s: %s", name, h.damage.msg);
    if (h.damage.kind == DC_DENIED)
        return read_record(c, b, volume, err);
    b->needs_unknown = b->needs_unknown || h.damage.kind != DC_OK;
    for (unsigned i = 0; i < index.n_objects; i++)
        if (check_object(c, b, &index.objects[i], err) != 0)
            return -1;
    return 0;
}

int dc_catalogue_read(struct dc_catalogue *c, struct dc_backup *b, struct dc_err *err)
{
    const json_t *volume;
    bool unopened = false;
    size_t i;

    if (b->state != DC_BACKUP_UNREAD)
        return 0;
    forget_reading(b);
    b->volumes = json_array();
    b->missing = json_array();
    b->needs = json_array();
    if (!b->volumes || !b->missing || !b->needs)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    if (read_mark(c, b, err) != 0 ||
        (json_array_size(b->volumes) == 0 && find_unmarked_volumes(b, err) != 0) ||
        (b->has_manifests && read_missing(c, b, &unopened, err) != 0))
        return -1;
    json_array_foreach (b->volumes, i, volume)
        if (read_index(c, b, json_string_value(volume), err) != 0)
            return -1;
    if (json_array_size(b->volumes) == 0)
        note_problem(b, "it has no index of a volume");
    if (!b->has_manifests) {
        b->state = DC_BACKUP_UNFINISHED;
        b->problem[0] = '\0';
    } else if (b->problem[0]) {
        b->state = unopened ? DC_BACKUP_UNOPENED : DC_BACKUP_DAMAGED;
    } else {
        b->state = json_array_size(b->missing) > 0 ? DC_BACKUP_PARTIAL : DC_BACKUP_COMPLETE;
    }
    return 0;
}

/* --- All backups --- */

static bool has_later_copy(const struct dc_catalogue *c, const bool *counts, size_t i,
                           const char *volume)
{
    for (size_t k = i + 1; k < c->n; k++) {
        const struct dc_backup *b = &c->backups[k];

        if (counts[k] && (b->state == DC_BACKUP_COMPLETE || b->state == DC_BACKUP_PARTIAL) &&
            dc_json_texts_have(b->volumes, volume))
            return true;
    }
    return false;
}

json_t *dc_catalogue_last_copies(const struct dc_catalogue *c, const bool *counts, size_t i)
{
    dc_autojson json_t *names = json_array();
    json_t *volume;
    size_t k;

    json_array_foreach (c->backups[i].has_manifests ? c->backups[i].volumes : NULL, k, volume)
        if (!has_later_copy(c, counts, i, json_string_value(volume)) &&
            json_array_append(names, volume) != 0)
            return NULL;
    return dc_steal(names);
}

/* The place of the last one that the backup at i needs, if that stands behind it; else i. */
static size_t find_last_needed(const struct dc_catalogue *c, size_t i)
{
    for (size_t k = c->n; json_array_size(c->backups[i].needs) > 0 && --k > i;)
        if (dc_json_texts_have(c->backups[i].needs, c->backups[k].name))
            return k;
    return i;
}

int dc_catalogue_read_all(struct dc_catalogue *c, struct dc_err *err)
{
    size_t moves =
        c->n * DC_CHAIN_OBJECTS_MAX; /* indexes that are made up may need each other */

    for (size_t i = 0; i < c->n; i++)
        if (dc_catalogue_read(c, &c->backups[i], err) != 0)
            return -1;
    for (size_t i = 0; i < c->n && moves > 0;) {
        const size_t to = find_last_needed(c, i);
        const struct dc_backup moved = c->backups[i];

        if (to == i) {
            i++;
            continue;
        }
        memmove(&c->backups[i], &c->backups[i + 1], (to - i) * sizeof moved);
        c->backups[to] = moved;
        moves--;
    }
    return 0;
}
