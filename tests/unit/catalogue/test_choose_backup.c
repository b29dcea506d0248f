// SPDX-License-Identifier: Apache-2.0
/* test_choose_backup.c - which backup a new PVC gets, and when it waits or starts empty. */
#include "lib/scene.h"
#include "lib/test.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/text/text_list.h"
#include "base/time/retention.h"
#include "catalogue/choose_backup.h"

#define DAY(n) "db-1970010" #n "-000000"
/*
 * The backups p, q and r are of the days 2, 3 and 4. Each maps its volumes to their lineages.
 */
#define BACKUP(key, n) \
    "b." #key "={'name':'" DAY(n) "','owner':'e','v':{'data':'line=a','logs':'line=l'}} "
#define BUCKET          "url=s3://b/ " BACKUP(p, 2) BACKUP(q, 3) BACKUP(r, 4)
#define DAMAGED(key)    "b." #key ".state=damaged b." #key ".problem=torn "
#define UNFINISHED(key) "b." #key ".state=unfinished "
#define OF_WEB(key)     "b." #key ".name=web-19700103-000000 "
#define LACKS(key, volume) \
    "b." #key ".state=partial b." #key ".v." volume "=null b." #key ".missing=['" volume "'] "
/* The marker lists a volume that was skipped later. */
#define SKIPPED(key, volume) "b." #key ".state=partial b." #key ".missing=['" volume "'] "
#define NO_DATA              "b.p.v.data=null b.q.v.data=null b.r.v.data=null "

static const json_t *facts;

static const char *get_text(const char *path)
{
    return dc_json_text_or_empty(facts, path);
}

static int fail_if_down(const char *what, struct dc_err *err)
{
    return strcmp(get_text("down"), what) == 0 ? dc_fail(err, DC_REMOTE, 0, "down") : 0;
}

__typeof__(dc_catalogue_read) __wrap_dc_catalogue_read;
int __wrap_dc_catalogue_read(struct dc_catalogue *c, struct dc_backup *backup,
                             struct dc_err *err)
{
    assert_in_range(backup - c->backups, 0, c->n - 1);
    for (size_t i = json_array_size(backup->volumes); i-- > 0;)
        if (dc_json_strings_contain(backup->missing,
                                    json_string_value(json_array_get(backup->volumes, i))))
            assert_int_equal(json_array_remove(backup->volumes, i), 0);
    if (!backup->needs)
        backup->needs = json_array();
    return fail_if_down(backup->name, err);
}

/* The days of the backups that were read together. Each batch ends with a semicolon. */
static char batches[32];

static void log_batch(char letter)
{
    const size_t len = strlen(batches);

    (void)snprintf(batches + len, sizeof batches - len, "%c", letter);
}

__typeof__(dc_catalogue_read_many) __wrap_dc_catalogue_read_many;
int __wrap_dc_catalogue_read_many(struct dc_catalogue *c, dc_backup_filter_fn *wants,
                                  const void *arg, struct dc_err *err)
{
    dc_catalogue_foreach (c, b) {
        if (!wants(arg, b))
            continue;
        log_batch(b->name[10]);
        if (__wrap_dc_catalogue_read(c, b, err) != 0)
            return -1;
    }
    log_batch(';');
    return 0;
}

__typeof__(dc_catalogue_read_markers) __wrap_dc_catalogue_read_markers;
int __wrap_dc_catalogue_read_markers(struct dc_catalogue *c, const char *schedule, size_t n,
                                     struct dc_err *err)
{
    (void)c, (void)schedule, (void)n;
    return fail_if_down("markers", err);
}

__typeof__(dc_catalogue_read_latest) __wrap_dc_catalogue_read_latest;
int __wrap_dc_catalogue_read_latest(struct dc_catalogue *c, const char *schedule,
                                    struct dc_err *err)
{
    (void)c, (void)schedule;
    return fail_if_down("latest", err);
}

