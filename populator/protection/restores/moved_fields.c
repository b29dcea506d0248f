// SPDX-License-Identifier: Apache-2.0
/* restores/moved_fields.c - records the immutable fields that a swap changes in a PVC. */
#include "restores/moved_fields.h"

#include <stdio.h>
#include <string.h>

#include "restores/objects.h"

#define VOLUME_NAME "spec.volumeName"
#define LIST_SIZE   128 /* Enough for all fields. */
#define NAME_SIZE   800

const char *const dc_wr_moved_fields[DC_WR_MOVED_FIELDS] = {
    "spec.storageClassName", "spec.resources.requests.storage", "spec.accessModes",
    "spec.volumeMode"};

static bool has_changed(const json_t *claim, const json_t *old, const char *field)
{
    const json_t *before = dc_json_at(old, field), *after = dc_json_at(claim, field);

    return (before || after) && !json_equal(before, after);
}

bool dc_wr_are_moved_fields_equal(const json_t *a, const json_t *b)
{
    for (size_t i = 0; i < DC_WR_MOVED_FIELDS; i++)
        if (has_changed(a, b, dc_wr_moved_fields[i]))
            return false;
    return true;
}

bool dc_wr_has_moved_field(const json_t *claim, const char *field)
{
    const char *fields = dc_json_annotation(claim, DC_WR_ANNOTATION_MOVED);

    return fields && strstr(fields, field);
}

bool dc_wr_is_protected(const json_t *claim)
{
    const char *fields = dc_json_annotation(claim, DC_WR_ANNOTATION_MOVED);

    return fields && fields[0] && !dc_json_is_deleting(claim);
}

bool dc_wr_was_swapped(const json_t *claim)
{
    return dc_json_label(claim, DC_WR_LABEL_UID) ||
           dc_json_annotation(claim, DC_WR_ANNOTATION_MOVED);
}

/* Whether the user's manifest specifies the PV, as it usually does for a static one. */
static bool is_bound_by_manifest(const json_t *claim)
{
    const char *manifest = dc_json_annotation(claim, DC_ANNOTATION_MANIFEST);

    if (manifest)
        return strstr(manifest, "\"volumeName\"");
    return dc_json_at(claim, VOLUME_NAME) && !dc_wr_was_swapped(claim) &&
           !dc_json_annotation(claim, DC_ANNOTATION_BOUND_BY_CONTROLLER);
}

static void add_field(char list[LIST_SIZE], const char *field)
{
    const size_t len = strlen(list);

    (void)snprintf(list + len, LIST_SIZE - len, "%s%s", len > 0 ? "," : "", field);
}

void dc_wr_record_moved_fields(json_t *claim, const json_t *old)
{
    char list[LIST_SIZE] = "";

    for (size_t i = 0; old && i < DC_WR_MOVED_FIELDS; i++)
        if (dc_wr_has_moved_field(old, dc_wr_moved_fields[i]) ||
            has_changed(claim, old, dc_wr_moved_fields[i]))
            add_field(list, dc_wr_moved_fields[i]);
    if (dc_wr_has_moved_field(old, VOLUME_NAME) || is_bound_by_manifest(old))
        add_field(list, VOLUME_NAME);
    if (dc_wr_has_moved_field(old, DC_WR_FIELD_SOURCE))
        add_field(list, DC_WR_FIELD_SOURCE);
    if (list[0])
        (void)dc_json_put(
            dc_json_object_at(dc_json_object_at(claim, "metadata"), "annotations"),
            DC_WR_ANNOTATION_MOVED, json_string(list));
    else /* The snapshot may have recorded the annotation. */
        (void)json_object_del(dc_json_at(claim, "metadata.annotations"),
                              DC_WR_ANNOTATION_MOVED);
}

const json_t *dc_wr_find_claim_template(const json_t *workload, const char *claim)
{
    const char *ordinal = strrchr(claim, '-');
    const json_t *template;
    char name[NAME_SIZE];
    size_t i;

    json_array_foreach (dc_json_at(workload, "spec.volumeClaimTemplates"), i, template) {
        (void)snprintf(name, sizeof name, "%s-%s%s", dc_name(template), dc_name(workload),
                       ordinal ? ordinal : "");
        if (strcmp(name, claim) == 0)
            return template;
    }
    return NULL;
}
