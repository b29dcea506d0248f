// SPDX-License-Identifier: Apache-2.0
/* test_cli_pvc_status.c - the progress of PVCs, as decant status shows it. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "cli/common/pvc_status.h"
#include "lib/test.h"

#define NOW_MS 1767225600000 /* 2026-01-01T00:00:00Z */

static json_t *parse_json(const char *text)
{
    struct dc_err err = {0};
    json_t *j = NULL;

    if (dc_json_parse(text, strlen(text), &j, &err) != 0)
        fail_msg("%s: %s", err.msg, text);
    return j;
}

#define CLAIM(name, uid, phase)                                                        \
    "{\"metadata\":{\"namespace\":\"n\",\"name\":\"" name "\",\"uid\":\"" uid "\","    \
    "\"creationTimestamp\":\"2025-12-31T23:58:00Z\"},\"spec\":{\"dataSourceRef\":{"    \
    "\"apiGroup\":\"populator.cdi.kubevirt.io\",\"kind\":\"Import\",\"name\":\"i\"}}," \
    "\"status\":{\"phase\":\"" phase "\"}}"
#define FOREIGN \
    "{\"metadata\":{\"namespace\":\"n\",\"name\":\"plain\",\"uid\":\"x\"},\"spec\":{}}"
#define POPULATION(name, uid, status)                                                 \
    "{\"metadata\":{\"namespace\":\"n\",\"name\":\"" name "\",\"ownerReferences\":[{" \
    "\"uid\":\"" uid                                                                  \
    "\"}],\"creationTimestamp\":\"2025-12-31T23:59:00Z\"},\"status\":{" status "}}"
#define FILLING                                                              \
    "\"phase\":\"Filling\",\"progress\":\"42.17%\",\"bytesDone\":442499072," \
    "\"bytesTotal\":1073741824,\"rate\":\"64.0 MiB/s\",\"node\":\"node-1\"," \
    "\"conditions\":[{\"type\":\"Populated\",\"reason\":\"Filling\",\"message\":\"m\"}]"
#define LOST                                                                                 \
    "\"phase\":\"Filling\",\"progress\":\"42.17%\",\"bytesDone\":442499072,\"bytesTotal\":"  \
    "1073741824,\"rate\":\"64.0 MiB/s\",\"conditions\":[{\"type\":\"Populated\",\"reason\":" \
    "\"AgentLost\",\"message\":\"m\"}]"
#define WAITING                                                                              \
    "\"phase\":\"Resolving\",\"lastError\":\"there is no Import\",\"conditions\":[{"         \
    "\"type\":\"Populated\",\"reason\":\"ImportNotFound\",\"message\":\"there is no Import " \
    "nope in namespace n\"}]"
#define DONE "\"phase\":\"Succeeded\",\"progress\":\"100.00%\",\"node\":\"node-2\""

static const char claims[] =
    "[" CLAIM("b-fills", "u1", "Pending") "," CLAIM("a-done", "u2", "Bound") "," CLAIM(
        "c-waits", "u3", "Pending") "," CLAIM("d-new", "u4", "Pending") "," FOREIGN "]";
static const char populations[] = "[" POPULATION("b-fills", "u1", FILLING) "," POPULATION(
    "a-done", "u2", DONE) "," POPULATION("c-waits", "u3", WAITING) "]";

TEST(rates_are_parsed_and_invalid_ones_are_zero)
{
    static const struct {
        const char *text;
        uint64_t rate;
    } cases[] = {
        {"64.0 MiB/s", 64 * DC_MIB},
        {"1.50 GiB/s", 3 * DC_GIB / 2},
        {"900 bytes/s", 900},
        {"1023.9 KiB/s", 1048473},
        {"", 0},
        {"fast", 0},
        {"-1 MiB/s", 0},
        {"1 MiB", 0},
        {"nan MiB/s", 0},
        {"inf MiB/s", 0},
        {"1e300 MiB/s", 0},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++)
        assert_true(cli_parse_rate(cases[i].text) == cases[i].rate);
}

