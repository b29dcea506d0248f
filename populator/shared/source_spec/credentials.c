// SPDX-License-Identifier: Apache-2.0
/*
 * shared/source_spec/credentials.c - lists the Secrets and ConfigMaps that a source needs, and
 * validates and copies their values.
 */
#include "shared/source_spec/credentials.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "age/keys.h"
#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/base64.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "base/text/secret_text.h"
#include "base/text/text.h"
#include "base/volume/directory_name.h"
#include "net/temporary_credentials.h"
#include "net/user_header.h"
#include "registry/docker_config.h"
#include "shared/source_spec/import_kinds.h"

/* --- Listing the referenced Secrets and ConfigMaps --- */

static void add_credential_ref(struct dc_credential_ref *ret, size_t *n,
                               enum dc_credential_ref_kind kind, const char *name)
{
    if (name && name[0] && *n < DC_MAX_CREDENTIAL_REFS)
        ret[(*n)++] = (struct dc_credential_ref){.kind = kind, .name = name};
}

static size_t list_server_refs(const json_t *spec,
                               struct dc_credential_ref ret[DC_MAX_CREDENTIAL_REFS])
{
    const json_t *source = dc_import_source(spec), *item;
    size_t n = 0, i;

    add_credential_ref(ret, &n, DC_NEEDS_CREDENTIALS, dc_json_str(source, "secretRef"));
    add_credential_ref(ret, &n, DC_NEEDS_CA, dc_json_str(source, "certConfigMap"));
    for (i = 0; i < n; i++) {
        ret[i].image = dc_import_has_trait(spec, DC_IMPORT_IMAGE)
                           ? dc_json_text_or_empty(source, "url")
                           : NULL;
        ret[i].field = dc_import_kind(spec)->field;
        ret[i].is_s3 = dc_import_has_trait(spec, DC_IMPORT_BUCKET) &&
                       dc_import_kind(spec)->store == DC_STORE_S3;
    }
    json_array_foreach (json_object_get(source, "secretExtraHeaders"), i, item)
        add_credential_ref(ret, &n, DC_NEEDS_HEADERS, json_string_value(item));
    return n;
}

static size_t list_directory_refs(const json_t *directories,
                                  struct dc_credential_ref ret[DC_MAX_CREDENTIAL_REFS])
{
    struct dc_credential_ref own[DC_MAX_CREDENTIAL_REFS];
    size_t n = 0;

    for (size_t i = 0; i < DC_MIN(json_array_size(directories), (size_t)DC_DIRECTORIES_MAX);
         i++) {
        const size_t has = list_server_refs(json_array_get(directories, i), own);

        for (size_t k = 0; k < has && n < DC_MAX_CREDENTIAL_REFS; k++) {
            ret[n] = own[k];
            ret[n++].directory = i + 1;
        }
    }
    return n;
}

size_t dc_list_source_credential_refs(const json_t *spec,
                                      struct dc_credential_ref ret[DC_MAX_CREDENTIAL_REFS])
{
    const char *reads = dc_json_str(spec, "decryption.secretRef");
    const char *name = reads ? reads : dc_json_str(spec, "encryption.secretRef");
    const json_t *directories = json_object_get(spec, "folders");
    size_t n =
        directories ? list_directory_refs(directories, ret) : list_server_refs(spec, ret);

    if (name && n < DC_MAX_CREDENTIAL_REFS)
        ret[n++] = (struct dc_credential_ref){.kind = DC_NEEDS_KEY,
                                              .name = name,
                                              .field = reads ? "spec.decryption"
                                                             : "spec.destination.encryption"};
    return n;
}

/*
 * Ignore a CDIConfig that has CDI's label. It configures CDI's pods, and references a ConfigMap
 * in CDI's namespace.
 */
