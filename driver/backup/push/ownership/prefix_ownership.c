// SPDX-License-Identifier: Apache-2.0
/*
 * push/ownership/prefix_ownership.c - reserves, deletes, locks and transfers backup
 * prefixes, based on their ownership markers.
 */
#include "push/ownership/prefix_ownership.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "chain/backup_names.h"
#include "chain/names.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "decant/logging.h"
#include "push/ownership/object_lock.h"
#include "push/ownership/object_removal.h"
#include "push/ownership/owned_versions.h"
#include "push/resumable_upload.h"
#include "push/store_prefix.h"
#include "push/write_and_verify.h"

#define NAME_SIZE (DC_OWNER_TEXT + DC_OWNER_SIZE + 1)

/* --- The marker --- */

static int write_text(const struct dc_store_prefix *f, const char *name,
                      const struct dc_buf *text, struct dc_err *err)
{
    return dc_put_text(f, text, &(struct dc_written_object){.name = name}, err);
}

static int make_marker_names(const char *name, const char *owner, char ret_mark[DC_OWNER_TEXT],
                             char ret_intent[NAME_SIZE], struct dc_err *err)
{
    if (!dc_prefix_is_plain_name(name) || strlen(name) >= DC_OWNER_TEXT ||
        !dc_prefix_is_plain_name(owner) || strlen(owner) >= DC_OWNER_SIZE)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "expected an owner and a marker name that consist of letters, digits, "
                       "'.', '-' and '_'");
    memcpy(ret_mark, name, strlen(name) + 1);
    (void)snprintf(ret_intent, NAME_SIZE, "%s_%s", name, owner);
    return 0;
}

/* --- Reserve --- */

struct reservation_state {
    const struct dc_store_prefix *prefix;
    const struct dc_reservation *wanted;
    char marker[DC_OWNER_TEXT], intent[NAME_SIZE];
    struct dc_buf text; /* The contents of the marker to write. */
    struct survey {
        /* If false, objects were probed by name, so other writers' intents are invisible. */
        bool listed;
        bool has_marker, is_complete;
        /* A conflicting object and another writer's intent, each "" if none was found. */
        char object[DC_OWNER_TEXT], intent[DC_OWNER_TEXT];
    } seen;
};

static void classify_name(struct reservation_state *r, const char *name)
{
    const size_t len = strlen(r->marker);

    if (strcmp(name, r->marker) == 0)
        r->seen.has_marker = true;
    else if (strncmp(name, r->intent, len + 1) == 0 && strcmp(name, r->intent) != 0)
        (void)snprintf(r->seen.intent, sizeof r->seen.intent, "%s", name);
    for (size_t i = 0; i < r->wanted->n_absent && !r->seen.is_complete; i++) {
        if (strcmp(name, r->wanted->absent[i]) != 0)
            continue;
        (void)snprintf(r->seen.object, sizeof r->seen.object, "%s", name);
        r->seen.is_complete = dc_backup_is_manifests(name);
    }
}

static int classify_object(void *arg, const struct dc_object *o, struct dc_err *err)
{
    (void)err;
    classify_name(arg, o->name);
    return 0;
}

static int probe_object(struct reservation_state *r, const char *name, struct dc_err *err)
{
    bool has;

    if (dc_prefix_has_object(r->prefix, name, &has, err) != 0)
        return -1;
    if (has)
        classify_name(r, name);
    return 0;
}

static int classify_version(void *arg, const struct dc_object *v, struct dc_err *err)
{
    struct reservation_state *r = arg;

    if (v->kind != DC_OBJECT_DATA)
        return 0;
    if (strncmp(v->name, r->marker, strlen(r->marker)) != 0)
        return classify_object(arg, v, err);
    if (strcmp(v->name, r->marker) == 0 && !r->seen.object[0])
        memcpy(r->seen.object, r->marker, sizeof r->seen.object);
    return 0;
}

/*
 * With Object Lock, old versions also conflict, because a recovery would mistake them for this
 * backup.
 */
static int survey_versions(struct reservation_state *r, struct dc_err *err)
{
    if (!r->wanted->is_locked || r->wanted->n_absent == 0 || r->seen.has_marker)
        return 0;
    return dc_prefix_list_versions(r->prefix, "", classify_version, r, err);
}

