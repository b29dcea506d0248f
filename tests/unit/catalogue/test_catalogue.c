// SPDX-License-Identifier: Apache-2.0
/* test_catalogue.c - which directories are backups, their order, and who owns them. */
#include "unit/catalogue/bucket_tables.h"

#include "catalogue/adoption.h"
#include "catalogue/prune.h"
#include "lib/test.h"

static int list_backups(struct bucket *b, struct dc_err *err)
{
    struct dc_catalogue *c = &b->catalogue;
    const char *prefix, *schedule;
    json_t *schedules, *name;

    if (dc_catalogue_list(&b->top, bucket_get(b, "only", NULL), c, err) != 0)
        return -1;
    dc_catalogue_foreach (c, each) {
        bucket_add(b, true, "%s", each->name);
        bucket_add(b, !dc_backup_is_finished(each), "unfinished");
        bucket_add(b, each->held, "held");
        bucket_add(b, each->is_pushed, "pushed");
        bucket_add(b, each->is_incremental, "incremental");
        bucket_add(b, each->encrypted, "encrypted");
        bucket_add(b, each->is_archived, "archived");
        bucket_add(b, dc_directory_find(each->objects, DC_BACKUP_DRILL_FILE), "tested");
        bucket_add(b, bucket_has(b, "show-times"), "time=%lld stored=%lld",
                   (long long)each->time_s, (long long)each->stored_s);
        bucket_add(b, bucket_has(b, "show-bytes"), "bytes=%llu",
                   (unsigned long long)each->bytes);
    }
    bucket_add(b, dc_directory_find(dc_listing_find(&c->listing, "", 0), "readme"), "readme");
    bucket_add(b, c->is_in_backup, "inside-a-backup");
    json_object_foreach (c->nested_backups, prefix, schedules)
        json_object_foreach (schedules, schedule, name)
            bucket_add(b, true, "%s/%s", prefix, schedule);
    return 0;
}

static const struct bucket_row the_listing_shows_what_protects_a_backup[] = {
    {"an empty bucket", "", ""},
    {"a missing bucket is not empty", "fail list * NOT_FOUND", "error=NOT_FOUND"},
    {"a denied listing is not empty", "fail list * DENIED", "error=DENIED"},
    {"several pages", "low-memory; export Mon; export Tue Mon; put Tue" HOLD,
     "Mon Tue held incremental"},
    {"one directory", "export a; export ab; only=a/", "a"},
    {"the directories with a prefix", "export a; export ab; export b; only=a", "a ab"},
    {"only a marker", "put a" OWNER, "a unfinished"},
    {"only an index", "put a" INDEX, "a unfinished"},
    {"only manifests", "put a" MANIFESTS "; put a/z", "a"},
    {"unrelated objects", "put a/photo.gz; put readme", "readme"},
    {"a renamed copy", "export a+b", ""},
    {"a push with an unusual name", "push a+b", "a+b pushed"},
    {"a hidden directory", "push .trash", ""},
    {"an interrupted push", "put a" PUSH, "a unfinished pushed"},
    {"a push without a marker", "push a; erase a" PUSH, "a pushed"},
    {"an export without a marker", "export a; erase a" OWNER, "a"},
    {"an export without manifests", "export a; erase a" MANIFESTS, "a unfinished"},
    {"encrypted changes", "put a/disk.changes.age; put a" INDEX,
     "a unfinished incremental encrypted"},
    {"an unrelated encrypted file", "export a; put a/notes.age", "a"},
    {"archived data", "export a; archive a/disk.zst", "a archived"},
    {"an archived marker", "export a; archive a" OWNER, "a"},
    {"only volumes count as bytes",
     "show-bytes; put a/1.zst x; put a/2.gz x; put a/3.changes x; put a/4.age xx; put a" INDEX
     " x; put a" MANIFESTS ".age x; put a/notes x; put a/?.gz x",
     "a incremental encrypted bytes=6"},
    {"the URL of an export", "put manifests.yaml", "inside-a-backup"},
    {"the URL of a push", "put disk.decant-push", "inside-a-backup"},
    {"a URL above the backups", "export team/a", "team/"},
    {"several schedules in one prefix",
     "low-memory; export t/app-20260101-000000; export t/db-20260101-000000; export "
     "t/db-20260102-000000; export t/web-20260101-000000",
     "t/app t/db t/web"},
    {"many prefixes",
     "export 0/a; export 1/a; export 2/a; export 3/a; export 4/a; export 5/a; export 6/a; "
     "export 7/a; export 8/a; export 9/x/a",
     "0/ 1/ 2/ 3/ 4/ 5/ 6/ 7/ 8/ 9/x/"},
    {"an unfinished nested backup", "put team/db-20260101-000000" OWNER, "team/db"},
    {"a nested backup without a marker", "put team/db-20260101-000000" MANIFESTS, "team/db"},
    {"unrelated nested objects", "put team/a/photo.gz", ""},
    {"oldest versions ignore deletions", "versions; export Mon; export Tue; hide *; oldest",
     "Mon Tue"},
    {"oldest versions ignore holds and test results",
     "versions; export a; put a" HOLD "; put a" DRILL "; oldest", "a"},
    {"oldest versions ignore deeper directories", "versions; export team/a; oldest", ""},
    {"a delete marker is not an object", "put a" MANIFESTS "; hide *; versions; oldest", ""},
    {"the manifests give the completion time",
     "show-times; export Mon; date Mon" MANIFESTS " 345601; put Mon/z",
     "Mon time=345600 stored=345601"},
    {"without them, the newest object does", "show-times; push a; date a" INDEX " 70",
     "a pushed time=70 stored=70"},
    {"the name is from a clock that is ahead", "show-times; export Mon; date * 5",
     "Mon time=5 stored=5"},
    {"the store has no dates", "show-times; export db-19700101-000001; date * 0",
     "db-19700101-000001 time=1 stored=0"},
    {"the oldest comes first", "export a; export b; date a/* 70", "b a"},
};

