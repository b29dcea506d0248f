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

/* A team cannot know the size of the next version that a DataSource publishes. */
static void observe_published_size(struct dc_view *view, struct dc_observation *s)
{
    struct dc_observed *o = &s->observed;

    o->growth.follows_source = !o->cache.is_cache_pvc && !o->class.is_static;
    if (o->growth.follows_source && !s->temporary_pvc && o->origin.exists &&
        (o->origin.bytes > o->claim.request_bytes || o->origin.block != o->claim.block))
        o->growth.max_bytes = dc_quota_get_max_size(view, s->claim);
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
    /* Reading the quotas makes the PVC depend on all others in its namespace. */
    if (s->temporary_pvc ? s->observed.fill.state == DC_FILL_FAILED
                         : g->next.bytes > 0 || g->source_bytes > 0 || g->source_inodes > 0)
        g->max_bytes = dc_quota_get_max_size(view, s->claim);
}
