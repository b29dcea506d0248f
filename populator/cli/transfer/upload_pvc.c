// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/upload_pvc.c - finds or creates the PVC and Upload, and waits until the Upload
 * is ready and the PVC is Bound.
 *
 * The fields are defined in deploy/crds/uploads.yaml.
 */
#include "cli/transfer/upload.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/base64.h"
#include "base/text/buf.h"
#include "base/text/secret_text.h"
#include "base/time/clock.h"
#include "cli/common/content_type.h"
#include "cli/common/manifests.h"
#include "cli/common/pvc_status.h"
#include "cli/common/stale_failure.h"
#include "cli/common/wait.h"
#include "cli/transfer/gateway_route.h"
#include "kube/credential_refresh.h"
#include "kube/object.h"
#include "runtime/names.h"

/* Annotation on the Upload with the fingerprint of the file that is being sent. */
#define FINGERPRINT_ANNOTATION DC_KUBE_GROUP "/upload-file"

enum { RESULT_TRIES = 50, RESULT_POLL_MS = 100 };

/* --- The Upload manifest --- */

json_t *cli_upload_make_source(const struct cli_upload_claim *a)
{
    dc_autojson json_t *upload =
        dc_object_new(DC_KUBE_UPLOAD, a->ns, a->upload,
                      json_pack("{s{ss ss*}}", "spec", "contentType",
                                a->content == CLI_CONTENT_IMAGE ? "kubevirt" : "archive",
                                "checksum", a->checksum));

    if (a->claim_uid && !dc_json_append(json_object_get(upload, "metadata"), "ownerReferences",
                                        json_pack("{ss ss ss ss}", "apiVersion", "v1", "kind",
                                                  "PersistentVolumeClaim", "name", a->claim,
                                                  "uid", a->claim_uid)))
        return NULL;
    return cli_add_file_options(a->settings, json_object_get(upload, "spec")) ? dc_steal(upload)
                                                                              : NULL;
}

/* --- API requests --- */

static enum dc_kube_answer get_object(struct cli_upload_claim *a, enum dc_kube_kind kind,
                                      const char *name, json_t **ret, struct dc_err *err)
{
    const struct dc_kube_request request = {.verb = DC_KUBE_GET,
                                            .ref = {kind, a->ns, name, NULL}};

    return cli_send_request(a->session, &request, ret, err);
}

/* --- Finding or creating the objects --- */

static void set_interrupt_message(const struct cli_upload_claim *a)
{
    cli_set_interrupt_message(a->session,
                              "PVC %s keeps waiting for its data. Run the same command to %s, "
                              "or cancel with:\n  kubectl delete pvc %s %s\n",
                              a->claim, a->starts_over ? "start over" : "continue", a->claim,
                              a->session->kubectl_options);
}

static int check_claim(const struct cli_upload_claim *a, const json_t *claim,
                       struct dc_err *err)
{
    const char *kind = dc_json_text_or_empty(claim, "spec.dataSourceRef.kind");

    if (!dc_takes_upload(claim))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "PVC %s/%s takes its data from %s%s%s, and not from an Upload. Choose "
                       "another name for --to",
                       a->ns, a->claim, kind[0] ? kind : "nowhere", kind[0] ? " " : "",
                       dc_json_text_or_empty(claim, "spec.dataSourceRef.name"));
    return 0;
}

/* Whether the Upload is deleted with the PVC, like those that this command creates. */
static bool is_upload_owned(const struct cli_upload_claim *a)
{
    return a->claim_uid && dc_json_find(dc_json_at(a->observed, "metadata.ownerReferences"),
                                        "uid", a->claim_uid);
}

/*
 * Deletion is suggested only for a PVC that is empty, and that this command can create again.
 */
static void advise_new_claim(const struct cli_upload_claim *a, const char *change,
                             struct dc_err *err)
{
    if (!a->has_data && is_upload_owned(a))
        dc_err_append(err, ". To start over with %s, first run: kubectl delete pvc %s %s",
                      change, a->claim, a->session->kubectl_options);
    else
        dc_err_append(err, ". To start over with %s, choose another name for --to", change);
}

void cli_upload_advise_on_space(const struct cli_upload_claim *a, struct dc_err *err)
{
    if (err->kind == DC_NO_SPACE)
        advise_new_claim(a, "a larger --size", err);
}