BUCKET_TEST(the_listing_shows_what_protects_a_backup, "", list_backups);

static int read_all(struct bucket *b, struct dc_err *err)
{
    return dc_catalogue_list(&b->top, NULL, &b->catalogue, err) == 0
               ? dc_catalogue_read_all(&b->catalogue, err)
               : -1;
}

static int sort_backups(struct bucket *b, struct dc_err *err)
{
    if (read_all(b, err) != 0)
        return -1;
    dc_catalogue_foreach (&b->catalogue, each)
        bucket_add(b, true, "%s", each->name);
    return 0;
}

static const struct bucket_row backups_are_ordered_by_age_and_dependency[] = {
    {"the store's clock counts", "export Mon; export Tue; edit Mon" OWNER " 345610|500000",
     "Tue Mon"},
    {"the writer's clock breaks a tie",
     "push a; push b; push c; edit a" PUSH " end|clock 2\nend; edit c" PUSH " end|clock 1\nend",
     "b c a"},
    {"the name breaks the last tie", "push a; push a-b", "a a-b"},
    {"a base precedes its changes", "export Thu; export Tue Thu; export Mon Tue; export Wed",
     "Wed Thu Tue Mon"},
    {"a forged cycle ends", "export Mon Tue; export Tue Mon", "Mon Tue"},
};

BUCKET_TEST(backups_are_ordered_by_age_and_dependency, "", sort_backups);

static int adopt(struct bucket *b, struct dc_err *err)
{
    const char *from = bucket_get(b, "from", ""), *listed = bucket_get(b, "listed", "");
    const struct dc_adoption wanted = {
        bucket_get(b, "as", "us"), "", "db", {&from, 1}, {&listed, 1}};

    return read_all(b, err) == 0 ? dc_catalogue_adopt(&b->catalogue, &wanted, err) : -1;
}

static int list_owned_backups(struct bucket *b, struct dc_err *err)
{
    if (adopt(b, err) != 0)
        return -1;
    dc_catalogue_foreach (&b->catalogue, each)
        bucket_add(b, each->is_ours, "%s", each->name);
    return 0;
}

