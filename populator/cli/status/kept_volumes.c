// SPDX-License-Identifier: Apache-2.0
/*
 * cli/status/kept_volumes.c - lists the PVs that Decant has kept instead of deleting them, with
 * the command that frees each.
 *
 * The whole cluster is described from its PVs, and one namespace from the controller's report.
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "cli/common/find_installation.h"
#include "cli/common/pvc_status.h"
#include "cli/common/text_output.h"
#include "cli/common/wait.h"
#include "cli/doctor/check.h"
#include "kube/object.h"
#include "runtime/cache_names.h"
#include "runtime/move_names.h"
#include "runtime/storage/kept_inventory.h"
#include "runtime/storage/private_storage.h"

enum { MAX_FINDINGS = 10, INDENT = 4 };

#define LIST_ALL "kubectl decant status -A"

/* A newer controller may report a reason that this program does not know. */
static const char *get_cause(const json_t *record)
{
    for (size_t i = 0; i < DC_LEN(dc_kept_reasons); i++)
        if (dc_json_text_is(record, "reason", dc_kept_reasons[i].name))
            return dc_kept_reasons[i].cause;
    return "it may still be needed";
}

/* Returns a copy of the record with a message and advice, or NULL if it is not an object. */
static json_t *describe_record(const json_t *record, const char *remedy, const char *command)
{
    const char *owner = dc_json_str(record, "pvc");
    dc_autojson json_t *item = json_deep_copy(record);
    char size[DC_SIZE_TEXT];
    json_t *message =
        json_sprintf("PV %s (%s)%s%s is kept because %s", dc_json_text_or_empty(record, "name"),
                     dc_size_text((uint64_t)dc_json_int(record, "bytes"), size),
                     owner ? " of PVC " : "", owner ? owner : "", get_cause(record));

    return json_object_update_new(item, json_pack("{so ss ss}", "message", message, "remedy",
                                                  remedy, "command", command)) == 0
               ? dc_steal(item)
               : NULL;
}

static bool is_kept_for_undo(const json_t *record)
{
    return dc_json_text_is(record, "reason", dc_kept_reasons[DC_KEPT_REPLACED].name);
}

/* --- The whole cluster --- */

/* Describe each kept PV. Returns a new array. */
static json_t *describe_kept_volumes(const json_t *volumes, const char *volumes_ns)
{
    json_t *items = json_array();
    enum dc_kept_reason reason;
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume) {
        if (!dc_volume_is_kept(volume, volumes_ns, &reason))
            continue;
        dc_autojson json_t *record = dc_record_kept_volume(volume, reason);
        dc_autofree char *command = dc_kept_volume_command(volume, reason);

        (void)json_array_append_new(
            items, describe_record(record, dc_kept_reasons[reason].remedy, command));
    }
    return items;
}

/*
 * Whether a PV is in use with a Retain policy that Decant has set: after a move by release
 * 0.5.0, or after an administrator has given a kept PV back to its PVC.
 */
static bool has_leftover_retain(const json_t *volume)
{
    const json_t *ref = dc_json_at(volume, "spec.claimRef");
    char claim[DC_CLAIM_TEXT_SIZE];

    return dc_json_text_is(volume, "status.phase", "Bound") && dc_volume_is_retained(volume) &&
           dc_annotation_equals(volume, DC_ANNOTATION_RECLAIM_POLICY, "Delete") &&
           dc_annotation_equals(volume, DC_ANNOTATION_KEPT,
                                dc_kept_reasons[DC_KEPT_MAYBE_USED].name) &&
           dc_annotation_equals(volume, DC_ANNOTATION_KEPT_FOR,
                                dc_claim_text(dc_json_text_or_empty(ref, "namespace"),
                                              dc_json_text_or_empty(ref, "name"), claim)) &&
           !dc_annotation_equals(volume, DC_WR_ANNOTATION_REPLACED,
                                 dc_json_text_or_empty(ref, "uid"));
}

