// SPDX-License-Identifier: Apache-2.0
/*
 * cli/upload_claim.c - find or create the claim of an upload; wait until it is ready, and until it is bound.
 *
 * Field names: deploy/crds/uploads.yaml.
 */
#include "cli/upload.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/base64.h"
#include "base/text/buf.h"
#include "base/text/secret_text.h"
#include "base/time/clock.h"
#include "cli/claims.h"
#include "cli/wait.h"
#include "kube/plugin.h"
#include "runtime/names.h"

/* On the Upload: which file has been begun (struct cli_upload_file, mark). */
#define MARK_KEY DC_KUBE_GROUP "/upload-file"

static int no_memory(struct dc_err *err)
{
    return dc_fail(err, DC_NO_MEMORY, 0, "upload");
}

/* --- What is made --- */

static bool is_archive(const struct cli_upload_claim *a)
{
    return a->settings->content == CLI_CONTENT_ARCHIVE;
}

json_t *cli_upload_make_source(const struct cli_upload_claim *a)
{
    return json_pack("{ss ss s{ss ss s[{ss ss ss ss}]} s{ss ss* ss*}}", "apiVersion",
                     DC_KUBE_GROUP "/v1alpha1", "kind", "Upload", "metadata", "name", a->upload,
                     "namespace", a->ns, "ownerReferences", "apiVersion", "v1", "kind",
                     "PersistentVolumeClaim", "name", a->claim, "uid", a->claim_uid, "spec",
                     "contentType", is_archive(a) ? "archive" : "kubevirt", "deviceNodes",
                     a->settings->device_nodes ? "create" : NULL, "checksum", a->checksum);
}

json_t *cli_upload_make_claim(const struct cli_upload_claim *a)
{
    static const char *const access[] = {"ReadWriteOnce", "ReadWriteMany", "ReadOnlyMany",
                                         "ReadWriteOncePod"};
    const struct cli_settings *s = a->settings;
    bool files = s->volume_mode == CLI_MODE_FILESYSTEM ||
                 (s->volume_mode == CLI_MODE_AUTO && (is_archive(a) || a->has_front));
    char size[24];

    (void)snprintf(size, sizeof size, "%" PRIu64, s->size);
    return json_pack("{ss ss s{ss ss} s{s{ss ss ss} ss ss* s[s] s{s{ss}}}}", "apiVersion", "v1",
                     "kind", "PersistentVolumeClaim", "metadata", "name", a->claim, "namespace",
                     a->ns, "spec", "dataSourceRef", "apiGroup", DC_KUBE_GROUP, "kind",
                     "Upload", "name", a->upload, "volumeMode", files ? "Filesystem" : "Block",
                     "storageClassName", a->has_front ? a->front : s->storage_class,
                     "accessModes", access[s->access_mode], "resources", "requests", "storage",
                     size);
}

/* --- One request --- */

static enum dc_kube_answer get_object(struct cli_upload_claim *a, enum dc_kube_kind kind,
                                      const char *name, json_t **ret, struct dc_err *err)
{
    const struct dc_kube_request request = {.verb = DC_KUBE_GET,
                                            .ref = {kind, a->ns, name, NULL}};

    return cli_ask_one(a->session, &request, ret, err);
}

static int create_object(struct cli_upload_claim *a, enum dc_kube_kind kind, json_t *object,
                         json_t **ret, struct dc_err *err)
{
    dc_autojson json_t *body = object;
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE, .ref = {kind, a->ns, NULL, NULL}, .body = body};

    if (!body)
        return no_memory(err);
    return cli_ask_one(a->session, &request, ret, err) == DC_KUBE_DONE ? 0 : -1;
}

/* --- Found or made --- */

static int check_claim(const struct cli_upload_claim *a, const json_t *claim,
                       struct dc_err *err)
{
    const char *kind = dc_json_text_or_empty(claim, "spec.dataSourceRef.kind");

    if (!dc_takes_upload(claim))
        return dc_fail(
            err, DC_PRECONDITION, 0,
            "claim %s/%s takes its data from %s%s%s, and not from an Upload; a claim "
            "cannot be given another source: use another name",
            a->ns, a->claim, kind[0] ? kind : "nowhere", kind[0] ? " " : "",
            dc_json_text_or_empty(claim, "spec.dataSourceRef.name"));
    return 0;
}

