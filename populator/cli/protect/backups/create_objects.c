// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/create_objects.c - creates the objects of a backup in a cluster, and
 * waits for its PVCs and pods.
 */
#include "cli/protect/backups/create_objects.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/base64.h"
#include "base/text/secret_text.h"
#include "base/text/text_list.h"
#include "base/time/clock.h"
#include "catalogue/catalogue.h"
#include "cli/common/confirm.h"
#include "cli/common/manifests.h"
#include "cli/common/pvc_status.h"
#include "cli/common/wait.h"
#include "cli/protect/backups/paused_deployment.h"
#include "cli/protect/backups/pod_checks.h"
#include "cli/protect/backups/recovered_claims.h"
#include "cli/protect/backups/recovered_vm.h"
#include "cli/protect/backups/rewrite_manifests.h"
#include "cli/protect/backups/storage_classes.h"
#include "cli/protect/backups/unchanged_claims.h"
#include "cli/protect/operation.h"
#include "copy/report.h"
#include "kube/object.h"
#include "kube/vm_state.h"
#include "schedules/snapshot_losses.h"

/* Interval between progress lines for a PVC whose phase and reason stay the same. */
#define REPORT_MS 30000u

/*
 * A pod that cannot start may still be scheduled within this time, which gets its PVCs
 * populated.
 */
#define SCHEDULING_MS 15000u

#define RESTORE_COMMAND "kubectl decant restore %s --stop %s"

struct creation {
    const struct backups_settings *settings;
    const struct backups_objects *objects;
    struct cli_settings cluster; /* The session's settings. */
    struct cli_session session;
    const char *ns;
    json_t *missing; /* The objects that still have to be created. */
    json_t *items;   /* The action taken for each object, for the JSON output. */
    /* The existing workload with the name of the backed-up one, or NULL. */
    json_t *workload;
    /* The names of the PVCs that an earlier run has populated. */
    json_t *recovered_earlier;
    struct backups_pod_checks pods;
    unsigned conflicts;
    bool has_conflicting_claim;
    bool continues_earlier_run;
    bool has_lost_metadata; /* A populated PVC lacks owners, ACLs or extended attributes. */
    /* Exit code of a failure, or COPY_EXIT_OK to derive it from the error. */
    enum copy_exit code;
};

static const char *name_of(const json_t *object)
{
    return dc_json_text_or_empty(object, "metadata.name");
}

/* Whether the manifest is a PVC that gets its data from the backup. */
static bool is_claim_with_data(const struct creation *c, const json_t *document)
{
    return backups_is_claim(document) &&
           !dc_json_find(c->objects->unbound_claims, "metadata.name", name_of(document));
}

/*
 * Look up the object's kind. Only namespaced kinds are accepted, because anyone who can write
 * to the bucket controls the manifests.
 */
static int find_kind(const json_t *object, enum dc_kube_kind *ret, struct dc_err *err)
{
    for (int kind = 0; kind < DC_KUBE_KINDS; kind++) {
        const struct dc_kube_resource *r = dc_kube_resource((enum dc_kube_kind)kind);

        if (r->namespaced && dc_json_text_is(object, "kind", r->kind) &&
            dc_json_text_is(object, "apiVersion", r->api_version)) {
            *ret = (enum dc_kube_kind)kind;
            return 0;
        }
    }
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the backup contains a %.60s of %.100s, which this version does not create. "
                   "Review the output of --print, and apply it yourself",
                   dc_json_text_or_empty(object, "kind"),
                   dc_json_text_or_empty(object, "apiVersion"));
}

/* Get an object. If it does not exist, succeed and leave *ret unchanged. */
static int get_object(struct creation *c, struct dc_kube_ref ref, json_t **ret,
                      struct dc_err *err)
{
    const struct dc_kube_request get = {.verb = DC_KUBE_GET, .ref = ref};
    const enum dc_kube_answer answer = cli_send_request(&c->session, &get, ret, err);

    if (answer == DC_KUBE_NOT_FOUND)
        dc_err_clear(err);
    return answer == DC_KUBE_DONE || answer == DC_KUBE_NOT_FOUND ? 0 : -1;
}

