// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/observe.c - reduces a DataVolume and its related objects to the input of its
 * plan.
 */
#include "datavolumes/observe.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "datavolumes/cache_owner.h"
#include "datavolumes/static_volume.h"
#include "kube/patch.h"
#include "profiles/profiles.h"
#include "runtime/storage/cache_annotations.h"
#include "runtime/storage/claim_data.h"

/* --- The PVC --- */

static const json_t *find_controller(const json_t *claim)
{
    const json_t *owner;
    size_t i;

    json_array_foreach (dc_json_at(claim, "metadata.ownerReferences"), i, owner)
        if (dc_json_bool(owner, "controller"))
            return owner;
    return NULL;
}

static bool has_annotation(const json_t *object, const char *key, const char *value)
{
    const char *has = dc_json_annotation(object, key);

    return has && strcmp(has, value) == 0;
}

static bool has_feature_gate(struct dc_view *v, const char *gate)
{
    const json_t *config = dc_view_get(v, DC_KUBE_CDICONFIG, NULL, DC_CDI_CONFIG_NAME), *name;
    size_t i;

    json_array_foreach (dc_json_at(config, "spec.featureGates"), i, name)
        if (json_is_string(name) && strcmp(json_string_value(name), gate) == 0)
            return true;
    return false;
}

/*
 * Whether the DataVolume may adopt an unowned PVC: a restore created the PVC for it, or
 * adoption is enabled. A PVC that it created itself and that was then orphaned is not adopted
 * again. See AllowClaimAdoption in CDI's pkg/controller/common/util.go.
 */
static bool is_adoptable(struct dc_view *v, const json_t *dv, const json_t *claim)
{
    const char *allowed = dc_json_annotation(dv, DC_DV_ANNOTATION_ADOPTION);

    if (has_annotation(claim, DC_ANNOTATION_CDI_POPULATED_FOR, dc_name(dv)))
        return true;
    if (has_annotation(claim, DC_DV_ANNOTATION_CREATED_FOR, dc_uid(dv)))
        return false;
    /*
     * A DataImportCron's image must not adopt a user's PVC. That controller checks too, but its
     * cache may lag.
     */
    if (dc_json_label(dv, DC_DS_LABEL_CRON) && !dc_json_label(claim, DC_DS_LABEL_CRON))
        return false;
    return allowed ? strcmp(allowed, "true") == 0
                   : has_feature_gate(v, "DataVolumeClaimAdoption");
}

static enum dc_dv_owner find_owner(struct dc_view *v, const json_t *dv, const json_t *claim)
{
    const json_t *owner = find_controller(claim);

    if (!claim)
        return DC_DV_NO_CLAIM;
    if (!owner)
        return is_adoptable(v, dv, claim) ? DC_DV_ADOPTABLE : DC_DV_FOREIGN;
    return dc_json_text_is(owner, "uid", dc_uid(dv)) ? DC_DV_OWN : DC_DV_FOREIGN;
}

static void observe_claim(struct dc_view *v, const json_t *dv, const json_t *claim,
                          struct dc_dv_observed *o)
{
    dc_autojson json_t *marks = dc_dv_make_untrack_patch(claim);

    o->claim.prunable = marks != NULL;
    o->claim.owner = find_owner(v, dv, claim);
    o->claim.deleting = dc_json_is_deleting(claim);
    o->claim.bound = dc_json_text_is(claim, "status.phase", "Bound");
    o->claim.lost = dc_json_text_is(claim, "status.phase", "Lost");
    o->claim.held = dc_kube_has_finalizer(claim, DC_CLAIM_FINALIZER);
    o->claim.provided = claim && !dc_is_our_claim(claim);
}

/*
 * Read `error`, the status.error of a Population or an Import. Version 0.1 did not write it and
 * old CRDs drop it, so fall back to the condition, whose message includes its own advice.
 */