static int take_claim(struct cli_upload_claim *a, json_t **ret, struct dc_err *err)
{
    enum dc_kube_answer got = get_object(a, DC_KUBE_PVC, a->claim, ret, err);

    if (got != DC_KUBE_NOT_FOUND)
        return got == DC_KUBE_DONE ? check_claim(a, *ret, err) : -1;
    if (a->settings->size == 0)
        return dc_wrap(err, "give --size to create the claim");
    dc_err_clear(err);
    a->upload = strdup(a->claim);
    if (!a->upload)
        return no_memory(err);
    a->has_front = cli_find_front(a->session, a->settings->storage_class, a->front);
    return create_object(a, DC_KUBE_PVC, cli_upload_make_claim(a), ret, err);
}

/* What it must be is what was asked for: it was fixed when the claim was begun. */
static int check_upload(const struct cli_upload_claim *a, const json_t *upload,
                        struct dc_err *err)
{
    const char *has = dc_json_text_or_empty(upload, "spec.checksum");

    if (a->checksum && strcasecmp(has, a->checksum) != 0)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "Upload %s/%s %s%s, and this file is %s; it cannot be changed any more: "
                       "delete claim and Upload, or send without --checksum",
                       a->ns, a->upload, has[0] ? "wants " : "has no checksum", has,
                       a->checksum);
    return 0;
}

static int take_upload(struct cli_upload_claim *a, struct dc_err *err)
{
    enum dc_kube_answer got = get_object(a, DC_KUBE_UPLOAD, a->upload, &a->observed, err);

    if (got != DC_KUBE_NOT_FOUND)
        return got == DC_KUBE_DONE ? check_upload(a, a->observed, err) : -1;
    dc_err_clear(err);
    return create_object(a, DC_KUBE_UPLOAD, cli_upload_make_source(a), &a->observed, err);
}

int cli_upload_claim_find(struct cli_upload_claim *a, struct dc_err *err)
{
    dc_autojson json_t *claim = NULL;

    if (take_claim(a, &claim, err) != 0)
        return -1;
    free(a->upload);
    a->upload = strdup(dc_claim_source_name(claim));
    a->claim_uid = strdup(dc_json_text_or_empty(claim, "metadata.uid"));
    if (!a->upload || !a->claim_uid)
        return no_memory(err);
    return take_upload(a, err);
}

/* --- Ready --- */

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

/* The Secret's, or one's own where one may not read it. */
static int take_token(struct cli_upload_claim *a, const char *secret, struct dc_err *err)
{
    const struct dc_kube_config *own = dc_kube_plugin_credentials(&a->session->config);
    dc_autojson json_t *found = NULL;

    enum dc_kube_answer got = get_object(a, DC_KUBE_SECRET, secret, &found, err);

    if (got == DC_KUBE_DENIED && own->token) {
        dc_err_clear(err);
        a->token = strdup(own->token);
        return a->token ? 0 : no_memory(err);
    }
    if (got == DC_KUBE_NOT_FOUND || (got == DC_KUBE_UNKNOWN && !a->session->interrupted))
        dc_err_clear(err); /* without a token yet: try again */
    else if (got != DC_KUBE_DONE)
        return dc_wrap(err, "the token for the upload");
    if (decode_member(json_object_get(found, "data"), "token", &a->token, err) != 0 ||
        decode_member(json_object_get(found, "data"), "ca.crt", &a->ca, err) != 0)
        return dc_wrap(err, "Secret %s/%s", a->ns, secret);
    return 0;
}

static int check_filled(struct cli_upload_claim *a, const json_t *claim, struct dc_err *err)
{
    a->failed = cli_check_filled(a->session, claim, err) != 0;
    return a->failed ? -1 : 0;
}

static enum cli_progress take_access(struct cli_upload_claim *a, struct dc_buf *state,
                                     struct dc_err *err)
{
    a->url = a->settings->url
                 ? dc_asprintf("%s/v1/upload/%s/%s", a->settings->url, a->ns, a->upload)
                 : strdup(dc_json_text_or_empty(a->observed, "status.url"));
    if ((a->url ? take_token(a, dc_json_text_or_empty(a->observed, "status.tokenSecret"), err)
                : no_memory(err)) != 0)
        return CLI_FAILED;
    (void)dc_buf_adds(state, "waiting for the upload token");
    return a->token ? CLI_DONE : CLI_WAITS;
}