static const struct bucket_row ownership_needs_a_marker_or_a_record[] = {
    {"our marker", "export Mon; from=us; fail write * DENIED", "Mon"},
    {"other schedules", "export d-19700105-000000; export xy-19700105-000000; export db", ""},
    {"another name that we have on record", "export manual; listed=manual", "manual"},
    {"another owner, despite our record", "owner=them; export Mon; listed=Mon", ""},
    {"no marker", "export Mon; erase Mon" OWNER, ""},
    {"no marker, but our record", "export Mon; erase Mon" OWNER "; listed=Mon", "Mon"},
    {"adopting a chain", "owner=them; export Mon; export Tue Mon; export manual; from=them",
     "Mon Tue"},
    {"adopting a backup with unknown dependencies",
     "owner=them; export Mon; export Tue Mon; erase Tue/disk.decant-*; from=them", "Mon Tue"},
    {"only later backups can prevent an adoption, even in a forged cycle",
     "owner=them; export Mon Tue; export Tue Mon; from=them", "Mon Tue"},
    {"a third owner needs the base",
     "owner=them; export Mon; owner=third; export Tue Mon; from=them", ""},
    {"a third owner may need the base",
     "owner=them; export Mon; owner=third; export Tue Mon; fail read Tue/disk.* DENIED; "
     "from=them",
     ""},
    {"a third owner does not need it",
     "owner=them; export Mon; owner=third; export Tue; from=them", "Mon"},
    {"a third owner's backup is unfinished",
     "owner=them; export Mon; owner=third; export Tue Mon; erase Tue" MANIFESTS "; from=them",
     "Mon"},
    {"adopting a backup without a marker", "export Mon; erase Mon" OWNER "; from=unmarked",
     "Mon"},
    {"a denied marker is not a missing one",
     "export Mon; export Tue; fail read Mon" OWNER " DENIED; from=unmarked", "Tue"},
    {"a push is not an unmarked backup", "push Mon; from=unmarked; fail list Mon/ DENIED", ""},
    {"the store drops the new marker", "owner=them; export Mon; from=them; fail write * OK",
     ""},
};

BUCKET_TEST(ownership_needs_a_marker_or_a_record, "", list_owned_backups);

static int report_pruned(void *arg, const struct dc_backup *backup,
                         const struct dc_removed *removed, struct dc_err *err)
{
    (void)removed, (void)err;
    bucket_add(arg, bucket_has(arg, "show-reasons"), "(%s)", backup->keep_reason);
    bucket_add(arg, !backup->keep_reason, "deleted=%s", backup->name);
    return 0;
}

static int keep_only_the_last(struct bucket *b, struct dc_err *err)
{
    const struct dc_prune_policy policy = {.rules.last = 1};

    if (adopt(b, err) != 0 ||
        (bucket_has(b, "gone") && dc_catalogue_add_gone(&b->catalogue, "gone", err) != 0))
        return -1;
    dc_catalogue_sort(&b->catalogue);
    b->catalogue.backups[0].is_ours |= bucket_has(b, "gone");
    bucket_run_script(b, bucket_get(b, "then", ""));
    if (dc_catalogue_prune(&b->catalogue, &policy, bucket_has(b, "dry-run"), report_pruned, b,
                           err) != 0)
        return -1;
    bucket_add_directories(b);
    return 0;
}

#define CHAIN "export Mon; export Tue Mon; "

static const struct bucket_row pruning_keeps_what_may_be_needed[] = {
    {"an outdated chain", CHAIN "export Wed", "deleted=Tue deleted=Mon left=Wed"},
    {"a dry run", CHAIN "export Wed; dry-run; low-memory",
     "deleted=Tue deleted=Mon left=Mon,Tue,Wed"},
    {"the base of the last backup", CHAIN "show-reasons",
     "(last) (needed by a later one) left=Mon,Tue"},
    {"the base of a backup with unknown dependencies",
     CHAIN "export Wed; export Thu; fail read Tue" INDEX " DENIED; erase Tue" ETAGS,
     "deleted=Wed left=Mon,Tue,Thu"},
    {"the last backup is unreadable", "export Mon; export Tue; fail read Tue/disk.* DENIED",
     "left=Mon,Tue"},
    {"a hold appears after the listing", CHAIN "export Wed; then=put Tue" HOLD,
     "left=Mon,Tue,Wed"},
    {"a deletion is denied", CHAIN "export Wed; fail delete Tue/* DENIED", "error=DENIED"},
    {"the intent is recorded first", CHAIN "export Wed; fail write Tue" OWNER " CANCELLED",
     "error=CANCELLED"},
    {"a backup is already gone", "export Mon; gone; low-memory", "left=Mon"},
    {"the base of a kept backup is missing", "export Mon; export Wed Tue", "left=Mon,Wed"},
    {"an earlier backup needs a later one",
     "export Mon Tue; export Tue Mon; export Wed; put Mon" HOLD, "left=Mon,Tue,Wed"},
    {"pushes of two volumes", "as=push; push Mon; push Tue; volume=logs; push Mon; push Tue",
     "deleted=Mon left=Tue"},
    {"one pushed volume has a legal hold",
     "as=push; versions; push Mon; push Tue; volume=logs; push Mon; push Tue; legal-hold "
     "Mon/disk.zst",
     "left=Mon,Tue"},
};

BUCKET_TEST(pruning_keeps_what_may_be_needed, "", keep_only_the_last);
