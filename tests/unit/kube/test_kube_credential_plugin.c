// SPDX-License-Identifier: Apache-2.0
/*
 * kube/credential_plugin.c: credentials from an exec plugin, and each way in which that can
 * fail.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "kube/credential_plugin.h"
#include "lib/test.h"

#define V1     "client.authentication.k8s.io/v1"
#define ANSWER "{\"apiVersion\":\"" V1 "\",\"kind\":\"ExecCredential\",\"status\":{"

/* Returns a kubeconfig's exec section for `sh -c SCRIPT`. */
static json_t *shell(const char *script)
{
    return json_pack("{ss ss s[ss]}", "apiVersion", V1, "command", "sh", "args", "-c", script);
}

static int get(json_t *exec, const char *dir, struct dc_kube_config *ret, struct dc_err *err)
{
    dc_autojson json_t *cluster = json_pack(
        "{ss ss ss s[{ss ss} {ss s{ss}}]}", "server", "https://s", "certificate-authority-data",
        "Q0E=", "secret", "no", "extensions", "name", "other", "extension", "no", "name",
        "client.authentication.k8s.io/exec", "extension", "audience", "them");
    int rc = dc_kube_run_credential_plugin(dir, exec, cluster, ret, err);

    json_decref(exec);
    return rc;
}

TEST(a_plugin_can_return_a_token)
{
    DC_AUTO(dc_kube_config_done) struct dc_kube_config c = {0};
    struct dc_err err = {0};

    assert_int_equal(get(shell("echo '" ANSWER "\"token\":\"abc\"}}'"), ".", &c, &err), 0);
    assert_string_equal(c.token, "abc");
    assert_null(c.cert_pem);
}

TEST(a_plugin_can_return_a_client_certificate)
{
    DC_AUTO(dc_kube_config_done) struct dc_kube_config c = {0};
    struct dc_err err = {0};

    assert_int_equal(get(shell("echo '" ANSWER "\"clientCertificateData\":\"C\","
                               "\"clientKeyData\":\"K\"}}'"),
                         ".", &c, &err),
                     0);
    assert_string_equal(c.cert_pem, "C");
    assert_string_equal(c.key_pem, "K");
}

/* The plugin also inherits this process's environment. */
TEST(a_plugin_gets_its_environment_and_no_secrets_of_the_cluster)
{
    DC_AUTO(dc_kube_config_done) struct dc_kube_config c = {0};
    struct dc_err err = {0};
    json_t *exec =
        shell("printf '" ANSWER "\"token\":\"%s|%s|%s\"}}' "
              "\"$(echo \"$KUBERNETES_EXEC_INFO\" | tr -d '\"')\" \"$OURS\" \"$THEIRS\"");

    (void)setenv("OURS", "ours", 1);
    (void)setenv("THEIRS", "overridden", 1);
    (void)json_object_set_new(exec, "provideClusterInfo", json_true());
    (void)json_object_set_new(exec, "env",
                              json_pack("[{ss ss}]", "name", "THEIRS", "value", "theirs"));
    assert_int_equal(get(exec, ".", &c, &err), 0);
    assert_non_null(strstr(c.token, "kind:ExecCredential"));
    assert_non_null(strstr(c.token, "server:https://s"));
    assert_non_null(strstr(c.token, "certificate-authority-data:Q0E="));
    assert_non_null(strstr(c.token, "config:{audience:them}"));
    assert_null(strstr(c.token, "secret"));
    assert_non_null(strstr(c.token, "|ours|theirs"));
}

