// SPDX-License-Identifier: Apache-2.0
/*
 * shared/source_spec/token_services.c - finds the token service for an object store.
 *
 * Users choose a source's URL, and thus the server that sees the credentials. Credentials are
 * therefore issued only for stores that the administrator has paired with a token service.
 */
#include "shared/source_spec/token_services.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "bucket/token_exchange.h"
#include "decant/cleanup.h"
#include "kube/resource.h"
#include "net/url.h"
#include "shared/source_spec/import_kinds.h"

/* The policy decant-logins in deploy/rbac/admission.yaml allows no other audiences. */
#define AWS_AUDIENCE    "sts.amazonaws.com"
#define GOOGLE_PROVIDER "//iam.googleapis.com/"
#define GKE_PROVIDER    "identitynamespace:"
#define GKE_POOL        ".svc.id.goog"

#define GOOGLE_STORE "https://storage.googleapis.com"
#define NAME_BYTES   "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-"

/* --- The options --- */

static const char *get_service_url(const char *item)
{
    const char *equals = strchr(item, '=');

    return equals ? equals + 1 : item;
}

/* Returns the part of a URL after http:// or https://, or NULL for any other scheme. */
static const char *skip_http_scheme(const char *url)
{
    return dc_starts_with(url, "https://") || dc_starts_with(url, "http://")
               ? strstr(url, "://") + 3
               : NULL;
}

static int check_s3_option(const char *item, struct dc_err *err)
{
    DC_AUTO(dc_url_done) struct dc_url url = {0};
    const char *service = get_service_url(item), *store = skip_http_scheme(item);

    if (service != item) {
        store = store && dc_starts_with(store, "*.") ? store + 2 : store;
        const size_t len = store ? strspn(store, NAME_BYTES ":[]") : 0;

        if (len == 0 || store[len] != '=')
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "expected STORE as https://HOST[:PORT] or https://*.HOST[:PORT], "
                           "without a path");
    }
    if (!skip_http_scheme(service) || strpbrk(service, "@?#"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "expected URL as https://HOST[:PORT][/PATH], without a user or query");
    return dc_url_parse(service, &url, err);
}

/* Derives the token audience: the workload identity pool on GKE, and the provider elsewhere. */
static int find_google_audience(const char *provider, char ret[DC_AUDIENCE_SIZE],
                                struct dc_err *err)
{
    const char *pool = dc_starts_with(provider, GKE_PROVIDER) ? strchr(provider, ':') + 1 : "";
    const size_t len = strcspn(pool, ":");
    const bool is_gke = len > strlen(GKE_POOL) &&
                        dc_starts_with(pool + len - strlen(GKE_POOL), GKE_POOL ":https://");

    if ((!is_gke && !dc_starts_with(provider, GOOGLE_PROVIDER)) ||
        strlen(provider) >= DC_AUDIENCE_SIZE)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--google-identity-provider %.100s: expected " GOOGLE_PROVIDER
                       "projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/"
                       "NAME, or " GKE_PROVIDER "PROJECT" GKE_POOL ":CLUSTER-URL",
                       provider);
    (void)snprintf(ret, DC_AUDIENCE_SIZE, "%.*s", (int)(is_gke ? len : strlen(provider)),
                   is_gke ? pool : provider);
    return 0;
}

int dc_token_services_check(const struct dc_token_services *s, struct dc_err *err)
{
    char audience[DC_AUDIENCE_SIZE];

    for (size_t i = 0; i < s->s3.n; i++)
        if (check_s3_option(s->s3.item[i], err) != 0)
            return dc_wrap(err, "--s3-token-service");
    if (s->ca && !dc_kube_is_name(s->ca))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--s3-token-service-ca %.100s: expected the name of a ConfigMap", s->ca);
    return s->google ? find_google_audience(s->google, audience, err) : 0;
}

/* --- Finding a source's token service --- */

const char *dc_source_account(const json_t *spec)
{
    return dc_import_has_trait(spec, DC_IMPORT_BUCKET)
               ? dc_json_str(dc_import_source(spec), "serviceAccountName")
               : NULL;
}

