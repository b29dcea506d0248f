// SPDX-License-Identifier: Apache-2.0
/* rpc/server.c - starts a gRPC server and stops it gracefully. */
#include <errno.h>
#include <grpc/grpc_posix.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "rpc/call.h"

/* Number of outstanding grpc_server_request_call() requests. */
#define SLOTS 8
/*
 * Concurrent calls per connection. Limits the number of messages that a peer can make us
 * buffer.
 */
#define STREAMS_MAX 128

/* Time for clients to read their last responses before connections are closed. */
#define LINGER_NS 30000000

static const char unix_scheme[] = "unix://";

static void on_down(struct dc_rpc_tag *tag, bool ok)
{
    struct dc_rpc_server *s = dc_container_of(tag, struct dc_rpc_server, down_tag);

    (void)ok;
    dc_monitor_lock(&s->monitor);
    s->down = true;
    dc_monitor_wake_one(&s->monitor);
    dc_monitor_unlock(&s->monitor);
}

static void *server_main(void *arg)
{
    struct dc_rpc_server *s = arg;

    dc_rpc_loop(s->cq);
    return NULL;
}

static void on_accepted(void *arg, int fd)
{
    struct dc_rpc_server *s = arg;
    grpc_server_credentials *creds = grpc_insecure_server_credentials_create();

    grpc_server_add_channel_from_fd(s->grpc, fd, creds); /* gRPC takes ownership of `fd`. */
    grpc_server_credentials_release(creds);
}

static int check_config(const struct dc_rpc_server_config *config, struct dc_err *err)
{
    bool is_unix = strncmp(config->endpoint, unix_scheme, strlen(unix_scheme)) == 0;

    if (!is_unix && !config->tls.dir)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s: a TCP server needs a TLS directory",
                       config->endpoint);
    if (is_unix && config->tls.dir)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "%s: TLS applies only to TCP; a Unix socket is protected by its file permissions",
            config->endpoint);
    if (config->n_allow_uids > DC_RPC_UIDS_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "%u users may connect to %s: expected at most %d",
                       config->n_allow_uids, config->endpoint, DC_RPC_UIDS_MAX);
    return 0;
}

static int make_workers(struct dc_rpc_server *s, const struct dc_rpc_server_config *config,
                        struct dc_err *err)
{
    unsigned n = config->pool_per_service ? config->n_services : 1;

    s->workers = calloc(n, sizeof(struct dc_rpc_workers *));
    if (!s->workers)
        return dc_fail(err, DC_NO_MEMORY, 0, "server");
    for (; s->n_workers < n; s->n_workers++)
        if (dc_rpc_workers_new(config->workers, config->queue, &s->workers[s->n_workers],
                               err) != 0)
            return -1;
    return 0;
}

static void free_workers(struct dc_rpc_server *s)
{
    while (s->n_workers > 0)
        dc_rpc_workers_free(s->workers[--s->n_workers]);
    free(s->workers);
}

static int server_init(struct dc_rpc_server *s, const struct dc_rpc_server_config *config,
                       struct dc_err *err)
{
    grpc_arg list[DC_RPC_COMMON_ARGS + 4];
    size_t n = 0;

    /* Overrides the common limit, because gRPC uses the first value. */
    if (config->max_request > 0)
        list[n++] =
            dc_rpc_int_arg(GRPC_ARG_MAX_RECEIVE_MESSAGE_LENGTH, (int)config->max_request);
    n += dc_rpc_common_args(list + n, config->tls.dir != NULL);
    dc_monitor_init(&s->monitor);

    list[n++] = dc_rpc_int_arg(GRPC_ARG_MAX_CONCURRENT_STREAMS, STREAMS_MAX);
    /* Fail if the port is already in use. */
    list[n++] = dc_rpc_int_arg(GRPC_ARG_ALLOW_REUSEPORT, 0);
    /* Our clients ping idle calls every 20 s, which the default setting forbids. */
    list[n++] = dc_rpc_int_arg(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 5000);
    grpc_channel_args args = {n, list};

    s->grpc = grpc_server_create(&args, NULL);
    s->cq = grpc_completion_queue_create_for_next(NULL);
    grpc_server_register_completion_queue(s->grpc, s->cq, NULL);
    s->down_tag.fn = on_down;
    s->services = config->services;
    s->n_services = config->n_services;
    s->log_calls = config->log_calls;
    if (config->tls.peer_name) {
        s->peer_name = strdup(config->tls.peer_name);
        if (!s->peer_name)
            return dc_fail(err, DC_NO_MEMORY, 0, "server");
    }
    s->guests = config->guests;
    s->n_guests = config->n_guests;
    if (config->health &&
        dc_rpc_health_new(config->services, config->n_services, &s->health, err) != 0)
        return -1;
    return make_workers(s, config, err);
}

static int listen_tcp(struct dc_rpc_server *s, const struct dc_rpc_server_config *config,
                      struct dc_err *err)
{
    grpc_server_credentials *creds;

    if (dc_rpc_server_tls_new(config->tls.dir, &s->tls, err) != 0 ||
        dc_rpc_server_tls_creds(s->tls, &creds, err) != 0)
        return -1;
    s->port = grpc_server_add_http2_port(s->grpc, config->endpoint, creds);
    grpc_server_credentials_release(creds);
    if (s->port == 0)
        return dc_fail(err, DC_BUSY, 0,
                       "cannot listen on %s: expected a free ADDRESS:PORT of this host",
                       config->endpoint);
    return 0;
}