__typeof__(dc_prefix_list_versions) __wrap_dc_prefix_list_versions;
int __wrap_dc_prefix_list_versions(const struct dc_store_prefix *f, const char *prefix,
                                   dc_object_fn *each, void *arg, struct dc_err *err)
{
    dc_autofree char *name = strdup(get_text("version"));

    (void)f, (void)prefix;
    if (fail_if_down("versions", err) != 0)
        return -1;
    return name[0] ? each(arg, &(struct dc_object){.name = name}, err)
                   : dc_fail(err, DC_UNSUPPORTED, 0, "no versions");
}

static void add_backup(struct dc_catalogue *c, json_t *item)
{
    struct dc_backup *b = &c->backups[c->n++];
    const char *state = dc_json_str(item, "state"), *volume;
    json_t *lineage;

    *b = (struct dc_backup){
        .name = dc_json_str(item, "name"),
        .volumes = json_array(),
        .error_kind = DC_DENIED,
        .missing = json_incref(json_object_get(item, "missing")),
        .drill.is_suspect = dc_json_bool(item, "suspect"),
        .lineages = dc_json_bool(item, "old") ? NULL : json_incref(json_object_get(item, "v"))};
    while (strcmp(dc_backup_state_name(b), state ? state : "complete") != 0)
        b->state++;
    b->has_manifests = b->state != DC_BACKUP_UNFINISHED;
    b->time_s = dc_retention_parse_name_time(b->name);
    (void)snprintf(b->owner.owner, sizeof b->owner.owner, "%s",
                   dc_json_text_or_empty(item, "owner"));
    (void)snprintf(b->problem, sizeof b->problem, "%s", dc_json_text_or_empty(item, "problem"));
    json_object_foreach (json_object_get(item, "v"), volume, lineage)
        assert_int_equal(json_array_append_new(b->volumes, json_string(volume)), 0);
}

static void release_backups(struct dc_catalogue *c)
{
    dc_catalogue_foreach (c, b) {
        json_decref(b->volumes);
        json_decref(b->missing);
        json_decref(b->lineages);
        json_decref(b->needs);
    }
}

/*
 * Returns "CHOSEN of LATEST" as days, "empty", "error", or "waits" if the message has `says`.
 */
static void choose(struct scene *s)
{
    facts = s->objects;
    dc_autofree char *url = strdup(get_text("url"));
    struct dc_store store = {.path = url};
    struct dc_backup slots[5];
    DC_AUTO(release_backups)
    struct dc_catalogue c = {.top.store = &store,
                             .backups = slots + 1,
                             .is_in_backup = dc_json_bool(facts, "inside"),
                             .nested_backups = dc_json_at(facts, "nested")};
    const char *siblings[] = {dc_json_str(facts, "sibling"), dc_json_str(facts, "second"),
                              NULL},
               *export = "e", *key;
    const struct dc_backup_criteria w = {
        .schedule = "db",
        .volume = "data",
        .up_to = get_text("up_to"),
        .chosen = get_text("name"),
        .as_of_s = dc_retention_parse_name_time(get_text("as_of")),
        .siblings = {siblings, siblings[1] ? 2u : siblings[0] != NULL},
        .own_latest = get_text("own"),
        .own_exports = {&export, 1},
        .allows_none = !dc_json_bool(facts, "required"),
        .allows_mixed = dc_json_bool(facts, "mixed"),
        .has_stored = dc_json_bool(facts, "stored")};
    struct dc_backup *b = c.backups;
    struct dc_err err = {0};
    json_t *item;

    json_object_foreach (json_object_get(facts, "b"), key, item)
        add_backup(&c, item);
    /* A loop that leaves the list finds a backup that changes its result. */
    slots[0] = slots[c.n + 1] = (struct dc_backup){
        .name = DAY(9), .has_manifests = true, .volumes = dc_json_at(facts, "outside")};
    const int rc = dc_catalogue_choose_backup(&c, &w, &b, &err);
    const char *latest = dc_catalogue_latest(&c, &w);

    assert_string_not_equal(latest, slots[0].name);
    assert_null(strstr(err.msg, strerror(EPERM)));
    assert_int_equal(rc, err.kind == DC_OK ? 0 : -1);
    if (b)
        scene_add(s, true, "%c of %c", b->name[10], latest[10]);
    else
        scene_add(s, true, "%s",
                  rc == 0                       ? "empty"
                  : err.kind == DC_PRECONDITION ? "waits"
                                                : "error");
    scene_add(s, !strstr(err.msg, get_text("says")), "%s", err.msg);
}

