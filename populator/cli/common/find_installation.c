// SPDX-License-Identifier: Apache-2.0
/* cli/common/find_installation.c - find the namespaces in which Decant is installed. */
#include "cli/common/find_installation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "cli/common/controller_lease.h"

#define NAME       "app.kubernetes.io/name"
#define CONTROLLER "decant-controller"
#define AGENT      "decant-node"

static void add_install(struct cli_installs *i, const json_t *object)
{
    const char *ns = dc_json_text_or_empty(object, "metadata.namespace");

    for (size_t k = 0; k < i->n; k++)
        if (strcmp(i->ns[k], ns) == 0)
            return;
    if (i->n < CLI_INSTALLS_MAX && ns[0])
        i->ns[i->n++] = dc_xstrdup(ns);
}

static void add_pods(struct cli_installs *i, const json_t *pods, const char *program)
{
    const json_t *pod;
    size_t k;

    json_array_foreach (pods, k, pod) {
        const char *name = dc_json_label(pod, NAME);

        if (name && strcmp(name, program) == 0)
            add_install(i, pod);
    }
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

void cli_installs_from_objects(const struct cli_install_objects *t, struct cli_installs *ret)
{
    const json_t *object;
    size_t k;

    *ret = (struct cli_installs){0};
    json_array_foreach (t->deployments, k, object)
        add_install(ret, object);
    add_pods(ret, t->pods, CONTROLLER);
    json_array_foreach (t->leases, k, object)
        if (cli_lease_stale_ms(object, t->now_ms) < 0)
            add_install(ret, object);
    if (ret->n == 0)
        add_pods(ret, t->pods, AGENT);
    ret->search_incomplete = ret->n == 0 && (!t->deployments || !t->pods);
    qsort(ret->ns, ret->n, sizeof *ret->ns, compare_names);
}

void cli_installs_done(struct cli_installs *i)
{
    for (size_t k = 0; k < i->n; k++)
        free(i->ns[k]);
    i->n = 0;
}

char *cli_installs_text(const struct cli_installs *i)
{
    dc_autobuf struct dc_buf text = DC_BUF(4096);

    for (size_t k = 0; k < i->n; k++)
        (void)dc_buf_addf(&text, "%s%s", k == 0 ? "" : k + 1 < i->n ? ", " : " and ", i->ns[k]);
    return dc_buf_steal(&text);
}

int cli_find_installs(struct cli_session *s, const char *ns, struct cli_installs *ret,
                      struct dc_err *err)
{
    const struct dc_kube_request lists[] = {
        {.ref = {.kind = DC_KUBE_DEPLOYMENT, .ns = ns}, .label_selector = NAME "=" CONTROLLER},
        {.ref = {.kind = DC_KUBE_POD, .ns = ns},
         .label_selector = NAME " in (" CONTROLLER "," AGENT ")"},
        {.ref = {.kind = DC_KUBE_LEASE, .ns = ns},
         .field_selector = "metadata.name=" CONTROLLER},
    };
    json_t *found[DC_LEN(lists)] = {0};
    int rc = 0;

    for (size_t i = 0; i < DC_LEN(lists) && rc == 0; i++) {
        struct dc_err why = {0};

        if (cli_list(s, &lists[i], &found[i], &why) == DC_KUBE_UNKNOWN) {
            *err = why;
            rc = -1;
        }
    }
    if (rc == 0)
        cli_installs_from_objects(&(struct cli_install_objects){.deployments = found[0],
                                                                .pods = found[1],
                                                                .leases = found[2],
                                                                .now_ms = dc_clock_wall_ms()},
                                  ret);
    for (size_t i = 0; i < DC_LEN(found); i++)
        json_decref(found[i]);
    return rc;
}

void cli_find_gateway_namespace(struct cli_session *s, const char *url, char *ret, size_t size)
{
    static const char service[] = "https://decant-gateway.";
    DC_AUTO(cli_installs_done) struct cli_installs found = {0};
    struct dc_err ignored = {0};

    (void)snprintf(ret, size, "decant-system");
    if (strncmp(url, service, strlen(service)) == 0) {
        const char *ns = url + strlen(service);
        size_t len = strcspn(ns, "./:");

        if (len > 0 && len < size)
            (void)snprintf(ret, size, "%.*s", (int)len, ns);
    } else if (cli_find_installs(s, NULL, &found, &ignored) == 0 && found.n == 1) {
        (void)snprintf(ret, size, "%s", found.ns[0]);
    }
}

const char *cli_get_volumes_ns(const json_t *deployment)
{
    static const char option[] = "--volumes-namespace=";
    const json_t *container, *arg;
    size_t i, k;

    json_array_foreach (dc_json_at(deployment, "spec.template.spec.containers"), i, container)
        json_array_foreach (json_object_get(container, "args"), k, arg) {
            const char *text = json_string_value(arg);

            if (text && strncmp(text, option, strlen(option)) == 0)
                return text + strlen(option);
        }
    return "decant-volumes";
}
