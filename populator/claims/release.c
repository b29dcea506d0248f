// SPDX-License-Identifier: Apache-2.0
/* claims/release.c - see release.h. */
#include "claims/release.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/json.h"
#include "claims/control.h"
#include "decant/log.h"
#include "runtime/names.h"

#define LOOK_MS 500u
/* For the last Events. */
#define SETTLE_MS 1000u
/* Helm waits 5 minutes for a hook. */
#define PATIENCE_MS 240000u

/* Half-written volumes that their driver has not deleted yet: it may be uninstalled next. */
static size_t count_volumes(const struct dc_control *c)
{
    size_t n = 0;

    for (void *it = dc_kube_cache_first(c->caches.volumes); it;
         it = dc_kube_cache_next(c->caches.volumes, it)) {
        if (!dc_kube_cache_mentions(it, c->config->volumes_ns))
            continue;
        const json_t *claim = dc_json_at(dc_kube_cache_object(it), "spec.claimRef");
        const char *name = dc_json_text_or_empty(claim, "name");

        n += dc_json_text_is(claim, "namespace", c->config->volumes_ns) &&
             strncmp(name, DC_HIDDEN_CLAIM_NAME_PREFIX, strlen(DC_HIDDEN_CLAIM_NAME_PREFIX)) ==
                 0;
    }
    return n;
}

static size_t count_claims(const struct dc_control *c)
{
    size_t n = 0;

    for (const struct dc_entry *e = dc_entry_first(&c->entries); e; e = dc_entry_next(e))
        n++;
    return n;
}

static void on_namespace(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_control *c = arg;

    c->release.call = NULL;
    c->release.asked = reply->answer != DC_KUBE_UNKNOWN;
    c->release.ending = reply->answer == DC_KUBE_DONE && dc_json_is_deleting(reply->body);
}

/* One that is being deleted has to be gone before it can be made anew. */
static void check_namespace(struct dc_control *c)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_GET, .ref = {DC_KUBE_NAMESPACE, NULL, c->config->volumes_ns, NULL}};
    struct dc_err err = {0};

    if (!c->release.call &&
        dc_kube_start(c->kube, &request, on_namespace, c, &c->release.call, &err) != 0)
        dc_log_err(DC_LOG_WARN, "control", "trying again", &err, NULL);
}

void dc_release_abandon(struct dc_control *c)
{
    dc_kube_cancel(c->release.call);
    c->release.call = NULL;
}

void dc_release_check(struct dc_control *c)
{
    struct dc_release *r = &c->release;
    uint64_t now_ms = dc_clock_ms();
    size_t claims = count_claims(c);
    bool idle =
        dc_control_knows(c) && claims == 0 && count_volumes(c) == 0 && !c->runtime->unreleased;

    if (idle && (!r->asked || r->ending))
        check_namespace(c);
    if (!idle || !r->asked || r->ending)
        r->idle_ms = 0;
    else if (r->idle_ms == 0)
        r->idle_ms = now_ms;
    if (r->idle_ms && now_ms - r->idle_ms >= SETTLE_MS) {
        dc_log(DC_LOG_INFO, "control", "all claims that were not filled are let go of");
        dc_loop_stop(c->loop);
    } else if (now_ms - r->begun_ms > PATIENCE_MS && c->runtime->end.kind == DC_OK) {
        struct dc_err err = {0};

        (void)dc_fail(&err, DC_UNAVAILABLE, 0,
                      "%zu claims are not let go of: the log above says what they wait for",
                      claims);
        dc_runtime_fail(c->runtime, &err);
    }
    dc_loop_timer_arm(c->loop, &c->timer, LOOK_MS);
}
