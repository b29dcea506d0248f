// SPDX-License-Identifier: Apache-2.0
/* test_exports_sync_request.c - what an agent is told before it deletes backups. */
#include "lib/scene.h"
#include "lib/test.h"

#include "exports/backups/backup_list.h"
#include "exports/backups/sync_request.h"

#define EXPORT \
    "e.kind=VolumeExport e.spec.source.name=db e.status.snapshots=[{'name':'a'}] owns=true "
#define BACKUP "e.status.snapshots.0."
#define ADOPTS "e.spec.adoptFrom=['u'] "

static void build_request(struct scene *s, struct dc_ex_sync_request *r)
{
    const struct dc_ex_syncing sync = {.view = s->view,
                                       .export = scene_get(s, "e"),
                                       .zone = dc_json_text_or_empty(s->objects, "zone"),
                                       .drill = dc_json_at(s->objects, "drill"),
                                       .copied = dc_json_at(s->objects, "copied"),
                                       .writing = dc_json_text_or_empty(s->objects, "writing"),
                                       .is_refused = dc_json_bool(s->objects, "refused"),
                                       .owns_url = dc_json_bool(s->objects, "owns"),
                                       .may_delete = dc_json_bool(s->objects, "deletes"),
                                       .is_retention_applied =
                                           !dc_json_bool(s->objects, "waits")};

    s->view->wall_ms = dc_json_int(s->objects, "now") * 1000;
    dc_ex_build_sync_request(&sync, dc_json_at(sync.export, "status"), r);
}

static void add_list(struct scene *s, const char *name, char *const *items, size_t n)
{
    for (size_t i = 0; i < n; i++)
        scene_add(s, true, "%s=%s", name, items[i]);
}

