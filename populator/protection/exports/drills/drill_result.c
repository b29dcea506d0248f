// SPDX-License-Identifier: Apache-2.0
/*
 * exports/drills/drill_result.c - decides whether a restore test of one volume has succeeded,
 * and which of its temporary objects may be deleted.
 */
#include "exports/drills/drill_volume.h"

#include <stdio.h>
#include <string.h>

#include "base/text/text.h"
#include "runtime/storage/claim_data.h"

static bool has_drill_name(const json_t *export, const json_t *object)
{
    char prefix[DC_EX_DRILL_NAME_SIZE];

    (void)snprintf(prefix, sizeof prefix, DC_DRILL_PREFIX "%.40s-", dc_uid(export));
    return strncmp(dc_name(object), prefix, strlen(prefix)) == 0;
}

/* --- Observing progress --- */

/*
 * Returns true if the Import is ours and unedited; otherwise it would not test the backup. Only
 * some fields are compared, because the API server adds defaults.
 */
static bool is_import_unmodified(const json_t *export, const json_t *import,
                                 const json_t *volume)
{
    const json_t *spec = json_object_get(volume, "spec");

    return dc_is_owned_by(import, export) && dc_json_int(import, "metadata.generation") == 1 &&
           json_equal(dc_json_at(import, "spec.s3.url"), dc_json_at(spec, "s3.url")) &&
           json_equal(dc_json_at(import, "spec.checksum"), dc_json_at(spec, "checksum"));
}

static bool is_claim_of(const json_t *claim, const json_t *import)
{
    return dc_is_owned_by(claim, import) && dc_is_our_claim(claim) &&
           dc_json_text_is(claim, "spec.dataSourceRef.kind", "Import") &&
           dc_json_text_is(claim, "spec.dataSourceRef.name", dc_name(import));
}

/*
 * Returns true if the error means that the backup is damaged. The manifests were just read with
 * the same credentials and key, so a missing or undecryptable object is damage. So is rejected
 * content, because an Import with `exact` accepts anything that an export stores.
 */
static bool is_damage(const json_t *error, const json_t *import)
{
    const enum dc_err_kind kind = dc_err_kind_of(dc_json_text_or_empty(error, "reason"));

    if (kind == DC_CORRUPT || kind == DC_NOT_FOUND)
        return true;
    if (json_object_get(error, "httpStatus"))
        return false;
    if (kind == DC_DENIED)
        return dc_json_at(import, "spec.decryption") != NULL;
    return (kind == DC_BAD_INPUT || kind == DC_UNSUPPORTED) && dc_json_at(import, "spec.exact");
}

/*
 * Reads progress from the Population, which users cannot write. Ignores one left by an earlier
 * PVC of the same name.
 */
static void observe_fill(struct dc_view *v, const json_t *import, const json_t *claim,
                         struct dc_ex_drill_volume *ret)
{
    const json_t *population =
        dc_view_get(v, DC_KUBE_POPULATION, dc_namespace(claim), dc_name(claim));
    const json_t *error = dc_json_at(population, "status.error");
    const char *message =
        dc_json_text_or_empty(dc_json_condition(population, "Populated"), "message");

    ret->state = DC_EX_DRILL_FILLING;
    if (!dc_is_owned_by(population, claim))
        return;
    ret->progress_s = dc_time_s(population, "status.lastProgressTime");
    if (error && is_damage(error, import)) {
        ret->state = DC_EX_DRILL_DAMAGED;
        message = dc_json_text_or_empty(error, "message");
    } else if (dc_json_text_is(population, "status.phase", "Failed")) {
        ret->state = DC_EX_DRILL_FAILED;
    } else if (error ||
               (message[0] && dc_json_text_is(population, "status.lastError", message))) {
        ret->state = DC_EX_DRILL_HINDERED;
    }
    (void)dc_escape_unprintable(message, ret->why, sizeof ret->why);
}

