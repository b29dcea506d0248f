// SPDX-License-Identifier: Apache-2.0
/* test_read_backup.c - a backup's state and dependencies, also when objects cannot be read. */
#include "unit/catalogue/bucket_tables.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "catalogue/read_cache.h"
#include "chain/manifests_header.h"
#include "lib/dir_fixture.h"
#include "lib/fault.h"
#include "lib/test.h"

#define CHAIN               "export Mon; export Tue Mon"
#define WITH_KEY            "key=" BUCKET_KEY
#define LACKS(volumes)      "edit Tue" MANIFESTS " ---|" DC_MANIFESTS_PARTIAL volumes "\n---"
#define FOUR_TIMES(text)    text text text text
#define DRILLED(lines)      "put Tue" DRILL " decant-drill 1\n" lines "\nend\n"
#define MARKER_LINES(lines) "edit Tue" OWNER " \nend|\n" lines "\nend"

static int read_all(struct bucket *b, struct dc_err *err)
{
    if (dc_catalogue_list(&b->top, bucket_get(b, "only", NULL), &b->catalogue, err) != 0)
        return -1;
    b->catalogue.manifests_version = bucket_get(b, "manifests-version", NULL);
    b->catalogue.trusts_denied_bases = bucket_has(b, "single-backup");
    if (bucket_has(b, "markers-first") &&
        dc_catalogue_read_markers(&b->catalogue, NULL, SIZE_MAX, err) != 0)
        return -1;
    return dc_catalogue_read_all(&b->catalogue, err);
}

static struct dc_backup *get_newest(const struct bucket *b)
{
    assert_true(b->catalogue.n > 0);
    return &b->catalogue.backups[b->catalogue.n - 1];
}

static void add_state(struct bucket *b, const struct dc_backup *backup)
{
    const char *problem = dc_backup_describe_problem(&b->catalogue, backup);
    struct dc_err access = {0};

    bucket_add(b, true, "%s", dc_backup_state_name(backup));
    bucket_add(b, dc_backup_is_good(&b->catalogue, backup), "good");
    bucket_add_names(b, "needs", backup->needs);
    bucket_add(b, backup->needs_unknown, "needs=unknown");
    bucket_add_names(b, "missing", backup->missing);
    bucket_add(b, !backup->owner.owner[0], "unowned");
    bucket_add(b, backup->is_being_deleted, "being-deleted");
    bucket_add(b, backup->encrypted && bucket_has(b, "shows-encryption"), "encrypted");
    bucket_add(b, backup->key[0], "names-key");
    if (dc_backup_check_access(backup, &access) != 0)
        bucket_add(b, true, "%s", dc_err_name(access.kind));
    assert_int_equal(access.kind, backup->problem[0] ? backup->error_kind : DC_OK);
    bucket_add(b, !strstr(problem, bucket_get(b, "problem", "")), "(%s)", problem);
    bucket_add(b, bucket_has(b, "count-reads"), "reads=%u", b->reads);
}

static int describe_state(struct bucket *b, struct dc_err *err)
{
    if (read_all(b, err) != 0)
        return -1;
    add_state(b, get_newest(b));
    return 0;
}

