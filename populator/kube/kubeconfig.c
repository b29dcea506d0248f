// SPDX-License-Identifier: Apache-2.0
/*
 * kube/kubeconfig.c - loads one context from kubeconfig files.
 *
 * Only the selected context, cluster and user are examined, so other users' exec plugins never
 * run. Unsupported settings are rejected, because ignoring them could mean acting under the
 * wrong identity.
 */
#include <string.h>

#include "base/system/required_memory.h"
#include "base/system/small_file.h"
#include "base/text/base64.h"
#include "base/text/json.h"
#include "kube/config.h"
#include "kube/credential_refresh.h"
#include "kube/yaml_parse.h"

#define CA_MAX_BYTES (1 << 20) /* About five times the size of a distribution's CA bundle. */

/*
 * The merged kubeconfig. Entries are concatenated in file order, so the first one of each name
 * wins.
 */
struct kubeconfig {
    json_t *tree;
};

/*
 * Key added to each entry, with the directory of its file for relative paths. The space keeps
 * it from clashing with real keys.
 */
#define DIRECTORY "of folder"

/*
 * Find the entry called `name` in a list such as "clusters", and return its `member`, such as
 * "cluster".
 */
static int find_named(const struct kubeconfig *k, const char *list, const char *member,
                      const char *name, json_t **ret, struct dc_err *err)
{
    json_t *items = json_object_get(k->tree, list), *item;
    size_t i;

    json_array_foreach (items, i, item) {
        json_t *value = json_object_get(item, member);

        if (dc_json_text_is(item, "name", name) && json_is_object(value)) {
            *ret = value;
            return 0;
        }
    }
    return dc_fail(err, DC_NOT_FOUND, 0, "no \"%s\" in %s", name, list);
}

static int reject_unsupported_keys(const json_t *map, const char *const *keys,
                                   struct dc_err *err)
{
    for (; *keys; keys++) {
        const json_t *v = json_object_get(map, *keys);
        const char *s = json_string_value(v);

        if (v && !json_is_null(v) && !(s && !*s))
            return dc_fail(err, DC_UNSUPPORTED, 0,
                           "\"%s\" is not supported; use a token, a tokenFile or a client "
                           "certificate",
                           *keys);
    }
    return 0;
}

/* Get an optional string field. *ret is NULL if it is missing or empty. */
static int get_optional_string(const json_t *map, const char *key, const char **ret,
                               struct dc_err *err)
{
    const json_t *v = json_object_get(map, key);

    if (v && !json_is_null(v) && !json_is_string(v))
        return dc_fail(err, DC_BAD_INPUT, 0, "\"%s\" must be a string; put it in quotes", key);
    *ret = json_string_length(v) > 0 ? json_string_value(v) : NULL;
    return 0;
}

static int copy_text(const json_t *map, const char *key, char **ret, struct dc_err *err)
{
    const char *s = NULL;

    if (get_optional_string(map, key, &s, err) != 0)
        return -1;
    if (s)
        *ret = dc_xstrdup(s);
    return 0;
}

/* Copy a path field, resolving it against the kubeconfig's directory. */
static int copy_path(const json_t *map, const char *key, char **ret, struct dc_err *err)
{
    const char *s = NULL, *directory = dc_json_text_or_empty(map, DIRECTORY);

    if (get_optional_string(map, key, &s, err) != 0)
        return -1;
    if (s)
        *ret =
            s[0] == '/' || !directory[0] ? dc_xstrdup(s) : dc_xasprintf("%s/%s", directory, s);
    return 0;
}

/*
 * Read KEY-data as base64-encoded PEM, or else KEY as a path. The data takes precedence, as in
 * kubectl.
 */
static int copy_pem(const json_t *map, const char *key, char **ret_file, char **ret_pem,
                    struct dc_err *err)
{
    dc_autofree char *data_key = dc_xasprintf("%s-data", key);
    const char *data = NULL;

