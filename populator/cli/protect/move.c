// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/move.c - decant move: runs the controller's checks on what the user may read,
 * creates a WorkloadRestore with spec.move, and prints the edits that manifests need.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "cli/commands.h"
#include "cli/protect/operation.h"
#include "kube/object.h"
#include "kube/pod_exec.h"
#include "restores/sources.h"

#define POLL_MS 50

/* --- The manifest --- */

static json_t *format_size(uint64_t bytes)
{
    static const char *const units[] = {"", "Ki", "Mi", "Gi", "Ti"};
    size_t i = 0;

    for (; i + 1 < DC_LEN(units) && bytes % 1024 == 0; i++)
        bytes /= 1024;
    return json_sprintf("%llu%s", (unsigned long long)bytes, units[i]);
}

static json_t *build_move(struct cli_session *s, json_t *target)
{
    static const char *const modes[] = {NULL, "ReadWriteOnce", "ReadWriteMany",
                                        "ReadWriteOncePod"};
    const struct cli_settings *o = s->settings;
    const char *mode = modes[o->new_access_mode];
    dc_autojson json_t *spec =
        json_pack("{sO s{so* ss* so*}}", "target", target, "move", "size",
                  o->size > 0 ? format_size(o->size) : NULL, "nodeName", o->node, "accessModes",
                  mode ? json_pack("[s]", mode) : NULL);
    char stem[200];
    const struct cli_restore r = {.name = o->name,
                                  .snapshot = stem,
                                  .storage_class = o->storage_class,
                                  .stop_target = o->stop,
                                  .spec = spec};

    (void)snprintf(stem, sizeof stem, "move-%.180s", dc_json_text_or_empty(target, "name"));
    if (!spec || !cli_select_claims(spec, &o->claims) || !cli_target_workload(s, spec))
        return NULL;
    return cli_restore_make(s->ns, &r, NULL, dc_clock_wall_ms());
}

/* --- Whether the files fit --- */

struct usage {
    bool done;
    uint64_t bytes;
};

static void store_usage(void *arg, int exit_code, const char *output, const struct dc_err *err)
{
    struct usage *usage = arg;

    (void)exit_code;
    usage->done = true;
    /* After an error, du reports only what it could read, which is still a lower limit. */
    for (const char *line = err->kind == DC_OK ? output : NULL; line;
         line = strchr(line + 1, '\n')) {
        const uint64_t bytes = strtoull(line, NULL, 10) * 1024;

        usage->bytes = DC_MAX(usage->bytes, bytes);
        if (!line[0])
            break;
    }
}

/* Runs du in a container of the pod that mounts the PVC. Returns 0 if that is not possible. */
static uint64_t measure_files(struct cli_session *s, const json_t *pod, const char *claim)
{
    const json_t *volume = dc_json_find(dc_json_at(pod, "spec.volumes"),
                                        "persistentVolumeClaim.claimName", claim),
                 *container;
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.containers"), i, container) {
        const json_t *mount = dc_json_find(json_object_get(container, "volumeMounts"), "name",
                                           dc_json_text_or_empty(volume, "name"));
        const char *const command[] = {"du", "-skx", dc_json_str(mount, "mountPath"), NULL};
        const struct dc_kube_exec_spec spec = {s->ns, dc_name(pod),
                                               dc_json_str(container, "name"), command, 0};
        struct dc_kube_exec *exec = NULL;
        struct dc_err ignored = {0};
        struct usage usage = {0};

        if (!mount ||
            dc_kube_exec_start(s->kube, &spec, store_usage, &usage, &exec, &ignored) != 0)
            continue;
        while (!usage.done && cli_pause(s, POLL_MS, &ignored) == 0)
            continue;
        if (!usage.done)
            dc_kube_exec_cancel(exec);
        if (usage.bytes > 0)
            return usage.bytes;
    }
    return 0;
}

/*
 * The copy checks this too, but only once the workload has stopped. Even a volume of the same
 * size can be too small, because local-path and NFS do not enforce sizes.
 */
static int check_fit(struct cli_session *s, const json_t *volume, const json_t *pods,
                     struct dc_err *err)
{
    const char *claim = dc_json_text_or_empty(volume, "claimName");
    const json_t *requests = dc_json_at(volume, "claim.spec.resources.requests"), *pod;
    uint64_t bytes = 0;
    size_t i;

