// SPDX-License-Identifier: Apache-2.0
/* test_catalogue_lineage.c - which backups continue the data of which earlier ones. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/time/retention.h"
#include "catalogue/lineage.h"
#include "lib/test.h"

#define DAY(n)      "db-1970010" #n "-000000"
#define BACKUPS_MAX 8

/*
 * Builds a catalogue with one backup a day, from DAY(2) on. Each is described by its lineage
 * and by these further words, which the parser of lineages ignores:
 *
 *   unowned, foreign  no owner, or another one      ours    counts as the caller's
 *   unfinished        has no manifests              logs    has only another volume
 *   web               is from another schedule      ahead   its clock was ahead
 *   deleted           has just been pruned
 */
static struct dc_catalogue make_catalogue(const char *const *backups)
{
    static const char *const names[BACKUPS_MAX] = {DAY(2), DAY(3), DAY(4), DAY(5),
                                                   DAY(6), DAY(7), DAY(8), DAY(9)};
    struct dc_catalogue c = {.backups = calloc(BACKUPS_MAX, sizeof *c.backups)};

    for (const char *text; (text = backups[c.n]); c.n++) {
        struct dc_backup *b = &c.backups[c.n];

        b->name = strstr(text, "web") ? "web-19700101-120000" : names[c.n];
        b->time_s = dc_retention_parse_name_time(strstr(text, "ahead") ? DAY(9) : b->name);
        b->has_manifests = !strstr(text, "unfinished");
        b->state = strstr(text, "deleted") ? DC_BACKUP_GONE : DC_BACKUP_COMPLETE;
        b->is_ours = strstr(text, "ours");
        b->volumes = json_pack("[s]", strstr(text, "logs") ? "logs" : "data");
        b->lineages = json_pack("{ss ss}", "data", text, "logs", text);
        if (!strstr(text, "unowned"))
            b->owner.owner[0] = strstr(text, "foreign") ? 'b' : 'a';
    }
    return c;
}

TEST(being_later_does_not_continue_a_backup)
{
    static const struct {
        const char *name;
        const char *earlier, *later;
        bool continues;
    } rows[] = {
        {"the same line with another owner", "line=a", "line=a foreign", true},
        {"the later backup lacks the volume", "line=a", "line=a logs", false},
        {"the later backup renames the volume", "line=a", "line=a logs was=data", true},
        {"the volume gets its first name back", "line=a was=logs", "line=a logs", true},
        {"a renamed volume of another line", "line=a", "line=b logs was=data", false},
        {"the earlier backup has the later line as an alias", "line=a alias=b", "line=b", true},
        {"the later backup has the earlier line as an alias", "line=a", "line=b alias=a", true},
        {"unrelated lines", "line=a", "line=b", false},
        {"an ephemeral volume was recreated", "line=a ephemeral=true", "line=b", true},
        {"an ephemeral volume has taken the name", "line=a", "line=b ephemeral=true", false},
        {"a line that branched off at the earlier backup", "line=a", "line=b after=a@86400",
         true},
        {"the second of two ancestors", "line=a", "line=b after=c@1,a@86400", true},
        {"a line that branched off a second too early", "line=a", "line=b after=a@86399",
         false},
        {"an ancestor with a longer name", "line=a", "line=b after=ab@86400", false},
        /* Backups of earlier releases have no lineage. */
        {"neither has a lineage", "", "", true},
        {"only the later has a lineage", "", "line=b", true},
        {"only the earlier has a lineage", "line=a", "", true},
        {"the later line began empty", "", "line=b start=empty", false},
        {"an unowned backup, then an empty volume", "unowned", "start=empty", false},
        {"another owner", "", "foreign", false},
        {"an unowned backup, then another owner", "unowned", "foreign", true},
        {"two owners that both count as ours", "ours", "foreign ours", true},
        {"ours, then another owner's", "ours", "foreign", false},
        {"another owner's, then ours", "", "foreign ours", false},
        {"another owner restored the earlier backup", "", "foreign from=" DAY(2), true},
        {"restored from a backup whose clock was ahead", "ahead", "from=" DAY(2), true},
        {"restored from a backup as recent as that clock", "ahead", "from=" DAY(9), true},
        {"restored from a backup older than that clock", "ahead", "from=" DAY(8), false},
        {"restored from another schedule", "web", "from=" DAY(9), false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_catalogue_done)
        struct dc_catalogue c =
            make_catalogue((const char *const[]){rows[i].earlier, rows[i].later, NULL});

        if (dc_backup_descends_from(&c, &c.backups[1], &c.backups[0], "data") !=
            rows[i].continues)
            fail_msg("%s: '%s', then '%s'", rows[i].name, rows[i].earlier, rows[i].later);
    }
    assert_false(dc_backup_is_up_to(&(struct dc_catalogue){0},
                                    &(struct dc_backup){.name = "undated"}, ""));
}