static int read_workload(struct creation *c, struct dc_err *err)
{
    const json_t *stored = backups_find_workload(c->objects->documents);
    struct dc_kube_ref ref = {.ns = c->ns, .name = name_of(stored)};

    json_decref(dc_steal(c->workload));
    if (!stored)
        return 0;
    return find_kind(stored, &ref.kind, err) != 0 ? -1 : get_object(c, ref, &c->workload, err);
}

static void report_object(struct creation *c, const json_t *object, const char *action)
{
    const char *kind = dc_json_text_or_empty(object, "kind");

    if (c->settings->output == CLI_OUTPUT_TEXT)
        copy_print_line(stdout, "%s %s: %s", kind, name_of(object),
                        strcmp(action, "filled") == 0 ? "populated" : action);
    (void)fflush(stdout); /* Write errors are checked before the command exits. */
    (void)json_array_append_new(c->items, json_pack("{ss ss ss}", "kind", kind, "name",
                                                    name_of(object), "action", action));
}

/* --- Checking for conflicts --- */

/*
 * List objects. If access is denied or the kind is not served, succeed and leave *ret
 * unchanged.
 */
static int list_objects(struct creation *c, const struct dc_kube_request *list, json_t **ret,
                        struct dc_err *err)
{
    const enum dc_kube_answer answer = cli_list(&c->session, list, ret, err);

    if (answer == DC_KUBE_DENIED || answer == DC_KUBE_NOT_FOUND)
        dc_err_clear(err);
    return err->kind == DC_OK ? 0 : -1;
}

static bool has_key(const json_t *secret, const char *name)
{
    DC_AUTO(dc_age_keys_done) struct dc_age_keys keys = {0};
    DC_AUTO(dc_secret_free) char *text = NULL;
    struct dc_err ignored = {0};

    if (dc_base64_decode(dc_json_text_or_empty(json_object_get(secret, "data"), "key"), &text,
                         NULL, &ignored) != 0 ||
        dc_age_keys_parse(text, &keys, &ignored) != 0)
        return false;
    for (unsigned i = 0; i < keys.n; i++)
        if (strcmp(keys.identities[i].name, name) == 0)
            return true;
    return false;
}

/*
 * Report a conflict for each PVC that is not from the backup but is labelled as this VM's TPM
 * and UEFI state. KubeVirt would start the VM with any such PVC.
 */
static int check_vm_state_pvcs(struct creation *c, const json_t *vm, struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_PVC, .ns = c->ns},
                                         .label_selector = DC_LABEL_VM_STATE};
    dc_autojson json_t *claims = NULL;
    const json_t *claim;
    size_t i;

    if (list_objects(c, &list, &claims, err) != 0)
        return -1;
    json_array_foreach (claims, i, claim) {
        const char *of = dc_json_label(claim, DC_LABEL_VM_STATE);

        if (!dc_is_vm_state_pvc(claim, name_of(vm)) ||
            dc_json_find(c->objects->documents, "metadata.name", name_of(claim)))
            continue;
        c->conflicts++;
        copy_print_line(
            stderr,
            "decant backups recover: PVC %s has another TPM and UEFI state for VM %s; "
            "delete it, or remove its label " DC_LABEL_VM_STATE,
            name_of(claim), of);
    }
    return 0;
}

static int check_credentials(struct creation *c, json_t *credentials, struct dc_err *err)
{
    const bool is_secret = dc_json_text_is(credentials, "kind", "Secret");
    const struct dc_kube_ref ref = {is_secret ? DC_KUBE_SECRET : DC_KUBE_CONFIGMAP, c->ns,
                                    name_of(credentials), NULL};
    const bool has_data = json_object_get(credentials, "data");
    dc_autojson json_t *existing = NULL;

    if (get_object(c, ref, &existing, err) != 0) {
        if (err->kind != DC_DENIED || has_data)
            return -1;
        dc_err_clear(err); /* A user may reference a Secret without permission to read it. */
        return 0;
    }
    if (existing && is_secret &&
        dc_json_find(c->objects->documents, "spec.decryption.secretRef",
                     name_of(credentials)) &&
        !has_key(existing, c->objects->key)) {
        c->conflicts++;
        copy_print_line(
            stderr,
            "decant backups recover: Secret %s exists, and lacks the key %s; add it, or "
            "set --key-secret to another name",
            name_of(credentials), c->objects->key);
        return 0;
    }
    if (existing) {
        report_object(c, credentials, "exists");
        return 0;
    }
    if (has_data) {
        (void)json_array_append(c->missing, credentials);
        return 0;
    }
    return dc_fail(
        err, DC_NOT_FOUND, 0,
        "the volumes are read with %s %.100s, which namespace %s lacks; create it, or %s",
        is_secret ? "Secret" : "ConfigMap", name_of(credentials), c->ns,
        !is_secret ? "add --create-secrets and --ca-file, or set --ca-config-map to another "
                     "name or an empty one"
        : c->settings->create_secrets ? "provide credentials with --user"
                                      : "add --create-secrets, or specify another one");
}

