// SPDX-License-Identifier: Apache-2.0
/* test_sync_backups.c - what an agent reads before it deletes a schedule's backups. */
#include "unit/catalogue/bucket_tables.h"

#include <stdlib.h>
#include <string.h>

#include "chain/manifests_header.h"
#include "decant/logging.h"
#include "lib/test.h"
#include "node/backup/backups.h"
#include "node/tasks/tasks.h"
#include "rpc/msg.h"

typedef Decant__V1alpha1__SyncBackupsResponse response;

static void free_response(response **r)
{
    if (*r)
        protobuf_c_message_free_unpacked(&(*r)->base, NULL);
}

static char *get_text(const struct bucket *b, const char *key, const char *otherwise)
{
    return (char *)(uintptr_t)bucket_get(b, key, otherwise);
}

/*
 * The settings release, tested, damage, suspect, continues and bytes describe the backup
 * `known`.
 */
static int call_agent(struct bucket *b, ProtobufCBinaryData cache, bool deletes, response *ret,
                      struct dc_err *err)
{
    struct dc_push_object object = {.store = b->top.store,
                                    .lock.until_s = bucket_has(b, "locked")};
    char *hold = get_text(b, "hold", ""), *from = get_text(b, "from", ""),
         *lost = get_text(b, "lost", ""), *in_use = get_text(b, "in-use", "");
    Decant__V1alpha1__Backup known = {.name = get_text(b, "known", ""),
                                      .release = bucket_has(b, "release"),
                                      .drill_time = bucket_get_number(b, "tested", 0),
                                      .damage = get_text(b, "damage", ""),
                                      .suspect = bucket_has(b, "suspect"),
                                      .continues = bucket_has(b, "continues"),
                                      .stored_bytes =
                                          (uint64_t)bucket_get_number(b, "bytes", 0)},
                             *list = &known;
    Decant__V1alpha1__Retention retention = {.last = (uint32_t)bucket_get_number(b, "keep", 1)};
    const Decant__V1alpha1__SyncBackupsRequest request = {
        .owner = get_text(b, "as", "us"),
        .owner_name = get_text(b, "as", "us"),
        .schedule = get_text(b, "schedule", "db"),
        .n_known = bucket_has(b, "known"),
        .known = &list,
        .n_holds = 1,
        .holds = &hold,
        .n_lost = 1,
        .lost = &lost,
        .n_in_use = 1,
        .in_use = &in_use,
        .n_adopt_from = bucket_has(b, "from"),
        .adopt_from = &from,
        .writing = get_text(b, "writing", ""),
        .retention = &retention,
        .deletes = deletes,
        .has_only_adopted = bucket_has(b, "only-adopted"),
        .limit = (uint32_t)bucket_get_number(b, "limit", 9),
        .lists_releases = !bucket_has(b, "old-controller"),
        .summary = cache};

    return dc_serve_sync_backups(&object, &request, ret, err);
}

static void add_response(struct bucket *b, const response *r)
{
    for (size_t i = 0; i < r->n_backups; i++) {
        const Decant__V1alpha1__Backup *each = r->backups[i];
        const char *const remarks[] = {each->hold,
                                       each->access,
                                       each->outdated,
                                       each->damage,
                                       each->suspect ? "suspect" : "",
                                       each->losses,
                                       each->is_last_verified ? "last verified" : ""};

        for (size_t k = 0; k < DC_LEN(remarks); k++)
            bucket_add(b, remarks[k][0], "%s(%.*s)", each->name, (int)strcspn(remarks[k], ";"),
                       remarks[k]);
    }
    for (size_t i = 0; i < r->n_disowned; i++)
        bucket_add(b, true, "disowned=%s", r->disowned[i]->name);
    for (size_t i = 0; i < r->n_lost; i++)
        bucket_add(b, true, "lost=%s", r->lost[i]);
    for (size_t i = 0; i < r->n_unfinished; i++)
        bucket_add(b, true, "unfinished=%s", r->unfinished[i]);
    if (r->failure)
        bucket_add(b, true, "cannot-%.*s", (int)strcspn(r->failure->message, " "),
                   r->failure->message);
    bucket_add(b, bucket_has(b, "count-adopted"), "adopted=%u", r->adopted);
    bucket_add(b, bucket_has(b, "count-reads"), "reads=%u", b->reads);
}