static json_t *describe_leftover_retain(const json_t *volume)
{
    const char *owner = dc_json_annotation(volume, DC_ANNOTATION_KEPT_FOR);
    dc_autofree char *command = dc_kept_volume_command(volume, DC_KEPT_MAYBE_USED);

    return json_pack(
        "{ss ss so ss ss}", "name", dc_name(volume), "pvc", owner, "message",
        json_sprintf(
            "PV %s of PVC %s is in use, and Decant has changed its reclaim policy from "
            "Delete to Retain",
            dc_name(volume), owner),
        "remedy",
        "To keep Retain, remove its annotation " DC_ANNOTATION_RECLAIM_POLICY
        ". To have it deleted with its PVC, run",
        "command", command);
}

static json_t *describe_retained_volumes(const json_t *volumes)
{
    json_t *items = json_array();
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume)
        if (has_leftover_retain(volume))
            (void)json_array_append_new(items, describe_leftover_retain(volume));
    return items;
}

static int list_in_cluster(struct cli_session *s, struct cli_claim_list *ret,
                           struct dc_err *err)
{
    const struct dc_kube_request list_volumes = {.ref.kind = DC_KUBE_PV};
    const struct dc_kube_request list_controllers = {.ref.kind = DC_KUBE_DEPLOYMENT,
                                                     .label_selector = CLI_CONTROLLER_SELECTOR};
    dc_autojson json_t *volumes = NULL, *controllers = NULL;
    struct dc_err ignored = {0};

    if (cli_list(s, &list_volumes, &volumes, err) != DC_KUBE_DONE)
        return -1;
    (void)cli_list(s, &list_controllers, &controllers, &ignored);
    ret->kept_volumes =
        describe_kept_volumes(volumes, cli_get_volumes_ns(json_array_get(controllers, 0)));
    ret->retained_volumes = describe_retained_volumes(volumes);
    return 0;
}

/* --- One namespace --- */

/* After a partial undo, an older undo snapshot can list the same PV. */
static const json_t *find_undo_snapshot(const json_t *snapshots, const json_t *record)
{
    const json_t *snapshot, *newest = NULL;
    size_t i;

    json_array_foreach (snapshots, i, snapshot)
        if (dc_json_at(snapshot, "spec.undo") &&
            dc_json_find(dc_json_at(snapshot, "status.volumes"), "volumeName",
                         dc_json_text_or_empty(record, "name")) &&
            strcmp(dc_json_text_or_empty(snapshot, "metadata.creationTimestamp"),
                   dc_json_text_or_empty(newest, "metadata.creationTimestamp")) >= 0)
            newest = snapshot;
    return newest;
}

static json_t *describe_for_user(const json_t *record, const json_t *snapshots)
{
    const bool may_be_used =
        dc_json_text_is(record, "reason", dc_kept_reasons[DC_KEPT_MAYBE_USED].name);
    const json_t *undo =
        is_kept_for_undo(record) || may_be_used ? find_undo_snapshot(snapshots, record) : NULL;

    if (!undo)
        return describe_record(record, "To free it, ask an administrator to run", LIST_ALL);
    /* After a restore of etcd, the agents know of an undo that the cluster has forgotten. */
    dc_autofree char *command =
        may_be_used ? dc_xasprintf("kubectl decant undo %s --stop -n %s",
                                   dc_json_text_or_empty(undo, "spec.undo.restoreName"),
                                   dc_namespace(undo))
                    : dc_xasprintf("kubectl delete workloadsnapshot %s -n %s", dc_name(undo),
                                   dc_namespace(undo));

    return describe_record(record,
                           may_be_used
                               ? "To put it back into use, run"
                               : "To free its PVs, which makes that undo impossible, run",
                           command);
}

static int list_in_namespace(struct cli_session *s, const char *ns, json_t **ret,
                             struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_WORKLOADSNAPSHOT, .ns = ns}};
    dc_autojson json_t *object = NULL, *snapshots = NULL, *items = json_array();
    char size[DC_SIZE_TEXT];
    const json_t *record;
    size_t i;

    if (cli_get_optional(s, DC_KUBE_NAMESPACE, ns, &object, err) != 0)
        return -1;
    const char *text = dc_json_annotation(object, DC_ANNOTATION_KEPT_VOLUMES);
    dc_autojson json_t *report = text ? json_loads(text, 0, NULL) : NULL;

    if (report)
        (void)cli_list(s, &list, &snapshots, &(struct dc_err){0});
    json_array_foreach (json_object_get(report, "volumes"), i, record)
        if (json_array_append_new(items, describe_for_user(record, snapshots)) != 0)
            return dc_fail(
                err, DC_CORRUPT, 0,
                "annotation " DC_ANNOTATION_KEPT_VOLUMES " of namespace %s is invalid", ns);
    if (dc_json_int(report, "count") > (int64_t)json_array_size(items))
        cli_notify(
            s, "%lld PVs (%s) are kept in total; an administrator can list all with " LIST_ALL,
            (long long)dc_json_int(report, "count"),
            dc_size_text((uint64_t)dc_json_int(report, "bytes"), size));
    *ret = dc_steal(items);
    return 0;
}

