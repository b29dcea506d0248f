// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/pending_clones.c - indexes Clones and unbound PVCs by their source. */
#include "runtime/storage/pending_clones.h"

#include <stdio.h>
#include <string.h>

#include "runtime/names.h"
#include "runtime/storage/restored_claim.h"

const char *dc_source_key(const char *kind, const char *name, char ret[DC_SOURCE_KEY_SIZE])
{
    (void)snprintf(ret, DC_SOURCE_KEY_SIZE, "%s/%s", kind, name);
    return ret;
}

/* Adds an index key for `ref`, a {kind, name, namespace} reference inside `object`. */
static void add_reference(const json_t *object, const json_t *ref, struct dc_keys *ret)
{
    const char *ns = dc_json_text_or_empty(ref, "namespace");
    char key[DC_SOURCE_KEY_SIZE];

    if (ref)
        dc_keys_add(ret, ns[0] ? ns : dc_namespace(object),
                    dc_source_key(dc_json_text_or_empty(ref, "kind"),
                                  dc_json_text_or_empty(ref, "name"), key));
}

static void add_clone_key(const json_t *clone, struct dc_keys *ret)
{
    add_reference(clone, dc_json_at(clone, "spec.source"), ret);
}

static void add_claim_key(const json_t *claim, struct dc_keys *ret)
{
    char key[DC_SOURCE_KEY_SIZE];

    if (dc_json_text_is(claim, "status.phase", "Bound"))
        return;
    if (dc_is_our_claim(claim) && dc_get_recovery_snapshot(claim))
        dc_keys_add(ret, dc_namespace(claim),
                    dc_source_key("VolumeSnapshot", dc_get_recovery_snapshot(claim), key));
    else if (dc_is_translated(claim))
        dc_keys_add(
            ret, dc_namespace(claim),
            dc_source_key(dc_claim_source_kind(claim), dc_claim_source_name(claim), key));
    else
        add_reference(claim, dc_json_at(claim, "spec.dataSourceRef"), ret);
}

static const struct dc_index clones = {DC_KUBE_CLONE, add_clone_key};
static const struct dc_index unbound_claims = {DC_KUBE_PVC, add_claim_key};

/*
 * A DataVolume deletes its Clone when it finishes. Any other Clone is finished once its PVCs
 * are bound.
 */
static bool is_unfinished(struct dc_view *v, const json_t *clone)
{
    char key[DC_SOURCE_KEY_SIZE];

    return dc_find_owner(clone, "DataVolume") ||
           dc_view_count(v, &unbound_claims, dc_namespace(clone),
                         dc_source_key("Clone", dc_name(clone), key)) > 0;
}

static bool is_in_namespace(const json_t *object, const char *ns)
{
    return !ns || strcmp(dc_namespace(object), ns) == 0;
}

bool dc_has_pending_clone(struct dc_view *v, const char *ns, const char *key,
                          const char *target_ns)
{
    const json_t *found = dc_view_find(v, &unbound_claims, ns, key), *object;
    size_t i;

    json_array_foreach (found, i, object)
        if (is_in_namespace(object, target_ns))
            return true;
    found = dc_view_find(v, &clones, ns, key);
    json_array_foreach (found, i, object)
        if (is_in_namespace(object, target_ns) && is_unfinished(v, object))
            return true;
    return false;
}
