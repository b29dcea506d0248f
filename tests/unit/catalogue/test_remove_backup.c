// SPDX-License-Identifier: Apache-2.0
/* test_remove_backup.c - the last checks before a backup's objects are deleted. */
#include "lib/test.h"
#include "unit/catalogue/bucket_tables.h"

#include "decant/logging.h"

#define FUTURE   "9000000000"
#define OUR_HOLD "put a" HOLD " decant-owner 1\nowner us\nend\n"

/* Removes the backup "a", which has five objects, and counts what remains. */
static int remove_backup(struct bucket *b, struct dc_err *err)
{
    const struct dc_store_prefix prefix = {.store = b->top.store, .path = "a/"};

    b->memory.has_locks &= !bucket_has(b, "no-locks");
    const struct dc_removal wanted = {.owner = bucket_get(b, "remover", "us"),
                                      .records_intent = bucket_has(b, "intent"),
                                      .unmarked = bucket_has(b, "unmarked"),
                                      .unmarked_bytes =
                                          (uint64_t)bucket_get_number(b, "bytes", 0),
                                      .is_locked = bucket_has(b, "locked")};
    struct dc_removed removed = {.keep_reason = "not set"};
    unsigned visible = 0, hidden = 0;
    const int rc = dc_owner_remove(&prefix, bucket_get(b, "marker", DC_BACKUP_OWNER), &wanted,
                                   &removed, err);

    if (rc == 0) {
        bucket_add(b, removed.count > 0, "deleted=%u", removed.count);
        bucket_add(b, removed.keep_reason[0], "(%s)", removed.keep_reason);
        bucket_add(b, removed.held, "held");
        bucket_add(b, removed.is_hidden, "only-hidden");
        bucket_add(b, removed.locked_until_s != 0, "until=%lld",
                   (long long)removed.locked_until_s);
    }
    const struct memory_version *marker = memory_bucket_find(&b->memory, "/a" OWNER, "");
    bucket_add(b, marker && marker->data.data && dc_marker_is_deleting(marker->data.data),
               "intent");
    for (const struct memory_version *v = b->memory.versions; v; v = v->next)
        if (memory_bucket_find(&b->memory, v->object.name, "") == v)
            visible++;
        else
            hidden += v->object.kind == DC_OBJECT_DATA;
    bucket_add(b, visible > 0, "left=%u", visible);
    bucket_add(b, hidden > 0, "old-versions=%u", hidden);
    return rc;
}

static const struct bucket_row only_the_owners_objects_are_deleted[] = {
    {"our backup", "fail list-versions * INTERNAL", "deleted=4"},
    {"holds need no separate listing", "fail list a/.decant-* INTERNAL", "deleted=4"},
    {"it is already gone", "erase *", ""},
    {"unfinished uploads cannot be listed", "fail list-uploads a/disk.zst REMOTE",
     "left=1 error=REMOTE"},
    {"small objects have no uploads", "fail list-uploads a" INDEX " REMOTE", "deleted=4"},
    {"the marker does not list the manifests", "edit a" OWNER " object m|other m",
     "deleted=3 left=1"},
    {"a table that the marker lacks", "low-memory; put a/disk.decant-files", "deleted=5"},
    {"a table of another volume", "put a/logs.decant-files; put a/.decant-files",
     "deleted=4 left=2"},
    {"a user's file", "put a/notes", "deleted=4 left=1"},
    {"its test result and a leftover reservation", "put a" DRILL "; put a" OWNER "_us",
     "deleted=4"},
    {"the marker lists a path", "put a/sub/x; edit a" OWNER " object|object sub/x\nobject",
     "deleted=4 left=1"},
    {"another owner", "edit a" OWNER " us|them", "(it has another owner) left=5"},
    {"a truncated marker", "edit a" OWNER " end|", "(it has another owner) left=5"},
    {"no marker", "erase a" OWNER, "left=4"},
    {"the marker is denied", "unmarked; fail read a" OWNER " DENIED", "left=5 error=DENIED"},
    {"the listing is denied", "fail list * DENIED", "left=5 error=DENIED"},
    {"a hold", "put a" HOLD, "(it is on hold because of its object .decant-hold) held left=6"},
    {"releasing a hold", OUR_HOLD "; put a" DRILL "; marker=" DC_BACKUP_HOLD, "left=6"},
    {"the store keeps the manifests", "fail delete a" MANIFESTS " OK", "left=5 error=REMOTE"},
    {"the store keeps the data", "fail delete a/disk.zst OK", "left=2 error=REMOTE"},
    {"the store keeps the marker", "fail delete a" OWNER " OK", "left=1 error=REMOTE"},
};

