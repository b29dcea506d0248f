// SPDX-License-Identifier: Apache-2.0
/* Valid and invalid kubeconfigs, and a pod's ServiceAccount files. */
#include <stdlib.h>
#include <string.h>

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "kube/config.h"
#include "lib/test.h"

static char dir[] = "/tmp/decant-kubeconfig.XXXXXX";

static int make_dir(void **state)
{
    (void)state;
    return mkdtemp(dir) ? chdir(dir) : -1;
}

static int remove_dir(void **state)
{
    static const char *const names[] = {"config", "token", "ca.crt", "namespace"};
    (void)state;
    for (size_t i = 0; i < DC_LEN(names); i++)
        (void)unlink(names[i]);
    return rmdir(dir);
}

static void put(const char *name, const char *text)
{
    FILE *f = fopen(name, "w");
    assert_non_null(f);
    (void)fputs(text, f);
    (void)fclose(f);
}

#define CONTEXTS                                                                            \
    "apiVersion: v1\nkind: Config\ncurrent-context: b\ncontexts:\n"                         \
    "- {name: a, context: {cluster: ca, user: ua, namespace: there}}\n"                     \
    "- {name: b, context: {cluster: cb, user: ub}}\n"                                       \
    "- {name: nobody, context: {cluster: cb}}\n"                                            \
    "- {name: lost, context: {cluster: none, user: ub}}\n"                                  \
    "- {name: plugin, context: {cluster: cb, user: ux}}\n"                                  \
    "clusters:\n"                                                                           \
    "- {name: ca, cluster: {server: 'https://a:6443/', certificate-authority: pki/ca.crt, " \
    "tls-server-name: n, proxy-url: 'http://p'}}\n"                                         \
    "- {name: cb, cluster: {server: 'https://b', certificate-authority-data: Q0E=, "        \
    "insecure-skip-tls-verify: true}}\n"                                                    \
    "users:\n"                                                                              \
    "- {name: ua, user: {tokenFile: /run/token}}\n"                                         \
    "- {name: ub, user: {client-certificate-data: Q0VSVA==, client-key-data: S0VZ, token: " \
    "'123'}}\n"                                                                             \
    "- {name: ux, user: {exec: {command: rm}}}\n"

TEST(a_context_selects_its_cluster_and_user)
{
    DC_AUTO(dc_kube_config_done) struct dc_kube_config b = {0}, a = {0}, nobody = {0};
    struct dc_err err = {0};
    char file[128], want[128];

    put("config", CONTEXTS);
    (void)snprintf(file, sizeof file, "%s/config", dir);
    (void)snprintf(want, sizeof want, "%s/pki/ca.crt", dir);
    assert_int_equal(dc_kube_config_file("config", NULL, &b, &err), 0);
    assert_string_equal(b.server, "https://b");
    assert_string_equal(b.ca_pem, "CA");
    assert_string_equal(b.cert_pem, "CERT");
    assert_string_equal(b.key_pem, "KEY");
    assert_string_equal(b.token, "123");
    assert_string_equal(b.ns, "default");
    assert_true(b.insecure);
    assert_int_equal(dc_kube_config_file(file, "a", &a, &err), 0);
    assert_string_equal(a.server, "https://a:6443");
    assert_string_equal(a.server_name, "n");
    assert_string_equal(a.proxy, "http://p");
    assert_true(b.use_proxy_env);
    assert_string_equal(a.ca_file, want);
    assert_string_equal(a.token_file, "/run/token");
    assert_string_equal(a.ns, "there");
    assert_false(a.insecure);
    assert_int_equal(dc_kube_config_file(file, "nobody", &nobody, &err), 0);
    assert_null(nobody.token);
}

