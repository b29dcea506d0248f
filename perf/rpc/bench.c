// SPDX-License-Identifier: Apache-2.0
/* perf/rpc/bench.c - one side of a measurement: serve GetPluginInfo, or call it as fast as it goes. */
#include <inttypes.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "proto/csi.pb-c.h"
#include "rpc/rpc.h"

#define SAMPLES_MAX 4000000u
#define CALLERS_MAX 256u

static int info(void *service, struct dc_rpc_call *call, const ProtobufCMessage *req,
                ProtobufCMessage *reply, struct dc_err *err)
{
    Csi__V1__GetPluginInfoResponse *r = (Csi__V1__GetPluginInfoResponse *)reply;

    (void)service, (void)call, (void)req;
    r->name = strdup("csi.decant.dev");
    r->vendor_version = strdup("1");
    return r->name && r->vendor_version ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "reply");
}

static int serve(const char *endpoint, const char *tls_dir, const sigset_t *stop)
{
    const struct dc_rpc_method methods[] = {
        {.name = "GetPluginInfo", .unary = info, .quick = true}, {0}};
    const struct dc_rpc_service service = {&csi__v1__identity__descriptor, methods, NULL};
    const struct dc_rpc_server_config config = {.endpoint = endpoint,
                                                .tls.dir = tls_dir,
                                                .services = &service,
                                                .n_services = 1,
                                                .workers = 64,
                                                .queue = 128,
                                                .health = true};
    struct dc_rpc_server *server;
    struct dc_err err = {0};
    int sig;

    if (dc_rpc_server_start(&config, &server, &err) != 0) {
        (void)fprintf(stderr, "bench: %s\n", err.msg);
        return 1;
    }
    (void)printf("%d\n", dc_rpc_server_port(server));
    (void)fflush(stdout);
    (void)sigwait(stop, &sig);
    dc_rpc_server_stop(server, 1000);
    return 0;
}

struct load {
    struct dc_rpc_client *client;
    uint64_t from_ns, until_ns; /* what begins between them counts */
    _Atomic unsigned n;
    _Atomic bool failed;
    uint32_t *us; /* SAMPLES_MAX */
    sem_t ended;  /* callers without a thread */
};

static void count_call(struct load *l, uint64_t begin)
{
    unsigned at = begin >= l->from_ns ? l->n++ : SAMPLES_MAX;

    if (at < SAMPLES_MAX)
        l->us[at] = (uint32_t)((dc_clock_ns() - begin) / 1000);
}

/* --- A thread for each caller --- */

static void *caller_main(void *arg)
{
    struct load *l = arg;
    const Csi__V1__GetPluginInfoRequest req = CSI__V1__GET_PLUGIN_INFO_REQUEST__INIT;

    for (;;) {
        struct dc_err err = {0};
        ProtobufCMessage *reply;
        uint64_t begin = dc_clock_ns();

        if (begin >= l->until_ns || l->failed)
            return NULL;
        if (dc_rpc_call(l->client, &csi__v1__identity__descriptor, "GetPluginInfo", &req.base,
                        10000, &reply, NULL, &err) != 0) {
            (void)fprintf(stderr, "bench: %s\n", err.msg);
            l->failed = true;
            return NULL;
        }
        protobuf_c_message_free_unpacked(reply, NULL);
        count_call(l, begin);
    }
}

static void call_in_threads(struct load *l, unsigned callers)
{
    pthread_t threads[CALLERS_MAX];
    unsigned n = 0;

    while (n < callers && pthread_create(&threads[n], NULL, caller_main, l) == 0)
        n++;
    if (n < callers)
        l->failed = true;
    for (unsigned i = 0; i < n; i++)
        (void)pthread_join(threads[i], NULL);
}

/* --- Without threads, as controller and gateway call --- */

struct caller {
    struct load *load;
    uint64_t begin;
};

static void call_next(struct caller *c);

static void on_reply(void *arg, ProtobufCMessage *reply)
{
    (void)arg;
    protobuf_c_message_free_unpacked(reply, NULL);
}

