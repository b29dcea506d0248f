// SPDX-License-Identifier: Apache-2.0
/* claims/observe.c - see observe.h. */
#include "claims/observe.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agents/copy_source.h"
#include "agents/new_volume.h"
#include "agents/worker.h"
#include "base/buf.h"
#include "base/json.h"
#include "base/num.h"
#include "claims/clone.h"
#include "claims/direct_mode.h"
#include "claims/hidden_claim.h"
#include "claims/upload.h"
#include "claims/worker_share.h"
#include "kube/patch.h"
#include "runtime/claim_data.h"

static const char *get_annotation(const json_t *object, const char *key)
{
    const char *value = dc_json_annotation(object, key);

    return value ? value : "";
}

static bool has_uid(const json_t *object, const char *uid)
{
    return object && dc_json_text_is(object, "metadata.uid", uid);
}

static int64_t annotation_number(const json_t *object, const char *key, int64_t otherwise)
{
    uint64_t n;

    return dc_parse_u64(get_annotation(object, key), &n) && n <= INT32_MAX ? (int64_t)n
                                                                           : otherwise;
}

static bool is_requested(const json_t *object, const char *key)
{
    const char *value = dc_json_annotation(object, key);

    return value && strcmp(value, "false") != 0;
}

static void observe_claim(const struct dc_entry *e, const json_t *u, struct dc_obs_claim *ret)
{
    const json_t *class = dc_json_at(u, "spec.storageClassName");
    enum dc_dropped dropped = dc_dropped_source(u);

    *ret = (struct dc_obs_claim){
        .exists = u != NULL,
        .deleting = dc_json_is_deleting(u),
        .deleting_ms = e->deleting_ms,
        .finalizer = u && dc_kube_has_finalizer(u, DC_CLAIM_FINALIZER),
        .lost = dc_json_text_is(u, "status.phase", "Lost"),
        .bind_completed = dc_json_annotation(u, DC_NOTE_BIND_COMPLETED) != NULL,
        .block = dc_json_text_is(u, "spec.volumeMode", "Block"),
        .selector = dc_json_at(u, "spec.selector") != NULL,
        .announced = dc_json_annotation(u, DC_NOTE_PROVISIONER) != NULL,
        .immediate =
            is_requested(u, DC_NOTE_IMMEDIATE) || is_requested(u, DC_NOTE_CDI_IMMEDIATE),
        .misnamed = dropped != DC_DROPPED_NOTHING,
        .cross_namespace = dropped == DC_DROPPED_NAMESPACE,
        .ns = e->ns ? e->ns : "",
        .name = e->name ? e->name : "",
        .uid = e->uid,
        .volume_name = dc_json_text_or_empty(u, "spec.volumeName"),
        .source_kind = dc_json_text_or_empty(u, "spec.dataSourceRef.kind"),
        .source_name = dc_json_text_or_empty(u, "spec.dataSourceRef.name"),
        .source_ns = dc_json_text_or_empty(u, "spec.dataSourceRef.namespace"),
        .class_name = json_string_value(class),
        .attributes = dc_json_text_or_empty(u, "spec.volumeAttributesClassName"),
        .selected_node = get_annotation(u, DC_NOTE_SELECTED_NODE),
        .retry = get_annotation(u, DC_NOTE_RETRY),
        .request_bytes = dc_json_quantity(u, "spec.resources.requests.storage"),
    };
}

static void observe_class(const struct dc_observe_config *config,
                          const struct dc_caches *caches, const struct dc_entry *e,
                          struct dc_observation *s, struct dc_obs_class *ret)
{
    const char *name = s->observed.claim.class_name;
    const json_t *class =
        name && name[0] ? dc_kube_cache_get(caches->classes, NULL, name) : NULL;
    const char *provisioner = dc_json_text_or_empty(class, "provisioner");
    const json_t *driver =
        provisioner[0] ? dc_kube_cache_get(caches->drivers, NULL, provisioner) : NULL;