static void observe_error(const json_t *error, const json_t *condition,
                          struct dc_dv_observed *o)
{
    const json_t *said = error ? error : condition;
    const struct dc_err_record record = {
        .reason = dc_json_text_or_empty(said, "reason"),
        .message = dc_json_text_or_empty(said, "message"),
        .remedy = dc_json_text_or_empty(error, "remedy"),
        .http_status = (int)dc_json_int(error, "httpStatus"),
        .checksum_differs = dc_json_bool(error, "checksumDiffers"),
    };
    struct dc_err err;

    dc_err_from_record(&record, &err);
    o->population.reason = dc_json_text_or_empty(condition, "reason");
    o->population.message = dc_json_text_or_empty(condition, "message");
    o->population.cause = record.message;
    o->population.remedy = strcmp(record.reason, "ClaimTooSmall") == 0 ? DC_REMEDY_LARGER_VOLUME
                                                                       : dc_err_remedy(&err);
    o->population.http_status = dc_err_http_status(&err);
    o->population.checksum_differs = dc_err_checksum_differs(&err);
}

static void observe_population(const json_t *population, struct dc_dv_observed *o)
{
    const json_t *status = dc_json_at(population, "status");
    const json_t *condition = dc_json_status_condition(status, "Populated");
    const char *phase = dc_json_text_or_empty(status, "phase");

    for (unsigned i = DC_PHASE_Pending; i <= DC_PHASE_Failed; i++)
        if (strcmp(phase, dc_phase_name((enum dc_phase)i)) == 0)
            o->population.phase = (enum dc_phase)i;
    observe_error(json_object_get(status, "error"), condition, o);
    o->population.progress = dc_json_text_or_empty(status, "progress");
    o->population.last_error = dc_json_text_or_empty(status, "lastError");
    o->population.attempt = dc_json_int(status, "attempt");
}

/*
 * Check whether the bound volume was populated. This overrides the Population, which may be
 * stale or deleted.
 */
static void observe_data(struct dc_view *v, struct dc_dv_observation *s)
{
    enum dc_claim_data data = dc_observe_claim_data(v, s->claim);
    const char *volume = dc_json_text_or_empty(s->claim, "spec.volumeName");
    struct dc_dv_observed *o = &s->observed;

    o->claim.unverified = o->claim.bound && data != DC_DATA_PRESENT;
    o->claim.unfilled = data == DC_DATA_MISSING;
    if (!o->claim.unfilled)
        return;
    (void)snprintf(s->why, sizeof s->why,
                   "the PVC is bound to PV %s, which was not populated from its source. Have "
                   "that PV's reclaim policy set to Retain before you recreate the DataVolume, "
                   "or keep the PV as it is by annotating "
                   "the PVC with " DC_ANNOTATION_ACCEPT_VOLUME "=%s",
                   volume, volume);
    o->population.phase = DC_PHASE_Failed;
    o->population.reason = "ClaimBoundElsewhere";
    o->population.message = o->population.last_error = o->population.cause = s->why;
    o->population.remedy = DC_REMEDY_NONE;
    o->population.checksum_differs = false;
}

/*
 * Return the PVC's Population. Check its owner, since one from an earlier PVC of the same name
 * may remain.
 */
static const json_t *find_population(struct dc_view *v, const json_t *claim)
{
    const json_t *population =
        claim ? dc_view_get(v, DC_KUBE_POPULATION, dc_namespace(claim), dc_name(claim)) : NULL;

    return dc_is_owned_by(population, claim) ? population : NULL;
}

/*
 * Translate a Population's strategy to a StorageProfile's terms, assuming that a CSI clone used
 * the profile's method.
 */
static const char *get_clone_type(const struct dc_dv_defaults *defaults, const char *strategy)
{
    const char *wanted = dc_clone_strategy(defaults->storage.class, defaults->storage.profile,
                                           defaults->storage.config);

    if (strcmp(strategy, "csi") != 0)
        return strategy;
    return wanted && strcmp(wanted, "csi-clone") == 0 ? wanted : "snapshot";
}

