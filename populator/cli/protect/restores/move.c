// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/restores/move.c - decant move: runs the controller's checks on what the user may
 * read, creates a WorkloadRestore with spec.move, and prints the edits that manifests need.
 */
#include <stdio.h>
#include <string.h>

#include "base/time/clock.h"
#include "cli/commands.h"
#include "cli/common/confirm.h"
#include "cli/common/preflight.h"
#include "cli/protect/operation.h"
#include "cli/protect/restores/move_edits.h"
#include "cli/protect/restores/move_in_parts.h"
#include "cli/protect/restores/move_warnings.h"
#include "cli/protect/space_checks.h"
#include "kube/object.h"
#include "runtime/names.h"
#include "shared/volumes/quantity.h"
#include "shared/volumes/quota.h"

/* --- The manifest --- */

static json_t *build_move(struct cli_session *s, json_t *target)
{
    static const char *const modes[] = {NULL, "ReadWriteOnce", "ReadWriteMany",
                                        "ReadWriteOncePod"};
    const struct cli_settings *o = s->settings;
    const char *mode = modes[o->new_access_mode];
    dc_autojson json_t *spec =
        json_pack("{sO s{so* ss* so*}}", "target", target, "move", "size",
                  o->size > 0 ? dc_format_quantity(o->size) : NULL, "nodeName", o->node,
                  "accessModes", mode ? json_pack("[s]", mode) : NULL);
    char stem[200];
    const struct cli_restore r = {.name = o->name,
                                  .snapshot = stem,
                                  .storage_class = o->storage_class,
                                  .stop_target = o->stop,
                                  .spec = spec};

    (void)snprintf(stem, sizeof stem, "move-%.180s", dc_json_text_or_empty(target, "name"));
    if (!spec || !cli_select_claims(spec, &o->claims))
        return NULL;
    cli_target_workload(s, spec);
    cli_set_accepted_losses(o, NULL, spec);
    return cli_restore_make(s->ns, &r, NULL, dc_clock_wall_ms());
}

/* --- Advice --- */

static void suggest_expansion(struct cli_session *s, const json_t *claim, const json_t *classes)
{
    const struct cli_settings *o = s->settings;
    const json_t *class = dc_json_find(classes, "metadata.name",
                                       dc_json_text_or_empty(claim, "spec.storageClassName"));

    if (!o->storage_class && !o->node && o->new_access_mode == 0 &&
        dc_json_bool(class, "allowVolumeExpansion") &&
        o->size > dc_json_quantity(claim, "status.capacity.storage"))
        cli_notify(s,
                   "PVC %s can also grow without a move, if you increase its "
                   "spec.resources.requests.storage",
                   dc_name(claim));
}

/* --- The command --- */

static json_t *read_volumes(struct cli_session *s, const json_t *move, const json_t *workload,
                            const json_t *claims)
{
    dc_autojson json_t *names = dc_wr_list_target_claims(move, workload, claims);
    json_t *volumes = json_object(), *name;
    size_t i;

    json_array_foreach (names, i, name) {
        const char *pv = dc_json_str(
            dc_json_find(claims, "metadata.name", json_string_value(name)), "spec.volumeName");
        json_t *volume = NULL;

        if (pv && cli_get(s, DC_KUBE_PV, pv, &volume, &(struct dc_err){0}) == DC_KUBE_DONE)
            (void)dc_json_put(volumes, pv, volume);
    }
    return volumes;
}

/* All new PVCs exist beside the old ones, which a server-side dry run would not add up. */
static int check_quotas(struct cli_session *s, const json_t *status, struct dc_err *err)
{
    dc_autojson json_t *quotas = cli_try_list(s, DC_KUBE_RESOURCEQUOTA), *claims = json_array();
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        (void)json_array_append(claims, json_object_get(volume, "claim"));
    return dc_check_quotas_for_changes(quotas, &(struct dc_claim_changes){.created = claims},
                                       err);
}

/* Whether the command repeats a move that has finished. */
static bool is_already_moved(const struct cli_settings *o, const json_t *status,
                             const json_t *claims)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume) {
        const json_t *old =
            dc_json_find(claims, "metadata.name", dc_json_str(volume, "claimName"));
        const char *node = dc_json_annotation(old, DC_ANNOTATION_SELECTED_NODE);

        if (!dc_wr_was_swapped(old) || (o->node && (!node || strcmp(node, o->node) != 0)) ||
            !dc_wr_are_moved_fields_equal(json_object_get(volume, "claim"), old) ||
            (o->size > 0 && dc_json_quantity(old, "status.capacity.storage") > o->size))
            return false;
    }
    return true;
}

