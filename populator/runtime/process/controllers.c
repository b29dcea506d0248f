// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/controllers.c - checks each controller's CRDs and roles, and then starts it.
 */
#include "runtime/process/controllers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/json.h"
#include "decant/log.h"
#include "runtime/crd_owner.h"
#include "runtime/features.h"
#include "runtime/frame/state_metrics.h"
#include "runtime/frame/work_queue.h"

/* Polling interval for a CRD whose changes the watch reports anyway. */
#define ANNOUNCED_MS 3600000

enum controller_state {
    CHECKING,  /* The controller's CRDs are being checked. */
    MISSING,   /* A CRD is not installed. */
    FOREIGN,   /* A CRD belongs to another project. */
    FORBIDDEN, /* The controller's RBAC roles are missing. */
    RUNNING,
};

struct controller_slot {
    struct dc_runtime *runtime;
    const struct dc_controller *controller;
    const void *settings;
    struct dc_work *work; /* Set before `state` becomes RUNNING, for other threads. */
    _Atomic int state;    /* An enum controller_state. */
    /* Index of the kind that is being checked, or that blocks the start. */
    _Atomic size_t kind;
    struct dc_kube_call *call;
    struct dc_loop_timer timer;
};

struct dc_controllers {
    struct dc_runtime *runtime;
    struct dc_listener listener; /* Receives changes of CRDs. */
    size_t n;
    struct controller_slot slots[];
};

static int start_controller(struct controller_slot *s, struct dc_err *err)
{
    if (dc_work_start(s->runtime, s->controller, s->settings, &s->work, err) != 0)
        return -1;
    s->state = RUNNING;
    return 0;
}

static void start_or_fail(struct controller_slot *s)
{
    struct dc_err err = {0};

    if (start_controller(s, &err) != 0)
        dc_runtime_fail(s->runtime, &err);
}

/* --- Checking CRDs and roles --- */

static void keep_controller_off(struct controller_slot *s, enum controller_state state)
{
    static const char *const why[] = {
        [MISSING] = "a controller is disabled, because its CRD is not installed",
        [FOREIGN] = "a controller is disabled, because its CRD belongs to another project",
        [FORBIDDEN] = "a controller is disabled, because its RBAC roles are not installed",
    };
    char name[DC_CRD_NAME_SIZE];

    if ((int)state != s->state)
        dc_log(s->controller->optional ? DC_LOG_INFO : DC_LOG_WARN, "control", why[state],
               {"controller", s->controller->name},
               {"crd", dc_kube_crd_name(s->controller->kinds[s->kind], name)});
    s->state = (int)state;
}

static void check_next_crd(struct controller_slot *s);

/* Whether the response shows that the controller may serve this kind. */
static bool check_crd(struct controller_slot *s, const struct dc_kube_reply *reply)
{
    if (reply->answer == DC_KUBE_DONE &&
        dc_is_our_crd(s->controller->kinds[s->kind], reply->body))
        return true;
    if (reply->answer == DC_KUBE_DENIED && s->controller->optional) {
        /* The permission to read the CRD is installed together with it. */
        keep_controller_off(s, MISSING);
        return false;
    }
    if (reply->answer == DC_KUBE_DENIED) {
        /*
         * The installed RBAC roles may not allow reading this CRD. The watches will show
         * whether the kind exists.
         */
        dc_log_err(DC_LOG_WARN, "control",
                   "cannot determine which project owns a CRD; continuing", &reply->err, NULL);
        return true;
    }
    /* Any other result is an API server failure, which leader election already logs. */
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND)
        keep_controller_off(s, reply->answer == DC_KUBE_DONE ? FOREIGN : MISSING);
    return false;
}

/* Whether the CRD cache agrees with the response, so that the watch will report any change. */
static bool will_watch_report_change(const struct controller_slot *s,
                                     const struct dc_kube_reply *reply)
{
    const struct dc_kube_ref crd = {DC_KUBE_CRD, NULL, dc_name(reply->body), NULL};

    if (reply->answer == DC_KUBE_DONE)
        return dc_json_str(reply->body, "metadata.resourceVersion") &&
               dc_json_text_is(reply->body, "metadata.resourceVersion",
                               dc_caches_version(s->runtime->caches, &crd));
    return reply->answer != DC_KUBE_UNKNOWN &&
           dc_caches_is_crd_missing(s->runtime->caches, s->controller->kinds[s->kind]);
}