/* Check a PVC that an earlier recovery of this backup has created. */
static void check_recovered_claim(struct creation *c, const json_t *claim)
{
    const json_t *stored = backups_find_workload(c->objects->documents);

    if (stored && backups_has_outlived_workload(claim, c->workload)) {
        c->conflicts++;
        c->has_conflicting_claim = true;
        copy_print_line(stderr,
                        "decant backups recover: PVC %s is left over from an earlier %s %s, "
                        "which may have changed its data",
                        name_of(claim), dc_json_text_or_empty(stored, "kind"), name_of(stored));
        return;
    }
    c->continues_earlier_run = true;
    if (dc_json_str(claim, "spec.volumeName") &&
        (!stored || c->workload || backups_had_unrelated_workload(claim)))
        (void)json_array_append_new(c->recovered_earlier, json_string(name_of(claim)));
    report_object(c, claim, "exists");
}

static int check_document(struct creation *c, json_t *document, struct dc_err *err)
{
    dc_autojson json_t *existing = NULL;
    enum dc_kube_kind kind;

    if (find_kind(document, &kind, err) != 0 ||
        get_object(c, (struct dc_kube_ref){kind, c->ns, name_of(document), NULL}, &existing,
                   err) != 0)
        return -1;
    if (!existing) {
        (void)json_array_append(c->missing, document);
        return 0;
    }
    if (kind == DC_KUBE_PVC && !is_claim_with_data(c, document)) {
        report_object(c, document, "exists");
        return 0;
    }
    const enum backups_existing is = backups_compare(document, existing);
    if (is == BACKUPS_SAME && kind == DC_KUBE_PVC) {
        check_recovered_claim(c, existing);
        return 0;
    }
    c->has_conflicting_claim |= is == BACKUPS_OTHER_DATA && kind == DC_KUBE_PVC;
    if (is == BACKUPS_SAME || (is == BACKUPS_DIFFERS && c->settings->keep_existing)) {
        report_object(c, document, is == BACKUPS_SAME ? "exists" : "kept");
        return 0;
    }
    c->conflicts++;
    copy_print_line(
        stderr, "decant backups recover: %s %s %s", dc_kube_resource(kind)->kind,
        name_of(document),
        is == BACKUPS_DELETING ? "is being deleted; wait until it is gone"
        : is == BACKUPS_DIFFERS
            ? "exists with other contents. To keep it and continue, add --keep-existing"
            : "exists, and was not created by this recovery");
    return 0;
}

/* Whether RESTORE_COMMAND would find the backup in the namespace. */
static bool is_restorable(struct creation *c)
{
    dc_autojson json_t *spec = NULL;

    (void)cli_find_backup(&c->session, c->objects->backup, NULL, &spec, &(struct dc_err){0});
    return spec != NULL;
}

static int report_conflicts(struct creation *c, struct dc_err *err)
{
    c->code = COPY_EXIT_TARGET;
    if (!c->has_conflicting_claim)
        return dc_fail(err, DC_EXISTS, 0,
                       "nothing was created, because namespace %s contains conflicting "
                       "objects. Resolve the conflicts above, or use another namespace",
                       c->ns);
    if (!is_restorable(c))
        return dc_fail(err, DC_EXISTS, 0,
                       "nothing was created, because namespace %s contains conflicting "
                       "objects. Use another namespace%s",
                       c->ns,
                       dc_backup_schedule_len(c->objects->backup) > 0
                           ? ", or set the backup's schedule up again here and use `kubectl "
                             "decant restore`"
                           : "");
    return dc_fail(err, DC_EXISTS, 0,
                   "nothing was created, because namespace %s contains conflicting objects. To "
                   "restore a copy beside them, use `kubectl decant restore --to`. To roll "
                   "back the existing PVCs, run: " RESTORE_COMMAND,
                   c->ns, c->objects->backup, c->session.kubectl_options);
}