/* `nodes` is NULL if the user may not list them. The controller then checks the name. */
static int require_node(const struct cli_session *s, const json_t *nodes, struct dc_err *err)
{
    const char *name = s->settings->node;

    if (!name || !nodes || dc_json_find(nodes, "metadata.name", name))
        return 0;
    return dc_fail(err, DC_NOT_FOUND, 0,
                   "node %s does not exist. To list the nodes, run: kubectl get nodes %s", name,
                   s->kubectl_options);
}

static bool is_refused_as_running(const struct dc_ws_refusal *refusal)
{
    return refusal->reason && strcmp(refusal->reason, "TargetRuns") == 0;
}

/*
 * Runs the controller's checks, and returns the status with which the move would begin, or NULL
 * if any check fails. An unknown node or StorageClass, or a missing --stop, does not end the
 * checks.
 */
static json_t *plan_move(struct cli_session *s, const json_t *move,
                         const struct dc_wr_findings *f, struct dc_err *err)
{
    const char *class = s->settings->storage_class;
    struct dc_wr_findings checked = *f;
    struct dc_ws_refusal refusal = {0};
    struct dc_err found = {0};

    if (require_node(s, f->nodes, err) != 0)
        checked.nodes = NULL;
    if (class && f->classes && !dc_json_find(f->classes, "metadata.name", class)) {
        checked.classes = NULL;
        (void)cli_require_class(s, class, &found);
        (void)cli_collect_failure(s, &found, err);
    }
    dc_autojson json_t *status = dc_wr_build_initial_status(move, &checked, "", &refusal);

    if (!s->settings->stop && is_refused_as_running(&refusal)) {
        dc_autojson json_t *stopping = json_deep_copy(move);

        refusal = (struct dc_ws_refusal){0};
        (void)dc_json_put(json_object_get(stopping, "spec"), "targetReadinessPolicy",
                          json_string("StopTarget"));
        status = dc_wr_build_initial_status(stopping, &checked, "", &refusal);
        /* Decant cannot stop every user of a PVC, such as a bare pod. */
        if (!is_refused_as_running(&refusal))
            (void)dc_fail(&found, DC_PRECONDITION, 0,
                          "%s is in use. Add --stop to stop each of its pods while that pod's "
                          "data is copied",
                          s->settings->object);
        (void)cli_collect_failure(s, &found, err);
    }
    if (!status)
        (void)dc_fail(&found, DC_PRECONDITION, 0, "%s",
                      refusal.reason ? refusal.message
                                     : "cannot plan the move, because an object is incomplete");
    return cli_collect_failure(s, &found, err) == 0 ? dc_steal(status) : NULL;
}

