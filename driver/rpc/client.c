// SPDX-License-Identifier: Apache-2.0
/* rpc/client.c - the gRPC client: channels, certificate rotation and blocking calls. */
#include "rpc/client.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"

/*
 * Idle TLS connections are closed after this time, because gRPC keeps their last plaintext in
 * memory, which may include credentials.
 */
#define IDLE_MS 10000

/* How often certificates are checked for changes while calls are running. */
#define CERT_CHECK_NS (100 * DC_NS_PER_MS)

/* Minimum interval between diagnostic handshakes with a failing server. */
#define DIAGNOSIS_INTERVAL_NS (2 * DC_NS_PER_S)

static int channel_new(const struct dc_rpc_client *client, struct dc_rpc_channel **ret,
                       struct dc_err *err)
{
    dc_autofree struct dc_rpc_channel *ch = calloc(1, sizeof *ch);
    grpc_arg list[DC_RPC_COMMON_ARGS + 5];
    /* Other people's servers, which have no mutual TLS, hang up on frequent keepalive pings. */
    size_t n = dc_rpc_common_args(list, dc_rpc_tls_on(&client->tls) && !client->tls.ca_pem);
    grpc_channel_credentials *creds;

    if (!ch)
        return dc_fail(err, DC_NO_MEMORY, 0, "channel to %s", client->target);
    list[n++] = dc_rpc_int_arg(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    /* Peers are nearby and restart quickly. The default backoff reaches two minutes. */
    list[n++] = dc_rpc_int_arg(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 200);
    list[n++] = dc_rpc_int_arg(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 3000);
    if (dc_rpc_tls_on(&client->tls))
        list[n++] = dc_rpc_int_arg(GRPC_ARG_CLIENT_IDLE_TIMEOUT_MS, IDLE_MS);
    if (client->peer_name)
        list[n++] = (grpc_arg){.type = GRPC_ARG_STRING,
                               .key = (char *)(uintptr_t)GRPC_SSL_TARGET_NAME_OVERRIDE_ARG,
                               .value.string = client->peer_name};
    grpc_channel_args args = {n, list};

    if (dc_rpc_tls_on(&client->tls)) {
        ch->stamp = dc_rpc_tls_stamp(&client->tls);
        if (dc_rpc_client_creds(&client->tls, &creds, err) != 0)
            return -1;
    } else {
        creds = grpc_insecure_credentials_create();
    }
    ch->grpc = grpc_channel_create(client->target, creds, &args);
    grpc_channel_credentials_release(creds);
    ch->refs = 1;
    *ret = dc_steal(ch);
    return 0;
}

static void channel_unref(struct dc_rpc_channel *ch)
{
    if (!ch || --ch->refs > 0)
        return;
    grpc_channel_destroy(ch->grpc);
    free(ch);
}

/* Checks whether the certificates have changed. Rate-limited while other calls are running. */
static bool have_certs_changed(struct dc_rpc_client *client)
{
    uint64_t now = dc_clock_ns();

    if (!dc_rpc_tls_on(&client->tls) ||
        (client->channel->refs > 1 && now - client->certs_checked_ns < CERT_CHECK_NS))
        return false;
    client->certs_checked_ns = now;
    return dc_rpc_tls_stamp(&client->tls) != client->channel->stamp;
}

/*
 * Replaces the channel if the certificates have changed. Keeps the old one if they cannot be
 * loaded, as in the middle of a rotation.
 */
static void refresh_channel(struct dc_rpc_client *client)
{
    struct dc_err ignored = {0};
    struct dc_rpc_channel *fresh;

    if (!have_certs_changed(client))
        return;
    if (channel_new(client, &fresh, &ignored) != 0)
        return;
    channel_unref(client->channel);
    client->channel = fresh;
}

int dc_rpc_channel_get(struct dc_rpc_client *client, struct dc_rpc_channel **ret,
                       struct dc_err *err)
{
    int rc = 0;

    dc_monitor_lock(&client->monitor);
    if (client->channel)
        refresh_channel(client);
    else
        rc = channel_new(client, &client->channel, err);
    if (rc == 0) {
        client->channel->refs++;
        *ret = client->channel;
    }
    dc_monitor_unlock(&client->monitor);
    return rc;
}

void dc_rpc_channel_put(struct dc_rpc_client *client, struct dc_rpc_channel *channel)
{
    dc_monitor_lock(&client->monitor);
    channel_unref(channel);
    dc_monitor_unlock(&client->monitor);
}

static void client_free_at(struct dc_rpc_client **client)
{
    dc_rpc_client_free(*client);
}

static int copy_text(const char *text, char **ret, struct dc_err *err)
{
    if (!text)
        return 0;
    *ret = strdup(text);
    return *ret ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "client");
}

