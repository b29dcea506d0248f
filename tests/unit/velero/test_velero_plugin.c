// SPDX-License-Identifier: Apache-2.0
/*
 * test_velero_plugin.c - the program as Velero starts it, by a small host that speaks go-plugin's protocol; and an API
 * server that is asked for a PVC's data.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "lib/rpc_certs.h"
#include "lib/test.h"
#include "proto/go_plugin.pb-c.h"
#include "proto/health.pb-c.h"
#include "proto/velero.pb-c.h"
#include "proto/velero_item_block.pb-c.h"
#include "rpc/rpc.h"

#define TIMEOUT_MS 20000
#define SOURCE                                                             \
    "\"dataSourceRef\":{\"apiGroup\":\"populator.cdi.kubevirt.io\",\"kind" \
    "\":\"Import\",\"name\":\"i\"}"
#define CLAIM(spec, phase)                                                               \
    "{\"apiVersion\":\"v1\",\"kind\":\"PersistentVolumeClaim\",\"metadata\":{\"name\":"  \
    "\"c\",\"namespace\":\"n\",\"uid\":\"u-1\"},\"spec\":{" spec "},\"status\":{\"phase" \
    "\":\"" phase "\"}}"
#define RESTORE "{\"metadata\":{\"namespace\":\"velero\"},\"spec\":{\"backupName\":\"b\"}}"

/* --- An API server --- */

struct api {
    char dir[64]; /* A pod's token and ca.crt, and the server's key. */
    char port[8];
    int listener;
    SSL_CTX *tls;
    pthread_t thread;
    pthread_mutex_t lock;        /* guards all below           */
    const char *files, *volumes; /* the items of these lists   */
    const char *claims;
    char requests[4096]; /* The headers of all requests. */
};

static void answer(struct api *api, SSL *ssl)
{
    char head[2048];
    size_t len = 0;

    while (len + 1 < sizeof head && (len < 4 || memcmp(head + len - 4, "\r\n\r\n", 4) != 0))
        if (SSL_read(ssl, head + len++, 1) != 1)
            return;
    head[len] = '\0';
    pthread_mutex_lock(&api->lock);
    (void)strncat(api->requests, head, sizeof api->requests - strlen(api->requests) - 1);
    const char *items = strstr(head, "podvolumebackups")            ? api->files
                        : strstr(head, "persistentvolumeclaims")    ? api->claims
                        : strstr(head, "customresourcedefinitions") ? "{}"
                                                                    : api->volumes;
    pthread_mutex_unlock(&api->lock);
    dc_autofree char *text =
        dc_asprintf("HTTP/1.0 %s\r\n\r\n{\"items\":[%s]}", items ? "200 OK" : "403 Forbidden",
                    items ? items : "");
    (void)SSL_write(ssl, text, (int)strlen(text));
    (void)SSL_shutdown(ssl);
}

static void *serve_api(void *arg)
{
    struct api *api = arg;
    int fd;

    while ((fd = accept(api->listener, NULL, NULL)) >= 0) {
        SSL *ssl = SSL_new(api->tls);

        SSL_set_fd(ssl, fd);
        if (SSL_accept(ssl) == 1)
            answer(api, ssl);
        SSL_free(ssl);
        close(fd);
    }
    return NULL;
}

static void write_text(const char *dir, const char *name, const char *text)
{
    dc_autofree char *path = dc_asprintf("%s/%s", dir, name);
    FILE *f = fopen(path, "w");

    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
}