TEST(a_pvc_gets_its_progress_from_its_own_population)
{
    dc_autojson json_t *claim = parse_json(CLAIM("b", "u1", "Pending"));
    dc_autojson json_t *mine = parse_json(POPULATION("b", "u1", FILLING));
    dc_autojson json_t *older = parse_json(POPULATION("b", "u0", DONE));
    dc_autojson json_t *foreign = parse_json(FOREIGN);
    struct cli_claim c;
    uint64_t eta = 0;

    assert_true(cli_claim_read(claim, mine, NOW_MS, &c));
    assert_string_equal(c.phase, "Filling");
    assert_true(c.percent > 42.16 && c.percent < 42.18);
    assert_true(c.rate == 64 * DC_MIB);
    assert_int_equal(c.waiting_s, 120);
    assert_true(cli_claim_eta(&c, &eta));
    assert_int_equal(eta, 10); /* 602 MiB remain, at 64 MiB/s. */
    assert_false(cli_claim_is_waiting(&c));
    assert_true(cli_claim_is_copying(&c));

    /* While the agent is unreachable, the last rate does not apply. */
    dc_autojson json_t *alone = parse_json(POPULATION("b", "u1", LOST));
    assert_true(cli_claim_read(claim, alone, NOW_MS, &c));
    assert_false(cli_claim_is_copying(&c) || cli_claim_eta(&c, &eta));
    assert_true(cli_claim_is_waiting(&c));
    dc_autojson json_t *told = cli_claim_json(&c);
    assert_true(json_is_null(json_object_get(told, "rate")));
    assert_true(json_is_null(json_object_get(told, "eta_seconds")));

    /* The Population of an earlier PVC with the same name is ignored. */
    assert_true(cli_claim_read(claim, older, NOW_MS, &c));
    assert_string_equal(c.phase, "Waiting");
    assert_string_equal(c.reason, "NotSeen");
    assert_true(cli_claim_is_waiting(&c));
    assert_false(cli_claim_eta(&c, &eta));

    /* A PVC that is one second old gets no advice to run doctor. */
    assert_true(cli_claim_read(claim, NULL, NOW_MS - 119000, &c));
    assert_string_equal(c.message, "waiting for the controller");

    assert_true(cli_claim_read(NULL, older, NOW_MS, &c)); /* The PVC cannot be read. */
    assert_true(cli_claim_is_done(&c));
    assert_false(cli_claim_read(foreign, NULL, NOW_MS, &c));
}

TEST(a_bound_pvc_without_a_population_is_done)
{
    dc_autojson json_t *claim = parse_json(CLAIM("b", "u1", "Bound"));
    struct cli_claim c;

    assert_true(cli_claim_read(claim, NULL, NOW_MS, &c));
    assert_string_equal(c.phase, "Bound");
    assert_true(cli_claim_is_done(&c));
}

TEST(bound_does_not_mean_populated)
{
    dc_autojson json_t *claim = parse_json(CLAIM("b", "u1", "Bound"));
    dc_autojson json_t *done = parse_json(POPULATION("b", "u1", DONE));
    dc_autojson json_t *failed = parse_json(POPULATION("b", "u1", "\"phase\":\"Failed\""));
    dc_autojson json_t *volume = json_pack("{s{s{ss}}}", "spec", "claimRef", "uid", "u1");

    assert_false(cli_claim_is_unpopulated(claim, NULL, done));
    assert_true(cli_claim_is_unpopulated(claim, NULL, failed));
    assert_true(cli_claim_is_unpopulated(claim, volume, NULL));
    assert_true(dc_json_put(volume, "metadata",
                            json_pack("{s{ss}}", "annotations",
                                      "populator.cdi.kubevirt.io/populated-from", "n/i")));
    assert_false(cli_claim_is_unpopulated(claim, volume, NULL));
}

static void assert_contains(const char *text, const char *what)
{
    if (!strstr(text, what))
        fail_msg("no \"%s\" in\n%s", what, text);
}

TEST(the_table_lists_unfinished_pvcs_first)
{
    static const char *const wanted =
        "PVC      PHASE      PROGRESS                        RATE           ETA       NODE\n"
        "b-fills  Filling    [========>           ]  42.2%   64.0 MiB/s     0:10      node-1\n"
        "c-waits  Resolving  -                               -              -         -\n"
        "    ImportNotFound: there is no Import nope in namespace n\n"
        "d-new    Waiting    -                               -              -         -\n"
        "    NotSeen: no controller has reported on it yet. To see why, run: kubectl decant "
        "doctor\n"
        "a-done   Succeeded  [====================]   100%   -              -         node-2\n"
        "4 PVCs: 1 Filling, 1 Resolving, 1 Waiting, 1 Succeeded\n";
    dc_autojson json_t *c = parse_json(claims), *p = parse_json(populations);
    DC_AUTO(cli_claim_list_done) struct cli_claim_list shown = {0};
    dc_autobuf struct dc_buf page = DC_BUF(1 << 16);

    shown = cli_claim_list_make(c, p, NOW_MS);
    assert_int_equal(shown.n, 4);
    cli_format_status_table(&(struct cli_text){0}, shown.claims, shown.n, &page);
    assert_string_equal(page.data, wanted);
}