bool dc_source_has_account(const json_t *spec)
{
    const json_t *directory;
    size_t i;

    json_array_foreach (json_object_get(spec, "folders"), i, directory)
        if (dc_source_account(directory))
            return true;
    return dc_source_account(spec) != NULL;
}

/*
 * Returns whether an --s3-token-service entry applies to the store at `origin`. NULL means
 * Amazon S3.
 */
static bool is_for_store(const char *item, const char *origin)
{
    const size_t len = strcspn(item, "=");
    const char *star = memchr(item, '*', len);

    if (!item[len] || !origin)
        return !item[len] && !origin;
    if (!star)
        return strlen(origin) == len && strncasecmp(item, origin, len) == 0;
    const size_t scheme = (size_t)(star - item), end = len - scheme - 1;
    if (strlen(origin) <= scheme + end || strncasecmp(item, origin, scheme) != 0)
        return false;
    const size_t bucket = strlen(origin) - scheme - end;
    return strspn(origin + scheme, NAME_BYTES) >= bucket &&
           strncasecmp(star + 1, origin + scheme + bucket, end) == 0;
}

static int find_s3_token_service(const struct dc_token_services *s, const char *origin,
                                 struct dc_token_service *ret, struct dc_err *err)
{
    for (size_t i = 0; i < s->s3.n; i++) {
        if (!is_for_store(s->s3.item[i], origin))
            continue;
        *ret = (struct dc_token_service){.store = DC_STORE_S3,
                                         .url = get_service_url(s->s3.item[i]),
                                         .ca = origin ? s->ca : NULL,
                                         .audience = AWS_AUDIENCE};
        return 0;
    }
    return dc_fail(err, DC_DENIED, 0,
                   "no token service is configured for %.100s; an administrator must start "
                   "decant-controller with the option --s3-token-service=%.100s%sURL",
                   origin ? origin : "Amazon S3", origin ? origin : "", origin ? "=" : "");
}

static int find_google_token_service(const struct dc_token_services *s, const char *origin,
                                     struct dc_token_service *ret, struct dc_err *err)
{
    struct dc_token_service found = {
        .store = DC_STORE_GOOGLE, .url = DC_GOOGLE_TOKEN_SERVICE, .provider = s->google};

    if (strcasecmp(origin, GOOGLE_STORE) != 0)
        return dc_fail(err, DC_DENIED, 0,
                       "its credentials are sent only to " GOOGLE_STORE
                       ", not to %.100s; use gs://BUCKET/OBJECT",
                       origin);
    if (!s->google)
        return dc_fail(err, DC_DENIED, 0,
                       "no identity provider is configured for Google; an administrator must "
                       "start decant-controller with the option --google-identity-provider");
    if (find_google_audience(s->google, found.audience, err) != 0)
        return -1;
    *ret = found;
    return 0;
}

int dc_token_service_find(const struct dc_token_services *s, const json_t *spec,
                          struct dc_token_service *ret, struct dc_err *err)
{
    dc_autofree char *given =
        dc_xcheck(dc_object_url_resolve(dc_json_text_or_empty(dc_import_source(spec), "url")));
    const enum dc_bucket_store store = dc_import_kind(spec)->store;
    const bool is_s3 = store == DC_STORE_S3;
    const bool is_directory = dc_json_text_is(spec, "contentType", "files") ||
                              dc_import_has_trait(spec, DC_IMPORT_SELECTS_BACKUP);
    DC_AUTO(dc_object_url_done) struct dc_object_url url = {0};
    char text[DC_OBJECT_URL_SIZE];

    if ((is_directory ? dc_prefix_url_normalize : dc_object_url_normalize)(store, given, text,
                                                                           err) != 0 ||
        (is_directory ? dc_prefix_url_parse : dc_object_url_parse)(text, &url, err) != 0)
        return -1;
    return (is_s3 ? find_s3_token_service : find_google_token_service)(s, url.origin, ret, err);
}