static void on_crd(void *arg, const struct dc_kube_reply *reply)
{
    struct controller_slot *s = arg;

    s->call = NULL;
    if (!check_crd(s, reply)) {
        dc_loop_timer_arm(s->runtime->loop, &s->timer,
                          will_watch_report_change(s, reply) ? ANNOUNCED_MS
                                                             : DC_CONTROLLERS_POLL_MS);
        return;
    }
    s->kind++;
    check_next_crd(s);
}

static void on_permission_checked(void *arg, const struct dc_kube_reply *reply)
{
    struct controller_slot *s = arg;

    s->call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND) {
        start_or_fail(s);
        return;
    }
    s->kind = 0;
    if (reply->answer == DC_KUBE_DENIED)
        keep_controller_off(s, FORBIDDEN);
    dc_loop_timer_arm(s->runtime->loop, &s->timer, DC_CONTROLLERS_POLL_MS);
}

/*
 * Check that the controller's roles exist. Uninstalling a Helm release removes them, but leaves
 * its CRDs. The API server authorises a patch before it looks for the object, so 404 means yes.
 */
static void check_permissions(struct controller_slot *s)
{
    const enum dc_kube_kind kind = s->controller->role_kind;
    dc_autojson json_t *no_change = json_object();
    const struct dc_kube_request list = {
        .verb = DC_KUBE_LIST, .ref.kind = kind, .limit = 1, .metadata_only = true};
    const struct dc_kube_request patch = {
        .verb = DC_KUBE_MERGE_PATCH,
        .ref = {kind, s->runtime->config->ns, "permission-check", NULL},
        .body = no_change,
        .dry_run = true};
    struct dc_err err = {0};

    if (dc_kube_start(s->runtime->kube, dc_get_role_verb(kind) == DC_KUBE_LIST ? &list : &patch,
                      on_permission_checked, s, &s->call, &err) != 0)
        dc_runtime_fail(s->runtime, &err);
}

static void check_next_crd(struct controller_slot *s)
{
    char name[DC_CRD_NAME_SIZE];
    struct dc_err err = {0};

    if (s->kind >= s->controller->n_kinds) {
        if (s->controller->optional)
            check_permissions(s);
        else
            start_or_fail(s);
        return;
    }
    const struct dc_kube_request request = {
        .verb = DC_KUBE_GET,
        .ref = {DC_KUBE_CRD, NULL, dc_kube_crd_name(s->controller->kinds[s->kind], name), NULL},
        .metadata_only = true,
    };
    if (dc_kube_start(s->runtime->kube, &request, on_crd, s, &s->call, &err) != 0)
        dc_runtime_fail(s->runtime, &err);
}

static void on_poll_timer(struct dc_loop_timer *t)
{
    struct controller_slot *s = dc_container_of(t, struct controller_slot, timer);

    s->kind = 0;
    check_next_crd(s);
}

/*
 * Exit if another project has taken over one of the controller's CRDs, since a single
 * controller cannot be stopped. It stays off after the restart.
 */
static void end_if_taken_over(const struct controller_slot *s, const json_t *crd)
{
    char name[DC_CRD_NAME_SIZE];
    struct dc_err err = {0};

    for (size_t i = 0; i < s->controller->n_kinds; i++) {
        const enum dc_kube_kind kind = s->controller->kinds[i];

        if (strcmp(dc_kube_crd_name(kind, name), dc_name(crd)) != 0 || dc_is_our_crd(kind, crd))
            continue;
        (void)dc_fail(&err, DC_UNAVAILABLE, 0,
                      "CRD %s was taken over by another project; exiting, to restart without "
                      "the controller %s",
                      name, s->controller->name);
        dc_runtime_fail(s->runtime, &err);
    }
}

static void on_change(struct dc_listener *listener, const struct dc_change *change)
{
    struct dc_controllers *all = dc_container_of(listener, struct dc_controllers, listener);
    char name[DC_CRD_NAME_SIZE];

    /* --release-claims runs no matter who owns the CRDs. */
    if (change->kind != DC_KUBE_CRD || all->runtime->config->release)
        return;
    for (struct controller_slot *s = all->slots; s < all->slots + all->n; s++)
        if (s->state == RUNNING && change->now)
            end_if_taken_over(s, change->now);
        else if (s->timer.armed &&
                 strcmp(dc_kube_crd_name(s->controller->kinds[s->kind], name),
                        dc_name(change->now ? change->now : change->old)) == 0)
            dc_loop_timer_arm(all->runtime->loop, &s->timer, 0);
}

/* --- Starting and stopping --- */