BUCKET_TEST(only_the_owners_objects_are_deleted, "export a", remove_backup);

static const struct bucket_row without_a_marker_the_manifests_list_the_objects[] = {
    {"any size", "low-memory", "deleted=4"},
    {"the recorded size", "size a" INDEX " 500; bytes=1500", "deleted=4"},
    {"its table does not count", "size a" INDEX " 500; bytes=1500; put a/disk.decant-files x",
     "deleted=5"},
    {"another size", "bytes=1",
     "(its objects differ in size from those that were stored) left=4"},
    {"no manifests", "erase a" MANIFESTS,
     "(it has neither an ownership marker nor manifests.yaml) left=3"},
    {"nothing of a backup", "erase *; put a/notes", "left=1"},
    {"the manifests refer to the data", "edit a" MANIFESTS " .decant-chain|.zst", "deleted=4"},
    {"another volume", "put a/logs.decant-chain; put a/logs.zst", "deleted=4 left=2"},
    {"an index with an invalid name",
     "put a/?.decant-chain; edit a" MANIFESTS " url|/?.zst; fail read a/?.* DENIED",
     "deleted=4 left=1"},
    {"a file whose name is as long as the index's", "put a/disk.0123456789ab",
     "deleted=4 left=1"},
    {"data that the index does not list", "put a/disk.gz", "deleted=4 left=1"},
    {"the index is denied", "fail read a" INDEX " DENIED", "left=4 error=DENIED"},
};

BUCKET_TEST(without_a_marker_the_manifests_list_the_objects,
            "export a; erase a" OWNER "; unmarked", remove_backup);

static const struct bucket_row a_protected_version_keeps_the_whole_backup[] = {
    {"no protection", "", "deleted=4"},
    {"an expired lock", "locked; lock * 1", "deleted=4"},
    {"a lock", "lock a" INDEX " " FUTURE "; lock a/disk.zst 8000000000",
     "(it is locked) until=" FUTURE " left=5"},
    {"a lock on the marker", "lock a" OWNER " " FUTURE,
     "(it is locked) until=" FUTURE " left=5"},
    {"a lock on a user's file", "put a/notes; lock a/notes " FUTURE, "deleted=4 left=1"},
    {"a legal hold", "legal-hold a" INDEX, "(it has a legal hold) held left=5"},
    {"a legal hold and a lock", "legal-hold a" INDEX "; lock * " FUTURE,
     "(it has a legal hold) held left=5"},
    {"a legal hold on an earlier version", "date a" INDEX " 0; legal-hold a" INDEX,
     "(it has a legal hold) held left=5"},
    {"legal holds cannot be read", "fail get-hold * DENIED", "left=5 error=DENIED"},
    {"the same without Object Lock", "no-locks; fail get-hold * DENIED", "deleted=4"},
    {"the same if that is unknown", "no-locks; fail get-hold * DENIED; fail other * DENIED",
     "left=5 error=DENIED"},
    {"the same if the store fails", "fail get-hold * DENIED; fail other * REMOTE",
     "left=5 error=REMOTE"},
    {"a lock, and legal holds cannot be read", "lock * " FUTURE "; fail get-hold * DENIED",
     "(it is locked) until=" FUTURE " left=5"},
    {"a legal hold that cannot be read", "legal-hold a/disk.zst; fail get-hold * DENIED",
     "left=5 error=DENIED"},
    {"locks cannot be read", "locked; fail get-lock * DENIED", "left=5 error=DENIED"},
    {"versions cannot be listed", "fail list-versions * DENIED",
     "deleted=4 only-hidden old-versions=5"},
    {"locked versions cannot be listed", "locked; fail list-versions * DENIED",
     "left=5 error=DENIED"},
    {"versions cannot be deleted", "fail delete-version * DENIED",
     "deleted=4 only-hidden old-versions=5"},
    {"one version cannot be deleted", "fail delete-version a/disk.zst DENIED",
     "left=2 error=DENIED"},
    {"the store keeps a version", "fail delete-version * OK", "left=5 error=REMOTE"},
    {"the store lists no versions", "fail list-versions * OK",
     "deleted=4 only-hidden old-versions=5"},
    {"a version from before the backup", "date a/disk.zst 8", "deleted=3 old-versions=1"},
    {"a version from its first second", "date a/disk.zst 9", "deleted=4"},
    {"a realistic date",
     "erase a" OWNER "; put a" OWNER " decant-owner 1\nowner us\nobject disk.zst\ntime "
     "1700000000\nend\n; date a/disk.zst 1699999998",
     "left=3 old-versions=1"},
    {"an earlier version in a locked directory", "locked; date a/disk.zst 0", "deleted=4"},
    {"a marker without a time",
     "erase a" OWNER "; put a" OWNER " decant-owner 1\nowner us\nobject disk.zst\nend\n",
     "left=3 old-versions=1"},
    {"a deleted marker in a locked directory", "locked; hide *", "deleted=4"},
    {"a deleted marker elsewhere", "hide a" OWNER, "left=4 old-versions=1"},
    {"an overwritten marker", "locked; put a" OWNER "; put a" OWNER "_us", "deleted=4"},
    {"another owner has adopted it", "locked; edit a" OWNER " us|them",
     "(it has another owner) left=5 old-versions=1"},
    {"we have adopted it", "erase *; owner=them; export a; edit a" OWNER " them|us",
     "deleted=4"},
    {"it was never ours", "locked; erase *; owner=them; export a",
     "(it has another owner) left=5"},
    {"releasing a locked hold", OUR_HOLD "; lock * " FUTURE "; marker=" DC_BACKUP_HOLD,
     "left=5 old-versions=1"},
    {"a locked test result", "put a" DRILL "; lock a" DRILL " " FUTURE "; optional=*" DRILL,
     "deleted=4 old-versions=1"},
};

