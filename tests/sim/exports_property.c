// SPDX-License-Identifier: Apache-2.0
/*
 * sim/exports_property.c - applies random events to a bucket, chosen by the run's seed.
 *
 * The controller and the code that reads, adopts, holds and deletes backups are real. The
 * checks use the stored objects themselves:
 *
 *   - no deletion breaks a held backup, or the last good backup of a line;
 *   - a backup is chosen automatically only if it descends from all backups that no restore
 *     has passed over;
 *   - the status lists exactly the good backups as good.
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "catalogue/choose_backup.h"
#include "catalogue/prune.h"
#include "chain/index.h"
#include "chain/lineage.h"
#include "lib/memory_store.h"
#include "push/ownership/standalone.h"
#include "push/write_and_verify.h"
#include "sim/exports_catalogue.h"
#include "sim/neighbours/bucket_objects.h"

#define NS "shop"

enum { STEPS = 45, EXTRA_BACKUPS = 4, BACKUPS_MAX = 1 + STEPS + EXTRA_BACKUPS };

static struct {
    struct shop shop;
    const char *names[BACKUPS_MAX];
    size_t n;
    bool is_partial[BACKUPS_MAX], is_precious[BACKUPS_MAX];
    const char *key; /* The text of the Secret, or NULL without encryption. */
    unsigned deletions;
    /*
     * `live` is two sets of volumes that are backed up in turn, as by two clusters. `of` is the
     * origin of each backup.
     */
    struct origin {
        struct dc_lineage lineage;
        uint64_t ancestors, passed_over; /* Bit masks of backups. */
    } live[2], of[BACKUPS_MAX];
    unsigned lines;
    const char *pushed_needs; /* The object that the pushed backup depends on, or NULL. */
    bool had_it;              /* before the deletion */
    const json_t *saved;      /* the export in a snapshot of etcd */
} world;

/* --- The actual state --- */

static const char *name_manifests(const char *name)
{
    return in_folder(name, world.key ? "manifests.yaml.age" : "manifests.yaml");
}

static bool has_volume(const char *name, const char *volume)
{
    return is_same(sim_bucket_recover(sim_text(BUCKET "/db/%s", name), volume),
                   content_of(NS, name, volume)) &&
           sim_bucket_is_intact(in_folder(name, sim_text("%s.decant-chain", volume)));
}

static bool is_whole(size_t i)
{
    return has_volume(world.names[i], "data") &&
           (world.is_partial[i] || has_volume(world.names[i], "logs"));
}

/* Whether the Secret still contains the key that this backup was encrypted with. */
static bool is_opened(size_t i)
{
    return !world.key ||
           strstr(world.key, sim_text("%.74s", sim_bucket_key(name_manifests(world.names[i]))));
}

static bool is_held(size_t i)
{
    const struct memory_version *index =
        memory_bucket_find(get_bucket(0), in_folder(world.names[i], "data.decant-chain"), "");

    return find_object(in_folder(world.names[i], ".decant-hold")) ||
           (index && index->has_legal_hold);
}

static void check_removal(const char *folder, bool done)
{
    uint64_t continued = 0;

    world.deletions += done;
    const bool has_it = world.pushed_needs && find_object(world.pushed_needs);
    sim_require(!done || has_it || !world.had_it, "deleting %s has cost the pushed backup",
                folder);
    world.had_it = has_it;
    for (size_t i = world.n; i-- > 0;) {
        const bool whole = is_whole(i), good = whole && !world.is_partial[i] && is_opened(i);

        sim_require(!done || whole || !world.is_precious[i], "I19: deleting %s has cost %s",
                    folder, world.names[i]);
        world.is_precious[i] =
            whole && (is_held(i) || !is_opened(i) || (good && !(continued >> i & 1)));
        continued |= good ? world.of[i].ancestors : 0;
    }
}