static void observe_missing_metadata(const json_t *population, struct dc_dv_observation *s)
{
    s->clone_type =
        get_clone_type(&s->defaults, dc_json_text_or_empty(population, "status.strategy"));
    dc_autojson json_t *annotations = dc_dv_annotations_make(s->dv, s->claim, s->clone_type);
    dc_autojson json_t *labels = dc_dv_labels_make(s->dv, s->claim, s->cloned);

    s->observed.lacks_annotations = annotations != NULL;
    s->observed.lacks_labels = labels != NULL;
    s->observed.origin_local =
        dc_json_text_is(s->cloned, "metadata.namespace", dc_namespace(s->dv));
}

/* --- The source of a clone --- */

static struct dc_ds_ref read_clone(const json_t *clone)
{
    const json_t *source = dc_json_at(clone, "spec.source");
    const char *ns = dc_json_str(source, "namespace");

    return (struct dc_ds_ref){
        dc_json_text_is(source, "kind", "VolumeSnapshot") ? DC_DS_SNAPSHOT : DC_DS_CLAIM,
        ns ? ns : dc_namespace(clone), dc_json_text_or_empty(source, "name")};
}

static bool is_same_source(const struct dc_ds_ref *a, const struct dc_ds_ref *b)
{
    return a->kind == b->kind && strcmp(a->ns, b->ns) == 0 && strcmp(a->name, b->name) == 0;
}

/*
 * Resolve spec.sourceRef. Admission has authorised cloning only from the DataSource's namespace
 * (deploy/cdi/admission.yaml), so reject a DataSource that points to a third namespace.
 */
static enum dc_dv_reference resolve_reference(struct dc_view *v, struct dc_dv_observation *s,
                                              struct dc_ds_ref *ret)
{
    const char *own = dc_namespace(s->dv);
    const char *given = dc_json_text_or_empty(s->dv, "spec.sourceRef.namespace");
    const char *ns = given[0] ? given : own;
    const char *name = dc_json_text_or_empty(s->dv, "spec.sourceRef.name");
    const json_t *datasource = dc_view_get(v, DC_KUBE_DATASOURCE, ns, name);
    struct dc_ds_observation o;
    struct dc_ds_plan plan;

    if (!datasource) {
        (void)snprintf(s->why, sizeof s->why,
                       "waiting for DataSource %s/%s, which does not exist", ns, name);
        return DC_DV_REFERENCE_WAITS;
    }
    dc_ds_observe(v, datasource, &o);
    dc_ds_plan_next(&o.observed, &plan);
    *ret = plan.origin;
    if (ret->kind != DC_DS_NOTHING && strcmp(ret->ns, ns) != 0 && strcmp(ret->ns, own) != 0) {
        (void)snprintf(s->why, sizeof s->why,
                       "insufficient permissions in clone source namespace %s: DataSource "
                       "%s/%s points to a source outside its own namespace. To clone that "
                       "source, specify it in spec.source",
                       ret->ns, ns, name);
        return DC_DV_REFERENCE_FORBIDDEN;
    }
    (void)snprintf(s->why, sizeof s->why, "waiting for DataSource %s/%s: %s", ns, name,
                   plan.message);
    return plan.ready ? DC_DV_REFERENCE_KNOWN : DC_DV_REFERENCE_WAITS;
}

/*
 * Return the PVC or snapshot to clone, or NULL. If it is referenced but does not exist,
 * o->missing borrows its name.
 */
static const json_t *find_clone_source(struct dc_view *v, const struct dc_ds_ref *ref,
                                       struct dc_dv_observed *o)
{
    bool snapshot = ref->kind == DC_DS_SNAPSHOT;
    const json_t *object;

    if ((!snapshot && ref->kind != DC_DS_CLAIM) || !ref->name[0])
        return NULL;
    object = dc_view_get(v, snapshot ? DC_KUBE_SNAPSHOT : DC_KUBE_PVC, ref->ns, ref->name);
    o->missing = object ? NULL : ref->name;
    o->missing_snapshot = snapshot;
    return object;
}