    *ret = (struct dc_obs_class){
        .exists = class != NULL,
        .wait_for_consumer =
            dc_json_text_is(class, "volumeBindingMode", "WaitForFirstConsumer"),
        .csi = driver != NULL,
        .provisioner = provisioner,
        .secret = s->secret,
    };
    (void)dc_class_names_claim(class, s->secret, sizeof s->secret);
    ret->listed = dc_is_listed(config->agents, provisioner);
    ret->direct = ret->listed || (!e->by_pod && dc_is_direct(config, caches, provisioner,
                                                             s->observed.claim.selected_node,
                                                             s->observed.now_ms));
}

/* It is called Lost also from before the volume that was made for it is bound until then, and a moment longer. */
static enum dc_hidden_claim_phase phase_of(const json_t *p, const json_t *volume)
{
    bool has = volume && dc_json_text_is(volume, "spec.claimRef.uid",
                                         dc_json_text_or_empty(p, "metadata.uid"));

    if (dc_json_text_is(p, "status.phase", "Bound"))
        return DC_HIDDEN_CLAIM_BOUND;
    return dc_json_text_is(p, "status.phase", "Lost") &&
                   dc_json_annotation(p, DC_NOTE_BIND_COMPLETED) && !has &&
                   !dc_new_volume_is_awaited(p)
               ? DC_HIDDEN_CLAIM_LOST
               : DC_HIDDEN_CLAIM_PENDING;
}

/* Whether a pod has U or P, other than those that we make: asked when it is about to go. */
static bool is_used(const struct dc_caches *caches, const char *ns, const json_t *claim)
{
    return dc_json_is_deleting(claim) &&
           dc_pod_of_claim(caches->users, ns, dc_json_text_or_empty(claim, "metadata.name"),
                           true);
}

static void observe_hidden_claim(struct dc_observation *s,
                                 const struct dc_observe_config *config,
                                 const struct dc_entry *e, struct dc_obs_hidden_claim *ret)
{
    const json_t *p = s->hidden;
    const char *of = dc_json_label(p, DC_LABEL_CLAIM_UID);
    bool two_pods = strcmp(get_annotation(p, DC_NOTE_MODE), "workers") == 0;

    *ret = (struct dc_obs_hidden_claim){
        .exists = p != NULL,
        .ours = p && dc_is_hidden_claim(p, config->volumes_ns) && of && strcmp(of, e->uid) == 0,
        .deleting = dc_json_is_deleting(p),
        .finalizer = p && dc_kube_has_finalizer(p, DC_HIDDEN_CLAIM_FINALIZER),
        .worker = two_pods || strcmp(get_annotation(p, DC_NOTE_MODE), "worker") == 0,
        .two_pods = two_pods,
        .replays = dc_json_bool(s->used, "clone.replays"),
        .phase = phase_of(p, s->volume),
        .awaits = dc_new_volume_is_awaited(p),
        .deferred = dc_new_volume_is_deferred(p),
        .uid = dc_json_text_or_empty(p, "metadata.uid"),
        .volume_name = dc_json_text_or_empty(p, "spec.volumeName"),
        .selected_node = get_annotation(p, DC_NOTE_SELECTED_NODE),
        .node = get_annotation(p, DC_NOTE_NODE),
        .generation = annotation_number(p, DC_NOTE_GENERATION, 0),
        .sends = strcmp(get_annotation(p, DC_NOTE_SENDS), "") != 0 &&
                 strcmp(get_annotation(p, DC_NOTE_SENDS),
                        get_annotation(p, DC_NOTE_GENERATION)) == 0,
        .attempt = annotation_number(p, DC_NOTE_ATTEMPT, 1),
        .source_uid = dc_json_text_or_empty(s->used, "uid"),
        .source_generation = dc_json_int(s->used, "generation"),
        .retry = get_annotation(p, DC_NOTE_RETRY),
        .populated = get_annotation(p, DC_NOTE_POPULATED),
        .way = dc_clone_way(dc_json_text_or_empty(s->used, "clone.way")),
        .why = dc_json_text_or_empty(s->used, "clone.why"),
        .copied = dc_json_text_or_empty(s->used, "clone.volume"),
        .origin = "",
        .failed_reason = dc_json_text_or_empty(s->failed, "reason"),
        .failed_message = dc_json_text_or_empty(s->failed, "message"),
        .problem = e->problem && has_uid(p, e->problem_of) ? e->problem : "",
    };
}

