// SPDX-License-Identifier: Apache-2.0
/*
 * unit/cli/test_cli_publish.c - decant publish and backup against a scripted API server, for
 * what the cluster case `catalogue` cannot show: CDI's DataSources, a pod, and a refresh that is
 * not published.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "cli/commands.h"
#include "copy/signals.h"
#include "lib/dir_fixture.h"
#include "lib/http_server.h"
#include "lib/test.h"

#define REPLY(text)                             \
    {                                           \
        .body = (text), .len = sizeof(text) - 1 \
    }
#define DATASOURCE(metadata, status)                                   \
    REPLY("{\"metadata\":{\"namespace\":\"n\",\"name\":\"d\"" metadata \
          "},\"spec\":{\"source\":{}},"                                \
          "\"status\":{" status "}}")
#define OURS "\"observedGeneration\":1"
#define PUBLISHED(name) \
    DATASOURCE(",\"annotations\":{\"protection.decant.dev/published\":\"T " name "\"}", OURS)
#define SCHEDULE(request)                                                                     \
    REPLY("{\"metadata\":{\"namespace\":\"n\",\"name\":\"publish-d\",\"resourceVersion\":"    \
          "\"1\"},"                                                                           \
          "\"spec\":{\"schedule\":\"@manual\",\"backupRequest\":\"" request "\",\"source\":"  \
          "{\"kind\":\"PersistentVolumeClaim\",\"name\":\"c\"}},\"status\":{\"lastRequest\":" \
          "{\"name\":\"" request "\",\"snapshotName\":\"publish-d-20270102-00000" request     \
          "\"}}}")
#define WITH_VERSION(name)                                                   \
    "{\"metadata\":{\"namespace\":\"n\",\"name\":\"d\",\"annotations\":{"    \
    "\"protection.decant.dev/published\":\"T publish-d-20270102-000002\"}}," \
    "\"spec\":{\"source\":{\"snapshot\":{\"name\":\"" name "\"}}}}"
#define SNAPSHOT(status) REPLY("{\"status\":{\"schedule\":{}," status "}}")
/* The replies up to the request: checks, the label, and spec.backupRequest. */
#define SETUP                                                               \
    DATASOURCE("", OURS), REPLY("{}"), DATASOURCE("", OURS), SCHEDULE("1"), \
        DATASOURCE("", OURS), SCHEDULE("1"), SCHEDULE("1")
#define TAKEN(status) SCHEDULE("2"), SNAPSHOT(status), REPLY("{\"items\":[]}")
#define READY         "\"phase\":\"Succeeded\",\"readyToUse\":true"

static struct t_server *api;
static int requests_before_sync;

void __wrap_sync(void);
void __wrap_sync(void)
{
    requests_before_sync = (int)t_server_requests(api);
}

static struct cli_settings make_refresh(void)
{
    return (struct cli_settings){.command = "publish",
                                 .object = "d",
                                 .version = "pvc/c",
                                 .from_snapshot = true,
                                 .spares = CLI_SPARES_UNCHANGED};
}

/* Checks the exit code, and that the command has made exactly the scripted requests. */
static void expect_run(enum copy_exit (*command)(const struct cli_settings *),
                       struct cli_settings settings, const struct t_reply *script, size_t n,
                       enum copy_exit code)
{
    char dir[FIXTURE_DIR];

    fixture_dir(dir);
    api = t_server_start(script, n);
    dc_autofree char *path = dc_asprintf("%s/kubeconfig", dir);
    FILE *f = fopen(path, "w");

    assert_non_null(f);
    fprintf(f,
            "current-context: c\ncontexts: [{name: c, context: {cluster: c, namespace: 'n'}}]\n"
            "clusters: [{name: c, cluster: {server: '%s'}}]\n",
            t_server_url(api, ""));
    assert_int_equal(fclose(f), 0);
    assert_int_equal(setenv("no_proxy", "*", 1), 0);
    settings.kubeconfig = path;
    settings.timeout_s = 60;
    requests_before_sync = -1;
    assert_int_equal(command(&settings), code);
    assert_int_equal(t_server_requests(api), n);
    t_server_stop(api);
    fixture_remove(dir);
}