static const struct bucket_row unknown_dependencies_never_count_as_none[] = {
    {"the index lists the base", "low-memory", "complete good needs=Mon"},
    {"a readable index needs no ETag list", "erase Tue" ETAGS, "complete good needs=Mon"},
    {"the index is denied", "low-memory; fail read Tue" INDEX " DENIED",
     "unreadable needs=Mon DENIED"},
    {"the index is denied, and the ETag list is missing",
     "fail read Tue" INDEX " DENIED; erase Tue" ETAGS, "unreadable needs=unknown DENIED"},
    {"both are denied", "fail read Tue/disk.* DENIED", "unreadable needs=unknown DENIED"},
    {"both get server errors", "fail read Tue/disk.* REMOTE",
     "unreadable needs=unknown REMOTE"},
    {"both vanish after the listing", "fail read Tue/disk.* NOT_FOUND",
     "unreadable needs=unknown NOT_FOUND"},
    {"both are missing", "erase Tue/disk.decant-*", "damaged needs=unknown"},
    {"both are archived", "archive Tue/disk.*", "archived needs=unknown DENIED"},
    {"the index is missing", "erase Tue" INDEX "; problem=disk.decant-chain is missing",
     "damaged needs=Mon"},
    {"a full backup's index is archived", "export Wed; archive Wed" INDEX, "archived good"},
    {"the index is archived", "fail read Tue" INDEX " UNSUPPORTED", "archived good needs=Mon"},
    {"the index is corrupt, and the ETag list is denied",
     "put Tue" INDEX " junk\n; fail read Tue" ETAGS " DENIED", "damaged needs=unknown"},
    {"the ETag list has several bases",
     "erase Tue" INDEX "; put Tue" ETAGS
     " 1\n../a/x\n../b/x\n../a/y\n../Tue/x\n..//x\n../?/x; put top",
     "damaged needs=a,b"},
    {"one of two volumes has unknown dependencies",
     "edit Tue" OWNER " object|object logs.decant-chain\nobject; erase Tue" INDEX,
     "damaged needs=Mon needs=unknown"},
    {"the marker is denied", "fail read Tue" OWNER " DENIED",
     "unreadable needs=Mon unowned DENIED"},
    {"everything is denied", "fail read Tue/* DENIED",
     "unreadable needs=unknown unowned DENIED"},
    {"the marker and the index are missing", "erase Tue" OWNER "; erase Tue" INDEX,
     "damaged needs=Mon unowned"},
    {"only the encrypted changes show the volume",
     "encrypted; export Wed Tue; erase Wed" INDEX "; fail read Wed" OWNER " DENIED",
     "unreadable needs=Tue unowned names-key DENIED"},
    {"an unfinished backup needs the base in its marker",
     "erase Tue" MANIFESTS "; erase Tue/disk.decant-*", "unfinished needs=Mon"},
    {"a full backup needs nothing", "export Wed; fail read Wed/disk.* DENIED",
     "unreadable DENIED"},
    {"a backup follows its base despite its date", "export Thu; export Wed Thu",
     "complete good needs=Thu"},
};

BUCKET_TEST(unknown_dependencies_never_count_as_none, CHAIN, describe_state);

static const struct bucket_row only_an_intact_backup_is_good[] = {
    {"its base is missing", "erase Mon/*; problem=needs Mon/disk.zst, which is missing",
     "damaged needs=Mon"},
    {"its base is outside the scope", "only=Tue/; low-memory; fail list Wed/ REMOTE",
     "complete good needs=Mon"},
    {"such a base is missing", "only=Tue/; erase Mon/*", "damaged needs=Mon"},
    {"such a base is truncated", "only=Tue/; size Mon/disk.zst 1", "damaged needs=Mon"},
    {"such a base may not be listed", "only=Tue/; fail list Mon/ DENIED", "error=DENIED"},
    {"nor may that of a damaged backup",
     "only=Tue/; fail list Mon/ DENIED; put Tue" MANIFESTS " x", "damaged needs=Mon"},
    {"the URL is that of the backup itself",
     "only=Tue/; single-backup; erase Mon/*; fail list Mon/ DENIED", "complete good needs=Mon"},
    {"such a base is behind delete markers", "only=Tue/; versions; hide *; oldest",
     "complete good needs=Mon"},
    {"its own data is missing", "only=Tue; erase Tue/disk.changes", "damaged needs=Mon"},
    {"its base is truncated",
     "size Mon/disk.zst 999; problem=1000 bytes long, but its size is 999",
     "damaged needs=Mon"},
    {"its base is empty", "size Mon/disk.zst 0; problem=but its size is 0",
     "damaged needs=Mon"},
    {"its base is archived", "archive Mon/disk.zst", "archived good needs=Mon"},
    {"a bucket's listing is complete", "erase Mon/disk.zst; fail stat * INTERNAL",
     "damaged needs=Mon"},
    {"its index is empty", "put Tue" INDEX, "damaged needs=Mon"},
    {"its index was changed", "edit Tue" INDEX " 0 0 1|0 1 1; problem=checksum",
     "damaged needs=Mon"},
    {"its index is encrypted, unlike its manifests", "put Tue" INDEX " age-encryption.org/v1\n",
     "damaged needs=Mon"},
    {"the store returns no bytes of its index",
     "size Tue" INDEX " 200000; fail read Tue" INDEX " OK; count-reads",
     "damaged needs=Mon reads=7"},
    {"damage after the first piece goes unnoticed",
     "blocks=1000; export Wed; edit Wed" INDEX " end|x", "complete good"},
    {"a large index is read only up to its blocks",
     "blocks=1000; export Wed; only=Wed; count-reads", "complete good reads=3"},
    {"a large index is read only up to the damage",
     "put Tue" INDEX " junk\n; size Tue" INDEX " 200000; count-reads",
     "damaged needs=Mon reads=7"},
    {"its manifests are corrupt", "put Tue" MANIFESTS " junk", "damaged needs=Mon"},
    {"it has only corrupt manifests", "put Wed" MANIFESTS " junk", "damaged unowned"},
    {"its manifests are read without versions", "fail list-versions * DENIED",
     "complete good needs=Mon"},
    {"its manifests have no Import", "edit Tue" MANIFESTS " Import|Pod", "damaged needs=Mon"},
    {"its manifests are denied", "fail read Tue" MANIFESTS " DENIED",
     "unreadable needs=Mon DENIED"},
    {"it has no volume", "put Wed" MANIFESTS " ---\nkind: Import\n", "damaged unowned"},
    {"it lacks volumes", "low-memory; " LACKS("a, b, a, ? and 3 more"),
     "partial good needs=Mon missing=a,b"},
    {"it lacks one volume", LACKS("a"), "partial good needs=Mon missing=a"},
    {"it lacks the only volume that its marker lists", LACKS("disk"), "damaged missing=disk"},
    {"it lacks a volume that its marker lists",
     MARKER_LINES("object a" DC_CHAIN_ENDING) "; " LACKS("a"),
     "partial good needs=Mon missing=a"},
    {"a full zstd backup needs no index", "export Wed; erase Wed" INDEX, "complete good"},
    {"a full gzip backup needs no index", "export Wed; erase Wed/disk.*; put Wed/disk.gz",
     "complete good"},
    {"a full backup needs its data", "export Wed; erase Wed/disk.*", "damaged"},
    {"a backup with a base needs its index", "erase Tue" INDEX "; put Tue/disk.zst",
     "damaged needs=Mon"},
    {"its test restore passed", DRILLED("suspect 0"), "complete good needs=Mon"},
    {"its test restore found damage", DRILLED("suspect 0\ndamage torn") "; problem=torn",
     "damaged needs=Mon"},
    {"its chain is suspect", DRILLED("suspect 1"), "complete needs=Mon"},
    {"the test result is truncated", "put Tue" DRILL " decant-drill 1\nsuspect 0\n",
     "complete needs=Mon"},
    {"the test result is denied", DRILLED("suspect 0") "; fail read Tue" DRILL " DENIED",
     "unreadable needs=Mon DENIED"},
    {"an unfinished backup is not damaged",
     DRILLED("damage torn") "; erase Tue" MANIFESTS "; erase Tue" INDEX "; problem=torn",
     "unfinished needs=Mon"},
    {"it is not encrypted, although a key is given", WITH_KEY "; problem=not encrypted",
     "complete needs=Mon"},
    {"somebody has added encrypted manifests", "put Tue" MANIFESTS ".age junk",
     "complete good needs=Mon"},
    {"with a key, only encrypted manifests count", WITH_KEY "; put Tue" MANIFESTS ".age junk",
     "damaged needs=Mon"},
};