static bool is_clone_source_unusable(struct dc_view *v, bool snapshot, const json_t *cloned)
{
    if (dc_json_is_deleting(cloned))
        return true;
    return snapshot ? dc_json_at(cloned, "status.error") != NULL
                    : dc_observe_claim_data(v, cloned) == DC_DATA_MISSING;
}

/*
 * Find the source of a clone. Once the PVC exists, use the Clone's source and ignore later
 * changes of sourceRef.
 */
static void observe_source(struct dc_view *v, struct dc_dv_observation *s)
{
    struct dc_dv_observed *o = &s->observed;
    struct dc_ds_ref now = {DC_DS_NOTHING, "", ""};

    s->origin = now;
    o->reference.message = s->why;
    if (o->source != DC_DV_CLONE || o->source_given)
        return;
    if (s->claim) {
        now = read_clone(s->source);
        s->cloned = find_clone_source(v, &now, o);
        o->origin_broken =
            s->cloned && is_clone_source_unusable(v, now.kind == DC_DS_SNAPSHOT, s->cloned);
        return;
    }
    if (!dc_json_at(s->dv, "spec.sourceRef")) {
        s->origin = dc_ds_read_source(dc_json_at(s->dv, "spec.source"), dc_namespace(s->dv));
        s->cloned = find_clone_source(v, &s->origin, o);
        return;
    }
    o->reference.state = resolve_reference(v, s, &now);
    s->cloned = find_clone_source(v, &now, o);
    if (!s->source) {
        if (o->reference.state == DC_DV_REFERENCE_KNOWN)
            s->origin = now;
        return;
    }
    s->origin = read_clone(s->source);
    o->reference.state =
        o->reference.state == DC_DV_REFERENCE_KNOWN && !is_same_source(&now, &s->origin)
            ? DC_DV_REFERENCE_CHANGED
            : DC_DV_REFERENCE_KNOWN;
}

/*
 * Decide whether to keep the source for its cache. A Clone is kept only while new DataVolumes
 * would get the same image and cache settings.
 */
static void observe_cache(struct dc_view *v, struct dc_dv_observation *s)
{
    const json_t *has = dc_json_at(s->source, "spec.cache");
    struct dc_dv_observed *o = &s->observed;

    if (o->source == DC_DV_IMPORT) {
        s->cache_of = s->dv;
        o->source_stays = has != NULL;
    } else if (o->source == DC_DV_CLONE && (has || !s->claim)) {
        const struct dc_ds_ref image = s->source ? read_clone(s->source) : s->origin;

        s->cache_of = dc_dv_find_cache_owner(v, &image);
        dc_autojson json_t *wanted = dc_make_cache_spec(s->cache_of);
        o->source_stays = json_equal(has, wanted);
    }
}

/* --- Defaults for fields that the spec omits --- */

/*
 * Return the size of a snapshot's volume: from our annotation, or else from its PVC, which may
 * have grown since.
 */
static uint64_t find_snapshot_size(struct dc_view *v, const json_t *snapshot)
{
    const char *noted = dc_json_annotation(snapshot, DC_DV_ANNOTATION_SOURCE_SIZE);
    uint64_t bytes;

    if (noted && dc_parse_quantity(noted, &bytes) && bytes > 0)
        return bytes;
    const json_t *claim =
        dc_view_get(v, DC_KUBE_PVC, dc_namespace(snapshot),
                    dc_json_text_or_empty(snapshot, "spec.source.persistentVolumeClaimName"));
    return dc_json_compare_creation(claim, snapshot) <= 0
               ? dc_json_quantity(claim, "status.capacity.storage")
               : 0;
}

/*
 * Take the volume mode of a snapshot without our annotation from its content. It decides only
 * the size, and the StorageProfile chooses the mode of the clone.
 */
static void observe_snapshot_content(struct dc_view *v, const json_t *snapshot,
                                     struct dc_dv_defaults *ret)
{
    const char *name = dc_json_str(snapshot, "status.boundVolumeSnapshotContentName");
    const json_t *content = name ? dc_view_get(v, DC_KUBE_SNAPSHOTCONTENT, NULL, name) : NULL;