/* With the setting `then`, a call that deletes nothing and that step come first. */
static int sync_backups(struct bucket *b, struct dc_err *err)
{
    DC_AUTO(free_response)
    response *first = dc_msg_new(&decant__v1alpha1__sync_backups_response__descriptor);
    DC_AUTO(free_response)
    response *second = dc_msg_new(&decant__v1alpha1__sync_backups_response__descriptor);

    if (!first || !second)
        return dc_fail(err, DC_NO_MEMORY, 0, "responses");
    if (bucket_has(b, "then") && call_agent(b, first->summary, false, first, err) != 0)
        return -1;
    bucket_run_script(b, bucket_get(b, "then", ""));
    b->reads = 0;
    if (call_agent(b, first->summary, !bucket_has(b, "dry-run"), second, err) != 0)
        return -1;
    add_response(b, second);
    bucket_add_directories(b);
    return 0;
}

#define DRILLED(name, lines) "put " name DRILL " decant-drill 1\ntried 5\n" lines "\nend\n"
#define HELD_BY(owner)       "put Mon" HOLD " decant-owner 1\nowner " owner "\nend\n"
#define FIVE_CACHED          "export Wed; export Thu; export Fri; keep=9; count-reads; then="
#define WITHOUT_TIME         "edit Tue" OWNER " time|other"

