// SPDX-License-Identifier: Apache-2.0
/*
 * observe/observe.c - observes a PVC with its StorageClass, source, temporary PVC and PV, and
 * calls the other observers.
 */
#include "observe/observe.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/json.h"
#include "base/text/text_list.h"
#include "kube/patch.h"
#include "observe/attach_slots.h"
#include "observe/attachment_takeover.h"
#include "observe/cache.h"
#include "observe/clone.h"
#include "observe/growth.h"
#include "observe/reader.h"
#include "observe/route_record.h"
#include "observe/source_writes.h"
#include "observe/unfit_agents.h"
#include "observe/workers_and_agents.h"
#include "observe/writer.h"
#include "runtime/source_version.h"
#include "runtime/storage/claim_data.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/new_claim.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/snapshot_trust.h"
#include "runtime/storage/traits.h"
#include "shared/agent_client/error_json.h"
#include "shared/agent_client/pod_lookup.h"
#include "shared/source_spec/backup_source.h"
#include "shared/source_spec/import_kinds.h"
#include "shared/source_spec/renewed_url.h"
#include "shared/volumes/class_traits.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/volumes/new_pv_binding.h"
#include "shared/volumes/node_selection.h"
#include "shared/volumes/permitted_routes.h"
#include "shared/worker_pod/worker_pod.h"

static bool has_uid(const json_t *object, const char *uid)
{
    return object && dc_json_text_is(object, "metadata.uid", uid);
}

static int64_t get_numeric_annotation(const json_t *object, const char *key, int64_t otherwise)
{
    uint64_t n;

    return dc_parse_u64(dc_json_annotation_or_empty(object, key), &n) && n <= INT32_MAX
               ? (int64_t)n
               : otherwise;
}

static bool is_annotation_enabled(const json_t *object, const char *key)
{
    const char *value = dc_json_annotation(object, key);

    return value && strcmp(value, "false") != 0;
}

static void observe_claim(struct dc_view *view, const struct dc_entry *e, const json_t *u,
                          struct dc_obs_claim *ret)
{
    enum dc_dropped dropped = dc_dropped_source(u);

    *ret = (struct dc_obs_claim){
        .exists = u != NULL,
        .deleting = dc_json_is_deleting(u),
        .deleting_ms = e->deleting_ms,
        .finalizer = u && dc_kube_has_finalizer(u, DC_CLAIM_FINALIZER),
        .lost = dc_json_text_is(u, "status.phase", "Lost"),
        .bind_completed = dc_json_annotation(u, DC_ANNOTATION_BIND_COMPLETED) != NULL,
        .block = dc_json_text_is(u, "spec.volumeMode", "Block"),
        .selector = dc_claim_selects_volumes(u),
        .is_internal = dc_json_label(u, DC_LABEL_TEMPORARY) != NULL,
        .has_provisioner_annotation = dc_json_annotation(u, DC_ANNOTATION_PROVISIONER) != NULL,
        .immediate = is_annotation_enabled(u, DC_ANNOTATION_IMMEDIATE) ||
                     is_annotation_enabled(u, DC_ANNOTATION_CDI_IMMEDIATE),
        .source_was_dropped = dropped != DC_DROPPED_NOTHING,
        .cross_namespace = dropped == DC_DROPPED_NAMESPACE,
        .ns = e->ns ? e->ns : "",
        .name = e->name ? e->name : "",
        .uid = e->uid,
        .volume_name = dc_json_text_or_empty(u, "spec.volumeName"),
        .source_kind = dc_claim_source_kind(u),
        .source_name = dc_claim_source_name(u),
        .source_ns = dc_json_text_or_empty(u, "spec.dataSourceRef.namespace"),
        .class_name = dc_claim_class_name(view, u),
        .read_only = dc_is_read_only(u),
        .attributes = dc_json_text_or_empty(u, "spec.volumeAttributesClassName"),
        .selected_node = dc_json_annotation_or_empty(u, DC_ANNOTATION_SELECTED_NODE),
        .retry = dc_json_annotation_or_empty(u, DC_ANNOTATION_RETRY),
        .accepted_volume = dc_json_annotation_or_empty(u, DC_ANNOTATION_ACCEPT_VOLUME),
        .request_bytes = dc_json_quantity(u, "spec.resources.requests.storage"),
    };
}

/*
 * Whether this attempt needs a unique PVC name. The PV or proxy PVC of an earlier attempt may
 * be deleted much later, along with any storage of the same name.
 */