    ret->block = dc_json_text_is(content, "spec.sourceVolumeMode", "Block");
    ret->uses_profile_mode = true;
    if (name && !content)
        ret->bytes = 0; /* Wait for the content to reach the cache. */
}

/* Take a clone's default size and volume mode from its source. */
static void observe_origin(struct dc_view *v, const struct dc_ds_ref *ref,
                           struct dc_dv_defaults *ret)
{
    bool snapshot = ref->kind == DC_DS_SNAPSHOT;
    const json_t *origin =
        dc_view_get(v, snapshot ? DC_KUBE_SNAPSHOT : DC_KUBE_PVC, ref->ns, ref->name);

    ret->bytes =
        dc_json_quantity(origin, snapshot ? "status.restoreSize" : "status.capacity.storage");
    /* Some drivers report no size, or only the space that the snapshot uses. */
    const uint64_t volume_bytes = snapshot ? find_snapshot_size(v, origin) : 0;

    if (volume_bytes > ret->bytes)
        ret->bytes = volume_bytes;
    ret->size_unreported =
        ret->bytes == 0 && snapshot && dc_json_bool(origin, "status.readyToUse");
    const char *mode = snapshot ? dc_json_annotation(origin, DC_DV_ANNOTATION_SOURCE_MODE)
                                : dc_json_str(origin, "spec.volumeMode");
    ret->block = mode && strcmp(mode, "Block") == 0;
    ret->files = mode && strcmp(mode, "Filesystem") == 0;
    if (snapshot && !mode)
        observe_snapshot_content(v, origin, ret);
}

/*
 * Take the default size from the Import's probe of the image header; see
 * claims/sources/probe.c.
 */
static enum dc_dv_size observe_image(const json_t *import, struct dc_dv_defaults *ret)
{
    const json_t *probed = dc_json_condition(import, "Probed");
    int64_t bytes = dc_json_int(import, "status.virtualSize");

    ret->image = true;
    ret->bytes = bytes > 0 ? (uint64_t)bytes : 0;
    if (ret->bytes > 0)
        return DC_DV_SIZE_KNOWN;
    return dc_json_text_is(probed, "status", "True") ? DC_DV_SIZE_UNREPORTED
                                                     : DC_DV_SIZE_PROBING;
}

static enum dc_dv_size observe_size(struct dc_view *v, struct dc_dv_observation *s)
{
    bool clones = dc_dv_source(s->dv) == DC_DV_CLONE;

    if (s->origin.kind != DC_DS_NOTHING)
        observe_origin(v, &s->origin, &s->defaults);
    if (s->claim || dc_dv_has_size(s->dv))
        return DC_DV_SIZE_KNOWN;
    if (clones && s->defaults.size_unreported)
        return DC_DV_SIZE_UNREPORTED;
    if (clones)
        return s->defaults.bytes > 0 ? DC_DV_SIZE_KNOWN : DC_DV_SIZE_OF_ORIGIN;
    return observe_image(s->source, &s->defaults);
}

/* Before the PVC exists, report a failed size probe as if it were a Population's error. */
static void observe_probe_error(const json_t *import, struct dc_dv_observed *o)
{
    const json_t *probed = dc_json_condition(import, "Probed");

    if (o->size != DC_DV_SIZE_PROBING || !dc_json_text_is(probed, "status", "False"))
        return;
    observe_error(dc_json_at(import, "status.error"), probed, o);
    o->population.phase =
        o->population.remedy == DC_REMEDY_RETRY ? DC_PHASE_Resolving : DC_PHASE_Failed;
    o->population.last_error = o->population.message;
}

/* --- The complete observation --- */

/*
 * Reset the remembered phase and retries when the PVC is deleted or replaced. Keep those from
 * before the first PVC existed.
 */
