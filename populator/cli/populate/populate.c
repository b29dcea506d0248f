// SPDX-License-Identifier: Apache-2.0
/*
 * cli/populate/populate.c - create an Import or a Clone with its PVC, and wait until the PVC is
 * populated.
 */
#include "cli/populate/populate.h"

#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "cli/common/manifests.h"
#include "cli/common/pvc_status.h"
#include "cli/common/stale_failure.h"
#include "cli/common/storage_warnings.h"
#include "cli/common/wait.h"
#include "cli/populate/single_node.h"
#include "cli/populate/verify_content.h"
#include "kube/object.h"
#include "kube/patch.h"
#include "runtime/storage/snapshot_trust.h"
#include "shared/volumes/clone_origin.h"

/* --- Waiting --- */

static bool is_bucket_object_url(const char *url)
{
    return url && (dc_starts_with(url, "s3") || dc_starts_with(url, "gs:")) &&
           !dc_ends_with(url, "/");
}

const char *cli_advise_import(const struct cli_settings *s, const json_t *object,
                              char ret[DC_ADVICE_SIZE])
{
    const struct dc_audience audience = {.interface = DC_FOR_IMPORT_COMMAND,
                                         .secret = s->secret};
    const enum dc_problem problem =
        dc_problem_from_code(dc_json_str(object, "status.error.problem"));
    const int64_t status = dc_json_int(object, "status.error.httpStatus");

    /*
     * A web server rejects a password with 401, whereas an S3 store rejects basic
     * authentication with 400 or 403.
     */
    if (s->secret && dc_starts_with(s->url, "http") && (status == 400 || status == 403))
        (void)snprintf(ret, DC_ADVICE_SIZE,
                       ". If the server is an S3 store, start the URL with s3+%.*s://. "
                       "Otherwise, check Secret %s",
                       (int)strcspn(s->url, ":"), s->url, s->secret);
    else if (status == 404 && is_bucket_object_url(s->url))
        (void)snprintf(ret, DC_ADVICE_SIZE,
                       ". To import all objects below a prefix, end the URL with a slash");
    else if (s->volume_mode == CLI_MODE_BLOCK &&
             (problem == DC_PROBLEM_ARCHIVE || problem == DC_PROBLEM_ORDINARY_FILE))
        (void)snprintf(
            ret, DC_ADVICE_SIZE,
            ". Files need a Filesystem volume: replace --volume-mode block with --content %s",
            problem == DC_PROBLEM_ARCHIVE ? "archive" : "files");
    else
        return dc_advise(problem, audience, ret);
    return ret;
}

/*
 * Report why the PVC failed. The advice in its condition is about editing manifests, which
 * suits only decant retry, so other commands replace it.
 */
static void report_failure(const struct cli_session *s, const struct cli_claim *c,
                           const json_t *population, struct dc_err *err)
{
    const char *cause = dc_json_str(population, "status.error.message");
    char advice[DC_ADVICE_SIZE];

    if (cli_advise_import(s->settings, population, advice)[0] && !s->settings->url)
        cause = NULL;
    cli_notify(s, "%s: %s%s", c->reason, cause ? cause : c->message, cause ? advice : "");
    if (dc_json_text_is(population, "status.error.remedy", "UseLargerVolume") ||
        strcmp(c->reason, "ClaimTooSmall") == 0)
        (void)dc_fail(err, DC_NO_SPACE, 0,
                      "to change --size, first run: kubectl delete pvc %s %s", c->name,
                      s->kubectl_options);
    else if (cause && !advice[0])
        (void)dc_fail(
            err, DC_PRECONDITION, 0,
            "PVC %s is not populated. Once the cause is fixed, run: kubectl decant retry %s %s",
            c->name, c->name, s->kubectl_options);
    else
        (void)dc_fail(err, DC_PRECONDITION, 0, "PVC %s is not populated", c->name);
}

static enum cli_progress check_content(struct cli_population *p, const json_t *claim,
                                       struct dc_buf *state, struct dc_err *err)
{
    struct cli_session *s = &p->session;

    if (!p->spec) /* decant retry does not specify a source. */
        return CLI_DONE;
    cli_describe_step(state, "waiting for the controller to record the PVC's content");
    if (p->was_bound && dc_kube_has_finalizer(claim, DC_CLAIM_FINALIZER))
        return CLI_WAITS;
    const enum cli_progress progress =
        cli_verify_content(s, claim, p->pvc.source_kind, p->spec, p->was_bound, err);
    const char *loss = dc_json_annotation(claim, DC_ANNOTATION_NOT_PRESERVED);

    if (progress == CLI_DONE && loss)
        cli_notify(s, "check the files, because %s", loss);
    if (progress == CLI_DONE)
        cli_warn_about_single_node(s, claim);
    if (progress != CLI_DONE || !p->was_bound)
        return progress;
    if (p->pvc.source_kind == DC_KUBE_IMPORT && cli_verify_version(s, claim, p->spec, err) != 0)
        return CLI_FAILED;
    if (dc_is_clone_of_data_source(p->spec) && cli_verify_published_version(s, claim, err) != 0)
        return CLI_FAILED;
    cli_notify(s, "PVC %s already exists, and is left unchanged", dc_name(claim));
    return CLI_DONE;
}