const json_t *dc_import_proxy(const json_t *config, const json_t *spec)
{
    const bool by_http =
        dc_import_has_trait(spec, DC_IMPORT_WEB) || json_object_get(spec, "folders");

    return by_http && !dc_json_label(config, "cdi.kubevirt.io")
               ? dc_json_at(config, "spec.importProxy")
               : NULL;
}

size_t dc_add_proxy_ca_ref(const json_t *proxy, const char *ns,
                           struct dc_credential_ref ret[DC_MAX_CREDENTIAL_REFS], size_t n)
{
    const char *name = dc_json_text_or_empty(proxy, "trustedCAProxy");

    if (name[0] && n < DC_MAX_CREDENTIAL_REFS)
        ret[n++] =
            (struct dc_credential_ref){.kind = DC_NEEDS_PROXY_CA, .name = name, .ns = ns};
    return n;
}

size_t dc_add_volume_secret_refs(const json_t *volume, bool copied,
                                 struct dc_credential_ref ret[DC_MAX_CREDENTIAL_REFS], size_t n)
{
    static const struct {
        const char *key;
        enum dc_credential_ref_kind kind, copied;
    } refs[] = {{"nodeStageSecretRef", DC_NEEDS_STAGE, DC_NEEDS_COPIED_STAGE},
                {"nodePublishSecretRef", DC_NEEDS_PUBLISH, DC_NEEDS_COPIED_PUBLISH}};

    for (size_t i = 0; i < DC_LEN(refs) && n < DC_MAX_CREDENTIAL_REFS; i++) {
        const json_t *ref = json_object_get(dc_json_at(volume, "spec.csi"), refs[i].key);

        if (dc_json_str(ref, "name") && dc_json_str(ref, "namespace"))
            ret[n++] =
                (struct dc_credential_ref){.kind = copied ? refs[i].copied : refs[i].kind,
                                           .name = dc_json_str(ref, "name"),
                                           .ns = dc_json_str(ref, "namespace")};
    }
    return n;
}

void dc_add_secret_version(char versions[DC_VERSIONS_SIZE], const json_t *object)
{
    const unsigned long long hash = dc_hash_add_field(
        dc_hash_text(versions), dc_json_text_or_empty(object, "metadata.resourceVersion"));

    (void)snprintf(versions, DC_VERSIONS_SIZE, "%016llx", hash);
}

/* --- Docker configurations --- */

int dc_find_docker_credentials(const char *config, const char *url, char **ret_user,
                               char **ret_password, struct dc_err *err)
{
    dc_autobuf struct dc_buf others = DC_BUF(200);
    dc_autojson json_t *parsed = NULL;
    struct dc_reference image;
    const char *key;
    json_t *entry;

    if (dc_reference_parse(url, &image, err) != 0)
        return -1;
    if (dc_json_parse(config, strlen(config), &parsed, err) != 0) {
        dc_err_clear(err); /* The parser's message could quote part of the Secret. */
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is not JSON", DC_DOCKER_KEY);
    }
    json_t *auths = json_object_get(parsed, "auths");
    const char *found = dc_docker_config_find(auths, &image);
    json_object_foreach (auths, key, entry)
        (void)dc_buf_addf(&others, "%s%s", others.len > 0 ? ", " : "", key);
    if (!found)
        return dc_fail(err, DC_NOT_FOUND, 0, "it has no credentials for %s, only for: %s",
                       image.host, others.len > 0 ? others.data : "none");
    if (dc_docker_config_get_credentials(json_object_get(auths, found), ret_user, ret_password,
                                         err) != 0)
        return dc_wrap(err, "the credentials for %s", found);
    return 0;
}

/* --- Extracting values --- */

#define LINE_MAX_BYTES (64u * 1024) /* More than servers accept in an HTTP header. */
/* The Secret must fit into a 1 MiB gRPC message along with other data. */
#define SECRET_MAX_BYTES (512u * 1024)
/* The CA bundle must fit into a 1 MiB gRPC message. A system bundle is about 220 KiB. */
#define CA_MAX_BYTES (512u * 1024)