static bool have_patterns_failed(const struct cli_upload_claim *a, const json_t *population)
{
    return !a->has_data && is_upload_owned(a) && dc_json_at(a->observed, "spec.files") &&
           dc_json_text_is(population, "status.phase", "Failed") &&
           dc_json_text_is(dc_json_condition(population, "Populated"), "reason",
                           "SourceNotFound");
}

/*
 * If the Upload failed because its patterns matched no file, update its spec and retry. Decant
 * reads the spec again only after a failure.
 */
static int correct_patterns(struct cli_upload_claim *a, struct dc_err *err)
{
    dc_autojson json_t *population = NULL, *wanted = cli_upload_make_source(a);
    char now[DC_RFC3339_SIZE];

    (void)get_object(a, DC_KUBE_POPULATION, a->claim, &population, &(struct dc_err){0});
    if (!have_patterns_failed(a, population) || a->content == CLI_CONTENT_IMAGE)
        return 0;
    json_t *spec = json_object_get(wanted, "spec");
    dc_autojson json_t *patch =
        json_pack("[{ss ss ss} {ss ss sO}]", "op", "test", "path", "/metadata/uid", "value",
                  dc_uid(a->observed), "op", "replace", "path", "/spec", "value", spec);
    const struct dc_kube_request request = {.verb = DC_KUBE_JSON_PATCH,
                                            .ref = {DC_KUBE_UPLOAD, a->ns, a->upload, NULL},
                                            .body = patch};
    const int64_t generation = dc_json_int(a->observed, "metadata.generation");

    if (!patch)
        return cli_fail_invalid_text(err, "an argument");
    json_decref(dc_steal(a->observed));
    if (cli_send_request(a->session, &request, &a->observed, err) != DC_KUBE_DONE)
        return -1;
    dc_clock_rfc3339(dc_clock_wall_ms(), true, now);
    if (dc_json_int(a->observed, "metadata.generation") != generation)
        cli_notify(a->session, "Upload %s updated", a->upload);
    else if (cli_patch_object(
                 a->session, DC_KUBE_PVC, a->claim,
                 json_pack("{s{s{ss}}}", "metadata", "annotations", DC_ANNOTATION_RETRY, now),
                 err) != 0)
        return -1;
    (void)cli_skip_stale_failure(a->session, err);
    return err->kind == DC_OK ? 0 : -1;
}

static void warn_of_ignored_options(const struct cli_upload_claim *a, const json_t *claim)
{
    const struct cli_settings *s = a->settings;
    const bool is_block = dc_json_text_is(claim, "spec.volumeMode", "Block");
    char front[DC_CLASS_NAME_SIZE];

    dc_front_name(s->storage_class ? s->storage_class : "", front);
    if (s->size > dc_json_quantity(claim, "spec.resources.requests.storage") ||
        (s->volume_mode != CLI_MODE_AUTO && is_block != (s->volume_mode == CLI_MODE_BLOCK)) ||
        (s->storage_class &&
         !dc_json_text_is(claim, "spec.storageClassName", s->storage_class) &&
         !dc_json_text_is(claim, "spec.storageClassName", front)))
        cli_notify(a->session,
                   "warning: PVC %s already exists, and keeps its size (%s), volume mode and "
                   "StorageClass",
                   a->claim, dc_json_text_or_empty(claim, "spec.resources.requests.storage"));
}

/*
 * Check that an existing Upload matches the options. Its settings were fixed when Decant began
 * to populate the PVC.
 */
static int check_upload(const struct cli_upload_claim *a, const json_t *upload,
                        struct dc_err *err)
{
    const char *has = dc_json_text_or_empty(upload, "spec.checksum");

    dc_autojson json_t *wanted = cli_upload_make_source(a);
    const bool lacks_archive = a->content != CLI_CONTENT_IMAGE &&
                               !dc_json_text_is(upload, "spec.contentType", "archive");
    const json_t *files = dc_json_at(upload, "spec.files");
    const bool compares_files =
        cli_has_file_options(a->settings) || (files && is_upload_owned(a));
    if (lacks_archive ||
        (compares_files && !json_equal(files, dc_json_at(wanted, "spec.files")))) {
        (void)dc_fail(err, DC_PRECONDITION, 0, "Upload %s already exists, and %s", a->upload,
                      lacks_archive ? "expects a disk image"
                                    : "has another owner or other patterns");
        advise_new_claim(a, "these options", err);
        return -1;
    }
    if (a->checksum && strcasecmp(has, a->checksum) != 0)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "Upload %s/%s %s%s, but this file has %s. An Upload's checksum cannot "
                       "be changed, so delete the PVC and the Upload, or leave out --checksum",
                       a->ns, a->upload, has[0] ? "expects " : "has no checksum", has,
                       a->checksum);
    return 0;
}