TEST(invalid_kubeconfigs_are_rejected_with_their_reason)
{
#define ONE(cluster, user)                                                        \
    "current-context: x\ncontexts: [{name: x, context: {cluster: x, user: x}}]\n" \
    "clusters: [{name: x, cluster: {" cluster "}}]\nusers: [{name: x, user: {" user "}}]\n"
#define SERVER "server: 'https://h'"
    static const struct {
        const char *text, *context;
        enum dc_err_kind kind;
        const char *why;
    } rows[] = {
        {CONTEXTS, "none", DC_NOT_FOUND, "no \"none\" in contexts"},
        {CONTEXTS, "lost", DC_NOT_FOUND, "no \"none\" in clusters"},
        {CONTEXTS, "plugin", DC_BAD_INPUT, "user \"ux\": exec: apiVersion is \"\""},
        {ONE(SERVER, "exec: no"), NULL, DC_BAD_INPUT, "with other credentials"},
        {ONE(SERVER, "token: t, exec: {command: c}"), NULL, DC_BAD_INPUT,
         "with other credentials"},
        {"kind: Config", NULL, DC_NOT_FOUND, "no current-context"},
        {"kind: Pod", NULL, DC_BAD_INPUT, "not a kubeconfig"},
        {"- a", NULL, DC_BAD_INPUT, "not a kubeconfig"},
        {"a: 1\na: 2", NULL, DC_BAD_INPUT, "config: line 2"},
        {"current-context: 3", NULL, DC_BAD_INPUT, "must be a string"},
        {ONE("", ""), NULL, DC_BAD_INPUT, "https:// URL"},
        {ONE("server: 'ftp://x'", ""), NULL, DC_BAD_INPUT, "https:// URL"},
        {ONE(SERVER ", proxy-url: [p]", ""), NULL, DC_BAD_INPUT, "proxy-url"},
        {ONE(SERVER ", tls-server-name: a@b", ""), NULL, DC_BAD_INPUT, "tls-server-name"},
        {ONE(SERVER, "username: u, password: p"), NULL, DC_UNSUPPORTED, "username"},
        {ONE(SERVER, "as: root"), NULL, DC_UNSUPPORTED, "\"as\""},
        {ONE(SERVER, "auth-provider: {name: gcp}"), NULL, DC_UNSUPPORTED, "auth-provider"},
        {ONE(SERVER, "token: 123"), NULL, DC_BAD_INPUT, "\"token\" must be a string"},
        {ONE(SERVER, "client-certificate: c"), NULL, DC_BAD_INPUT, "specified together"},
        {ONE(SERVER ", certificate-authority-data: '?'", ""), NULL, DC_BAD_INPUT,
         "certificate-authority-data: invalid base64"},
    };
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_kube_config c = {0};
        struct dc_err err = {0};

        put("config", rows[i].text);
        if (dc_kube_config_file("config", rows[i].context, &c, &err) != -1)
            fail_msg("row %zu was taken", i);
        assert_int_equal(err.kind, rows[i].kind);
        assert_null(c.server);
        if (!strstr(err.msg, rows[i].why))
            fail_msg("row %zu: got \"%s\"", i, err.msg);
    }
}

TEST(a_pod_uses_its_service_account)
{
    struct dc_err err = {0};
    DC_AUTO(dc_kube_config_done) struct dc_kube_config c = {0}, six = {0};

    assert_int_equal(dc_kube_config_in_cluster(NULL, "443", dir, &c, &err), -1);
    assert_int_equal(err.kind, DC_NOT_FOUND);
    dc_err_clear(&err);
    put("ca.crt", "CA");
    put("namespace", "decant\n");
    assert_int_equal(dc_kube_config_in_cluster("10.0.0.1", "443", dir, &c, &err), -1);
    assert_non_null(strstr(err.msg, "/token is missing"));
    dc_err_clear(&err);
    put("token", "t");
    assert_int_equal(dc_kube_config_in_cluster("10.0.0.1", "443", dir, &c, &err), 0);
    assert_string_equal(c.server, "https://10.0.0.1:443");
    assert_string_equal(c.ns, "decant");
    assert_string_equal(strrchr(c.token_file, '/'), "/token");
    assert_string_equal(strrchr(c.ca_file, '/'), "/ca.crt");
    assert_int_equal(dc_kube_config_in_cluster("fd00::1", "443", dir, &six, &err), 0);
    assert_string_equal(six.server, "https://[fd00::1]:443");
}

TEST(an_explicit_file_precedes_the_environment_and_the_pod)
{
    struct dc_err err = {0};
    DC_AUTO(dc_kube_config_done) struct dc_kube_config c = {0}, d = {0}, e = {0}, named = {0};

    unsetenv("KUBERNETES_SERVICE_HOST");
    unsetenv("KUBECONFIG");
    setenv("HOME", "/nonexistent", 1);
    assert_int_equal(dc_kube_config_load(NULL, NULL, &c, &err), -1);
    assert_int_equal(err.kind, DC_NOT_FOUND);
    dc_err_clear(&err);
    put("config", CONTEXTS);
    assert_int_equal(dc_kube_config_load("config", NULL, &c, &err), 0);
    setenv("KUBECONFIG", "/nonexistent::config", 1);
    assert_int_equal(dc_kube_config_load(NULL, NULL, &d, &err), 0);
    assert_string_equal(d.server, "https://b");
    setenv("KUBERNETES_SERVICE_HOST", "10.0.0.1", 1); /* Even inside a pod. */
    assert_int_equal(dc_kube_config_load(NULL, "a", &named, &err), 0);
    assert_string_equal(named.server, "https://a:6443");
    unsetenv("KUBECONFIG");
    /* A context never selects the pod's account. */
    assert_int_equal(dc_kube_config_load(NULL, "a", &e, &err), -1);
    assert_int_equal(err.kind, DC_NOT_FOUND);
    dc_err_clear(&err);
    unsetenv("KUBERNETES_SERVICE_HOST");
    setenv("KUBECONFIG", "/nonexistent", 1);
    assert_int_equal(dc_kube_config_load(NULL, NULL, &e, &err), -1);
    assert_non_null(strstr(err.msg, "KUBECONFIG=/nonexistent"));
    dc_err_clear(&err);
    /* Without a kubeconfig, the pod's account is used, which is incomplete here. */
    unsetenv("KUBERNETES_SERVICE_PORT");
    setenv("KUBERNETES_SERVICE_HOST", "10.0.0.1", 1);
    put("config", "");
    setenv("KUBECONFIG", "/dev/null:config", 1);
    assert_int_equal(dc_kube_config_load(NULL, NULL, &e, &err), -1);
    assert_non_null(strstr(err.msg, "KUBERNETES_SERVICE_PORT is not set"));
    unsetenv("KUBERNETES_SERVICE_HOST");
    unsetenv("KUBECONFIG");
}