TEST(a_bad_backup_is_never_replaced_by_an_older_one)
{
    static const struct scene_case rows[] = {
        {"the latest backup", "", "4 of 4"},
        {"the only backup", "b.q=null b.r=null", "2 of 2"},
        {"the markers cannot be read", "down=markers", "error"},
        {"the latest cannot be read", "down=" DAY(4), "error"},
        {"the latest is unfinished", UNFINISHED(r), "3 of 3"},
        {"another schedule's backup is damaged", OF_WEB(r) DAMAGED(r), "3 of 3"},
        {"an upper limit", "up_to=" DAY(3), "3 of 3"},
        {"the upper limit is unfinished", UNFINISHED(q) "up_to=" DAY(3), "4 of 4"},
        {"a point in time", "as_of=" DAY(3), "3 of 4"},
        {"the latest is suspect", "b.r.suspect=true", "4 of 4"},
        {"the latest has a problem", "b.r.problem=plain says=plain", "waits"},
        {"the latest is unreadable", "b.r.state=unreadable", "error"},
        {"the latest is partial and lacks the volume", LACKS(r, "data") "says=partial",
         "waits"},
        {"its last copy is wanted", LACKS(r, "data") "mixed=true", "3 of 4"},
        {"it has no copy", NO_DATA LACKS(r, "data") "mixed=true says=partial", "waits"},
        {"a new volume beside a missing one", NO_DATA LACKS(r, "logs"), "empty"},
        {"the latest is damaged", DAMAGED(r) "says=1970-01-03T00:00:00Z", "waits"},
        {"its alternative cannot be read", DAMAGED(r) "down=" DAY(3), "error"},
        {"its alternative is partial", DAMAGED(r) "b.q.state=partial says=" DAY(2), "waits"},
        {"its alternative is suspect", DAMAGED(r) "b.q.suspect=true says=" DAY(2), "waits"},
        {"it has no alternative",
         DAMAGED(r) UNFINISHED(q) OF_WEB(p) "says='nor can' down=" DAY(3), "waits"},
        {"the volume was removed", "b.r.v.data=null b.q.v.data=null says='" DAY(4) " lacks'",
         "waits"},
        {"its old data is wanted", "b.r.v.data=null mixed=true", "3 of 4"},
        {"a time before its removal", "b.r.v.data=null as_of=" DAY(3), "3 of 4"},
        {"a damaged backup without the volume", DAMAGED(r) "b.r.v.data=null says=allowMixed",
         "waits"},
        {"the same if ages may differ", DAMAGED(r) "b.r.v.data=null mixed=true", "3 of 4"},
        {"the same without an owner", DAMAGED(r) "b.r.v.data=null b.r.owner=null mixed=true",
         "waits"},
        {"an earlier backup cannot be read", "b.r.v.data=null b.q.v.data=null down=" DAY(3),
         "error"},
        {"the latest lacks the volume, and is unreadable",
         "b.r.v.data=null b.r.state=unreadable mixed=true", "error"},
        {"an earlier one lacks it, and is unreadable",
         "b.r.v.data=null b.q.v.data=null b.q.state=unreadable mixed=true", "2 of 4"},
        {"an earlier partial backup lacks the volume",
         "b.r.v.data=null b.q.v.data=null b.q.state=partial mixed=true", "2 of 4"},
        {"the volume was renamed", "b.r.v={'new':'line=a was=data'} says='to new'", "waits"},
        {"the history is split", "b.r.v.data=line=b says=histories", "waits"},
        {"a name resolves the split", "b.r.v.data=line=b name=" DAY(4), "4 of 4"},
        {"the named backup lacks the volume", "b.q.v.data=null name=" DAY(3), "waits"},
        {"the same with allowMixed", "b.q.v.data=null mixed=true name=" DAY(3), "2 of 4"},
        {"the latest lacks another volume", LACKS(r, "logs"), "4 of 4"},
        {"a partial backup by name", "b.r.state=partial name=" DAY(4), "4 of 4"},
        {"a named partial backup lacks the volume",
         LACKS(r, "data") "says=partial name=" DAY(4), "waits"},
        {"the named backup has skipped it", SKIPPED(r, "data") "mixed=true name=" DAY(4),
         "3 of 4"},
        {"the backup before the named one is partial",
         "b.r.v.data=null " LACKS(q, "data") "says=partial name=" DAY(4), "waits"},
        {"the named backup is unreadable", "b.r.state=unreadable name=" DAY(4), "error"},
        {"a name needs no other marker", "down=markers name=" DAY(3), "3 of 4"},
        {"unless that backup lacks the volume", "b.q.v.data=null down=markers name=" DAY(3),
         "error"},
        {"a name needs the latest marker", "down=latest name=" DAY(3), "error"},
        {"an unknown name", "name=typo", "waits"},
        {"the named backup cannot be read", "down=" DAY(3) " name=" DAY(3), "error"},
        {"the named backup is unfinished", UNFINISHED(q) "name=" DAY(3), "waits"},
        {"the named backup is another schedule's", OF_WEB(q) "name=web-19700103-000000",
         "waits"},
    };

    scene_check(BUCKET, rows, DC_LEN(rows), choose);
}