#define CREATED(n) " (created before 1970-01-0" #n "T00:00:00Z)"

TEST(unrelated_lines_are_offered_as_candidates)
{
    static const struct {
        const char *name;
        const char *backups[4], *candidates;
    } rows[] = {
        {"one backup without a lineage", {""}, DAY(2) " (origin not recorded)"},
        {"one line", {"line=a", "line=a"}, DAY(3) CREATED(2)},
        {"two unrelated lines",
         {"line=a", "line=b", "line=b"},
         DAY(4) CREATED(3) ", " DAY(2) CREATED(2)},
        {"an earlier release has stored an ephemeral volume",
         {"line=a", "line=b ephemeral=true"},
         DAY(3) CREATED(3)},
        {"the second line began empty",
         {"line=a", "line=b start=empty"},
         DAY(3) " (began empty before 1970-01-03T00:00:00Z), " DAY(2) CREATED(2)},
        {"an empty start without a line",
         {"start=empty line=a", "start=empty"},
         DAY(3) " (origin not recorded), " DAY(2) " (began empty before 1970-01-02T00:00:00Z)"},
        {"a restore chose between the lines",
         {"line=a", "line=b", "line=c from=" DAY(2) " latest=" DAY(3)},
         DAY(4) " (continues " DAY(2) ")"},
        {"a restore did not see the second line",
         {"line=a", "line=b", "line=c latest=" DAY(2)},
         DAY(4) CREATED(4) ", " DAY(3) CREATED(3)},
        {"the first line replaced the second",
         {"line=a", "line=b after=a@86400", "line=a replaced=c,b"},
         DAY(4) CREATED(2)},
        {"an alias was replaced", {"line=c alias=b", "line=a replaced=b,d"}, DAY(3) CREATED(3)},
        {"only a line with a longer name was replaced",
         {"line=b", "line=a replaced=,bc"},
         DAY(3) CREATED(3) ", " DAY(2) CREATED(2)},
        {"a line appears after it was replaced",
         {"line=a replaced=b", "line=b"},
         DAY(3) CREATED(3) ", " DAY(2) CREATED(2)},
        {"the latest backup is unfinished", {"line=a", "line=a unfinished"}, DAY(2) CREATED(2)},
        {"the first backup is unfinished", {"line=a unfinished", "line=a"}, DAY(3) CREATED(3)},
        {"a backup of another volume", {"line=a logs", "line=b"}, DAY(3) CREATED(3)},
        {"three lines",
         {"line=a", "line=b", "line=c"},
         DAY(4) CREATED(4) ", " DAY(3) CREATED(3) ", " DAY(2) CREATED(2)},
        {"a deleted backup", {"line=a deleted", "line=b"}, DAY(3) CREATED(3)},
        {"empty starts with and without an owner",
         {"unowned start=empty", "unfinished foreign", "start=empty"},
         DAY(4) " (origin not recorded; owner a), " DAY(2) " (origin not recorded)"},
        {"an unowned backup, then an owned one",
         {"unowned", ""},
         DAY(3) " (origin not recorded)"},
        {"a backup of another schedule", {"line=a web", "line=b"}, DAY(3) CREATED(3)},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_catalogue_done) struct dc_catalogue c = make_catalogue(rows[i].backups);
        char text[DC_CANDIDATES_SIZE] = "stale";
        const bool is_split = dc_history_has_diverged(&c, &c.backups[c.n - 1], "data", text);

        print_message("%s\n", rows[i].name);
        assert_string_equal(text, rows[i].candidates);
        assert_int_equal(is_split, strchr(text, ',') != NULL);
    }
}

TEST(later_backups_are_not_candidates)
{
    DC_AUTO(dc_catalogue_done)
    struct dc_catalogue c = make_catalogue((const char *const[]){"line=a", "line=b", NULL});
    char text[DC_CANDIDATES_SIZE];

    assert_false(dc_history_has_diverged(&c, c.backups, "data", text));
}