/*
 * A restore can take the place of a clone that waits for its source, unless it would have to
 * cross namespaces or change more than the StorageClass.
 */
static void advise_on_used_source(struct cli_population *p, const struct cli_claim *c)
{
    const struct cli_settings *o = p->session.settings;

    if (p->has_advised || strcmp(c->reason, "CloneSourceInUse") != 0 ||
        !dc_json_text_is(p->spec, "source.kind", "PersistentVolumeClaim") ||
        dc_json_at(p->spec, "source.namespace") || o->size > 0 || o->volume_mode > 0 ||
        o->access_mode > 0)
        return;
    p->has_advised = true;
    cli_print_state(&p->session, c->message);
    cli_advise_stopped_copy(
        &p->session, &(struct cli_copy_advice){.claim = dc_json_str(p->spec, "source.name"),
                                               .to = c->name,
                                               .waiting_kind = "pvc",
                                               .waiting_name = c->name});
}

static enum cli_progress check_claim(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct cli_population *p = arg;
    struct cli_session *s = &p->session;
    dc_autojson json_t *claim = NULL, *population = NULL;
    struct cli_claim c;

    if (cli_get_optional(s, DC_KUBE_PVC, s->settings->claim, &claim, err) != 0 ||
        cli_get_optional(s, DC_KUBE_POPULATION, s->settings->claim, &population, err) != 0)
        return CLI_FAILED;
    if (!claim || !cli_claim_read(claim, population, dc_clock_wall_ms(), &c) ||
        dc_json_is_deleting(claim)) {
        (void)dc_fail(err, DC_NOT_FOUND, 0, "PVC %s was deleted", s->settings->claim);
        return CLI_FAILED;
    }
    s->interrupt_message[0] = '\0';
    if (!dc_json_str(claim, "spec.volumeName"))
        cli_set_interrupt_message(
            s,
            "Decant continues to populate PVC %s. To follow it:\n  kubectl decant status %s -w "
            "%s\nTo cancel it and delete the PVC:\n  kubectl delete pvc %s %s\n",
            c.name, c.name, s->kubectl_options, c.name, s->kubectl_options);
    if (dc_json_text_is(claim, "status.phase", "Bound") && cli_claim_is_done(&c)) {
        if (cli_check_populated(s, claim, err) == 0) {
            const enum cli_progress progress = check_content(p, claim, state, err);

            if (progress == CLI_DONE)
                cli_warn_of_left_out(s, &c);
            return progress;
        }
    } else if (!cli_claim_has_failed(&c)) {
        advise_on_used_source(p, &c);
        cli_describe_claim(s, &c, state);
        if (cli_check_provisioning(s, &c, err) == 0)
            return CLI_WAITS;
    } else if (cli_failure_is_stale(s, claim, population)) {
        (void)dc_buf_adds(state, CLI_AWAITS_ATTEMPT);
        return CLI_WAITS;
    } else {
        report_failure(s, &c, population, err);
    }
    p->code = COPY_EXIT_WRONG;
    return CLI_FAILED;
}

int cli_await_population(struct cli_population *p, struct dc_err *err)
{
    struct cli_session *s = &p->session;
    const char *name = s->settings->claim;
    const bool waits = !s->settings->no_wait || p->was_bound;
    char result[512];

    if (waits && cli_wait(s, check_claim, p, 0, err) != CLI_DONE)
        return -1;
    if (!waits)
        cli_notify(s, CLI_UNFINISHED "kubectl decant status %s -w %s", name,
                   s->kubectl_options);
    (void)snprintf(result, sizeof result, "PVC %s is %spopulated", name, waits ? "" : "being ");
    return cli_print_result(s->settings->output, name, result, err);
}

/* --- A PVC that already exists --- */

int cli_request_retry(struct cli_population *p, struct dc_err *err)
{
    char now[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms(), true, now);
    return cli_patch_object(
        &p->session, DC_KUBE_PVC, p->session.settings->claim,
        json_pack("{s{s{ss}}}", "metadata", "annotations", DC_ANNOTATION_RETRY, now), err);
}

static bool has_planned_storage(const struct cli_population *p, const json_t *claim)
{
    const struct cli_settings *s = p->session.settings;

    return dc_json_quantity(claim, "spec.resources.requests.storage") >= s->size &&
           dc_json_text_is(claim, "spec.volumeMode", p->pvc.block ? "Block" : "Filesystem") &&
           (!s->storage_class ||
            dc_json_text_is(claim, "spec.storageClassName", p->pvc.storage_class));
}

static int reuse_claim(struct cli_population *p, const json_t *claim, json_t *source,
                       struct dc_err *err)
{
    struct cli_session *s = &p->session;
    const bool is_bound = dc_json_str(claim, "spec.volumeName") != NULL;
    const bool same_spec = json_equal(json_object_get(source, "spec"), p->spec);
    const struct dc_kube_request replace = {
        .verb = DC_KUBE_REPLACE,
        .ref = {p->pvc.source_kind, s->ns, dc_name(claim), NULL},
        .body = source};
    dc_autojson json_t *replaced = NULL;

