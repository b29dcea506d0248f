// SPDX-License-Identifier: Apache-2.0
/* runtime/names.c - builds object names, and recognises the PVCs that Decant populates. */
#include "runtime/names.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/text/json.h"
#include "kube/resource.h"
#include "runtime/storage/restored_claim.h"

const char *dc_temporary_pvc_name(const char *uid, char ret[DC_TEMPORARY_PVC_NAME_SIZE])
{
    (void)snprintf(ret, DC_TEMPORARY_PVC_NAME_SIZE, DC_TEMPORARY_PVC_NAME_PREFIX "%.*s",
                   DC_UID_SIZE - 1, uid);
    return ret;
}

const char *dc_label_value(const char *name, char ret[DC_LABEL_SIZE])
{
    const size_t hash_chars = 17; /* "-" and 16 hex digits. */
    size_t len = strlen(name);

    if (len < DC_LABEL_SIZE) {
        memcpy(ret, name, len + 1);
        return ret;
    }
    len = DC_LABEL_SIZE - 1 - hash_chars;
    while (len > 0 && !isalnum((unsigned char)name[len - 1]))
        len--;
    (void)snprintf(ret, DC_LABEL_SIZE, "%.*s-%016" PRIx64, (int)len, name, dc_hash_text(name));
    return ret;
}

const char *dc_claim_text(const char *ns, const char *name, char ret[DC_CLAIM_TEXT_SIZE])
{
    static const char dots[] = "...";

    if (snprintf(ret, DC_CLAIM_TEXT_SIZE, "%s/%s", ns, name) >= DC_CLAIM_TEXT_SIZE)
        memcpy(ret + DC_CLAIM_TEXT_SIZE - sizeof dots, dots, sizeof dots);
    return ret;
}

/* Return the Decant kind that corresponds to the CDI kind in dataSourceRef, or NULL. */
static const char *find_equivalent_kind(const json_t *claim)
{
    static const enum dc_kube_kind kinds[][2] = {{DC_KUBE_IMPORTSOURCE, DC_KUBE_IMPORT},
                                                 {DC_KUBE_UPLOADSOURCE, DC_KUBE_UPLOAD},
                                                 {DC_KUBE_CLONESOURCE, DC_KUBE_CLONE}};

    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        const struct dc_kube_resource *r = dc_kube_resource(kinds[i][0]);

        if (dc_json_text_is(claim, "spec.dataSourceRef.apiGroup", r->group) &&
            dc_json_text_is(claim, "spec.dataSourceRef.kind", r->kind))
            return dc_kube_resource(kinds[i][1])->kind;
    }
    return NULL;
}

bool dc_references_cdi_source(const json_t *claim)
{
    return find_equivalent_kind(claim) != NULL;
}

/*
 * Return the kind of the Decant source that replaces the PVC's CDI source, or NULL if there is
 * none.
 */
static const char *find_translated_kind(const json_t *claim)
{
    const char *name = dc_json_annotation(claim, DC_ANNOTATION_TRANSLATED);
    const size_t prefix = strlen(DC_CLAIM_SOURCE_PREFIX);

    if (!name || strncmp(name, DC_CLAIM_SOURCE_PREFIX, prefix) != 0 ||
        !dc_json_text_is(claim, "metadata.uid", name + prefix))
        return NULL;
    return find_equivalent_kind(claim);
}

bool dc_is_translated(const json_t *claim)
{
    return find_translated_kind(claim) != NULL;
}

bool dc_is_our_claim(const json_t *claim)
{
    return (dc_json_text_is(claim, "spec.dataSourceRef.apiGroup", DC_KUBE_GROUP) ||
            dc_is_translated(claim) || dc_needs_empty_volume(claim) ||
            dc_needs_snapshot_restored(claim)) &&
           !dc_is_supplied_by_data_mover(claim);
}