static bool is_view_true(void)
{
    for (size_t i = 0; i < world.n; i++) {
        const json_t *entry = find_entry(&world.shop, world.names[i]);
        const bool counts = entry && !dc_json_at(entry, "damage") &&
                            !dc_json_at(entry, "suspect") && !dc_json_at(entry, "access");

        if (counts ? !is_whole(i) || !is_opened(i) ||
                         world.is_partial[i] != !!dc_json_at(entry, "missingVolumes")
                   : !entry && is_whole(i)) {
            sim_note("the status is wrong about %s: %s", world.names[i],
                     entry ? sim_dump(entry) : "it is not listed");
            return false;
        }
    }
    return true;
}

/* --- Events --- */

/* Usually picks one that still exists. */
static const char *pick_backup(void)
{
    return world.names[world.n - 1 - sim_random((uint32_t)DC_MIN(world.n, 5u))];
}

static const char *name_blocks(const char *backup)
{
    const char *whole = in_folder(backup, world.key ? "data.zst.age" : "data.zst");

    return find_object(whole)
               ? whole
               : in_folder(backup, world.key ? "data.changes.age" : "data.changes");
}

static void store_backup(void)
{
    const bool is_partial = sim_random(6) == 0;
    struct origin *live = &world.live[sim_random(6) == 0];
    char text[DC_LINEAGE_SIZE];
    const char *name =
        take_scheduled(world.shop.schedule,
                       (struct snapshot){.lacks_logs = is_partial,
                                         .lineage = dc_lineage_format(&live->lineage, text)});

    world.of[world.n] = *live;
    live->ancestors |= UINT64_C(1) << world.n;
    world.is_partial[world.n] = is_partial;
    world.names[world.n++] = name;
    if (sim_random(4) == 0) {
        sim_run_for(sim_random(9 * SIM_SECOND));
        sim_stop_controller();
        sim_start_controller(NULL);
    }
    sim_await(has_backup(world.shop.export, name));
    sim_delete(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, name));
}

static int ignore_pruned(void *arg, const struct dc_backup *b, const struct dc_removed *removed,
                         struct dc_err *err)
{
    (void)arg, (void)b, (void)removed, (void)err;
    return 0;
}

static void prune(void)
{
    const struct dc_source_spec spec = {.url = BUCKET "/db/any", .key = world.key};
    const struct dc_prune_policy rules = {
        .rules = {.last = 1, .periods[DC_DAILY] = sim_random(2)}};
    struct dc_store *store = open_watched_store(&spec, 0);
    const struct dc_store_prefix top = dc_store_get_prefix(store);
    DC_AUTO(dc_catalogue_done) struct dc_catalogue c = {0};
    struct dc_err err = {0};

    if (dc_catalogue_list(&top, NULL, &c, &err) == 0 && dc_catalogue_read_all(&c, &err) == 0) {
        dc_catalogue_foreach (&c, b)
            b->is_ours = b->owner.owner[0] && !b->is_pushed;
        (void)dc_catalogue_prune(&c, &rules, false, ignore_pruned, NULL, &err);
    }
    close_watched_store(store);
    assert_true(err.kind == DC_OK || err.kind == DC_RESTARTED);
}

static void change_hold(void)
{
    const char *name = pick_backup();
    struct memory_version *index =
        memory_bucket_find(get_bucket(0), in_folder(name, "data.decant-chain"), "");

    if (index && get_bucket(0)->has_versions && sim_random(2))
        index->has_legal_hold ^= true;
    else if (index && sim_random(2))
        sim_bucket_put(in_folder(name, ".decant-hold"), sim_random(3) ? "audit" : NULL);
    else
        sim_patch(world.shop.export, "{spec: {holds: [%s]}}", sim_random(3) ? name : "");
}

static void lose_objects(void)
{
    const char *name = pick_backup();
    const char *const choices[] = {name_blocks(name), name_manifests(name),
                                   in_folder(name, "")};

    sim_bucket_erase(choices[sim_random(DC_LEN(choices))]);
}

/* A flipped bit is undetectable until a drill reads it. */
static void flip_and_drill(void)
{
    if (!is_whole(world.n - 1) || !is_opened(world.n - 1))
        return;
    sim_bucket_is.denies_deletes = true;
    sim_bucket_flip(name_blocks(world.names[world.n - 1]));
    drill_latest(&world.shop);
    sim_bucket_is.denies_deletes = false;
}