static bool needs_unique_name(struct dc_view *view, const struct dc_entry *e,
                              const struct dc_observation *s)
{
    const struct dc_obs_class *c = &s->observed.class;
    char name[DC_TEMPORARY_PVC_NAME_SIZE];

    if (dc_class_names_storage_after_claim(s->class))
        return true;
    if (c->per_tenant && (e->fill_id[0] || dc_view_get(view, DC_KUBE_PVC, s->source_ns,
                                                       dc_temporary_pvc_name(e->uid, name))))
        return true;
    return c->storage != DC_STORAGE_PRIVATE &&
           json_array_size(dc_find_earlier_volumes(view, e->uid)) > 0;
}

static bool wants_many_writers(const struct dc_observation *s)
{
    return dc_json_strings_contain(dc_json_at(s->claim, "spec.accessModes"), "ReadWriteMany");
}

/*
 * Checks the PVC's access mode against the storage's traits. Only ReadOnlyMany may need a test:
 * the temporary PVC requests every other mode itself, so the provisioner checks those.
 */
static void observe_access_modes(struct dc_view *view, const struct dc_observation *s,
                                 struct dc_obs_class *ret)
{
    const struct dc_storage_traits traits = dc_lookup_class_traits(view, s->class);
    const unsigned modes =
        s->observed.claim.block ? traits.block_modes : traits.filesystem_modes;

    if (wants_many_writers(s))
        ret->lacks_many_writers = modes && !(modes & DC_RWX);
    else if (!(modes & DC_ROX) && !dc_is_read_only(s->temporary_pvc) &&
             !dc_json_annotation(s->temporary_pvc, DC_ANNOTATION_MODE_TESTED))
        ret->read_only = modes ? DC_READ_ONLY_REFUSED : DC_READ_ONLY_UNTESTED;
}

static enum dc_clone_tail classify_clone_extra_space(const struct dc_storage_traits *traits,
                                                     bool block)
{
    if (!block || traits->zero_beyond_image == DC_TRAIT_NO ||
        traits->new_space == DC_SPACE_ZEROS || traits->clones_end_in_zeros)
        return DC_CLONE_TAIL_ACCEPTABLE;
    return traits->new_space == DC_SPACE_ERASED ? DC_CLONE_TAIL_NOISE : DC_CLONE_TAIL_UNKNOWN;
}

static void observe_class(struct dc_view *view, const struct dc_entry *e,
                          struct dc_observation *s, struct dc_obs_class *ret)
{
    const json_t *named = dc_view_get(view, DC_KUBE_STORAGECLASS, NULL,
                                      dc_json_str(s->claim, "spec.storageClassName"));
    const json_t *class = dc_class_of(view, s->claim);
    const char *provisioner = dc_json_text_or_empty(class, "provisioner");
    const struct dc_storage_traits traits = dc_lookup_class_traits(view, class);

    s->class = class;
    *ret = (struct dc_obs_class){
        .exists = class != NULL,
        .wait_for_consumer =
            dc_json_text_is(named, "volumeBindingMode", "WaitForFirstConsumer"),
        .expands = dc_json_bool(class, "allowVolumeExpansion"),
        .csi = class && dc_driver_is_installed(view, provisioner),
        .uses_front_class = dc_get_real_class_name(named) != NULL,
        .is_static = dc_class_is_static(class),
        .per_tenant = traits.tenancy != DC_TENANCY_NONE,
        .storage = dc_storage_of_class(view, class, s->observed.claim.block),
        .clone_tail = classify_clone_extra_space(&traits, s->observed.claim.block),
        .read_only = DC_READ_ONLY_WORKS,
        .fillable_volume = "",
        .header_bytes = s->observed.claim.block ? dc_class_header_bytes(class) : 0,
        .provisioner = provisioner,
        .secret = s->secret,
        .shared = s->shared,
    };
    if (s->observed.claim.read_only || wants_many_writers(s))
        observe_access_modes(view, s, ret);
    if (ret->is_static && !s->temporary_pvc)
        ret->fillable_volume = dc_find_fillable_static_pv(view, dc_name(class), s->claim);
    ret->needs_unique_name = !s->temporary_pvc && needs_unique_name(view, e, s);
    ret->directory_per_namespace =
        dc_class_shares_storage(class, s->shared, sizeof s->shared) &&
        !dc_class_mixes_namespaces(class, traits.tenancy);
    (void)dc_class_has_per_pvc_secret(class, traits.tenancy, s->secret, sizeof s->secret);
    ret->listed = dc_get_permitted_mode(view, s->observer->agents, provisioner, class, false) ==
                  DC_MODE_LISTED;
    const json_t *selected =
        s->placement ? dc_view_get(view, DC_KUBE_NODE, NULL, s->observed.claim.selected_node)
                     : NULL;