/* A volume that was kept, and is reserved for a claim of that name, may have the data of another source. */
static bool is_filled_for(const json_t *volume, const json_t *claim)
{
    const char *source = strchr(get_annotation(volume, DC_NOTE_POPULATED_FROM), '/');

    return dc_volume_is_filled(volume) &&
           (!claim ||
            (source && dc_json_text_is(claim, "spec.dataSourceRef.name", source + 1)));
}

/* Whether somebody else has attached it is asked when it is about to change hands. */
static void observe_volume(const struct dc_caches *caches, const char *ns,
                           const struct dc_observation *s, struct dc_obs_volume *ret)
{
    const json_t *v = s->volume;
    const char *of;
    bool asked = v && (s->observed.hidden.populated[0] || s->attachment);

    *ret = (struct dc_obs_volume){
        .exists = v != NULL,
        .deleting = dc_json_is_deleting(v),
        .provisioned = dc_json_annotation(v, DC_NOTE_PROVISIONED_BY) != NULL,
        .retain = dc_json_text_is(v, "spec.persistentVolumeReclaimPolicy", "Retain"),
        .foreign = dc_volume_is_foreign(v, s->hidden),
        .returned = dc_volume_is_returned(v, ns, &of),
        .attached = asked && dc_attached_to(caches->attachments,
                                            dc_json_text_or_empty(v, "metadata.name")),
        .populated = is_filled_for(v, s->claim),
        .block = dc_json_text_is(v, "spec.volumeMode", "Block"),
        .attributes = dc_json_text_or_empty(v, "spec.volumeAttributesClassName"),
        .claim_uid = dc_json_text_or_empty(v, "spec.claimRef.uid"),
        .capacity_bytes = dc_json_quantity(v, "spec.capacity.storage"),
    };
}

static void observe_findings(struct dc_entry *e, struct dc_observation *s)
{
    const struct dc_fill_findings *f = &e->fill;
    struct dc_observed *o = &s->observed;
    struct dc_need needs[DC_MAX_NEEDS];
    const json_t *spec = dc_observation_source_spec(s);
    /* A worker's volume is kubelet's to attach and mount. */
    const json_t *volume = o->hidden.worker ? NULL : s->volume;

    o->secrets = (struct dc_obs_secrets){
        .state = e->secrets.state,
        .problem = dc_text(e->secrets.problem),
        .of_volume = e->secrets.of_volume,
        .tries = e->secrets.tries,
        .at_ms = e->secrets.at_ms,
    };
    /* A volume that was made since may need more than the source does. */
    if (o->secrets.state == DC_SECRETS_READY && dc_volume_needs(volume, false, needs, 0) > 0 &&
        !has_uid(volume, e->secrets.volume))
        o->secrets.state = DC_SECRETS_UNREAD;
    size_t n = spec ? dc_source_needs(spec, needs) : 0;
    n = dc_volume_needs(volume, false, needs, n);
    if (!spec || dc_volume_needs(o->hidden.worker ? NULL : s->copied, true, needs, n) == 0)
        o->secrets.state = DC_SECRETS_READY;
    o->probe = (struct dc_obs_probe){
        .state = e->probe.state,
        .virtual_bytes = e->probe.virtual_bytes,
        .reason = e->probe.reason,
        .message = dc_text(e->probe.message),
        .retryable = e->probe.retryable,
        .tries = e->probe.tries,
        .at_ms = e->probe.at_ms,
    };
    if (dc_upload_is(s))
        o->probe.state = DC_PROBE_OK; /* there is nothing to look at before it comes */
    o->idle = dc_fill_idle(f, o->hidden.uid, o->hidden.generation);
    o->fill = (struct dc_obs_fill){.digest = "", .reason = "", .message = "", .refused_by = ""};
    if (strcmp(f->hidden_uid, o->hidden.uid) != 0 || f->generation != o->hidden.generation)
        return;
    o->fill = (struct dc_obs_fill){
        .state = f->state,
        .total_bytes = f->total_bytes,
        .durable_bytes = f->durable_bytes,
        .digest = dc_text(f->digest),
        .reason = f->reason,
        .message = dc_text(f->message),
        .refused_by = dc_text(f->refused_by),
        .retryable = f->retryable,
        .waits = f->upload_empty,
        .use = f->use,
        .rejected = f->upload_problem,
        .download_waits = f->download_waits,
        .changed = strcmp(f->reason, dc_err_reason(DC_CHANGED)) == 0,
        .restarted = strcmp(f->reason, dc_err_reason(DC_RESTARTED)) == 0,
        .lost = f->lost,
        .at_ms = f->at_ms,
    };
    o->worker.unsaved = f->unsaved;
    o->worker.saved_ms = f->saved_ms;
}

