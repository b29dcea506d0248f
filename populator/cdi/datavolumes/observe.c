// SPDX-License-Identifier: Apache-2.0
/* datavolumes/observe.c - see observe.h. */
#include "datavolumes/observe.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "kube/patch.h"
#include "profiles/profiles.h"
#include "runtime/claim_data.h"

/* --- The claim --- */

static const json_t *find_controller(const json_t *claim)
{
    const json_t *owner;
    size_t i;

    json_array_foreach (dc_json_at(claim, "metadata.ownerReferences"), i, owner)
        if (dc_json_bool(owner, "controller"))
            return owner;
    return NULL;
}

static bool has_note(const json_t *object, const char *key, const char *value)
{
    const char *has = dc_json_annotation(object, key);

    return has && strcmp(has, value) == 0;
}

/*
 * A claim that a restore has made for this DataVolume, or that it may take over; but not one that was created for it
 * and whose owner somebody took away (CDI, pkg/controller/common/util.go, AllowClaimAdoption).
 */
static bool is_adoptable(const json_t *dv, const json_t *claim)
{
    const char *uid = dc_json_text_or_empty(dv, "metadata.uid");
    const char *name = dc_json_text_or_empty(dv, "metadata.name");

    if (has_note(claim, DC_NOTE_CDI_POPULATED_FOR, name))
        return true;
    return has_note(dv, DC_DV_NOTE_ADOPTION, "true") &&
           !has_note(claim, DC_DV_NOTE_CREATED_FOR, uid);
}

static enum dc_dv_owner find_owner(const json_t *dv, const json_t *claim)
{
    const json_t *owner = find_controller(claim);

    if (!claim)
        return DC_DV_NO_CLAIM;
    if (!owner)
        return is_adoptable(dv, claim) ? DC_DV_ADOPTABLE : DC_DV_FOREIGN;
    return dc_json_text_is(owner, "uid", dc_json_text_or_empty(dv, "metadata.uid"))
               ? DC_DV_OWN
               : DC_DV_FOREIGN;
}

static void observe_claim(const json_t *dv, const json_t *claim, struct dc_dv_observed *o)
{
    o->claim.owner = find_owner(dv, claim);
    o->claim.deleting = dc_json_is_deleting(claim);
    o->claim.bound = dc_json_text_is(claim, "status.phase", "Bound");
    o->claim.lost = dc_json_text_is(claim, "status.phase", "Lost");
    o->claim.held = dc_kube_has_finalizer(claim, DC_CLAIM_FINALIZER);
    o->claim.provided = claim && !dc_is_our_claim(claim);
}

static void observe_population(const json_t *population, struct dc_dv_observed *o)
{
    const json_t *status = dc_json_at(population, "status");
    const json_t *condition =
        dc_json_find(json_object_get(status, "conditions"), "type", "Populated");
    const char *phase = dc_json_text_or_empty(status, "phase");

    for (unsigned i = DC_PHASE_Pending; i <= DC_PHASE_Failed; i++)
        if (strcmp(phase, dc_phase_name((enum dc_phase)i)) == 0)
            o->population.phase = (enum dc_phase)i;
    o->population.reason = dc_json_text_or_empty(condition, "reason");
    o->population.message = dc_json_text_or_empty(condition, "message");
    o->population.progress = dc_json_text_or_empty(status, "progress");
    o->population.last_error = dc_json_text_or_empty(status, "lastError");
    o->population.attempt = dc_json_int(status, "attempt");
}

/* Whatever the Population says, which may be behind or gone. */
static void observe_data(const struct dc_dv_caches *caches, struct dc_dv_observation *s)
{
    enum dc_claim_data data = dc_claim_data_find(caches->volumes, s->claim);
    const char *volume = dc_json_text_or_empty(s->claim, "spec.volumeName");
    struct dc_dv_observed *o = &s->observed;

    o->claim.unproven = o->claim.bound && data != DC_DATA_THERE;
    o->claim.unfilled = data == DC_DATA_MISSING;
    if (!o->claim.unfilled)
        return;
    (void)snprintf(s->why, sizeof s->why,
                   "the claim is bound to volume %s, which was not filled from its source; "
                   "expected a new volume. Use a storage class without Available volumes, or "
                   "take this one as it is: annotate the claim with " DC_NOTE_ACCEPT_VOLUME
                   "=%s",
                   volume, volume);
    o->population.phase = DC_PHASE_Failed;
    o->population.reason = "ClaimBoundElsewhere";
    o->population.message = o->population.last_error = s->why;
}

