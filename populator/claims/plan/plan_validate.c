// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_validate.c - validates a PVC and its source, and creates the temporary PVC. Errors
 * are reported here, before any storage is provisioned.
 */
#include "base/num.h"
#include "base/volume/claim_size.h"
#include "plan/steps.h"

/* After this many failures of an optional probe, the PVC's own node tries the source. */
#define OPTIONAL_PROBE_TRIES 2
#define HOUR_MS              3600000u

#define PROBE_POD_PROBLEM "waiting for the worker pod that inspects the source: %s"

/* Rejects a PVC whose immutable spec is invalid. Such a PVC gets no finalizer. */
static bool reject_invalid_claim(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_claim *u = &o->claim;

    if (!plan_text_equals(u->source_kind, "Import") &&
        !plan_text_equals(u->source_kind, "Clone") &&
        !plan_text_equals(u->source_kind, "Upload")) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "Unsupported",
                    "dataSourceRef is of kind %s; expected Import, Clone or Upload",
                    u->source_kind);
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (plan_has_text(u->source_ns) && !plan_text_equals(u->source_ns, u->ns)) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "CrossNamespaceSource",
                    "dataSourceRef.namespace is %s, but the source must be in the PVC's own "
                    "namespace; create it in %s",
                    u->source_ns, u->ns);
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (u->selector) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "SelectorUnsupported",
                    "the PVC has a selector, which dynamic provisioning does not support");
        plan_advise_owner(o, a, ": recreate the PVC without it");
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (u->class_name && !plan_has_text(u->class_name)) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "NoDynamicProvisioning",
                    "storageClassName is \"\", which disables dynamic provisioning");
        plan_advise_owner(o, a, ": recreate the PVC with a StorageClass");
        return plan_choose_action(a, DC_ACT_REST);
    }
    return false;
}

static bool reject_invalid_source(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_claim *u = &o->claim;

    if (!o->source.exists) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "SourceObjectNotFound",
                    "waiting for %s %s in namespace %s, which does not exist", u->source_kind,
                    u->source_name, u->ns);
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (plan_has_text(o->source.refusal)) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "InvalidSource", "%s %s: %s",
                    u->source_kind, u->source_name, o->source.refusal);
        plan_add_error(a, "", (struct dc_cause){.remedy = DC_REMEDY_SPEC});
        return plan_choose_action(a, DC_ACT_REST);
    }
    return false;
}

/*
 * Sets `a->node` to the node for probing and provisioning. Returns true if the PVC has to wait
 * for one.
 */
static bool await_node(const struct dc_observed *o, struct dc_action *a)
{
    const char *selected = o->claim.selected_node;

    if ((o->class.direct || o->source.backup.wanted) && !plan_can_probe(o)) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NoAgent",
                    "no decant-node agent is ready on any node: check %s", o->agents.name);
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (!o->class.wait_for_consumer) {
        a->node = o->agents.any_node;
        return false;
    }
    if (!plan_has_text(selected) && o->claim.immediate) {
        a->node = o->agents.new_node;
        return plan_await_new_node(o, a);
    }
    if (!plan_has_text(selected)) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "WaitForFirstConsumer",
                    "waiting for a pod that uses the PVC, because StorageClass %s uses "
                    "WaitForFirstConsumer; to populate it right away, annotate the PVC with "
                    "populator.cdi.kubevirt.io/immediate=true",
                    o->claim.class_name);
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (plan_leave_deleted_node(o, a))
        return true;
    if (o->class.direct && !o->agents.on_selected) {
        plan_report(
            a, DC_PHASE_Pending, DC_EVENT_WARNING, "NoAgent",
            "no decant-node agent is ready on node %s, which the scheduler chose: check %s",
            selected, o->agents.name);
        return plan_choose_action(a, DC_ACT_REST);
    }
    a->node = selected;
    return false;
}

/* In worker mode the PVC's node may have no agent, so any agent or a probe pod probes. */
static bool start_probe(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->class.direct)
        a->node = o->agents.any_node;
    if (o->probe_pod.reason)
        plan_report(a, DC_PHASE_Resolving, DC_EVENT_WARNING, o->probe_pod.reason,
                    PROBE_POD_PROBLEM, o->probe_pod.message);
    return plan_choose_action(a, DC_ACT_PROBE);
}

static bool begin_probe(const struct dc_observed *o, struct dc_action *a)
{
    if (o->source.lists)
        plan_report(
            a, DC_PHASE_Resolving, DC_EVENT_TRANSIENT, "Probing",
            "listing the files of the source, which takes minutes if there are millions");
    else
        plan_report(a, DC_PHASE_Resolving, DC_EVENT_TRANSIENT, "Probing",
                    "waiting for the source to report its format and size");
    return start_probe(o, a);
}