TEST(a_snapshot_is_refused_beside_cdi_before_anything_changes)
{
    const struct t_reply script[] = {DATASOURCE("", ""), REPLY("{}"), DATASOURCE("", "")};

    expect_run(cli_publish, make_refresh(), script, DC_LEN(script), COPY_EXIT_CLUSTER);
}

TEST(a_refresh_waits_for_its_own_snapshot_or_a_later_one)
{
    const struct t_reply script[] = {
        SETUP, TAKEN(READY), PUBLISHED("publish-d-20270102-000001"),
        PUBLISHED("second-20270102-000009"), PUBLISHED("publish-d-20270102-000003")};

    expect_run(cli_publish, make_refresh(), script, DC_LEN(script), COPY_EXIT_OK);
}

TEST(a_failed_snapshot_fails_the_refresh)
{
    const struct t_reply script[] = {SETUP, TAKEN("\"phase\":\"Failed\"")};

    expect_run(cli_publish, make_refresh(), script, DC_LEN(script), COPY_EXIT_WRONG);
}

TEST(the_previous_version_is_looked_up_before_a_rollback_is_offered)
{
    const struct t_reply script[] = {
        REPLY(WITH_VERSION("old")), REPLY("{}"),    DATASOURCE("", OURS), SCHEDULE("1"),
        DATASOURCE("", OURS),       SCHEDULE("1"),  SCHEDULE("1"),        TAKEN(READY),
        REPLY(WITH_VERSION("new")), {.status = 404}};

    expect_run(cli_publish, make_refresh(), script, DC_LEN(script), COPY_EXIT_OK);
}

/* The flush comes before the schedule is read, which may show a request to join. */
TEST(only_a_pod_flushes_its_writes_before_the_request)
{
    const struct t_reply refresh[] = {SETUP, TAKEN(READY),
                                      PUBLISHED("publish-d-20270102-000002")};
    const struct t_reply backup[] = {SCHEDULE("1"), SCHEDULE("1"), TAKEN(READY)};
    const struct cli_settings again = {
        .command = "backup", .object = "publish-d", .again = true};

    assert_int_equal(setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1", 1), 0);
    expect_run(cli_publish, make_refresh(), refresh, DC_LEN(refresh), COPY_EXIT_OK);
    assert_int_equal(requests_before_sync, 5);
    expect_run(cli_backup_now, again, backup, DC_LEN(backup), COPY_EXIT_OK);
    assert_int_equal(requests_before_sync, 0);
    assert_int_equal(unsetenv("KUBERNETES_SERVICE_HOST"), 0);
    expect_run(cli_backup_now, again, backup, DC_LEN(backup), COPY_EXIT_OK);
    assert_int_equal(requests_before_sync, -1);
}

TEST(invalid_command_lines_are_refused_without_a_cluster)
{
    const struct cli_settings rows[] = {
        {.object = "pvc/c"},
        {.object = "d", .version = "other/c"},
        {.object = "d", .version = "pvc/"},
        {.object = "d", .from_snapshot = true},
        {.object = "d", .version = "volumesnapshot/s", .from_snapshot = true},
        {.object = "d", .version = "pvc/c", .stop = true},
        {.object = "d", .version = "pvc/c", .name = "s"},
        {.object = "d", .no_cache = true, .spares = 1},
        {.object = "d", .granted = {{"a,b"}, 1}},
        {.object = "d", .withdrawn = {{"a.b"}, 1}},
        {.object = "d", .granted = {{"a"}, 1}, .withdrawn = {{"a"}, 1}},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct cli_settings settings = rows[i];

        settings.command = "publish";
        settings.kubeconfig = "/dev/null";
        assert_int_equal(cli_publish(&settings), COPY_EXIT_USAGE);
    }
}

int main(void)
{
    copy_block_signals();
    return t_run_tests(NULL, NULL);
}