TEST(a_long_list_of_candidates_is_truncated)
{
    const int fits = DC_CANDIDATES_SIZE - sizeof(DAY(3) " (continues ), " DAY(2) CREATED(2));

    for (int len = fits; len <= fits + 1; len++) {
        char lineage[DC_LINEAGE_SIZE], text[DC_CANDIDATES_SIZE];

        (void)snprintf(lineage, sizeof lineage, "line=b from=%0*d", len, 0);
        DC_AUTO(dc_catalogue_done)
        struct dc_catalogue c = make_catalogue((const char *const[]){"line=a", lineage, NULL});

        assert_true(dc_history_has_diverged(&c, &c.backups[1], "data", text));
        assert_string_equal(text + DC_CANDIDATES_SIZE - 4, len == fits ? "0Z)" : "...");
    }
}

TEST(a_candidate_that_fills_the_list_hides_no_split)
{
    char lineage[DC_LINEAGE_SIZE], text[DC_CANDIDATES_SIZE];

    (void)snprintf(lineage, sizeof lineage, "line=b from=%0253d", 0);
    DC_AUTO(dc_catalogue_done)
    struct dc_catalogue c =
        make_catalogue((const char *const[]){"line=a foreign", lineage, NULL});

    memset(c.backups[1].owner.owner, 'a', 8);
    assert_true(dc_history_has_diverged(&c, &c.backups[1], "data", text));
}

TEST(an_export_learns_that_a_restore_would_need_a_choice)
{
    static const struct {
        const char *name;
        const char *backups[4], *text;
    } rows[] = {
        {"none of the backups is ours", {"line=a", "line=b"}, ""},
        {"ours continues another owner's backup", {"line=a foreign", "line=a ours"}, ""},
        {"the same owner continues ours", {"line=a ours", "line=a"}, ""},
        {"we have two lines", {"line=a ours", "line=b ours"}, "the backups of"},
        {"another owner continues our line",
         {"line=a ours", "line=a foreign"},
         "another owner "},
        {"another owner's backup is unfinished", {"line=a ours", "foreign unfinished"}, ""},
        {"another owner's backup has another schedule", {"line=a ours", "foreign web"}, ""},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_catalogue_done) struct dc_catalogue c = make_catalogue(rows[i].backups);
        char text[DC_AMBIGUITY_SIZE] = "stale";

        print_message("%s\n", rows[i].name);
        dc_history_describe_ambiguity(&c, text);
        text[strlen("the backups of")] = '\0';
        assert_string_equal(text, rows[i].text);
    }
}

TEST(a_replica_is_replaced_only_while_another_keeps_its_data)
{
    /* Each volume has one letter per backup, which is its line. '-' is an unfinished backup. */
    static const struct {
        const char *name;
        const char *volume, *lines, *other, *other_lines;
        bool is_replaced;
    } rows[] = {
        {"another replica continues its line", "db-1", "abb", "db-10", "xxy", true},
        {"both replicas changed at once", "db-1", "abb", "db-0", "xyy", false},
        {"the replicas changed on different days", "db-1", "aab", "db-0", "xyy", true},
        {"it changed twice", "db-1", "abc", "db-0", "xxy", false},
        {"an unfinished backup in between", "db-1", "a-b", "db-0", "xyx", true},
        {"a volume of another set", "db-1", "abb", "fs-0", "xxx", false},
        {"a name with one more number", "db-1", "abb", "db-1-0", "xxx", false},
        {"suffixes that are no numbers", "db-a", "abb", "db-b", "xxx", false},
        {"another prefix of the same length", "db-1", "abb", "dc-0", "xxx", false},
        {"an empty prefix", "-1", "abb", "-0", "xxx", true},
        {"it never changed", "db-1", "aaa", "db-0", "xyz", true},
        {"it never changed, with another set", "db-1", "aaa", "fs-0", "xyz", true},
        {"it returned to its first line", "db-1", "aba", "db-0", "xyy", true},
        {"names without numbers", "data", "abb", "logs", "xxx", false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_catalogue_done)
        struct dc_catalogue c = make_catalogue((const char *const[]){"", "", "", NULL});

        for (size_t k = 0; k < c.n; k++) {
            struct dc_backup *b = &c.backups[k];

            b->has_manifests = rows[i].lines[k] != '-';
            json_decref(b->volumes);
            b->volumes = json_pack("[ss]", rows[i].volume, rows[i].other);
            assert_true(dc_json_put(b->lineages, rows[i].volume,
                                    json_sprintf("line=%c", rows[i].lines[k])) &&
                        dc_json_put(b->lineages, rows[i].other,
                                    json_sprintf("line=%c", rows[i].other_lines[k])));
        }
        if (dc_history_is_of_replaced_replica(&c, &c.backups[2], rows[i].volume) !=
            rows[i].is_replaced)
            fail_msg("%s", rows[i].name);
    }
}
