// SPDX-License-Identifier: Apache-2.0
/*
 * test_rpc_keepalive.c - long calls to servers that limit pings: one with grpc-go's defaults,
 * as CSI drivers have, and ours.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "rpc/rpc_priv.h"
#include "rpc_fixture.h"

/* Shortens the ping interval from 20 s to 1 s, which is gRPC's minimum. */
#define FASTER   20
#define ARGS_MAX 16

static bool next_client_pings;      /* the next client pings, whatever its settings */
static bool next_server_is_foreign; /* the next server gets none of our settings */

grpc_channel *__real_grpc_channel_create(const char *target, grpc_channel_credentials *creds,
                                         const grpc_channel_args *args);
grpc_channel *__wrap_grpc_channel_create(const char *target, grpc_channel_credentials *creds,
                                         const grpc_channel_args *args);
grpc_server *__real_grpc_server_create(const grpc_channel_args *args, void *reserved);
grpc_server *__wrap_grpc_server_create(const grpc_channel_args *args, void *reserved);

/* Copies the arguments with shortened intervals. */
static grpc_channel_args copy_args(const grpc_channel_args *args, grpc_arg list[ARGS_MAX])
{
    assert_in_range(args->num_args, 1, ARGS_MAX - 2);
    for (size_t i = 0; i < args->num_args; i++) {
        list[i] = args->args[i];
        if (strcmp(list[i].key, GRPC_ARG_KEEPALIVE_TIME_MS) == 0 ||
            strcmp(list[i].key, GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS) == 0)
            list[i].value.integer /= FASTER;
    }
    return (grpc_channel_args){args->num_args, list};
}

grpc_channel *__wrap_grpc_channel_create(const char *target, grpc_channel_credentials *creds,
                                         const grpc_channel_args *args)
{
    grpc_arg list[ARGS_MAX];
    grpc_channel_args copy = copy_args(args, list);

    if (next_client_pings) {
        list[copy.num_args++] = dc_rpc_int_arg(GRPC_ARG_KEEPALIVE_TIME_MS, 20000 / FASTER);
        list[copy.num_args++] = dc_rpc_int_arg(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
    }
    return __real_grpc_channel_create(target, creds, &copy);
}

grpc_server *__wrap_grpc_server_create(const grpc_channel_args *args, void *reserved)
{
    /* The defaults of grpc-go and of this library, but for one strike less, which saves a second. */
    grpc_arg rules[] = {
        dc_rpc_int_arg(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 300000),
        dc_rpc_int_arg(GRPC_ARG_HTTP2_MAX_PING_STRIKES, 1),
    };
    grpc_arg list[ARGS_MAX];
    const grpc_channel_args copy = next_server_is_foreign
                                       ? (grpc_channel_args){DC_LEN(rules), rules}
                                       : copy_args(args, list);

    return __real_grpc_server_create(&copy, reserved);
}

/* A Probe, which lasts until the fixture's gate opens. */
struct long_call {
    struct dc_rpc_client *client;
    struct dc_rpc_async *call;
    struct outcome outcome;
};

static void begin_call(struct long_call *l, struct rpc_fixture *f, const char *tls_dir)
{
    const struct dc_rpc_tls tls = {.dir = tls_dir, .peer_name = "decant-node"};
    int entered = f->entered;
    struct dc_err err = {0};

    *l = (struct long_call){0};
    if (dc_rpc_client_new(f->endpoint, tls_dir ? &tls : NULL, &l->client, &err) != 0)
        fail_msg("%s", err.msg);
    l->call = async_probe(l->client, 0, &l->outcome);
    assert_non_null(l->call);
    assert_true(wait_for(&f->entered, entered + 1));
}

static void end_call(struct long_call *l)
{
    assert_true(wait_for(&l->outcome.done, 1));
    dc_rpc_async_free(l->call);
    dc_rpc_client_free(l->client);
}

static void end_well(struct long_call *l, struct rpc_fixture *f)
{
    assert_int_equal(l->outcome.done, 0);
    f->gate = true;
    end_call(l);
    if (l->outcome.err.kind != DC_OK)
        fail_msg("%s", l->outcome.err.msg);
}

/* A client that pings the driver loses its call. Our calls start earlier and last longer. */
TEST(long_calls_outlast_the_servers_ping_limit)
{
    char dir[] = "/tmp/decant-certs.XXXXXX", node[64], controller[64];
    struct rpc_fixture driver, agent;
    struct long_call to_driver, to_agent, pinging;
    struct dc_err err = {0};

    assert_non_null(mkdtemp(dir));
    assert_int_equal(make_certs(dir), 0);
    snprintf(node, sizeof node, "%s/node", dir);
    snprintf(controller, sizeof controller, "%s/controller", dir);
    next_server_is_foreign = true;
    assert_int_equal(fixture_start(&driver, 2, 2, NULL, &err), 0);
    next_server_is_foreign = false;
    assert_int_equal(fixture_start(&agent, 1, 1, node, &err), 0);

    begin_call(&to_driver, &driver, NULL);
    begin_call(&to_agent, &agent, controller);
    next_client_pings = true;
    begin_call(&pinging, &driver, NULL);
    next_client_pings = false;
    (void)wait_for(&pinging.outcome.done, 1); /* for 5 s, of which it takes 3 */
    end_call(&pinging);
    assert_int_equal(pinging.outcome.err.kind, DC_UNAVAILABLE);

    end_well(&to_driver, &driver);
    end_well(&to_agent, &agent);
    fixture_stop(&driver, 1000);
    fixture_stop(&agent, 1000);
    remove_tree(dir);
}

int main(void)
{
    dc_rpc_init();
    int failed = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return failed;
}
