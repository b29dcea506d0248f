// SPDX-License-Identifier: Apache-2.0
/*
 * velero/api_client.c - a minimal API client that opens one connection per request.
 *
 * The plugin is statically linked, so it cannot use populator/kube, which needs libcurl.
 */
#include "velero/api_client.h"

#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/crypto/pem.h"
#include "base/system/files.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "kube/object.h"
#include "runtime/crd_owner.h"
#include "runtime/names.h"
#include "velero/related_objects.h"

#define TIMEOUT_S 10
/* The longest answer lists the PVs of one restore, with about 3 KiB for each. */
#define ANSWER_MAX (32u << 20)
#define TOKEN_MAX  65536

static void free_context_at(SSL_CTX **ctx)
{
    SSL_CTX_free(*ctx);
}

static void free_chain_at(BIO **bio)
{
    BIO_free_all(*bio);
}

struct dc_velero_account dc_velero_account_of_pod(void)
{
    const char *dir = getenv("DECANT_VELERO_ACCOUNT");

    return (struct dc_velero_account){
        .host = getenv("KUBERNETES_SERVICE_HOST"),
        .port = getenv("KUBERNETES_SERVICE_PORT"),
        .dir = dir ? dir : "/var/run/secrets/kubernetes.io/serviceaccount",
    };
}

/* --- One request --- */

/* Fails with OpenSSL's error text, and clears its error queue. */
static int fail_tls(struct dc_err *err, const struct dc_velero_account *a, const char *what)
{
    const char *reason = ERR_reason_error_string(ERR_peek_last_error());

    ERR_clear_error();
    return dc_fail(err, DC_UNAVAILABLE, 0, "%s %s:%s: %s", what, a->host, a->port,
                   reason ? reason : "the connection was closed");
}

static int make_context(const struct dc_velero_account *a, SSL_CTX **ret, struct dc_err *err)
{
    dc_autofree char *ca = dc_xasprintf("%s/ca.crt", a->dir);
    DC_AUTO(free_context_at) SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());

    if (!ctx)
        return fail_tls(err, a, "set up TLS for");
    if (SSL_CTX_load_verify_file(ctx, ca) != 1) {
        ERR_clear_error();
        return dc_fail(err, DC_NOT_FOUND, 0, "%s has no certificates", ca);
    }
    SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER, NULL);
    X509_VERIFY_PARAM *who = SSL_CTX_get0_param(ctx);
    if (X509_VERIFY_PARAM_set1_ip_asc(who, a->host) != 1 &&
        X509_VERIFY_PARAM_set1_host(who, a->host, 0) != 1)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is not a valid host", a->host);
    ERR_clear_error();
    *ret = dc_steal(ctx);
    return 0;
}

static int connect_to(const struct dc_velero_account *a, SSL_CTX *ctx, BIO **ret,
                      struct dc_err *err)
{
    const struct timeval patience = {.tv_sec = TIMEOUT_S};
    DC_AUTO(free_chain_at) BIO *bio = BIO_new_ssl_connect(ctx);

    if (!bio)
        return fail_tls(err, a, "set up TLS for");
    (void)BIO_set_conn_hostname(bio, a->host);
    (void)BIO_set_conn_port(bio, a->port);
    if (BIO_do_connect_retry(bio, TIMEOUT_S, -1) != 1)
        return fail_tls(err, a, "connect to");
    int fd = (int)BIO_get_fd(bio, NULL);
    (void)BIO_socket_nbio(fd, 0); /* BIO_do_connect_retry() made the socket non-blocking. */
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    *ret = dc_steal(bio);
    return 0;
}

/* Follows symbolic links, because a pod's token file is one. */
static int read_token(const struct dc_velero_account *a, char **ret, struct dc_err *err)
{
    dc_autofree char *path = dc_xasprintf("%s/token", a->dir);
    dc_autofree char *token = dc_xcalloc(1, TOKEN_MAX + 1);
    dc_autoclose int fd = open(path, O_RDONLY | O_CLOEXEC);

    if (fd < 0 || dc_file_read_at(fd, token, TOKEN_MAX, 0) == 0)
        return dc_fail(err, DC_NOT_FOUND, 0, "%s contains no ServiceAccount token", a->dir);
    token[strcspn(token, "\r\n")] = '\0';
    *ret = dc_steal(token);
    return 0;
}