static bool is_disabled(const struct dc_opt_list *disabled, const char *name)
{
    for (size_t i = 0; i < disabled->n; i++)
        if (strcmp(disabled->item[i], name) == 0)
            return true;
    return false;
}

static bool serves_disabled_kind(const struct dc_runtime *rt, const struct dc_controller *c)
{
    for (size_t i = 0; i < c->n_kinds; i++)
        if (!dc_caches_have_kind(rt->caches, c->kinds[i]))
            return true;
    return false;
}

static int start_slot(struct controller_slot *s, struct dc_err *err)
{
    /*
     * A populator-only installation has no permission to get the CRDs of its required
     * controllers. It needs none, because they cannot belong to another project.
     */
    const bool is_populator_only = !dc_caches_have_kind(s->runtime->caches, DC_KUBE_DATAVOLUME);

    if (s->runtime->config->release || s->controller->n_kinds == 0 ||
        (is_populator_only && !s->controller->optional))
        return start_controller(s, err);
    check_next_crd(s);
    return 0;
}

int dc_controllers_start(struct dc_runtime *rt, const struct dc_controller_entry *entries,
                         const struct dc_opt_list *disabled, struct dc_controllers **ret,
                         struct dc_err *err)
{
    struct dc_controllers *all;
    size_t n = 0;

    while (entries[n].controller)
        n++;
    all = dc_xcalloc(1, sizeof *all + n * sizeof *all->slots);
    all->runtime = rt;
    all->listener.changed = on_change;
    dc_caches_listen(rt->caches, &all->listener);
    if (!rt->config->release && dc_caches_watch_kind(rt->caches, DC_KUBE_CRD, err) != 0) {
        dc_controllers_stop(all);
        return -1;
    }
    for (const struct dc_controller_entry *e = entries; e->controller; e++) {
        if (is_disabled(disabled, e->controller->name) ||
            serves_disabled_kind(rt, e->controller) ||
            (rt->config->release && !e->controller->releases))
            continue;
        struct controller_slot *s = &all->slots[all->n++];
        s->runtime = rt;
        s->controller = e->controller;
        s->settings = e->settings;
        s->timer.fire = on_poll_timer;
        if (start_slot(s, err) != 0) {
            dc_controllers_stop(all);
            return -1;
        }
    }
    *ret = all;
    return 0;
}

void dc_controllers_stop(struct dc_controllers *all)
{
    if (!all)
        return;
    dc_caches_unlisten(all->runtime->caches, &all->listener);
    for (size_t i = 0; i < all->n; i++) {
        struct controller_slot *s = &all->slots[i];

        dc_kube_cancel(s->call);
        dc_loop_timer_disarm(s->runtime->loop, &s->timer);
        dc_work_stop(s->work);
    }
    free(all);
}

/* --- Metrics and readiness --- */

void dc_controllers_measure(struct dc_controllers *all)
{
    dc_family_clear(all->runtime->metrics->family[DC_RUNTIME_STUCK_BY_NAMESPACE]);
    for (size_t i = 0; i < all->n; i++) {
        const struct controller_slot *s = &all->slots[i];

        if (s->state != RUNNING)
            continue;
        dc_measure_states(s->work);
        if (s->controller->measure)
            s->controller->measure(s->work->context);
    }
}

static void report_inactive_controller(const struct controller_slot *s, struct dc_buf *ret)
{
    int state = s->state;
    size_t kind = s->kind;
    char name[DC_CRD_NAME_SIZE];

    if (state != MISSING && state != FOREIGN && state != FORBIDDEN)
        dc_buf_addf(ret, "%s: starting\n", s->controller->name);
    else if (kind < s->controller->n_kinds)
        dc_buf_addf(ret, "%s: %s %s\n", s->controller->name,
                    dc_kube_crd_name(s->controller->kinds[kind], name),
                    state == MISSING   ? "is not installed"
                    : state == FOREIGN ? "belongs to another project"
                                       : "is installed without its roles");
}

/*
 * Controllers that are off affect readiness only if none is running, since not every cluster
 * has their CRDs.
 */
void dc_controllers_report_unready(const struct dc_controllers *all, struct dc_buf *ret)
{
    bool any = false;

    for (size_t i = 0; i < all->n; i++) {
        if (all->slots[i].state != RUNNING)
            continue;
        any = true;
        dc_work_report_unready(all->slots[i].work, ret);
    }
    for (size_t i = 0; !any && i < all->n; i++)
        report_inactive_controller(&all->slots[i], ret);
}