static void start_api(struct api *api)
{
    const struct cert cert = {.cn = "kubernetes", .dns = "localhost", .until_s = 3600};
    struct authority *ca = authority_new("test");
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof at;

    *api = (struct api){.dir = "/tmp/decant-api-XXXXXX", .lock = PTHREAD_MUTEX_INITIALIZER};
    assert_non_null(mkdtemp(api->dir));
    cert_write(api->dir, &cert, ca, (const struct authority *const[]){ca, NULL});
    authority_free(ca);
    write_text(api->dir, "token-1", "let-me-in\n");
    dc_autofree char *token = dc_asprintf("%s/token", api->dir);
    assert_int_equal(symlink("token-1", token), 0);
    dc_autofree char *crt = dc_asprintf("%s/tls.crt", api->dir);
    dc_autofree char *key = dc_asprintf("%s/tls.key", api->dir);
    api->tls = SSL_CTX_new(TLS_server_method());
    assert_int_equal(SSL_CTX_use_certificate_chain_file(api->tls, crt), 1);
    assert_int_equal(SSL_CTX_use_PrivateKey_file(api->tls, key, SSL_FILETYPE_PEM), 1);
    api->listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(api->listener, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(listen(api->listener, 8), 0);
    assert_int_equal(getsockname(api->listener, (struct sockaddr *)&at, &size), 0);
    (void)snprintf(api->port, sizeof api->port, "%u", ntohs(at.sin_port));
    assert_int_equal(pthread_create(&api->thread, NULL, serve_api, api), 0);
}

static void stop_api(struct api *api)
{
    static const char *const files[] = {"token", "token-1", "ca.crt", "tls.crt", "tls.key"};

    (void)shutdown(api->listener, SHUT_RDWR);
    pthread_join(api->thread, NULL);
    close(api->listener);
    SSL_CTX_free(api->tls);
    for (size_t i = 0; i < DC_LEN(files); i++) {
        dc_autofree char *path = dc_asprintf("%s/%s", api->dir, files[i]);
        (void)remove(path);
    }
    assert_int_equal(rmdir(api->dir), 0);
}

/* --- The host --- */

struct host {
    struct api api;
    pid_t pid;
    int out, log;
    char dir[64]; /* The directory of the plugin's socket. */
    struct dc_rpc_client *client;
};

/* Reads the handshake line with the plugin's address: 1|2|unix|PATH|grpc| */
static void read_handshake(struct host *h)
{
    static const char before[] = "1|2|unix|", behind[] = "|grpc|\n";
    char line[256] = "";
    size_t len = 0;
    struct dc_err err = {0};

    while (len + 1 < sizeof line && (len == 0 || line[len - 1] != '\n'))
        assert_int_equal(read(h->out, line + len++, 1), 1);
    assert_int_equal(read(h->out, &(char){0}, 1), 0); /* nothing follows */
    assert_memory_equal(line, before, strlen(before));
    char *end = strstr(line, behind);
    assert_non_null(end);
    if (!end)
        return; /* not reached */
    *end = '\0';
    assert_memory_equal(line + strlen(before), h->dir, strlen(h->dir));
    dc_autofree char *target = dc_asprintf("unix://%s", line + strlen(before));
    assert_int_equal(dc_rpc_client_new(target, NULL, &h->client, &err), 0);
}

static int start_plugin(void **state)
{
    struct host *h = calloc(1, sizeof *h);
    int out[2], log[2];
    posix_spawn_file_actions_t actions;
    /* Velero passes its own options on. */
    char *const argv[] = {DECANT_VELERO, "--features=EnableCSI", "--uploader-type",
                          "kopia",       "--log-level",          "info",
                          NULL};

    assert_non_null(h);
    start_api(&h->api);
    (void)snprintf(h->dir, sizeof h->dir, "/tmp/decant-host-XXXXXX");
    assert_non_null(mkdtemp(h->dir));
    const char *const env[][2] = {
        {"VELERO_PLUGIN", "hello"},
        {"PLUGIN_PROTOCOL_VERSIONS", "2"},
        {"PLUGIN_UNIX_SOCKET_DIR", h->dir},
        {"KUBERNETES_SERVICE_HOST", "localhost"},
        {"KUBERNETES_SERVICE_PORT", h->api.port},
        {"DECANT_VELERO_ACCOUNT", h->api.dir},
    };
    for (size_t i = 0; i < DC_LEN(env); i++)
        assert_int_equal(setenv(env[i][0], env[i][1], 1), 0);
    assert_int_equal(pipe2(out, O_CLOEXEC), 0);
    assert_int_equal(pipe2(log, O_CLOEXEC), 0);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, out[1], 1);
    posix_spawn_file_actions_adddup2(&actions, log[1], 2);
    assert_int_equal(posix_spawn(&h->pid, argv[0], &actions, NULL, argv, environ), 0);
    posix_spawn_file_actions_destroy(&actions);
    close(out[1]);
    close(log[1]);
    h->out = out[0];
    h->log = log[0];
    read_handshake(h);
    *state = h;
    return 0;
}

static ProtobufCMessage *call(struct host *h, const ProtobufCServiceDescriptor *service,
                              const char *method, const ProtobufCMessage *req)
{
    ProtobufCMessage *ret = NULL;
    struct dc_err err = {0};

    if (dc_rpc_call(h->client, service, method, req, TIMEOUT_MS, &ret, NULL, &err) != 0)
        fail_msg("%s: %s", method, err.msg);
    return ret;
}

/*
 * Shuts the plugin down with a call, as go-plugin does. It must exit and leave nothing behind.
 */
static int end_plugin(void **state)
{
    struct host *h = *state;
    Plugin__Empty req = PLUGIN__EMPTY__INIT;
    int status;

    protobuf_c_message_free_unpacked(
        call(h, &plugin__grpccontroller__descriptor, "Shutdown", &req.base), NULL);
    assert_int_equal(waitpid(h->pid, &status, 0), h->pid);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 0);
    assert_int_equal(rmdir(h->dir), 0);
    dc_rpc_client_free(h->client);
    close(h->out);
    close(h->log);
    stop_api(&h->api);
    free(h);
    return 0;
}

