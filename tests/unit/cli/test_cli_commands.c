// SPDX-License-Identifier: Apache-2.0
/* unit/cli/test_cli_commands.c - runs whole commands against scripted servers. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/doctor/check.h"
#include "cli/transfer/upload.h"
#include "copy/signals.h"
#include "lib/dir_fixture.h"
#include "lib/http_server.h"
#include "lib/test.h"

#define BODY(text) .body = (text), .len = sizeof(text) - 1

static char *write_file(const char *dir, const char *name, const char *text)
{
    char *path = dc_asprintf("%s/%s", dir, name);
    FILE *f = fopen(path, "w");

    assert_true(f && fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
    return path;
}

static char *write_kubeconfig(const char *dir, struct t_server *api)
{
    dc_autofree char *text =
        dc_asprintf("current-context: c\n"
                    "contexts: [{name: c, context: {cluster: c, namespace: here}}]\n"
                    "clusters: [{name: c, cluster: {server: '%s'}}]\n",
                    t_server_url(api, ""));

    assert_int_equal(setenv("no_proxy", "*", 1), 0);
    return write_file(dir, "kubeconfig", text);
}

/* --- decant upload --- */

#define FINGERPRINT DC_KUBE_GROUP "/upload-file"

static struct upload_case {
    const char *fingerprint; /* The Upload's annotation, or NULL. */
    bool patch_denied;
    bool busy;        /* The gateway rejects the first DELETE. */
    bool disconnects; /* The first PUT is cut off. */
    bool overwritten; /* Another client sends its file after the first PUT. */
    const char *expected;
} upload;
static struct t_server *gateway;
static struct dc_buf steps;
static size_t logged_requests;

static void log_step(const char *step)
{
    while (logged_requests < t_server_requests(gateway))
        if (dc_starts_with(t_server_request(gateway, logged_requests++), "DELETE "))
            assert_true(dc_buf_adds(&steps, "discard "));
    assert_true(dc_buf_adds(&steps, step));
}

__typeof__(cli_send_request) __real_cli_send_request, __wrap_cli_send_request;
enum dc_kube_answer __wrap_cli_send_request(struct cli_session *s,
                                            const struct dc_kube_request *request, json_t **ret,
                                            struct dc_err *err)
{
    static char stored[CLI_UPLOAD_FINGERPRINT_SIZE];

    if (request->verb == DC_KUBE_MERGE_PATCH) {
        if (upload.patch_denied) {
            (void)dc_fail(err, DC_DENIED, 0, "forbidden");
            return DC_KUBE_DENIED;
        }
        (void)snprintf(stored, sizeof stored, "%s",
                       dc_json_annotation(request->body, FINGERPRINT));
        upload.fingerprint = stored;
        log_step("annotate ");
        return DC_KUBE_DONE;
    }
    const enum dc_kube_answer answer = __real_cli_send_request(s, request, ret, err);
    if (answer == DC_KUBE_DONE)
        (void)json_object_set_new(json_object_get(*ret, "metadata"), "annotations",
                                  json_pack("{ss*}", FINGERPRINT, upload.fingerprint));
    return answer;
}

__typeof__(cli_gateway_put) __wrap_cli_gateway_put;
int __wrap_cli_gateway_put(struct cli_gateway *d, const struct cli_put *put,
                           struct cli_gateway_reply *ret, struct dc_err *err)
{
    (void)d;
    log_step(put->from > 0 ? "resume " : "send ");
    if (!upload.disconnects)
        return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    upload.disconnects = false;
    if (upload.overwritten)
        upload.fingerprint = "other";
    put->sent(put->arg, 4);
    *ret = (struct cli_gateway_reply){.err.kind = DC_REMOTE};
    return 0;
}

/* Returns the exit code, and the JSON output or NULL. */
static enum copy_exit run_protection(const char *dir, struct t_server *api, json_t **ret)
{
    dc_autofree char *config = write_kubeconfig(dir, api), *path = write_file(dir, "out", "");
    const int saved = dup(STDOUT_FILENO);
    FILE *out = fopen(path, "w");

