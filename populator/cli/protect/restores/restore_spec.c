// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/restores/restore_spec.c - finds the backup, workload and PVCs that a command
 * refers to.
 */
#include "cli/protect/operation.h"

#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "catalogue/catalogue.h"
#include "cli/commands.h"
#include "cli/common/confirm.h"
#include "kube/object.h"
#include "restores/moved_fields.h"
#include "runtime/reader_names.h"
#include "schedules/scheduled_snapshot.h"
#include "workloads/run_state.h"
#include "workloads/workload.h"

/* Reader pods delay no stop, and have no shell. The controller does not trust this label. */
static void remove_reader_pods(json_t *pods)
{
    for (size_t i = json_array_size(pods); i-- > 0;) {
        const char *app = dc_json_label(json_array_get(pods, i), "app.kubernetes.io/name");

        if (app && strcmp(app, DC_READER_APP) == 0)
            (void)json_array_remove(pods, i);
    }
}

json_t *cli_try_list(struct cli_session *s, enum dc_kube_kind kind)
{
    const struct dc_kube_request list = {
        .verb = DC_KUBE_LIST,
        .ref = {kind, dc_kube_resource(kind)->namespaced ? s->ns : NULL, NULL, NULL}};
    json_t *objects = NULL;
    struct dc_err err = {0};

    if (cli_list(s, &list, &objects, &err) == DC_KUBE_UNKNOWN)
        s->unanswered_list = err;
    if (kind == DC_KUBE_POD)
        remove_reader_pods(objects);
    return objects;
}

int cli_list_selected_claims(struct cli_session *s, const json_t *source, json_t **ret,
                             struct dc_err *err)
{
    dc_autobuf struct dc_buf selector = DC_BUF(DC_WORKLOAD_SELECTOR_SIZE);

    if (!dc_workload_selector_text(json_object_get(source, "selector"), &selector))
        return dc_fail(err, DC_EXHAUSTED, 0, "the schedule's selector is too long");
    const struct dc_kube_request list = {.verb = DC_KUBE_LIST,
                                         .ref = {DC_KUBE_PVC, s->ns, NULL, NULL},
                                         .label_selector =
                                             selector.len > 0 ? selector.data : NULL};

    return cli_list(s, &list, ret, err) == DC_KUBE_DONE ? 0 : -1;
}

/* For a snapshot of a Pod, restore only its PVCs. Something else creates the Pod. */
json_t *cli_restore_target(const json_t *snapshot)
{
    json_t *target = json_deep_copy(dc_json_at(snapshot, "spec.source"));

    (void)json_object_del(target, "selector");
    (void)json_object_del(target, "names");
    if (dc_json_text_is(target, "kind", dc_kube_resource(DC_KUBE_POD)->kind)) {
        (void)json_object_del(target, "name");
        (void)dc_json_put(target, "kind", json_string(dc_kube_resource(DC_KUBE_PVC)->kind));
    }
    return target;
}

bool cli_select_claims(json_t *spec, const struct dc_opt_list *names)
{
    for (size_t i = 0; i < names->n; i++)
        if (!dc_json_append(spec, "claimNames", json_string(names->item[i])))
            return false;
    return true;
}

/* --- What the user allows --- */

/*
 * Only the controller knows which PVCs a backup replaces, even with --pvc, so any PVC that a
 * restore has created counts.
 */
static bool may_be_replaced(const json_t *spec, const json_t *snapshot, const json_t *claim)
{
    const json_t *chosen = json_object_get(spec, "claimNames");

    if (dc_json_strings_contain(chosen, dc_name(claim)))
        return true;
    if (snapshot)
        return !chosen && dc_json_find(dc_json_at(snapshot, "status.volumes"), "claimName",
                                       dc_name(claim));
    return dc_wr_was_swapped(claim);
}

/* Add --again, --allow-mixed and --accept-loss to a spec. `snapshot` is NULL for a backup. */
static void add_consent(struct cli_session *s, const json_t *snapshot, json_t *spec)
{
    dc_autojson json_t *claims = s->settings->again ? cli_try_list(s, DC_KUBE_PVC) : NULL;
    const json_t *claim;
    size_t i;

    json_array_foreach (claims, i, claim)
        if (may_be_replaced(spec, snapshot, claim))
            (void)dc_json_append(spec, "replaceClaimUIDs", json_string(dc_uid(claim)));
    if (s->settings->allow_mixed)
        (void)dc_json_put(spec, "allowMixed", json_true());
    cli_set_accepted_losses(s->settings, NULL, spec);
}

/* --- The workload of some PVCs --- */

static size_t count_used(const json_t *target, const json_t *workload, const json_t *claims,
                         const json_t *names)
{
    DC_AUTO(dc_workload_volumes_done) struct dc_workload_volumes used = {0};
    const json_t *name;
    size_t i, n = 0;

    /* On failure, it stays empty. */
    dc_workload_find_volumes(target, workload, claims, &used);
    json_array_foreach (names, i, name)
        n += dc_json_strings_contain(used.claims, json_string_value(name));
    return n;
}