static int survey_prefix(struct reservation_state *r, struct dc_err *err)
{
    const struct dc_reservation *w = r->wanted;

    r->seen = (struct survey){.listed = true};
    if (dc_prefix_list(r->prefix, w->n_absent > 0 ? "" : r->marker, classify_object, r, err) ==
        0)
        return survey_versions(r, err);
    if (err->kind != DC_DENIED)
        return -1;
    dc_err_clear(err);
    r->seen = (struct survey){0};
    if (probe_object(r, r->marker, err) != 0)
        return -1;
    for (size_t i = 0; i < w->n_absent; i++) {
        bool counts = !r->seen.has_marker || dc_backup_is_manifests(w->absent[i]);

        if (counts && probe_object(r, w->absent[i], err) != 0)
            return -1;
    }
    return 0;
}

static bool is_free(const struct survey *s)
{
    return !s->has_marker && !s->object[0] && !s->intent[0];
}

static int create_marker(struct reservation_state *r, struct dc_err *err)
{
    enum dc_put_created created;

    r->seen.has_marker = true;
    if (dc_put_text_if_absent(r->prefix, r->marker, &r->text, &created, err) != 0)
        return -1;
    return created == DC_PUT_UNSUPPORTED ? write_text(r->prefix, r->marker, &r->text, err) : 0;
}

/*
 * Tests for conditional write support by creating the intent object a second time, which must
 * be rejected.
 */
static int check_conditional_writes(struct reservation_state *r, struct dc_err *err)
{
    enum dc_put_created created;

    if (dc_put_text_if_absent(r->prefix, r->intent, &r->text, &created, err) != 0)
        return -1;
    if (created == DC_PUT_EXISTS)
        return 0;
    return dc_fail(
        err, DC_DENIED, 0,
        "%s: the store has no conditional writes, and these credentials may not list the "
        "prefix, so another writer would not be detected; allow s3:ListBucket",
        dc_prefix_object_path(r->prefix, r->marker));
}

static int reserve_with_intent(struct reservation_state *r, struct dc_err *err)
{
    struct dc_err ignored = {0}; /* The credentials may not allow deleting the intent. */
    int rc = write_text(r->prefix, r->intent, &r->text, err);

    if (rc == 0)
        rc = survey_prefix(r, err);
    if (rc == 0 && !r->seen.listed)
        rc = check_conditional_writes(r, err);
    bool creates = rc == 0 && is_free(&r->seen);
    /* A failed write of the marker may still take effect, so leave the intent in place. */
    if (creates && create_marker(r, err) != 0)
        return -1;
    (void)dc_prefix_remove_object(r->prefix, r->intent, &ignored);
    return rc;
}

static int read_owner(struct reservation_state *r, struct dc_prefix_owner *ret,
                      struct dc_err *err)
{
    dc_autofree char *mark = NULL;

    if (dc_prefix_read(r->prefix, r->marker, &mark, err) != 0)
        return -1;
    dc_marker_parse_owner(mark, r->marker, ret);
    if (!ret->owner[0] || strcmp(ret->owner, r->wanted->replaces) != 0 ||
        strstr(mark, DC_MARKER_OBJECT))
        return 0;
    free(dc_steal(mark));
    if (write_text(r->prefix, r->marker, &r->text, err) != 0 ||
        dc_prefix_read(r->prefix, r->marker, &mark, err) != 0)
        return -1;
    dc_marker_parse_owner(mark, r->marker, ret);
    return 0;
}

/* Builds the marker. Call this after a request, so that the store's clock is known. */
static int build_marker(struct reservation_state *r, struct dc_err *err)
{
    const struct dc_reservation *w = r->wanted;
    struct dc_prefix_record record = {.time_s = dc_store_now(r->prefix->store)};

    dc_marker_begin(&r->text, w->owner, w->owner_name);
    for (size_t i = 0; i < w->n_objects; i++)
        dc_marker_add_line(&r->text, DC_MARKER_OBJECT, w->objects[i]);
    if (w->zone) {
        (void)snprintf(record.zone, sizeof record.zone, "%s", w->zone);
        (void)snprintf(record.since, sizeof record.since, "%s", w->since);
        (void)snprintf(record.indications, sizeof record.indications, "%s",
                       w->indications ? w->indications : "");
        dc_marker_add_record(&r->text, &record);
    }
    for (size_t i = 0; i < w->n_lineages; i++)
        dc_marker_add_line(&r->text, DC_MARKER_LINEAGE, w->lineages[i]);
    return dc_marker_end(&r->text, err);
}

