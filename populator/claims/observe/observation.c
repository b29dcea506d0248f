// SPDX-License-Identifier: Apache-2.0
/*
 * observe/observation.c - helpers for direct mode, sources and shared objects, which all
 * observers use.
 */
#include "observe/observation.h"

#include <stdio.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "observe/published_clone.h"
#include "runtime/storage/restored_claim.h"
#include "shared/agent_client/pod_lookup.h"
#include "shared/source_spec/backup_source.h"
#include "shared/volumes/permitted_routes.h"

/* --- Direct mode --- */

/*
 * How long a StorageClass is avoided: long enough that failed tries cost little, and short
 * enough to notice a repaired driver.
 */
#define REFUSED_MS 600000u

void dc_refusals_add(struct dc_refusals *r, const char *class, uint64_t now_ms)
{
    struct dc_refused_class *to = &r->item[0];

    for (size_t i = 0; i < DC_LEN(r->item); i++) {
        if (strcmp(r->item[i].class, class) == 0) {
            to = &r->item[i];
            break;
        }
        if (r->item[i].until_ms < to->until_ms)
            to = &r->item[i];
    }
    (void)snprintf(to->class, sizeof to->class, "%s", class);
    to->until_ms = now_ms + REFUSED_MS;
}

bool dc_refusals_has(const struct dc_refusals *r, const char *class, uint64_t now_ms)
{
    for (size_t i = 0; i < DC_LEN(r->item); i++)
        if (now_ms < r->item[i].until_ms && strcmp(r->item[i].class, class) == 0)
            return true;
    return false;
}

bool dc_can_use_direct_mode(const struct dc_observer *observer, struct dc_view *view,
                            const char *driver, const json_t *class, const char *node,
                            bool is_established)
{
    const enum dc_fill_mode mode =
        dc_get_permitted_mode(view, observer->agents, driver, class, is_established);

    if (mode != DC_MODE_KNOWN)
        return mode == DC_MODE_LISTED;
    return !dc_refusals_has(&observer->refusals, dc_name(class), view->now_ms) &&
           dc_count_agents(view, DC_OWN_AGENTS, node[0] ? node : DC_ANY_NODE, true) > 0;
}

void dc_observer_done(struct dc_observer *observer)
{
    dc_tally_done(&observer->volumes);
    dc_tally_done(&observer->fills);
    dc_tally_done(&observer->slots);
    json_decref(observer->proxy_errors);
    json_decref(observer->promised_growth);
}

uint64_t dc_deleted_for_ms(const struct dc_view *view, const json_t *object)
{
    int64_t deleted_ms;

    if (!dc_clock_parse(dc_json_text_or_empty(object, "metadata.deletionTimestamp"),
                        &deleted_ms))
        return 0;
    return (uint64_t)DC_MAX(view->wall_ms - deleted_ms, (int64_t)0);
}

/* --- Sources --- */

const json_t *dc_observation_source_spec(const struct dc_observation *s)
{
    if (s->temporary_pvc)
        return json_object_get(s->recorded_source, "spec");
    return json_object_get(s->source, "spec");
}

bool dc_source_is_upload(const struct dc_observation *s)
{
    return s->recorded_source ? dc_json_text_is(s->recorded_source, "kind", "Upload")
                              : strcmp(dc_claim_source_kind(s->claim), "Upload") == 0;
}

bool dc_source_kind(const json_t *claim, enum dc_kube_kind *ret)
{
    static const struct {
        const char *name;
        enum dc_kube_kind kind;
    } kinds[] = {
        {"Import", DC_KUBE_IMPORT}, {"Clone", DC_KUBE_CLONE}, {"Upload", DC_KUBE_UPLOAD}};

    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        if (strcmp(dc_claim_source_kind(claim), kinds[i].name) == 0) {
            *ret = kinds[i].kind;
            return true;
        }
    }
    return false;
}

static bool has_source_kind(const json_t *claim, const char *kind)
{
    return strcmp(dc_claim_source_kind(claim), kind) == 0 && dc_is_our_claim(claim);
}