/* Returns a new reference to the names of the PVCs that the spec replaces, or NULL for all. */
static json_t *list_target_claims(const json_t *spec)
{
    const char *name = dc_json_str(spec, "target.name");

    return name ? json_pack("[s]", name) : json_incref(json_object_get(spec, "claimNames"));
}

static void remove_pods_of(json_t *pods, json_t *workload, const char *kind)
{
    /* The items of a list have no kind. */
    (void)dc_json_put(workload, "kind", json_string(kind));
    for (size_t i = json_array_size(pods); i-- > 0;)
        if (dc_workload_pod_stops_with_workload(json_array_get(pods, i), workload))
            (void)json_array_remove(pods, i);
}

/* Counts the uses of the PVCs by pods that a controller, such as an operator, brings back. */
static size_t count_uses_by_pods(const json_t *pods, const json_t *names)
{
    const json_t *pod, *name;
    size_t i, k, n = 0;

    json_array_foreach (pods, i, pod)
        json_array_foreach (dc_workload_find_replacing_controller(pod) ? names : NULL, k, name)
            n += dc_workload_pod_uses_pvc(pod, json_string_value(name));
    return n;
}

/*
 * Append a target to `users` for each workload that uses one of the PVCs, and null if the pods
 * of other controllers do. Returns how often the PVCs are used.
 */
static size_t find_users(struct cli_session *s, const json_t *names, json_t *users)
{
    static const enum dc_kube_kind kinds[] = {DC_KUBE_STATEFULSET, DC_KUBE_DEPLOYMENT,
                                              DC_KUBE_VIRTUALMACHINE};
    dc_autojson json_t *claims = cli_try_list(s, DC_KUBE_PVC),
                       *pods = cli_try_list(s, DC_KUBE_POD);
    size_t n_used = 0;

    for (size_t k = 0; json_array_size(names) > 0 && k < DC_LEN(kinds); k++) {
        const struct dc_kube_resource *r = dc_kube_resource(kinds[k]);
        dc_autojson json_t *workloads = cli_try_list(s, kinds[k]);
        json_t *workload;
        size_t i;

        json_array_foreach (workloads, i, workload) {
            dc_autojson json_t *target = json_pack("{ss ss ss}", "apiGroup", r->group, "kind",
                                                   r->kind, "name", dc_name(workload));

            const size_t n = count_used(target, workload, claims, names);

            n_used += n;
            if (n > 0)
                (void)json_array_append(users, target);
            remove_pods_of(pods, workload, r->kind);
        }
    }
    const size_t n_other = count_uses_by_pods(pods, names);

    if (n_other > 0)
        (void)json_array_append_new(users, json_null());
    return n_used + n_other;
}

static bool targets_claims(const json_t *spec)
{
    return dc_json_text_is(spec, "target.kind", dc_kube_resource(DC_KUBE_PVC)->kind);
}

/* Like cli_target_workload(), but the PVCs stay the target unless `may_retarget` is true. */
static void choose_workloads(struct cli_session *s, json_t *spec, bool may_retarget)
{
    dc_autojson json_t *names = list_target_claims(spec), *users = json_array();
    const json_t *chosen = json_object_get(spec, "claimNames");

    /* With both --to and --pvc, the target is a copy. */
    if (!targets_claims(spec) || (chosen && !json_equal(chosen, names)))
        return;
    const size_t n_used = find_users(s, names, users);

    if (may_retarget && json_array_size(users) == 1 &&
        !json_is_null(json_array_get(users, 0)) && n_used == json_array_size(names)) {
        (void)json_object_set(spec, "claimNames", names);
        (void)json_object_set(spec, "target", json_array_get(users, 0));
    } else if (n_used > 0 && s->settings->stop) {
        (void)dc_json_put(spec, "stopWorkloads", json_true());
    }
}

void cli_target_workload(struct cli_session *s, json_t *spec)
{
    choose_workloads(s, spec, true);
}

static void warn_of_excluded_claims(const struct cli_session *s, const json_t *snapshot)
{
    const json_t *excluded;
    size_t i;

    json_array_foreach (dc_json_at(snapshot, "status.excludedVolumes"), i, excluded)
        if (dc_snapshot_excludes_claim(excluded))
            cli_notify(s, "warning: snapshot %s is partial, so PVC %s will not be restored",
                       dc_name(snapshot), dc_json_text_or_empty(excluded, "name"));
}

/* List the snapshot's PVCs, to find their workloads. The user has not selected them. */
static bool select_all_claims(json_t *spec, const json_t *snapshot)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(snapshot, "status.volumes"), i, volume)
        if (!dc_json_append(spec, "claimNames",
                            json_incref(json_object_get(volume, "claimName"))))
            return false;
    if (!dc_json_at(spec, "target.name") && !dc_json_at(spec, "allowMixed"))
        (void)dc_json_put(spec, "allowMixed", json_false());
    if (!dc_json_at(spec, "target.name") && !dc_json_at(snapshot, "spec.undo"))
        (void)dc_json_put(spec, "skipExcluded", json_true());
    return true;
}

