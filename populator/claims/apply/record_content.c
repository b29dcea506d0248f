// SPDX-License-Identifier: Apache-2.0
/* claims/apply/record_content.c - passes the content record on to the user's PVC. */
#include "claims/apply/record_content.h"

#include <string.h>

#include "kube/patch.h"
#include "shared/source_spec/content_record.h"

void dc_record_content_on_temporary_pvc(const struct dc_action_run *run, const char *version,
                                        json_t *temporary_pvc)
{
    /* A cached volume or a spare may go to another namespace, which must not see this URL. */
    if (run->s->observed.cache.is_cache_pvc)
        return;
    dc_autojson json_t *record = dc_make_content_record(run->s->source, version);
    dc_autofree char *text = record ? dc_json_text(record) : NULL;

    if (text)
        (void)dc_json_put(dc_json_at(temporary_pvc, "metadata.annotations"),
                          DC_ANNOTATION_CONTENT_RECORD, json_string(text));
}

/*
 * Sets the content record annotation to `text`. If that is NULL, removes any record that was
 * copied or is left over from an earlier use.
 */
static void patch_record(const json_t *object, const char *text, json_t *ops)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    if (text)
        dc_kube_patch_add(&patch, json_string(text), "metadata", "annotations",
                          DC_ANNOTATION_CONTENT_RECORD);
    else if (dc_json_annotation(object, DC_ANNOTATION_CONTENT_RECORD))
        dc_kube_patch_remove(&patch, "metadata", "annotations", DC_ANNOTATION_CONTENT_RECORD);
    (void)json_array_extend(ops, patch.ops);
}

void dc_record_content_on_volume(const struct dc_action_run *run, json_t *ops)
{
    const char *digest =
        dc_json_annotation_or_empty(run->s->temporary_pvc, DC_ANNOTATION_POPULATED);
    dc_autojson json_t *record = dc_read_content_record(run->s->temporary_pvc);

    (void)json_object_update_new(record, json_pack("{ss* ss}", "digest",
                                                   strchr(digest, ':') ? digest : NULL, "time",
                                                   run->view->now));
    dc_autofree char *text = record ? dc_json_text(record) : NULL;
    patch_record(run->s->volume, text, ops);
}

void dc_record_content_on_claim(const struct dc_action_run *run, json_t *ops)
{
    /* An admission policy that rejects the annotation must not keep the finalizer in place. */
    if (run->action->report.phase == DC_PHASE_Succeeded &&
        run->entry->last.refused != DC_ACT_DROP_FINALIZER &&
        dc_json_at(run->s->claim, "metadata.annotations"))
        patch_record(run->s->claim,
                     dc_json_annotation(run->s->volume, DC_ANNOTATION_CONTENT_RECORD), ops);
}