TEST_WITH(the_plugin_reports_its_health_and_its_actions, start_plugin, end_plugin)
{
    Grpc__Health__V1__HealthCheckRequest health = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
    Generated__Empty empty = GENERATED__EMPTY__INIT;
    struct host *h = *state;

    health.service = "plugin";
    Grpc__Health__V1__HealthCheckResponse *healthy =
        (Grpc__Health__V1__HealthCheckResponse *)call(h, &grpc__health__v1__health__descriptor,
                                                      "Check", &health.base);
    assert_int_equal(healthy->status, 1);
    protobuf_c_message_free_unpacked(&healthy->base, NULL);

    Generated__ListPluginsResponse *list = (Generated__ListPluginsResponse *)call(
        h, &generated__plugin_lister__descriptor, "ListPlugins", &empty.base);
    assert_int_equal(list->n_plugins, 3);
    for (size_t i = 0; i < list->n_plugins; i++) {
        assert_string_equal(list->plugins[i]->command, DECANT_VELERO);
        assert_non_null(strstr(list->plugins[i]->name, "decant.dev/"));
    }
    protobuf_c_message_free_unpacked(&list->base, NULL);
}

static ProtobufCBinaryData bytes_of(const char *text)
{
    return (ProtobufCBinaryData){strlen(text), (uint8_t *)(uintptr_t)text};
}

/*
 * The object is returned unchanged, with its source. The warning is logged in go-plugin's
 * format.
 */
TEST_WITH(a_backup_returns_the_object_and_warns_about_missing_data, start_plugin, end_plugin)
{
    static const char claim[] = CLAIM(SOURCE, "Pending");
    Generated__BackupItemActionAppliesToRequest which =
        GENERATED__BACKUP_ITEM_ACTION_APPLIES_TO_REQUEST__INIT;
    Generated__ExecuteRequest req = GENERATED__EXECUTE_REQUEST__INIT;
    struct host *h = *state;
    char line[1024];

    Generated__BackupItemActionAppliesToResponse *to =
        (Generated__BackupItemActionAppliesToResponse *)call(
            h, &generated__backup_item_action__descriptor, "AppliesTo", &which.base);
    assert_string_equal(to->resourceselector->includedresources[0], "persistentvolumeclaims");
    protobuf_c_message_free_unpacked(&to->base, NULL);

    req.plugin = "decant.dev/backup";
    req.item = bytes_of(claim);
    req.backup = bytes_of("{}");
    Generated__ExecuteResponse *r = (Generated__ExecuteResponse *)call(
        h, &generated__backup_item_action__descriptor, "Execute", &req.base);
    assert_int_equal(r->item.len, strlen(claim));
    assert_memory_equal(r->item.data, claim, r->item.len);
    assert_int_equal(r->n_additionalitems, 1);
    assert_string_equal(r->additionalitems[0]->resource, "imports");
    assert_string_equal(r->additionalitems[0]->name, "i");
    protobuf_c_message_free_unpacked(&r->base, NULL);

    ssize_t n = read(h->log, line, sizeof line);
    assert_true(n > 0);
    dc_autojson json_t *said = NULL;
    struct dc_err err = {0};
    assert_int_equal(dc_json_parse(line, (size_t)n, &said, &err), 0);
    assert_string_equal(dc_json_str(said, "@level"), "warn");
    assert_non_null(strstr(dc_json_text_or_empty(said, "@message"), "backed up without data"));
}

/* Velero has removed the source by then, so the plugin reads it from the cluster. */
TEST_WITH(a_backup_records_the_source_of_a_bound_pvc, start_plugin, end_plugin)
{
    static const char claim[] = "{\"apiVersion\":\"v1\",\"kind\":\"PersistentVolumeClaim\","
                                "\"metadata\":{\"name\":\"c\","
                                "\"namespace\":\"n\",\"managedFields\":[{\"fieldsV1\":{\"f:"
                                "spec\":{\"f:dataSourceRef\":{}}}"
                                "}]},\"spec\":{},\"status\":{\"phase\":\"Bound\"}}";
    Generated__ExecuteRequest req = GENERATED__EXECUTE_REQUEST__INIT;
    struct host *h = *state;

    pthread_mutex_lock(&h->api.lock);
    h->api.claims = CLAIM(SOURCE, "Bound");
    /* The PV was not populated. */
    h->api.volumes = "{\"spec\":{\"claimRef\":{\"uid\":\"u-1\"}}}";
    pthread_mutex_unlock(&h->api.lock);
    req.item = bytes_of(claim);
    Generated__ExecuteResponse *r = (Generated__ExecuteResponse *)call(
        h, &generated__backup_item_action__descriptor, "Execute", &req.base);
    assert_int_equal(r->n_additionalitems, 1);
    assert_string_equal(r->additionalitems[0]->resource, "imports");
    assert_non_null(memmem(r->item.data, r->item.len, "source-in-backup", 16));
    assert_non_null(memmem(r->item.data, r->item.len, "unfilled-in-backup", 18));
    protobuf_c_message_free_unpacked(&r->base, NULL);
}