    if (get_optional_string(map, data_key, &data, err) != 0)
        return -1;
    if (!data)
        return copy_path(map, key, ret_file, err);
    if (dc_base64_decode(data, ret_pem, NULL, err) != 0)
        return dc_wrap(err, "%s", data_key);
    return 0;
}

static int read_cluster(const struct kubeconfig *k, const char *name, struct dc_kube_config *c,
                        struct dc_err *err)
{
    json_t *cluster = NULL;

    if (find_named(k, "clusters", "cluster", name, &cluster, err) != 0)
        return -1;
    if (copy_text(cluster, "server", &c->server, err) != 0 ||
        copy_text(cluster, "tls-server-name", &c->server_name, err) != 0 ||
        copy_text(cluster, "proxy-url", &c->proxy, err) != 0 ||
        copy_pem(cluster, "certificate-authority", &c->ca_file, &c->ca_pem, err) != 0)
        return dc_wrap(err, "cluster \"%s\"", name);
    if (!c->server ||
        (strncmp(c->server, "https://", 8) != 0 && strncmp(c->server, "http://", 7) != 0))
        return dc_fail(err, DC_BAD_INPUT, 0, "cluster \"%s\": server must be an https:// URL",
                       name);
    for (size_t len = strlen(c->server); c->server[len - 1] == '/'; len--)
        c->server[len - 1] = '\0';
    if (c->server_name && strpbrk(c->server_name, "/?#@ "))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "cluster \"%s\": tls-server-name must be a host name", name);
    c->use_proxy_env = true;
    c->insecure = dc_json_bool(cluster, "insecure-skip-tls-verify");
    return 0;
}

/*
 * Embed the CA file in the cluster information for a credential plugin, as client-go does in
 * rest/exec.go.
 */
static int embed_ca(json_t *cluster, const struct dc_kube_config *c, struct dc_err *err)
{
    dc_autofree char *pem = NULL;
    size_t len = 0;

    if (!c->ca_file)
        return 0;
    if (dc_small_file_read(c->ca_file, CA_MAX_BYTES, &pem, &len, err) != 0)
        return dc_wrap(err, "certificate-authority");
    dc_autofree char *coded = dc_xcheck(dc_base64_encode(pem, len));
    dc_json_put(cluster, "certificate-authority-data", json_string(coded));
    return 0;
}

/* Run the user's credential plugin, which cannot be combined with other credentials. */
static int read_exec(const struct kubeconfig *k, const json_t *user, const char *cluster,
                     struct dc_kube_config *c, struct dc_err *err)
{
    const char *directory = dc_json_text_or_empty(user, DIRECTORY);
    const json_t *exec = json_object_get(user, "exec");
    json_t *chosen = NULL;

    if (!json_is_object(exec) || c->token || c->token_file || c->cert_pem || c->cert_file)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "\"exec\" cannot be combined with other credentials");
    if (find_named(k, "clusters", "cluster", cluster, &chosen, err) != 0)
        return -1;
    if (dc_json_bool(exec, "provideClusterInfo") && embed_ca(chosen, c, err) != 0)
        return -1;
    return dc_kube_plugin_new(directory[0] ? directory : ".", exec, chosen, c, err);
}

static int read_user(const struct kubeconfig *k, const char *name, const char *cluster,
                     struct dc_kube_config *c, struct dc_err *err)
{
    static const char *const unsupported[] = {
        "auth-provider", "username",  "password",      "as",
        "as-uid",        "as-groups", "as-user-extra", NULL};
    json_t *user = NULL;

    if (find_named(k, "users", "user", name, &user, err) != 0)
        return -1;
    if (reject_unsupported_keys(user, unsupported, err) != 0 ||
        copy_text(user, "token", &c->token, err) != 0 ||
        copy_path(user, "tokenFile", &c->token_file, err) != 0 ||
        copy_pem(user, "client-certificate", &c->cert_file, &c->cert_pem, err) != 0 ||
        copy_pem(user, "client-key", &c->key_file, &c->key_pem, err) != 0)
        return dc_wrap(err, "user \"%s\"", name);
    if ((c->cert_file || c->cert_pem) != (c->key_file || c->key_pem))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "user \"%s\": a client certificate and its key must be specified together", name);
    const json_t *exec = json_object_get(user, "exec");
    if (exec && !json_is_null(exec) && read_exec(k, user, cluster, c, err) != 0)
        return dc_wrap(err, "user \"%s\"", name);
    return 0;
}