int cli_upload_claim_find(struct cli_upload_claim *a, struct dc_err *err)
{
    dc_autojson json_t *claim = NULL;

    if ((!a->settings->dry_run &&
         cli_get_optional(a->session, DC_KUBE_PVC, a->claim, &claim, err) != 0) ||
        (claim && check_claim(a, claim, err) != 0))
        return -1;
    a->upload = dc_xstrdup(claim ? dc_claim_source_name(claim) : a->claim);
    a->claim_uid = claim ? dc_xstrdup(dc_uid(claim)) : NULL;
    if (!a->settings->dry_run &&
        cli_get_optional(a->session, DC_KUBE_UPLOAD, a->upload, &a->observed, err) != 0)
        return -1;
    if (!claim)
        return cli_await_orphan_deletion(a->session, DC_KUBE_UPLOAD, &a->observed, err);
    a->has_data = dc_json_str(claim, "spec.volumeName") ||
                  dc_json_text_is(dc_json_condition(a->observed, "Ready"), "reason", "Filled");
    warn_of_ignored_options(a, claim);
    return 0;
}

static int create_claim(struct cli_upload_claim *a, struct dc_err *err)
{
    dc_autojson json_t *claim = cli_make_pvc(a->settings, a->ns, &a->pvc),
                       *upload = cli_upload_make_source(a), *created = NULL;
    const struct cli_manifest manifests[] = {{DC_KUBE_UPLOAD, upload}, {DC_KUBE_PVC, claim}};

    if (a->settings->dry_run)
        return cli_print_manifests(a->session, manifests, DC_LEN(manifests), err);
    if (cli_create_manifest(a->session, manifests[1], &created, err) != 0)
        return -1;
    set_interrupt_message(a);
    a->claim_uid = dc_xstrdup(dc_uid(created));
    return 0;
}

int cli_upload_claim_create(struct cli_upload_claim *a, struct dc_err *err)
{
    if ((a->observed &&
         (correct_patterns(a, err) != 0 || check_upload(a, a->observed, err) != 0)) ||
        (!a->claim_uid && create_claim(a, err) != 0))
        return -1;
    if (a->observed || a->settings->dry_run)
        return 0;
    dc_autojson json_t *upload = cli_upload_make_source(a);
    if (cli_create_manifest(a->session, (struct cli_manifest){DC_KUBE_UPLOAD, upload},
                            &a->observed, err) != 0)
        return -1;
    if (cli_has_file_options(a->settings) && !dc_json_at(a->observed, "spec.files"))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "Uploads in this cluster do not support an owner or patterns. Upgrade "
                       "Decant and its CRDs");
    return 0;
}

/* --- Waiting until the Upload is ready --- */

static void forget_token(struct cli_upload_claim *a)
{
    dc_secret_free(&a->token);
    free(a->url);
    free(a->ca);
    a->url = a->ca = NULL;
}

static int decode_member(const json_t *data, const char *key, char **ret, struct dc_err *err)
{
    const char *value = json_string_value(json_object_get(data, key));

    *ret = NULL;
    return value && value[0] ? dc_base64_decode(value, ret, NULL, err) : 0;
}

/*
 * Read the upload token and CA from the Secret. If access is denied, use the user's own bearer
 * token.
 */
static int read_token(struct cli_upload_claim *a, const char *secret, struct dc_err *err)
{
    const struct dc_kube_config *own = dc_kube_plugin_credentials(&a->session->config);
    dc_autojson json_t *found = NULL;

    enum dc_kube_answer got = get_object(a, DC_KUBE_SECRET, secret, &found, err);

    if (got == DC_KUBE_DENIED && own->token) {
        dc_err_clear(err);
        a->token = dc_xstrdup(own->token);
        return 0;
    }
    if (got == DC_KUBE_NOT_FOUND || (got == DC_KUBE_UNKNOWN && !a->session->interrupted))
        dc_err_clear(err); /* There is no token yet, so the caller retries. */
    else if (got != DC_KUBE_DONE)
        return dc_wrap(err, "the token for the upload");
    if (decode_member(json_object_get(found, "data"), "token", &a->token, err) != 0 ||
        decode_member(json_object_get(found, "data"), "ca.crt", &a->ca, err) != 0)
        return dc_wrap(err, "Secret %s/%s", a->ns, secret);
    return 0;
}