/* Paths are relative to their own file, and the first current-context counts. */
TEST(the_first_definition_wins_when_kubeconfigs_are_merged)
{
    DC_AUTO(dc_kube_config_done) struct dc_kube_config c = {0}, other = {0};
    struct dc_err err = {0};

    (void)mkdir("more", 0700);
    put("first", "kind: Config\nclusters:\n- {name: one, cluster: {server: 'https://one'}}\n"
                 "contexts:\n- {name: x, context: {cluster: two, user: u}}\n");
    put("more/second",
        "kind: Config\ncurrent-context: x\nclusters:\n- {name: one, cluster: {server: "
        "'https://no'}}\n"
        "- {name: two, cluster: {server: 'https://two', certificate-authority: ca.crt}}\n"
        "users:\n- {name: u, user: {token: t}}\ncontexts:\n"
        "- {name: x, context: {cluster: one}}\n- {name: y, context: {cluster: one}}\n");
    setenv("KUBECONFIG", "first:/nonexistent:more/second", 1);
    assert_int_equal(dc_kube_config_load(NULL, NULL, &c, &err), 0);
    assert_string_equal(c.server, "https://two");
    assert_string_equal(c.ca_file, "more/ca.crt");
    assert_string_equal(c.token, "t");
    assert_int_equal(dc_kube_config_load(NULL, "y", &other, &err), 0);
    assert_string_equal(other.server, "https://one");
    unsetenv("KUBECONFIG");
    (void)unlink("first");
    (void)unlink("more/second");
    (void)rmdir("more");
}

/* A user's kubeconfig takes precedence over the pod's account. */
TEST(a_pod_also_considers_the_kubeconfig_in_its_home)
{
    DC_AUTO(dc_kube_config_done) struct dc_kube_config c = {0};
    struct dc_err err = {0};

    (void)mkdir(".kube", 0700);
    put(".kube/config", CONTEXTS);
    unsetenv("KUBECONFIG");
    setenv("HOME", dir, 1);
    setenv("KUBERNETES_SERVICE_HOST", "10.0.0.1", 1);
    int rc = dc_kube_config_load(NULL, NULL, &c, &err);
    unsetenv("KUBERNETES_SERVICE_HOST");
    (void)unlink(".kube/config");
    (void)rmdir(".kube");
    assert_int_equal(rc, 0);
    assert_string_equal(c.server, "https://b");
}

/* It gets the data even if the kubeconfig references a file. */
TEST(an_exec_plugin_gets_the_ca_data)
{
    DC_AUTO(dc_kube_config_done) struct dc_kube_config c = {0}, none = {0};
    struct dc_err err = {0};

#define PLUGIN                                                                                \
    "exec: {apiVersion: client.authentication.k8s.io/v1, command: sh, provideClusterInfo: "   \
    "true, "                                                                                  \
    "args: ['-c', 'printf ''{\"apiVersion\":\"client.authentication.k8s.io/v1\",\"kind\":"    \
    "\"ExecCredential\",\"status\":{\"token\":\"%s\"}}'' \"$(echo \"$KUBERNETES_EXEC_INFO\" " \
    "| "                                                                                      \
    "tr -d ''\"'')\"']}"
    put("ca.crt", "CA");
    put("config", ONE(SERVER ", certificate-authority: ca.crt", PLUGIN));
    assert_int_equal(dc_kube_config_file("config", NULL, &c, &err), 0);
    assert_non_null(strstr(c.token, "certificate-authority-data:Q0E="));
    put("config", ONE(SERVER ", certificate-authority: none.crt", PLUGIN));
    assert_int_equal(dc_kube_config_file("config", NULL, &none, &err), -1);
    assert_non_null(strstr(err.msg, "none.crt"));
}

int main(void)
{
    return t_run_tests(make_dir, remove_dir);
}