#define ADD_LIST(m, field) add_list(s, #field, (m)->field, (m)->n_##field)
#define ADD_NUMBER(m, field) \
    scene_add(s, (m)->field != 0, #field "=%lld", (long long)(m)->field)

static void describe_rules(struct scene *s, const Decant__V1alpha1__Retention *r)
{
    ADD_NUMBER(r, last);
    ADD_NUMBER(r, last_copy_ttl);
    ADD_LIST(r, volumes_to_forget);
    ADD_LIST(r, keys_to_forget);
    for (unsigned i = 0; i < r->n_periods; i++)
        scene_add(s, r->periods[i] > 0, "%s=%u", dc_retention_reason(i), r->periods[i]);
    assert_int_equal(r->n_zone_changes, r->n_zone_offsets);
    assert_in_range(r->n_zone_changes, 1, DC_ZONE_CHANGES);
    for (size_t i = 0; i < DC_MIN(r->n_zone_changes, 4u); i++)
        scene_add(s, true, "%lld:%d", (long long)r->zone_changes[i], r->zone_offsets[i] / 3600);
}

static void describe_request(struct scene *s)
{
    DC_AUTO(dc_ex_sync_request_done) struct dc_ex_sync_request r = {0};
    const Decant__V1alpha1__SyncBackupsRequest *m = &r.message;

    build_request(s, &r);
    assert_true(m->lists_releases);
    assert_int_equal(m->limit, dc_ex_list_limit(scene_get(s, "e")));
    assert_int_equal(m->n_known, 1);
    const Decant__V1alpha1__Backup *b = m->known[0];

    assert_true(protobuf_c_message_check(&m->base));
    scene_add(s, true, "%s %s %s %s", m->owner, m->owner_name, m->schedule, b->name);
    scene_add(s, m->writing[0], "writing=%s", m->writing);
    scene_add(s, dc_ex_find_living_owner(s->view, scene_get(s, "e")), "owner_exists");
    SCENE_FLAG(s, *m, deletes);
    SCENE_FLAG(s, *m, has_only_adopted);
    ADD_LIST(m, in_use);
    ADD_LIST(m, lost);
    ADD_LIST(m, holds);
    ADD_LIST(m, adopt_from);
    ADD_NUMBER(b, stored_bytes);
    ADD_NUMBER(b, locked_until);
    ADD_NUMBER(b, drill_time);
    ADD_NUMBER(b, restore_time);
    SCENE_FLAG(s, *b, continues);
    SCENE_FLAG(s, *b, suspect);
    SCENE_FLAG(s, *b, release);
    scene_add(s, b->damage[0], "damage");
    scene_add(s, dc_ex_wants_adoption(scene_get(s, "e")), "pending");
    if (m->retention)
        describe_rules(s, m->retention);
}

TEST(the_request_has_every_reason_to_keep_a_backup)
{
    static const struct scene_case rows[] = {
        {"the default request", "", "e VolumeExport n/e db a 0:0"},
        {"deletion is allowed", "deletes=true", "+deletes"},
        {"stricter rules are not in force yet", "deletes=true waits=true", ""},
        {"an adoption deletes nothing", "deletes=true " ADOPTS,
         "+has_only_adopted +adopt_from=u +pending"},
        {"a backup is being written", "writing=b", "+writing=b"},
        {"that backup was refused", "writing=b refused=true", ""},
        {"a drill is running", "drill.running.backup=a", "+in_use=a"},
        {"copies are being populated", "copied=['y','z'] drill.running.backup=a",
         "+in_use=y +in_use=z +in_use=a"},
        {"a lost backup", "e.status.lost=['z']", "+lost=z"},
        {"the stored size", BACKUP "storedBytes=5", "+stored_bytes=5"},
        {"an incremental backup", BACKUP "changesSince=z", "+continues"},
        {"a locked backup", BACKUP "lockedUntil=1970-01-01T00:00:05Z", "+locked_until=5"},
        {"a drill time", BACKUP "drillTime=1970-01-01T00:00:05Z", "+drill_time=5"},
        {"a restore time", BACKUP "restoreTime=1970-01-01T00:00:05Z", "+restore_time=5"},
        {"damage", BACKUP "damage=x", "+damage"},
        {"suspicion", BACKUP "suspect=true", "+suspect"},
        {"a hold that was removed", BACKUP "hold=Held", "+release"},
        {"a hold", BACKUP "hold=Held e.spec.holds=['a']", "+holds=a"},
        {"a foreign hold", BACKUP "hold=Foreign", ""},
        {"the TTL of last copies", "e.spec.lastCopyTTLSeconds=60", "+last_copy_ttl=60"},
        {"snapshotsToKeep", "e.spec.snapshotsToKeep=2", "+last=2"},
        {"retention periods", "e.spec.retention={'daily':3,'yearly':4}", "+daily=3 +yearly=4"},
        {"volumes to forget", "e.spec.volumesToForget=['v']", "+volumes_to_forget=v"},
        {"acknowledged damage", "e.spec.drill.acknowledgedDamage=['k']", "+keys_to_forget=k"},
        {"an unknown zone without periods", "zone=Nowhere e.spec.snapshotsToKeep=2", "+last=2"},
        {"an unknown zone with periods",
         "zone=Nowhere e.spec.snapshotsToKeep=2 e.spec.retention.daily=1", "-0:0"},
        {"a zone with DST", "zone=America/New_York now=9788400",
         "-0:0 +0:-5 +9961200:-4 +25682400:-5"},
        {"a zone far in the future", "zone=America/New_York now=90000000000",
         "-0:0 +0:-5 +9961200:-4 +25682400:-5 +41410800:-4"},
        {"an adoption", ADOPTS, "+has_only_adopted +adopt_from=u +pending"},
        {"an adoption beside an own backup", ADOPTS BACKUP "startTime=t",
         "+adopt_from=u +pending"},
        {"the URL is not reserved yet", ADOPTS "owns=false", "+has_only_adopted +pending"},
        {"the previous owner exists", ADOPTS "u.kind=VolumeExport",
         "+owner_exists +has_only_adopted +pending"},
        {"the previous owner is being deleted", ADOPTS "u.kind=VolumeExport u" DELETING,
         "+has_only_adopted +adopt_from=u +pending"},
        {"adopted already", ADOPTS "u.kind=VolumeExport e.status.adoptedFrom=['u']",
         "+has_only_adopted"},
        {"adopting from itself", "e.spec.adoptFrom=['e']",
         "+has_only_adopted +adopt_from=e +pending"},
    };

    scene_check_differences(EXPORT, rows, DC_LEN(rows), describe_request);
}

static unsigned frees;

void __real_free(void *memory);
void __wrap_free(void *memory);

void __wrap_free(void *memory)
{
    frees += memory != NULL;
    __real_free(memory);
}

static void count_frees(struct scene *s)
{
    struct dc_ex_sync_request r;

    build_request(s, &r);
    frees = 0;
    dc_ex_sync_request_done(&r);
    scene_add(s, true, "%u", frees);
}

TEST(every_list_of_a_request_is_freed)
{
    static const struct scene_case rows[] = {
        {"with a hold", "e.spec.holds=['a']", "8"},
        {"without a status", "e.status=null", "8"},
    };

    scene_check(EXPORT, rows, DC_LEN(rows), count_frees);
}