/* The plugin's signal dispositions are those of a shell. */
TEST(a_relative_command_is_found_beside_the_kubeconfig)
{
    char dir[] = "/tmp/dc-exec-XXXXXX", path[64];
    DC_AUTO(dc_kube_config_done) struct dc_kube_config c = {0};
    struct dc_err err = {0};
    sigset_t set, old;

    assert_non_null(mkdtemp(dir));
    (void)snprintf(path, sizeof path, "%s/login", dir);
    FILE *f = fopen(path, "w");
    assert_true(f && fputs("#!/bin/sh\nkill -TERM $$\necho no\n", f) > 0);
    (void)fclose(f);
    assert_int_equal(chmod(path, 0700), 0);
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    assert_int_equal(sigprocmask(SIG_BLOCK, &set, &old), 0);
    int rc = get(json_pack("{ss ss}", "apiVersion", V1, "command", "./login"), dir, &c, &err);
    (void)sigprocmask(SIG_SETMASK, &old, NULL);
    assert_int_equal(rc, -1);
    assert_int_equal(err.kind, DC_DENIED);
    assert_non_null(strstr(err.msg, "exec ./login: it failed (signal 15)"));
    (void)unlink(path);
    (void)rmdir(dir);
}

TEST(plugin_failures_and_invalid_output_are_reported)
{
    static const struct {
        const char *script;
        enum dc_err_kind kind;
        const char *says;
    } cases[] = {
        {"exit 3", DC_DENIED, "exit code 3"},
        {"true", DC_CORRUPT, "its answer"},
        {"echo no", DC_CORRUPT, "its answer"},
        {"echo '{}'", DC_CORRUPT, "not an ExecCredential"},
        {"echo '" ANSWER "}}'", DC_CORRUPT, "neither a token"},
        {"echo '" ANSWER "\"clientCertificateData\":\"C\"}}'", DC_CORRUPT,
         "both a certificate and a key"},
        {"echo '" ANSWER "\"token\":\"t\",\"clientKeyData\":\"K\"}}'", DC_CORRUPT,
         "both a certificate and a key"},
        {"echo '" ANSWER "\"token\":\"t\",\"expirationTimestamp\":\"soon\"}}'", DC_CORRUPT,
         "is not a valid timestamp"},
        {"echo '{\"apiVersion\":\"client.authentication.k8s.io/v1beta1\",\"kind\":"
         "\"ExecCredential\",\"status\":{\"token\":\"t\"}}'",
         DC_CORRUPT, "not an ExecCredential of " V1},
        {"head -c 2000000 /dev/zero", DC_CORRUPT, "larger than 1 MiB"},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        DC_AUTO(dc_kube_config_done) struct dc_kube_config c = {0};
        struct dc_err err = {0};

        if (get(shell(cases[i].script), ".", &c, &err) != -1)
            fail_msg("%s: taken", cases[i].script);
        if (err.kind != cases[i].kind || !strstr(err.msg, cases[i].says))
            fail_msg("%s: %s", cases[i].script, err.msg);
    }
}

TEST(an_invalid_exec_section_is_rejected)
{
    DC_AUTO(dc_kube_config_done) struct dc_kube_config c = {0};
    struct dc_err none = {0}, old = {0}, args = {0}, command = {0};

    assert_int_equal(get(json_pack("{ss ss ss}", "apiVersion", V1, "command",
                                   "no-such-program-x", "installHint", "get it at example.org"),
                         ".", &c, &none),
                     -1);
    assert_int_equal(none.kind, DC_NOT_FOUND);
    assert_non_null(strstr(none.msg, "get it at example.org"));
    assert_int_equal(get(json_pack("{ss ss}", "apiVersion",
                                   "client.authentication.k8s.io/v1alpha1", "command", "sh"),
                         ".", &c, &old),
                     -1);
    assert_int_equal(old.kind, DC_BAD_INPUT);
    assert_int_equal(
        get(json_pack("{ss ss s[i]}", "apiVersion", V1, "command", "sh", "args", 1), ".", &c,
            &args),
        -1);
    assert_non_null(strstr(args.msg, "args must be strings"));
    assert_int_equal(get(json_pack("{ss}", "apiVersion", V1), ".", &c, &command), -1);
    assert_non_null(strstr(command.msg, "a command"));
}
