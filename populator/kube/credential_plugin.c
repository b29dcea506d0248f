// SPDX-License-Identifier: Apache-2.0
/* kube/credential_plugin.c - runs a kubeconfig's credential plugin, and parses its output. */
#include "kube/credential_plugin.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/credential_helper.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/time/clock.h"

#define WORDS_MAX 64 /* Maximum number of arguments, and of environment variables. */
#define GROUP     "client.authentication.k8s.io/"

extern char **environ;

/* A NULL-terminated argv or environment for posix_spawn(). */
struct string_list {
    char **word;
    size_t n;
};

static void string_list_done(struct string_list *w)
{
    for (size_t i = 0; i < w->n; i++)
        free(w->word[i]);
    free(w->word);
}

static void string_list_init(struct string_list *w, size_t max)
{
    w->word = dc_xcalloc(max + 1, sizeof *w->word);
}

static void string_list_append(struct string_list *w, char *word)
{
    w->word[w->n++] = word;
}

/*
 * Build the plugin's argv. A relative path is resolved against the kubeconfig's directory, and
 * a bare name is looked up in PATH.
 */
static int make_args(const char *dir, const json_t *exec, struct string_list *ret,
                     struct dc_err *err)
{
    const char *command = dc_json_text_or_empty(exec, "command");
    const json_t *item, *args = json_object_get(exec, "args");
    bool beside = strchr(command, '/') && command[0] != '/';
    size_t i;

    if (!command[0] || json_array_size(args) > WORDS_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "exec: expected a command and at most %d args",
                       WORDS_MAX);
    string_list_init(ret, WORDS_MAX + 1);
    string_list_append(ret, beside ? dc_xasprintf("%s/%s", dir, command) : dc_xstrdup(command));
    json_array_foreach (args, i, item) {
        const char *text = json_string_value(item);

        if (!text)
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "exec: args must be strings; put them in quotes");
        string_list_append(ret, dc_xstrdup(text));
    }
    return 0;
}

/*
 * Set *ret to whether the plugin may prompt the user. interactiveMode defaults to IfAvailable,
 * as in v1beta1.
 */
static int check_interactive_mode(const json_t *exec, bool *ret, struct dc_err *err)
{
    const char *mode = dc_json_text_or_empty(exec, "interactiveMode");
    bool terminal = isatty(STDIN_FILENO);

    *ret = terminal && strcmp(mode, "Never") != 0;
    if (strcmp(mode, "Always") == 0 && !terminal)
        return dc_fail(err, DC_DENIED, 0,
                       "it needs user input (interactiveMode Always), and standard input is "
                       "not a terminal");
    if (mode[0] && strcmp(mode, "Never") != 0 && strcmp(mode, "IfAvailable") != 0 &&
        strcmp(mode, "Always") != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "interactiveMode is \"%s\": expected Never, IfAvailable or Always",
                       mode);
    return 0;
}

/*
 * Return the cluster's kubeconfig extension for exec plugins, which may be any JSON value, or
 * NULL.
 */
static json_t *find_config(const json_t *cluster)
{
    const json_t *item;
    size_t i;

    json_array_foreach (json_object_get(cluster, "extensions"), i, item)
        if (dc_json_text_is(item, "name", GROUP "exec"))
            return json_object_get(item, "extension");
    return NULL;
}

/* Build the plugin's environment entry KUBERNETES_EXEC_INFO. */
static char *make_exec_info(const json_t *exec, const json_t *cluster, bool interactive)
{
    static const char *const keys[] = {"server", "tls-server-name", "insecure-skip-tls-verify",
                                       "certificate-authority-data"};
    dc_autojson json_t *about = json_object();
    dc_autojson json_t *info =
        json_pack("{ss ss s{sb}}", "apiVersion", dc_json_text_or_empty(exec, "apiVersion"),
                  "kind", "ExecCredential", "spec", "interactive", interactive);

    for (size_t i = 0; i < DC_LEN(keys); i++)
        if (json_object_get(cluster, keys[i]))
            (void)json_object_set(about, keys[i], json_object_get(cluster, keys[i]));
    if (find_config(cluster))
        (void)json_object_set(about, "config", find_config(cluster));
    if (dc_json_bool(exec, "provideClusterInfo"))
        (void)json_object_set(json_object_get(info, "spec"), "cluster", about);
    dc_autofree char *text = dc_json_text(info);
    return dc_xasprintf("KUBERNETES_EXEC_INFO=%s", text);
}

/*
 * Whether the environment `w` already sets the NAME of `variable`, which has the form
 * NAME=value.
 */