/*
 * Whether the node should pull an image that the agent could not probe. The container runtime
 * may have credentials, a mirror or a local copy, but those do not help with an invalid image.
 */
static bool can_pull_without_probe(const struct dc_observed *o)
{
    const struct dc_obs_probe *p = &o->probe;

    if (!o->source.node_pulls || plan_text_equals(p->reason, "Unsupported") ||
        plan_text_equals(p->reason, "SourceCorrupt"))
        return false;
    return !p->retryable || p->tries >= OPTIONAL_PROBE_TRIES;
}

static bool handle_failed_probe(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_probe *p = &o->probe;

    if (can_pull_without_probe(o))
        return false;
    if (!dc_failure_is_temporary(p->reason, p->retryable)) {
        plan_report_remedy(o, p->reason, p->message, p->cause, a);
        return plan_choose_action(a, DC_ACT_REST);
    }
    plan_report(a, DC_PHASE_Resolving, DC_EVENT_WARNING, p->reason,
                "the source cannot be inspected from node %s, retrying automatically: %s",
                p->node, p->message);
    if (o->source.backup.wanted)
        plan_report(a, DC_PHASE_Resolving, DC_EVENT_WARNING, p->reason,
                    "waiting for a backup, and checking again automatically: %s", p->message);
    plan_add_error(a, p->message, p->cause);
    if (o->source.node_pulls)
        plan_report(a, DC_PHASE_Resolving, DC_EVENT_NONE, "Probing",
                    "the agent cannot reach the registry, but the node may still be able to "
                    "pull the image");
    if (plan_must_wait(o, p->at_ms, dc_plan_backoff_ms(p->tries, o->jitter), a))
        return true;
    return start_probe(o, a);
}

/*
 * Whether to continue although the probe pod does not run or cannot reach the source. The PVC's
 * own worker pod may run elsewhere, and validates the source before it writes.
 */
static bool can_bypass_probe_pod(const struct dc_observed *o)
{
    if (plan_has_text(o->agents.any_node) || o->source.requires_probe ||
        o->source.backup.wanted || o->cache.wanted)
        return false;
    if (o->probe.state == DC_PROBE_FAILED && !o->probe.retryable)
        return false;
    return o->probe_pod.reason || o->probe.tries >= OPTIONAL_PROBE_TRIES;
}

static bool probe_source(const struct dc_observed *o, struct dc_action *a)
{
    if (o->source.single_request || !plan_can_probe(o) || can_bypass_probe_pod(o))
        return false;
    switch (o->probe.state) {
    case DC_PROBE_OK:
        return false;
    case DC_PROBE_FAILED:
        return handle_failed_probe(o, a);
    case DC_PROBE_NONE:
        break;
    }
    return begin_probe(o, a);
}

static bool reject_small_claim(const struct dc_observed *o, struct dc_action *a)
{
    uint64_t image = o->probe.virtual_bytes;
    uint64_t needed =
        o->claim.block
            ? dc_claim_needed_bytes(image, true)
            : dc_claim_needed_for_files(image, o->probe.files + o->probe.directories);
    /*
     * Reject only what certainly cannot fit. A device needs no rounding, and some file systems
     * have less overhead than ext4.
     */
    uint64_t least = o->claim.block ? image : dc_claim_min_bytes(image, false);
    char has[DC_SIZE_TEXT];

    if (o->claim.request_bytes >= least)
        return false;
    plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "ClaimTooSmall",
                "the PVC requests %s, which is too small for the %s%s",
                dc_size_text(o->claim.request_bytes, has),
                o->probe.files > 0 ? "source" : "image",
                o->claim.block ? "" : " and the file system overhead");
    plan_advise_owner(o, a, ": recreate the PVC with at least %lluMi",
                      (unsigned long long)(needed / DC_MIB));
    plan_add_error(a, "", PLAN_TOO_SMALL);
    return plan_choose_action(a, DC_ACT_REST);
}

/* Requests extra space if the encryption header would leave too little for the content. */
static void add_encryption_header_size(const struct dc_observed *o, struct dc_action *a)
{
    const uint64_t content = o->origin.clone ? o->origin.bytes : o->probe.virtual_bytes;

    if (o->class.header_bytes > 0 && a->strategy != DC_STRATEGY_CSI &&
        content + o->class.header_bytes > o->claim.request_bytes)
        a->bytes = DC_MAX(a->bytes, o->claim.request_bytes) + o->class.header_bytes;
}

/* Repeats the provisioner's error, whose Event belongs to a temporary PVC that is gone. */
static void report_rejected_nodes(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "NodeRejected",
                "%s could not provision a volume on %u nodes in a row; retrying them "
                "automatically, next node %s. %s%.400s",
                o->class.provisioner, o->rejections, a->node,
                o->provisioning_error ? "Last error: "
                                      : "Check the free capacity of the storage",
                o->provisioning_error ? o->provisioning_error : "");
}

