// SPDX-License-Identifier: Apache-2.0
/*
 * cluster/kube/test_real_rules.c - the rules of sim/rules.h in a real cluster, so that the simulation cannot be kinder.
 *
 * What they use of sim.h is made of real requests here. Each rule has a process and a namespace, and all run at once.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "kube/transport.h"
#include "live.h"
#include "sim/core/core.h"
#include "sim/rules.h"

#define AWAIT_MS \
    (3 * SIM_MINUTE) /* a condition that never comes; a busy machine needs a tenth */
#define POLL_MS 200
#define SKIPPED 77

static const char *rule_name;

void sim_fail(const char *format, ...)
{
    SIM_FORMAT(text, format);

    (void)fprintf(stderr, "%s: %s\n", rule_name, text);
    _exit(1);
}

/* --- Requests --- */

struct exchange {
    struct dc_buf body;
    int status;
    bool done;
};

static enum dc_http_take take_body(void *arg, const void *data, size_t len)
{
    return dc_buf_add(&((struct exchange *)arg)->body, data, len) ? DC_HTTP_TAKEN
                                                                  : DC_HTTP_STOP;
}

static void take_end(void *arg, int status, const struct dc_err *err)
{
    struct exchange *x = arg;

    sim_require(err->kind == DC_OK, "%s", err->msg);
    x->status = status;
    x->done = true;
}

static const char *add_part(const char *path, const char *before, const char *value)
{
    dc_autobuf struct dc_buf b = DC_BUF(4096);

    if (!value)
        return path;
    assert_true(dc_buf_addf(&b, "%s%s", path, before) && dc_buf_add_escaped(&b, value, ""));
    return sim_text("%s", b.data);
}

/* The client's own paths know only the kinds that Decant uses. */
static const char *write_path(const struct sim_request *r)
{
    const struct sim_kind *kind = sim_kind_info(r->kind);
    const char *path = sim_text("/%s/%s", kind->group[0] ? "apis" : "api", kind->api_version);

    path = add_part(add_part(path, "/namespaces/", r->ns), "/", kind->plural);
    path = add_part(add_part(path, "/", r->name), "/", r->subresource);
    path = sim_text("%s?limit=%u%s", path, r->limit, r->dry_run ? "&dryRun=All" : "");
    path = add_part(add_part(path, "&labelSelector=", r->label_selector),
                    "&fieldSelector=", r->field_selector);
    return add_part(path, "&continue=", r->page);
}

static void turn_loop(int wait_ms)
{
    struct dc_err err = {0};

    sim_require(dc_loop_step(live_loop, wait_ms, &err) == 0, "%s", err.msg);
}

struct sim_reply sim_send(const struct sim_request *r)
{
    static const char *const verbs[][2] = {
        [DC_KUBE_GET] = {"GET"},
        [DC_KUBE_LIST] = {"GET"},
        [DC_KUBE_CREATE] = {"POST", "application/json"},
        [DC_KUBE_REPLACE] = {"PUT", "application/json"},
        [DC_KUBE_JSON_PATCH] = {"PATCH", "application/json-patch+json"},
        [DC_KUBE_MERGE_PATCH] = {"PATCH", "application/merge-patch+json"},
        [DC_KUBE_DELETE] = {"DELETE", "application/json"},
    };
    const char *const as_user[] = {r->user ? sim_text("Impersonate-User: %s", r->user) : NULL,
                                   NULL};
    struct exchange x = {.body = DC_BUF(16 * DC_MIB)};
    const struct dc_http_events events = {.body = take_body, .done = take_end, .arg = &x};
    const struct dc_kube_send send = {
        .method = verbs[r->verb][0],
        .path = write_path(r),
        .accept = r->metadata_only ? DC_KUBE_ACCEPT_META_LIST : DC_KUBE_ACCEPT,
        .content_type = verbs[r->verb][1],
        .body = r->body ? sim_dump(r->body) : NULL,
        .total_timeout_ms = AWAIT_MS,
        .upgrade = r->user ? as_user : NULL, /* any lines of the header */
    };
    struct dc_http_req *req;
    struct dc_err err = {0};