static bool has_variable(const struct string_list *w, const char *variable)
{
    size_t len = strcspn(variable, "=") + 1;

    for (size_t i = 0; i < w->n; i++)
        if (strncmp(w->word[i], variable, len) == 0)
            return true;
    return false;
}

static int make_env(const json_t *exec, const json_t *cluster, bool interactive,
                    struct string_list *ret, struct dc_err *err)
{
    const json_t *item, *env = json_object_get(exec, "env");
    size_t own = 0, i;

    while (environ[own])
        own++;
    if (json_array_size(env) > WORDS_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "exec: expected at most %d entries in env",
                       WORDS_MAX);
    string_list_init(ret, own + WORDS_MAX + 1);
    string_list_append(ret, make_exec_info(exec, cluster, interactive));
    json_array_foreach (env, i, item)
        string_list_append(ret, dc_xasprintf("%s=%s", dc_json_text_or_empty(item, "name"),
                                             dc_json_text_or_empty(item, "value")));
    for (i = 0; i < own; i++)
        if (!has_variable(ret, environ[i]))
            string_list_append(ret, dc_xstrdup(environ[i]));
    return 0;
}

/* --- Parsing the plugin's output --- */

static void copy_member(const json_t *status, const char *key, char **ret)
{
    const char *text = dc_json_text_or_empty(status, key);

    if (text[0])
        *ret = dc_xstrdup(text);
}

static int parse_credentials(const json_t *exec, const json_t *answer,
                             struct dc_kube_config *ret, struct dc_err *err)
{
    const char *version = dc_json_text_or_empty(answer, "apiVersion");
    const json_t *status = json_object_get(answer, "status");

    if (!dc_json_text_is(answer, "kind", "ExecCredential") ||
        strcmp(version, dc_json_text_or_empty(exec, "apiVersion")) != 0)
        return dc_fail(err, DC_CORRUPT, 0, "its output is not an ExecCredential of %s",
                       dc_json_text_or_empty(exec, "apiVersion"));
    copy_member(status, "token", &ret->token);
    copy_member(status, "clientCertificateData", &ret->cert_pem);
    copy_member(status, "clientKeyData", &ret->key_pem);
    if (!ret->cert_pem != !ret->key_pem)
        return dc_fail(err, DC_CORRUPT, 0,
                       "its output must contain both a certificate and a key, or neither");
    if (!ret->token && !ret->cert_pem)
        return dc_fail(err, DC_CORRUPT, 0,
                       "its output contains neither a token nor a certificate with a key");
    const char *until = dc_json_text_or_empty(status, "expirationTimestamp");
    if (until[0] && !dc_clock_parse(until, &ret->expires_ms))
        return dc_fail(err, DC_CORRUPT, 0,
                       "expirationTimestamp \"%.40s\" is not a valid timestamp", until);
    return 0;
}

static int run_plugin(const char *dir, const json_t *exec, const json_t *cluster,
                      struct dc_kube_config *ret, struct dc_err *err)
{
    DC_AUTO(string_list_done) struct string_list args = {0}, env = {0};
    DC_AUTO(dc_child_output_done) struct dc_buf out = {0};
    dc_autojson json_t *answer = NULL;
    bool interactive = false;

    if (check_interactive_mode(exec, &interactive, err) != 0 ||
        make_args(dir, exec, &args, err) != 0 ||
        make_env(exec, cluster, interactive, &env, err) != 0 ||
        dc_child_run(&(struct dc_child){.args = args.word,
                                        .env = env.word,
                                        .input = interactive ? NULL : "",
                                        .hint = dc_json_text_or_empty(exec, "installHint")},
                     &out, err) != 0)
        return -1;
    if (dc_json_parse(out.data ? out.data : "", out.len, &answer, err) != 0)
        return dc_wrap(err, "its answer");
    return parse_credentials(exec, answer, ret, err);
}

int dc_kube_run_credential_plugin(const char *dir, const json_t *exec, const json_t *cluster,
                                  struct dc_kube_config *ret, struct dc_err *err)
{
    const char *version = dc_json_text_or_empty(exec, "apiVersion");

    if (strcmp(version, GROUP "v1") != 0 && strcmp(version, GROUP "v1beta1") != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "exec: apiVersion is \"%s\": expected " GROUP "v1 or v1beta1", version);
    if (run_plugin(dir, exec, cluster, ret, err) != 0)
        return dc_wrap(err, "exec %s", dc_json_text_or_empty(exec, "command"));
    return 0;
}