    assert_true(out && fflush(stdout) == 0 && dup2(fileno(out), STDOUT_FILENO) >= 0);
    const enum copy_exit code =
        cli_protection(&(struct cli_settings){.command = "protection",
                                              .kubeconfig = config,
                                              .all_namespaces = true,
                                              .output = CLI_OUTPUT_JSON});
    assert_true(dup2(saved, STDOUT_FILENO) >= 0 && close(saved) == 0 && fclose(out) == 0);
    *ret = json_load_file(path, 0, NULL);
    return code;
}

TEST(protection_needs_four_requests_and_never_guesses)
{
    dc_autobuf struct dc_buf claims = DC_BUF(4 * DC_MIB);
    char dir[FIXTURE_DIR];

    fixture_dir(dir);
    for (int i = 0; i < 10000; i++)
        (void)dc_buf_addf(&claims, "%s{\"metadata\":{\"namespace\":\"n%d\",\"name\":\"c\"}}",
                          i == 0 ? "{\"items\":[" : ",", i);
    assert_true(dc_buf_adds(&claims, "]}"));
    for (int denied = 0; denied < 2; denied++) {
        const struct t_reply script[] = {
            {.body = claims.data, .len = claims.len},
            {.status = denied ? 403 : 200, BODY("{\"items\":[]}")}};
        struct t_server *api = t_server_start(script, DC_LEN(script));
        dc_autojson json_t *report = NULL;

        assert_int_equal(run_protection(dir, api, &report),
                         denied ? COPY_EXIT_CLUSTER : COPY_EXIT_OK);
        assert_int_equal(json_array_size(json_object_get(report, "items")), denied ? 0 : 10000);
        assert_true(t_server_requests(api) <= 4);
        t_server_stop(api);
    }
    fixture_remove(dir);
}

/* The gateway has 4 bytes of another file of the same size. */
TEST(upload_never_mixes_files)
{
    static const struct upload_case cases[] = {
        {.fingerprint = "other", .expected = "discard annotate send end"},
        {.fingerprint = "other", .patch_denied = true, .expected = "discard end"},
        {.fingerprint = "other", .busy = true, .expected = "discard end"},
        {.disconnects = true, .expected = "discard annotate send resume end"},
        {.disconnects = true, .patch_denied = true, .expected = "discard send resume end"},
        {.disconnects = true,
         .overwritten = true,
         .expected = "discard annotate send discard annotate send end"},
    };
    /* One object serves as the PVC, the Upload and the token's Secret. */
    static const struct t_reply object = {
        BODY("{\"metadata\":{\"name\":\"d\",\"uid\":\"1\"},\"data\":{\"token\":\"YWJj\"},"
             "\"spec\":{\"volumeMode\":\"Block\",\"dataSourceRef\":{\"name\":\"d\","
             "\"kind\":\"Upload\",\"apiGroup\":\"" DC_KUBE_GROUP "\"}},"
             "\"status\":{\"tokenSecret\":\"d\","
             "\"conditions\":[{\"type\":\"Ready\",\"status\":\"True\"}]}}")};
    const struct t_reply partial = {BODY("{\"offset\":4,\"length\":9,\"ready\":true}")};
    const struct t_reply busy = {.status = 409, BODY("{\"reason\":\"Busy\"}")};
    const struct t_reply discarded = {.status = 204, BODY("")};
    struct t_server *api = t_server_start(&object, 1);
    char dir[FIXTURE_DIR];

    fixture_dir(dir);
    dc_autofree char *config = write_kubeconfig(dir, api);
    dc_autofree char *file = write_file(dir, "disk.img", "123456789");
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        const struct t_reply script[] = {partial, cases[i].busy ? busy : discarded, partial,
                                         discarded};

        upload = cases[i];
        gateway = t_server_start(script, DC_LEN(script));
        steps = DC_BUF(1024);
        logged_requests = 0;
        const struct cli_settings s = {.kubeconfig = config,
                                       .file = file,
                                       .claim = "d",
                                       .url = t_server_url(gateway, ""),
                                       .content = CLI_CONTENT_IMAGE,
                                       .stall_timeout_s = 60};
        assert_int_not_equal(cli_upload(&s), COPY_EXIT_OK);
        log_step("end");
        assert_string_equal(steps.data, cases[i].expected);
        dc_buf_free(&steps);
        t_server_stop(gateway);
    }
    t_server_stop(api);
    fixture_remove(dir);
}