static int check_claim_class(struct creation *c, const json_t *claim, const json_t *classes,
                             struct dc_err *err)
{
    const struct dc_kube_request list = {.ref.kind = DC_KUBE_CSIDRIVER};
    dc_autojson json_t *drivers = NULL;

    if (backups_check_class(claim, classes, err) != 0)
        return -1;
    if (!dc_json_strings_contain(dc_json_at(claim, "spec.accessModes"), "ReadWriteMany"))
        return 0;
    if (list_objects(c, &list, &drivers, err) != 0)
        return -1;
    return backups_check_many_writers(claim, classes, drivers, err);
}

static int check_cluster(struct creation *c, struct dc_err *err)
{
    const json_t *vm = dc_json_find(c->objects->documents, "kind", "VirtualMachine");
    dc_autojson json_t *classes = NULL;
    json_t *object;
    size_t i;

    if (list_objects(c, &(struct dc_kube_request){.ref.kind = DC_KUBE_STORAGECLASS}, &classes,
                     err) != 0 ||
        (vm && check_vm_state_pvcs(c, vm, err) != 0))
        return -1;
    if (backups_choose_classes(&c->settings->classes, classes, c->objects->documents, err) !=
        0) {
        c->code = err->kind == DC_BAD_INPUT ? COPY_EXIT_USAGE : COPY_EXIT_OK;
        return -1;
    }
    json_array_foreach (c->objects->credential_objects, i, object)
        if (check_credentials(c, object, err) != 0)
            return -1;
    json_array_foreach (c->objects->documents, i, object)
        if (check_document(c, object, err) != 0)
            return -1;
    if (c->conflicts > 0)
        return report_conflicts(c, err);
    json_array_foreach (classes ? c->missing : NULL, i, object)
        if (is_claim_with_data(c, object) && check_claim_class(c, object, classes, err) != 0)
            return -1;
    return 0;
}

/* --- Creating the objects --- */

/*
 * Create the namespace unless it exists. If the user may not read namespaces, assume that it
 * exists.
 */
static int create_namespace(struct creation *c, struct dc_err *err)
{
    dc_autojson json_t *existing = NULL, *made = NULL;
    dc_autojson json_t *body = json_pack("{ss ss s{ss}}", "apiVersion", "v1", "kind",
                                         "Namespace", "metadata", "name", c->ns);
    const struct dc_kube_request create = {
        .verb = DC_KUBE_CREATE, .ref.kind = DC_KUBE_NAMESPACE, .body = body};

    if (get_object(c, (struct dc_kube_ref){DC_KUBE_NAMESPACE, NULL, c->ns, NULL}, &existing,
                   err) != 0 &&
        err->kind != DC_DENIED)
        return -1;
    if (existing || err->kind == DC_DENIED) {
        dc_err_clear(err);
        return 0;
    }
    if (cli_send_request(&c->session, &create, &made, err) != DC_KUBE_DONE)
        return -1;
    report_object(c, body, "created");
    return 0;
}

/*
 * Create the missing objects. In a dry run, ignore the rejection of a pod or VM, since the
 * objects that it references do not exist yet.
 */
static int create_objects(struct creation *c, bool dry_run, struct dc_err *err)
{
    const json_t *object;
    size_t i;

    json_array_foreach (c->missing, i, object) {
        struct dc_kube_request create = {
            .verb = DC_KUBE_CREATE, .ref.ns = c->ns, .body = object, .dry_run = dry_run};
        dc_autojson json_t *made = NULL;

        if (find_kind(object, &create.ref.kind, err) != 0)
            return -1;
        const bool refers =
            create.ref.kind == DC_KUBE_POD || create.ref.kind == DC_KUBE_VIRTUALMACHINE;
        const enum dc_kube_answer answer = cli_send_request(&c->session, &create, &made, err);
        if (dry_run && refers && (answer == DC_KUBE_DENIED || answer == DC_KUBE_INVALID))
            dc_err_clear(err);
        else if (answer != DC_KUBE_DONE)
            return dc_wrap(err,
                           !dry_run ? "%s %s was not created; run the same command to continue"
                           : answer == DC_KUBE_UNKNOWN
                               ? "%s %s could not be checked, so no object was created"
                               : "%s %s would be refused, so no object was created",
                           dc_json_text_or_empty(object, "kind"), name_of(object));
        if (!dry_run)
            report_object(c, object, "created");
        if (!dry_run && dc_json_bool(object, "spec.suspend") &&
            create.ref.kind == DC_KUBE_WORKLOADSNAPSHOT)
            cli_notify(&c->session,
                       "schedule %s is suspended. When the recovered workload goes live, run: "
                       "kubectl decant schedule %s --resume %s",
                       name_of(object), name_of(object), c->session.kubectl_options);
    }
    return 0;
}