/* --- decant status --- */

int cli_list_kept_volumes(struct cli_session *s, const char *ns, struct cli_claim_list *ret,
                          struct dc_err *err)
{
    if ((ns ? list_in_namespace(s, ns, &ret->kept_volumes, err)
            : list_in_cluster(s, ret, err)) == 0)
        return 0;
    if (err->kind == DC_CANCELLED)
        return -1;
    cli_notify(s, "kept PVs are not shown: %s", err->msg);
    dc_err_clear(err);
    return 0;
}

void cli_format_kept_volumes(const struct cli_text *how, const json_t *items,
                             struct dc_buf *out)
{
    const json_t *item;
    size_t i;

    json_array_foreach (items, i, item) {
        dc_autofree char *text =
            dc_xasprintf("%s. %s:", dc_json_str(item, "message"), dc_json_str(item, "remedy"));

        (void)dc_buf_adds(out, "\n");
        cli_text_wrap(out, text, 0, how->columns);
        /* Do not wrap the command, so that it can be copied. */
        cli_text_wrap(out, dc_json_text_or_empty(item, "command"), INDENT, 0);
    }
}

/* --- decant doctor --- */

/* `state` completes "PVs are", and `listing` is advice on how to see all of them. */
static void add_findings(const json_t *items, const char *state, const char *listing,
                         struct cli_findings *f)
{
    const json_t *item;
    size_t i;

    json_array_foreach (items, i, item) {
        dc_autofree char *advice =
            dc_xasprintf("%s: %s", dc_json_str(item, "remedy"), dc_json_str(item, "command"));

        if (i == MAX_FINDINGS) {
            cli_add_finding(f, CLI_NOTE, "volumes", listing, "%zu PVs are %s",
                            json_array_size(items), state);
            break;
        }
        /* Every restore keeps its old PVs for a while, so that it can be undone. */
        const bool is_routine = is_kept_for_undo(item);

        cli_add_finding(f, is_routine ? CLI_OK : CLI_NOTE, "volumes",
                        is_routine ? NULL : advice, "%s", dc_json_str(item, "message"));
    }
}

static void report_kept_volumes(const json_t *items, const char *listing,
                                struct cli_findings *f)
{
    char size[DC_SIZE_TEXT], state[DC_SIZE_TEXT + 32];

    (void)snprintf(state, sizeof state, "kept, with %s in total",
                   dc_size_text(dc_sum_kept_bytes(items), size));
    if (json_array_size(items) == 0)
        cli_add_finding(f, CLI_OK, "volumes", NULL,
                        "no kept PV needs an administrator's attention");
    add_findings(items, state, listing, f);
}

void cli_check_kept_volumes(const struct cli_observation *s, struct cli_findings *f)
{
    static const char listing[] = "to list them, run: " LIST_ALL;

    if (!cli_check_response(&s->list[CLI_VOLUMES], "volumes", "PVs", "", f))
        return;
    dc_autojson json_t *kept = describe_kept_volumes(s->list[CLI_VOLUMES].body, s->volumes_ns);
    dc_autojson json_t *retained = describe_retained_volumes(s->list[CLI_VOLUMES].body);

    report_kept_volumes(kept, listing, f);
    add_findings(retained, "in use with a Retain policy that Decant has set", listing, f);
}

void cli_check_own_kept_volumes(struct cli_session *session, struct cli_findings *f)
{
    dc_autojson json_t *items = NULL;
    struct dc_err err = {0};

    if (list_in_namespace(session, session->ns, &items, &err) == 0)
        report_kept_volumes(items, "to list them, run: kubectl decant status", f);
    else
        cli_add_finding(f, CLI_SKIPPED, "volumes", NULL, "kept PVs are not shown: %s", err.msg);
}