static const struct bucket_row a_backup_is_deleted_only_if_a_good_one_replaces_it[] = {
    {"the newer one is good", "limit=1", "left=Tue"},
    {"deleting is off", "dry-run", "Mon(it is queued for deletion) left=Mon,Tue"},
    {"it is in use", "in-use=Mon", "left=Mon,Tue"},
    {"an abandoned one goes although all backups are kept", "keep=0; erase Mon" MANIFESTS,
     "left=Tue"},
    {"unless another schedule needs it",
     "keep=0; owner=them; export manual Mon; erase Mon" MANIFESTS,
     "unfinished=Mon left=Mon,Tue,manual"},
    {"the newer one is being written", "writing=Tue", "left=Mon,Tue"},
    {"the newer one is denied", "fail read Tue" INDEX " DENIED", "Tue(Refused) left=Mon,Tue"},
    {"its marker is denied", "known=Tue; fail read Tue" OWNER " DENIED",
     "Tue(Refused) left=Mon,Tue"},
    {"it was readable in the last call", "then=fail read Tue" INDEX " DENIED",
     "Tue(Refused) left=Mon,Tue"},
    {"all are denied", "fail read *" INDEX " DENIED", "error=DENIED"},
    {"the newer one is lost", "known=Tue; erase Tue/*; low-memory", "lost=Tue left=Mon"},
    {"it was lost before", "lost=Tue; erase Tue/*; low-memory", "lost=Tue left=Mon"},
    {"an outdated one is lost", "known=Mon; erase Mon/*", "left=Tue"},
    {"the newer one has lost its manifests", "known=Tue; erase Tue" MANIFESTS,
     "Tue(its manifests are not in the bucket) left=Mon,Tue"},
    {"the newer one has another owner", "known=Tue; edit Tue" OWNER " us|them",
     "disowned=Tue left=Mon,Tue"},
    {"another owner's backup needs it", "owner=them; export Wed Mon", "left=Mon,Tue,Wed"},
    {"another schedule's backup needs it", "owner=them; export manual Mon",
     "left=Mon,Tue,manual"},
    {"another owner has begun to build on it", "owner=them; export Wed Mon; erase Wed/[dm]*",
     "left=Mon,Tue,Wed"},
    {"another schedule has begun to build on it",
     "owner=them; export manual Mon; erase manual/[dm]*", "left=Mon,Tue,manual"},
    {"another owner's backup is denied", "owner=them; export Wed Mon; fail read Wed/* DENIED",
     "left=Mon,Tue,Wed"},
    {"another schedule's full backup is not read",
     "owner=them; export manual; fail read manual" INDEX " INTERNAL", "left=Tue,manual"},
    {"nor is any while nothing is outdated",
     "keep=2; owner=them; export Wed Mon; fail read Wed" INDEX " INTERNAL", "left=Mon,Tue,Wed"},
    {"the three latest bypass the cache", FIVE_CACHED, "reads=6 left=Mon,Tue,Wed,Thu,Fri"},
    {"so does the oldest if it is among them",
     "keep=9; count-reads; then=", "reads=4 left=Mon,Tue"},
    {"older ones are read too", "export Wed; export Thu; keep=9; fail read Mon" INDEX " DENIED",
     "Mon(Refused) left=Mon,Tue,Wed,Thu"},
    {"a suspect one does not count among them", FIVE_CACHED "; " DRILLED("Fri", "suspect 1"),
     "Fri(suspect) reads=8 left=Mon,Tue,Wed,Thu,Fri"},
    {"a partial one does not count among them",
     FIVE_CACHED "; edit Fri" MANIFESTS " ---|" DC_MANIFESTS_PARTIAL "a\n---",
     "reads=8 left=Mon,Tue,Wed,Thu,Fri"},
    {"nor for an outdated backup that is lost",
     "known=Mon; erase Mon/*; owner=them; export Wed Tue; fail read Wed" INDEX " INTERNAL",
     "left=Tue,Wed"},
    {"unknown backups count as adopted", "count-adopted", "adopted=2 left=Tue"},
    {"adopted backups",
     "as=new; from=us; only-adopted; known=Tue; put Wed" MANIFESTS
     "; export Thu; erase Thu" MANIFESTS "; count-adopted",
     "adopted=1 left=Tue,Wed"},
    {"an old adopted backup may have failed a test", "only-adopted; " WITHOUT_TIME,
     "left=Mon,Tue"},
    {"it has passed a test",
     "only-adopted; " WITHOUT_TIME "; " DRILLED("Tue", "restored 5\nsuspect 0"), "left=Tue"},
    {"an old backup of our own", WITHOUT_TIME, "left=Tue"},
    {"nothing was adopted", "only-adopted; erase *", ""},
};

static const struct bucket_row the_latest_test_restore_counts[] = {
    {"the controller reports damage", "tested=6; damage=torn", "Tue(torn) left=Mon,Tue"},
    {"the bucket remembers it", "tested=6; damage=torn; then=tested=0",
     "Tue(torn) left=Mon,Tue"},
    {"it cannot be stored", "tested=6; damage=torn; fail write * DENIED",
     "Tue(torn) cannot-record left=Mon,Tue"},
    {"the bucket has a later result", "tested=4; suspect; " DRILLED("Tue", "suspect 0"),
     "left=Tue"},
    {"a later test has passed", "tested=6; " DRILLED("Tue", "damage torn"), "left=Tue"},
    {"its chain has become suspect", "tested=5; suspect; " DRILLED("Tue", "suspect 0"),
     "Tue(suspect) left=Mon,Tue"},
    {"only a later test clears the suspicion", "tested=5; " DRILLED("Tue", "suspect 1"),
     "Tue(suspect) left=Mon,Tue"},
    {"a suspicion is stored once",
     "tested=5; suspect; fail write * DENIED; " DRILLED("Tue", "suspect 1"),
     "Tue(suspect) left=Mon,Tue"},
    {"nothing is stored without a test", "fail write * DENIED", "left=Tue"},
    {"an unreadable result is not overwritten",
     "tested=4; fail write * DENIED; fail read Tue" DRILL " DENIED; put Tue" DRILL,
     "Tue(Refused) left=Mon,Tue"},
    {"nothing is stored without manifests",
     "tested=4; fail write * DENIED; erase Tue" MANIFESTS,
     "Tue(its manifests are not in the bucket) left=Mon,Tue"},
};