static int reserve_prefix(struct reservation_state *r, struct dc_prefix_owner *ret,
                          struct dc_err *err)
{
    const struct dc_reservation *w = r->wanted;
    struct dc_prefix_owner found = {0};

    if (survey_prefix(r, err) != 0 || build_marker(r, err) != 0)
        return -1;
    if (!r->seen.has_marker && !r->seen.object[0] &&
        (w->n_objects > 0 ? reserve_with_intent(r, err) : create_marker(r, err)) != 0)
        return -1;
    if (r->seen.has_marker && read_owner(r, &found, err) != 0)
        return -1;
    if (!r->seen.has_marker || r->seen.is_complete)
        memcpy(found.obstacle, r->seen.object[0] ? r->seen.object : r->seen.intent,
               sizeof found.obstacle);
    *ret = found;
    return 0;
}

static int set_found(void *arg, const struct dc_object *o, struct dc_err *err)
{
    (void)o, (void)err;
    *(bool *)arg = true;
    return 0;
}

static int reserve_hold(struct reservation_state *r, struct dc_prefix_owner *ret,
                        struct dc_err *err)
{
    bool is_complete = false;

    if (dc_prefix_list(r->prefix, DC_BACKUP_MANIFESTS, set_found, &is_complete, err) != 0)
        return -1;
    if (is_complete)
        return reserve_prefix(r, ret, err);
    *ret = (struct dc_prefix_owner){.obstacle = DC_BACKUP_MANIFESTS};
    return 0;
}

static bool are_plain_names(const char *const *names, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (!dc_prefix_is_plain_name(names[i]) || strlen(names[i]) >= DC_OWNER_TEXT)
            return false;
    return true;
}

int dc_owner_reserve(const struct dc_store_prefix *f, const char *mark,
                     const struct dc_reservation *wanted, struct dc_prefix_owner *ret,
                     struct dc_err *err)
{
    struct reservation_state r = {.prefix = f, .wanted = wanted, .text = DC_BUF(DC_MARKER_MAX)};

    if (make_marker_names(mark, wanted->owner, r.marker, r.intent, err) != 0)
        return -1;
    if (!are_plain_names(wanted->objects, wanted->n_objects) ||
        !are_plain_names(wanted->absent, wanted->n_absent))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "expected object names that consist of letters, digits, '.', '-' and '_'");
    int rc = strcmp(r.marker, DC_BACKUP_HOLD) == 0 ? reserve_hold(&r, ret, err)
                                                   : reserve_prefix(&r, ret, err);
    dc_buf_free(&r.text);
    return rc;
}

/* --- Remove --- */

#define ANOTHER_OWNER "it has another owner"
/* The common start of DC_BACKUP_HOLD and DC_BACKUP_DRILL_FILE. */
#define SHARED_OBJECTS ".decant-"

struct removal_state {
    const struct dc_store_prefix *prefix;
    char marker[DC_OWNER_TEXT], intent[NAME_SIZE];
    char *text;      /* The marker with all objects that it implies, or NULL. */
    char *latest;    /* The marker's current version as it is stored, or NULL. */
    char *manifests; /* Loaded only for a prefix without a marker. */
    struct dc_buf made;
    char version[DC_VERSION_SIZE]; /* The marker's version ID, or "" without versioning. */
    const char *owner_name;        /* Display name for a marker that has to be created. */
    /*
     * If deleting versions is denied, the cause is a missing permission rather than a lock or
     * legal hold, so it is safe to add delete markers instead.
     */
    bool may_hide;
    /* Whether any listing has shown these objects, which all volumes of a backup share. */
    bool has_hold, has_drill_file;
    /* Results of the latest listing. */
    struct found {
        bool has_marker, has_manifests, has_index;
        unsigned count; /* Existing objects that the marker lists. */
        uint64_t bytes; /* Total size of the volume data and indexes among them. */
    } found;
};

static int count_object(void *arg, const struct dc_object *o, struct dc_err *err)
{
    struct removal_state *r = arg;
    const char *name = o->name;
    const bool is_manifests = dc_backup_is_manifests(name);

    (void)err;
    r->found.has_marker |= strcmp(name, r->marker) == 0;
    r->found.has_manifests |= is_manifests;
    r->has_hold |= strcmp(name, DC_BACKUP_HOLD) == 0;
    r->has_drill_file |= strcmp(name, DC_BACKUP_DRILL_FILE) == 0;
    r->found.has_index |= dc_ends_with(name, DC_CHAIN_ENDING);
    if (!r->text || !dc_marker_has_object(r->text, name))
        return 0;
    r->found.count++;
    if (!is_manifests && !dc_ends_with(name, DC_BACKUP_ETAGS) &&
        !dc_ends_with(name, DC_CHAIN_TABLE))
        r->found.bytes += o->size;
    return 0;
}