/* U, P and V: the newer of what the caches and our own writes say. */
static void find_objects(const struct dc_observe_config *config, const struct dc_caches *caches,
                         const struct dc_entry *e, struct dc_observation *s)
{
    char name[DC_HIDDEN_CLAIM_NAME_SIZE], export_pod[DC_EXPORT_POD_NAME_SIZE];
    const char *volume;

    if (!e->ended)
        s->claim =
            dc_entry_newest(e, DC_OWN_CLAIM, dc_kube_cache_by_uid(caches->claims, e->uid));
    dc_observation_hold(s, s->claim);
    s->hidden = dc_entry_newest(e, DC_OWN_HIDDEN,
                                dc_kube_cache_get(caches->claims, config->volumes_ns,
                                                  dc_hidden_claim_name(e->uid, name)));
    dc_observation_hold(s, s->hidden);
    if (e->gone[0] && has_uid(s->hidden, e->gone))
        s->hidden = NULL;
    s->attachment =
        e->attachment[0] ? dc_kube_cache_get(caches->attachments, NULL, e->attachment) : NULL;
    s->attachment =
        dc_observation_hold(s, dc_entry_newest(e, DC_OWN_ATTACHMENT, s->attachment));
    s->worker = dc_kube_cache_get(caches->workers, config->volumes_ns, name);
    s->export_pod = dc_kube_cache_get(caches->workers, config->volumes_ns,
                                      dc_export_pod_name(e->uid, export_pod));
    json_t *shared = dc_worker_find_shared(caches, e->uid);
    if (shared && s->worker) /* a former leader made one of them */
        s->export_pod = shared;
    else if (shared)
        s->worker = shared;
    s->template = dc_worker_template(caches->templates);
    volume = dc_json_text_or_empty(s->hidden ? s->hidden : s->claim, "spec.volumeName");
    if (dc_new_volume_is_deferred(s->hidden))
        return;
    if (dc_new_volume_is_awaited(s->hidden))
        s->volume = dc_new_volume_find(caches->volumes, s->hidden);
    else if (volume[0])
        s->volume = dc_kube_cache_get(caches->volumes, NULL, volume);
    else
        return;
    if (dc_json_text_is(e->own[DC_OWN_VOLUME], "metadata.name", volume))
        s->volume = dc_entry_newest(e, DC_OWN_VOLUME, s->volume);
    dc_observation_hold(s, s->volume);
}

/* "namespace/name" of U, as P remembers it: U itself may be gone. */
static bool learn_from_hidden_claim(struct dc_entry *e, const json_t *hidden)
{
    const char *claim = get_annotation(hidden, DC_NOTE_CLAIM);
    const char *slash = strchr(claim, '/');

    if (e->ns || !slash)
        return true;
    dc_autofree char *ns = strndup(claim, (size_t)(slash - claim));
    return ns && dc_entry_learn(e, ns, slash + 1, "");
}