static int check_populated(struct cli_upload_claim *a, const json_t *claim, struct dc_err *err)
{
    a->failed = cli_check_populated(a->session, claim, err) != 0;
    return a->failed ? -1 : 0;
}

static enum cli_progress read_url_and_token(struct cli_upload_claim *a, struct dc_buf *state,
                                            struct dc_err *err)
{
    dc_autofree char *path = dc_xasprintf("/v1/upload/%s/%s", a->ns, a->upload);

    a->url = a->settings->url ? cli_route_make_url(a->settings, path)
                              : dc_xstrdup(dc_json_text_or_empty(a->observed, "status.url"));
    if (read_token(a, dc_json_text_or_empty(a->observed, "status.tokenSecret"), err) != 0)
        return CLI_FAILED;
    (void)dc_buf_adds(state, "waiting for the upload token");
    return a->token ? CLI_DONE : CLI_WAITS;
}

/* Reads the PVC. Returns true, with that cause in `err`, if it was deleted or recreated. */
static bool detect_deleted_claim(struct cli_upload_claim *a, json_t **ret, struct dc_err *err)
{
    const enum dc_kube_answer got = get_object(a, DC_KUBE_PVC, a->claim, ret, err);
    const bool is_deleted = got == DC_KUBE_NOT_FOUND ||
                            (got == DC_KUBE_DONE && (dc_json_is_deleting(*ret) ||
                                                     strcmp(dc_uid(*ret), a->claim_uid) != 0));

    if (!is_deleted)
        return false;
    a->failed = false;
    dc_err_clear(err);
    (void)dc_fail(err, DC_NOT_FOUND, 0, "PVC %s/%s was deleted, which cancels the upload",
                  a->ns, a->claim);
    return true;
}

bool cli_upload_blame_deleted_claim(struct cli_upload_claim *a, struct dc_err *err)
{
    dc_autojson json_t *claim = NULL;
    struct dc_err cause = {0};

    if (a->session->interrupted || err->kind == DC_UNAVAILABLE || err->kind == DC_TIMEOUT ||
        !detect_deleted_claim(a, &claim, &cause))
        return false;
    *err = cause;
    return true;
}

/* Returns CLI_DONE when the PVC is Bound. */
static enum cli_progress check_bound(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct cli_upload_claim *a = arg;
    dc_autojson json_t *claim = NULL, *population = NULL;
    struct cli_claim c;

    if (detect_deleted_claim(a, &claim, err) || err->kind != DC_OK)
        return CLI_FAILED;
    if (dc_json_text_is(claim, "status.phase", "Bound"))
        return check_populated(a, claim, err) == 0 ? CLI_DONE : CLI_FAILED;
    (void)get_object(a, DC_KUBE_POPULATION, a->claim, &population, &(struct dc_err){0});
    if (!cli_claim_read(claim, population, dc_clock_wall_ms(), &c))
        return CLI_WAITS;
    /* The agent may convert, zero or verify the volume long after the last byte has arrived. */
    if (c.progress_s != a->progress_s)
        cli_note_progress(a->session);
    a->progress_s = c.progress_s;
    if (cli_check_provisioning(a->session, &c, err) != 0) {
        a->failed = true;
        return CLI_FAILED;
    }
    a->failed = cli_claim_has_failed(&c);
    if (a->failed)
        (void)dc_buf_addf(state, "%s: ", c.reason);
    if (have_patterns_failed(a, population))
        (void)dc_buf_addf(state, "%s. Correct the patterns, and run the command again",
                          dc_json_text_or_empty(population, "status.error.message"));
    else if (a->failed)
        (void)dc_buf_adds(state, c.message);
    else if (a->filled)
        cli_describe_step(state, "waiting for the PVC to be bound");
    else
        cli_describe_claim(a->session, &c, state);
    return CLI_WAITS;
}