static void change_key(void)
{
    const char *const texts[] = {first_key, second_key,
                                 sim_text("%s\n%s", first_key, second_key),
                                 sim_text("%s\n%s", second_key, first_key)};

    if (world.key)
        give_key(world.key = texts[sim_random(DC_LEN(texts))]);
}

static const char *pick_rules(void)
{
    const unsigned keep = 1 + sim_random(3);

    return sim_text("snapshotsToKeep: %u, fullEvery: %u", keep, 1 + sim_random(4));
}

static void change_rules(void)
{
    sim_patch(world.shop.export, "{spec: {%s}}", pick_rules());
}

static void move_to_another_cluster(void)
{
    const char *owner = lose_cluster(&world.shop);

    sim_bucket_erase(in_folder("pushed", "")); /* Otherwise its base would not be adopted. */
    world.pushed_needs = NULL;

    follow_again(&world.shop, sim_text("%s, adoptFrom: [%s]", pick_rules(), owner));
    sim_await(dc_json_at(sim_latest(world.shop.export), "status.adoptedFrom"));
}

/* The previously live volumes continue as the second set. */
static void begin_line(struct origin origin)
{
    (void)snprintf(origin.lineage.line, sizeof origin.lineage.line, "line-%u", world.lines++);
    world.live[1] = world.live[0];
    world.live[0] = origin;
}

static void start_empty(void)
{
    begin_line((struct origin){.lineage.began_empty = true});
}

static void restore_volumes(void)
{
    const size_t i = world.n - 1 - sim_random((uint32_t)DC_MIN(world.n, 2u));

    begin_line((struct origin){
        dc_lineage_derive(&world.of[i].lineage, world.names[i], world.names[world.n - 1]),
        world.of[i].ancestors | UINT64_C(1) << i, (UINT64_C(1) << world.n) - 1});
}

/* A user pushes an incremental backup that is based on a scheduled one. */
static void push_changes(void)
{
    const char *base = pick_backup(), *blocks = name_blocks(base);
    const struct memory_version *stored = memory_bucket_find(get_bucket(0), blocks, "");
    const struct dc_source_spec spec = {.url = in_folder("pushed", "data.decant-chain")};
    DC_AUTO(dc_chain_index_done) struct dc_chain_index index = {0};
    dc_autobuf struct dc_buf text = {0};
    struct dc_err err = {0};

    if (!stored)
        return;
    struct dc_store *store = open_watched_store(&spec, 0);
    const struct dc_store_prefix folder = dc_store_get_prefix(store);
    const struct dc_replaced_backup none = {0};
    DC_AUTO(dc_push_marker_done)
    struct dc_push_marker marker = {
        .prefix = &folder, .old = &none, .data = "data.changes", .since = base, .source = ""};

    assert_true(dc_push_marker_begin(&marker, &err) == 0 &&
                dc_chain_add_object(&index, sim_text("../%s", strstr(blocks, base)),
                                    stored->object.size, &err) == 0 &&
                dc_chain_set_block(&index, 0, &(struct dc_chain_block){.len = 1}, &err) == 0 &&
                dc_chain_index_write(&index, &text, &err) == 0 &&
                dc_put_text(&folder, &text, &(struct dc_written_object){.name = store->name},
                            &err) == 0);
    close_watched_store(store);
    world.pushed_needs = blocks;
}

static void check_choice(void)
{
    const struct dc_source_spec spec = {.url = BUCKET "/db/any", .key = world.key};
    const struct dc_backup_criteria wish = {
        .own_latest = "", .schedule = "db", .volume = "data", .up_to = "", .chosen = ""};
    struct dc_store *store = open_watched_store(&spec, 0);
    const struct dc_store_prefix top = dc_store_get_prefix(store);
    DC_AUTO(dc_catalogue_done) struct dc_catalogue c = {0};
    struct dc_backup *chosen = NULL;
    struct dc_err err = {0};
    uint64_t settled = 0;
    unsigned ends = 0;

    if (dc_catalogue_list(&top, NULL, &c, &err) == 0)
        (void)dc_catalogue_choose_backup(&c, &wish, &chosen, &err);
    close_watched_store(store);
    for (size_t i = world.n; i-- > 0;) {
        if (!find_object(name_manifests(world.names[i])))
            continue;
        ends += !(settled >> i & 1);
        settled |= world.of[i].ancestors | world.of[i].passed_over;
    }
    sim_require(ends > 1 ? !chosen : !strstr(err.msg, "different histories"),
                "with %u lines: %s", ends, chosen ? chosen->name : err.msg);
}