/* Where objects of the kind that U names are; NULL: it is no kind of ours. */
static const struct dc_kube_cache *sources_of(const struct dc_caches *caches,
                                              const json_t *claim)
{
    const char *kind = dc_json_text_or_empty(claim, "spec.dataSourceRef.kind");

    if (strcmp(kind, "Import") == 0)
        return caches->imports;
    if (strcmp(kind, "Clone") == 0)
        return caches->clones;
    return strcmp(kind, "Upload") == 0 ? caches->uploads : NULL;
}

static int learn_names(struct dc_entry *e, const struct dc_caches *caches,
                       struct dc_observation *s, struct dc_err *err)
{
    const char *source = dc_json_text_or_empty(s->claim, "spec.dataSourceRef.name");
    bool ok;

    if (s->claim)
        ok = dc_entry_learn(e, dc_json_text_or_empty(s->claim, "metadata.namespace"),
                            dc_json_text_or_empty(s->claim, "metadata.name"), source);
    else
        ok = learn_from_hidden_claim(e, s->hidden);
    const struct dc_kube_cache *sources = sources_of(caches, s->claim);
    if (ok && sources && source[0])
        s->source = dc_observation_hold(s, dc_kube_cache_get(sources, e->ns, source));

    /* What was found out about S holds for this S, this generation and this wish. */
    dc_autofree char *basis =
        dc_asprintf("%s/%lld/%s", dc_json_text_or_empty(s->source, "metadata.uid"),
                    (long long)dc_json_int(s->source, "metadata.generation"),
                    get_annotation(s->claim, DC_NOTE_RETRY));
    if (ok && basis && s->source)
        ok = dc_entry_rebase(e, basis);
    if (!ok || !basis)
        return dc_fail(err, DC_NO_MEMORY, 0, "claim %s", e->uid);
    return 0;
}

/* P's own notes. Broken ones (an administrator's hand) count as absent. */
static void read_notes(struct dc_observation *s)
{
    const char *failed = dc_json_annotation(s->hidden, DC_NOTE_FAILED);
    struct dc_err ignored = {0};

    if (s->hidden && dc_hidden_claim_source(s->hidden, &s->used, &ignored) != 0)
        dc_err_clear(&ignored);
    if (failed && dc_json_parse(failed, strlen(failed), &s->failed, &ignored) != 0)
        dc_err_clear(&ignored);
}

static void observe_source(const struct dc_observe_config *config,
                           const struct dc_caches *caches, const struct dc_entry *e,
                           struct dc_observation *s)
{
    struct dc_obs_source *ret = &s->observed.source;
    char *refusal = s->refusal;
    size_t size = sizeof s->refusal;
    struct dc_err why = {0};
    char other[256]; /* names have 253 bytes at most */

    refusal[0] = '\0';
    if (s->source &&
        dc_source_check(s->observed.claim.source_kind, json_object_get(s->source, "spec"),
                        s->observed.claim.block, &why) != 0)
        (void)snprintf(refusal, size, "%s", why.msg);
    else if (s->source && !s->hidden && dc_upload_is(s) &&
             dc_upload_taken(caches, config->volumes_ns, e, other, sizeof other))
        (void)snprintf(refusal, size,
                       "it is used by claim %s already, and what is sent to an Upload fills "
                       "one claim: make another Upload for this one",
                       other);
    *ret = (struct dc_obs_source){
        .exists = s->source != NULL,
        .uid = dc_json_text_or_empty(s->source, "metadata.uid"),
        .generation = dc_json_int(s->source, "metadata.generation"),
        .refusal = refusal,
        .node_pulls = dc_source_node_pulls(json_object_get(s->source, "spec")),
    };
    if (ret->node_pulls)
        s->observed.class.direct = false;
}

static bool names_volume(const json_t *claim, const json_t *volume)
{
    return claim && dc_json_text_is(claim, "spec.volumeName",
                                    dc_json_text_or_empty(volume, "metadata.name"));
}

/* What was given back for the claim, until it is free. */
static void observe_returned(const struct dc_caches *caches, struct dc_entry *e,
                             struct dc_observation *s)
{
    json_t *v = e->returned ? dc_volume_find_returned(caches->volumes, e->uid) : NULL;

