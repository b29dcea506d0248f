// SPDX-License-Identifier: Apache-2.0
/*
 * test_retention_decision.c - which backups of a catalogue stay, for their owner and for prune.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "catalogue/retention_decision.h"
#include "lib/fault.h"
#include "lib/test.h"

enum { MOST = 16, DAY = 86400 };

/*
 * A letter for each backup, one a day; a small one builds on the one before it. Behind it:
 *
 *   !  an object is missing   ?  a drill has failed   ~  suspect    -  partial, without data
 *   .  has only the logs      *  held                 #  no key     %  unreadable
 *   ^  archived               _  unfinished           @  of another owner
 *   :  not read               /  deleted              0  began empty
 *   $  has an owner marker    &  has no record        |  shares no blocks
 *   >  needs the backup Z     +  of another schedule   <  degraded
 *   =  verified             )  newer                 ;  being deleted
 */
static void add_trait(struct dc_backup *b, char trait)
{
    static const enum dc_backup_state states[128] = {
        ['!'] = DC_BACKUP_DAMAGED,    ['-'] = DC_BACKUP_PARTIAL, ['#'] = DC_BACKUP_NEEDS_KEY,
        ['%'] = DC_BACKUP_UNREADABLE, ['/'] = DC_BACKUP_GONE,    ['_'] = DC_BACKUP_UNFINISHED};

    if (states[(int)trait] || trait == ':')
        b->state = states[(int)trait];
    if (trait == '-' || trait == '.')
        json_array_remove(b->volumes, 0);
    if (trait == '-')
        b->missing = json_pack("[s]", "data");
    if (trait == '?')
        b->drill.damage[0] = trait;
    if (trait == '0')
        b->lineages = json_pack("{ss}", "data", "start=empty line=new");
    if (trait == '$')
        b->owner.owner[0] = trait;
    if (trait == '&')
        b->record.time_s = 0;
    if (trait == '|')
        json_array_clear(b->needs);
    if (trait == '>')
        b->needs = json_pack("[s]", "Z");
    if (trait == '+')
        b->name = "W-19700102-000000";
    b->drill.is_suspect |= trait == '~';
    b->losses |= trait == '<';
    b->drill.restored_s |= trait == '=';
    b->is_being_deleted |= trait == ';';
    b->is_newer |= trait == ')';
    b->needs_unknown |= trait == ')';
    if (trait == '!')
        b->problem[0] = trait;
    b->held |= trait == '*';
    b->is_archived |= trait == '^';
    b->has_manifests &= trait != '_';
    b->is_ours &= trait != '@';
}

static struct dc_catalogue make_catalogue(const char *stored)
{
    struct dc_catalogue c = {.backups = calloc(MOST, sizeof *c.backups)};
    static char names[MOST][2];

    for (const char *at = stored; *at; at++) {
        if (!isalpha(*at)) {
            add_trait(&c.backups[c.n - 1], *at);
            continue;
        }
        names[c.n][0] = *at;
        c.backups[c.n] = (struct dc_backup){
            .name = names[c.n],
            .time_s = (int64_t)(c.n + 1) * DAY,
            .record.time_s = 1,
            .has_manifests = true,
            .is_ours = true,
            .is_incremental = islower(*at),
            .key = "old",
            .state = DC_BACKUP_COMPLETE,
            .volumes = json_pack("[ss]", "data", "logs"),
            .needs = islower(*at) && c.n > 0 ? json_pack("[s]", names[c.n - 1]) : NULL};
        c.n++;
    }
    /* A loop that reads beyond the last backup finds one that changes its result. */
    c.backups[c.n] = (struct dc_backup){.name = "end",
                                        .volumes = c.backups->volumes,
                                        .stored_s = INT32_MAX,
                                        .time_s = INT32_MAX,
                                        .has_manifests = true,
                                        .is_ours = true,
                                        .needs_unknown = true,
                                        .state = DC_BACKUP_COMPLETE,
                                        .keep_reason = "end"};
    return c;
}

static void check_row(const struct dc_prune_policy *k, const char *stored, const char *expected)
{
    DC_AUTO(dc_catalogue_done) struct dc_catalogue c = make_catalogue(stored);
    char kept[MOST + 1] = "";
    struct dc_err err = {0};

    /* An earlier decision to keep everything must leave no trace. */
    assert_int_equal(dc_catalogue_apply_retention(&(struct dc_prune_policy){0}, &c, &err), 0);
    assert_int_equal(dc_catalogue_apply_retention(k, &c, &err), 0);
    dc_catalogue_foreach (&c, b)
        kept[strlen(kept)] = b->keep_reason ? b->name[0] : '\0';
    if (strcmp(kept, expected) != 0)
        fail_msg("of %s, %s stay; expected %s", stored, kept, expected);
}