static const char *text_or_empty(const json_t *value)
{
    return json_is_string(value) ? json_string_value(value) : "";
}

/*
 * Wipes and frees a JSON string map. Overwriting Jansson's buffers is safe, because nothing
 * else references these strings.
 */
static void wipe_string_map(json_t **texts)
{
    const char *key;
    json_t *value;

    json_object_foreach (*texts, key, value)
        explicit_bzero((char *)(uintptr_t)json_string_value(value), json_string_length(value));
    json_decref(*texts);
    *texts = NULL;
}

void dc_credentials_done(struct dc_credentials *c)
{
    for (size_t i = 0; c->directories && i < DC_DIRECTORIES_MAX; i++)
        dc_credentials_done(&c->directories[i]);
    free(dc_steal(c->directories));
    dc_secret_free(&c->user);
    dc_secret_free(&c->password);
    dc_secret_free(&c->key);
    dc_secret_free(&c->ca_pem);
    dc_secret_free(&c->proxy_ca_pem);
    dc_secret_free(&c->both_cas_pem);
    for (size_t i = 0; i < c->n_headers; i++)
        dc_secret_free(&c->header[i]);
    c->n_headers = 0;
    c->expires_s = 0;
    c->renew_ms = 0;
    wipe_string_map(&c->stage);
    wipe_string_map(&c->publish);
    wipe_string_map(&c->copied_stage);
    wipe_string_map(&c->copied_publish);
}

/*
 * Decodes a base64 value from Secret.data into a string of at most `max` bytes. On
 * DC_BAD_INPUT, the caller adds the Secret and key to the message.
 */
static int decode_secret_text(const json_t *coded, size_t max, char **ret, struct dc_err *err)
{
    char size[DC_SIZE_TEXT], most[DC_SIZE_TEXT];
    DC_AUTO(dc_secret_free) char *text = NULL;
    size_t len = 0;

    if (dc_base64_decode(text_or_empty(coded), &text, &len, err) != 0)
        return -1;
    if (len > max)
        return dc_fail(err, DC_BAD_INPUT, 0, "its size is %s; limit: %s",
                       dc_size_text(len, size), dc_size_text(max, most));
    const char *nul = memchr(text, 0, len);
    if (nul)
        return dc_fail(err, DC_BAD_INPUT, 0, "it is not text: byte %zu is NUL",
                       (size_t)(nul - text) + 1);
    *ret = dc_steal(text);
    return 0;
}

/* Decodes a single-line value from Secret.data, and trims stray whitespace around it. */
static int decode_secret_line(const json_t *coded, char **ret, struct dc_err *err)
{
    DC_AUTO(dc_secret_free) char *text = NULL;

    if (decode_secret_text(coded, LINE_MAX_BYTES, &text, err) != 0)
        return -1;
    dc_pasted_trim(text);
    if (dc_pasted_check(text, err) != 0)
        return -1;
    *ret = dc_steal(text);
    return 0;
}

/* Returns the spec field that references the Secret or ConfigMap. */
static const char *get_referencing_field(const struct dc_credential_ref *need)
{
    return need->field ? need->field : "spec.http";
}

/* Reads registry credentials from a Secret of type kubernetes.io/dockerconfigjson. */
static int read_docker_credentials(struct dc_credentials *c,
                                   const struct dc_credential_ref *need, const json_t *coded,
                                   struct dc_err *err)
{
    DC_AUTO(dc_secret_free) char *text = NULL;

    if (decode_secret_text(coded, SECRET_MAX_BYTES, &text, err) == 0 &&
        dc_find_docker_credentials(text, need->image, &c->user, &c->password, err) == 0)
        return 0;
    return dc_wrap(err, "Secret %s (spec.registry.secretRef)", need->name);
}

