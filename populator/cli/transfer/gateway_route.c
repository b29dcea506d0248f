// SPDX-License-Identifier: Apache-2.0
/* cli/transfer/gateway_route.c - chooses the gateway's address, and the CAs that verify it. */
#include "cli/transfer/gateway_route.h"

#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/system/required_memory.h"
#include "cli/common/find_installation.h"
#include "cli/common/wait.h"

bool cli_route_check_options(const struct cli_settings *s)
{
    if (!s->forward || !s->url)
        return true;
    fprintf(stderr, "%s: --forward cannot be combined with --url\n", s->command);
    return false;
}

char *cli_route_make_url(const struct cli_settings *s, const char *path)
{
    size_t length = strlen(s->url);

    while (length > 0 && s->url[length - 1] == '/')
        length--;
    return dc_xasprintf("%.*s%s", (int)length, s->url, path);
}

static bool uses_port_forward(const struct cli_gateway_route *r)
{
    return r->session->settings->forward || r->is_unreachable;
}

int cli_route_prepare(struct cli_gateway_route *r, const char *url, struct dc_err *err)
{
    const struct cli_settings *s = r->session->settings;
    char ns[254];

    if (!uses_port_forward(r) || cli_route_get_address(r))
        return 0;
    cli_route_done(r);
    if (s->gateway_ns)
        (void)snprintf(ns, sizeof ns, "%s", s->gateway_ns);
    else
        cli_find_gateway_namespace(r->session, url, ns, sizeof ns);
    return cli_forward_open(r->session, s, ns, &r->forward, err);
}

const char *cli_route_get_address(const struct cli_gateway_route *r)
{
    return r->forward ? cli_forward_get_address(r->forward) : NULL;
}

const char *cli_route_choose_ca(const struct cli_gateway_route *r, const char *cluster_ca)
{
    return r->session->settings->ca_file || r->uses_system_cas ? NULL : cluster_ca;
}

bool cli_route_fall_back_to_port_forward(struct cli_gateway_route *r)
{
    if (uses_port_forward(r) || r->session->settings->url)
        return false;
    cli_notify(r->session, "the gateway is not reachable directly; using kubectl port-forward");
    r->is_unreachable = true;
    return true;
}

bool cli_route_fall_back_to_system_cas(struct cli_gateway_route *r, const char *cluster_ca,
                                       const struct dc_err *why)
{
    if (dc_err_problem(why) != DC_PROBLEM_UNTRUSTED_CA || !cli_route_choose_ca(r, cluster_ca))
        return false;
    r->uses_system_cas = true;
    return true;
}

void cli_route_done(struct cli_gateway_route *r)
{
    cli_forward_close(dc_steal(r->forward));
}