int dc_rpc_client_new(const char *target, const struct dc_rpc_tls *tls,
                      struct dc_rpc_client **ret, struct dc_err *err)
{
    bool is_unix = strncmp(target, "unix:", 5) == 0;

    if (is_unix == dc_rpc_tls_on(tls))
        return dc_fail(
            err, DC_BAD_INPUT, 0, "%s: %s", target,
            is_unix
                ? "TLS applies only to TCP; a Unix socket is protected by its file permissions"
                : "a TCP client needs a TLS directory");
    DC_AUTO(client_free_at) struct dc_rpc_client *client = calloc(1, sizeof *client);
    if (!client)
        return dc_fail(err, DC_NO_MEMORY, 0, "client");
    dc_monitor_init(&client->monitor);
    pthread_mutex_init(&client->diagnosis_lock, NULL);
    if (copy_text(target, &client->target, err) != 0 ||
        copy_text(tls ? tls->dir : NULL, &client->tls_dir, err) != 0 ||
        copy_text(tls ? tls->peer_name : NULL, &client->peer_name, err) != 0)
        return -1;
    client->tls = (struct dc_rpc_tls){client->tls_dir, client->peer_name,
                                      .identity = tls ? tls->identity : NULL,
                                      .ca_pem = tls ? tls->ca_pem : NULL};
    if (channel_new(client, &client->channel, err) != 0)
        return dc_wrap(err, "client of %s", target);
    *ret = dc_steal(client);
    return 0;
}

void dc_rpc_client_free(struct dc_rpc_client *client)
{
    if (!client)
        return;
    dc_rpc_async_stop(client);
    channel_unref(client->channel);
    pthread_mutex_destroy(&client->diagnosis_lock);
    dc_monitor_done(&client->monitor);
    free(client->target);
    free(client->tls_dir);
    free(client->peer_name);
    free(client);
}

bool dc_rpc_client_connected(struct dc_rpc_client *client)
{
    dc_monitor_lock(&client->monitor);
    bool ret = client->channel && grpc_channel_check_connectivity_state(
                                      client->channel->grpc, 0) == GRPC_CHANNEL_READY;
    dc_monitor_unlock(&client->monitor);
    return ret;
}

int dc_rpc_client_explain(struct dc_rpc_client *client, const struct dc_rpc_status *status,
                          struct dc_err *err)
{
    uint64_t now = dc_clock_ns();
    char why[DC_RPC_DIAGNOSIS_MAX];

    /* If the server sent a reason, the handshake worked. The diagnosis is for mutual TLS. */
    if (!dc_rpc_tls_on(&client->tls) || client->tls.ca_pem ||
        status->code != GRPC_STATUS_UNAVAILABLE || status->reason[0])
        return -1;
    pthread_mutex_lock(&client->diagnosis_lock);
    if (client->diagnosis_ns == 0 || now - client->diagnosis_ns > DIAGNOSIS_INTERVAL_NS) {
        if (!dc_rpc_diagnose_handshake(&client->tls, client->target, client->diagnosis))
            client->diagnosis[0] = '\0';
        client->diagnosis_ns = dc_clock_ns();
    }
    memcpy(why, client->diagnosis, sizeof why);
    pthread_mutex_unlock(&client->diagnosis_lock);
    return why[0] ? dc_wrap(err, "%s", why) : -1;
}

int dc_rpc_method_find(const ProtobufCServiceDescriptor *service, const char *name,
                       const ProtobufCMethodDescriptor **ret, struct dc_err *err)
{
    *ret = protobuf_c_service_descriptor_get_method_by_name(service, name);
    return *ret ? 0
                : dc_fail(err, DC_UNSUPPORTED, 0, "%s has no method %s", service->name, name);
}

grpc_call *dc_rpc_call_new(struct dc_rpc_channel *channel, grpc_completion_queue *cq,
                           const ProtobufCServiceDescriptor *service, const char *method,
                           uint32_t timeout_ms)
{
    dc_autofree char *path = dc_asprintf("/%s/%s", service->name, method);

    if (!path)
        return NULL;
    grpc_slice name = dc_rpc_slice(path);
    grpc_call *call = grpc_channel_create_call(channel->grpc, NULL, GRPC_PROPAGATE_DEFAULTS, cq,
                                               name, NULL, dc_rpc_deadline(timeout_ms), NULL);
    grpc_slice_unref(name); /* The call holds its own reference. */
    return call;
}

/* What a unary call sends and receives. */
struct exchange {
    grpc_call *call; /* Owns the memory of the trailing metadata. */
    grpc_byte_buffer *out, *in;
    grpc_metadata_array initial;
    struct dc_rpc_end end;
};