/* --- decant doctor --- */

static bool pods_denied, has_match_labels;
static struct cli_findings plugin_findings;

/* A healthy CSI driver on one node. Returns NULL for a kind that the user may not list. */
static json_t *make_object(enum dc_kube_kind kind)
{
    switch ((int)kind) {
    case DC_KUBE_STORAGECLASS:
    case DC_KUBE_CSIDRIVER:
        return json_pack("{s{ss} ss}", "metadata", "name", "a.example", "provisioner",
                         "a.example");
    case DC_KUBE_NODE:
    case DC_KUBE_CSINODE:
        return json_pack("{s{ss} s{s[{ss}]} s{s[{ss ss}]}}", "metadata", "name", "n", "spec",
                         "drivers", "name", "a.example", "status", "conditions", "type",
                         "Ready", "status", "True");
    case DC_KUBE_DAEMONSET:
        return json_pack("{s{ss ss ss} s{s{s{ss*}} s{s{s[{s[s]}]}}}}", "metadata", "namespace",
                         "storage", "name", "a", "uid", "d", "spec", "selector", "matchLabels",
                         "app", has_match_labels ? "a" : NULL, "template", "spec", "containers",
                         "args", "--kubelet-registration-path=/plugins/a.example/csi.sock");
    case DC_KUBE_POD:
        if (pods_denied)
            return NULL;
        return json_pack("{s{s[{ss}]} s{ss} s{s[{ss ss}]}}", "metadata", "ownerReferences",
                         "uid", "d", "spec", "nodeName", "n", "status", "conditions", "type",
                         "Ready", "status", "True");
    default:
        return NULL;
    }
}

__typeof__(cli_list) __real_cli_list, __wrap_cli_list;
enum dc_kube_answer __wrap_cli_list(struct cli_session *s, const struct dc_kube_request *list,
                                    json_t **ret, struct dc_err *err)
{
    json_t *object = make_object(list->ref.kind);

    if (!object)
        return __real_cli_list(s, list, ret, err);
    *ret = json_pack("[o]", object);
    return DC_KUBE_DONE;
}

__typeof__(cli_check_plugins) __real_cli_check_plugins, __wrap_cli_check_plugins;
void __wrap_cli_check_plugins(const struct cli_observation *s, struct cli_findings *f)
{
    (void)f;
    memset(&plugin_findings, 0, sizeof plugin_findings);
    __real_cli_check_plugins(s, &plugin_findings);
}

TEST(doctor_does_not_blame_unlisted_pods)
{
    static const struct t_reply denied = {.status = 403, BODY("{\"kind\":\"Status\"}")};
    char dir[FIXTURE_DIR];

    fixture_dir(dir);
    for (int i = 0; i < 3; i++) {
        struct t_server *api = t_server_start(&denied, 1);
        dc_autofree char *config = write_kubeconfig(dir, api);

        pods_denied = i == 1;
        has_match_labels = i != 2;
        (void)cli_doctor(&(struct cli_settings){.kubeconfig = config, .ns = "decant-system"});
        assert_int_equal(plugin_findings.n, 1);
        assert_int_equal(plugin_findings.item[0].level, pods_denied ? CLI_SKIPPED : CLI_OK);
        cli_findings_done(&plugin_findings);
        t_server_stop(api);
    }
    fixture_remove(dir);
}

/* --- decant protection --- */

int main(void)
{
    copy_block_signals();
    return t_run_tests(NULL, NULL);
}
