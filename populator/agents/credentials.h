// SPDX-License-Identifier: Apache-2.0
/*
 * agents/credentials.h - what the Secrets and ConfigMaps of a source or a volume hold.
 *
 * Credentials live in memory, for one fill or export, and are overwritten when it ends.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "decant/err.h"

#define DC_MAX_HEADERS 16 /* of one source, extra and secret ones alike */

/* Values that came from Secrets and ConfigMaps. Owned, NULL where there is none. Never logged. */
struct dc_credentials {
    char *user, *password;
    char *key; /* age identities */
    char *ca_pem, *proxy_ca_pem;
    char *header[DC_MAX_HEADERS];
    size_t n_headers;
    struct dc_credentials *folders; /* NULL, or DC_FOLDERS_MAX: for each of spec.folders */
    json_t *stage, *publish;        /* of the volume's driver: objects of texts; NULL: none */
    json_t *copied_stage, *copied_publish; /* of the driver of what is copied */
    /* Of a temporary login; else 0. When it ends, in seconds since 1970; and when it, or the first of the folders', is due, by dc_clock_ms(). */
    int64_t expires_s;
    uint64_t renew_ms;
};
void dc_credentials_done(struct dc_credentials *c); /* overwrites, frees, zeroes */
/* Whether they are to be read again before they are used. */
static inline bool dc_credentials_are_due(const struct dc_credentials *c, uint64_t now_ms)
{
    return c->renew_ms > 0 && now_ms >= c->renew_ms;
}

enum dc_needs_kind {
    DC_NEEDS_LOGIN,
    DC_NEEDS_CA,
    DC_NEEDS_PROXY_CA,
    DC_NEEDS_TOKEN_SERVICE_CA,
    DC_NEEDS_HEADERS,
    DC_NEEDS_KEY,
    DC_NEEDS_STAGE,        /* of the PersistentVolume, for its driver's node plugin */
    DC_NEEDS_PUBLISH,      /* the same */
    DC_NEEDS_COPIED_STAGE, /* of the PersistentVolume that is copied */
    DC_NEEDS_COPIED_PUBLISH,
};
/* An object that the source, or the volume, names. Strings are borrowed from there. */
struct dc_need {
    enum dc_needs_kind kind;
    const char *name;
    const char *ns;    /* NULL: the claim's */
    const char *image; /* LOGIN and CA, of a registry: its url; NULL: of others */
    const char *field; /* LOGIN, CA and KEY: "spec.s3"; NULL: "spec.http" */
    bool is_of_s3;     /* LOGIN: it may have a session token */
    size_t folder;     /* LOGIN and CA: which of spec.folders, from 1; 0: of the spec itself */
};
/* Else it is a Secret. */
static inline bool dc_need_is_config_map(const struct dc_need *need)
{
    return need->kind == DC_NEEDS_CA || need->kind == DC_NEEDS_PROXY_CA;
}
#define DC_MAX_NEEDS (DC_MAX_HEADERS + 8)
/* Whether the spec of an Import, or the destination of an export, has a key. */
static inline bool dc_source_is_encrypted(const json_t *spec)
{
    return json_object_get(spec, "decryption") || json_object_get(spec, "encryption");
}
/* What has to be read before the source can be used; how many. spec has been checked. */
size_t dc_source_needs(const json_t *spec, struct dc_need ret[DC_MAX_NEEDS]);
/* The importProxy of the CDIConfig, if it applies to a source with this spec; both may be NULL, and so may the result. */
const json_t *dc_import_proxy(const json_t *config, const json_t *spec);
/* The ConfigMap that it names in the namespace ns, Decant's own. n are in ret already; the new count. */
size_t dc_proxy_needs(const json_t *proxy, const char *ns, struct dc_need ret[DC_MAX_NEEDS],
                      size_t n);
/*
 * What its driver needs beside that, to be filled or to be copied; volume NULL: nothing. n are in ret
 * already; the new count.
 */
size_t dc_volume_needs(const json_t *volume, bool copied, struct dc_need ret[DC_MAX_NEEDS],
                       size_t n);

/*
 * Take from object (a Secret or ConfigMap) what the need is for. DC_NOT_FOUND: a key is not in
 * it. DC_BAD_INPUT: it cannot be used; the text names object and key, never a value.
 */
int dc_credentials_take(struct dc_credentials *c, const struct dc_need *need,
                        const json_t *object, struct dc_err *err);
/* The same of what a token service has given. folder: as in struct dc_need. */
struct dc_login;
int dc_credentials_take_login(struct dc_credentials *c, size_t folder,
                              const struct dc_login *login, struct dc_err *err);

/* Update a hash of the versions of Secrets and ConfigMaps, which starts as "". It reveals no data. */
#define DC_VERSIONS_SIZE 17
void dc_add_secret_version(char versions[DC_VERSIONS_SIZE], const json_t *object);

#define DC_DOCKER_KEY ".dockerconfigjson" /* of Secret.data */

/*
 * Logins as docker, podman and imagePullSecrets keep them: {"auths": {"HOST[/PATH]": {"auth": base64 of
 * "USER:PASSWORD"}}}. The login for the image at url, both to be freed by dc_secret_free(). Of several that fit, the one with
 * the longest path. DC_NOT_FOUND names the registries that there are logins for.
 */
int dc_docker_login(const char *config, const char *url, char **ret_user, char **ret_password,
                    struct dc_err *err);