static int read_context(const struct kubeconfig *k, const char *name, struct dc_kube_config *c,
                        struct dc_err *err)
{
    json_t *context = NULL;
    const char *cluster = NULL, *user = NULL;

    if (!name && get_optional_string(k->tree, "current-context", &name, err) != 0)
        return -1;
    if (!name)
        return dc_fail(err, DC_NOT_FOUND, 0, "no current-context is set");
    if (find_named(k, "contexts", "context", name, &context, err) != 0)
        return -1;
    if (get_optional_string(context, "cluster", &cluster, err) != 0 ||
        get_optional_string(context, "user", &user, err) != 0 ||
        copy_text(context, "namespace", &c->ns, err) != 0)
        return dc_wrap(err, "context \"%s\"", name);
    if (!c->ns)
        c->ns = dc_xstrdup("default");
    if (read_cluster(k, cluster ? cluster : "", c, err) != 0)
        return -1;
    return user ? read_user(k, user, cluster ? cluster : "", c, err) : 0;
}

/* --- Merging files --- */

/*
 * Append one file's entries to the merged list, and record their directory. Malformed entries
 * are harmless, because find_named() skips them.
 */
static int add_entries(json_t *all, const json_t *file, const char *list, const char *member,
                       const char *directory, struct dc_err *err)
{
    json_t *items = json_object_get(file, list), *into = json_object_get(all, list), *item;
    size_t i;

    json_array_foreach (items, i, item) {
        json_t *value = json_object_get(item, member);

        if (json_is_object(value) && !dc_json_put(value, DIRECTORY, json_string(directory)))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "the path of the kubeconfig's directory is not valid UTF-8");
        json_array_append(into, item);
    }
    return 0;
}

static int add_file(json_t *all, const char *path, struct dc_err *err)
{
    const char *slash = strrchr(path, '/'), *current = NULL;
    dc_autofree char *directory = dc_xstrndup(path, slash ? (size_t)(slash - path) : 0);
    dc_autojson json_t *tree = NULL;

    if (dc_yaml_file(path, &tree, err) != 0)
        return -1;
    if (!json_is_object(tree) ||
        (json_object_get(tree, "kind") && !dc_json_text_is(tree, "kind", "Config")))
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is not a kubeconfig: kind is not Config",
                       path);
    if (get_optional_string(tree, "current-context", &current, err) != 0)
        return dc_wrap(err, "%s", path);
    if (current && !json_object_get(all, "current-context"))
        dc_json_put(all, "current-context", json_string(current));
    return add_entries(all, tree, "clusters", "cluster", directory, err) != 0 ||
                   add_entries(all, tree, "users", "user", directory, err) != 0 ||
                   add_entries(all, tree, "contexts", "context", directory, err) != 0
               ? -1
               : 0;
}

int dc_kube_config_files(const char *const *paths, size_t n, const char *context,
                         struct dc_kube_config *ret, struct dc_err *err)
{
    DC_AUTO(dc_kube_config_done) struct dc_kube_config c = {0};
    dc_autojson json_t *all = json_pack("{s[] s[] s[]}", "clusters", "users", "contexts");
    const struct kubeconfig k = {.tree = all};

    for (size_t i = 0; i < n; i++)
        if (add_file(all, paths[i], err) != 0)
            return -1;
    if (read_context(&k, context, &c, err) != 0)
        return dc_wrap(err, "%s%s", paths[0],
                       n > 1 ? " and the other files in KUBECONFIG" : "");
    *ret = c;
    c = (struct dc_kube_config){0};
    return 0;
}

int dc_kube_config_file(const char *path, const char *context, struct dc_kube_config *ret,
                        struct dc_err *err)
{
    return dc_kube_config_files(&path, 1, context, ret, err);
}