static void add_source_key(const json_t *claim, const char *kind, struct dc_keys *ret)
{
    if (has_source_kind(claim, kind))
        dc_keys_add(ret, dc_namespace(claim), dc_claim_source_name(claim));
}

static void add_clone_key(const json_t *claim, struct dc_keys *ret)
{
    add_source_key(claim, "Clone", ret);
}

static void add_upload_key(const json_t *claim, struct dc_keys *ret)
{
    add_source_key(claim, "Upload", ret);
}

bool dc_claim_awaits_import(const json_t *claim)
{
    return !dc_json_str(claim, "spec.volumeName") && !dc_json_is_deleting(claim) &&
           has_source_kind(claim, "Import");
}

static void add_unbound_import_key(const json_t *claim, struct dc_keys *ret)
{
    if (dc_claim_awaits_import(claim))
        dc_keys_add(ret, dc_namespace(claim), dc_claim_source_name(claim));
}

bool dc_import_has_unbound_claim(struct dc_view *view, const json_t *import)
{
    static const struct dc_index unbound = {DC_KUBE_PVC, add_unbound_import_key};

    return dc_view_count(view, &unbound, dc_namespace(import), dc_name(import)) > 0;
}

const json_t *dc_claims_of_source(struct dc_view *view, enum dc_kube_kind kind, const char *ns,
                                  const char *name)
{
    static const struct dc_index by_clone = {DC_KUBE_PVC, add_clone_key},
                                 by_upload = {DC_KUBE_PVC, add_upload_key};

    return dc_view_find(view, kind == DC_KUBE_CLONE ? &by_clone : &by_upload, ns, name);
}

/* --- Objects that several PVCs share --- */

bool dc_next_member(const json_t *object, const char **at, char ret[DC_UID_SIZE])
{
    const char *all = dc_json_annotation(object, DC_ANNOTATION_FOR);
    const char *from = *at ? *at : all ? all : "";
    size_t len;

    from += strspn(from, " ");
    len = strcspn(from, " ");
    if (len == 0 || len >= DC_UID_SIZE)
        return false;
    memcpy(ret, from, len);
    ret[len] = '\0';
    *at = from + len;
    return true;
}

void dc_add_member_keys(const json_t *object, const char *ns, struct dc_keys *ret)
{
    char uid[DC_UID_SIZE];

    for (const char *at = NULL; dc_next_member(object, &at, uid);)
        dc_keys_add(ret, ns, uid);
}

static json_t *build_implicit_source(enum dc_kube_kind kind, const json_t *claim)
{
    const char *snapshot = dc_get_recovery_snapshot(claim), *name = dc_claim_source_name(claim);
    /*
     * Derive the UID from the source's name, so that editing the recover-from annotation looks
     * like a replaced source.
     */
    const unsigned long long uid = dc_hash_add_field(dc_hash_text(dc_uid(claim)), name);
    /* With DC_FROM_BACKUP, a blank Filesystem volume gets no disk.img. */
    json_t *spec =
        snapshot ? json_pack("{s{ss ss}}", "source", "kind", "VolumeSnapshot", "name", snapshot)
                 : json_pack("{s{} ss}", "blank", DC_FROM_BACKUP, "");

    return dc_object_new(kind, dc_namespace(claim), name,
                         json_pack("{s{so si} so}", "metadata", "uid",
                                   json_sprintf("%llx", uid), "generation", 1, "spec", spec));
}

const json_t *dc_find_source(struct dc_view *view, const char *ns, const json_t *claim)
{
    enum dc_kube_kind kind;

    if (!dc_source_kind(claim, &kind))
        return NULL;
    if (dc_cache_is_published(claim, view->config->volumes_ns))
        return dc_cache_get_published_source(view, claim);
    if (dc_has_implicit_source(claim))
        return dc_view_hold(view, build_implicit_source(kind, claim));
    return dc_resolve_clone(view, dc_view_get(view, kind, ns, dc_claim_source_name(claim)));
}
