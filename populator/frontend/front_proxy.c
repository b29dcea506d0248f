// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/front_proxy.c - authenticates requests that the API server forwards to our
 * aggregated API.
 */
#include "frontend/front_proxy.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/crypto/pem.h"

#define CONFIG    "ConfigMap kube-system/extension-apiserver-authentication"
#define NAME_SIZE 256

struct headers {
    const struct mg_header *all;
    size_t n;
};

/*
 * Parses a ConfigMap value as a JSON array. Returns an empty array if it is missing or invalid.
 */
static json_t *read_list(const json_t *config, const char *key)
{
    const char *text = json_string_value(json_object_get(json_object_get(config, "data"), key));
    json_t *list = text ? json_loads(text, 0, NULL) : NULL;

    if (json_is_array(list))
        return list;
    json_decref(list);
    return json_array();
}

/* --- Authenticating the API server --- */

static bool is_allowed(const json_t *names, const char *name)
{
    const json_t *allowed;
    size_t i;

    json_array_foreach (names, i, allowed)
        if (json_is_string(allowed) && strcmp(json_string_value(allowed), name) == 0)
            return true;
    return json_array_size(names) == 0; /* An empty list allows any name. */
}

static int check_proxy(const json_t *config, X509 *cert, struct dc_err *err)
{
    dc_autojson json_t *names = read_list(config, "requestheader-allowed-names");
    const char *ca = json_string_value(
        json_object_get(json_object_get(config, "data"), "requestheader-client-ca-file"));
    char name[NAME_SIZE] = "";

    if (!ca)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       CONFIG " has no requestheader-client-ca-file: start kube-apiserver with "
                              "the --requestheader options of the aggregation layer");
    if (!cert)
        return dc_fail(err, DC_DENIED, 0,
                       "no client certificate: only the API server may send this request");
    if (dc_pem_check_client(cert, ca, err) != 0)
        return dc_wrap(err, "the client's certificate");
    (void)dc_pem_common_name(cert, name, sizeof name);
    if (!is_allowed(names, name))
        return dc_fail(
            err, DC_DENIED, 0,
            "the client's certificate is for \"%s\", which requestheader-allowed-names "
            "in " CONFIG " does not list",
            name);
    return 0;
}

/* --- Extracting the user --- */

/* Returns the values of all headers listed under `key` in the ConfigMap, in that order. */
static json_t *collect_values(const json_t *config, const char *key, const struct headers *h)
{
    dc_autojson json_t *names = read_list(config, key);
    json_t *values = json_array();
    const json_t *name;
    size_t i;

    json_array_foreach (names, i, name)
        for (size_t j = 0; json_is_string(name) && j < h->n; j++)
            if (strcasecmp(h->all[j].name, json_string_value(name)) == 0 && h->all[j].value[0])
                (void)json_array_append_new(values, json_string(h->all[j].value));
    return values;
}

/*
 * Decodes the key of an "extra" attribute from a header name, which is percent-encoded and
 * case-insensitive.
 */
static bool decode_key(const char *name, char *ret, size_t size)
{
    int len = mg_url_decode(name, (int)strlen(name), ret, (int)size, 0);

    for (char *c = ret; len > 0 && *c; c++)
        *c = (char)tolower((unsigned char)*c);
    return len > 0;
}

static json_t *collect_extra(const json_t *config, const struct headers *h)
{
    dc_autojson json_t *prefixes = read_list(config, "requestheader-extra-headers-prefix");
    json_t *extra = json_object();
    char key[NAME_SIZE];
    const json_t *prefix;
    size_t i;

    json_array_foreach (prefixes, i, prefix)
        for (size_t j = 0; json_is_string(prefix) && j < h->n; j++)
            if (strncasecmp(h->all[j].name, json_string_value(prefix),
                            json_string_length(prefix)) == 0 &&
                decode_key(h->all[j].name + json_string_length(prefix), key, sizeof key))
                (void)dc_json_append(extra, key, json_string(h->all[j].value));
    return extra;
}

int dc_gw_front_proxy_user(const json_t *config, X509 *cert, const struct mg_header *headers,
                           size_t n, json_t **ret, struct dc_err *err)
{
    const struct headers h = {headers, n};

    if (check_proxy(config, cert, err) != 0)
        return -1;
    dc_autojson json_t *names = collect_values(config, "requestheader-username-headers", &h);
    dc_autojson json_t *uids = collect_values(config, "requestheader-uid-headers", &h);
    if (json_array_size(names) == 0)
        return dc_fail(err, DC_DENIED, 0, "the request specifies no user");
    *ret = json_pack("{sO sO* so so}", "username", json_array_get(names, 0), "uid",
                     json_array_get(uids, 0), "groups",
                     collect_values(config, "requestheader-group-headers", &h), "extra",
                     collect_extra(config, &h));
    return 0;
}
