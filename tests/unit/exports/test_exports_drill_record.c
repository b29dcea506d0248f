// SPDX-License-Identifier: Apache-2.0
/* test_exports_drill_record.c - which backups are trusted after a restore test. */
#include "lib/scene.h"
#include "lib/test.h"

#include <stdlib.h>

#include "exports/drills/drill_record.h"
#include "runtime/schedule/schedule.h"

/* Two chains: a and b, and c, d and e. */
#define BACKUPS                                                     \
    "l=[{'name':'a'},{'name':'b','changesSince':'a'},{'name':'c'}," \
    "{'name':'d','changesSince':'c'},{'name':'e','changesSince':'d'}] "
#define AT(second)   "=1970-01-01T00:00:0" #second "Z "
#define ACKNOWLEDGED "spec.drill.acknowledgedDamage="

static bool change_list(const struct scene *s, json_t *list)
{
    static const char *const verdicts[] = {[DC_EX_UNDECIDED] = "undecided",
                                           [DC_EX_RESTORED] = "restored",
                                           [DC_EX_DAMAGED] = "damaged"};

    for (enum dc_ex_drill_outcome v = 0; v < DC_LEN(verdicts); v++)
        if (dc_json_str(s->objects, verdicts[v]))
            return dc_ex_record_drill_outcome(list, dc_json_str(s->objects, verdicts[v]), v,
                                              dc_json_bool(s->objects, "cut") ? "\xc3" : "why",
                                              5);
    dc_ex_inherit_suspicion(list);
    return true;
}

static void describe_list(struct scene *s)
{
    dc_autojson json_t *list = json_copy(dc_json_at(s->objects, "l"));
    const json_t *entry;
    size_t i;

    scene_add(s, !change_list(s, list), "failure");

    json_array_foreach (list, i, entry) {
        const char *name = dc_json_str(entry, "name");

        scene_add(s, dc_json_at(entry, "drillTime"), "%s:drilled=%d", name,
                  (int)dc_time_s(entry, "drillTime"));
        scene_add(s, dc_json_at(entry, "restoreTime"), "%s:restored", name);
        scene_add(s, dc_json_at(entry, "damage"), "%s:damaged", name);
        scene_add(s, dc_json_bool(entry, "suspect"), "%s:suspect", name);
    }
    scene_add(s, !dc_ex_can_continue_chain(list), "new-chain");
}

TEST(damage_makes_its_whole_chain_suspect)
{
    static const struct scene_case rows[] = {
        {"the last backup of the old chain is damaged", "damaged=b",
         "a:suspect b:drilled=5 b:damaged"},
        {"the chain's base is missing", "damaged=b l.0.changesSince=z",
         "a:suspect b:drilled=5 b:damaged"},
        {"the only chain lacks its base",
         "damaged=b l=[{'name':'a','changesSince':'z'},{'name':'b','changesSince':'a'}]",
         "a:suspect b:drilled=5 b:damaged new-chain"},
        {"the middle of the current chain is damaged", "damaged=d",
         "c:suspect d:drilled=5 d:damaged e:suspect new-chain"},
        {"the cause is not valid UTF-8", "damaged=b cut=true", "failure b:drilled=5"},
        {"damage that was known already", "damaged=a l.0.damage=x", "a:drilled=5 a:damaged"},
        {"a restore clears only that backup",
         "restored=a l.0.damage=x l.0.suspect=true l.1.suspect=true",
         "a:drilled=5 a:restored b:suspect"},
        {"an undecided drill clears nothing", "undecided=a l.0.damage=x l.0.suspect=true",
         "a:drilled=5 a:damaged a:suspect"},
        {"the drill time never goes backwards", "undecided=a l.0.drillTime" AT(7),
         "a:drilled=8"},
        {"an unknown backup", "restored=z", "failure"},
    };

    scene_check(BACKUPS, rows, DC_LEN(rows), describe_list);
}