    ret->direct = dc_choose_direct_mode((struct dc_direct_mode_facts){
        .is_listed = ret->listed,
        .is_available =
            !ret->listed && dc_can_use_direct_mode(s->observer, view, provisioner, class,
                                                   s->observed.claim.selected_node,
                                                   dc_is_direct_mode_established(s)),
        .has_failed = e->needs_worker_pod,
        .node_is_allowed = !selected || dc_placement_allows(s->placement, selected),
        .node_pulls = dc_source_is_pulled_by_node(json_object_get(s->source, "spec")),
    });
}

/*
 * Returns the temporary PVC's phase. Kubernetes also reports Lost while the PVC waits for us to
 * bind its new PV, and briefly afterwards; that counts as Pending.
 */
static enum dc_temporary_pvc_phase get_binding_phase(const json_t *p, const json_t *volume)
{
    bool has = volume && dc_json_text_is(volume, "spec.claimRef.uid",
                                         dc_json_text_or_empty(p, "metadata.uid"));

    if (dc_json_text_is(p, "status.phase", "Bound"))
        return DC_TEMPORARY_PVC_BOUND;
    return dc_json_text_is(p, "status.phase", "Lost") &&
                   dc_json_annotation(p, DC_ANNOTATION_BIND_COMPLETED) && !has &&
                   !dc_new_volume_is_awaited(p)
               ? DC_TEMPORARY_PVC_LOST
               : DC_TEMPORARY_PVC_PENDING;
}

/* Whether the PVC is terminating and a pod still references it. */
static bool is_terminating_but_in_use(struct dc_view *view, const char *ns, const json_t *claim)
{
    return dc_json_is_deleting(claim) &&
           dc_find_pod_using_claim(view, ns, dc_json_text_or_empty(claim, "metadata.name"),
                                   true);
}

static void observe_temporary_pvc(struct dc_view *view, struct dc_observation *s,
                                  const struct dc_entry *e, struct dc_obs_temporary_pvc *ret)
{
    const json_t *p = s->temporary_pvc;
    const char *of = dc_json_label(p, DC_LABEL_CLAIM_UID);

    *ret = (struct dc_obs_temporary_pvc){
        .exists = p != NULL,
        .ours = p && dc_is_temporary_pvc(p, view->config->volumes_ns) && of &&
                strcmp(of, e->uid) == 0,
        .deleting = dc_json_is_deleting(p),
        .finalizer = p && dc_kube_has_finalizer(p, DC_TEMPORARY_PVC_FINALIZER),
        .deleted_for_ms = dc_deleted_for_ms(view, p),
        .reuses_volume = dc_annotation_equals(p, DC_ANNOTATION_STATIC, "reused"),
        .replays_journal = dc_json_bool(s->recorded_source, "clone.replays"),
        .expands = dc_json_bool(s->recorded_source, "clone.expands"),
        .request_bytes = dc_json_quantity(p, "spec.resources.requests.storage"),
        .phase = get_binding_phase(p, s->volume),
        .awaits_volume_name = dc_new_volume_is_awaited(p),
        .deferred = dc_new_volume_is_deferred(p),
        .uid = dc_json_text_or_empty(p, "metadata.uid"),
        .volume_name = dc_json_text_or_empty(p, "spec.volumeName"),
        .selected_node = dc_json_annotation_or_empty(p, DC_ANNOTATION_SELECTED_NODE),
        .node = dc_json_annotation_or_empty(p, DC_ANNOTATION_NODE),
        .generation = get_numeric_annotation(p, DC_ANNOTATION_GENERATION, 0),
        .upload_in_progress =
            strcmp(dc_json_annotation_or_empty(p, DC_ANNOTATION_SENDS), "") != 0 &&
            strcmp(dc_json_annotation_or_empty(p, DC_ANNOTATION_SENDS),
                   dc_json_annotation_or_empty(p, DC_ANNOTATION_GENERATION)) == 0,
        .attempt = get_numeric_annotation(p, DC_ANNOTATION_ATTEMPT, 1),
        .source_uid = dc_json_text_or_empty(s->recorded_source, "uid"),
        .source_generation = dc_json_int(s->recorded_source, "generation"),
        .retry = dc_json_annotation_or_empty(p, DC_ANNOTATION_RETRY),
        .populated = dc_json_annotation_or_empty(p, DC_ANNOTATION_POPULATED),
        .strategy = dc_parse_strategy(dc_json_text_or_empty(s->recorded_source, "clone.way")),
        .why = dc_json_text_or_empty(s->recorded_source, "clone.why"),
        .copied = dc_json_text_or_empty(s->recorded_source, "clone.volume"),
        .origin = "",
        .failed_reason = dc_json_text_or_empty(s->failed, "reason"),
        .failed_message = dc_json_text_or_empty(s->failed, "message"),
        .failed_error = dc_json_str(s->failed, "error.message"),
        .failed_cause = dc_error_cause(json_object_get(s->failed, "error")),
        .failure_is_temporary = dc_json_bool(s->failed, "passes"),
        .problem = dc_json_str(p, "spec.volumeName") ? "" : dc_latest_failure_message(view, p),
    };
    if (ret->ours)
        ret->route = dc_route_read(view, s);
}