/* The Population has the name of its claim, and that of an older one may still be there. */
static const json_t *find_population(const struct dc_dv_caches *caches, const json_t *claim)
{
    const json_t *population =
        claim ? dc_kube_cache_get(caches->populations,
                                  dc_json_text_or_empty(claim, "metadata.namespace"),
                                  dc_json_text_or_empty(claim, "metadata.name"))
              : NULL;
    const json_t *owner = json_array_get(dc_json_at(population, "metadata.ownerReferences"), 0);

    return dc_json_text_is(owner, "uid", dc_json_text_or_empty(claim, "metadata.uid"))
               ? population
               : NULL;
}

/* In the words of a StorageProfile: the driver has cloned as that says, if it could. */
static const char *name_clone_type(const struct dc_dv_defaults *defaults, const char *strategy)
{
    const char *wanted =
        dc_profile_strategy(defaults->storage.class, defaults->storage.profile);

    if (strcmp(strategy, "csi") != 0)
        return strategy;
    return wanted && strcmp(wanted, "csi-clone") == 0 ? wanted : "snapshot";
}

static void observe_notes(const json_t *population, struct dc_dv_observation *s)
{
    s->clone_type =
        name_clone_type(&s->defaults, dc_json_text_or_empty(population, "status.strategy"));
    dc_autojson json_t *notes = dc_dv_notes_make(s->dv, s->claim, s->clone_type);
    dc_autojson json_t *labels = dc_dv_labels_make(s->dv, s->claim, s->cloned);

    s->observed.lacks_notes = notes || labels;
}

/* --- What is cloned --- */

static struct dc_ds_ref read_clone(const json_t *clone)
{
    const json_t *source = dc_json_at(clone, "spec.source");
    const char *ns = dc_json_str(source, "namespace");

    return (struct dc_ds_ref){dc_json_text_is(source, "kind", "VolumeSnapshot") ? DC_DS_SNAPSHOT
                                                                                : DC_DS_CLAIM,
                              ns ? ns : dc_json_text_or_empty(clone, "metadata.namespace"),
                              dc_json_text_or_empty(source, "name")};
}

static bool is_same(const struct dc_ds_ref *a, const struct dc_ds_ref *b)
{
    return a->kind == b->kind && strcmp(a->ns, b->ns) == 0 && strcmp(a->name, b->name) == 0;
}

/*
 * The API server has asked whether this user may clone from the namespace of the DataSource (deploy/cdi/admission.yaml).
 * Nobody has asked for a third one, to which whoever writes the DataSource could lead.
 */
static enum dc_dv_reference resolve_reference(const struct dc_dv_caches *caches,
                                              struct dc_dv_observation *s,
                                              struct dc_ds_ref *ret)
{
    const struct dc_ds_caches all = {caches->datasources, caches->claims, caches->snapshots,
                                     caches->datavolumes, caches->volumes};
    const char *own = dc_json_text_or_empty(s->dv, "metadata.namespace");
    const char *given = dc_json_text_or_empty(s->dv, "spec.sourceRef.namespace");
    const char *ns = given[0] ? given : own;
    const char *name = dc_json_text_or_empty(s->dv, "spec.sourceRef.name");
    const json_t *datasource = dc_kube_cache_get(caches->datasources, ns, name);
    struct dc_ds_observation o;
    struct dc_ds_plan plan;

    if (!datasource) {
        (void)snprintf(s->why, sizeof s->why,
                       "waiting for DataSource %s/%s, which does not exist", ns, name);
        return DC_DV_REFERENCE_WAITS;
    }
    dc_ds_observe(&all, datasource, &o);
    dc_ds_plan_next(&o.observed, &plan);
    *ret = plan.origin;
    if (ret->kind != DC_DS_NOTHING && strcmp(ret->ns, ns) != 0 && strcmp(ret->ns, own) != 0) {
        (void)snprintf(
            s->why, sizeof s->why,
            "insufficient permissions in clone source namespace %s: DataSource %s/%s "
            "leads there; expected a source in its own namespace. To clone it, name "
            "it in spec.source",
            ret->ns, ns, name);
        return DC_DV_REFERENCE_FORBIDDEN;
    }
    (void)snprintf(s->why, sizeof s->why, "waiting for DataSource %s/%s: %s", ns, name,
                   plan.message);
    return plan.ready ? DC_DV_REFERENCE_KNOWN : DC_DV_REFERENCE_WAITS;
}

/* NULL: it does not exist, and observed.missing has its name, borrowed from the caches; or ref is none. */
static const json_t *find_cloned(const struct dc_dv_caches *caches, const struct dc_ds_ref *ref,
                                 struct dc_dv_observed *o)
{
    bool snapshot = ref->kind == DC_DS_SNAPSHOT;
    const json_t *object;