/* An existing VM needs the UUID that belongs to the TPM state before it can start with it. */
static int prepare_kept_vm(struct creation *c, struct dc_err *err)
{
    const json_t *claim;
    size_t i;

    json_array_foreach (c->workload ? c->missing : NULL, i, claim)
        if (dc_is_vm_state_pvc(claim, name_of(c->workload)))
            return backups_restore_uuid(&c->session, c->workload,
                                        backups_find_workload(c->objects->documents), err);
    return 0;
}

static int tie_claim_to_workload(struct creation *c, const char *name, struct dc_err *err)
{
    const struct dc_kube_ref ref = {DC_KUBE_PVC, c->ns, name, NULL};
    dc_autojson json_t *claim = NULL, *made = NULL;

    if (get_object(c, ref, &claim, err) != 0)
        return -1;

    dc_autojson json_t *body = backups_build_workload_patch(claim, c->workload);
    const struct dc_kube_request patch = {
        .verb = DC_KUBE_MERGE_PATCH, .ref = ref, .body = body};
    return cli_send_request(&c->session, &patch, &made, err) == DC_KUBE_DONE ? 0 : -1;
}

static int tie_claims_to_workload(struct creation *c, struct dc_err *err)
{
    const json_t *claim;
    size_t i;

    if (read_workload(c, err) != 0)
        return -1;
    json_array_foreach (c->workload ? c->objects->documents : NULL, i, claim)
        if (is_claim_with_data(c, claim) && tie_claim_to_workload(c, name_of(claim), err) != 0)
            return dc_wrap(err,
                           "PVC %s could not be assigned to its workload; run the same command "
                           "to continue",
                           name_of(claim));
    return 0;
}

/* --- Waiting for the PVCs and pods --- */

struct watched {
    bool populated;
    bool awaits_consumer; /* The PVC is populated only once a pod that uses it is scheduled. */
    bool is_immediate;    /* This command has told the controller not to wait for such a pod. */
    char printed_state[256]; /* The phase and reason that were last printed. */
    uint64_t done, printed_ms;
    int64_t progress_s;
};

static void report_populated_pvc(struct creation *c, const json_t *claim,
                                 const json_t *population)
{
    const char *left_out = dc_json_str(population, "status.leftOut");

    report_object(c, claim, "filled");
    if (!left_out || !dc_is_owned_by(population, claim))
        return;
    cli_notify(&c->session, "PVC %s has lost metadata: %s", name_of(claim), left_out);
    c->has_lost_metadata = true;
}

/* Poll one PVC and print its progress. Sets *ret_moved if the PVC has made progress. */
static int poll_pvc(struct creation *c, const char *name, struct watched *w, bool *ret_moved,
                    struct dc_err *err)
{
    dc_autojson json_t *claim = NULL, *population = NULL;
    dc_autobuf struct dc_buf line = DC_BUF(CLI_OUTPUT_MAX);
    struct cli_claim is;
    char says[sizeof w->printed_state];

    if (get_object(c, (struct dc_kube_ref){DC_KUBE_PVC, c->ns, name, NULL}, &claim, err) != 0 ||
        get_object(c, (struct dc_kube_ref){DC_KUBE_POPULATION, c->ns, name, NULL}, &population,
                   err) != 0)
        return -1;
    if (!claim || !cli_claim_read(claim, population, dc_clock_wall_ms(), &is))
        return dc_fail(err, DC_PRECONDITION, 0, "PVC %s was deleted or replaced", name);
    const bool is_bound = dc_json_text_is(claim, "status.phase", "Bound");