TEST(owners_and_prune_agree)
{
    static const struct {
        const char *name;
        size_t last;
        const char *stored, *kept;
    } rows[] = {
        {"no backups", 1, "", ""},
        {"one backup", 1, "A", "A"},
        {"the last backup needs its chain", 1, "Abcde", "Abcde"},
        {"no rules", 0, "ABC", "ABC"},
        {"a full backup replaces the older chain", 1, "AbC", "C"},
        {"the last two are in two chains", 2, "AbC", "AbC"},
        {"the last two are one chain", 2, "AbCd", "Cd"},
        {"the third last needs its base", 3, "AbCd", "AbCd"},
        {"a full backup before the kept chain", 2, "ACd", "Cd"},
        {"a chain without its full backup", 1, "bcD", "D"},
        {"the last backup is partial", 1, "AB-", "AB"},
        {"a complete backup replaces a partial one", 1, "AB-C", "C"},
        {"two partial backups after a complete one", 1, "AB-C-", "AC"},
        {"an older chain has the last copy of a volume", 1, "AbC.d.", "AbCd"},
        {"only the last backup with each volume stays", 1, "AbC.d.E.", "AbE"},
        {"damaged backups do not count", 3, "AB!c!D", "ABcD"},
        {"damaged backups before a good one", 1, "AB!c!D", "D"},
        {"the last backup failed its drill", 1, "ABC?", "BC"},
        {"no backup of the last chain is trusted", 1, "AB~c?", "ABc"},
        {"the latest copy of a volume failed its drill", 1, "AB?C.", "ABC"},
        {"a held backup keeps its base", 1, "Ab*cD", "AbD"},
        {"another owner's backup keeps its base", 1, "Ab@C", "AbC"},
        {"another owner's unfinished backup keeps its base", 1, "Ab@_C", "AbC"},
        {"another owner's backup is not the last", 1, "AB@", "AB"},
        {"old backups need another key", 1, "A#b#C", "AbC"},
        {"the last backup needs another key", 1, "AB#", "AB"},
        {"an unreadable backup keeps its base", 1, "Ab%CD", "AbD"},
        {"an old backup is archived", 1, "A^B", "B"},
        {"the last backup is archived", 1, "AB^", "AB"},
        {"two of three backups are archived", 2, "A^B^C", "BC"},
        {"the last backup began empty", 1, "AB0", "AB"},
        {"another owner's copy of a volume does not count", 1, "AB@C.", "ABC"},
        {"our last backup precedes another owner's", 1, "ABC@", "BC"},
        {"a backup that was not read", 1, "A:B", "AB"},
        {"a partial backup is not one of the last two", 2, "ABC-", "ABC"},
        {"an archived backup, then a partial one", 1, "AB^C-", "ABC"},
        {"an archived backup, then a suspect one", 1, "AB^C~", "ABC"},
        {"only partial backups", 1, "A-B-", "B"},
        {"another owner's backup is not one of the last two", 2, "ABC@", "ABC"},
        {"a suspect backup is not one of the last two", 2, "ABC~D", "BCD"},
        {"degraded backups displace no good one", 2, "ABCD<E<F<", "BCEF"},
        {"degraded backups expire", 1, "A<B<C<", "C"},
        {"a good backup replaces a degraded one", 1, "A<B", "B"},
        {"a damaged backup awaits a good one", 1, "A!B<", "AB"},
        {"a volume's last good copy", 1, "AB<C.", "ABC"},
        {"a damaged copy is not the last good one", 1, "A!B<C.", "BC"},
        {"a newer backup keeps all earlier ones", 1, "AB)CD", "ABD"},
        {"a newer backup does not count", 1, "AB)C)", "ABC"},
        {"the last verified backup", 1, "A=B=CD", "BD"},
        {"it keeps its base", 1, "Ab=CD", "AbD"},
        {"a kept backup is verified", 2, "A=B=C", "BC"},
        {"the later verified backup is damaged", 1, "A=B=?C", "AC"},
        {"the later verified backup is degraded", 1, "A=B=<C", "ABC"},
        {"the later verified backup lacks a volume", 1, "A=BC.=", "ABC"},
        {"the later verified backup is archived", 1, "A=B=^C", "BC"},
        {"a verified backup has failed since", 1, "A=?B", "B"},
    };

    for (size_t i = 0; i < 2 * DC_LEN(rows); i++) {
        print_message("%s\n", rows[i / 2].name);
        check_row(&(struct dc_prune_policy){.rules.last = rows[i / 2].last, .is_owner = i % 2},
                  rows[i / 2].stored, rows[i / 2].kept);
    }
}