BUCKET_TEST(only_an_intact_backup_is_good, CHAIN, describe_state);

#define IMPORT_OF(version) \
    "edit Tue" MANIFESTS " kind|apiVersion: populator.cdi.kubevirt.io/" version "\nkind"
#define NEWER "newer needs=Mon needs=unknown"

static const struct bucket_row an_unknown_version_is_newer[] = {
    {"the index", "edit Tue" INDEX " chain 2|chain 4; problem=newer format",
     NEWER " UNSUPPORTED"},
    {"an index of version 10", "put Tue" INDEX " decant-chain 10\n", NEWER " UNSUPPORTED"},
    {"an index that is cut short", "put Tue" INDEX " decant-chain 3", "damaged needs=Mon"},
    {"the index's encryption", "put Tue" INDEX " age-encryption.org/v2\n",
     NEWER " UNSUPPORTED"},
    {"an encrypted index", "encrypted; index=decant-chain 4\n; export Wed; " WITH_KEY,
     "newer needs=unknown names-key UNSUPPORTED"},
    {"an index's encryption, with a key",
     "encrypted; export Wed; put Wed" INDEX " age-encryption.org/v2\n; " WITH_KEY,
     "newer needs=unknown names-key UNSUPPORTED"},
    {"the manifests", IMPORT_OF("v2"), NEWER " UNSUPPORTED"},
    {"manifests of this version", IMPORT_OF("v1alpha1"), "complete good needs=Mon"},
    {"their encryption", "put Tue" MANIFESTS " age-encryption.org/v2\n", NEWER " UNSUPPORTED"},
    {"empty manifests", "put Tue" MANIFESTS, "damaged needs=Mon"},
    {"the marker", "edit Tue" OWNER " owner 1|owner 2", NEWER " unowned"},
    {"the marker, and an object is missing", "edit Tue" OWNER " owner 1|owner 2; erase Mon/*",
     NEWER " unowned UNSUPPORTED"},
    {"the test result", "put Tue" DRILL " decant-drill 2\ndamage x\nend\n", NEWER},
    {"the ETag list of a lost index", "erase Tue" INDEX "; edit Tue" ETAGS " etags 1|etags 2",
     "newer needs=unknown UNSUPPORTED"},
};