    if (is_bound && cli_check_populated(&c->session, claim, err) != 0)
        return -1;
    /* The Population can lag behind the PVC, and reports losses once it has succeeded. */
    w->populated = is_bound && (!dc_is_owned_by(population, claim) ||
                                dc_json_text_is(population, "status.phase", "Succeeded"));
    if (!w->populated && cli_claim_has_failed(&is))
        return dc_fail(err, DC_PRECONDITION, 0, "PVC %s has failed (%s): %s", name, is.reason,
                       is.message);
    w->awaits_consumer =
        !w->populated && !w->is_immediate && strcmp(is.reason, "WaitForFirstConsumer") == 0;
    (void)snprintf(says, sizeof says, "%s %s", is.phase, is.reason);
    if (!w->populated &&
        (strcmp(says, w->printed_state) != 0 || dc_clock_ms() - w->printed_ms >= REPORT_MS)) {
        cli_format_status_line(&(struct cli_text){0}, &is, &line);
        (void)fputs(line.data ? line.data : "", stderr);
        memcpy(w->printed_state, says, sizeof says);
        w->printed_ms = dc_clock_ms();
    }
    *ret_moved =
        *ret_moved || w->populated || is.done > w->done || is.progress_s != w->progress_s;
    w->progress_s = is.progress_s;
    w->done = DC_MAX(w->done, is.done);
    if (w->populated)
        report_populated_pvc(c, claim, population);
    return 0;
}

struct progress {
    struct creation *creation;
    struct watched *all; /* One entry for each manifest of the backup. */
    uint64_t last_progress_ms;
    uint64_t last_busy_ms; /* When a PVC was last seen that does not wait for a pod. */
};

/*
 * Poll the PVCs. Sets *ret_open to one that is not populated, and *ret_busy if any needs no
 * pod.
 */
static int poll_pvcs(struct progress *p, const char **ret_open, bool *ret_busy,
                     struct dc_err *err)
{
    struct creation *c = p->creation;
    const json_t *claim;
    bool moved = false;
    size_t i;

    json_array_foreach (c->objects->documents, i, claim) {
        if (!is_claim_with_data(c, claim) || p->all[i].populated ||
            dc_json_strings_contain(c->objects->lost_volumes, name_of(claim)))
            continue;
        if (poll_pvc(c, name_of(claim), &p->all[i], &moved, err) != 0)
            return -1;
        *ret_open = p->all[i].populated ? *ret_open : name_of(claim);
        *ret_busy |= !p->all[i].populated && !p->all[i].awaits_consumer;
    }
    p->last_progress_ms = moved ? dc_clock_ms() : p->last_progress_ms;
    return 0;
}

/*
 * Have the PVCs populated for which no pod will come, as when the workload was stopped after
 * the backup. Sets *ret_busy if there are any. The names of a StatefulSet's PVCs keep them
 * together.
 */
static int populate_unused_pvcs(struct progress *p, bool *ret_busy, struct dc_err *err)
{
    struct creation *c = p->creation;
    const bool has_one_pod =
        c->workload && !dc_json_text_is(c->workload, "kind", "StatefulSet");
    const json_t *claim;
    size_t i;

    json_array_foreach (c->objects->documents, i, claim) {
        if (!p->all[i].awaits_consumer || backups_expects_consumer(&c->pods, name_of(claim)))
            continue;
        if (cli_patch_object(
                &c->session, DC_KUBE_PVC, name_of(claim),
                json_pack("{s{s{ss so*}}}", "metadata", "annotations", DC_ANNOTATION_IMMEDIATE,
                          "true", DC_ANNOTATION_PLACEMENT,
                          has_one_pod ? json_sprintf("%s/0", name_of(c->workload)) : NULL),
                err) != 0)
            return -1;
        cli_notify(&c->session, "no pod uses PVC %s, so Decant chooses its node",
                   name_of(claim));
        p->all[i].is_immediate = *ret_busy = true;
    }
    return 0;
}

static void report_pod_problems(struct creation *c, const char *open, struct dc_err *err)
{
    const json_t *problem;
    size_t i;

    json_array_foreach (c->pods.problems, i, problem)
        if (json_is_string(problem))
            cli_notify(&c->session, "%s", json_string_value(problem));
    (void)dc_fail(err, DC_PRECONDITION, 0,
                  "%s, but the pods of %s %s cannot start. Fix the problems above in namespace "
                  "%s, and run the same command again",
                  open ? "the remaining volumes are populated once their pods are scheduled"
                       : "the volumes are restored",
                  dc_json_text_or_empty(c->workload, "kind"), name_of(c->workload), c->ns);
}