static int count_objects(struct removal_state *r, struct dc_err *err)
{
    char filter[DC_OWNER_TEXT];

    dc_marker_get_name_filter(r->text, r->marker, filter);
    r->found = (struct found){0};
    return dc_prefix_list(r->prefix, filter, count_object, r, err);
}

static int add_object(struct removal_state *r, const char *name, struct dc_err *err)
{
    if (dc_marker_has_object(r->text, name))
        return 0;
    char *longer = dc_asprintf("%s" DC_MARKER_OBJECT "%s\n", r->text, name);
    if (!longer)
        return dc_fail(err, DC_NO_MEMORY, 0, "ownership marker");
    free(r->text);
    r->text = longer;
    return 0;
}

/*
 * Adds the objects that `marker` lists to r->text. That includes the table of each data object,
 * which a marker lacks if a release up to 0.6 wrote it.
 */
static int add_objects(struct removal_state *r, const char *marker, struct dc_err *err)
{
    dc_autofree char *copy = strdup(marker);
    char name[DC_OWNER_TEXT], table[NAME_SIZE];

    if (!copy)
        return dc_fail(err, DC_NO_MEMORY, 0, "ownership marker");
    for (const char *at = copy; (at = strstr(at, DC_MARKER_OBJECT)); at++) {
        dc_marker_get_value(at, DC_MARKER_OBJECT, name, sizeof name);
        const int stem = (int)dc_chain_stem_length(name);

        (void)snprintf(table, sizeof table, "%.*s" DC_CHAIN_TABLE, stem, name);
        if (add_object(r, name, err) != 0 || (stem > 0 && add_object(r, table, err) != 0))
            return -1;
    }
    return 0;
}

static bool contains_object_name(const char *text, char before, int len, const char *stem,
                                 const char *ending)
{
    char word[NAME_SIZE];

    (void)snprintf(word, sizeof word, "%c%.*s%s", before, len, stem, ending);
    return strstr(text, word) != NULL;
}

/*
 * If o is the index of a volume in the manifests, adds it and its objects in this prefix to
 * the new marker.
 */
static int add_volume(void *arg, const struct dc_object *o, struct dc_err *err)
{
    static const char *const endings[] = {".zst", ".gz", DC_CHAIN_CHANGES};
    struct removal_state *r = arg;
    const char *name = o->name;
    dc_autofree char *index = NULL;

    if (!dc_ends_with(name, DC_CHAIN_ENDING) || !dc_chain_is_name(name))
        return 0;
    const int len = (int)(strlen(name) - strlen(DC_CHAIN_ENDING));
    bool is_named = contains_object_name(r->manifests, '/', len, name, DC_CHAIN_ENDING);
    for (size_t i = 0; i < DC_LEN(endings); i++)
        is_named = is_named || contains_object_name(r->manifests, '/', len, name, endings[i]);
    if (!is_named)
        return 0;
    if (dc_prefix_read(r->prefix, name, &index, err) != 0)
        return -1;
    (void)dc_buf_addf(&r->made, DC_MARKER_OBJECT "%s" DC_MARKER_OBJECT "%.*s" DC_BACKUP_ETAGS,
                      name, len, name);
    for (size_t i = 0; i < DC_LEN(endings); i++)
        if (contains_object_name(index, ' ', len, name, endings[i]))
            (void)dc_buf_addf(&r->made, DC_MARKER_OBJECT "%.*s%s", len, name, endings[i]);
    return 0;
}

/*
 * Creates a marker for a prefix that has none. The manifests are deleted first, so the
 * marker must record the objects that they reference.
 */
