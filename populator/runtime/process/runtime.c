// SPDX-License-Identifier: Apache-2.0
/* runtime/process/runtime.c - creates and frees the state that all controllers share. */
#include "runtime/process/runtime.h"

#include <arpa/inet.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "rpc/rpc.h"
#include "runtime/names.h"

#define TRIM_MS 5000

/*
 * glibc automatically releases only the top of the heap, but memory freed after a burst of PVCs
 * is scattered across it.
 */
static void trim_heap(struct dc_loop_timer *t)
{
    struct dc_runtime *rt = dc_container_of(t, struct dc_runtime, trim);

    if (!rt->settled)
        dc_rpc_release_startup_memory();
    rt->settled = true;
    (void)malloc_trim(0);
    dc_loop_timer_arm(rt->loop, t, TRIM_MS);
}

static void on_event_failed(void *arg, const struct dc_err *err)
{
    (void)arg;
    dc_log_err(DC_LOG_WARN, "control", "cannot write an Event", err, NULL);
}

/* --- Certificates --- */

/*
 * DNS names of the gateway's Services: for users, for the API server, and for CDI's clients,
 * which may omit .svc (deploy/cdi/virtctl).
 */
#define SERVICE_NAMES                                                                        \
    "DNS:decant-gateway.%s.svc,DNS:decant-upload-api.%s.svc,DNS:cdi-uploadproxy.%s.svc,DNS:" \
    "cdi-uploadproxy.%s"

/*
 * Return the gateway's subject alternative names: its Services and the host of --upload-url. A
 * host that is neither a DNS name nor an IP address is omitted, and needs a custom certificate.
 */
static char *make_gateway_dns_names(const struct dc_runtime_config *config)
{
    const char *host = config->upload_url ? strstr(config->upload_url, "://") : NULL;
    const char *ns = config->ns;
    bool six = host && host[3] == '[';
    dc_autofree char *name = NULL;
    struct in6_addr ignored;

    host = host ? host + 3 + six : "";
    size_t len =
        strspn(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-");
    name = dc_xstrndup(host, six ? strcspn(host, "]") : len);
    bool address = inet_pton(six ? AF_INET6 : AF_INET, name, &ignored) == 1;
    if (!name[0] || (six && !address))
        return dc_xasprintf(SERVICE_NAMES, ns, ns, ns, ns);
    return dc_xasprintf(SERVICE_NAMES ",%s:%s", ns, ns, ns, ns, address ? "IP" : "DNS", name);
}

static void on_public_ca(void *arg, const char *ca)
{
    dc_caches_set_gateway_ca(arg, ca);
}

static int start_certs(struct dc_runtime *rt, struct dc_err *err)
{
    if (rt->config->tls_dir)
        return 0;
    if (dc_rpc_identity_new(&rt->identity, err) != 0)
        return -1;
    rt->public_names = make_gateway_dns_names(rt->config);
    const struct dc_certs_spec spec = {
        .loop = rt->loop,
        .kube = rt->kube,
        .ns = rt->config->ns,
        .lifetimes = rt->config->lifetimes,
        .watches = true,
        .public_names = rt->public_names,
        .serves_metrics = rt->config->https != NULL,
        .identity = rt->identity,
        .on_public_ca = on_public_ca,
        .arg = rt->caches,
    };
    rt->certs = dc_certs_new(&spec);
    return 0;
}

struct dc_rpc_tls dc_runtime_tls(const struct dc_runtime *rt)
{
    return (struct dc_rpc_tls){.dir = rt->config->tls_dir, .identity = rt->identity};
}

/* --- Leader election and shutdown --- */

static void on_elected(void *arg)
{
    struct dc_runtime *rt = arg;

    if (rt->certs)
        dc_certs_start_rotation(rt->certs);
}

void dc_runtime_fail(struct dc_runtime *rt, const struct dc_err *err)
{
    rt->end = *err;
    dc_loop_stop(rt->loop);
}

static void end_process(void *arg, const struct dc_err *err)
{
    dc_runtime_fail(arg, err);
}

static int start_leader(struct dc_runtime *rt, struct dc_err *err)
{
    const struct dc_leader_spec spec = {
        .loop = rt->loop,
        .events = rt->events,
        .server = rt->config->server,
        .ns = rt->config->ns,
        .instance = rt->config->instance,
        .duration_ms = (uint32_t)rt->config->lease_s * 1000,
        .takes_over = rt->config->release,
        .leads = on_elected,
        .ended = end_process,
        .arg = rt,
    };

    return dc_leader_start(&rt->leader, rt->kube, &spec, err);
}

bool dc_runtime_is_leader(const struct dc_runtime *rt)
{
    return dc_leader_leads(&rt->leader) && rt->end.kind == DC_OK;
}

static void on_resigned(void *arg)
{
    const struct dc_runtime *rt = arg;

    dc_loop_stop(rt->loop);
}

void dc_runtime_resign(struct dc_runtime *rt)
{
    rt->ending = true;
    dc_leader_resign(&rt->leader, on_resigned, rt);
}

int dc_runtime_get_exit_error(const struct dc_runtime *rt, struct dc_err *err)
{
    if (rt->end.kind == DC_OK)
        return 0;
    *err = rt->end;
    return -1;
}

/* --- Starting and stopping --- */

static int start_shared_services(struct dc_runtime *rt, struct dc_err *err)
{
    const struct dc_kube_events_spec events = {
        .component = DC_CONTROLLER,
        .instance = rt->config->instance,
        .failed = on_event_failed,
    };

    rt->caches = dc_caches_new(rt);
    dc_caches_on_etcd_restore(rt->caches, end_process, rt);
    if (dc_runtime_metrics_new(&rt->metrics, err) != 0)
        return -1;
    dc_kube_on_exchange(rt->kube, dc_runtime_metrics_api, rt->metrics);
    rt->events = dc_kube_events_new(rt->kube, &events);
    if (start_certs(rt, err) != 0)
        return -1;
    return start_leader(rt, err);
}

int dc_runtime_new(const struct dc_runtime_config *config, struct dc_loop *loop,
                   struct dc_kube *kube, struct dc_runtime **ret, struct dc_err *err)
{
    struct dc_runtime *rt = dc_xcalloc(1, sizeof *rt);

    *rt = (struct dc_runtime){.config = config,
                              .loop = loop,
                              .kube = kube,
                              .generic_agent_names = json_object(),
                              .trim.fire = trim_heap};
    dc_loop_timer_arm(loop, &rt->trim, TRIM_MS);
    if (start_shared_services(rt, err) != 0) {
        dc_runtime_free(rt);
        return -1;
    }
    *ret = rt;
    return 0;
}

void dc_runtime_free(struct dc_runtime *rt)
{
    if (!rt)
        return;
    dc_loop_timer_disarm(rt->loop, &rt->trim);
    dc_caches_free(rt->caches);
    dc_leader_end(&rt->leader);
    dc_certs_free(rt->certs);
    json_decref(rt->generic_agent_names);
    free(rt->public_names);
    dc_rpc_identity_free(rt->identity);
    dc_kube_events_free(rt->events);
    dc_kube_on_exchange(rt->kube, NULL, NULL);
    dc_runtime_metrics_free(rt->metrics);
    free(rt);
}
