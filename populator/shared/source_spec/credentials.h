// SPDX-License-Identifier: Apache-2.0
/*
 * shared/source_spec/credentials.h - reads credentials and certificates from the Secrets and
 * ConfigMaps that a source or PV references.
 *
 * Credentials are kept in memory for one fill or export, and are wiped when it ends.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "decant/err.h"

/* The limit on a source's extra HTTP headers, and separately on its secret headers. */
#define DC_MAX_HEADERS 16

/*
 * Values read from Secrets and ConfigMaps. The struct owns them, and absent ones are NULL.
 * Never log them.
 */
struct dc_credentials {
    char *user, *password;
    char *key; /* The age identities (private keys) for an encrypted backup. */
    char *ca_pem, *proxy_ca_pem;
    char *both_cas_pem; /* The concatenation of `ca_pem` and `proxy_ca_pem`, if both are set. */
    char *header[DC_MAX_HEADERS];
    size_t n_headers;
    /*
     * NULL, or an array of DC_DIRECTORIES_MAX credentials, one for each entry in spec.folders.
     */
    struct dc_credentials *directories;
    /* The CSI node-stage and node-publish secrets as JSON string maps, or NULL. */
    json_t *stage, *publish;
    /* The CSI node-stage and node-publish secrets of a clone's source volume. */
    json_t *copied_stage, *copied_publish;
    /*
     * For temporary credentials, `expires_s` is the expiry in Unix time, and `renew_ms` is the
     * dc_clock_ms() time of the earliest renewal, including spec.folders. Otherwise both are 0.
     */
    int64_t expires_s;
    uint64_t renew_ms;
};
/* Wipes and frees the credentials, and resets the struct. */
void dc_credentials_done(struct dc_credentials *c);
/* Returns whether temporary credentials must be renewed before they are used. */
static inline bool dc_credentials_need_renewal(const struct dc_credentials *c, uint64_t now_ms)
{
    return c->renew_ms > 0 && now_ms >= c->renew_ms;
}

enum dc_credential_ref_kind {
    DC_NEEDS_CREDENTIALS,
    DC_NEEDS_CA,
    DC_NEEDS_PROXY_CA,
    DC_NEEDS_TOKEN_SERVICE_CA,
    DC_NEEDS_HEADERS,
    DC_NEEDS_KEY,
    DC_NEEDS_STAGE,        /* The PV's nodeStageSecretRef. */
    DC_NEEDS_PUBLISH,      /* The PV's nodePublishSecretRef. */
    DC_NEEDS_COPIED_STAGE, /* The nodeStageSecretRef of a clone's source PV. */
    DC_NEEDS_COPIED_PUBLISH,
};
/*
 * A reference to a Secret or ConfigMap. The strings point into the source or PV that contains
 * the reference.
 */
struct dc_credential_ref {
    enum dc_credential_ref_kind kind;
    const char *name;
    const char *ns; /* NULL means the PVC's namespace. */
    /* The image URL if this is for a registry's credentials or CA, otherwise NULL. */
    const char *image;
    /* The field with the reference, such as "spec.s3". NULL means "spec.http". */
    const char *field;
    bool is_s3;       /* The credentials are for S3, and may include a session token. */
    size_t directory; /* The 1-based index in spec.folders, or 0 for the top-level source. */
};
/* Returns whether the reference is to a ConfigMap rather than a Secret. */
static inline bool dc_ref_is_config_map(const struct dc_credential_ref *need)
{
    return need->kind == DC_NEEDS_CA || need->kind == DC_NEEDS_PROXY_CA;
}
#define DC_MAX_CREDENTIAL_REFS (DC_MAX_HEADERS + 8)
/* Returns whether an Import's spec or an export's destination specifies an encryption key. */
static inline bool dc_source_is_encrypted(const json_t *spec)
{
    return json_object_get(spec, "decryption") || json_object_get(spec, "encryption");
}
/*
 * Lists the Secrets and ConfigMaps that a validated spec references, and returns their number.
 */
size_t dc_list_source_credential_refs(const json_t *spec,
                                      struct dc_credential_ref ret[DC_MAX_CREDENTIAL_REFS]);
/*
 * Returns the CDIConfig's importProxy if it applies to this source, or NULL. Both arguments may
 * be NULL.
 */
const json_t *dc_import_proxy(const json_t *config, const json_t *spec);
/*
 * Appends the proxy's CA ConfigMap, in Decant's namespace `ns`, to the `n` references in `ret`.
 * Returns the new count.
 */
size_t dc_add_proxy_ca_ref(const json_t *proxy, const char *ns,
                           struct dc_credential_ref ret[DC_MAX_CREDENTIAL_REFS], size_t n);
/*
 * Appends a PV's CSI node Secrets to the `n` references in `ret`, and returns the new count.
 * `copied` means that the PV is a clone's source. `volume` may be NULL.
 */
size_t dc_add_volume_secret_refs(const json_t *volume, bool copied,
                                 struct dc_credential_ref ret[DC_MAX_CREDENTIAL_REFS],
                                 size_t n);

/*
 * Copies the referenced values from a Secret or ConfigMap into `c`. Fails with DC_NOT_FOUND for
 * a missing key, and DC_BAD_INPUT for an invalid value. Errors mention the object and key, but
 * never a value.
 */
int dc_credentials_read_object(struct dc_credentials *c, const struct dc_credential_ref *need,
                               const json_t *object, struct dc_err *err);
/*
 * dc_credentials_set_temporary() copies temporary credentials from a token service into `c`,
 * for the 1-based entry of spec.folders, or for the top-level source if the index is 0.
 */
struct dc_session_credentials;
int dc_credentials_set_temporary(struct dc_credentials *c, size_t directory,
                                 const struct dc_session_credentials *credentials,
                                 struct dc_err *err);

/*
 * dc_add_secret_version() adds an object's resourceVersion to a hash of this size, which starts
 * as "". The hash reveals no secret data.
 */
#define DC_VERSIONS_SIZE 17
void dc_add_secret_version(char versions[DC_VERSIONS_SIZE], const json_t *object);

#define DC_DOCKER_KEY ".dockerconfigjson" /* The key in an image pull Secret. */

/*
 * Finds the credentials for the image at `url` in a Docker config.json, as used by
 * imagePullSecrets. The entry with the longest matching path wins. Free both results with
 * dc_secret_free(). A DC_NOT_FOUND error lists the registries that do have entries.
 */
int dc_find_docker_credentials(const char *config, const char *url, char **ret_user,
                               char **ret_password, struct dc_err *err);