/* The pods are judged only while no PVC can make progress without them. */
static enum cli_progress check_recovery(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct progress *p = arg;
    struct creation *c = p->creation;
    const uint64_t patience_s = c->settings->cluster.stall_timeout_s;
    enum cli_progress pods = CLI_WAITS;
    const char *open = NULL;
    bool is_busy = false;

    if (poll_pvcs(p, &open, &is_busy, err) != 0)
        return CLI_FAILED;
    if (!open && json_array_size(c->objects->lost_volumes) > 0) {
        (void)dc_fail(err, DC_PRECONDITION, 0,
                      "the intact volumes are restored, but the pods that use a damaged one "
                      "cannot start");
        return CLI_FAILED;
    }
    if (!is_busy && read_workload(c, err) == 0) {
        c->pods.workload = c->workload;
        pods = backups_check_pods(&c->pods, state, err);
    }
    if (err->kind != DC_OK || (!is_busy && populate_unused_pvcs(p, &is_busy, err) != 0))
        return CLI_FAILED;
    if (is_busy) {
        c->pods.troubled_ns = c->pods.quiet_ns = 0;
        p->last_busy_ms = dc_clock_ms();
    } else if (pods == CLI_FAILED) {
        if (open && dc_clock_ms() - p->last_busy_ms < DC_MIN(SCHEDULING_MS, patience_s * 1000))
            return CLI_WAITS;
        report_pod_problems(c, open, err);
        return CLI_FAILED;
    } else if (pods == CLI_DONE && !open) {
        return CLI_DONE;
    }
    /* The checks of the pods have their own, shorter time limits. */
    if (dc_clock_ms() - p->last_progress_ms <= patience_s * 1000 ||
        (pods == CLI_WAITS && (c->pods.troubled_ns || c->pods.quiet_ns)))
        return CLI_WAITS;
    if (open)
        (void)dc_fail(
            err, DC_PRECONDITION, 0,
            "no volume has made progress for %llu s, and the cluster keeps trying. To "
            "see why, run: kubectl decant status %s %s",
            (unsigned long long)patience_s, open, c->session.kubectl_options);
    else
        (void)dc_fail(err, DC_PRECONDITION, 0,
                      "the volumes are restored, but the pods have not started within %llu s. "
                      "To see why, run: kubectl describe pods %s",
                      (unsigned long long)patience_s, c->session.kubectl_options);
    return CLI_FAILED;
}

static int check_metadata(const struct creation *c, struct dc_err *err)
{
    dc_autojson json_t *spec = json_object();

    cli_set_accepted_losses(&c->cluster, NULL, spec);
    if (!c->has_lost_metadata || (dc_get_accepted_losses(spec) & DC_LOSS_METADATA))
        return 0;
    return dc_fail(err, DC_PRECONDITION, 0,
                   "%s is recovered in namespace %s, but its files have lost metadata. To "
                   "accept that, add --accept-loss MetadataNotPreserved",
                   c->objects->backup, c->ns);
}

static int await_recovery(struct creation *c, struct dc_err *err)
{
    dc_autofree struct watched *all =
        dc_xcalloc(json_array_size(c->objects->documents), sizeof *all);
    struct progress p = {.creation = c,
                         .all = all,
                         .last_progress_ms = dc_clock_ms(),
                         .last_busy_ms = dc_clock_ms()};

    cli_set_interrupt_message(
        &c->session,
        "The recovery continues in the cluster, unless you delete the objects "
        "that it created. To follow it:\n  kubectl decant status -w %s\n",
        c->session.kubectl_options);
    return cli_wait(&c->session, check_recovery, &p, 0, err) == CLI_DONE
               ? check_metadata(c, err)
               : -1;
}

/* --- Running the recovery --- */