BUCKET_TEST(a_protected_version_keeps_the_whole_backup, "versions; export a", remove_backup);

#define STOPS            "fail delete* a" MANIFESTS " REMOTE"
#define VERSIONS         "erase *; versions; export a; "
#define REPLACED(marker) "put a/other.zst; edit a" marker " time|object other.zst\ntime"

static const struct bucket_row an_interrupted_deletion_is_recognisable[] = {
    {"it is not interrupted", "low-memory", "deleted=4"},
    {"it is interrupted", STOPS, "intent left=5 error=REMOTE"},
    {"the marker cannot be written", "fail write * DENIED", "deleted=4"},
    {"the user cancels", "fail write * CANCELLED", "left=5 error=CANCELLED"},
    {"there is no marker", "erase a" OWNER "; unmarked", "deleted=4"},
    {"versions", VERSIONS "low-memory; no-locks", "deleted=4"},
    {"versions, interrupted", VERSIONS "no-locks; " STOPS,
     "intent left=5 old-versions=1 error=REMOTE"},
    {"the new version might be locked", VERSIONS STOPS, "left=5 error=REMOTE"},
    {"that is unknown", VERSIONS "no-locks; fail other * DENIED; " STOPS,
     "left=5 error=REMOTE"},
};

BUCKET_TEST(an_interrupted_deletion_is_recognisable, "export a; intent", remove_backup);

static const struct bucket_row only_a_push_can_extend_its_marker[] = {
    {"a push",
     "low-memory; push a; " REPLACED(PUSH) "; remover=push; marker=disk" DC_BACKUP_PUSH,
     "deleted=4"},
    {"a locked push", "push a; locked; remover=push; marker=disk" DC_BACKUP_PUSH, "deleted=3"},
    {"an export", "export a; " REPLACED(OWNER), "deleted=4 left=1"},
};

BUCKET_TEST(only_a_push_can_extend_its_marker, "versions", remove_backup);

static const struct bucket_row a_pushed_volume_is_deleted_by_itself[] = {
    {"the only volume", "low-memory", "deleted=3"},
    {"a volume with a similar name", "volume=disk.2; push a", "deleted=3 left=4"},
    {"the whole prefix is not listed", "fail list a/ INTERNAL", "deleted=3"},
    {"a test result", "put a" DRILL, "deleted=3"},
    {"a hold", "put a" HOLD, "(it is on hold because of its object .decant-hold) held left=5"},
    {"holds cannot be listed", "fail list a/.decant-* DENIED", "left=4 error=DENIED"},
    {"the store keeps an object with another name",
     REPLACED(PUSH) "; fail delete a/other.zst OK", "left=2 error=REMOTE"},
    {"an object with another name is locked",
     "erase *; versions; push a; " REPLACED(PUSH) "; lock a/other.zst " FUTURE,
     "(it is locked) until=" FUTURE " left=5 old-versions=1"},
};

BUCKET_TEST(a_pushed_volume_is_deleted_by_itself,
            "push a; remover=push; marker=disk" DC_BACKUP_PUSH, remove_backup);

int main(void)
{
    dc_log_set_threshold(DC_LOG_ERROR);
    return t_run_tests(NULL, NULL);
}