/*
 * Whether the PV was populated from this PVC's source. A retained PV that is reserved for the
 * PVC's name may contain other data.
 */
static bool is_filled_for(const json_t *volume, const json_t *claim)
{
    const char *source =
        strchr(dc_json_annotation_or_empty(volume, DC_ANNOTATION_POPULATED_FROM), '/');

    return dc_volume_is_filled(volume) &&
           (!claim ||
            (source && dc_json_text_is(claim, "spec.dataSourceRef.name", source + 1)));
}

static bool is_of_earlier_attempt(const json_t *volume, const json_t *temporary_pvc)
{
    return dc_json_text_is(volume, "spec.claimRef.namespace", dc_namespace(temporary_pvc)) &&
           dc_json_text_is(volume, "spec.claimRef.name", dc_name(temporary_pvc)) &&
           !dc_json_text_is(volume, "spec.claimRef.uid", dc_uid(temporary_pvc));
}

/*
 * Other VolumeAttachments are looked up only if the PV is populated, or if we have attached it.
 */
static void observe_volume(struct dc_view *view, const char *ns, const struct dc_observation *s,
                           struct dc_obs_volume *ret)
{
    const json_t *v = s->volume;
    const char *of;
    bool asked = v && (s->observed.temporary_pvc.populated[0] || s->attachment);

    *ret = (struct dc_obs_volume){
        .uid = dc_uid(v),
        .exists = v != NULL,
        .deleting = dc_json_is_deleting(v),
        .retain = dc_volume_is_retained(v),
        .kept = dc_json_annotation(v, DC_ANNOTATION_KEPT) != NULL,
        .reusable =
            dc_static_volume_is_reusable(v) && is_of_earlier_attempt(v, s->temporary_pvc),
        .foreign = dc_volume_is_foreign(v, s->temporary_pvc),
        .returned = dc_volume_is_returned(v, ns, &of),
        .attached =
            asked && dc_find_attached_node(view, dc_json_text_or_empty(v, "metadata.name")),
        .read_only = dc_is_read_only(v),
        .not_preserved = dc_json_annotation(v, DC_ANNOTATION_NOT_PRESERVED),
        .populated = is_filled_for(v, s->claim),
        .block = dc_json_text_is(v, "spec.volumeMode", "Block"),
        .attributes = dc_json_text_or_empty(v, "spec.volumeAttributesClassName"),
        .claim_uid = dc_json_text_or_empty(v, "spec.claimRef.uid"),
        .capacity_bytes = dc_json_quantity(v, "spec.capacity.storage"),
    };
}

size_t dc_list_source_secrets(struct dc_view *view, const struct dc_observation *s,
                              struct dc_credential_ref ret[DC_MAX_CREDENTIAL_REFS])
{
    const json_t *spec = dc_observation_source_spec(s);
    const json_t *config = dc_view_get(view, DC_KUBE_CDICONFIG, NULL, "config");

    return dc_add_proxy_ca_ref(dc_import_proxy(config, spec), view->config->ns, ret,
                               dc_list_source_credential_refs(spec, ret));
}

/*
 * Whether the failure means that the source has changed. That includes a missing backup, which
 * another cluster may delete while it is being read.
 */
static bool indicates_changed_source(const json_t *spec, const char *reason)
{
    return strcmp(reason, dc_err_reason(DC_CHANGED)) == 0 ||
           (json_object_get(spec, DC_FROM_BACKUP) &&
            strcmp(reason, dc_err_reason(DC_NOT_FOUND)) == 0);
}

