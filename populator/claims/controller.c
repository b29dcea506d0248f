// SPDX-License-Identifier: Apache-2.0
/* claims/controller.c - see controller.h. */
#include "claims/controller.h"

#include "base/clock.h"
#include "base/num.h"
#include "claims/control.h"
#include "claims/hidden_claim.h"
#include "runtime/runtime.h"

/* --- Options --- */

static struct dc_opt *add_options(struct dc_opt *o, void *settings)
{
    struct dc_claims_settings *s = settings;

    *o++ = (struct dc_opt){
        .name = "direct-driver",
        .kind = DC_OPT_LIST,
        .value = &s->agents.direct_drivers,
        .arg = "NAME",
        .help =
            "CSI driver whose node plugin the agents may call directly, in addition to those "
            "that are known to allow it. Volumes of other drivers are filled by worker pods. "
            "May be repeated. Default: none."};
    *o++ = (struct dc_opt){
        .name = "listed-drivers-only",
        .kind = DC_OPT_FLAG,
        .value = &s->agents.listed_only,
        .help = "Let the agents call no other CSI drivers than those of --direct-driver. "
                "Default: off."};
    *o++ = (struct dc_opt){
        .name = "plain-http-registry",
        .kind = DC_OPT_LIST,
        .value = &s->agents.plain_registries,
        .arg = "HOST[:PORT]",
        .help = "Container registry that Imports may read without TLS, such as "
                "registry.example.org:5000. Others on the network can then read passwords and "
                "change images. May be repeated. Default: none."};
    *o++ = (struct dc_opt){
        .name = "copy-label",
        .kind = DC_OPT_LIST,
        .value = &s->copy_labels,
        .arg = "KEY",
        .help = "Label to copy from a claim to its hidden claim, for drivers and policies that "
                "read labels. May be repeated. Default: none."};
    *o++ = (struct dc_opt){
        .name = "copy-annotation",
        .kind = DC_OPT_LIST,
        .value = &s->copy_annotations,
        .arg = "KEY",
        .help =
            "Annotation to copy from a claim to its hidden claim, for example one that the "
            "Secret templates of a storage class refer to. May be repeated. Default: none."};
    *o++ = (struct dc_opt){.name = "upload-token-seconds",
                           .kind = DC_OPT_U64,
                           .value = &s->token_s,
                           .arg = "N",
                           .min = 10,
                           .max = 86400,
                           .help = "Lifetime of an upload token. It is renewed after half of "
                                   "that time. Default: 3600."};
    return o;
}

static int check_copied(const char *option, const struct dc_opt_list *keys, struct dc_err *err)
{
    for (size_t i = 0; i < keys->n; i++)
        if (dc_hidden_claim_check_copied(keys->item[i], err) != 0)
            return dc_wrap(err, "%s", option);
    return 0;
}

static int check_options(const void *settings, struct dc_err *err)
{
    const struct dc_claims_settings *s = settings;

    if (check_copied("--copy-label", &s->copy_labels, err) != 0)
        return -1;
    return check_copied("--copy-annotation", &s->copy_annotations, err);
}

/* --- What is told of it --- */

static void count_queue(const struct dc_queue *q, struct dc_control_state *s)
{
    uint64_t now_ms = dc_clock_ms();

    for (const struct dc_queue_item *i = q->ready.first; i; i = i->next)
        s->ready++;
    for (const struct dc_queue_item *i = q->delayed.first; i; i = i->next)
        s->delayed++;
    if (q->ready.first)
        s->oldest_ms = now_ms - DC_MIN(now_ms, q->ready.first->since_ms);
}

static void count_agents(const struct dc_kube_cache *pods, struct dc_control_state *s)
{
    struct dc_agent_pod pod;

    for (void *it = dc_kube_cache_first(pods); it; it = dc_kube_cache_next(pods, it)) {
        s->agents++;
        s->agents_ready += dc_agent_pod_ready(dc_kube_cache_object(it), &pod);
    }
}

static void measure(void *controller)
{
    struct dc_control *c = controller;
    struct dc_control_state s = {0};

    for (const struct dc_entry *e = dc_entry_first(&c->entries); e; e = dc_entry_next(e))
        s.claims[dc_status_phase(e)]++;
    count_queue(&c->queue, &s);
    count_agents(c->caches.pods, &s);
    dc_control_metrics_state(c->metrics, &s);
}

static void report_unready(const void *controller, struct dc_buf *ret)
{
    const struct dc_control *c = controller;
    unsigned synced = c->synced;

    if (synced < DC_WATCHES_NEEDED)
        dc_buf_addf(ret, "%u of %d watches have their first list\n", synced,
                    (int)DC_WATCHES_NEEDED);
}

/* --- Started and stopped --- */

static int start(struct dc_runtime *rt, const void *settings, void **ret, struct dc_err *err)
{
    struct dc_control *c;

    if (dc_control_new(rt, settings, &c, err) != 0)
        return -1;
    *ret = c;
    return 0;
}

static void stop(void *controller)
{
    dc_control_free(controller);
}

static const enum dc_kube_kind kinds[] = {DC_KUBE_IMPORT, DC_KUBE_CLONE, DC_KUBE_UPLOAD};

const struct dc_controller dc_claims_controller = {
    .name = "claims",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .releases = true,
    .add_options = add_options,
    .check_options = check_options,
    .start = start,
    .report_unready = report_unready,
    .measure = measure,
    .stop = stop,
};