TEST(a_new_backup_is_no_better_than_its_base)
{
    static const struct scene_case rows[] = {
        {"healthy chains", "", ""},
        {"no backups", "l=[]", ""},
        {"a single suspect backup", "l=[{'name':'a','suspect':true}]", "a:suspect new-chain"},
        {"the base is archived", "l.2.access=Archived", "new-chain"},
        {"the parent is suspect", "l.3.suspect=true", "d:suspect e:suspect new-chain"},
        {"a full backup inherits nothing", "l.3.suspect=true l.4.changesSince=null",
         "d:suspect"},
        {"a restored backup inherits nothing", "l.3.suspect=true l.4.restoreTime" AT(1),
         "d:suspect e:restored new-chain"},
        {"damage that no drill has found", "l.3.damage=x", "d:damaged new-chain"},
        {"a drill without damage", "l.3.drillTime" AT(1), "d:drilled=1"},
        {"damage that a drill has found", "l.3.damage=x l.3.drillTime" AT(1),
         "d:drilled=1 d:damaged e:suspect new-chain"},
    };

    scene_check(BACKUPS, rows, DC_LEN(rows), describe_list);
}

static void choose_backup(struct scene *s)
{
    const char *name = dc_ex_next_backup_to_test(s->objects, dc_json_at(s->objects, "l"), 5);

    scene_add(s, name, "%s", name);
}

TEST(suspect_backups_are_tested_first)
{
    static const struct scene_case rows[] = {
        {"the oldest by default", "", "a"},
        {"a suspect one first", "l.3.suspect=true", "d"},
        {"but not the latest", "l.4.suspect=true", "a"},
        {"one with a later completion time waits", "l.0.completionTime" AT(1), "b"},
        {"one with an earlier drill waits", "l.0.drillTime" AT(1), "b"},
        {"a suspect one from an earlier drill", "l.3.suspect=true l.3.drillTime" AT(4), "d"},
        {"a suspect one from this drill", "l.3.suspect=true l.3.drillTime" AT(5), "a"},
        {"an outdated one is skipped", "l.0.outdated=x", "b"},
        {"an archived one is skipped", "l.0.access=Archived", "b"},
        {"a newer one is skipped", "l.0.access=Newer", "b"},
        {"acknowledged damage is skipped", "l.0.damage=x " ACKNOWLEDGED "['a']", "b"},
    };

    scene_check(BACKUPS, rows, DC_LEN(rows), choose_backup);
}

static void find_awaiting(struct scene *s)
{
    const json_t *entry = dc_ex_find_backup_awaiting_drill(dc_json_at(s->objects, "l"));

    scene_add(s, entry, "%s", dc_json_str(entry, "name"));
}

TEST(only_a_drill_that_releases_a_backup_is_awaited)
{
    static const struct scene_case rows[] = {
        {"the latest can replace it", "", "b"},
        {"none is kept for that reason", "l.1.lastVerified=null", ""},
        {"the latest is damaged", "l.4.damage=x", ""},
        {"it is archived", "l.4.access=Archived", ""},
        {"it has just been restored", "l.4.restoreTime" AT(1), ""},
        {"it is partial", "l.4.missingVolumes=['v']", ""},
        {"it is degraded", "l.4.losses=['x']", ""},
        {"both are degraded", "l.4.losses=['x'] l.1.losses=['x']", "b"},
    };

    scene_check(BACKUPS "l.1.lastVerified=true", rows, DC_LEN(rows), find_awaiting);
}

static void judge_item(struct scene *s)
{
    scene_add(s, dc_ex_is_acknowledged(s->objects, dc_json_at(s->objects, "b")), "yes");
}

TEST(only_listed_damage_is_acknowledged)
{
    static const struct scene_case rows[] = {
        {"a listed name", "b=a", "yes"},
        {"another name", "b=z", ""},
        {"no name", "b=null", ""},
        {"a listed backup without a problem", "b.name=a", ""},
        {"a listed damaged backup", "b.name=a b.damage=x", "yes"},
        {"another damaged backup", "b.name=z b.damage=x", ""},
        {"a listed archived backup", "b.name=a b.access=Archived", "yes"},
        {"a listed key of an archived backup", "b.key=a b.access=Archived", ""},
        {"a listed missing key", "b.key=a b.access=KeyMissing", "yes"},
        {"another missing key", "b.key=z b.access=KeyMissing", ""},
    };

    scene_check(ACKNOWLEDGED "['a']", rows, DC_LEN(rows), judge_item);
}