static void on_done(void *arg, const struct dc_err *err)
{
    struct caller *c = arg;

    if (err->kind != DC_OK) {
        (void)fprintf(stderr, "bench: %s\n", err->msg);
        c->load->failed = true;
    }
    count_call(c->load, c->begin);
    call_next(c);
}

static void call_next(struct caller *c)
{
    const Csi__V1__GetPluginInfoRequest req = CSI__V1__GET_PLUGIN_INFO_REQUEST__INIT;
    const struct dc_rpc_events events = {
        .message = on_reply, .done = on_done, .arg = c, .unary = true};
    struct load *l = c->load;
    struct dc_rpc_async *call = NULL;
    struct dc_err err = {0};

    c->begin = dc_clock_ns();
    if (c->begin < l->until_ns && !l->failed &&
        dc_rpc_async_start(l->client, &csi__v1__identity__descriptor, "GetPluginInfo",
                           &req.base, 10000, &events, &call, &err) != 0)
        l->failed = true;
    if (!call)
        (void)sem_post(&l->ended);
    dc_rpc_async_free(call);
}

static void call_async(struct load *l, unsigned callers)
{
    struct caller all[CALLERS_MAX];

    (void)sem_init(&l->ended, 0, 0);
    for (unsigned i = 0; i < callers; i++) {
        all[i].load = l;
        call_next(&all[i]);
    }
    for (unsigned i = 0; i < callers; i++)
        (void)sem_wait(&l->ended);
}

/* --- The whole --- */

static int by_value(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

    return (x > y) - (x < y);
}

/* One line: calls a second, p50 and p99 in microseconds. */
static int load(const char *target, const char *tls_dir, unsigned callers, uint64_t seconds)
{
    const struct dc_rpc_tls tls = {.dir = tls_dir, .peer_name = "decant-node"};
    struct load l = {.us = calloc(SAMPLES_MAX, sizeof *l.us)};
    struct dc_err err = {0};

    if (!l.us || callers > CALLERS_MAX ||
        dc_rpc_client_new(target, tls_dir ? &tls : NULL, &l.client, &err) != 0) {
        (void)fprintf(stderr, "bench: %s\n", err.msg);
        return 1;
    }
    l.from_ns = dc_clock_ns() + DC_NS_PER_S / 2;
    l.until_ns = l.from_ns + seconds * DC_NS_PER_S;
    const char *how = getenv("CALLERS");
    (how && strcmp(how, "async") == 0 ? call_async : call_in_threads)(&l, callers);
    unsigned have = l.n < SAMPLES_MAX ? l.n : SAMPLES_MAX;
    bool ok = !l.failed && have > 0;
    if (ok) {
        qsort(l.us, have, sizeof *l.us, by_value);
        (void)printf("%" PRIu64 " %u %u\n", l.n / seconds, l.us[have / 2],
                     l.us[have - 1 - have / 100]);
    }
    dc_rpc_client_free(l.client);
    free(l.us);
    return ok ? 0 : 1;
}

int main(int argc, char **argv)
{
    sigset_t stop;
    int rc = 2;

    (void)sigemptyset(&stop);
    (void)sigaddset(&stop, SIGTERM);
    (void)pthread_sigmask(SIG_BLOCK, &stop, NULL);
    (void)signal(SIGPIPE, SIG_IGN);
    dc_rpc_init();
    if (argc >= 3 && strcmp(argv[1], "serve") == 0)
        rc = serve(argv[2], argc > 3 ? argv[3] : NULL, &stop);
    else if (argc >= 5 && strcmp(argv[1], "load") == 0)
        rc = load(argv[2], argc > 5 ? argv[5] : NULL, (unsigned)strtoul(argv[3], NULL, 10),
                  strtoul(argv[4], NULL, 10));
    else
        (void)fprintf(stderr,
                      "usage: bench serve ENDPOINT [TLS-DIR]\n"
                      "       [CALLERS=async] bench load TARGET CALLERS SECONDS [TLS-DIR]\n");
    dc_rpc_exit();
    return rc;
}