/* Creates the temporary PVC, with a back-off if earlier attempts have failed. */
static bool create_temporary_pvc(const struct dc_observed *o, struct dc_action *a)
{
    a->route = plan_choose_route(o, a->strategy);
    if (plan_await_fillable_volume(o, a) || plan_size_for_files(o, a))
        return true;
    add_encryption_header_size(o, a);
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NONE, "Provisioning", "requesting a volume");
    if (o->copy_source.device == DC_DEVICE_CLONE_REFUSED && a->strategy == DC_STRATEGY_COPY)
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "DeviceShared",
                    DC_PLAN_DEVICE_SHARED, o->origin.name, o->copy_source.problem);
    if (o->agents.new_unusable)
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "NodeTainted",
                    "the volume is provisioned on node %s, which is tainted, cordoned or not "
                    "ready: no other node suits the PVC, and its pods may need a toleration",
                    a->node);
    if (o->restarts >= DC_PLAN_RESTARTS_MAX && plan_must_wait(o, o->discarded_ms, HOUR_MS, a)) {
        plan_report(
            a, DC_PHASE_Pending, DC_EVENT_WARNING, "TooManyVolumes",
            "%u volumes in a row were discarded, so Decant tries only once an hour. Fix the "
            "cause in the earlier events, then run: kubectl decant retry -n %s %s",
            o->restarts, o->claim.ns, o->claim.name);
        return true;
    }
    if (o->restarts > 0 &&
        plan_must_wait(o, o->discarded_ms, dc_plan_backoff_ms(o->restarts, o->jitter), a))
        return true;
    if (o->rejections > 0 && !plan_has_text(o->claim.selected_node)) {
        report_rejected_nodes(o, a);
        if (plan_must_wait(o, o->rejected_ms, dc_plan_backoff_ms(o->rejections, o->jitter), a))
            return true;
    }
    if (!o->class.wait_for_consumer)
        a->node = "";
    if (plan_text_equals(o->claim.source_kind, "Upload"))
        plan_place_upload(o, a);
    return plan_choose_action(a, DC_ACT_CREATE_TEMPORARY_PVC);
}

/*
 * Adds our finalizer after Kubernetes has set the provisioner annotation. A conflict with that
 * update would cause a Warning event and a delay of several seconds.
 */
static bool add_finalizer(const struct dc_observed *o, struct dc_action *a)
{
    bool due = !o->class.wait_for_consumer || plan_has_text(o->claim.selected_node);

    if (o->claim.finalizer)
        return false;
    if (o->claim.has_provisioner_annotation || !due)
        return plan_choose_action(a, DC_ACT_ADD_FINALIZER);
    plan_report(a, DC_PHASE_Pending, DC_EVENT_TRANSIENT, "WaitForCluster",
                "waiting for kube-controller-manager to set the provisioner on the PVC");
    return plan_choose_action(a, DC_ACT_REST);
}

/*
 * Uses the cache, but only after a recent probe has confirmed the source's version and the
 * user's access.
 */
static bool use_cache(const struct dc_observed *o, struct dc_action *a)
{
    struct dc_action probe = *a;

    if (!plan_cache(o, a))
        (void)create_temporary_pvc(o, a);
    bool creates = a->kind == DC_ACT_CREATE_TEMPORARY_PVC;
    if (o->cache.stale && (creates || a->kind == DC_ACT_ASK_CACHE)) {
        *a = probe;
        return begin_probe(o, a);
    }
    if (creates)
        plan_report_cache(o, a);
    return true;
}

static bool use_backup(const struct dc_observed *o, struct dc_action *a)
{
    const char *name = o->source.backup.name;
    char has[DC_SIZE_TEXT];

    if (plan_has_text(name) && o->source.backup.block != o->claim.block) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "InvalidSource",
                    "in backup %s the volume has volumeMode %s", name,
                    o->claim.block ? "Filesystem" : "Block");
        plan_advise_owner(o, a, ": recreate the PVC with that volumeMode");
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (o->source.backup.claim_bytes > o->claim.request_bytes) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "ClaimTooSmall",
                    "the PVC requests %s, but the volume had grown by the time of backup %s",
                    dc_size_text(o->claim.request_bytes, has), name);
        plan_advise_owner(
            o, a, ": recreate the PVC with at least %lluMi",
            (unsigned long long)((o->source.backup.claim_bytes - 1) / DC_MIB + 1));
        plan_add_error(a, "", PLAN_TOO_SMALL);
        return plan_choose_action(a, DC_ACT_REST);
    }
    (void)create_temporary_pvc(o, a);
    if (a->kind != DC_ACT_CREATE_TEMPORARY_PVC)
        return true;
    if (!plan_has_text(name))
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "StartsEmpty",
                    "no backup at the url of Import %s has ever contained this volume, so it "
                    "starts empty",
                    o->claim.source_name);
    else if (plan_has_text(o->source.backup.losses))
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "BackupChosen",
                    "restoring the volume from backup %s, which is degraded: %s", name,
                    o->source.backup.losses);
    else
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "BackupChosen",
                    "restoring the volume from backup %s", name);
    return true;
}