/* Uses HTTP/1.0, so the response is not chunked and ends when the connection closes. */
static int send_get_request(const struct dc_velero_account *a, BIO *bio, const char *path,
                            struct dc_buf *answer, struct dc_err *err)
{
    dc_autofree char *token = NULL;
    char bytes[16384];
    int n;

    if (read_token(a, &token, err) != 0)
        return -1;
    if (BIO_printf(bio,
                   "GET %s HTTP/1.0\r\nHost: %s\r\nAccept: application/json\r\n"
                   "Authorization: Bearer ",
                   path, a->host) <= 0 ||
        BIO_puts(bio, token) <= 0 || BIO_puts(bio, "\r\n\r\n") <= 0)
        return fail_tls(err, a, "write to");
    while ((n = BIO_read(bio, bytes, sizeof bytes)) > 0)
        if (!dc_buf_add(answer, bytes, (size_t)n))
            return dc_fail(err, DC_EXHAUSTED, 0, "%s: the response is larger than %u bytes",
                           path, ANSWER_MAX);
    return answer->len > 0 ? 0 : fail_tls(err, a, "read from");
}

static int read_list(const struct dc_velero_account *a, const char *path, json_t **ret,
                     struct dc_err *err)
{
    DC_AUTO(free_context_at) SSL_CTX *ctx = NULL;
    DC_AUTO(free_chain_at) BIO *bio = NULL;
    dc_autobuf struct dc_buf answer = DC_BUF(ANSWER_MAX);

    if (make_context(a, &ctx, err) != 0 || connect_to(a, ctx, &bio, err) != 0 ||
        send_get_request(a, bio, path, &answer, err) != 0)
        return -1;
    const char *body = strstr(answer.data, "\r\n\r\n");
    const char *status = strchr(answer.data, ' ');
    if (!body || !status || strncmp(status, " 200 ", 5) != 0)
        return dc_fail(err, DC_UNAVAILABLE, 0, "GET %s: %.*s", path,
                       (int)strcspn(answer.data, "\r\n"), answer.data);
    body += 4;
    return dc_json_parse(body, answer.len - (size_t)(body - answer.data), ret, err);
}

/* --- Queries --- */

/*
 * Lists the path formed by the four strings. `ns` and `value` are untrusted, and are escaped.
 */
static int list_with_selector(const struct dc_velero_account *a, const char *before,
                              const char *ns, const char *between, const char *value,
                              json_t **ret, struct dc_err *err)
{
    dc_autobuf struct dc_buf path = DC_BUF(4096);

    if (!dc_buf_adds(&path, before) || !dc_buf_add_escaped(&path, ns, "") ||
        !dc_buf_adds(&path, between) || !dc_buf_add_escaped(&path, value, ""))
        return dc_fail(err, DC_BAD_INPUT, 0, "the names in the backup are too long");
    return read_list(a, path.data, ret, err);
}

static int check_account(const struct dc_velero_account *account, struct dc_err *err)
{
    if (!account->host || !account->port)
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "KUBERNETES_SERVICE_HOST and _PORT are not set, as they are in pods");
    return 0;
}

static int list_pvc_by_name(const struct dc_velero_account *account, const char *ns,
                            const char *name, json_t **ret, struct dc_err *err)
{
    return list_with_selector(account, "/api/v1/namespaces/", ns,
                              "/persistentvolumeclaims?fieldSelector=metadata.name%3D", name,
                              ret, err);
}

int dc_velero_read_claim(const struct dc_velero_account *account, const json_t *claim,
                         json_t **ret, struct dc_err *err)
{
    dc_autojson json_t *list = NULL;

    if (check_account(account, err) != 0 ||
        list_pvc_by_name(account, dc_namespace(claim), dc_name(claim), &list, err) != 0)
        return -1;
    *ret = json_incref(json_array_get(json_object_get(list, "items"), 0));
    if (*ret) /* List items have no `kind` field. */
        (void)json_object_set_new(*ret, "kind", json_string("PersistentVolumeClaim"));
    return 0;
}