    if ((!snapshot && ref->kind != DC_DS_CLAIM) || !ref->name[0])
        return NULL;
    object =
        dc_kube_cache_get(snapshot ? caches->snapshots : caches->claims, ref->ns, ref->name);
    o->missing = object ? NULL : ref->name;
    o->missing_snapshot = snapshot;
    return object;
}

/* Of a claim that exists it does not matter any more. */
static void observe_source(const struct dc_dv_caches *caches, struct dc_dv_observation *s)
{
    struct dc_dv_observed *o = &s->observed;
    struct dc_ds_ref now = {DC_DS_NOTHING, "", ""};

    s->origin = now;
    o->reference.message = s->why;
    if (o->source != DC_DV_CLONE || o->source_given)
        return;
    if (s->claim) {
        now = read_clone(s->source);
        s->cloned = find_cloned(caches, &now, o);
        return;
    }
    if (!dc_json_at(s->dv, "spec.sourceRef")) {
        s->origin = dc_ds_read_source(dc_json_at(s->dv, "spec.source"),
                                      dc_json_text_or_empty(s->dv, "metadata.namespace"));
        (void)find_cloned(caches, &s->origin, o);
        return;
    }
    o->reference.state = resolve_reference(caches, s, &now);
    (void)find_cloned(caches, &now, o);
    if (!s->source) {
        if (o->reference.state == DC_DV_REFERENCE_KNOWN)
            s->origin = now;
        return;
    }
    s->origin = read_clone(s->source);
    o->reference.state =
        o->reference.state == DC_DV_REFERENCE_KNOWN && !is_same(&now, &s->origin)
            ? DC_DV_REFERENCE_CHANGED
            : DC_DV_REFERENCE_KNOWN;
}

/* --- What the spec leaves open --- */

/* Where the driver does not tell it: that of the claim of which it was taken, which may have grown since. */
static uint64_t find_snapshot_size(const struct dc_kube_cache *claims, const json_t *snapshot)
{
    static const char made[] = "metadata.creationTimestamp"; /* RFC 3339, UTC */
    const char *noted = dc_json_annotation(snapshot, DC_DV_NOTE_SOURCE_SIZE);
    uint64_t bytes;

    if (noted && dc_parse_quantity(noted, &bytes) && bytes > 0)
        return bytes;
    const json_t *claim = dc_kube_cache_get(
        claims, dc_json_text_or_empty(snapshot, "metadata.namespace"),
        dc_json_text_or_empty(snapshot, "spec.source.persistentVolumeClaimName"));
    return strcmp(dc_json_text_or_empty(claim, made), dc_json_text_or_empty(snapshot, made)) <=
                   0
               ? dc_json_quantity(claim, "status.capacity.storage")
               : 0;
}

/* A clone is as large as what it is made from. */
static void observe_origin(const struct dc_dv_caches *caches, const struct dc_ds_ref *ref,
                           struct dc_dv_defaults *ret)
{
    bool snapshot = ref->kind == DC_DS_SNAPSHOT;
    const json_t *origin =
        dc_kube_cache_get(snapshot ? caches->snapshots : caches->claims, ref->ns, ref->name);

    ret->bytes =
        dc_json_quantity(origin, snapshot ? "status.restoreSize" : "status.capacity.storage");
    if (ret->bytes == 0 && snapshot)
        ret->bytes = find_snapshot_size(caches->claims, origin);
    ret->untold = ret->bytes == 0 && snapshot && dc_json_bool(origin, "status.readyToUse");
    const char *mode = snapshot ? dc_json_annotation(origin, DC_DV_NOTE_SOURCE_MODE)
                                : dc_json_str(origin, "spec.volumeMode");
    ret->block = mode && strcmp(mode, "Block") == 0;
    ret->files = mode && strcmp(mode, "Filesystem") == 0;
}

/* What Decant found in the header of the image: see claims/source_status.c. */
static enum dc_dv_size observe_image(const json_t *import, struct dc_dv_defaults *ret)
{
    const json_t *probed =
        dc_json_find(dc_json_at(import, "status.conditions"), "type", "Probed");
    int64_t bytes = dc_json_int(import, "status.virtualSize");

    ret->image = true;
    ret->bytes = bytes > 0 ? (uint64_t)bytes : 0;
    if (ret->bytes > 0)
        return DC_DV_SIZE_KNOWN;
    return dc_json_text_is(probed, "status", "True") ? DC_DV_SIZE_UNTOLD : DC_DV_SIZE_ASKED;
}