static void track_pvc(const json_t *dv, const json_t *claim, struct dc_dv_state *state)
{
    if (!state->observed)
        state->before = dc_dv_step_of(dc_json_text_or_empty(dv, "status.phase"));
    if (state->claim_uid[0] && strcmp(state->claim_uid, dc_uid(claim)) != 0) {
        state->before = DC_DV_PENDING;
        state->retries = 0;
    }
    state->observed = true;
    state->retries = DC_MAX(state->retries, dc_dv_retries(claim));
    (void)snprintf(state->claim_uid, sizeof state->claim_uid, "%s", dc_uid(claim));
}

/*
 * Track how long the Population has been Failed. A controller restart begins the backoff delay
 * again.
 */
static void observe_state(const struct dc_view *v, struct dc_dv_state *state,
                          struct dc_dv_observed *o)
{
    if (o->population.phase != DC_PHASE_Failed)
        state->failed_since_ms = 0;
    else if (state->failed_since_ms == 0)
        state->failed_since_ms = v->now_ms;
    else
        o->failed_ms = v->now_ms - state->failed_since_ms;
    o->before = state->before;
    o->retries = state->retries;
    o->refusal.kind = state->refusal;
    o->refusal.message = state->refused;
}

/*
 * Return the StorageClass's name if its modes would have to be guessed and its CSIDriver is
 * missing, or else NULL. Modes are immutable, and nothing can be populated without the driver,
 * so it is better to wait.
 */
static const char *find_class_without_modes(struct dc_view *v,
                                            const struct dc_dv_observation *s)
{
    const json_t *class = s->defaults.storage.class;

    if (s->claim || s->observed.source_given || !dc_dv_guesses_modes(s->dv, &s->defaults) ||
        dc_view_get(v, DC_KUBE_CSIDRIVER, NULL, dc_json_text_or_empty(class, "provisioner")))
        return NULL;
    return dc_name(class);
}

void dc_dv_observe(struct dc_view *v, const json_t *dv, struct dc_dv_state *state,
                   struct dc_dv_observation *ret)
{
    struct dc_dv_observed *o = &ret->observed;
    const char *ns = dc_namespace(dv);
    char name[DC_DV_SOURCE_NAME_SIZE];

    *ret = (struct dc_dv_observation){.dv = dv};
    o->name = dc_name(dv);
    o->source = dc_dv_source(dv);
    o->member = dc_dv_import_member(dv);
    o->deleting = dc_json_is_deleting(dv);
    o->pre_populated = dc_json_annotation(dv, DC_ANNOTATION_CDI_PRE_POPULATED) != NULL;
    o->lacks_finalizer = !dc_kube_has_finalizer(dv, DC_DATAVOLUME_FINALIZER);
    o->source_given = dc_dv_given_source(dv) != NULL;
    if (!o->source_given)
        ret->source =
            dc_view_get(v, dc_dv_source_kind(o->source), ns, dc_dv_source_name(dv, name));
    o->source_exists = ret->source != NULL;
    /*
     * A user-supplied Upload is not read. Assume that it accepts data while its PVC is being
     * populated.
     */
    o->upload_ready = o->source_given || dc_json_has_condition(ret->source, "Ready");
    ret->defaults.storage = dc_dv_choose_storage(v, dv);
    ret->claim = dc_view_get(v, DC_KUBE_PVC, ns, o->name);
    ret->static_volume = ret->claim ? NULL : dc_dv_find_static_volume(v, dv);
    if (ret->static_volume) {
        o->source_given = true; /* A static PV needs no source, and nothing to wait for. */
        o->reference.message = "";
    } else {
        observe_source(v, ret);
        observe_cache(v, ret);
        o->size = observe_size(v, ret);
        o->lacks_class = dc_dv_lacks_class(dv, &ret->defaults);
        o->class_without_modes = find_class_without_modes(v, ret);
    }
    observe_claim(v, dv, ret->claim, o);

    const json_t *population = find_population(v, ret->claim);
    observe_population(population, o);
    observe_data(v, ret);
    observe_missing_metadata(population, ret);
    observe_probe_error(ret->source, o);
    track_pvc(dv, ret->claim, state);
    observe_state(v, state, o);
}