BUCKET_TEST(an_unknown_version_is_newer, CHAIN, describe_state);

static const struct bucket_row a_loss_degrades_a_backup[] = {
    {"a skipped hook", MARKER_LINES("indications Online,HooksNotAllowed"),
     "degraded good needs=Mon"},
    {"no loss", MARKER_LINES("indications Online"), "complete good needs=Mon"},
    {"it is partial too", MARKER_LINES("indications LiveFiles") "; " LACKS("a"),
     "partial good needs=Mon missing=a"},
};

BUCKET_TEST(a_loss_degrades_a_backup, CHAIN, describe_state);

static const struct bucket_row an_outage_is_an_error[] = {
    {"three server errors",
     "export Wed; fail read Tue/disk.* REMOTE; fail read Mon" INDEX " REMOTE", "error=REMOTE"},
    {"every backup is denied", "fail read * DENIED", "error=DENIED"},
    {"only an unfinished backup is readable", "fail read *" MANIFESTS " DENIED; put Wed" OWNER,
     "error=DENIED"},
    {"every backup is archived", "archive *", "archived needs=unknown unowned DENIED"},
    {"no backup is finished", "erase *" MANIFESTS, "unfinished needs=Mon"},
    {"the listing is denied", "fail list * DENIED", "error=DENIED"},
};

BUCKET_TEST(an_outage_is_an_error, CHAIN, describe_state);

static const struct bucket_row a_missing_key_is_not_damage[] = {
    {"the right key", "export Tue; " WITH_KEY, "complete good names-key"},
    {"no key", "export Tue Mon", "needs-key needs=Mon names-key DENIED"},
    {"another key", "export Tue; key=" OTHER_KEY, "needs-key names-key DENIED"},
    {"an invalid key", "export Tue; key=junk", "error=BAD_INPUT"},
    {"somebody has added plain manifests", "export Tue; put Tue" MANIFESTS,
     "needs-key names-key DENIED"},
    {"the marker also lists plain manifests",
     "export Tue; " MARKER_LINES("object manifests.yaml"), "needs-key names-key DENIED"},
    {"a push without its key", "push Tue Mon", "needs-key needs=Mon names-key DENIED"},
};

BUCKET_TEST(a_missing_key_is_not_damage, "encrypted", describe_state);

static const struct bucket_row a_push_is_owned_only_through_its_markers[] = {
    {"it is complete", "", "complete good needs=Mon"},
    {"it has no marker", "erase Tue" PUSH, "complete good needs=Mon unowned"},
    {"one volume has no marker", "volume=logs; push Tue; erase Tue" PUSH,
     "complete good needs=Mon unowned"},
    {"its marker is denied", "fail read Tue" PUSH " DENIED",
     "unreadable needs=Mon unowned DENIED"},
    {"it was interrupted", "erase Tue" INDEX, "unfinished needs=Mon missing=disk"},
    {"one volume was interrupted", "low-memory; volume=logs; push Tue; erase Tue" INDEX,
     "partial good needs=Mon missing=disk"},
    {"its base has an unusual name", "push a+b; erase Tue" INDEX "; edit Tue" PUSH " Mon|a+b",
     "unfinished needs=a+b missing=disk"},
    {"its index is corrupt", "put Tue" INDEX " junk\n", "damaged needs=Mon"},
    {"a result after the push counts", DRILLED("tried 432011\nsuspect 1"),
     "complete needs=Mon"},
    {"an earlier one does not", DRILLED("tried 432010\nsuspect 1"), "complete good needs=Mon"},
};

BUCKET_TEST(a_push_is_owned_only_through_its_markers, "push Mon; push Tue Mon", describe_state);

#define DELETING(marker) "edit Tue" marker " \nend\n|\nend\n" DC_MARKER_DELETING
/* The index "junk" has this ID. */
#define JUNK_ID "ef875a1705a5fdac206be996f4dc1f726ea6b68861eb741c37def7277f179e37"
#define NEXT_ETAGS(id) \
    "put Tue" ETAGS " decant-etags 1\n../Mon/a\nnext " id "\ndecant-etags 1\n../Wed/a\n"