static void exchange_done(struct exchange *x)
{
    if (x->out)
        grpc_byte_buffer_destroy(x->out);
    dc_rpc_wipe_and_free(x->in);
    grpc_metadata_array_destroy(&x->initial);
    dc_rpc_end_done(&x->end);
    if (x->call)
        grpc_call_unref(x->call);
}

static void exchange_run(struct exchange *x, grpc_completion_queue *cq)
{
    struct dc_rpc_tag tag = {0}; /* Only its address is used. */
    const grpc_op ops[] = {
        {.op = GRPC_OP_SEND_INITIAL_METADATA},
        {.op = GRPC_OP_SEND_MESSAGE, .data.send_message.send_message = x->out},
        {.op = GRPC_OP_SEND_CLOSE_FROM_CLIENT},
        {.op = GRPC_OP_RECV_INITIAL_METADATA,
         .data.recv_initial_metadata.recv_initial_metadata = &x->initial},
        {.op = GRPC_OP_RECV_MESSAGE, .data.recv_message.recv_message = &x->in},
        {.op = GRPC_OP_RECV_STATUS_ON_CLIENT,
         .data.recv_status_on_client = {.trailing_metadata = &x->end.trailing,
                                        .status = &x->end.status,
                                        .status_details = &x->end.text}},
    };

    dc_rpc_start_batch(x->call, ops, DC_LEN(ops), &tag);
    (void)grpc_completion_queue_pluck(cq, &tag, gpr_inf_future(GPR_CLOCK_REALTIME), NULL);
}

static int call_on_channel(struct dc_rpc_channel *ch, const ProtobufCServiceDescriptor *service,
                           const char *method, uint32_t timeout_ms, struct exchange *x,
                           struct dc_err *err)
{
    grpc_completion_queue *cq = grpc_completion_queue_create_for_pluck(NULL);

    x->call = dc_rpc_call_new(ch, cq, service, method, timeout_ms);
    if (x->call)
        exchange_run(x, cq);
    grpc_completion_queue_shutdown(cq);
    while (
        grpc_completion_queue_pluck(cq, NULL, gpr_inf_future(GPR_CLOCK_REALTIME), NULL).type !=
        GRPC_QUEUE_SHUTDOWN) {}
    grpc_completion_queue_destroy(cq);
    return x->call ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "call");
}

static int exchange_messages(struct dc_rpc_client *client,
                             const ProtobufCServiceDescriptor *service, const char *name,
                             const ProtobufCMessage *req, uint32_t timeout_ms,
                             struct exchange *x, ProtobufCMessage **ret,
                             struct dc_rpc_status *ret_status, struct dc_err *err)
{
    const ProtobufCMethodDescriptor *method;
    struct dc_rpc_channel *ch;

    if (dc_rpc_method_find(service, name, &method, err) != 0 ||
        dc_rpc_pack(req, &x->out, err) != 0 || dc_rpc_channel_get(client, &ch, err) != 0)
        return -1;
    int rc = call_on_channel(ch, service, method->name, timeout_ms, x, err);
    dc_rpc_channel_put(client, ch);
    if (rc != 0)
        return -1;
    if (dc_rpc_end_read(&x->end, method->name, ret_status, err) != 0)
        return dc_rpc_client_explain(client, ret_status, err);
    if (!x->in)
        return dc_fail(err, DC_INTERNAL, 0, "%s returned OK without a reply", name);
    if (dc_rpc_unpack(method->output, x->in, ret, err) != 0)
        return dc_wrap(err, "reply of %s", name);
    return 0;
}

int dc_rpc_call_status(struct dc_rpc_client *client, const ProtobufCServiceDescriptor *service,
                       const char *method, const ProtobufCMessage *req, uint32_t timeout_ms,
                       ProtobufCMessage **ret, struct dc_rpc_status *ret_status,
                       struct dc_err *err)
{
    DC_AUTO(exchange_done) struct exchange x = {.end.text = grpc_empty_slice()};

    *ret_status = (struct dc_rpc_status){0};
    int rc =
        exchange_messages(client, service, method, req, timeout_ms, &x, ret, ret_status, err);
    /* Report a local failure as a status code too. */
    if (ret_status->code == GRPC_STATUS_OK)
        ret_status->code = dc_err_grpc(err->kind);
    return rc;
}

int dc_rpc_call(struct dc_rpc_client *client, const ProtobufCServiceDescriptor *service,
                const char *method, const ProtobufCMessage *req, uint32_t timeout_ms,
                ProtobufCMessage **ret, int *ret_status, struct dc_err *err)
{
    struct dc_rpc_status status;
    int rc = dc_rpc_call_status(client, service, method, req, timeout_ms, ret, &status, err);

    if (ret_status)
        *ret_status = status.code;
    return rc;
}