TEST(people_can_let_more_go)
{
    static const char *const data[] = {"data"}, *const key[] = {"old"},
                             *const name[] = {"A", ""};

    check_row(&(struct dc_prune_policy){.rules.last = 1, .volumes_to_forget = {data, 1}},
              "AbC.d.", "Cd");
    check_row(&(struct dc_prune_policy){.rules.last = 1, .volumes_to_forget = {data, 1}},
              "A=B.=", "B");
    check_row(&(struct dc_prune_policy){.rules.last = 1, .keys_to_forget = {key, 1}}, "A#b#C",
              "C");
    check_row(&(struct dc_prune_policy){.rules.last = 1, .keys_to_forget = {key, 1}}, "AB#",
              "AB");
    check_row(&(struct dc_prune_policy){.rules.last = 1, .keys_to_forget = {name, 2}}, "A#B#C",
              "BC");
    assert_false(dc_names_contain((struct dc_names){name, 2}, ""));
}

TEST(a_selected_backup_is_deleted_unless_it_is_protected)
{
    static const char *const both[] = {"data", "logs"};
    static const struct {
        const char *name;
        const char *stored, *kept;
    } rows[] = {
        {"nothing protects it", "ABC", "AC"},
        {"a later one builds on it", "ABc", "ABc"},
        {"it is held", "AB*C", "ABC"},
        {"it is the last copy", "AB", "AB"},
        {"it is the last good copy", "ABC!", "ABC"},
        {"its key is missing", "AB#C", "ABC"},
        {"it may be being written", "AB_C", "ABC"},
        {"its deletion was interrupted", "AB_;C", "AC"},
        {"it is newer", "AB)C", "ABC"},
        {"it is the last verified one", "AB=C", "AC"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        print_message("%s\n", rows[i].name);
        check_row(&(struct dc_prune_policy){.selected = "B"}, rows[i].stored, rows[i].kept);
    }
    check_row(&(struct dc_prune_policy){.selected = "B", .volumes_to_forget = {both, 2}}, "AB",
              "A");
}

TEST(what_replaces_an_expired_backup_is_verified_first)
{
    static const struct {
        const char *name;
        const char *stored, *next;
    } rows[] = {
        {"nothing expires", "Ab", ""},
        {"the latest", "ABC", "C"},
        {"the oldest is held", "A*BC", "C"},
        {"it replaces a verified one", "A=B", "B"},
        {"the latest is damaged", "ABC?", "B"},
        {"the latest is archived", "ABC^", "B"},
        {"the latest is verified", "ABC=", ""},
        {"only an archived one is verified", "ABC^=", "B"},
        {"the first later one is archived and verified", "AB*^=C", ""},
        {"the last copy of a volume", "ABC.=", "B"},
        {"only a damaged backup expires", "A!B", ""},
    };
    const struct dc_prune_policy k = {.rules.last = 1, .assumes_verified = true};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_catalogue_done) struct dc_catalogue c = make_catalogue(rows[i].stored);

        print_message("%s\n", rows[i].name);
        assert_int_equal(dc_catalogue_apply_retention(&k, &c, &(struct dc_err){0}), 0);
        const struct dc_backup *next = dc_catalogue_find_backup_to_verify(&c);
        assert_string_equal(next ? next->name : "", rows[i].next);
        /* Groups only make the search faster. */
        json_decref(dc_steal(c.groups));
        assert_ptr_equal(dc_catalogue_find_backup_to_verify(&c), next);
    }
}

TEST(only_the_owner_knows_what_is_written_or_read)
{
    static const char *const read[] = {"b"};

    check_row(&(struct dc_prune_policy){.rules.last = 1}, "Ab_C", "AbC");
    check_row(&(struct dc_prune_policy){.rules.last = 1, .is_owner = true}, "Ab_C", "C");
    check_row(&(struct dc_prune_policy){.rules.last = 1, .is_owner = true}, "A_b", "Ab");
    check_row(&(struct dc_prune_policy){.is_owner = true}, "Ab_C", "AC");
    check_row(&(struct dc_prune_policy){.rules.last = 1, .in_use = {read, 1}}, "AbcD", "AbD");
}