#define NEXT_MARKER "edit Tue" PUSH " \nend\n|\nend\nnext " JUNK_ID "\nnothing\n"
#define LEFTOVER    "shows-encryption; put Tue/disk.decant-2.zst.age"

static const struct bucket_row an_interrupted_command_leaves_the_truth[] = {
    {"the index was replaced", "put Tue" INDEX " junk; " NEXT_ETAGS(JUNK_ID),
     "damaged needs=Wed"},
    {"it was not", "put Tue" INDEX " other; " NEXT_ETAGS(JUNK_ID), "damaged needs=Mon"},
    {"the marker of the new index applies", "put Tue" INDEX " junk; " NEXT_MARKER,
     "damaged needs=Mon unowned"},
    {"that of the old one applies", NEXT_MARKER, "complete good needs=Mon"},
    {"the index is denied", NEXT_MARKER "; fail read Tue" INDEX " DENIED",
     "unreadable needs=Mon DENIED"},
    {"encrypted data is left", LEFTOVER, "complete good needs=Mon"},
    {"an archived index may be encrypted", LEFTOVER "; fail read Tue" INDEX " UNSUPPORTED",
     "archived good needs=Mon encrypted"},
    {"an encrypted push", "erase *; shows-encryption; encrypted; push Tue; key=" BUCKET_KEY,
     "complete good encrypted"},
    {"a deletion has begun", "erase Tue" INDEX "; " DELETING(PUSH),
     "unfinished needs=Mon missing=disk being-deleted"},
    {"another volume is being pushed", DELETING(PUSH) "; volume=logs; push Tue",
     "complete good needs=Mon"},
    {"the deletion of an export has begun", "erase *; export Tue; " DELETING(OWNER),
     "complete good being-deleted"},
};

BUCKET_TEST(an_interrupted_command_leaves_the_truth, "push Mon; push Tue Mon", describe_state);

static const struct bucket_row old_versions_count_only_if_they_agree[] = {
    {"everything was deleted", "hide *", "complete good"},
    {"the manifests were overwritten with junk", "put Tue" MANIFESTS " junk", "complete good"},
    {"they were stored twice", "edit Tue" MANIFESTS " url|url", "complete good"},
    {"they differ", LACKS("a") "; problem=: v00000006 () v00000005 ()", "damaged"},
    {"the user has chosen a version", LACKS("a") "; manifests-version=v00000006",
     "partial good missing=a"},
    {"another object has a similar name", "put Tue" MANIFESTS ".bak", "complete good"},
    {"their versions have vanished", "fail list-versions Tue" MANIFESTS " OK",
     "error=NOT_FOUND"},
    {"the index may refer to a later version", "size Tue/disk.zst 1", "complete good"},
};

BUCKET_TEST(old_versions_count_only_if_they_agree, "versions; oldest; export Tue",
            describe_state);

/* --- Markers --- */

static int describe_marker(struct bucket *b, struct dc_err *err)
{
    const char *volume;
    json_t *value;

    if (read_all(b, err) != 0)
        return -1;
    const struct dc_backup *backup = get_newest(b);
    bucket_add_names(b, "volumes", backup->volumes);
    bucket_add(b, true, "time=%lld", (long long)backup->time_s);
    json_object_foreach (backup->lineages, volume, value)
        bucket_add(b, true, "%s:%s", volume, json_string_value(value));
    json_object_foreach (backup->pushes, volume, value)
        bucket_add(b, true, "%s:%s@%lld", volume,
                   dc_json_str(value, "source") ? dc_json_str(value, "source") : "unknown",
                   (long long)dc_json_int(value, "time"));
    return 0;
}

static const struct bucket_row the_marker_gives_the_volumes_and_the_time[] = {
    {"the name is earlier", "export Tue; date Tue/* 5", "volumes=disk time=432000"},
    {"the marker is earlier", "export Tue; edit Tue" OWNER " 432010|1", "volumes=disk time=1"},
    {"the name has no time", "export manual", "volumes=disk time=10"},
    {"the name has the earliest time", "export db-19700101-000001", "volumes=disk time=1"},
    {"the marker has no time", "export manual; edit manual" OWNER " time|other",
     "volumes=disk time=60"},
    {"verifying does not change the time",
     "push p; erase p" PUSH "; put p" DRILL "; date p" DRILL " 500", "volumes=disk time=60"},
    {"an unlisted index is ignored", "export Tue; put Tue/logs.decant-chain",
     "volumes=disk time=432000"},
    {"an overlong name is ignored",
     "export Tue; " LACKS(FOUR_TIMES(FOUR_TIMES("a-name-of-many-letters"))),
     "volumes=disk time=432000"},
    {"a push marker in an export is ignored", "export Tue; put Tue" PUSH,
     "volumes=disk time=432000"},
    {"a truncated marker is ignored",
     "low-memory; export Tue; edit Tue" OWNER " end|object logs.decant-chain",
     "volumes=disk time=432000"},
    {"lineages",
     "low-memory; export Tue; " MARKER_LINES(
         "lineage disk line=a\nlineage bare\nlineage logs line=b"),
     "volumes=disk time=432000 disk:line=a logs:line=b"},
    {"pushes", "low-memory; push p; edit p" PUSH " source|other; volume=logs; push p",
     "volumes=disk,logs time=10 disk:unknown@10 logs:sda@10"},
};