static int run_move(struct cli_operation *p, json_t *move, bool *ret_failed, struct dc_err *err)
{
    struct cli_session *s = &p->session;
    const struct dc_kube_request list = {.verb = DC_KUBE_LIST,
                                         .ref = {DC_KUBE_PVC, s->ns, NULL, NULL}};
    dc_autojson json_t *workload = NULL, *claims = NULL;
    struct dc_err found = {0};
    enum dc_kube_kind kind;
    const json_t *volume;
    size_t i;

    if (cli_await_ending_moves(s, move, err) != 0 ||
        cli_list(s, &list, &claims, err) != DC_KUBE_DONE ||
        (dc_wr_get_workload_kind(move, &kind) &&
         cli_get(s, kind, dc_json_str(move, "spec.target.name"), &workload, err) !=
             DC_KUBE_DONE))
        return -1;
    dc_autojson json_t *pods = cli_try_list(s, DC_KUBE_POD),
                       *classes = cli_try_list(s, DC_KUBE_STORAGECLASS);
    dc_autojson json_t *nodes = cli_try_list(s, DC_KUBE_NODE),
                       *csi_nodes = cli_try_list(s, DC_KUBE_CSINODE);
    dc_autojson json_t *csi_drivers = cli_try_list(s, DC_KUBE_CSIDRIVER);
    dc_autojson json_t *volumes = read_volumes(s, move, workload, claims);
    dc_autojson json_t *sets =
        dc_wr_stops_users(move) ? cli_try_list(s, DC_KUBE_STATEFULSET) : NULL;
    dc_autojson json_t *deployments = sets ? cli_try_list(s, DC_KUBE_DEPLOYMENT) : NULL;
    const struct dc_wr_findings f = {.workload = workload,
                                     .claims = claims,
                                     .pods = pods,
                                     .volumes = volumes,
                                     .classes = classes,
                                     .csi_drivers = csi_drivers,
                                     .nodes = nodes,
                                     .csi_nodes = csi_nodes,
                                     .stateful_sets = sets,
                                     .deployments = deployments};
    dc_autojson json_t *status = plan_move(s, move, &f, err);

    if (status && !s->settings->name && is_already_moved(s->settings, status, claims))
        return cli_print_result(
            s->settings->output, NULL,
            "the PVCs have already been moved there. To copy them again, add --name", err);
    (void)cli_require_restore_role(s, dc_json_at(move, "spec.target"), &found);
    if (cli_collect_failure(s, &found, err) != 0 || check_quotas(s, status, err) != 0 ||
        cli_check_fit(s, move, json_object_get(status, "volumes"), &f, err) != 0)
        return -1;
    json_array_foreach (json_object_get(status, "volumes"), i, volume) {
        suggest_expansion(
            s, dc_json_find(claims, "metadata.name", dc_json_str(volume, "claimName")),
            classes);
    }
    cli_warn_about_move(s, move, status, &f);
    if (cli_remove_failed_move(s, move, err) != 0 ||
        cli_operation_create(p, json_incref(move), ret_failed, err) != 0)
        return -1;
    if (!*ret_failed || p->has_succeeded)
        cli_print_move_edits(stderr, move, status, &f, p->has_succeeded, s->kubectl_options);
    return 0;
}

static void print_edits_of_joined_move(struct cli_operation *p)
{
    dc_autojson json_t *claims = cli_try_list(&p->session, DC_KUBE_PVC), *workload = NULL;
    enum dc_kube_kind kind;

    if (dc_wr_get_workload_kind(p->joined, &kind))
        (void)cli_get(&p->session, kind, dc_json_str(p->joined, "spec.target.name"), &workload,
                      &(struct dc_err){0});
    cli_print_move_edits(stderr, p->joined, json_object_get(p->joined, "status"),
                         &(struct dc_wr_findings){.workload = workload, .claims = claims},
                         p->has_succeeded, p->session.kubectl_options);
}

static int parse_target(const struct cli_settings *o, json_t **ret, struct dc_err *err)
{
    if (cli_parse_workload(o->object, ret, &(struct dc_err){0}) != 0 ||
        dc_json_text_is(*ret, "kind", "Pod"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "\"%s\" cannot be moved; expected pvc/NAME, statefulset/NAME, "
                       "deployment/NAME or vm/NAME",
                       o->object);
    if (!o->storage_class && o->size == 0 && !o->node && o->new_access_mode == 0)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "specify the destination with --storage-class, --size, --node or --access-mode");
    if (o->claims.n > 0 && dc_json_text_is(*ret, "kind", dc_kube_resource(DC_KUBE_PVC)->kind))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "--pvc selects PVCs of a workload, and cannot be combined with pvc/NAME");
    return 0;
}

enum copy_exit cli_move(const struct cli_settings *settings)
{
    struct cli_operation p = {.settings = settings,
                              .kind = DC_KUBE_WORKLOADRESTORE,
                              .condition = "Complete",
                              .is_move = true};
    dc_autojson json_t *target = NULL;
    struct dc_err err = {0};
    bool failed = false;

    if (parse_target(settings, &target, &err) != 0) {
        fprintf(stderr, "decant move: %s\n", err.msg);
        return COPY_EXIT_USAGE;
    }
    if (cli_session_open(&p.session, settings, &err) == 0 &&
        !cli_operation_join(&p, &failed, &err)) {
        dc_autojson json_t *move = build_move(&p.session, target);

        (void)(move ? run_move(&p, move, &failed, &err)
                    : cli_fail_invalid_text(&err, "an argument"));
    }
    if (p.joined && (p.has_succeeded || (!failed && err.kind == DC_OK)))
        print_edits_of_joined_move(&p);
    return cli_operation_end(&p, failed, &err);
}