static int adopt_prefix(struct removal_state *r, const struct dc_removal *w,
                        const char **ret_kept, struct dc_err *err)
{
    if (!r->found.has_manifests) {
        if (r->found.has_index)
            *ret_kept = "it has neither an ownership marker nor " DC_BACKUP_MANIFESTS;
        return 0;
    }
    dc_marker_begin(&r->made, w->owner, r->owner_name);
    (void)dc_buf_adds(&r->made, DC_MARKER_OBJECT DC_BACKUP_MANIFESTS);
    if (dc_prefix_read(r->prefix, DC_BACKUP_MANIFESTS, &r->manifests, err) != 0 ||
        dc_prefix_list(r->prefix, "", add_volume, r, err) != 0 ||
        dc_marker_end(&r->made, err) != 0)
        return -1;
    r->text = strdup(r->made.data);
    if (!r->text)
        return dc_fail(err, DC_NO_MEMORY, 0, "ownership marker");
    if (add_objects(r, r->text, err) != 0 || count_objects(r, err) != 0)
        return -1;
    if (w->unmarked_bytes == 0 || w->unmarked_bytes == r->found.bytes)
        return write_text(r->prefix, r->marker, &r->made, err);
    *ret_kept = "its objects differ in size from those that were stored";
    return 0;
}

static int fail_to_remove(const struct removal_state *r, struct dc_err *err)
{
    return dc_fail(
        err, DC_REMOTE, 0,
        "%s: the store still lists objects under this prefix after they were deleted",
        dc_prefix_object_path(r->prefix, r->marker));
}

/*
 * Deletes the restore test result, which no marker lists. Its versions remain if the bucket
 * locks all objects by default.
 */
static int remove_test_result(const struct removal_state *r, struct dc_err *err)
{
    const struct dc_own_versions all = {.prefix = r->prefix};
    struct dc_err ignored = {0};
    bool had;

    if (!r->has_drill_file || strcmp(r->marker, DC_BACKUP_HOLD) == 0 ||
        (r->version[0] &&
         dc_own_versions_remove(&all, DC_BACKUP_DRILL_FILE, "", &had, &ignored) == 0))
        return 0;
    return dc_prefix_remove_object(r->prefix, DC_BACKUP_DRILL_FILE, err);
}

/*
 * Rewrites the marker with DC_MARKER_DELETING. Deleting needs no permission to write, and must
 * work in a full store, so a refusal is ignored. A bucket with Object Lock is skipped, because
 * it may lock the new version.
 */
static int record_intent(struct removal_state *r, const struct dc_removal *w,
                         struct dc_err *err)
{
    dc_autobuf struct dc_buf text = DC_BUF(DC_MIB);
    struct dc_written_object marker = {.name = r->marker};

    if (!w->records_intent || !r->latest)
        return 0;
    if (!dc_buf_addf(&text, "%s" DC_MARKER_DELETING, r->latest))
        return dc_fail(err, DC_NO_MEMORY, 0, "ownership marker");
    if (!r->version[0] ||
        (dc_lock_check_store(r->prefix, err) != 0 && err->kind == DC_PRECONDITION)) {
        dc_err_clear(err);
        if (dc_put_text(r->prefix, &text, &marker, err) == 0)
            memcpy(r->version, marker.version, sizeof r->version);
    }
    if (err->kind == DC_TIMEOUT || err->kind == DC_CANCELLED)
        return -1;
    dc_err_clear(err);
    return 0;
}

/*
 * A backup counts as complete while its manifests exist, so confirm that they are gone before
 * deleting further objects.
 */
static int remove_objects(struct removal_state *r, struct dc_err *err)
{
    char name[DC_OWNER_TEXT];

    for (const char *at = r->text; (at = strstr(at, DC_MARKER_OBJECT)); at++) {
        dc_marker_get_value(at, DC_MARKER_OBJECT, name, sizeof name);
        if (!dc_backup_is_manifests(name))
            continue;
        if (dc_prefix_remove_object(r->prefix, name, err) != 0 || count_objects(r, err) != 0)
            return -1;
        if (r->found.has_manifests)
            return fail_to_remove(r, err);
    }
    if (dc_remove_volume_objects(r->prefix, r->text, err) != 0 || count_objects(r, err) != 0)
        return -1;
    if (r->found.count > 0)
        return fail_to_remove(r, err);
    if (remove_test_result(r, err) != 0 ||
        dc_prefix_remove_object(r->prefix, r->intent, err) != 0 ||
        dc_prefix_remove_object(r->prefix, r->marker, err) != 0 || count_objects(r, err) != 0)
        return -1;
    return r->found.has_marker ? fail_to_remove(r, err) : 0;
}

/* --- Removal in a versioned bucket --- */