BUCKET_TEST(the_marker_gives_the_volumes_and_the_time, "", describe_marker);

static int read_markers_twice(struct bucket *b, struct dc_err *err)
{
    struct dc_catalogue *c = &b->catalogue;

    if (dc_catalogue_list(&b->top, NULL, c, err) != 0)
        return -1;
    for (int i = 0; i < 2; i++)
        if (dc_catalogue_read_markers(c, bucket_get(b, "schedule", NULL),
                                      (size_t)bucket_get_number(b, "n", 9), err) != 0)
            return -1;
    dc_catalogue_foreach (c, backup)
        bucket_add(b, backup->volumes, "%s", backup->name);
    bucket_add(b, true, "reads=%u", b->reads);
    return dc_catalogue_check_access(c, err);
}

static const struct bucket_row only_the_requested_markers_are_read[] = {
    {"all", "", "manual Mon Tue reads=3"},
    {"one schedule", "schedule=db", "Mon Tue reads=2"},
    {"the newest", "n=1", "Tue reads=1"},
    {"a marker changes the order", "edit Tue" OWNER " 432010|20", "manual Tue Mon reads=3"},
    {"denied markers are no outage", "fail read * DENIED", "manual Mon Tue reads=3"},
};

BUCKET_TEST(only_the_requested_markers_are_read, CHAIN "; export manual", read_markers_twice);

static int read_latest(struct bucket *b, struct dc_err *err)
{
    struct dc_catalogue *c = &b->catalogue;

    if (dc_catalogue_list(&b->top, NULL, c, err) != 0 ||
        dc_catalogue_read_latest(c, bucket_get(b, "schedule", "db"), err) != 0)
        return -1;
    dc_catalogue_foreach (c, backup)
        bucket_add(b, backup->volumes, "%s%s", backup->name, backup->needs ? "(all)" : "");
    return 0;
}

#define DAYS "export Mon; export Tue; export Thu; "

/* Thursday's backup begins at 604810. */
static const struct bucket_row only_what_may_be_the_latest_is_read[] = {
    {"no backup", "", ""},
    {"one backup", "export Mon", "Mon"},
    {"the others were stored days before", DAYS "export manual", "Thu"},
    {"one was stored a day before", DAYS "date Mon/* 518410", "Mon Thu"},
    {"one was stored a second earlier", DAYS "date Mon/* 518409", "Thu"},
    {"the store has no dates", DAYS "date Mon/* 0", "Mon Thu"},
    {"a marker changes the order", DAYS "date * 700000; edit Mon" OWNER " 345610|650000",
     "Tue Thu Mon"},
    {"the newest has no marker", DAYS "erase Thu" OWNER, "Mon Tue Thu"},
    {"the newest is unfinished", "export Mon; export Thu; erase Thu" MANIFESTS, "Mon"},
    {"another schedule", "export Mon; export web-19700109-000000", "Mon"},
    {"only another schedule", "export web-19700109-000000", ""},
    {"pushes", "push Mon; push Wed; push Thu", "Wed(all) Thu(all)"},
    {"a volume was added to the base of the latest push",
     "push a; push b a; volume=logs; push a; date a/logs* 300000; edit a/logs" DC_BACKUP_PUSH
     " time 10|time 300000; schedule=",
     "a(all) b(all)"},
    {"a push has a volume without a marker",
     "push Mon; push Thu; volume=logs; push Thu; erase Thu" PUSH, "Mon(all) Thu(all)"},
    {"the added volume puts the base after another push",
     "push Mon; push Tue Mon; push Thu; volume=logs; push Mon; date Mon/logs* 700000; edit "
     "Mon/logs" DC_BACKUP_PUSH " 345610|700000",
     "Thu(all) Mon(all) Tue(all)"},
    {"the newest is a push", "export Mon; push Thu", "Thu(all)"},
    {"names without a time", "export a; export b; export Mon; schedule=", "a(all) b(all)"},
};