/* The keys under which a Secret can hold credentials, in order of precedence. */
static const struct key_names {
    const char *user, *password, *token;
} key_names[] = {
    {"accessKeyId", "secretKey", "sessionToken"},
    {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"},
    {"username", "password", "sessionToken"}, /* Secret type kubernetes.io/basic-auth. */
};

static const struct key_names *find_key_names(const json_t *data)
{
    for (size_t i = 0; i < DC_LEN(key_names); i++)
        if (dc_json_str(data, key_names[i].user) && dc_json_str(data, key_names[i].password))
            return &key_names[i];
    return NULL;
}

/*
 * Adds the session token of temporary S3 keys as an x-amz-security-token header, which is
 * signed with the request (see the S3 API reference).
 */
static int read_session_token(struct dc_credentials *c, const struct dc_credential_ref *need,
                              const json_t *data, const char *key, struct dc_err *err)
{
    const json_t *coded = json_object_get(data, key);
    DC_AUTO(dc_secret_free) char *token = NULL;

    if (!coded || !need->is_s3)
        return 0;
    if (decode_secret_line(coded, &token, err) != 0)
        return dc_wrap(err, "Secret %s (%s.secretRef), key %s", need->name,
                       get_referencing_field(need), key);
    c->header[c->n_headers++] = dc_xasprintf("x-amz-security-token: %s", token);
    return 0;
}

/* Reads the JSON key file of a Google service account. */
static int read_google_key(struct dc_credentials *c, const struct dc_credential_ref *need,
                           const json_t *coded, struct dc_err *err)
{
    if (!json_is_string(coded))
        return dc_fail(
            err, DC_NOT_FOUND, 0,
            "Secret %s (spec.gcs.secretRef) needs the key credentials.json, with the "
            "key of a service account",
            need->name);
    dc_secret_free(&c->password);
    return decode_secret_text(coded, LINE_MAX_BYTES, &c->password, err) == 0
               ? 0
               : dc_wrap(err, "Secret %s (spec.gcs.secretRef), key credentials.json",
                         need->name);
}

static int read_hub_token(struct dc_credentials *c, const struct dc_credential_ref *need,
                          const json_t *coded, struct dc_err *err)
{
    if (!json_is_string(coded))
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "Secret %s (spec.huggingFace.secretRef) needs the key token",
                       need->name);
    dc_secret_free(&c->password);
    return decode_secret_line(coded, &c->password, err) == 0
               ? 0
               : dc_wrap(err, "Secret %s (spec.huggingFace.secretRef), key token", need->name);
}

static int read_credentials(struct dc_credentials *c, const struct dc_credential_ref *need,
                            const json_t *data, struct dc_err *err)
{
    const struct key_names *keys = find_key_names(data);
    const json_t *docker = need->image ? json_object_get(data, DC_DOCKER_KEY) : NULL;

    if (strcmp(get_referencing_field(need), "spec.gcs") == 0)
        return read_google_key(c, need, json_object_get(data, "credentials.json"), err);
    if (strcmp(get_referencing_field(need), "spec.huggingFace") == 0)
        return read_hub_token(c, need, json_object_get(data, "token"), err);
    if (!docker && !keys)
        return dc_fail(
            err, DC_NOT_FOUND, 0,
            "Secret %s (%s.secretRef) needs the keys accessKeyId and secretKey, or username "
            "and password, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY%s",
            need->name, get_referencing_field(need), need->image ? ", or " DC_DOCKER_KEY : "");
    dc_secret_free(&c->user);
    dc_secret_free(&c->password);
    if (docker)
        return read_docker_credentials(c, need, docker, err);
    if (decode_secret_line(json_object_get(data, keys->user), &c->user, err) != 0)
        return dc_wrap(err, "Secret %s (%s.secretRef), key %s", need->name,
                       get_referencing_field(need), keys->user);
    if (decode_secret_line(json_object_get(data, keys->password), &c->password, err) != 0)
        return dc_wrap(err, "Secret %s (%s.secretRef), key %s", need->name,
                       get_referencing_field(need), keys->password);
    return read_session_token(c, need, data, keys->token, err);
}