json_t *cli_make_snapshot_restore_spec(struct cli_session *s, const char *name,
                                       const json_t *snapshot, const json_t *target)
{
    dc_autojson json_t *spec =
        json_pack("{ss so}", "snapshotName", name, "target",
                  target ? json_deep_copy(target) : cli_restore_target(snapshot));

    if (!spec || !cli_select_claims(spec, &s->settings->claims))
        return NULL;
    add_consent(s, snapshot, spec);
    if (s->settings->claims.n == 0)
        warn_of_excluded_claims(s, snapshot);
    if (!s->settings->stop || !targets_claims(spec))
        return dc_steal(spec);
    if (!target && s->settings->claims.n == 0 && !select_all_claims(spec, snapshot))
        return NULL;
    /* As the target, the snapshot's own workload would get its earlier definition back too. */
    const bool has_definition = !dc_json_text_is(snapshot, "spec.source.kind", "Pod") &&
                                dc_json_at(snapshot, "status.workload");

    choose_workloads(s, spec, !has_definition);
    return dc_steal(spec);
}

/* --- Backups --- */

/* Prefer an export that lists the backup, because a schedule can have several buckets. */
static const json_t *find_export(const json_t *exports, const char *backup)
{
    const json_t *export, *found = NULL;
    size_t i;

    json_array_foreach (exports, i, export) {
        if (!dc_json_at(export, "spec.destination.s3") ||
            !dc_json_text_is(export, "spec.source.kind", "WorkloadSnapshot") ||
            !dc_backup_is_of_schedule(backup,
                                      dc_json_text_or_empty(export, "spec.source.name")))
            continue;
        if (dc_json_find(dc_json_at(export, "status.snapshots"), "name", backup))
            return export;
        found = export;
    }
    return found;
}

static const json_t *find_import(const json_t *imports, const char *backup)
{
    const json_t *import;
    size_t i;

    json_array_foreach (imports, i, import)
        if (dc_json_at(import, "spec.backup") && !dc_find_owner(import, "WorkloadRestore") &&
            dc_backup_is_of_schedule(backup,
                                     dc_json_text_or_empty(import, "spec.backup.schedule")))
            return import;
    return NULL;
}

/*
 * Stop the users of a backup's PVCs, which only the controller will know. It cannot stop a VM
 * that is not the target, so target a VM that uses all the PVCs that the schedule covers.
 */
static int stop_users_of_source(struct cli_session *s, const json_t *source, json_t *spec,
                                struct dc_err *err)
{
    DC_AUTO(dc_workload_volumes_done) struct dc_workload_volumes used = {0};
    dc_autojson json_t *claims = NULL, *pod = NULL, *users = json_array();

    if (cli_list_selected_claims(s, source, &claims, err) != 0 ||
        (dc_json_text_is(source, "kind", "Pod") &&
         cli_get_optional(s, DC_KUBE_POD, dc_json_text_or_empty(source, "name"), &pod, err) !=
             0))
        return -1;
    dc_workload_find_volumes(source, pod, claims, &used);
    const size_t n_used = find_users(s, used.claims, users);
    const bool is_vm = json_array_size(users) == 1 && n_used == json_array_size(used.claims) &&
                       dc_workload_is_vm(json_array_get(users, 0));

    if (is_vm)
        (void)json_object_set(spec, "target", json_array_get(users, 0));
    else
        (void)dc_json_put(spec, "stopWorkloads", json_true());
    return 0;
}

int cli_find_backup(struct cli_session *s, const char *name, const json_t *target, json_t **ret,
                    struct dc_err *err)
{
    dc_autojson json_t *exports = cli_try_list(s, DC_KUBE_VOLUMEEXPORT), *schedule = NULL;
    const json_t *export = find_export(exports, name);
    dc_autojson json_t *imports = export ? NULL : cli_try_list(s, DC_KUBE_IMPORT);
    const json_t *origin = export ? export : find_import(imports, name);

    if (!origin)
        return 0;
    if (cli_get_optional(
            s, DC_KUBE_WORKLOADSNAPSHOT,
            dc_json_str(origin, export ? "spec.source.name" : "spec.backup.schedule"),
            &schedule, err) != 0)
        return -1;
    dc_autojson json_t *spec =
        json_pack("{s{ss ss} so}", "backup", "name", name, export ? "exportName" : "importName",
                  dc_name(origin), "target",
                  target     ? json_deep_copy(target)
                  : schedule ? cli_restore_target(schedule)
                             : json_pack("{ss}", "kind", dc_kube_resource(DC_KUBE_PVC)->kind));

    if (!spec || !cli_select_claims(spec, &s->settings->claims))
        return cli_fail_invalid_text(err, "an argument");
    add_consent(s, NULL, spec);
    cli_target_workload(s, spec);
    if (s->settings->stop && s->settings->claims.n == 0 && !dc_json_str(spec, "target.name") &&
        stop_users_of_source(s, dc_json_at(schedule, "spec.source"), spec, err) != 0)
        return -1;
    *ret = dc_steal(spec);
    return 0;
}