BUCKET_TEST(only_what_may_be_the_latest_is_read, "", read_latest);

static int read_again(struct bucket *b, struct dc_err *err)
{
    if (read_all(b, err) != 0 ||
        dc_catalogue_add_gone(&b->catalogue, bucket_get(b, "gone", ""), err) != 0 ||
        dc_catalogue_read_all(&b->catalogue, err) != 0)
        return -1;
    add_state(b, get_newest(b));
    return 0;
}

static const struct bucket_row a_backup_is_read_at_most_once[] = {
    {"its marker was read before", "export Mon; markers-first; count-reads",
     "complete good reads=3"},
    {"one is stored and one is gone", "export Mon; gone=Tue; count-reads",
     "gone unowned reads=3"},
};

BUCKET_TEST(a_backup_is_read_at_most_once, "", read_again);

/* --- The cache --- */

/* Reads the bucket, runs the step in the setting `then`, and reads it again with the cache. */
static int read_with_cache(struct bucket *b, struct dc_err *err)
{
    struct dc_catalogue *c = &b->catalogue;
    dc_autofree void *cache = NULL;
    size_t len = 0;

    for (int round = 0; round < 3; round++) {
        if (round == 2)
            bucket_run_script(b, bucket_get(b, "then", ""));
        dc_catalogue_done(c);
        b->reads = 0;
        if (dc_catalogue_list(&b->top, NULL, c, err) != 0)
            return -1;
        dc_summary_apply(c, cache, len);
        c->cached_bytes = (size_t)bucket_get_number(b, "cached-bytes", 0);
        if (round == 1 && bucket_has(b, "reread")) {
            bucket_run_script(b, bucket_get(b, "reread", ""));
            json_decref(dc_steal(get_newest(b)->summary));
        }
        /* Otherwise the second round reads nothing, and has to pass the cache on. */
        if ((round != 1 || bucket_has(b, "reread")) && dc_catalogue_read_all(c, err) != 0)
            return -1;
        free(cache);
        len = 0;
        cache = round < 2 ? dc_summary_make(c, &len) : NULL;
    }
    add_state(b, get_newest(b));
    return 0;
}

static const struct bucket_row the_cache_hides_no_change[] = {
    {"nothing changes", "count-reads", "complete good needs=Mon reads=0"},
    {"the cache has room for one more marker", "count-reads; cached-bytes=8388607",
     "complete good needs=Mon reads=1"},
    {"the cache is full", "count-reads; cached-bytes=8388608",
     "complete good needs=Mon reads=2"},
    {"the base is archived", "then=archive Mon/disk.zst", "archived good needs=Mon"},
    {"memory runs out", "low-memory", "complete good needs=Mon"},
    {"losses are cached", "count-reads; " MARKER_LINES("indications LiveFiles"),
     "degraded good needs=Mon reads=0"},
    {"a newer marker is not forgotten", "edit Tue" OWNER " owner 1|owner 2", NEWER " unowned"},
    {"the base is deleted", "then=erase Mon/*", "damaged needs=Mon"},
    {"the base is truncated", "then=size Mon/disk.zst 1", "damaged needs=Mon"},
    {"the index is replaced", "then=put Tue" INDEX " junk", "damaged needs=Mon"},
    {"the marker is replaced", "then=put Tue" OWNER " junk", "complete good needs=Mon unowned"},
    {"a test restore fails", "count-reads; then=" DRILLED("damage torn"),
     "damaged needs=Mon reads=2"},
    {"the base is held", "count-reads; then=put Mon" HOLD, "complete good needs=Mon reads=1"},
    {"the key changes", "count-reads; then=" WITH_KEY, "complete needs=Mon reads=6"},
    {"the store has no ETags", "count-reads; no-etag *", "complete good needs=Mon reads=6"},
    {"a backup that is read again replaces its entry", "reread=fail read Tue" INDEX " DENIED",
     "unreadable needs=Mon DENIED"},
    {"damage is not cached", "put Tue" INDEX " junk", "damaged needs=Mon"},
    {"an unreadable backup is not cached", "fail read Tue/disk.* DENIED",
     "unreadable needs=unknown DENIED"},
    {"a partial backup is not cached", LACKS("a"), "partial good needs=Mon missing=a"},
    {"an archived backup is not cached", "archive Mon/disk.zst", "archived good needs=Mon"},
    {"a push's index is not cached", "count-reads; push Wed", "complete good reads=1"},
    {"the key's name is cached", "erase *; encrypted; export Wed; count-reads; " WITH_KEY,
     "complete good names-key reads=0"},
};