TEST(a_small_terminal_gets_fewer_rows)
{
    dc_autojson json_t *c = parse_json(claims), *p = parse_json(populations);
    DC_AUTO(cli_claim_list_done) struct cli_claim_list shown = {0};
    dc_autobuf struct dc_buf page = DC_BUF(1 << 16);
    size_t lines = 0;

    shown = cli_claim_list_make(c, p, NOW_MS);
    cli_format_status_table(&(struct cli_text){.namespaces = true, .columns = 40, .lines = 8},
                            shown.claims, shown.n, &page);
    for (const char *at = page.data; *at; at++)
        lines += *at == '\n';
    assert_true(lines < 8);
    assert_contains(page.data, "NAMESPACE  PVC ");
    assert_contains(page.data, "... and 2 more\n");
    assert_contains(page.data,
                    "\n    ImportNotFound: there is no Import \n    nope in namespace n\n");
    assert_contains(page.data, "4 PVCs: ");
}

TEST(a_log_gets_one_line_for_each_pvc)
{
    dc_autojson json_t *c = parse_json(claims), *p = parse_json(populations);
    DC_AUTO(cli_claim_list_done) struct cli_claim_list shown = {0};
    dc_autobuf struct dc_buf page = DC_BUF(1 << 16);

    shown = cli_claim_list_make(c, p, NOW_MS);
    for (size_t i = 0; i < shown.n; i++)
        cli_format_status_line(&(struct cli_text){.namespaces = i == 0}, &shown.claims[i],
                               &page);
    assert_contains(page.data,
                    "n/b-fills  Filling       42.2%  64.0 MiB/s  ETA 0:10  node-1\n");
    assert_contains(page.data,
                    "\nc-waits  Resolving     -      ImportNotFound: there is no Import");
    assert_contains(page.data, "\na-done  Succeeded     100%   node-2\n");
}

/* Text from the cluster must not be able to control the reader's terminal. */
TEST(control_characters_are_replaced)
{
    dc_autojson json_t *p = parse_json("[" POPULATION(
        "e", "u",
        "\"phase\":\"Failed\",\"conditions\":[{\"type\":\"Populated\",\"reason\":\"R\","
        "\"message\":\"a\\u001b[2Jb\\u009b2Jc\\nd\\u00fc\"}]") "]");
    dc_autojson json_t *none = json_array();
    DC_AUTO(cli_claim_list_done) struct cli_claim_list shown = {0};
    dc_autobuf struct dc_buf page = DC_BUF(1 << 16);

    shown = cli_claim_list_make(none, p, NOW_MS);
    cli_format_status_table(&(struct cli_text){0}, shown.claims, shown.n, &page);
    assert_contains(page.data, "    R: a?[2Jb?2Jc?d\u00fc\n");
}

TEST(json_has_null_for_unknown_numbers)
{
    dc_autojson json_t *c = parse_json(claims), *p = parse_json(populations);
    DC_AUTO(cli_claim_list_done) struct cli_claim_list shown = {0};

    shown = cli_claim_list_make(c, p, NOW_MS);
    dc_autojson json_t *fills = cli_claim_json(&shown.claims[0]);
    assert_string_equal(dc_json_str(fills, "name"), "b-fills");
    assert_int_equal(dc_json_int(fills, "eta_seconds"), 10);
    assert_int_equal(dc_json_int(fills, "done"), 442499072);
    dc_autojson json_t *waits = cli_claim_json(&shown.claims[1]);
    assert_true(json_is_null(json_object_get(waits, "percent")));
    assert_true(json_is_null(json_object_get(waits, "eta_seconds")));
    assert_string_equal(dc_json_str(waits, "reason"), "ImportNotFound");
    assert_string_equal(dc_json_str(waits, "last_error"), "there is no Import");
}

TEST(table_fits_80_columns)
{
    const struct cli_claim c = {.ns = "production",
                                .name = "a-name-of-23-characters",
                                .phase = "Succeeded",
                                .percent = 100,
                                .node = "node-1",
                                .reason = "",
                                .message = "",
                                .last_error = ""};
    dc_autobuf struct dc_buf page = DC_BUF(4096);

    cli_format_status_table(
        &(struct cli_text){.namespaces = true, .columns = 80, .color = true}, &c, 1, &page);
    assert_int_equal(cli_count_rows(page.data, 80), 3);
    assert_non_null(strstr(page.data, "\033[32mSucceeded"));
    assert_non_null(strstr(page.data, "100%"));
    assert_int_equal(cli_count_rows("\033[31m1234\033[m\n12345\n\n", 4), 4);
}

TEST(a_long_pvc_name_gets_its_own_line)
{
    const struct cli_claim c = {
        .ns = "monitoring",
        .name = "prometheus-kube-prometheus-db-prometheus-kube-prometheus-0",
        .phase = "Succeeded",
        .percent = 100,
        .node = "node-1",
        .reason = "",
        .message = "",
        .last_error = ""};
    dc_autobuf struct dc_buf page = DC_BUF(4096);

    cli_format_status_table(&(struct cli_text){.namespaces = true, .columns = 80}, &c, 1,
                            &page);
    assert_non_null(strstr(page.data, c.name));
    assert_int_equal(cli_count_rows(page.data, 80), cli_count_rows(page.data, 0));
}