static int read_age_key(struct dc_credentials *c, const struct dc_credential_ref *need,
                        const json_t *coded, struct dc_err *err)
{
    DC_AUTO(dc_secret_free) char *text = NULL;

    if (!json_is_string(coded))
        return dc_fail(
            err, DC_NOT_FOUND, 0,
            "Secret %s (%s.secretRef) needs the entry \"key\", with the output of age-keygen",
            need->name, get_referencing_field(need));
    if (decode_secret_text(coded, DC_AGE_KEYS_TEXT, &text, err) != 0 ||
        dc_age_keys_check(text, err) != 0)
        return dc_wrap(err, "Secret %s (%s.secretRef)", need->name,
                       get_referencing_field(need));
    dc_secret_free(&c->key);
    c->key = dc_steal(text);
    return 0;
}

/* Concatenates the PEM certificates from all keys of a ConfigMap. */
static int read_ca_bundle(char **to, const struct dc_credential_ref *need, json_t *data,
                          struct dc_err *err)
{
    const char *name = need->name;
    dc_autobuf struct dc_buf pem = DC_BUF(CA_MAX_BYTES);
    char field[64] = "importProxy.trustedCAProxy";
    const char *key;
    json_t *value;

    if (need->kind == DC_NEEDS_CA)
        (void)snprintf(field, sizeof field, "%s.certConfigMap", get_referencing_field(need));
    if (need->kind == DC_NEEDS_TOKEN_SERVICE_CA)
        (void)snprintf(field, sizeof field, "--s3-token-service-ca");
    json_object_foreach (data, key, value)
        if (dc_pasted_certificates(text_or_empty(value), &pem, err) != 0)
            return dc_wrap(err, "ConfigMap %s (%s), key %s", name, field, key);
    if (pem.failed)
        return dc_fail(err, DC_BAD_INPUT, 0, "ConfigMap %s (%s) is too large; limit: 512 KiB",
                       name, field);
    if (pem.len == 0)
        return dc_fail(err, DC_NOT_FOUND, 0, "ConfigMap %s (%s) contains no PEM certificate",
                       name, field);
    dc_secret_free(to);
    *to = dc_xcheck(dc_buf_steal(&pem));
    return 0;
}

static void join_ca_bundles(struct dc_credentials *c, const char *proxy_ca_pem)
{
    for (size_t i = 0; c->directories && i < DC_DIRECTORIES_MAX; i++)
        join_ca_bundles(&c->directories[i], proxy_ca_pem);
    if (!c->ca_pem || !proxy_ca_pem)
        return;
    dc_secret_free(&c->both_cas_pem);
    c->both_cas_pem = dc_xasprintf("%s\n%s", c->ca_pem, proxy_ca_pem);
}

/* Reads HTTP headers from a Secret. As in CDI, each value is a complete header line. */
static int read_secret_headers(struct dc_credentials *c, const char *name, json_t *data,
                               struct dc_err *err)
{
    const char *key;
    json_t *value;

    json_object_foreach (data, key, value) {
        DC_AUTO(dc_secret_free) char *line = NULL;

        if (decode_secret_line(value, &line, err) != 0 || dc_header_check(line, err) != 0)
            return dc_wrap(err, "Secret %s (spec.http.secretExtraHeaders), key %s", name, key);
        if (c->n_headers == DC_MAX_HEADERS)
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "spec.http.secretExtraHeaders: more than %d headers",
                           DC_MAX_HEADERS);
        c->header[c->n_headers++] = dc_steal(line);
    }
    return 0;
}

/*
 * Copies all keys of a CSI Secret unchanged, as the kubelet does. The values must be UTF-8,
 * because they are sent as protobuf strings.
 */
static int read_csi_secret(json_t **texts, const struct dc_credential_ref *need, json_t *data,
                           struct dc_err *err)
{
    const char *key;
    json_t *value;