TEST(an_empty_start_needs_evidence)
{
    static const struct scene_case rows[] = {
        {"no backup has the volume", "stored=true inside=true", "empty"},
        {"a backup has no owner", "b.p.owner=null", "empty"},
        {"a backup is required", "required=true says=ifNone", "waits"},
        {"only another schedule has the volume", OF_WEB(q) "b.q.v.data=''", "empty"},
        {"an unfinished backup without an owner", UNFINISHED(r) "b.r.owner=null b.r.problem=x",
         "empty"},
        {"an unfinished backup cannot be read", UNFINISHED(r) "down=" DAY(4), "error"},
        {"an unfinished backup lists it as missing",
         UNFINISHED(r) "b.r.missing=['data'] says=unfinished", "waits"},
        {"only a later backup has it", "b.r.v.data='' says='later than' as_of=" DAY(3),
         "waits"},
        {"all backups are unfinished", UNFINISHED(p) UNFINISHED(q) UNFINISHED(r), "waits"},
        {"an empty bucket", "b=null", "empty"},
        {"empty although a backup was stored", "b=null stored=true", "waits"},
        {"a path with empty segments", "b=null url=/b//db/", "waits"},
        {"an HTTPS URL", "b=null url=https://host/b/", "empty"},
        {"an HTTPS URL with a double slash", "b=null url=https://host/b//", "waits"},
        {"the URL is inside a backup", "b=null inside=true", "waits"},
        {"the schedule's backups are nested deeper", "b=null says=/x nested.x.db=" DAY(2),
         "waits"},
        {"they follow those of other schedules",
         "b=null says=/y nested.x.a=web nested.y.a=web nested.y.db=" DAY(2), "waits"},
        {"several prefixes have that schedule",
         "b=null says='2 prefixes' nested.x.db=" DAY(2) " nested.y.db=" DAY(2), "waits"},
        {"unrelated nested backups", "b=null nested.x.a=web", "empty"},
        {"old versions of a backup exist", "b=null version=" DAY(2) "/", "waits"},
        {"old versions of unrelated objects", "b=null version=web/", "empty"},
        {"versions cannot be listed", "b=null down=versions", "error"},
    };

    scene_check(BUCKET NO_DATA, rows, DC_LEN(rows), choose);
}