static bool is_own_name(void *arg, const char *name)
{
    const struct removal_state *r = arg;

    return dc_marker_has_object(r->text, name) || strcmp(name, r->marker) == 0;
}

struct marker_search {
    struct removal_state *r;
    const char *owner;
    /* When the backup started, or when the owner's oldest marker version was written. */
    int64_t since_ms;
    bool is_taken; /* A newer marker version shows that another owner has adopted the backup. */
};

static int read_marker_version(void *arg, const struct dc_object *v, struct dc_err *err)
{
    struct marker_search *s = arg;
    struct removal_state *r = s->r;
    dc_autobuf struct dc_buf text = DC_BUF(DC_MIB);
    struct dc_prefix_owner found;
    struct dc_prefix_record record;

    if (v->kind == DC_OBJECT_DELETE_MARKER || strcmp(v->name, r->marker) != 0)
        return 0;
    struct dc_object wanted = *v;
    if (dc_prefix_load(r->prefix, r->marker, wanted.version, &text, err) != 0)
        return -1;
    dc_marker_parse_owner(text.data ? text.data : "", r->marker, &found);
    if (strcmp(found.owner, s->owner) != 0) {
        s->is_taken |= found.owner[0] && !r->version[0];
        return 0;
    }
    dc_autofree char *newer = r->text;
    r->text = dc_steal(text.data);
    /* A push that replaces a backup may list more objects. An export's list never changes. */
    if (add_objects(r, newer && strcmp(s->owner, DC_PUSH_OWNER) == 0 ? newer : r->text, err) !=
        0)
        return -1;
    memcpy(r->version, v->version, sizeof r->version);
    s->since_ms = v->modified_ms;
    /*
     * Adoption rewrites the marker, so also consider the recorded start time, which may be a
     * second ahead.
     */
    dc_marker_parse_record(r->text, &record);
    if (record.time_s > 0)
        s->since_ms = DC_MIN(s->since_ms, (record.time_s - 1) * 1000);
    return 0;
}

static int add_delete_marker(void *arg, const struct dc_object *o, struct dc_err *err)
{
    const struct removal_state *r = arg;

    return dc_marker_has_object(r->text, o->name)
               ? dc_prefix_remove_object(r->prefix, o->name, err)
               : 0;
}

/*
 * Versions older than the marker might belong to someone else, so they only get a delete
 * marker.
 */
static int remove_own_versions(struct removal_state *r, const struct dc_own_versions *own,
                               unsigned *ret_count, struct dc_err *err)
{
    char name[DC_OWNER_TEXT];
    bool had;

    for (const char *at = r->text; (at = strstr(at, DC_MARKER_OBJECT)); at++) {
        dc_marker_get_value(at, DC_MARKER_OBJECT, name, sizeof name);
        if (!dc_prefix_is_plain_name(name))
            continue;
        if (dc_own_versions_remove(own, name, "", &had, err) != 0 ||
            dc_prefix_list(r->prefix, name, add_delete_marker, r, err) != 0 ||
            (dc_uses_multipart_upload(name) &&
             dc_resumable_upload_abort_all(r->prefix, name, err) != 0))
            return -1;
        *ret_count += had;
        r->may_hide &= !had;
    }
    if (count_objects(r, err) != 0)
        return -1;
    if (r->found.count > 0)
        return fail_to_remove(r, err);
    if (remove_test_result(r, err) != 0)
        return -1;
    /*
     * The intent predates the marker, but its name includes the owner, so delete all its
     * versions.
     */
    if (dc_own_versions_remove(&(struct dc_own_versions){.prefix = r->prefix}, r->intent, "",
                               &had, err) != 0)
        return -1;
    return dc_own_versions_remove(own, r->marker, r->version, &had, err);
}

/* For legal holds that cannot be read. Only a bucket without Object Lock cannot have any. */
static int rule_out_legal_holds(const struct removal_state *r, struct dc_err *err)
{
    if (dc_lock_check_store(r->prefix, err) != 0 && err->kind != DC_PRECONDITION &&
        err->kind != DC_DENIED)
        return -1;
    const bool lacks_locks = err->kind == DC_PRECONDITION;

    dc_err_clear(err);
    if (lacks_locks)
        return 0;
    return dc_fail(err, DC_DENIED, 0,
                   "its objects may have legal holds, which these credentials cannot read; "
                   "allow s3:GetObjectLegalHold");
}