    wipe_string_map(texts);
    *texts = json_object();
    json_object_foreach (data, key, value) {
        DC_AUTO(dc_secret_free) char *text = NULL;

        if (decode_secret_text(value, SECRET_MAX_BYTES, &text, err) == 0 &&
            json_object_set_new(*texts, key, json_string(text)) != 0)
            (void)dc_fail(err, DC_BAD_INPUT, 0, "it is not text in UTF-8");
        if (err->kind != DC_OK)
            return dc_wrap(err, "Secret %s/%s, which the volume's driver needs, key %s",
                           need->ns, need->name, key);
    }
    return 0;
}

/* Returns the credentials for a 1-based entry of spec.folders. */
static struct dc_credentials *get_directory_credentials(struct dc_credentials *c,
                                                        size_t directory)
{
    if (!c->directories)
        c->directories = dc_xcalloc(DC_DIRECTORIES_MAX, sizeof *c->directories);
    return &c->directories[directory - 1];
}

static int read_directory_credentials(struct dc_credentials *c,
                                      const struct dc_credential_ref *need, json_t *data,
                                      struct dc_err *err)
{
    struct dc_credentials *own = get_directory_credentials(c, need->directory);
    int rc = need->kind == DC_NEEDS_CA ? read_ca_bundle(&own->ca_pem, need, data, err)
                                       : read_credentials(own, need, data, err);

    if (rc != 0)
        return dc_wrap(err, "spec.folders[%zu]", need->directory - 1);
    join_ca_bundles(own, c->proxy_ca_pem);
    return 0;
}

int dc_credentials_read_object(struct dc_credentials *c, const struct dc_credential_ref *need,
                               const json_t *object, struct dc_err *err)
{
    json_t *data = json_object_get(object, "data");

    if (need->directory > 0)
        return read_directory_credentials(c, need, data, err);
    switch (need->kind) {
    case DC_NEEDS_CREDENTIALS:
        return read_credentials(c, need, data, err);
    case DC_NEEDS_CA:
    case DC_NEEDS_TOKEN_SERVICE_CA:
    case DC_NEEDS_PROXY_CA:
        if (read_ca_bundle(need->kind == DC_NEEDS_PROXY_CA ? &c->proxy_ca_pem : &c->ca_pem,
                           need, data, err) != 0)
            return -1;
        join_ca_bundles(c, c->proxy_ca_pem);
        return 0;
    case DC_NEEDS_HEADERS:
        return read_secret_headers(c, need->name, data, err);
    case DC_NEEDS_KEY:
        return read_age_key(c, need, json_object_get(data, "key"), err);
    case DC_NEEDS_STAGE:
        return read_csi_secret(&c->stage, need, data, err);
    case DC_NEEDS_PUBLISH:
        return read_csi_secret(&c->publish, need, data, err);
    case DC_NEEDS_COPIED_STAGE:
        return read_csi_secret(&c->copied_stage, need, data, err);
    case DC_NEEDS_COPIED_PUBLISH:
        return read_csi_secret(&c->copied_publish, need, data, err);
    }
    return dc_fail(err, DC_INTERNAL, 0, "unknown kind of credential reference: %d",
                   (int)need->kind);
}

/*
 * A source that uses a ServiceAccount must not also have credentials or headers from a Secret.
 */
int dc_credentials_set_temporary(struct dc_credentials *c, size_t directory,
                                 const struct dc_session_credentials *credentials,
                                 struct dc_err *err)
{
    if (directory > 0)
        c = get_directory_credentials(c, directory);
    if (c->user || c->password || c->n_headers > 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "secretRef cannot be combined with serviceAccountName");
    c->user = credentials->user ? dc_xstrdup(credentials->user) : NULL;
    c->password = credentials->user ? dc_xstrdup(credentials->password) : NULL;
    c->header[c->n_headers++] = dc_xstrdup(credentials->header);
    c->expires_s = credentials->expires_s;
    return 0;
}
