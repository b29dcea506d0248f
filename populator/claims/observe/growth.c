// SPDX-License-Identifier: Apache-2.0
/* observe/growth.c - finds out whether, and how far, a PV may exceed its PVC's request. */
#include "observe/growth.h"

#include <string.h>

#include "base/num.h"
#include "runtime/move_names.h"
#include "shared/source_spec/backup_source.h"
#include "shared/volumes/clone_origin.h"
#include "shared/volumes/quota.h"

/*
 * Nobody can know the size that a backup needs on other storage. The size of an exact copy
 * counts as the user's choice, unless its PVC has DC_ANNOTATION_SOURCE_USAGE.
 */
static bool may_exceed_request(const struct dc_observation *s)
{
    const struct dc_observed *o = &s->observed;
    const json_t *spec = dc_observation_source_spec(s);

    if (o->claim.block || o->cache.is_cache_pvc || o->source.single_request)
        return false;
    if (dc_observation_is_exact_copy(s))
        return dc_json_annotation(s->claim, DC_ANNOTATION_SOURCE_USAGE) != NULL;
    return dc_import_reads_backup(spec);
}

/* Returns 0 if the annotation lacks a valid number of that name. */
static uint64_t read_number(const json_t *object, const char *annotation, const char *name)
{
    dc_autojson json_t *numbers =
        json_loads(dc_json_annotation_or_empty(object, annotation), 0, NULL);

    return (uint64_t)DC_MAX(dc_json_int(numbers, name), 0);
}

/* --- The quota --- */

/* How long a temporary PVC may take to appear in the watch cache. */
#define PROMISE_MS 10000

void dc_promise_growth(const struct dc_view *view, const struct dc_observation *s,
                       uint64_t bytes)
{
    const struct dc_obs_claim *u = &s->observed.claim;

    if (bytes <= u->request_bytes)
        return;
    if (!s->observer->promised_growth)
        s->observer->promised_growth = json_object();
    (void)dc_json_put(s->observer->promised_growth, u->uid,
                      json_pack("{ss sI sI}", "namespace", u->ns, "bytes",
                                (json_int_t)(bytes - u->request_bytes), "until",
                                (json_int_t)(view->now_ms + PROMISE_MS)));
}

static uint64_t sum_promised_growth(struct dc_view *view, const struct dc_observation *s)
{
    json_t *promises = s->observer->promised_growth, *promise;
    char name[DC_TEMPORARY_PVC_NAME_SIZE];
    uint64_t sum = 0;
    const char *uid;
    void *next;

    json_object_foreach_safe (promises, next, uid, promise) {
        if ((uint64_t)dc_json_int(promise, "until") <= view->now_ms ||
            dc_view_get(view, DC_KUBE_PVC, view->config->volumes_ns,
                        dc_temporary_pvc_name(uid, name)) ||
            dc_json_str(dc_view_by_uid(view, DC_KUBE_PVC, uid), "spec.volumeName"))
            (void)json_object_del(promises, uid);
        else if (dc_json_text_is(promise, "namespace", s->observed.claim.ns) &&
                 strcmp(uid, s->observed.claim.uid) != 0)
            sum += (uint64_t)dc_json_int(promise, "bytes");
    }
    return sum;
}

/*
 * The reads are not tracked, or every PVC would wake all others in its namespace. A PVC that
 * lacks quota checks again on a timer.
 */
uint64_t dc_observe_max_bytes(const struct dc_view *view, struct dc_observation *s)
{
    DC_AUTO(dc_view_close) struct dc_view quiet = dc_open_untracked_view(view);
    struct dc_obs_growth *g = &s->observed.growth;

    if (g->max_bytes == 0)
        g->max_bytes = dc_quota_get_max_size(&quiet, s->claim, sum_promised_growth(&quiet, s));
    return g->max_bytes;
}

/* --- Observing --- */

/* A team cannot know the size of the next version that a DataSource publishes. */
static void observe_published_size(struct dc_view *view, struct dc_observation *s)
{
    struct dc_observed *o = &s->observed;

    o->growth.follows_source = !o->cache.is_cache_pvc && !o->class.is_static;
    if (o->growth.follows_source && !s->temporary_pvc && o->origin.exists &&
        (o->origin.bytes > o->claim.request_bytes || o->origin.block != o->claim.block))
        (void)dc_observe_max_bytes(view, s);
}

void dc_observe_growth(struct dc_view *view, struct dc_observation *s)
{
    struct dc_obs_growth *g = &s->observed.growth;
    uint64_t count = 0;

    if (dc_is_clone_of_data_source(json_object_get(s->source, "spec"))) {
        observe_published_size(view, s);
        return;
    }
    if (!s->claim || !may_exceed_request(s))
        return;
    (void)dc_parse_u64(dc_json_annotation_or_empty(s->temporary_pvc, DC_ANNOTATION_ENLARGED),
                       &count);
    *g = (struct dc_obs_growth){
        .is_allowed = true,
        .count = (unsigned)count,
        .next = s->entry->growth,
        .source_bytes = read_number(s->claim, DC_ANNOTATION_SOURCE_USAGE, "bytes"),
        .source_inodes = read_number(s->claim, DC_ANNOTATION_SOURCE_USAGE, "inodes"),
    };
    /* A source that needed a larger volume is likely to need one again. */
    if (dc_json_annotation(s->origin_volume, DC_ANNOTATION_ENLARGED))
        g->next.bytes = DC_MAX(g->next.bytes, s->observed.origin.bytes);
    /* XFS allocates inodes as they are needed. */
    if (strcmp(dc_class_fs_type(s->class), "xfs") == 0)
        g->source_inodes = 0;
    /* Applying the quotas reads all PVCs in the namespace. */
    if (s->temporary_pvc ? s->observed.fill.state == DC_FILL_FAILED
                         : g->next.bytes > 0 || g->source_bytes > 0 || g->source_inodes > 0)
        (void)dc_observe_max_bytes(view, s);
}