    if (!source || !dc_json_text_is(source, "kind", dc_claim_source_kind(claim)) ||
        strcmp(dc_claim_source_name(claim), dc_name(source)) != 0 ||
        !has_planned_storage(p, claim) ||
        (!same_spec && (is_bound || !dc_is_owned_by(source, claim))))
        return dc_fail(
            err, DC_EXISTS, 0,
            "PVC %s already exists with different settings. Choose another name for --to",
            dc_name(claim));
    p->was_bound = is_bound;
    if (is_bound)
        return 0;
    if (same_spec)
        return cli_request_retry(p, err);
    (void)json_object_set(source, "spec", p->spec);
    if (cli_send_request(s, &replace, &replaced, err) != DC_KUBE_DONE)
        return -1;
    cli_notify(s, "%s %s updated", dc_claim_source_kind(claim), dc_name(claim));
    return 0;
}

/* --- A new PVC --- */

static int create_claim(struct cli_population *p, json_t **ret, struct dc_err *err)
{
    struct cli_session *s = &p->session;

    if (p->inspect && p->inspect(p, err) != 0)
        return -1;
    dc_autojson json_t *claim = cli_make_pvc(s->settings, s->ns, &p->pvc);
    cli_set_interrupt_message(
        s, "PVC %s may not have been created. Run the same command to continue.\n",
        s->settings->claim);
    return cli_create_manifest(s, (struct cli_manifest){DC_KUBE_PVC, claim}, ret, err);
}

/*
 * Create the Import or Clone, and then the PVC. If the PVC cannot be created, delete the source
 * again so that a corrected command can run.
 */
static int create_source_and_pvc(struct cli_population *p, struct cli_manifest m,
                                 struct dc_err *err)
{
    const struct dc_kube_resource *r = dc_kube_resource(m.kind);
    struct cli_session *s = &p->session;
    const char *name = s->settings->claim;
    dc_autojson json_t *source = NULL, *claim = NULL, *deleted = NULL;
    struct dc_err other = {0};

    if (cli_create_manifest(s, m, &source, err) != 0)
        return -1;
    cli_set_interrupt_message(
        s,
        "No PVC was created. Run the same command to continue, or clean up "
        "with:\n  kubectl delete %s %s %s\n",
        r->plural, name, s->kubectl_options);
    if (create_claim(p, &claim, err) == 0) {
        json_t *patch = json_pack("{s{s[o]}}", "metadata", "ownerReferences",
                                  dc_owner_ref(DC_KUBE_PVC, claim, false));

        if (cli_patch_object(s, m.kind, name, patch, &other) != 0)
            cli_notify(s, "warning: %s %s will not be deleted with the PVC: %s", r->kind, name,
                       other.msg);
        return 0;
    }
    const struct dc_kube_request delete = {
        .verb = DC_KUBE_DELETE, .ref = dc_ref_of(m.kind, source), .uid = dc_uid(source)};
    if (!s->interrupted && err->kind != DC_UNAVAILABLE && err->kind != DC_TIMEOUT &&
        cli_send_request(s, &delete, &deleted, &other) == DC_KUBE_DONE) {
        cli_notify(s, "%s %s deleted", r->kind, name);
        s->interrupt_message[0] = '\0';
    }
    return -1;
}

static int print_source_and_pvc(struct cli_population *p, struct cli_manifest source,
                                struct dc_err *err)
{
    if (p->inspect && p->inspect(p, err) != 0)
        return -1;
    dc_autojson json_t *claim = cli_make_pvc(p->session.settings, p->session.ns, &p->pvc);
    return cli_print_manifests(&p->session,
                               (struct cli_manifest[]){source, {DC_KUBE_PVC, claim}}, 2, err);
}

int cli_populate(struct cli_population *p, struct dc_err *err)
{
    struct cli_session *s = &p->session;
    const char *name = s->settings->claim;
    dc_autojson json_t *claim = NULL, *source = NULL;
    dc_autojson json_t *wanted =
        dc_object_new(p->pvc.source_kind, s->ns, name, json_pack("{sO}", "spec", p->spec));
    const struct cli_manifest m = {p->pvc.source_kind, wanted};

    if (s->settings->dry_run)
        return print_source_and_pvc(p, m, err);
    if (cli_get_optional(s, DC_KUBE_PVC, name, &claim, err) != 0 ||
        cli_get_optional(s, m.kind, name, &source, err) != 0)
        return -1;
    if (!claim && cli_await_orphan_deletion(s, m.kind, &source, err) != 0)
        return -1;
    if (claim)
        (void)reuse_claim(p, claim, source, err);
    else if (!source)
        (void)create_source_and_pvc(p, m, err);
    else if (json_equal(json_object_get(source, "spec"), p->spec))
        (void)create_claim(p, &claim, err);
    else
        (void)dc_fail(
            err, DC_EXISTS, 0,
            "%s %s already exists with different settings. Choose another name for --to",
            dc_kube_resource(m.kind)->kind, name);
    return err->kind == DC_OK ? cli_await_population(p, err) : -1;
}