static enum dc_dv_size observe_size(const struct dc_dv_caches *caches,
                                    struct dc_dv_observation *s)
{
    bool clones = dc_dv_source(s->dv) == DC_DV_CLONE;

    if (s->origin.kind != DC_DS_NOTHING)
        observe_origin(caches, &s->origin, &s->defaults);
    if (s->claim || dc_dv_has_size(s->dv))
        return DC_DV_SIZE_KNOWN;
    if (clones && s->defaults.untold)
        return DC_DV_SIZE_UNTOLD;
    if (clones)
        return s->defaults.bytes > 0 ? DC_DV_SIZE_KNOWN : DC_DV_SIZE_OF_ORIGIN;
    return observe_image(s->source, &s->defaults);
}

/* As long as there is no claim: why the size of the image is not known, as a Population would say it. */
static void observe_problem(const json_t *import, struct dc_dv_observed *o)
{
    const json_t *probed =
        dc_json_find(dc_json_at(import, "status.conditions"), "type", "Probed");
    const char *reason = dc_json_text_or_empty(probed, "reason");

    if (o->size != DC_DV_SIZE_ASKED || !dc_json_text_is(probed, "status", "False"))
        return;
    o->population.phase = dc_plan_passes(reason, false) ? DC_PHASE_Resolving : DC_PHASE_Failed;
    o->population.reason = reason;
    o->population.message = o->population.last_error = dc_json_text_or_empty(probed, "message");
}

/* --- All of it --- */

/* What was reported for an earlier claim says nothing about this one; what was without any does. */
static void note_claim(struct dc_dv_entry *e, const json_t *dv, const json_t *claim)
{
    const char *uid = dc_json_text_or_empty(claim, "metadata.uid");

    if (dc_dv_retries(claim) > e->retries)
        e->retries = dc_dv_retries(claim);
    if (strcmp(e->claim_uid, uid) == 0)
        return;
    if (e->claim_uid[0]) {
        e->before = DC_DV_PENDING;
        e->retries = dc_dv_retries(claim);
    } else if (!e->reported) /* the first look of a new controller */
        e->before = dc_dv_step_of(dc_json_text_or_empty(dv, "status.phase"));
    (void)snprintf(e->claim_uid, sizeof e->claim_uid, "%s", uid);
}

void dc_dv_observe(const struct dc_dv_caches *caches, struct dc_dv_entry *e,
                   struct dc_dv_observation *ret)
{
    const json_t *dv = dc_kube_cache_by_uid(caches->datavolumes, e->uid);
    const char *ns = dc_json_text_or_empty(dv, "metadata.namespace");
    char name[DC_DV_SOURCE_NAME_SIZE];

    *ret = (struct dc_dv_observation){.dv = dv};
    if (!dv)
        return;
    struct dc_dv_observed *o = &ret->observed;
    o->name = dc_json_text_or_empty(dv, "metadata.name");
    o->source = dc_dv_source(dv);
    o->member = dc_dv_import_member(dv);
    o->deleting = dc_json_is_deleting(dv);
    o->pre_populated = dc_json_annotation(dv, DC_NOTE_CDI_PRE_POPULATED) != NULL;
    o->lacks_finalizer = !dc_kube_has_finalizer(dv, DC_DATAVOLUME_FINALIZER);
    o->source_given = dc_dv_given_source(dv) != NULL;
    if (!o->source_given)
        ret->source =
            dc_kube_cache_get(caches->sources[o->source], ns, dc_dv_source_name(dv, name));
    o->source_exists = ret->source != NULL;
    /* A given one is not watched for this DataVolume: it takes data when its claim is being filled. */
    o->upload_ready = o->source_given || dc_json_has_condition(ret->source, "Ready");
    ret->defaults.storage = dc_dv_choose_storage(&caches->of_class, dv);
    ret->claim = dc_kube_cache_get(caches->claims, ns, o->name);
    observe_source(caches, ret);
    o->size = observe_size(caches, ret);
    o->lacks_class = dc_dv_lacks_class(dv, &ret->defaults);
    observe_claim(dv, ret->claim, o);
    observe_population(find_population(caches, ret->claim), o);
    observe_data(caches, ret);
    observe_notes(find_population(caches, ret->claim), ret);
    observe_problem(ret->source, o);
    note_claim(e, dv, ret->claim);
    o->before = e->before;
    o->retries = e->retries;
    o->refusal.kind = e->refusal;
    o->refusal.message = e->refused;
}