/*
 * Deletes the owner's versions unless they are protected. Sets *ret_done to false if no version
 * of the marker names the owner.
 */
static int remove_versions(struct removal_state *r, const struct dc_removal *w,
                           struct dc_removed *ret, bool *ret_done, struct dc_err *err)
{
    struct marker_search mark = {.r = r, .owner = w->owner};

    r->version[0] = '\0';
    r->may_hide = !w->is_locked;
    if (dc_prefix_list_versions(r->prefix, r->marker, read_marker_version, &mark, err) != 0)
        return -1;
    *ret_done = r->version[0];
    if (!*ret_done)
        return 0;
    const struct dc_own_versions own = {r->prefix, is_own_name, r,
                                        w->is_locked ? 0 : mark.since_ms};
    *ret = (struct dc_removed){.keep_reason = mark.is_taken ? ANOTHER_OWNER : ""};
    if (mark.is_taken)
        return 0;
    /*
     * Check all versions for locks and legal holds, even those older than the ownership marker.
     * Hiding one of those behind a delete marker would also break the backup.
     */
    const struct dc_own_versions all = {r->prefix, is_own_name, r, 0};
    struct dc_protection protection;
    char filter[DC_OWNER_TEXT];
    dc_marker_get_name_filter(r->text, r->marker, filter);
    if (dc_own_versions_protection(&all, filter, &protection, err) != 0)
        return -1;
    r->may_hide &= !protection.may_be_held;
    ret->held = protection.is_held;
    ret->locked_until_s = protection.is_held ? 0 : protection.until_s;
    if (protection.is_held || protection.until_s != 0) {
        ret->keep_reason = protection.is_held ? "it has a legal hold" : "it is locked";
        return 0;
    }
    if ((protection.may_be_held && rule_out_legal_holds(r, err) != 0) ||
        record_intent(r, w, err) != 0)
        return -1;
    return remove_own_versions(r, &own, &ret->count, err);
}

/*
 * Falls back to plain deletes if an unlocked backup's credentials have no permissions for
 * versions.
 */
static int remove_marked(struct removal_state *r, const struct dc_removal *w,
                         struct dc_removed *ret, struct dc_err *err)
{
    const bool has_versions = r->version[0];
    bool done = false;

    if (has_versions && remove_versions(r, w, ret, &done, err) != 0) {
        if (err->kind != DC_DENIED || !r->may_hide)
            return -1;
        dc_log(DC_LOG_WARN, "push",
               "the backup only gets delete markers, so its versions remain",
               {"error", err->msg});
        dc_err_clear(err);
        done = false;
    }
    if (done)
        return 0;
    *ret = (struct dc_removed){
        .keep_reason = "", .count = r->found.count, .is_hidden = has_versions};
    if (record_intent(r, w, err) != 0)
        return -1;
    return remove_objects(r, err);
}

static int remove_backup(struct removal_state *r, const struct dc_removal *w,
                         struct dc_removed *ret, struct dc_err *err)
{
    struct dc_removed result = {.keep_reason = ""};
    struct dc_prefix_owner found;
    const bool is_hold = strcmp(r->marker, DC_BACKUP_HOLD) == 0;
    bool done = false;

    if (count_objects(r, err) != 0 ||
        (dc_ends_with(r->marker, DC_BACKUP_PUSH) &&
         dc_prefix_list(r->prefix, SHARED_OBJECTS, count_object, r, err) != 0))
        return -1;
    if (r->has_hold && !is_hold) {
        *ret = (struct dc_removed){
            .keep_reason = "it is on hold because of its object " DC_BACKUP_HOLD, .held = true};
        return 0;
    }
    if (w->is_locked && remove_versions(r, w, ret, &done, err) != 0)
        return -1;
    if (done)
        return 0;
    if (r->found.has_marker) {
        dc_autobuf struct dc_buf text = DC_BUF(DC_MIB);

        /*
         * Ignore a hold's version: a delete marker releases the hold even if the bucket has
         * locked it.
         */
        if (dc_prefix_load(r->prefix, r->marker, is_hold ? NULL : r->version, &text, err) != 0)
            return -1;
        r->latest = dc_steal(text.data);
        r->text = strdup(r->latest);
        if (!r->text)
            return dc_fail(err, DC_NO_MEMORY, 0, "ownership marker");
        if (add_objects(r, r->text, err) != 0 || count_objects(r, err) != 0)
            return -1;
        dc_marker_parse_owner(r->text, r->marker, &found);
        if (strcmp(found.owner, w->owner) != 0)
            result.keep_reason = ANOTHER_OWNER;
    } else if (w->unmarked && adopt_prefix(r, w, &result.keep_reason, err) != 0) {
        return -1;
    }
    if (r->text && !result.keep_reason[0] && remove_marked(r, w, &result, err) != 0)
        return -1;
    *ret = result;
    return 0;
}