static void observe_stored_results(struct dc_view *view, struct dc_entry *e,
                                   struct dc_observation *s)
{
    const struct dc_fill_findings *f = &e->fill;
    struct dc_observed *o = &s->observed;
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];
    const json_t *spec = dc_observation_source_spec(s);
    /* kubelet mounts a worker pod's volume, so the controller needs no Secrets for it. */
    const json_t *volume = dc_writer_is_pod(o->temporary_pvc.route.writer) ? NULL : s->volume;

    o->secrets = (struct dc_obs_secrets){
        .state = e->secrets.state,
        .problem = dc_text(e->secrets.problem),
        .of_volume = e->secrets.of_volume,
        .of_credentials = e->secrets.of_credentials,
        .tries = e->secrets.tries,
        .at_ms = e->secrets.at_ms,
    };
    /* A PV that was provisioned after the Secrets were read may need further Secrets. */
    if (o->secrets.state == DC_SECRETS_READY &&
        dc_add_volume_secret_refs(volume, false, needs, 0) > 0 &&
        !has_uid(volume, e->secrets.volume))
        o->secrets.state = DC_SECRETS_UNREAD;
    if (o->secrets.state == DC_SECRETS_READY &&
        dc_credentials_need_renewal(&e->secrets.values, view->now_ms))
        o->secrets.state = DC_SECRETS_UNREAD;
    size_t n = dc_list_source_secrets(view, s, needs);
    n = dc_add_volume_secret_refs(volume, false, needs, n);
    n = dc_add_volume_secret_refs(
        dc_writer_is_pod(o->temporary_pvc.route.writer) ? NULL : s->copied, true, needs, n);
    if (!spec || (n == 0 && !dc_source_has_account(spec)))
        o->secrets.state = DC_SECRETS_READY;
    o->probe = (struct dc_obs_probe){
        .state = e->probe.state,
        /*
         * The total file size of image layers is not a minimum, because of hard links and
         * sparse files.
         */
        .virtual_bytes = e->probe.room_bytes > 0 ? 0 : e->probe.virtual_bytes,
        .files = e->probe.files,
        .directories = e->probe.directories,
        .reason = e->probe.reason,
        .message = dc_text(e->probe.message),
        .retryable = e->probe.retryable,
        .cause = e->probe.cause,
        .tries = e->probe.tries,
        .node = dc_text(e->probe.node),
        .at_ms = e->probe.at_ms,
    };
    if (dc_source_is_upload(s))
        o->probe.state = DC_PROBE_OK; /* An upload cannot be probed in advance. */
    o->fruitless_tries =
        dc_fill_count_fruitless_tries(f, o->temporary_pvc.uid, o->temporary_pvc.generation);
    o->fill = (struct dc_obs_fill){.digest = "", .reason = "", .message = "", .refused_by = ""};
    if (strcmp(f->temporary_pvc_uid, o->temporary_pvc.uid) != 0 ||
        f->generation != o->temporary_pvc.generation)
        return;
    /*
     * To renew credentials, make the plan repeat StartFill, which passes them to the running
     * fill.
     */
    const bool renews =
        f->state == DC_FILL_RUNNING && f->renew_ms > 0 && view->now_ms >= f->renew_ms;
    o->fill = (struct dc_obs_fill){
        .state = renews ? DC_FILL_UNKNOWN : f->state,
        .total_bytes = f->total_bytes,
        .durable_bytes = f->durable_bytes,
        .listed_files = f->listed_files,
        .unverified_files = f->unverified_files,
        .digest = dc_text(f->digest),
        .reason = f->reason,
        .message = dc_text(f->message),
        .refused_by = dc_text(f->refused_by),
        .retryable = f->retryable,
        .cause = f->cause,
        .awaits_upload = f->upload_empty,
        .use = f->use,
        .rejected = f->upload_problem,
        .download_waits = f->download_waits,
        .waits_for = f->waits_for,
        .changed = indicates_changed_source(spec, f->reason),
        .restarted = strcmp(f->reason, dc_err_reason(DC_RESTARTED)) == 0,
        .contact_failures = f->contact_failures,
        .at_ms = f->at_ms,
    };
    o->worker.unsaved = f->unsaved;
    o->worker.saved_ms = f->saved_ms;
}

static void find_objects(struct dc_view *view, const struct dc_entry *e,
                         struct dc_observation *s)
{
    const json_t *attachments =
        dc_view_labelled(view, DC_KUBE_VOLUMEATTACHMENT, NULL, DC_LABEL_CLAIM_UID, e->uid);
    char name[DC_TEMPORARY_PVC_NAME_SIZE];
    const char *of;

    s->claim = dc_view_by_uid(view, DC_KUBE_PVC, e->uid);
    s->temporary_pvc = dc_view_get(view, DC_KUBE_PVC, view->config->volumes_ns,
                                   dc_temporary_pvc_name(e->uid, name));
    if (dc_is_ours(json_array_get(attachments, 0), &of))
        s->attachment = json_array_get(attachments, 0);
    if (dc_new_volume_is_deferred(s->temporary_pvc))
        return;
    s->volume = dc_new_volume_is_awaited(s->temporary_pvc)
                    ? dc_new_volume_find(view, s->temporary_pvc)
                    : dc_view_get(view, DC_KUBE_PV, NULL,
                                  dc_json_str(s->temporary_pvc ? s->temporary_pvc : s->claim,
                                              "spec.volumeName"));
}