TEST_WITH(a_pvc_and_its_source_are_in_one_item_block, start_plugin, end_plugin)
{
    V1__ItemBlockActionGetRelatedItemsRequest req =
        V1__ITEM_BLOCK_ACTION_GET_RELATED_ITEMS_REQUEST__INIT;

    req.item = bytes_of(CLAIM(SOURCE, "Bound"));
    V1__ItemBlockActionGetRelatedItemsResponse *r =
        (V1__ItemBlockActionGetRelatedItemsResponse *)call(
            *state, &v1__item_block_action__descriptor, "GetRelatedItems", &req.base);
    assert_int_equal(r->n_relateditems, 1);
    protobuf_c_message_free_unpacked(&r->base, NULL);
}

/* Restores the object, and returns whether the result or the error contains the text. */
static bool restore_gives(struct host *h, const char *object, const char *files,
                          const char *volumes, const char *text)
{
    Generated__RestoreItemActionExecuteRequest req =
        GENERATED__RESTORE_ITEM_ACTION_EXECUTE_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};

    pthread_mutex_lock(&h->api.lock);
    h->api.claims = "";
    h->api.files = files;
    h->api.volumes = volumes;
    pthread_mutex_unlock(&h->api.lock);
    req.item = req.itemfrombackup = bytes_of(object);
    req.restore = bytes_of(RESTORE);
    if (dc_rpc_call(h->client, &generated__restore_item_action__descriptor, "Execute",
                    &req.base, TIMEOUT_MS, &reply, NULL, &err) != 0)
        return strstr(err.msg, text) != NULL;

    const Generated__RestoreItemActionExecuteResponse *r = (const void *)reply;
    const bool contains = memmem(r->item.data, r->item.len, text, strlen(text)) != NULL;
    assert_false(r->skiprestore);
    protobuf_c_message_free_unpacked(reply, NULL);
    return contains;
}

TEST_WITH(a_restore_adapts_pvcs_and_datavolumes, start_plugin, end_plugin)
{
    static const char claim[] = CLAIM(SOURCE ",\"volumeName\":\"v\"", "Bound");
    static const char datavolume[] =
        "{\"kind\":\"DataVolume\",\"metadata\":{\"name\":\"c\",\"namespace\":\"n\"}}";
    struct host *h = *state;

    assert_true(
        restore_gives(h, claim, "{\"spec\":{\"tags\":{\"backup\":\"b\"}}}", "", "EmptyVolume"));
    assert_true(
        restore_gives(h, claim, "{\"spec\":{\"tags\":{\"backup\":\"a\"}}}", "", "had-data"));
    assert_true(restore_gives(h, claim, "", "{\"metadata\":{\"name\":\"v\"}}", "volumeName"));
    assert_false(restore_gives(h, datavolume, "", "", "prePopulated"));
    assert_true(restore_gives(h, claim, NULL, NULL, "Allow Velero to list"));
    assert_true(restore_gives(h, datavolume, "", "", "prePopulated"));
    pthread_mutex_lock(&h->api.lock);
    assert_non_null(strstr(h->api.requests,
                           "GET /apis/velero.io/v1/namespaces/velero/podvolumebackups?"
                           "labelSelector=velero.io%2Fpvc-uid%3Du-1 "));
    assert_non_null(strstr(h->api.requests,
                           "GET /api/v1/persistentvolumes?fieldSelector=metadata.name%3Dv "));
    assert_non_null(strstr(h->api.requests, "Authorization: Bearer let-me-in\r\n"));
    pthread_mutex_unlock(&h->api.lock);
}

TEST_WITH(an_invalid_object_fails_only_its_own_call, start_plugin, end_plugin)
{
    Generated__ExecuteRequest req = GENERATED__EXECUTE_REQUEST__INIT;
    struct host *h = *state;
    ProtobufCMessage *ret = NULL;
    struct dc_err err = {0};

    req.item = bytes_of("no JSON");
    assert_int_equal(dc_rpc_call(h->client, &generated__backup_item_action__descriptor,
                                 "Execute", &req.base, TIMEOUT_MS, &ret, NULL, &err),
                     -1);
    assert_non_null(strstr(err.msg, "item: not valid JSON"));
}

int main(void)
{
    (void)signal(SIGPIPE, SIG_IGN); /* A client may disconnect early. */
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