int dc_owner_remove(const struct dc_store_prefix *f, const char *mark,
                    const struct dc_removal *wanted, struct dc_removed *ret, struct dc_err *err)
{
    struct removal_state r = {
        .prefix = f, .made = DC_BUF(DC_MARKER_MAX), .owner_name = "a schedule that deletes it"};
    int rc = make_marker_names(mark, wanted->owner, r.marker, r.intent, err) == 0
                 ? remove_backup(&r, wanted, ret, err)
                 : -1;

    free(r.text);
    free(r.latest);
    free(r.manifests);
    dc_buf_free(&r.made);
    return rc;
}

/* --- Lock --- */

static int lock_directory(struct removal_state *r, const char *owner, struct dc_err *err)
{
    const struct dc_own_versions own = {r->prefix, is_own_name, r, 0};
    struct marker_search mark = {.r = r, .owner = owner};

    if (dc_prefix_list_versions(r->prefix, r->marker, read_marker_version, &mark, err) != 0)
        return -1;
    if (!r->version[0])
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "%s: the bucket has no version of it with this owner; check with decant "
                       "backups list whether the backup still exists",
                       dc_prefix_object_path(r->prefix, r->marker));
    return dc_own_versions_lock(&own, err);
}

int dc_owner_lock(const struct dc_store_prefix *f, const char *mark, const char *owner,
                  struct dc_err *err)
{
    struct removal_state r = {.prefix = f};
    const int rc = make_marker_names(mark, owner, r.marker, r.intent, err) == 0
                       ? lock_directory(&r, owner, err)
                       : -1;

    free(r.text);
    return rc;
}

/* --- Take over --- */

/* Changes only the owner and name lines of the marker. */
static int rewrite_marker(struct removal_state *r, const struct dc_reservation *w,
                          struct dc_err *err)
{
    struct dc_prefix_owner found;

    if (dc_prefix_read(r->prefix, r->marker, &r->text, err) != 0)
        return -1;
    dc_marker_parse_owner(r->text, r->marker, &found);
    const char *objects = strstr(r->text, DC_MARKER_OBJECT);
    if (!objects || !found.owner[0] || strcmp(found.owner, w->replaces) != 0)
        return 0;
    dc_marker_begin(&r->made, w->owner, w->owner_name);
    if (!dc_buf_adds(&r->made, objects))
        return dc_fail(err, DC_NO_MEMORY, 0, "ownership marker");
    return write_text(r->prefix, r->marker, &r->made, err);
}

static int take_over_prefix(struct removal_state *r, const struct dc_reservation *w, bool *ret,
                            struct dc_err *err)
{
    const struct dc_removal unmarked = {.owner = w->owner, .unmarked = true};
    dc_autofree char *mark = NULL;
    struct dc_prefix_owner found;
    const char *kept;

    *ret = false;
    if (count_objects(r, err) != 0)
        return -1;
    if (!r->found.has_marker && (w->replaces[0] || !r->found.has_manifests))
        return 0;
    if ((r->found.has_marker ? rewrite_marker(r, w, err)
                             : adopt_prefix(r, &unmarked, &kept, err)) != 0 ||
        dc_prefix_read(r->prefix, r->marker, &mark, err) != 0)
        return -1;
    dc_marker_parse_owner(mark, r->marker, &found);
    *ret = strcmp(found.owner, w->owner) == 0;
    return 0;
}

int dc_owner_take_over(const struct dc_store_prefix *f, const char *mark,
                       const struct dc_reservation *wanted, bool *ret, struct dc_err *err)
{
    struct removal_state r = {
        .prefix = f, .made = DC_BUF(DC_MARKER_MAX), .owner_name = wanted->owner_name};
    int rc = make_marker_names(mark, wanted->owner, r.marker, r.intent, err) == 0
                 ? take_over_prefix(&r, wanted, ret, err)
                 : -1;

    free(r.text);
    free(r.manifests);
    dc_buf_free(&r.made);
    return rc;
}