void dc_observe_attachment(const json_t *attachment, struct dc_obs_attachment *ret)
{
    bool deleting = dc_json_is_deleting(attachment);

    *ret = (struct dc_obs_attachment){
        .exists = attachment != NULL,
        .deleting = deleting,
        .attached = json_is_true(dc_json_at(attachment, "status.attached")),
        .node = dc_json_text_or_empty(attachment, "spec.nodeName"),
        .error = dc_json_text_or_empty(attachment, deleting ? "status.detachError.message"
                                                            : "status.attachError.message"),
    };
}

/*
 * Takes the PVC's namespace and name from the temporary PVC, for when the PVC itself is gone.
 */
static void read_names_from_temporary_pvc(struct dc_entry *e, const json_t *temporary_pvc)
{
    const char *claim = dc_json_annotation_or_empty(temporary_pvc, DC_ANNOTATION_CLAIM);
    const char *slash = strchr(claim, '/');

    if (e->ns || !slash)
        return;
    dc_autofree char *ns = dc_xstrndup(claim, (size_t)(slash - claim));
    dc_entry_set_names(e, ns, slash + 1, "");
}

static void store_names(struct dc_entry *e, struct dc_view *view, struct dc_observation *s)
{
    if (s->claim)
        dc_entry_set_names(e, dc_namespace(s->claim), dc_name(s->claim),
                           dc_claim_source_name(s->claim));
    else
        read_names_from_temporary_pvc(e, s->temporary_pvc);
    s->source_ns =
        s->claim ? dc_source_namespace(s->claim, view->config->volumes_ns) : dc_text(e->ns);
    s->source = dc_find_source(view, s->source_ns, s->claim);
    if (s->source)
        dc_entry_reset_if_source_changed(
            e, s->source, dc_json_annotation_or_empty(s->claim, DC_ANNOTATION_RETRY));
}

/* Parses the JSON annotations of the temporary PVC. Malformed ones are treated as absent. */
static void parse_json_annotations(struct dc_view *view, struct dc_observation *s)
{
    struct dc_err ignored = {0};
    json_t *annotation = NULL;

    if (s->temporary_pvc &&
        dc_temporary_pvc_source(s->temporary_pvc, &annotation, &ignored) == 0)
        s->recorded_source = dc_view_hold(view, annotation);
    annotation = dc_failure_read(s->temporary_pvc);
    if (annotation)
        s->failed = dc_view_hold(view, annotation);
    annotation = s->failed ? NULL : dc_renew_recorded_source(s->recorded_source, s->source);
    if (annotation)
        s->recorded_source = dc_view_hold(view, annotation);
}

static bool has_temporary_pvc(struct dc_view *view, const json_t *claim)
{
    char name[DC_TEMPORARY_PVC_NAME_SIZE];

    return dc_view_get(
        view, DC_KUBE_PVC, view->config->volumes_ns,
        dc_temporary_pvc_name(dc_json_text_or_empty(claim, "metadata.uid"), name));
}

/* Orders objects by creation time, and by UID within the same second. */
static bool was_created_before(const json_t *a, const json_t *b)
{
    int order = dc_json_compare_creation(a, b);

    if (order == 0)
        order = strcmp(dc_json_text_or_empty(a, "metadata.uid"),
                       dc_json_text_or_empty(b, "metadata.uid"));
    return order < 0;
}

/*
 * An Upload populates only one PVC: the one that has a temporary PVC, or else the oldest.
 * Returns that PVC's name, or NULL if it is `own`.
 */
static const char *find_upload_owner(struct dc_view *view, const json_t *own,
                                     const char *upload)
{
    const json_t *claims = dc_claims_of_source(view, DC_KUBE_UPLOAD, dc_namespace(own), upload);
    const json_t *claim, *best = own;
    bool best_begun = false;
    size_t i;

    json_array_foreach (claims, i, claim) {
        bool begun = has_temporary_pvc(view, claim);

        if (begun != best_begun ? begun : was_created_before(claim, best)) {
            best = claim;
            best_begun = begun;
        }
    }
    return dc_json_is_same_object(best, own) ? NULL : dc_name(best);
}

static void observe_source(struct dc_view *view, const struct dc_entry *e,
                           struct dc_observation *s)
{
    struct dc_obs_source *ret = &s->observed.source;
    char *refusal = s->refusal;
    size_t size = sizeof s->refusal;
    struct dc_err why = {0};
    bool may_compete = s->source && !s->temporary_pvc && dc_source_is_upload(s);
    const char *other = may_compete ? find_upload_owner(view, s->claim, e->source_name) : NULL;