#define NEWER_INDEX(name) "put " name INDEX " decant-chain 4\n"
#define LIVE(name)        "edit " name OWNER " \nend|\nindications LiveFiles\nend"
#define VERIFIED(name)    DRILLED(name, "restored 5\nsuspect 0")

static const struct bucket_row a_newer_backup_stays_with_all_earlier_ones[] = {
    {"its index is newer", NEWER_INDEX("Tue"), "Tue(Newer) left=Mon,Tue,Thu"},
    {"an earlier release has called it damaged",
     NEWER_INDEX("Tue") "; " DRILLED("Tue", "suspect 0\ndamage torn"),
     "Tue(Newer) left=Mon,Tue,Thu"},
    {"it is the latest", NEWER_INDEX("Thu"), "Thu(Newer) left=Mon,Tue,Wed,Thu"},
    {"it is another owner's", "owner=them; export Tue; " NEWER_INDEX("Tue"),
     "left=Mon,Tue,Thu"},
    {"its marker is newer", "edit Tue" OWNER " owner 1|owner 2", "left=Mon,Tue,Thu"},
    {"it has no manifests that we know",
     "known=Tue; edit Tue" OWNER " owner 1|owner 2; erase Tue" MANIFESTS,
     "unfinished=Tue left=Mon,Tue,Thu"},
    {"its record is not overwritten",
     "known=Tue; tested=6; fail write * DENIED; put Tue" DRILL " decant-drill 2\n",
     "Tue(Newer) left=Mon,Tue,Thu"},
};

static const struct bucket_row a_lesser_backup_replaces_no_better_one[] = {
    {"the later ones are degraded", "export Wed; " LIVE("Tue") "; " LIVE("Wed"),
     "Wed(LiveFiles) left=Mon,Wed"},
    {"all are degraded", LIVE("Mon") "; " LIVE("Tue"), "Tue(LiveFiles) left=Tue"},
    {"only the earlier one is verified", VERIFIED("Mon"), "Mon(last verified) left=Mon,Tue"},
    {"it is needed anyway", "export Wed Tue; " VERIFIED("Tue"), "left=Tue,Wed"},
    {"both are verified", VERIFIED("Mon") "; " VERIFIED("Tue"), "left=Tue"},
};

static const struct bucket_row a_hold_lasts_until_it_is_released[] = {
    {"a new hold", "hold=Mon", "Mon(Marked) left=Mon,Tue"},
    {"it is stored in the bucket", "hold=Mon; then=hold=", "Mon(Foreign) left=Mon,Tue"},
    {"it cannot be stored", "hold=Mon; fail write * DENIED", "cannot-hold left=Mon,Tue"},
    {"the first failure is reported", "hold=Mon; known=Tue; tested=1; fail write * DENIED",
     "cannot-hold left=Mon,Tue"},
    {"it is already stored", "hold=Mon; " HELD_BY("us") "; fail list Mon/* DENIED",
     "Mon(Marked) left=Mon,Tue"},
    {"it is beyond the limit of the list", "hold=Mon; keep=0; limit=1",
     "Mon(Marked) left=Mon,Tue"},
    {"the manifests vanish meanwhile", "hold=Mon; fail list Mon" MANIFESTS " OK",
     "Mon(Incomplete) left=Mon,Tue"},
    {"the manifests are missing", "hold=Mon; known=Mon; " HELD_BY("us") "; erase Mon" MANIFESTS,
     "Mon(Incomplete) Mon(its manifests are not in the bucket) left=Mon,Tue"},
    {"the controller does not know of it", "known=Mon; " HELD_BY("us"),
     "Mon(Foreign) left=Mon,Tue"},
    {"it is released", "known=Mon; release; " HELD_BY("us"), "left=Tue"},
    {"the release is denied", "known=Mon; release; fail delete * DENIED; " HELD_BY("us"),
     "Mon(Marked) cannot-release left=Mon,Tue"},
    {"an inherited hold is released", "known=Mon; release; " HELD_BY("them"), "left=Tue"},
    {"a user's own hold stays", "known=Mon; release; put Mon" HOLD,
     "Mon(Foreign) left=Mon,Tue"},
    {"an old controller is refused", "old-controller; " HELD_BY("us"), "error=BAD_INPUT"},
    {"nothing is released without a hold", "keep=2; fail list ?* DENIED", "left=Mon,Tue"},
};