    if (dc_kube_transport_send(dc_kube_transport_of(live_kube), &send, &events, &req, &err) !=
        0)
        sim_fail("%s", err.msg);
    while (!x.done)
        turn_loop(-1);
    const json_t *body = sim_keep(json_loadb(x.body.data, x.body.len, 0, NULL));
    dc_buf_free(&x.body);
    return (struct sim_reply){.status = x.status, .body = body};
}

const json_t *sim_get(int kind, const char *ns, const char *name)
{
    if (!name)
        return NULL;
    struct sim_reply reply =
        sim_send(&(struct sim_request){.kind = kind, .ns = ns, .name = name});

    sim_require(reply.status == 200 || reply.status == 404, "%s", sim_dump(reply.body));
    return reply.status == 200 ? reply.body : NULL;
}

const json_t *sim_next(int kind, const char *ns, const json_t *after)
{
    const json_t *list =
        sim_send(&(struct sim_request){.verb = DC_KUBE_LIST, .kind = kind, .ns = ns}).body;
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(list, "items"), i, item) {
        sim_put(item, "kind", json_string(sim_kind_info(kind)->name));
        if (!after || strcmp(sim_name(item), sim_name(after)) > 0)
            return item;
    }
    return NULL;
}

uint64_t sim_deadline(uint64_t ms)
{
    return dc_clock_ms() + DC_MIN(ms, AWAIT_MS);
}

void sim_step(uint64_t deadline, const char *awaited, const char *file, int line)
{
    sim_require(dc_clock_ms() < deadline, "%s:%d: this has not come in time: %s", file, line,
                awaited);
    turn_loop(POLL_MS);
}

/* --- The rules --- */

static bool has_volumes(const char *ns)
{
    const json_t *list =
        sim_send(&(struct sim_request){.verb = DC_KUBE_LIST, .kind = DC_KUBE_PV}).body;

    return dc_json_find(json_object_get(list, "items"), "spec.claimRef.namespace", ns);
}

/* Of what others would act on or count. To delete the namespace would cost more than most rules do. */
static void empty_namespace(const char *ns)
{
    static const int kinds[] = {DC_KUBE_STATEFULSET, DC_KUBE_DEPLOYMENT, DC_KUBE_SNAPSHOT,
                                DC_KUBE_PVC,         DC_KUBE_IMPORT,     DC_KUBE_POPULATION,
                                DC_KUBE_BUDGET,      DC_KUBE_POD};

    for (size_t i = 0; i < DC_LEN(kinds); i++)
        sim_each (object, kinds[i], ns)
            sim_send(&(struct sim_request){
                .verb = DC_KUBE_DELETE, .kind = kinds[i], .ns = ns, .name = sim_name(object)});
    sim_await(!has_volumes(ns));
}

static void check_rule(const struct rule *rule)
{
    uint64_t began = dc_clock_ms();

    rule_name = rule->name;
    sim_require(live_set_up(NULL) == 0, "no API server");
    const json_t *ns = sim_create("{kind: Namespace, metadata: {generateName: rules-}}");

    sim_await(sim_get(DC_KUBE_SERVICEACCOUNT, sim_name(ns), "default")); /* pods need it */
    rule->check(
        &(struct rule_place){sim_name(ns), "decant", "decant-wffc", "decant", live_kube});
    printf("ok %s: %" PRIu64 " ms\n", rule->name, dc_clock_ms() - began);
    (void)fflush(stdout);
    empty_namespace(sim_name(ns));
    _exit(0);
}

static int check_rules(const struct rule *rules)
{
    pid_t children[32];
    int failed = 0, status = 0;
    size_t n = 0;

    for (; rules[n].name; n++) {
        assert_true(n < DC_LEN(children));
        children[n] = fork();
        if (children[n] == 0)
            check_rule(&rules[n]);
    }
    for (size_t i = 0; i < n; i++) {
        if (children[i] > 0 && waitpid(children[i], &status, 0) > 0 && status == 0)
            continue;
        (void)fprintf(stderr, "\nFAILED %s: the real cluster does not keep this rule\n",
                      rules[i].name);
        failed = 1;
    }
    return failed;
}

int main(void)
{
    if (!getenv("DECANT_TEST_KUBECONFIG"))
        return SKIPPED;
    (void)setenv("CMOCKA_TEST_ABORT", "1",
                 1); /* else an assertion outside its tests says nothing */
    int failed = check_rules(server_rules);
    failed |= check_rules(workload_rules);
    return check_rules(neighbour_rules) || failed;
}