static void print_result(struct creation *c)
{
    const char *backup = c->objects->backup;
    char names[200];

    if (json_array_size(c->recovered_earlier) > 0) {
        dc_autofree char *advice =
            is_restorable(c) ? dc_xasprintf(". To roll them back, run: " RESTORE_COMMAND,
                                            backup, c->session.kubectl_options)
                             : NULL;

        copy_print_line(stdout,
                        "These PVCs were recovered by an earlier run, and keep any changes "
                        "made since: %s%s",
                        backups_join_names(c->recovered_earlier, names, sizeof names),
                        advice ? advice : "");
    } else if (!c->settings->cluster.no_wait) {
        copy_print_line(stdout, "%s is recovered in namespace %s%s", backup, c->ns,
                        json_array_size(c->objects->lost_volumes) > 0
                            ? ", except for its damaged volumes"
                            : "");
    }
    if (json_array_size(c->objects->missing_volumes) > 0)
        copy_print_line(stdout, "The backup is partial, so these PVCs are not recovered: %s",
                        backups_join_names(c->objects->missing_volumes, names, sizeof names));
    if (c->settings->cluster.no_wait)
        copy_print_line(stdout,
                        "%s is being recovered. To follow it, run: kubectl decant status -w %s",
                        backup, c->session.kubectl_options);
}

static int run_creation(struct creation *c, struct dc_err *err)
{
    const bool was_paused = backups_unpause_manifest(c->objects->documents);
    struct cli_settings *cluster = &c->cluster;

    cluster->command = "decant backups recover";
    if (cli_session_open(&c->session, cluster, err) != 0)
        return -1;
    c->ns = cluster->ns ? cluster->ns : c->session.config.ns;
    backups_drop_unchanged_claims(&c->session, c->objects->documents);
    backups_annotate_unused(c->objects->documents);
    if (read_workload(c, err) != 0 ||
        backups_choose_instance_types(&c->session, c->objects->documents, err) != 0 ||
        check_cluster(c, err) != 0 || create_namespace(c, err) != 0 ||
        create_objects(c, true, err) != 0 || prepare_kept_vm(c, err) != 0 ||
        create_objects(c, false, err) != 0 || tie_claims_to_workload(c, err) != 0 ||
        (dc_json_text_is(c->workload, "kind", "VirtualMachine") &&
         backups_hand_over_instance_types(&c->session, c->workload, err) != 0) ||
        (was_paused && backups_pause_deployment(&c->session, c->workload, err) != 0))
        return -1;
    if (c->continues_earlier_run)
        cli_notify(&c->session, "joining the recovery of %s that an earlier command began",
                   c->objects->backup);
    if (!cluster->no_wait && await_recovery(c, err) != 0) {
        c->code = err->kind == DC_PRECONDITION ? COPY_EXIT_WRONG : COPY_EXIT_OK;
        return -1;
    }
    if (c->settings->output == CLI_OUTPUT_TEXT)
        print_result(c);
    return 0;
}

enum copy_exit backups_create(const struct backups_settings *s,
                              const struct backups_objects *objects, struct dc_err *err)
{
    dc_autojson json_t *missing = json_array(), *items = json_array(), *earlier = json_array();
    struct creation c = {.settings = s,
                         .objects = objects,
                         .cluster = s->cluster,
                         .missing = missing,
                         .items = items,
                         .recovered_earlier = earlier,
                         .pods.session = &c.session};

    if (run_creation(&c, err) != 0 && c.session.interrupted)
        (void)fputs(c.session.interrupt_message, stderr);
    if (err->kind != DC_OK && c.session.timed_out) {
        dc_err_clear(err);
        (void)dc_fail(err, DC_TIMEOUT, 0, "timed out after %llu s",
                      (unsigned long long)s->cluster.timeout_s);
    }
    enum copy_exit code = c.code != COPY_EXIT_OK ? c.code : cli_exit_code_for_error(err);
    if (s->output == CLI_OUTPUT_JSON &&
        !copy_print_json(json_pack(
            "{ss ss ss? sO sO sO so* sO* sO* so}", "result", copy_exit_name(code), "backup",
            objects->backup, "namespace", c.ns, "items", items, "lost_volumes",
            objects->lost_volumes, "recovered_earlier", earlier, "losses",
            dc_losses_to_json(objects->losses), "pod_problems",
            json_array_size(c.pods.problems) > 0 ? c.pods.problems : NULL, "missing_volumes",
            json_array_size(objects->missing_volumes) > 0 ? objects->missing_volumes : NULL,
            "error", copy_error_json(err, code))) &&
        code == COPY_EXIT_OK)
        code = COPY_EXIT_INTERNAL;
    backups_pod_checks_done(&c.pods);
    json_decref(c.workload);
    cli_session_close(&c.session);
    return code;
}
