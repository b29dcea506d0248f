// SPDX-License-Identifier: Apache-2.0
/* unit/gateway/test_gateway_agents.c - which agents the gateway connects to. */
#include <poll.h>
#include <stdio.h>

#include "base/time/clock.h"
#include "gateway/agents.h"
#include "gateway/locate_agent.h"
#include "gateway/resolve.h"
#include "lib/test.h"

static uint64_t now_ns;
static unsigned connections, queries;
static char required_name[DC_GW_PEER_NAME_SIZE]; /* By the last connection. */

__typeof__(dc_clock_ns) __wrap_dc_clock_ns;
uint64_t __wrap_dc_clock_ns(void)
{
    return now_ns;
}

__typeof__(getaddrinfo) __real_getaddrinfo, __wrap_getaddrinfo;
int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret)
{
    (void)host;
    return __real_getaddrinfo("127.0.0.1", port, hints, ret);
}

__typeof__(dc_rpc_client_new) __wrap_dc_rpc_client_new;
int __wrap_dc_rpc_client_new(const char *target, const struct dc_rpc_tls *tls,
                             struct dc_rpc_client **ret, struct dc_err *err)
{
    (void)target, (void)err;
    (void)snprintf(required_name, sizeof required_name, "%s", tls->peer_name);
    *ret = NULL;
    connections++;
    return 0;
}

__typeof__(dc_rpc_client_free) __wrap_dc_rpc_client_free;
void __wrap_dc_rpc_client_free(struct dc_rpc_client *client)
{
    (void)client;
    connections--;
}

__typeof__(dc_rpc_async_start) __wrap_dc_rpc_async_start;
int __wrap_dc_rpc_async_start(struct dc_rpc_client *client,
                              const ProtobufCServiceDescriptor *service, const char *method,
                              const ProtobufCMessage *req, uint32_t timeout_ms,
                              const struct dc_rpc_events *events, struct dc_rpc_async **ret,
                              struct dc_err *err)
{
    (void)client, (void)service, (void)method, (void)req;
    (void)timeout_ms, (void)events, (void)ret;
    queries++;
    return dc_fail(err, DC_NOT_FOUND, 0, "no such upload");
}

/* Returns the number of agents that were queried. */
static unsigned find_upload(struct dc_gw_agents *all, const struct dc_gw_location *location,
                            const char *upload)
{
    Decant__V1alpha1__UploadState *state = NULL;
    struct dc_gw_agent *agent = NULL;
    struct dc_err err = {0};

    queries = 0;
    assert_int_equal(dc_gw_agents_find(all, location, upload, "", &agent, &state, &err), -1);
    assert_int_equal(err.kind, DC_NOT_FOUND);
    return queries;
}

TEST(unused_agent_connections_expire)
{
    static const struct dc_opt_list names = {.item = {"agents.example:1"}, .n = 1};
    static const struct dc_gw_location worker, node = {.agent = "127.0.0.1:3"};
    struct dc_gw_agents *all = dc_gw_agents_new(&names, "workers.example:2", "");
    struct dc_gw_agent *held;
    struct dc_err err = {0};

    assert_int_equal(find_upload(all, NULL, "ns/a"), 2);
    assert_int_equal(find_upload(all, &worker, "ns/b"), 1);
    assert_int_equal(find_upload(all, &node, "ns/c"), 1);
    assert_int_equal(dc_gw_agents_get_by_address(all, "127.0.0.1:4", "", &held, &err), 0);
    assert_int_equal(connections, 5);

    /* The node agent from DNS, the held connection and the new worker pod remain. */
    now_ns += 61 * DC_NS_PER_S;
    assert_int_equal(find_upload(all, &worker, "ns/d"), 1);
    assert_int_equal(connections, 3);
    dc_gw_agent_unref(all, held);
    assert_int_equal(find_upload(all, &worker, "ns/d"), 1);
    assert_int_equal(connections, 2);
    dc_gw_agents_free(all);
}

/* Pods in the host's network share addresses, and can take over each other's ports. */
TEST(a_connection_requires_the_name_of_the_uploads_agent)
{
    static const struct dc_opt_list names;
    static const struct dc_gw_location first = {.agent = "127.0.0.1:3",
                                                .agent_name = "plugin.acme.decant-node"},
                                       second = {.agent = "127.0.0.1:3",
                                                 .agent_name = "plugin.zeta.decant-node"};
    struct dc_gw_agents *all = dc_gw_agents_new(&names, NULL, "");

    assert_int_equal(find_upload(all, &first, "ns/a"), 1);
    assert_string_equal(required_name, first.agent_name);
    assert_int_equal(find_upload(all, &second, "ns/b"), 1);
    assert_string_equal(required_name, second.agent_name);
    dc_gw_agents_free(all);
}

/* --- Waiting for an upload's agent --- */

static unsigned status_reads;

__typeof__(poll) __wrap_poll;
int __wrap_poll(struct pollfd *fds, nfds_t n, int ms)
{
    (void)fds, (void)n;
    now_ns += (uint64_t)ms * DC_NS_PER_MS;
    return 0;
}

static int get_upload_without_node(void *arg, enum dc_gw_kind kind, const char *name,
                                   json_t **ret, struct dc_err *err)
{
    (void)arg, (void)kind, (void)name, (void)err;
    status_reads++;
    *ret = json_object();
    return 0;
}

/* Retries for `ms`, and then until the Upload has been read again. Returns that extra time. */
static uint64_t wait_for_agent(uint64_t ms)
{
    static const struct dc_gw_objects objects = {.get = get_upload_without_node};
    const struct dc_gw_upload_ref wanted = {
        .objects = &objects, .upload = "ns/a", .fill_id = ""};
    const uint64_t ready_ns = now_ns + ms * DC_NS_PER_MS;
    Decant__V1alpha1__UploadState *state;
    struct dc_gw_agent *agent;
    struct dc_gw_locator l;

    dc_gw_locator_init(&l, &wanted);
    status_reads = 0;
    do {
        dc_gw_locator_pause(&l);
        assert_int_equal(dc_gw_locate(&l, &agent, &state, &(struct dc_err){0}), -1);
    } while (l.status_read_ns < ready_ns);
    return (now_ns - ready_ns) / DC_NS_PER_MS;
}

TEST(a_short_wait_ends_promptly_and_a_long_one_spares_the_api_server)
{
    for (uint64_t ms = 100; ms <= 1500; ms += 100)
        assert_in_range(wait_for_agent(ms), 0, 200);
    assert_in_range(wait_for_agent(300000), 0, 1200);
    assert_in_range(status_reads, 1, 360);
}