/* A Clone that reads nothing has spec.ifNone: Empty, and its DataSource has no version. */
static bool start_empty(const struct dc_observed *o, struct dc_action *a)
{
    (void)create_temporary_pvc(o, a);
    if (a->kind == DC_ACT_CREATE_TEMPORARY_PVC)
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "StartsEmpty",
                    "the DataSource of Clone %s has no version yet, so the volume starts empty",
                    o->claim.source_name);
    return true;
}

bool plan_validate(const struct dc_observed *o, struct dc_action *a)
{
    if (reject_invalid_claim(o, a) || plan_refuse_route(o, a) || add_finalizer(o, a))
        return true;
    if (reject_invalid_source(o, a))
        return true;
    if (o->origin.clone && !o->cache.wanted)
        return plan_clone(o, a) || create_temporary_pvc(o, a);
    if (o->cache.of_clone && plan_await_consumer(o, a))
        return true;
    if (o->cache.of_clone)
        return use_cache(o, a);
    if (await_node(o, a) || plan_secrets(o, DC_PHASE_Resolving, a))
        return true;
    if (probe_source(o, a) || reject_small_claim(o, a))
        return true;
    if (o->source.backup.wanted)
        return use_backup(o, a);
    if (plan_text_equals(o->claim.source_kind, "Clone"))
        return start_empty(o, a);
    return o->cache.wanted ? use_cache(o, a) : create_temporary_pvc(o, a);
}

/*
 * Warns about a PVC that gets an empty volume because the API server silently dropped its
 * source. That happens to custom kinds in dataSource, and to a dataSourceRef with a namespace
 * unless that feature is enabled. See dc_dropped_source() for how it is detected.
 */
bool plan_warn_dropped_source(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->claim.source_was_dropped)
        return false;
    if (o->claim.cross_namespace)
        plan_report(
            a, DC_PHASE_Failed, DC_EVENT_WARNING, "DataSourceIgnored",
            "the volume is empty, because this cluster ignores a dataSourceRef that has a "
            "namespace; recreate the PVC without dataSourceRef.namespace, with a source in %s. "
            "A Clone there can reference a PVC or snapshot in another namespace",
            o->claim.ns);
    else
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "DataSourceIgnored",
                    "the volume is empty, because Kubernetes ignores this kind of source in "
                    "dataSource; recreate the PVC with dataSourceRef in place of dataSource");
    return plan_choose_action(a, plan_has_text(o->claim.volume_name) ? DC_ACT_FORGET
                                                                     : DC_ACT_REST);
}

/* --- Probing an Import without a PVC --- */

/* Backs off after a failed probe, before the Secrets are read again. */
static bool must_wait_for_source(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_probe *p = &o->probe;

    return p->state == DC_PROBE_FAILED &&
           plan_must_wait(o, p->at_ms, dc_plan_backoff_ms(p->tries, o->jitter), a);
}

void dc_plan_import(const struct dc_observed *o, struct dc_action *ret)
{
    *ret = (struct dc_action){.kind = DC_ACT_REST, .node = "", .source_node = ""};
    if (plan_has_text(o->source.refusal)) {
        plan_report(ret, DC_PHASE_Failed, DC_EVENT_WARNING, "InvalidSource", "%s",
                    o->source.refusal);
        plan_add_error(ret, "", (struct dc_cause){.remedy = DC_REMEDY_SPEC});
        return;
    }
    if (!plan_can_probe(o)) {
        plan_report(
            ret, DC_PHASE_Pending, DC_EVENT_WARNING, "NoAgent",
            "no decant-node agent is ready to inspect the source; its format and size are "
            "reported when one is ready, or when a worker pod has populated a PVC from it");
        plan_add_placement_hint(o, ret);
        return;
    }
    if (must_wait_for_source(o, ret) || plan_secrets(o, DC_PHASE_Resolving, ret))
        return;
    if (o->probe_pod.reason)
        plan_report(ret, DC_PHASE_Pending, DC_EVENT_WARNING, "NoAgent", PROBE_POD_PROBLEM,
                    o->probe_pod.message);
    ret->node = o->agents.any_node;
    (void)plan_choose_action(ret, DC_ACT_PROBE);
}