#define SIBLING(from, latest) \
    "sibling='logs line=new from=" DAY(from) " latest=" DAY(latest) "' "

TEST(the_volumes_of_a_workload_come_from_one_backup)
{
    static const struct scene_case rows[] = {
        {"the sibling's backup", "", "2 of 3"},
        {"nothing outside the list is read", "outside=['data']", "2 of 3"},
        {"the sibling's backup is unfinished", SIBLING(4, 4) UNFINISHED(r), "waits"},
        {"a later backup has the sibling's history", "b.r.v.logs=line=new says='newer data. '",
         "waits"},
        {"the sibling has no Import", "sibling='logs ' says='newer data. '", "waits"},
        {"only this PVC was recreated", "sibling='logs line=l' says='newer data. '", "waits"},
        {"a backup was taken before this PVC was created", "b.q=null b.r.v={'logs':'line=new'}",
         "2 of 4"},
        {"a later backup lacks the sibling", "b.r.v.logs=null", "4 of 4"},
        {"the sibling's restore passed over a partial backup", SIBLING(3, 4) LACKS(r, "logs"),
         "3 of 4"},
        {"that backup cannot be read", SIBLING(3, 4) LACKS(r, "logs") "down=" DAY(4), "error"},
        {"that backup is chosen by name",
         SIBLING(3, 4) LACKS(r, "logs") "says='does not match' name=" DAY(4), "waits"},
        {"the partial backup is newer than that restore",
         LACKS(r, "logs") "says='does not match'", "waits"},
        {"the latest has skipped a sibling that is in use",
         SKIPPED(r, "logs") "sibling='logs line=l' says='newer data. '", "waits"},
        {"the sibling was removed before its restore", SIBLING(3, 4) "b.r.v.logs=null",
         "4 of 4"},
        {"an unrelated backup cannot be read", "down=" DAY(4), "2 of 3"},
        {"another schedule's backup cannot be read",
         OF_WEB(r) "b.r.v.logs=null down=web-19700103-000000", "2 of 3"},
        {"the second sibling's partial backup cannot be read",
         "sibling='other line=u' second='logs line=new from=" DAY(3) " latest=" DAY(
             4) "' " LACKS(r, "logs") "down=" DAY(4),
         "error"},
        {"that later backup is unfinished", UNFINISHED(r) "b.r.v.logs=null", "2 of 3"},
        {"that later backup is another schedule's", OF_WEB(r) "b.r.v.logs=null", "2 of 3"},
        {"a second sibling decides",
         "sibling='other line=u' second='logs line=new from=" DAY(2) "'", "2 of 4"},
        {"an earlier backup has no lineages", "b.q.old=true", "2 of 3"},
        {"a later backup has no lineages", "b.r.old=true says='restored from " DAY(2) "'",
         "waits"},
        {"the sibling's backup lacks the volume", "b.p.v.data=null says='does not match'",
         "waits"},
        {"the name agrees", "name=" DAY(2), "2 of 4"},
        {"the time disagrees", "as_of=" DAY(3), "waits"},
        {"the name disagrees", "name=" DAY(3), "waits"},
        {"the sibling started empty",
         "sibling='logs start=empty line=new' says='started empty'", "waits"},
        {"the volume was dropped before the sibling's backup", SIBLING(4, 4) "b.r.v.data=null",
         "waits"},
        {"the sibling's backup is gone", "b.p=null b.r.v.data=null", "waits"},
        {"a name and an unfinished backup in between",
         SIBLING(4, 4) UNFINISHED(q) "name=" DAY(2), "waits"},
        {"a name and a foreign backup in between", SIBLING(4, 4) OF_WEB(q) "name=" DAY(2),
         "waits"},
        {"the sibling's backup is unknown", SIBLING(5, 5), "waits"},
        {"no backup has the volume", NO_DATA, "empty"},
    };

    scene_check(BUCKET SIBLING(2, 3), rows, DC_LEN(rows), choose);
}

