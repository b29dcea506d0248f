// SPDX-License-Identifier: Apache-2.0
/* claims/apply/zeroing.c - applies a StorageClass's settings for zeros to an attempt. */
#include "claims/apply/zeroing.h"

#include <inttypes.h>
#include <string.h>

#include "runtime/storage/traits.h"
#include "shared/volumes/class_traits.h"

#define SAMPLE_MS 5000u
#define MINUTE_MS 60000u

static bool is_blank(const struct dc_observation *s)
{
    return dc_json_at(s->recorded_source, "spec.blank") != NULL;
}

static bool is_tail_exempt(const struct dc_action_run *run)
{
    return dc_lookup_volume_traits(run->view, run->s->volume, run->s->class)
               .zero_beyond_image == DC_TRAIT_NO;
}

/*
 * A PV that existed before may contain anybody's data. Preallocation has to write every block.
 */
static bool can_skip_zeroing_after_image(const struct dc_observation *s)
{
    return s->observed.claim.block && !s->observed.temporary_pvc.reuses_volume &&
           !dc_json_annotation(s->volume, DC_ANNOTATION_BOUND_BY_CONTROLLER) &&
           !dc_json_bool(dc_observation_source_spec(s), "preallocation");
}

/*
 * Only the first try can rely on a new volume reading as zeros. A StartFill without a response
 * may have begun writing, so its repetition relies on the zeros only if it must write the same
 * bytes.
 *
 * The space beyond the image stays exempt in later tries, unless an earlier one may have
 * written a larger image.
 */
struct dc_zeroing dc_choose_zeroing(const struct dc_action_run *run)
{
    const struct dc_observation *s = run->s;
    const bool is_unwritten = strcmp(run->entry->unwritten, dc_uid(s->temporary_pvc)) == 0;
    const char *validator = dc_json_text_or_empty(s->recorded_source, "validator");
    /* Two versions can have the same Last-Modified date. */
    const bool is_date = strstr(validator, " GMT");
    const bool is_constant = s->copied || is_blank(s);
    const bool has_clean_tail = is_unwritten || is_constant || validator[0];

    if ((!validator[0] || is_date) && !is_constant)
        run->entry->unwritten[0] = '\0';
    return (struct dc_zeroing){
        .reads_as_zeros = is_unwritten && dc_volume_is_zeroed(run->view, s->volume, s->class),
        .tail_is_exempt =
            has_clean_tail && is_tail_exempt(run) && can_skip_zeroing_after_image(s),
    };
}

void dc_request_added_space(const struct dc_observation *s, Decant__V1alpha1__AddedSpace *space,
                            Decant__V1alpha1__StartFillRequest *req)
{
    const struct dc_obs_origin *origin = &s->observed.origin;

    decant__v1alpha1__added_space__init(space);
    space->source_bytes = (uint64_t)dc_json_int(s->recorded_source, "clone.bytes");
    /* The source may have been expanded or deleted since the clone was requested. */
    space->is_size_certain = origin->is_size_certain && origin->bytes == space->source_bytes;
    req->source->kind_case = DECANT__V1ALPHA1__SOURCE__KIND_ADDED_SPACE;
    req->source->added_space = space;
    req->sums_content = false;
}

/*
 * Estimates the total time for zeroing the space after the image. Returns 0 if it is unknown.
 */
static uint64_t estimate_zeroing_ms(struct dc_fill_findings *f, uint64_t capacity,
                                    uint64_t now_ms)
{
    if (f->tail.since_ms == 0) {
        f->tail.since_ms = now_ms;
        f->tail.from_bytes = f->durable_bytes;
    }
    const uint64_t passed_ms = now_ms - f->tail.since_ms;

    if (passed_ms < SAMPLE_MS || f->durable_bytes <= f->tail.from_bytes ||
        f->durable_bytes >= capacity)
        return 0;
    const uint64_t bytes_per_ms = (f->durable_bytes - f->tail.from_bytes) / passed_ms + 1;

    return (capacity - f->tail.from_bytes) / bytes_per_ms;
}

void dc_report_slow_zeroing(const struct dc_action_run *run)
{
    const struct dc_observation *s = run->s;
    struct dc_fill_findings *f = &run->entry->fill;

    if (s->observed.fill.state != DC_FILL_RUNNING || f->has_reported_slow_tail ||
        f->total_bytes == 0 || (f->durable_bytes <= f->total_bytes && !is_blank(s)) ||
        !can_skip_zeroing_after_image(s))
        return;
    const uint64_t ms =
        estimate_zeroing_ms(f, s->observed.volume.capacity_bytes, run->view->now_ms);
    const uint64_t minutes = (ms + MINUTE_MS - 1) / MINUTE_MS;

    if (minutes <= 1)
        return;
    f->has_reported_slow_tail = true;
    if (!s->class || is_tail_exempt(run))
        dc_add_event(run->out, DC_KUBE_NORMAL, "SlowZeroing",
                     "zeroing the rest of the volume takes about %" PRIu64 " minutes", minutes);
    else
        dc_add_event(run->out, DC_KUBE_NORMAL, "SlowZeroing",
                     "zeroing the rest of the volume takes about %" PRIu64 " minutes. If new "
                     "volumes never contain other users' data, an administrator can skip this "
                     "for future PVCs: " DC_EXEMPT_TAIL_COMMAND,
                     minutes, dc_name(s->class));
}