/* Reverts the export to its state at the previous call. */
static void restore_etcd(void)
{
    const json_t *saved = world.saved;
    bool was_held[BACKUPS_MAX] = {0};

    sim_within(2 * SIM_HOUR, is_view_true());
    world.saved = sim_keep(json_deep_copy(sim_latest(world.shop.export)));
    if (!saved || !dc_json_is_same_object(saved, world.saved))
        return;
    const json_t *holds = dc_json_at(saved, "spec.holds");
    sim_stop_controller();
    for (size_t i = 0; i < world.n; i++)
        was_held[i] = is_held(i);
    sim_patch(saved, "{spec: {holds: %s}}", holds ? sim_dump(holds) : "null");
    sim_patch_status(saved, "%s", sim_dump(json_object_get(saved, "status")));
    sim_start_controller(NULL);
    sim_run_for(5 * SIM_MINUTE);
    for (size_t i = 0; i < world.n; i++)
        sim_require(!was_held[i] || is_held(i), "%s has lost its hold", world.names[i]);
}

/* All objects get new dates, in any order. */
static void copy_bucket(void)
{
    for (struct memory_version *v = get_bucket(0)->versions; v; v = v->next)
        v->object.modified_ms = dc_clock_wall_ms() - sim_random(SIM_MINUTE);
}

static void crash_while_deleting(void)
{
    sim_bucket_is.deletes_left = 1 + sim_random(12);
}

/* --- Scenarios --- */

static void pass_days(const char *key)
{
    static void (*const events[])(void) = {store_backup,   store_backup,
                                           store_backup,   store_backup,
                                           store_backup,   store_backup,
                                           prune,          change_hold,
                                           change_hold,    lose_objects,
                                           flip_and_drill, change_key,
                                           change_rules,   move_to_another_cluster,
                                           copy_bucket,    crash_while_deleting,
                                           store_backup,   store_backup,
                                           start_empty,    restore_volumes,
                                           restore_etcd,   restore_etcd,
                                           push_changes};

    memset(&world, 0, sizeof world);
    start_empty();
    start_empty();
    if (key)
        give_key(world.key = key);
    world.shop = open_shop(key ? to_encrypted("db", "") : to_bucket("db"), pick_rules());
    sim_bucket_is.removing = check_removal;
    sim_allow_faults(true);
    store_backup();
    for (unsigned step = 0; step < STEPS; step++) {
        const uint32_t event = sim_random(DC_LEN(events));

        sim_run_for(5 * SIM_MINUTE);
        if (sim_random(2)) /* Otherwise the next event meets an outdated status. */
            sim_within(2 * SIM_HOUR, is_view_true());
        if (dc_json_at(sim_latest(world.shop.export), "status.pendingDeletion"))
            confirm_deletion(world.shop.export);
        sim_note("event %u", event);
        events[event]();
        check_choice();
    }
    /* Holds, chains and last copies may have kept everything so far. */
    for (unsigned i = 0; i < EXTRA_BACKUPS && sim_is_calm() && world.deletions == 0; i++) {
        sim_patch(world.shop.export, "{spec: {snapshotsToKeep: 1, fullEvery: 1}}");
        store_backup();
        sim_run_for(5 * SIM_MINUTE);
        if (dc_json_at(sim_latest(world.shop.export), "status.pendingDeletion"))
            confirm_deletion(world.shop.export);
    }
    sim_within(2 * SIM_HOUR, is_view_true());
    sim_require_if_calm(world.deletions > 0);
}

void survives_random_days(void)
{
    pass_days(NULL);
}

void survives_random_days_with_versions(void)
{
    (void)get_bucket(1);
    pass_days(NULL);
}

void survives_random_days_with_keys(void)
{
    pass_days(first_key);
}