/* The Population can lag behind the PVC, and lists the differences once it has succeeded. */
static void observe_differences(struct dc_view *v, const json_t *claim,
                                struct dc_ex_drill_volume *ret)
{
    const json_t *population =
        dc_view_get(v, DC_KUBE_POPULATION, dc_namespace(claim), dc_name(claim));

    if (!dc_is_owned_by(population, claim)) {
        ret->state = DC_EX_DRILL_FILLED;
    } else if (dc_json_text_is(population, "status.phase", "Succeeded")) {
        ret->state = DC_EX_DRILL_FILLED;
        (void)dc_escape_unprintable(dc_json_text_or_empty(population, "status.leftOut"),
                                    ret->why, sizeof ret->why);
    } else {
        ret->state = DC_EX_DRILL_FILLING;
    }
}

void dc_ex_drill_observe_volume(struct dc_view *v, const json_t *export, const char *name,
                                const json_t *volume, struct dc_ex_drill_volume *ret)
{
    const json_t *import = dc_view_get(v, DC_KUBE_IMPORT, dc_namespace(export), name);
    const json_t *claim = dc_view_get(v, DC_KUBE_PVC, dc_namespace(export), name);

    *ret = (struct dc_ex_drill_volume){.state = DC_EX_DRILL_FAILED};
    if ((import && !is_import_unmodified(export, import, volume)) ||
        (claim && !is_claim_of(claim, import))) {
        (void)snprintf(
            ret->why, sizeof ret->why,
            "the Import or the PVC %s was changed, replaced or deleted during the drill", name);
    } else if (!claim) {
        ret->state = DC_EX_DRILL_ABSENT;
    } else if (dc_observe_claim_data(v, claim) == DC_DATA_MISSING) {
        (void)snprintf(ret->why, sizeof ret->why,
                       "Kubernetes has bound PVC %s to an existing PV instead of a new one",
                       name);
    } else if (dc_observe_claim_data(v, claim) == DC_DATA_PRESENT) {
        observe_differences(v, claim, ret);
    } else {
        observe_fill(v, import, claim, ret);
    }
}

/* --- Leftovers --- */

/*
 * Kubernetes may bind the PVC to any Available PV of its class. Deleting the PVC could then
 * delete somebody else's data.
 */
static bool may_hold_other_data(struct dc_view *v, const json_t *claim,
                                struct dc_ex_drill_leftovers *ret)
{
    const char *volume = dc_json_str(claim, "spec.volumeName");
    const enum dc_claim_data data = dc_observe_claim_data(v, claim);

    if (volume && data == DC_DATA_MISSING)
        (void)snprintf(
            ret->why, sizeof ret->why,
            "PVC %.95s is bound to PersistentVolume %.120s, which Decant did not populate. If "
            "it is needed, set its reclaim policy to Retain; then delete the PVC",
            dc_name(claim), volume);
    return volume && data != DC_DATA_PRESENT;
}

void dc_ex_drill_find_leftovers(struct dc_view *v, const json_t *export, const char *name,
                                struct dc_ex_drill_leftovers *ret)
{
    const char *ns = dc_namespace(export);
    const json_t *imports = dc_view_owned(v, DC_KUBE_IMPORT, export), *object;
    const json_t *claims =
        dc_view_labelled(v, DC_KUBE_PVC, ns, DC_LABEL_DRILL_OF, dc_uid(export));
    size_t i;

    *ret = (struct dc_ex_drill_leftovers){0};
    json_array_foreach (imports, i, object) {
        if (!has_drill_name(export, object) || strcmp(dc_name(object), name) == 0 ||
            dc_json_is_deleting(object))
            continue;
        const json_t *claim = dc_view_get(v, DC_KUBE_PVC, ns, dc_name(object));

        ret->remain = true;
        if (!dc_is_owned_by(claim, object) || !may_hold_other_data(v, claim, ret))
            ret->import = object;
    }
    /* If a user removed a PVC's owner reference in order to keep it, do not wait for it. */
    json_array_foreach (claims, i, object)
        ret->remain |= has_drill_name(export, object) && strcmp(dc_name(object), name) != 0 &&
                       dc_find_owner(object, "Import");
}