TEST(an_unfinished_backup_is_pruned_after_a_silent_day)
{
    static const struct {
        const char *name;
        const char *stored;
        int64_t written_s, next_s, now_s;
        bool is_kept;
    } rows[] = {
        {"silent for a day", "A_B", 1, 2, DAY + 2, false},
        {"silent for a second less", "A_B", 1, 2, DAY + 1, true},
        {"the time of its last write is unknown", "A_B", 0, 2, DAY + 2, true},
        {"the next backup was stored at the same time", "A_B", 1, 1, DAY + 2, true},
        {"the next backup is unfinished too", "A_B_", 1, 2, DAY + 2, true},
        {"the next backup has an owner marker", "A_B$", 1, 2, DAY + 2, true},
        {"there is no later backup", "BA_", 1, 2, DAY + 2, true},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_catalogue_done) struct dc_catalogue c = make_catalogue(rows[i].stored);
        struct dc_err err = {0};

        print_message("%s\n", rows[i].name);
        dc_catalogue_find(&c, "A")->stored_s = rows[i].written_s;
        dc_catalogue_find(&c, "B")->stored_s = rows[i].next_s;
        assert_int_equal(dc_catalogue_apply_retention(
                             &(struct dc_prune_policy){.now_s = rows[i].now_s}, &c, &err),
                         0);
        assert_int_equal(dc_catalogue_find(&c, "A")->keep_reason != NULL, rows[i].is_kept);
    }
}

TEST(the_last_backup_of_a_removed_schedule_can_be_deleted_after_a_silent_day)
{
    for (int64_t now_s = DAY + 1; now_s <= DAY + 2; now_s++) {
        DC_AUTO(dc_catalogue_done) struct dc_catalogue c = make_catalogue("BA_");
        const struct dc_prune_policy order = {.now_s = now_s, .selected = "A"};

        dc_catalogue_find(&c, "A")->stored_s = 1;
        assert_int_equal(dc_catalogue_apply_retention(&order, &c, &(struct dc_err){0}), 0);
        assert_int_equal(dc_catalogue_find(&c, "A")->keep_reason == NULL, now_s == DAY + 2);
    }
}

static bool is_needed(const struct dc_prune_policy *k, struct dc_catalogue *c,
                      const struct dc_backup *base)
{
    dc_catalogue_clear_marks(c);
    dc_catalogue_foreach (c, b)
        dc_catalogue_mark_needed(k, c, b);
    return dc_backup_is_marked(c, base);
}

TEST(a_base_is_needed_until_its_dependants_are_gone)
{
    static const struct {
        const char *name;
        const char *stored;
        bool by_prune, by_owner;
    } rows[] = {
        {"no other backup", "Z", false, false},
        {"a full backup follows", "ZB", false, false},
        {"an incremental backup follows", "Zb", true, true},
        {"the incremental backup is deleted", "Zb/", false, false},
        {"the incremental backup shares no blocks", "Zb|", false, true},
        {"another owner's incremental backup shares no blocks", "Zb|@", false, false},
        {"a full backup is in between", "ZBc|", false, false},
        {"a deleted backup is in between", "ZB/c|", false, true},
        {"an unfinished backup is in between", "ZB_c|", false, true},
        {"another schedule's backup is in between", "ZB+c|", false, true},
        {"it is unfinished itself", "Z_b|", false, false},
        {"an unfinished backup records no base", "ZB_", false, false},
        {"an unfinished backup has no record", "ZB_&", true, true},
        {"an unfinished backup without a record follows later", "ZBC_&", false, false},
        {"an earlier backup needs it", "A>Z", true, true},
        {"a deleted earlier backup needed it", "A>/Z", false, false},
        {"an earlier backup does not need it", "AZ", false, false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_catalogue_done) struct dc_catalogue c = make_catalogue(rows[i].stored);
        const struct dc_backup *z = dc_catalogue_find(&c, "Z");

        if (is_needed(&(struct dc_prune_policy){0}, &c, z) != rows[i].by_prune ||
            is_needed(&(struct dc_prune_policy){.is_owner = true}, &c, z) != rows[i].by_owner)
            fail_msg("%s: %s", rows[i].name, rows[i].stored);
    }
}