    refusal[0] = '\0';
    if (s->source &&
        dc_source_check(s->observed.claim.source_kind, json_object_get(s->source, "spec"),
                        s->observed.claim.block, &why) != 0)
        (void)snprintf(refusal, size, "%s", why.msg);
    else if (other)
        (void)snprintf(refusal, size,
                       "it is already used by PVC %s, and an Upload populates only one PVC: "
                       "create another Upload for this one",
                       other);
    *ret = (struct dc_obs_source){
        .exists = s->source != NULL,
        .uid = dc_json_text_or_empty(s->source, "metadata.uid"),
        .generation = dc_json_int(s->source, "metadata.generation"),
        .refusal = refusal,
        .node_pulls = dc_source_is_pulled_by_node(json_object_get(s->source, "spec")),
        .secret =
            dc_json_str(dc_import_source(json_object_get(s->source, "spec")), "secretRef"),
        .lists = dc_import_has_listing(json_object_get(s->source, "spec")),
        .single_request = dc_source_is_single_request(json_object_get(s->source, "spec")),
        .backup = {.wanted = dc_json_at(s->source, "spec.backup") != NULL,
                   .name = dc_backup_name(e->probe.backup),
                   .losses = dc_json_text_or_empty(e->probe.backup, "losses"),
                   .block = dc_backup_is_block(e->probe.backup),
                   .claim_bytes = dc_backup_claim_bytes(e->probe.backup)},
    };
    if (!s->observed.class.is_static &&
        dc_backup_volume_bytes(view, s->claim, e->probe.backup) > 0)
        ret->backup.claim_bytes = 0; /* A large enough PV will be requested anyway. */
}

static bool references_volume(const json_t *claim, const json_t *volume)
{
    return claim && dc_json_text_is(claim, "spec.volumeName",
                                    dc_json_text_or_empty(volume, "metadata.name"));
}

/* Observes a PV that was bound by accident and given back, until its reservation is removed. */
static void observe_returned_volume(struct dc_view *view, struct dc_entry *e,
                                    struct dc_observation *s)
{
    const json_t *v = dc_volume_find_returned(view, e->uid);

    s->returned = v;
    bool held =
        !v || references_volume(s->temporary_pvc, v) || references_volume(s->copy_source, v);
    if (held)
        e->unheld_ms = 0;
    else if (e->unheld_ms == 0)
        e->unheld_ms = s->observed.now_ms;
    s->observed.returned = (struct dc_obs_returned){
        .volume = dc_json_text_or_empty(v, "metadata.name"), .unheld_ms = e->unheld_ms};
}

static void observe_bundle(struct dc_view *view, struct dc_observation *s)
{
    const char *of_volume = dc_json_str(s->volume, "spec.csi.driver");
    const char *driver = of_volume ? of_volume : s->observed.class.provisioner;
    const char *recorded = dc_json_annotation_or_empty(s->temporary_pvc, DC_ANNOTATION_BUNDLE);
    const bool has_begun = (s->observed.temporary_pvc.node[0] &&
                            !dc_writer_is_pod(s->observed.temporary_pvc.route.writer)) ||
                           dc_json_annotation_or_empty(s->temporary_pvc, DC_ANNOTATION_FROM)[0];

    s->is_retired = has_begun && dc_bundle_is_retired(view, recorded, driver);
    if (has_begun && !s->is_retired) {
        s->bundle = recorded;
        return;
    }
    s->bundle = dc_get_driver_bundle(view, driver);
}

static void observe_probe_needs(struct dc_view *view, struct dc_observation *s)
{
    const json_t *spec = json_object_get(s->source, "spec");
    struct dc_observed *o = &s->observed;

    o->source.requires_probe =
        dc_json_annotation(s->source, DC_ANNOTATION_PINNED_VERSION) ||
        (dc_import_has_trait(spec, DC_IMPORT_IMAGE) && !o->source.node_pulls);
    o->probe_pod.is_allowed = !o->class.direct && !dc_import_has_trait(spec, DC_IMPORT_ZEROS) &&
                              dc_worker_template(view);
}

static void format_driver_list(const struct dc_opt_list *list, char *ret, size_t size)
{
    size_t used = 0;

    (void)snprintf(ret, size, "none");
    for (size_t i = 0; i < list->n && used < size; i++) {
        int n = snprintf(ret + used, size - used, "%s%s", i ? ", " : "", list->item[i]);
        used += n > 0 ? (size_t)n : 0;
    }
}

void dc_observe_claim(struct dc_observer *observer, struct dc_view *view, struct dc_entry *e,
                      struct dc_observation *ret)
{
    struct dc_observed *o = &ret->observed;

    *ret = (struct dc_observation){.observed = {.now_ms = view->now_ms,
                                                .jitter = view->jitter,
                                                .releasing = view->config->release},
                                   .entry = e,
                                   .observer = observer,
                                   .placement = dc_workload_placement(view)};
    find_objects(view, e, ret);
    store_names(e, view, ret);
    parse_json_annotations(view, ret);
    format_driver_list(&observer->agents->direct_drivers, ret->drivers, sizeof ret->drivers);