    json_array_foreach (pods, i, pod)
        if (bytes == 0 && dc_json_text_is(pod, "status.phase", "Running"))
            bytes = measure_files(s, pod, claim);
    if (bytes <= dc_json_quantity(requests, "storage"))
        return 0;
    return dc_fail(
        err, DC_PRECONDITION, 0,
        "the files of PVC %s take %lluMi, and do not fit into %s; specify a larger --size",
        claim, (unsigned long long)((bytes + DC_MIB - 1) / DC_MIB),
        dc_json_text_or_empty(requests, "storage"));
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

/* Prints the fields of a PVC or a PVC template that the move changes. Returns their number. */
static unsigned print_edits(const char *what, const json_t *old, const json_t *claim,
                            const json_t *volume)
{
    static const char *const fields[] = {"spec.storageClassName",
                                         "spec.resources.requests.storage", "spec.accessModes"};
    unsigned n = 0;

    for (size_t i = 0; old && i < DC_LEN(fields); i++) {
        const json_t *value = dc_json_at(json_object_get(volume, "claim"), fields[i]);
        dc_autofree char *text = json_dumps(value, JSON_ENCODE_ANY);

        if (!text || json_equal(value, dc_json_at(old, fields[i])) ||
            json_equal(value, dc_json_at(claim, fields[i])))
            continue;
        if (n++ == 0)
            fprintf(stderr, "Update your manifest of %s %s:\n", what, dc_name(old));
        fprintf(stderr, "  %s: %s\n", fields[i], text);
    }
    return n;
}

static json_t *find_claim_template(const json_t *workload, const char *claim)
{
    const char *ordinal = strrchr(claim, '-');
    json_t *template;
    char name[800];
    size_t i;

    json_array_foreach (dc_json_at(workload, "spec.volumeClaimTemplates"), i, template) {
        (void)snprintf(name, sizeof name, "%s-%s%s", dc_name(template), dc_name(workload),
                       ordinal ? ordinal : "");
        if (strcmp(name, claim) == 0)
            return template;
    }
    return NULL;
}

static void print_all_edits(const struct cli_session *s, const json_t *status,
                            const struct dc_wr_findings *f)
{
    const json_t *volume, *previous = NULL;
    unsigned in_templates = 0;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume) {
        const char *name = dc_json_text_or_empty(volume, "claimName");
        const json_t *template = find_claim_template(f->workload, name);
        const json_t *claim = dc_json_find(f->claims, "metadata.name", name);

        if (template && template != previous)
            in_templates += print_edits("volumeClaimTemplate", template, claim, volume);
        if (!template && !dc_find_owner(claim, "DataVolume"))
            (void)print_edits("PVC", claim, claim, volume);
        previous = template;
    }
    if (in_templates > 0)
        fprintf(stderr,
                "New replicas use the old template until you recreate the StatefulSet. After "
                "the move, run\n"
                "this command, which keeps its pods and PVCs, and apply the updated manifest:\n"
                "  kubectl delete statefulset %s --cascade=orphan %s\n",
                dc_name(f->workload), s->kubectl_options);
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

static int run_move(struct cli_operation *p, json_t *move, bool *ret_failed, struct dc_err *err)
{
    struct cli_session *s = &p->session;
    const struct dc_kube_request list = {.verb = DC_KUBE_LIST,
                                         .ref = {DC_KUBE_PVC, s->ns, NULL, NULL}};
    dc_autojson json_t *workload = NULL, *claims = NULL;
    struct dc_ws_refusal refusal = {0};
    enum dc_kube_kind kind;
    const json_t *volume;
    size_t i;

    if (cli_list(s, &list, &claims, err) != DC_KUBE_DONE ||
        (dc_wr_get_workload_kind(move, &kind) &&
         cli_get(s, kind, dc_json_str(move, "spec.target.name"), &workload, err) !=
             DC_KUBE_DONE))
        return -1;
    dc_autojson json_t *pods = cli_try_list(s, DC_KUBE_POD),
                       *classes = cli_try_list(s, DC_KUBE_STORAGECLASS);
    dc_autojson json_t *nodes = cli_try_list(s, DC_KUBE_NODE),
                       *csi_nodes = cli_try_list(s, DC_KUBE_CSINODE);
    dc_autojson json_t *volumes = read_volumes(s, move, workload, claims);
    const struct dc_wr_findings f = {.workload = workload,
                                     .claims = claims,
                                     .pods = pods,
                                     .volumes = volumes,
                                     .classes = classes,
                                     .nodes = nodes,
                                     .csi_nodes = csi_nodes};
    dc_autojson json_t *status = dc_wr_build_initial_status(move, &f, "", &refusal);

    if (!status)
        return dc_fail(err, refusal.reason ? DC_PRECONDITION : DC_NO_MEMORY, 0, "%s",
                       refusal.message);
    if (cli_require_restore_role(s, dc_json_at(move, "spec.target"), err) != 0)
        return -1;
    json_array_foreach (json_object_get(status, "volumes"), i, volume) {
        if (check_fit(s, volume, pods, err) != 0)
            return -1;
        suggest_expansion(
            s, dc_json_find(claims, "metadata.name", dc_json_str(volume, "claimName")),
            classes);
    }
    if (cli_operation_create(p, json_incref(move), ret_failed, err) != 0)
        return -1;
    if (!*ret_failed)
        print_all_edits(s, status, &f);
    return 0;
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
    struct cli_operation p = {
        .settings = settings, .kind = DC_KUBE_WORKLOADRESTORE, .condition = "Complete"};
    dc_autojson json_t *target = NULL;
    struct dc_err err = {0};
    bool failed = false;

    if (parse_target(settings, &target, &err) != 0) {
        fprintf(stderr, "decant move: %s\n", err.msg);
        return COPY_EXIT_USAGE;
    }
    if (cli_session_open(&p.session, settings, &err) == 0) {
        dc_autojson json_t *move = build_move(&p.session, target);

        (void)(move ? run_move(&p, move, &failed, &err)
                    : dc_fail(&err, DC_NO_MEMORY, 0, "WorkloadRestore"));
    }
    return cli_operation_end(&p, failed, &err);
}