TEST(the_first_backup_reports_why_it_is_kept)
{
    static const struct {
        const char *name;
        const char *stored, *reason;
        unsigned periods;
        size_t last_copies;
    } rows[] = {
        {"the only backup", "A", "last", DC_KEPT_DAILY | DC_KEPT_YEARLY, 2},
        {"the base of the last backup", "Ab", "daily", DC_KEPT_DAILY | DC_KEPT_YEARLY, 0},
        {"a rule keeps the last verified one", "A=B", "daily", DC_KEPT_DAILY | DC_KEPT_YEARLY,
         0},
        {"the last copy of one volume", "AB.C.", "yearly", DC_KEPT_YEARLY, 1},
        {"another owner's, without a marker", "A@B", "no owner's mark", 0, 0},
        {"another owner's, with a marker", "A@$B", "another owner", 0, 2},
        {"an unfinished backup", "A_", "may be being written", 0, 0},
    };
    const struct dc_prune_policy k = {.rules.periods = {[DC_DAILY] = 2, [DC_YEARLY] = 1}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_catalogue_done) struct dc_catalogue c = make_catalogue(rows[i].stored);
        dc_autojson json_t *last_copies = dc_backup_list_last_copies(&c, c.backups);
        struct dc_err err = {0};

        print_message("%s\n", rows[i].name);
        assert_int_equal(dc_catalogue_apply_retention(&k, &c, &err), 0);
        assert_string_equal(c.backups->keep_reason, rows[i].reason);
        assert_int_equal(c.backups->periods, rows[i].periods);
        assert_non_null(last_copies);
        assert_int_equal(json_array_size(last_copies), rows[i].last_copies);
    }
}

TEST(a_failed_allocation_is_reported)
{
    DC_AUTO(dc_catalogue_done) struct dc_catalogue c = make_catalogue("A");
    struct dc_err err = {0};

    t_fault_arm(0);
    assert_int_equal(dc_catalogue_apply_retention(&(struct dc_prune_policy){0}, &c, &err), -1);
    assert_string_equal(err.msg, "list of backups");
    t_fault_arm(1);
    assert_int_equal(
        dc_catalogue_apply_retention(&(struct dc_prune_policy){0}, &c, &(struct dc_err){0}),
        -1);
    json_set_alloc_funcs(malloc, free);
    t_fault_arm(0);
    assert_null(dc_backup_list_last_copies(&c, c.backups));
    assert_true(t_fault_disarm());
}

TEST(a_damaged_day_does_not_count)
{
    check_row(&(struct dc_prune_policy){.rules.periods[DC_DAILY] = 2}, "ABC!D", "BCD");
}

TEST(a_verdict_that_is_not_understood_is_a_suspicion)
{
    struct dc_drill_file v;

    dc_drill_file_parse(
        "decant-drill 1\ntried 7\nrestored 5\nsuspect 0\nlater x\ndamage a\tb\nend\n", &v);
    assert_true(v.tried_s == 7 && v.restored_s == 5 && !v.is_suspect);
    assert_string_equal(v.damage, "a?b");
    dc_drill_file_parse("decant-drill 1\ntried 7\nrestored 5\nsuspect 0\n", &v);
    assert_true(v.is_suspect && v.restored_s == 0);
    dc_drill_file_parse("decant-drill 2\nsuspect 0\nend\n", &v);
    assert_true(v.is_suspect);
}

TEST(a_last_copy_expires_only_after_a_complete_backup)
{
    const struct dc_prune_policy k = {.rules.last = 1, .last_copy_ttl_s = (int64_t)2 * DAY};

    check_row(&k, "AB.", "AB");
    check_row(&(struct dc_prune_policy){.rules.last = 1, .last_copy_ttl_s = 1}, "AB.", "B");
    check_row(&k, "AB.C.", "C");
    check_row(&k, "A*B.C.", "AC");
    check_row(&k, "AB.C-", "ABC");
    check_row(&k, "AB.C.?", "ABC");
    check_row(&k, "AB.C.@", "ABC");
    check_row(&k, "AB.C.<", "ABC");
    check_row(&k, "A<B.<C.<", "C");
}

TEST(a_wrong_clock_in_an_earlier_backup_expires_nothing)
{
    DC_AUTO(dc_catalogue_done) struct dc_catalogue c = make_catalogue("AB");

    c.backups[0].time_s = INT32_MAX;
    assert_false(dc_backup_is_outlived(&c, &c.backups[1], DAY));
}

TEST(a_last_copy_with_a_long_name_can_be_forgotten)
{
    DC_AUTO(dc_catalogue_done) struct dc_catalogue c = make_catalogue("AB");
    char name[254] = "", path[2 * sizeof name];
    const char *forgotten = path;
    const struct dc_prune_policy k = {.rules.last = 1, .volumes_to_forget = {&forgotten, 1}};

    c.backups->name = memset(name, 'a', sizeof name - 1);
    assert_int_equal(json_array_append_new(c.backups->volumes, json_string(name)), 0);
    (void)snprintf(path, sizeof path, "%s/%s", name, name);
    assert_int_equal(dc_catalogue_apply_retention(&k, &c, &(struct dc_err){0}), 0);
    assert_null(c.backups->keep_reason);
}