const char *dc_claim_source_kind(const json_t *claim)
{
    const char *translated = find_translated_kind(claim);

    if (dc_get_recovery_snapshot(claim))
        return "Clone";
    if (dc_json_annotation(claim, DC_ANNOTATION_RECOVER_FROM) || dc_needs_empty_volume(claim))
        return "Import";
    return translated ? translated : dc_json_text_or_empty(claim, "spec.dataSourceRef.kind");
}

const char *dc_claim_source_name(const json_t *claim)
{
    const char *import = dc_json_annotation(claim, DC_ANNOTATION_RECOVER_FROM);

    if (dc_needs_empty_volume(claim))
        return DC_RECOVER_EMPTY;
    if (import && !dc_needs_snapshot_restored(claim))
        return import;
    return dc_is_translated(claim) ? dc_json_annotation(claim, DC_ANNOTATION_TRANSLATED)
                                   : dc_json_text_or_empty(claim, "spec.dataSourceRef.name");
}

bool dc_takes_upload(const json_t *claim)
{
    return dc_is_our_claim(claim) && strcmp(dc_claim_source_kind(claim), "Upload") == 0;
}

static bool has_our_api_group_at(const json_t *manifest, const char *path)
{
    return dc_json_text_is(manifest, path, DC_KUBE_GROUP);
}

/*
 * Whether managedFields lists the field. The API server records that before it drops the field,
 * whatever its value.
 */
static bool is_in_managed_fields(const json_t *claim, const char *field)
{
    const json_t *fields = dc_json_at(claim, "metadata.managedFields");

    for (size_t i = 0; i < json_array_size(fields); i++) {
        const char *set = json_string_value(json_array_get(fields, i));

        if (set && strcmp(set, field) == 0)
            return true;
    }
    return false;
}

enum dc_dropped dc_dropped_source(const json_t *claim)
{
    const char *text = dc_json_annotation(claim, DC_ANNOTATION_MANIFEST);
    dc_autojson json_t *manifest = NULL;
    struct dc_err ignored = {0};

    /*
     * Velero removes the source on purpose, but restores the managedFields and annotation that
     * mention it.
     */
    if (dc_json_at(claim, "spec.dataSourceRef") || dc_is_restored_by_velero(claim))
        return DC_DROPPED_NOTHING;
    if (!text && is_in_managed_fields(claim, "f:dataSourceRef"))
        return DC_DROPPED_NAMESPACE;
    if (!text && is_in_managed_fields(claim, "f:dataSource"))
        return DC_DROPPED_SOURCE;
    if (!text || !strstr(text, DC_KUBE_GROUP) ||
        dc_json_parse(text, strlen(text), &manifest, &ignored) != 0)
        return DC_DROPPED_NOTHING;
    if (has_our_api_group_at(manifest, "spec.dataSourceRef.apiGroup") &&
        dc_json_text_or_empty(manifest, "spec.dataSourceRef.namespace")[0])
        return DC_DROPPED_NAMESPACE;
    return has_our_api_group_at(manifest, "spec.dataSource.apiGroup") ? DC_DROPPED_SOURCE
                                                                      : DC_DROPPED_NOTHING;
}

bool dc_is_ours(const json_t *object, const char **ret_uid)
{
    const char *by = dc_json_label(object, DC_LABEL_MANAGED_BY);
    const char *of = dc_json_label(object, DC_LABEL_CLAIM_UID);

    if (!by || !of || strcmp(by, DC_CONTROLLER) != 0)
        return false;
    *ret_uid = of;
    return true;
}

bool dc_is_temporary_pvc(const json_t *claim, const char *volumes_ns)
{
    const char *by = dc_json_label(claim, DC_LABEL_MANAGED_BY);

    return by && strcmp(by, DC_CONTROLLER) == 0 &&
           dc_json_text_is(claim, "metadata.namespace", volumes_ns) &&
           dc_json_label(claim, DC_LABEL_CLAIM_UID);
}

const char *dc_worker_name(const char *temporary_pvc_uid, char ret[DC_WORKER_NAME_SIZE])
{
    (void)snprintf(ret, DC_WORKER_NAME_SIZE, "decant-worker-%.*s", DC_UID_SIZE - 1,
                   temporary_pvc_uid);
    return ret;
}