static int server_listen(struct dc_rpc_server *s, const struct dc_rpc_server_config *config,
                         struct dc_err *err)
{
    if (config->tls.dir)
        return listen_tcp(s, config, err);
    return dc_rpc_unix_listen(config->endpoint + strlen(unix_scheme), config->allow_uids,
                              config->n_allow_uids, &s->listener, err);
}

static int server_run(struct dc_rpc_server *s, struct dc_err *err)
{
    grpc_server_start(s->grpc);
    int rc = pthread_create(&s->thread, NULL, server_main, s);
    if (rc != 0)
        return dc_fail(err, DC_NO_MEMORY, rc, "server thread");
    s->thread_runs = true;
    for (unsigned i = 0; i < SLOTS; i++)
        if (!dc_rpc_call_expect(s))
            return dc_fail(err, DC_NO_MEMORY, 0, "server calls");
    return s->listener ? dc_rpc_unix_serve(s->listener, on_accepted, s, err) : 0;
}

void dc_rpc_server_count_active_call(struct dc_rpc_server *s, int change)
{
    dc_monitor_lock(&s->monitor);
    s->live += (unsigned)change;
    if (s->live == 0)
        dc_monitor_wake_one(&s->monitor);
    dc_monitor_unlock(&s->monitor);
}

void dc_rpc_server_count_allocated_call(struct dc_rpc_server *s, int change)
{
    dc_monitor_lock(&s->monitor);
    s->calls += (unsigned)change;
    if (s->calls == 0)
        dc_monitor_wake_one(&s->monitor);
    dc_monitor_unlock(&s->monitor);
}

/*
 * Also requires all calls to be freed: their events can arrive after gRPC has shut down, and
 * may start batches that need the queue.
 */
static bool is_down(const struct dc_rpc_server *s)
{
    return s->down && s->calls == 0;
}

static bool has_no_active_calls(const struct dc_rpc_server *s)
{
    return s->live == 0;
}

/* Waits until what() returns true. Returns false on timeout. */
static bool wait_until(struct dc_rpc_server *s, bool (*what)(const struct dc_rpc_server *s),
                       uint32_t timeout_ms)
{
    uint64_t until = dc_clock_ns() + timeout_ms * DC_NS_PER_MS;

    dc_monitor_lock(&s->monitor);
    while (!what(s) && dc_monitor_wait_until(&s->monitor, until))
        continue;
    bool holds = what(s);
    dc_monitor_unlock(&s->monitor);
    return holds;
}

/*
 * Lets running calls finish before gRPC shuts down, then pauses briefly. gRPC closes a
 * connection right after its last response, and a client that is writing at that moment would
 * fail without reading it.
 */
static void drain_calls(struct dc_rpc_server *s, uint32_t grace_ms)
{
    atomic_store(&s->closing, true);
    dc_rpc_health_stopping(s->health);
    bool idle = wait_until(s, has_no_active_calls, 0);
    if (!idle && !wait_until(s, has_no_active_calls, grace_ms))
        atomic_store(&s->grace_expired, true);
    bool told = dc_rpc_health_end(s->health);
    if (!atomic_load(&s->grace_expired) && (!idle || told))
        nanosleep(&(struct timespec){.tv_nsec = LINGER_NS}, NULL);
}

/*
 * The order matters: stop calls, then handlers, then events. Cancelling also closes idle
 * connections. Otherwise gRPC waits for the clients, and an idle one polls only every five
 * seconds.
 */
void dc_rpc_server_stop(struct dc_rpc_server *s, uint32_t grace_ms)
{
    if (!s)
        return;
    dc_rpc_unix_stop(s->listener);
    if (s->thread_runs) /* False if startup failed. */
        drain_calls(s, grace_ms);
    dc_rpc_tag_publish(&s->down_tag);
    grpc_server_shutdown_and_notify(s->grpc, s->cq, &s->down_tag);
    grpc_server_cancel_all_calls(s->grpc);
    for (unsigned i = 0; i < s->n_workers; i++)
        dc_rpc_workers_stop(s->workers[i]); /* Stopped pools reject late requests. */
    /* Cannot hang, because all calls are cancelled and all handlers have returned. */
    if (s->thread_runs)
        (void)wait_until(s, is_down, UINT32_MAX);

    grpc_completion_queue_shutdown(s->cq);
    if (s->thread_runs)
        pthread_join(s->thread, NULL);
    else
        dc_rpc_loop(s->cq);
    free_workers(s);
    grpc_server_destroy(s->grpc);
    grpc_completion_queue_destroy(s->cq);
    dc_rpc_server_tls_free(s->tls);
    dc_rpc_health_free(s->health);
    dc_rpc_unix_free(s->listener);
    dc_monitor_done(&s->monitor);
    free(s->peer_name);
    free(s);
}

int dc_rpc_server_start(const struct dc_rpc_server_config *config, struct dc_rpc_server **ret,
                        struct dc_err *err)
{
    if (check_config(config, err) != 0)
        return -1;
    struct dc_rpc_server *s = calloc(1, sizeof *s);
    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "server");
    if (server_init(s, config, err) != 0 || server_listen(s, config, err) != 0) {
        grpc_server_start(s->grpc); /* gRPC requires a start before a shutdown. */
        dc_rpc_server_stop(s, 0);
        return -1;
    }
    if (server_run(s, err) != 0) {
        dc_rpc_server_stop(s, 0);
        return -1;
    }
    *ret = s;
    return 0;
}

void dc_rpc_health_set(struct dc_rpc_server *server, const char *service, bool serving)
{
    if (server->health)
        dc_rpc_health_update(server->health, service, serving);
}

int dc_rpc_server_port(const struct dc_rpc_server *server)
{
    return server->port;
}