/* Returns CLI_DONE when the gateway accepts data, or when the PVC already contains it. */
static enum cli_progress check_ready(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct cli_upload_claim *a = arg;

    forget_token(a);
    json_decref(dc_steal(a->observed));
    if (get_object(a, DC_KUBE_UPLOAD, a->upload, &a->observed, err) != DC_KUBE_DONE)
        return CLI_FAILED;
    const json_t *ready = dc_json_condition(a->observed, "Ready");
    const enum cli_progress bound = check_bound(a, state, err);
    a->filled = bound == CLI_DONE || dc_json_text_is(ready, "reason", "Filled");
    if (bound == CLI_FAILED || a->filled)
        return bound == CLI_FAILED ? CLI_FAILED : CLI_DONE;
    if (dc_json_text_is(ready, "status", "True")) {
        set_interrupt_message(a);
        a->failed = false;
        dc_buf_reset(state);
        return read_url_and_token(a, state, err);
    }
    if (a->failed) {
        (void)dc_fail(err, DC_PRECONDITION, 0, "PVC %s/%s has failed: %s", a->ns, a->claim,
                      state->data ? state->data : "");
    } else if (dc_json_text_is(ready, "reason", "NoGateway")) {
        (void)dc_fail(err, DC_PRECONDITION, 0, "%s", dc_json_text_or_empty(ready, "message"));
    } else if (dc_json_text_or_empty(ready, "message")[0] &&
               !dc_json_text_is(ready, "reason", "Provisioning")) {
        dc_buf_reset(state);
        cli_describe_condition(ready, state);
    }
    return err->kind == DC_OK ? CLI_WAITS : CLI_FAILED;
}

enum cli_upload_state cli_upload_await_ready(struct cli_upload_claim *a, uint64_t until_ns,
                                             struct dc_err *err)
{
    if (cli_wait(a->session, check_ready, a, until_ns, err) != CLI_DONE)
        return CLI_UPLOAD_FAILED;
    return a->filled ? CLI_UPLOAD_POPULATED : CLI_UPLOAD_READY;
}

/* --- The annotation that identifies the file --- */

bool cli_upload_has_fingerprint(const struct cli_upload_claim *a, const char *mark)
{
    const char *has =
        a->observed ? dc_json_annotation(a->observed, FINGERPRINT_ANNOTATION) : NULL;

    return has && strcmp(has, mark) == 0;
}

bool cli_upload_has_other_file(const struct cli_upload_claim *a, const char *mark)
{
    return dc_json_annotation(a->observed, FINGERPRINT_ANNOTATION) &&
           !cli_upload_has_fingerprint(a, mark);
}

int cli_upload_record_fingerprint(struct cli_upload_claim *a, const char *mark,
                                  struct dc_err *err)
{
    dc_autojson json_t *body =
        json_pack("{s{s{ss}}}", "metadata", "annotations", FINGERPRINT_ANNOTATION, mark);
    const struct dc_kube_request request = {.verb = DC_KUBE_MERGE_PATCH,
                                            .ref = {DC_KUBE_UPLOAD, a->ns, a->upload, NULL},
                                            .body = body};
    dc_autojson json_t *after = NULL;

    if (cli_send_request(a->session, &request, &after, err) != DC_KUBE_DONE &&
        cli_upload_has_other_file(a, mark))
        return dc_wrap(err, "cannot switch Upload %s/%s to a different file", a->ns, a->upload);
    dc_err_clear(err); /* Without the annotation, a later run starts over. */
    return 0;
}

/* --- Waiting until the PVC is Bound --- */

/*
 * The PVC can be Bound before its Population is final. The upload has succeeded by then, so
 * this waits only briefly for the controller, and never fails.
 */
static void report_left_out(struct cli_upload_claim *a)
{
    for (unsigned tries = 1;; tries++) {
        dc_autojson json_t *population = NULL;
        struct dc_err ignored = {0};
        struct cli_claim c;

        if (get_object(a, DC_KUBE_POPULATION, a->claim, &population, &ignored) !=
                DC_KUBE_DONE ||
            !cli_claim_read(NULL, population, dc_clock_wall_ms(), &c))
            return;
        cli_warn_of_left_out(a->session, &c);
        if (c.left_out || cli_claim_is_done(&c) || tries == RESULT_TRIES ||
            cli_pause(a->session, RESULT_POLL_MS, &ignored) != 0)
            return;
    }
}

int cli_upload_await_bound(struct cli_upload_claim *a, uint64_t until_ns, struct dc_err *err)
{
    a->filled = true;
    cli_set_interrupt_message(
        a->session,
        "All data has arrived. To wait until the PVC is bound:\n  kubectl "
        "decant status %s -w %s\n",
        a->claim, a->session->kubectl_options);
    if (cli_wait(a->session, check_bound, a, until_ns, err) != CLI_DONE)
        return -1;
    if (a->content != CLI_CONTENT_IMAGE)
        report_left_out(a);
    return 0;
}

void cli_upload_claim_done(struct cli_upload_claim *a)
{
    forget_token(a);
    free(a->upload);
    free(a->claim_uid);
    json_decref(a->observed);
}