    o->direct_drivers = ret->drivers;
    o->has_node_restrictions = ret->placement != NULL;
    o->restarts = e->restarts;
    o->discarded_ms = e->discarded_ms;
    o->rejections = e->rejections;
    o->rejected_ms = e->rejected_ms;
    o->provisioning_error = e->provisioning_error;
    if (e->deleting_ms == 0 && dc_json_is_deleting(ret->claim))
        e->deleting_ms = view->now_ms;
    observe_claim(view, e, ret->claim, &o->claim);
    observe_temporary_pvc(view, ret, e, &o->temporary_pvc);
    dc_observe_kept_route(view, e, ret);
    observe_class(view, e, ret, &o->class);
    const bool avoids_agents = dc_observe_unfit_agents(view, e, ret);
    observe_source(view, e, ret);
    observe_bundle(view, ret);
    observe_probe_needs(view, ret);
    o->claim.used = is_terminating_but_in_use(view, o->claim.ns, ret->claim);
    o->temporary_pvc.used =
        is_terminating_but_in_use(view, view->config->volumes_ns, ret->temporary_pvc);
    dc_observe_taken_spare(view, ret);
    observe_volume(view, view->config->volumes_ns, ret, &o->volume);
    if (!o->volume.read_only)
        e->read_only_ms = 0;
    else if (e->read_only_ms == 0)
        e->read_only_ms = view->now_ms;
    o->read_only_ms = e->read_only_ms;
    dc_observe_attachment(ret->attachment, &o->attachment);
    o->attachment.needed = dc_attach_needed(view, ret->volume);
    o->attachment.awaits_upload =
        o->attachment.needed && !dc_writer_is_pod(o->temporary_pvc.route.writer) &&
        !o->temporary_pvc.upload_in_progress && dc_source_is_upload(ret);
    o->attachment.awaits_copy =
        o->attachment.needed &&
        !dc_lookup_volume_traits(view, ret->volume, ret->class).restores_at_once;
    dc_observe_cache(view, e, ret);
    dc_observe_clone(view, e, ret);
    observe_returned_volume(view, e, ret);
    dc_observe_worker(view, e, ret);
    dc_observe_nodes(view, e, ret, avoids_agents);
    dc_observe_attachment_takeover(view, e, ret);
    dc_observe_spares(view, e, ret);
    observe_stored_results(view, e, ret);
    dc_observe_reader(view, e, ret);
    dc_observe_writer(view, ret);
    dc_observe_source_writes(view, e, ret);
    dc_observe_growth(view, ret);
    dc_observe_slots(view, ret);
    if (o->temporary_pvc.uid[0])
        (void)snprintf(e->fill_id, sizeof e->fill_id, "%s", o->temporary_pvc.uid);
}

void dc_observe_import(struct dc_view *view, struct dc_entry *e, const char *after,
                       struct dc_observation *ret)
{
    const struct dc_node_requirements any = {.driver = "",
                                             .placement = dc_workload_placement(view),
                                             .bundle = DC_OWN_AGENTS,
                                             .after = after};
    const json_t *import = dc_view_by_uid(view, DC_KUBE_IMPORT, e->uid);
    struct dc_err why = {0};

    *ret = (struct dc_observation){
        .observed = {.now_ms = view->now_ms, .jitter = view->jitter, .temporary_pvc.uid = ""},
        .bundle = any.bundle};
    dc_entry_reset_if_source_changed(e, import, "");
    dc_entry_set_names(e, dc_namespace(import), dc_name(import), dc_name(import));
    ret->source = import;
    ret->source_ns = dc_namespace(import);
    if (import && dc_source_check("Import", json_object_get(import, "spec"), false, &why) != 0)
        (void)snprintf(ret->refusal, sizeof ret->refusal, "%s", why.msg);
    ret->observed.source.exists = import != NULL;
    ret->observed.source.refusal = ret->refusal;
    ret->observed.source.single_request =
        dc_source_is_single_request(json_object_get(import, "spec"));
    ret->observed.source.backup.wanted = dc_json_at(import, "spec.backup") != NULL;
    ret->observed.has_node_restrictions = any.placement != NULL;
    const bool avoids_agents = dc_must_avoid_agents(view, e, ret, any.bundle, "");
    ret->observed.agents.any_node = avoids_agents ? "" : dc_choose_node(view, &any);
    /* Wait for agents that are restarting, because workers may be denied other addresses. */
    ret->observed.probe_pod.is_allowed =
        !ret->observed.agents.any_node[0] &&
        (avoids_agents || dc_count_agents(view, DC_OWN_AGENTS, DC_ANY_NODE, false) == 0) &&
        dc_worker_template(view);
    observe_stored_results(view, e, ret);
}