BUCKET_TEST(the_cache_hides_no_change, CHAIN, read_with_cache);

static int read_padded_marker(struct bucket *b, struct dc_err *err)
{
    dc_autofree char *step =
        dc_asprintf("put Mon" OWNER " %*s", (int)bucket_get_number(b, "bytes", 0), "x");

    bucket_run_script(b, step);
    return read_with_cache(b, err);
}

static const struct bucket_row large_markers_are_not_cached[] = {
    {"at the limit", "bytes=16384", "complete good unowned reads=0"},
    {"above it", "bytes=16385", "complete good unowned reads=1"},
};

BUCKET_TEST(large_markers_are_not_cached, "export Mon; count-reads", read_padded_marker);

/* --- Manifests and compression --- */

static int load_for_restore(struct bucket *b, struct dc_err *err)
{
    dc_autofree char *manifests = NULL;
    const char *compression;

    if (read_all(b, err) != 0 ||
        dc_catalogue_load_manifests(&b->catalogue, get_newest(b), &manifests, err) != 0 ||
        dc_catalogue_detect_compression(&b->catalogue, get_newest(b), &compression, err) != 0)
        return -1;
    assert_non_null(manifests);
    bucket_add(b, true, "%s", compression);
    return 0;
}

static const struct bucket_row a_restore_gets_the_manifests_and_the_compression[] = {
    {"zstd changes", "", "zstd"},
    {"gzip changes", "put Tue/disk.changes \x1f", "gzip"},
    {"one sample is enough", "put Tue/logs.changes \x1f", "zstd"},
    {"a full zstd backup", "erase Tue/*", "zstd"},
    {"a full gzip backup", "erase Tue/*; put Mon/disk.gz", "gzip"},
    {"a backup with a recorded time is not probed",
     "erase *; export Tue; edit Tue" OWNER " 432010|1; put Tue/disk.gz", "zstd"},
    {"corrupt manifests", "put Tue" MANIFESTS " junk", "error=CORRUPT"},
};

BUCKET_TEST(a_restore_gets_the_manifests_and_the_compression, CHAIN "; erase *" OWNER,
            load_for_restore);

/* --- Symbolic links --- */

static void copy_to_directory(const struct bucket *b, const char *directory)
{
    for (const struct memory_version *v = b->memory.versions; v; v = v->next) {
        dc_autofree char *path = dc_asprintf("%s%s", directory, v->object.name);
        dc_autofree char *parent = strndup(path, (size_t)(strrchr(path, '/') - path));

        (void)mkdir(parent, 0700);
        FILE *file = fopen(path, "we");
        assert_non_null(file);
        assert_int_equal(fwrite(v->data.data, 1, v->data.len, file), v->data.len);
        assert_int_equal(fclose(file), 0);
    }
}

/* Reads the backups from a local directory, in which "latest" links to the setting `target`. */
static int read_through_link(struct bucket *b, struct dc_err *err)
{
    struct dc_store *memory = b->top.store;
    struct dc_store_access access = memory->access;

    t_fault_pause(true);
    /* The mutation tests set TMPDIR, and remove what a mutant leaves there. */
    dc_autofree char *directory =
        dc_asprintf("%s/backups.XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp");
    assert_non_null(mkdtemp(directory));
    copy_to_directory(b, directory);
    dc_autofree char *link = dc_asprintf("%s/latest", directory),
                     *url = dc_asprintf("%s/object", directory);
    assert_int_equal(symlink(bucket_get(b, "target", ""), link), 0);
    access.spec = &(struct dc_source_spec){.kind = DC_SOURCE_FILE, .url = url};
    assert_int_equal(dc_store_open(&access, &b->top.store, err), 0);
    t_fault_pause(false);

    const int rc = describe_state(b, err);
    t_fault_pause(true);
    dc_store_close(&b->top.store);
    b->top.store = memory;
    fixture_remove(directory);
    return rc;
}

static const struct bucket_row a_backup_needs_the_target_of_a_link[] = {
    {"the link leads to a backup", "low-memory; target=Mon", "complete good needs=latest,Mon"},
    {"the link is dangling", "target=nowhere", "damaged needs=latest"},
    {"a failed lookup is not a missing object",
     "target=Mon; push Wed " FOUR_TIMES(FOUR_TIMES("too-long-for-linux")), "error=REMOTE"},
    {"the link is a loop", "target=latest", "error=REMOTE"},
};

BUCKET_TEST(a_backup_needs_the_target_of_a_link, "push Mon; push Tue latest",
            read_through_link);