static const struct bucket_row a_backup_that_remains_is_not_reported_as_deleted[] = {
    {"deleting is denied", "fail delete* * DENIED",
     "Mon(the store refuses to delete it) cannot-delete left=Mon,Tue"},
    {"it stops after the manifests", "fail delete* *.zst DENIED",
     "unfinished=Mon cannot-delete left=Mon,Tue"},
    {"the call is cancelled", "fail delete* * CANCELLED", "error=CANCELLED"},
    {"a lock", "lock Mon/* 9000000000", "Mon(it is locked) left=Mon,Tue"},
    {"a legal hold", "legal-hold Mon/*", "Mon(Foreign) Mon(it has a legal hold) left=Mon,Tue"},
    {"a locked backup needs it", "export Wed Tue; export Thu; lock Wed/* 9000000000",
     "Tue(it is needed by a later one) Wed(it is locked) left=Tue,Wed,Thu"},
    {"without a marker, its size differs", "known=Mon; bytes=1; erase Mon" OWNER,
     "disowned=Mon left=Mon,Tue"},
    {"a locked backup behind delete markers", "locked; known=Tue; hide Tue/*",
     "Tue(it was deleted) left=Mon,Tue"},
    {"it still needs its base",
     "locked; export Wed; export Thu; known=Wed; continues; hide Wed/*; in-use=Wed",
     "Wed(it was deleted) left=Tue,Wed,Thu"},
    {"its manifests behind a delete marker", "locked; known=Tue; hide Tue" MANIFESTS,
     "Tue(it was deleted) left=Mon,Tue"},
    {"an unlocked backup behind delete markers", "known=Tue; hide Tue/*",
     "lost=Tue left=Mon,Tue"},
    {"a locked backup without versions", "locked; known=Tue; erase Tue/*", "lost=Tue left=Mon"},
    {"its versions are denied", "locked; known=Tue; hide Tue/*; fail list-versions * DENIED",
     "error=DENIED"},
};

#define TWO_BACKUPS "export Mon; export Tue"

BUCKET_TEST(a_backup_is_deleted_only_if_a_good_one_replaces_it, TWO_BACKUPS, sync_backups);
BUCKET_TEST(the_latest_test_restore_counts, TWO_BACKUPS "; known=Tue", sync_backups);
BUCKET_TEST(a_newer_backup_stays_with_all_earlier_ones, TWO_BACKUPS "; export Wed; export Thu",
            sync_backups);
BUCKET_TEST(a_lesser_backup_replaces_no_better_one, TWO_BACKUPS, sync_backups);
BUCKET_TEST(a_hold_lasts_until_it_is_released, TWO_BACKUPS, sync_backups);
BUCKET_TEST(a_backup_that_remains_is_not_reported_as_deleted, "versions; " TWO_BACKUPS,
            sync_backups);

int main(void)
{
    dc_log_set_threshold(DC_LOG_ERROR);
    return t_run_tests(NULL, NULL);
}