    s->returned = dc_observation_hold(s, v);
    e->returned = v != NULL;
    bool held = !v || names_volume(s->hidden, v) || names_volume(s->copy_source, v);
    if (held)
        e->unheld_ms = 0;
    else if (e->unheld_ms == 0)
        e->unheld_ms = s->observed.now_ms;
    s->observed.returned = (struct dc_obs_returned){
        .volume = dc_json_text_or_empty(v, "metadata.name"), .unheld_ms = e->unheld_ms};
}

static void name_drivers(const struct dc_opt_list *list, char *ret, size_t size)
{
    size_t used = 0;

    (void)snprintf(ret, size, "none");
    for (size_t i = 0; i < list->n && used < size; i++) {
        int n = snprintf(ret + used, size - used, "%s%s", i ? ", " : "", list->item[i]);
        used += n > 0 ? (size_t)n : 0;
    }
}

int dc_observe_claim(const struct dc_observe_config *config, const struct dc_caches *caches,
                     struct dc_entry *e, uint64_t now_ms, uint8_t jitter,
                     struct dc_observation *ret, struct dc_err *err)
{
    struct dc_observed *o = &ret->observed;

    *ret = (struct dc_observation){.observed = {.now_ms = now_ms, .jitter = jitter}};
    find_objects(config, caches, e, ret);
    if (learn_names(e, caches, ret, err) != 0)
        return -1;
    read_notes(ret);
    name_drivers(&config->agents->direct_drivers, ret->drivers, sizeof ret->drivers);

    o->any_direct = ret->drivers;
    o->restarts = e->restarts;
    o->discarded_ms = e->discarded_ms;
    o->rejections = e->rejections;
    o->rejected_ms = e->rejected_ms;
    if (e->deleting_ms == 0 && dc_json_is_deleting(ret->claim))
        e->deleting_ms = now_ms;
    observe_claim(e, ret->claim, &o->claim);
    observe_class(config, caches, e, ret, &o->class);
    observe_source(config, caches, e, ret);
    observe_hidden_claim(ret, config, e, &o->hidden);
    o->claim.used = is_used(caches, o->claim.ns, ret->claim);
    o->hidden.used = is_used(caches, config->volumes_ns, ret->hidden);
    observe_volume(caches, config->volumes_ns, ret, &o->volume);
    dc_observe_attachment(ret->attachment, &o->attachment);
    o->attachment.needed = dc_attach_needed(caches, ret->volume);
    o->attachment.later =
        o->attachment.needed && !o->hidden.worker && !o->hidden.sends && dc_upload_is(ret);
    dc_observe_clone(config, caches, e, ret);
    observe_returned(caches, e, ret);
    dc_observe_worker(ret, e);
    dc_observe_nodes(caches, e, ret);
    observe_findings(e, ret);
    return 0;
}

int dc_observe_import(const struct dc_caches *caches, struct dc_entry *e, const char *after,
                      uint64_t now_ms, uint8_t jitter, struct dc_observation *ret,
                      struct dc_err *err)
{
    const struct dc_node_needs any = {.driver = "", .after = after};
    json_t *import = dc_kube_cache_by_uid(caches->imports, e->uid);
    dc_autofree char *basis =
        dc_asprintf("%s/%lld/", e->uid, (long long)dc_json_int(import, "metadata.generation"));
    struct dc_err why = {0};

    *ret = (struct dc_observation){
        .observed = {.now_ms = now_ms, .jitter = jitter, .hidden.uid = ""}};
    if (!basis || !dc_entry_rebase(e, basis))
        return dc_fail(err, DC_NO_MEMORY, 0, "Import %s", e->uid);
    ret->source = dc_observation_hold(ret, import);
    if (import && dc_source_check("Import", json_object_get(import, "spec"), false, &why) != 0)
        (void)snprintf(ret->refusal, sizeof ret->refusal, "%s", why.msg);
    ret->observed.source.exists = import != NULL;
    ret->observed.source.refusal = ret->refusal;
    ret->observed.agents.any_node = dc_choose_node(caches, &any);
    observe_findings(e, ret);
    return 0;
}