static void find_earlier_copy(struct scene *s)
{
    struct dc_backup slots[3];
    DC_AUTO(release_backups) struct dc_catalogue c = {.backups = slots};
    const char *key;
    json_t *item;

    json_object_foreach (json_object_get(s->objects, "b"), key, item)
        add_backup(&c, item);
    scene_add(s, dc_catalogue_has_earlier_copy(&c, &c.backups[2], "data"), "found");
}

static const struct scene_case only_a_finished_backup_of_the_schedule_is_an_earlier_copy[] = {
    {"the previous backup has it", "", "found"},
    {"no earlier backup has it", "b.q.v.data=null", ""},
    {"that backup is unfinished", UNFINISHED(q), ""},
    {"it is another schedule's", OF_WEB(q), ""},
};

SCENE_TEST(only_a_finished_backup_of_the_schedule_is_an_earlier_copy, BUCKET "b.p.v.data=null ",
           find_earlier_copy);

TEST(the_choice_agrees_with_the_namespaces_own_export)
{
    static const struct scene_case rows[] = {
        {"a later backup of the same export", "", "4 of 4"},
        {"the export's latest is gone, but a later one exists", "b.q=null", "4 of 4"},
        {"the export's latest", "b.r=null", "3 of 3"},
        {"the export's latest has no owner", "b.r=null b.q.owner=null", "3 of 3"},
        {"a later backup of another export", "b.r.owner=test says='to " DAY(3) "'", "waits"},
        {"that backup by name", "b.r.owner=test name=" DAY(4), "4 of 4"},
        {"a time before that backup", "b.r.owner=test as_of=" DAY(3), "3 of 4"},
        {"a backup whose name is out of order", "b.p=null b.r.name=" DAY(2), "2 of 2"},
        {"a sibling uses an adopted backup", "b.p.owner=old " SIBLING(2, 2), "2 of 2"},
        {"the backup has another owner", "b.r=null b.q.owner=old says='not at this url'",
         "waits"},
        {"the export's latest is unfinished", "b.r=null " UNFINISHED(q), "waits"},
        {"a time whose backup is gone", "b.r=null b.q=null as_of=" DAY(3), "waits"},
        {"an earlier time", "b.r=null b.q=null as_of=" DAY(2), "2 of 2"},
        {"no backup has the volume", NO_DATA, "waits"},
        {"nor is the export's latest there", NO_DATA "b.q=null", "waits"},
        {"the history is split", "b.r.v.data=line=b says='last stored " DAY(3) "'", "waits"},
    };

    scene_check(BUCKET "own=" DAY(3), rows, DC_LEN(rows), choose);
}

static void choose_and_list_batches(struct scene *s)
{
    batches[0] = '\0';
    choose(s);
    scene_add(s, batches[0], "%s", batches);
}

TEST(backups_without_the_volume_are_read_together)
{
    static const struct scene_case rows[] = {
        {"the latest has it", "", "4 of 4"},
        {"the one before has it", "b.r.v.data=null", "3 of 4"},
        {"the oldest has it", "b.r.v.data=null b.q.v.data=null", "2 of 4 34;"},
        {"none has it", NO_DATA, "empty 234;"},
        {"one is of another schedule", NO_DATA OF_WEB(p), "empty 34;"},
        {"a later one has it", "b.p.v.data=null b.q.v.data=null as_of=" DAY(2), "waits 23;"},
        {"the only one is unfinished",
         NO_DATA "b.p=null b.q=null " UNFINISHED(r) "down=" DAY(4), "error 4"},
    };

    scene_check(BUCKET "mixed=true", rows, DC_LEN(rows), choose_and_list_batches);
}