/* Done when the PVC is Bound. */
static enum cli_progress check_bound(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct cli_upload_claim *a = arg;
    dc_autojson json_t *claim = NULL, *population = NULL;
    struct cli_claim c;

    if (get_object(a, DC_KUBE_PVC, a->claim, &claim, err) != DC_KUBE_DONE)
        return CLI_FAILED;
    if (dc_json_text_is(claim, "status.phase", "Bound"))
        return check_filled(a, claim, err) == 0 ? CLI_DONE : CLI_FAILED;
    (void)get_object(a, DC_KUBE_POPULATION, a->claim, &population, &(struct dc_err){0});
    if (!cli_claim_read(claim, population, dc_clock_wall_ms(), &c))
        return CLI_WAITS;
    a->failed = cli_claim_failed(&c);
    if (a->failed)
        (void)dc_buf_addf(state, "%s: ", c.reason);
    (void)dc_buf_adds(state,
                      a->filled && !a->failed ? "waiting for the PVC to be bound" : c.message);
    return CLI_WAITS;
}

/* Done when the gateway accepts data, or when the PVC already contains it. */
static enum cli_progress check_ready(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct cli_upload_claim *a = arg;

    forget_token(a);
    json_decref(dc_steal(a->observed));
    if (get_object(a, DC_KUBE_UPLOAD, a->upload, &a->observed, err) != DC_KUBE_DONE)
        return CLI_FAILED;
    const json_t *ready = cli_get_condition(a->observed, "Ready");
    const enum cli_progress bound = check_bound(a, state, err);
    a->filled = bound == CLI_DONE || dc_json_text_is(ready, "reason", "Filled");
    if (bound == CLI_FAILED || a->filled)
        return bound == CLI_FAILED ? CLI_FAILED : CLI_DONE;
    if (dc_json_text_is(ready, "status", "True")) {
        a->failed = false;
        dc_buf_reset(state);
        return take_access(a, state, err);
    }
    if (a->failed) {
        (void)dc_fail(err, DC_PRECONDITION, 0, "claim %s/%s has failed: %s", a->ns, a->claim,
                      state->data ? state->data : "");
    } else if (dc_json_text_is(ready, "reason", "NoGateway")) {
        (void)dc_fail(err, DC_PRECONDITION, 0, "%s", dc_json_text_or_empty(ready, "message"));
    } else if (!dc_json_text_is(ready, "message", "")) {
        dc_buf_reset(state);
        cli_describe_condition(ready, state);
    }
    return err->kind == DC_OK ? CLI_WAITS : CLI_FAILED;
}

enum cli_awaits cli_upload_claim_ready(struct cli_upload_claim *a, uint64_t until_ns,
                                       struct dc_err *err)
{
    if (cli_wait(a->session, check_ready, a, until_ns, err) != CLI_DONE)
        return CLI_AWAITS_FAILED;
    return a->filled ? CLI_AWAITS_NOTHING : CLI_AWAITS_BYTES;
}

/* --- The note --- */

bool cli_upload_claim_begun(const struct cli_upload_claim *a, const char *mark)
{
    const char *has = a->observed ? dc_json_annotation(a->observed, MARK_KEY) : NULL;

    return has && strcmp(has, mark) == 0;
}

void cli_upload_claim_note(struct cli_upload_claim *a, const char *mark)
{
    dc_autojson json_t *body =
        json_pack("{s{s{ss}}}", "metadata", "annotations", MARK_KEY, mark);
    const struct dc_kube_request request = {.verb = DC_KUBE_MERGE_PATCH,
                                            .ref = {DC_KUBE_UPLOAD, a->ns, a->upload, NULL},
                                            .body = body};
    dc_autojson json_t *after = NULL;
    struct dc_err ignored = {0}; /* then another run starts over */

    if (body)
        (void)cli_ask_one(a->session, &request, &after, &ignored);
}

/* --- Bound --- */

int cli_upload_claim_bound(struct cli_upload_claim *a, uint64_t until_ns, struct dc_err *err)
{
    a->filled = true;
    cli_set_unfinished(a->session,
                       "All data has arrived. To wait until the PVC is bound:\n  kubectl "
                       "decant status %s -w %s\n",
                       a->claim, a->session->scope);
    return cli_wait(a->session, check_bound, a, until_ns, err) == CLI_DONE ? 0 : -1;
}

void cli_upload_claim_done(struct cli_upload_claim *a)
{
    forget_token(a);
    free(a->upload);
    free(a->claim_uid);
    json_decref(a->observed);
}
