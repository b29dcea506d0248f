// SPDX-License-Identifier: Apache-2.0
/* test_outdated.c - which backups of a catalogue stay, for their owner and for prune. */
#include <ctype.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "catalogue/outdated.h"

enum { MOST = 16, DAY = 86400 };

/*
 * A letter for each backup, one a day; a small one builds on the one before it. Behind it:
 *
 *   !  an object is missing   ?  a drill has failed   ~  suspect    -  partial, without data
 *   .  has only the logs      *  held                 #  no key     %  unreadable
 *   ^  archived               _  unfinished           @  of another owner
 */
static void add_trait(struct dc_backup *b, char trait)
{
    static const enum dc_backup_state states[128] = {['!'] = DC_BACKUP_DAMAGED,
                                                     ['-'] = DC_BACKUP_PARTIAL,
                                                     ['#'] = DC_BACKUP_UNOPENED,
                                                     ['%'] = DC_BACKUP_UNREADABLE,
                                                     ['_'] = DC_BACKUP_UNFINISHED};

    if (states[(int)trait])
        b->state = states[(int)trait];
    if (trait == '-' || trait == '.')
        json_array_remove(b->volumes, 0);
    if (trait == '-')
        b->missing = json_pack("[s]", "data");
    if (trait == '?')
        b->verdict.damage[0] = trait;
    b->verdict.is_suspect |= trait == '~';
    b->held |= trait == '*';
    b->is_archived |= trait == '^';
    b->has_manifests &= trait != '_';
    b->is_ours &= trait != '@';
}

static void check_row(const struct dc_keeping *k, const char *stored, const char *expected)
{
    DC_AUTO(dc_catalogue_done)
    struct dc_catalogue c = {.backups = calloc(MOST, sizeof *c.backups)};
    char names[MOST][2] = {0}, kept[MOST + 1] = "";
    struct dc_err err = {0};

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
    assert_int_equal(dc_outdated_decide(k, &c, &err), 0);
    dc_catalogue_foreach (&c, b)
        kept[strlen(kept)] = b->kept ? b->name[0] : '\0';
    if (strcmp(kept, expected) != 0)
        fail_msg("of %s, %s stay; expected %s", stored, kept, expected);
}

static void owners_and_prune_agree(void **state)
{
    static const struct {
        size_t last;
        const char *stored, *kept;
    } rows[] = {
        {1, "", ""},           {1, "A", "A"},         {1, "Abcde", "Abcde"},
        {0, "ABC", "ABC"},     {1, "AbC", "C"},       {2, "AbC", "AbC"},
        {2, "AbCd", "Cd"},     {3, "AbCd", "AbCd"},   {2, "ACd", "Cd"},
        {1, "bcD", "D"},       {1, "AB-", "AB"},      {1, "AB-C", "C"},
        {1, "AB-C-", "AC"},    {1, "AbC.d.", "AbCd"}, {1, "AbC.d.E.", "AbE"},
        {3, "AB!c!D", "ABcD"}, {1, "AB!c!D", "D"},    {1, "ABC?", "BC"},
        {1, "AB~c?", "ABc"},   {1, "AB?C.", "ABC"},   {1, "Ab*cD", "AbD"},
        {1, "Ab@C", "AbC"},    {1, "Ab@_C", "AbC"},   {1, "AB@", "AB"},
        {1, "A#b#C", "AbC"},   {1, "AB#", "AB"},      {1, "Ab%CD", "AbD"},
        {1, "A^B", "B"},       {1, "AB^", "AB"},      {2, "A^B^C", "BC"},
    };

    (void)state;
    for (size_t i = 0; i < 2 * DC_LEN(rows); i++)
        check_row(&(struct dc_keeping){.rules.last = rows[i / 2].last, .is_owner = i % 2},
                  rows[i / 2].stored, rows[i / 2].kept);
}

static void people_can_let_more_go(void **state)
{
    static const char *const data[] = {"data"}, *const key[] = {"old"};

    (void)state;
    check_row(&(struct dc_keeping){.rules.last = 1, .volumes_to_forget = {data, 1}}, "AbC.d.",
              "Cd");
    check_row(&(struct dc_keeping){.rules.last = 1, .keys_to_forget = {key, 1}}, "A#b#C", "C");
    check_row(&(struct dc_keeping){.rules.last = 1, .keys_to_forget = {key, 1}}, "AB#", "AB");
}

static void only_the_owner_knows_what_is_written_or_read(void **state)
{
    static const char *const read[] = {"b"};

    (void)state;
    check_row(&(struct dc_keeping){.rules.last = 1}, "Ab_C", "AbC");
    check_row(&(struct dc_keeping){.rules.last = 1, .is_owner = true}, "Ab_C", "C");
    check_row(&(struct dc_keeping){.rules.last = 1, .is_owner = true}, "A_b", "Ab");
    check_row(&(struct dc_keeping){.is_owner = true}, "Ab_C", "AbC");
    check_row(&(struct dc_keeping){.rules.last = 1, .in_use = {read, 1}}, "AbcD", "AbD");
}

static void a_damaged_day_does_not_count(void **state)
{
    (void)state;
    check_row(&(struct dc_keeping){.rules.periods[DC_DAILY] = 2}, "ABC!D", "BCD");
}

static void a_verdict_that_is_not_understood_is_a_suspicion(void **state)
{
    struct dc_verdict v;

    (void)state;
    dc_verdict_parse(
        "decant-drill 1\ntried 7\nrestored 5\nsuspect 0\nlater x\ndamage a\tb\nend\n", &v);
    assert_true(v.tried_s == 7 && v.restored_s == 5 && !v.is_suspect);
    assert_string_equal(v.damage, "a?b");
    dc_verdict_parse("decant-drill 1\ntried 7\nrestored 5\nsuspect 0\n", &v);
    assert_true(v.is_suspect && v.restored_s == 0);
    dc_verdict_parse("decant-drill 2\nsuspect 0\nend\n", &v);
    assert_true(v.is_suspect);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(owners_and_prune_agree),
        cmocka_unit_test(people_can_let_more_go),
        cmocka_unit_test(only_the_owner_knows_what_is_written_or_read),
        cmocka_unit_test(a_damaged_day_does_not_count),
        cmocka_unit_test(a_verdict_that_is_not_understood_is_a_suspicion),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