static int list_pv_by_name(const struct dc_velero_account *account, const json_t *claim,
                           json_t **ret, struct dc_err *err)
{
    return list_with_selector(account, "/api/v1/persistentvolumes", "",
                              "?fieldSelector=metadata.name%3D",
                              dc_json_text_or_empty(claim, "spec.volumeName"), ret, err);
}

int dc_velero_read_volume(const struct dc_velero_account *account, const json_t *claim,
                          json_t **ret, struct dc_err *err)
{
    dc_autojson json_t *list = NULL;

    if (check_account(account, err) != 0 || list_pv_by_name(account, claim, &list, err) != 0)
        return -1;
    *ret = json_incref(json_array_get(json_object_get(list, "items"), 0));
    return 0;
}

static bool has_items(const json_t *list)
{
    return json_array_size(json_object_get(list, "items")) > 0;
}

/*
 * Lists the PVC's former PV or, if that is not its own any more, the PVs of this restore:
 * Velero may have restored it from a native snapshot under another name.
 */
static int read_volumes(const struct dc_velero_account *account, struct dc_velero_facts *f,
                        struct dc_err *err)
{
    const char *restore = dc_name(f->restore);
    const bool fits_label = strlen(restore) < DC_LABEL_SIZE;
    dc_autojson json_t *former = NULL, *restored = NULL;

    if (list_pv_by_name(account, f->from_backup, &former, err) != 0)
        return -1;

    json_t *volumes = json_object_get(former, "items");
    if (dc_json_str(f->claim, "spec.volumeName") &&
        !dc_json_find(volumes, "spec.claimRef.namespace",
                      dc_velero_target_namespace(f->from_backup, f->restore)) &&
        list_with_selector(
            account, "/api/v1/persistentvolumes?labelSelector=velero.io%2Frestore-name", "",
            fits_label ? "%3D" : "", fits_label ? restore : "", &restored, err) != 0)
        return -1;
    if (has_items(restored) &&
        json_array_extend(volumes, json_object_get(restored, "items")) != 0)
        return dc_fail(err, DC_UNAVAILABLE, 0, "the API server's list of PVs has no items");
    f->volumes = json_incref(volumes);
    return 0;
}

/* CDI would ignore Decant's annotations, and populate the PVC from its source. */
static int check_source_served(const struct dc_velero_account *account,
                               struct dc_velero_facts *f, struct dc_err *err)
{
    const struct dc_kube_resource *r = dc_velero_source_resource(f->from_backup);
    dc_autojson json_t *list = NULL;

    if (r && list_with_selector(account,
                                "/apis/apiextensions.k8s.io/v1/"
                                "customresourcedefinitions?fieldSelector=metadata.name%3D",
                                r->plural, ".", r->group, &list, err) != 0)
        return -1;

    const json_t *crd = json_array_get(json_object_get(list, "items"), 0);
    f->is_source_served = crd && (!dc_references_cdi_source(f->from_backup) ||
                                  dc_is_our_crd(DC_KUBE_IMPORTSOURCE, crd));
    return 0;
}

int dc_velero_read_facts(const struct dc_velero_account *account, struct dc_velero_facts *f,
                         struct dc_err *err)
{
    dc_autojson json_t *claims = NULL, *files = NULL;

    if (check_account(account, err) != 0 ||
        list_pvc_by_name(account, dc_velero_target_namespace(f->from_backup, f->restore),
                         dc_name(f->from_backup), &claims, err) != 0)
        return -1;
    f->existing = json_incref(json_array_get(json_object_get(claims, "items"), 0));
    if (list_with_selector(account, "/apis/velero.io/v1/namespaces/", dc_namespace(f->restore),
                           "/podvolumebackups?labelSelector=velero.io%2Fpvc-uid%3D",
                           dc_uid(f->from_backup), &files, err) != 0)
        return -1;
    f->file_backups = json_incref(json_object_get(files, "items"));
    return read_volumes(account, f, err) != 0 ? -1 : check_source_served(account, f, err);
}

void dc_velero_facts_done(struct dc_velero_facts *f)
{
    json_decref(f->existing);
    json_decref(f->file_backups);
    json_decref(f->volumes);
}
