// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/download_export.c - finds or creates the VolumeExport of a PVC, and waits until
 * it is ready.
 *
 * The fields are defined in deploy/crds/volumeexports.yaml.
 */
#include "cli/transfer/download.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/base64.h"
#include "base/text/buf.h"
#include "base/text/secret_text.h"
#include "base/time/clock.h"
#include "cli/common/preflight.h"
#include "cli/common/storage_warnings.h"
#include "cli/common/text_output.h"
#include "cli/common/wait.h"
#include "cli/transfer/download_clone.h"
#include "cli/transfer/gateway_route.h"

/* Send a request in the export's namespace. On DC_KUBE_DONE, *ret is a new reference. */
static enum dc_kube_answer send_request(struct cli_export *e, enum dc_kube_verb verb,
                                        enum dc_kube_kind kind, const char *name,
                                        const json_t *body, json_t **ret, struct dc_err *err)
{
    const struct dc_kube_request request = {
        .verb = verb, .ref = {kind, e->ns, name, NULL}, .body = body};

    return cli_send_request(e->session, &request, ret, err);
}

/* Identifies the command by its output file, without publishing the path. */
static json_t *make_marker(const struct cli_export *e)
{
    return json_sprintf("%016" PRIx64, dc_hash_text(e->settings->file));
}

/* Whether an earlier run of the same command has left the export behind. */
static bool is_left_behind(const struct cli_export *e, const json_t *export)
{
    dc_autojson json_t *marker = make_marker(e);

    return strcmp(e->settings->file, "-") != 0 &&
           json_equal(marker, json_object_get(dc_json_at(export, "metadata.annotations"),
                                              CLI_ANNOTATION_RENEWABLE));
}

static json_t *make_export(const struct cli_export *e)
{
    const bool clones = e->settings->from_snapshot;
    /* Each clone has a new name, because the previous one may still be terminating. */
    json_t *source =
        clones ? json_sprintf("%.200s-download-%" PRId64, e->claim, dc_clock_wall_ms())
               : json_string(e->claim);

    return json_pack("{ss ss s{ss ss s{so ss*}} s{s{ss so}}}", "apiVersion",
                     DC_PROTECTION_GROUP "/v1alpha1", "kind", "VolumeExport", "metadata",
                     "name", e->name, "namespace", e->ns, "annotations",
                     CLI_ANNOTATION_RENEWABLE, make_marker(e), CLI_ANNOTATION_CLONE_OF,
                     clones ? e->claim : NULL, "spec", "source", "kind",
                     "PersistentVolumeClaim", "name", source);
}

/* The export of a download that has just ended takes a moment to disappear. */
static enum cli_progress check_not_deleting(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct cli_export *e = arg;
    dc_autojson json_t *export = NULL;

    if (cli_get_optional(e->session, DC_KUBE_VOLUMEEXPORT, e->name, &export, err) != 0)
        return CLI_FAILED;
    (void)dc_buf_adds(state, "waiting for the previous VolumeExport to be deleted");
    return dc_json_is_deleting(export) ? CLI_WAITS : CLI_DONE;
}

static int read_export(struct cli_export *e, json_t **ret, struct dc_err *err)
{
    const uint64_t until_ns = dc_clock_ns() + e->settings->stall_timeout_s * DC_NS_PER_S;

    if (cli_get_optional(e->session, DC_KUBE_VOLUMEEXPORT, e->name, ret, err) != 0)
        return -1;
    if (!dc_json_is_deleting(*ret))
        return 0;
    json_decref(dc_steal(*ret));
    if (cli_wait(e->session, check_not_deleting, e, until_ns, err) != CLI_DONE)
        return -1;
    return cli_get_optional(e->session, DC_KUBE_VOLUMEEXPORT, e->name, ret, err);
}

/* Why this download cannot use the export, or NULL. */
static const char *find_mismatch(const struct cli_export *e, const json_t *export)
{
    if (dc_json_at(export, "spec.destination"))
        return "pushes its data to a destination, and has no download links";
    if (dc_json_text_is(export, "spec.source.kind", "WorkloadSnapshot"))
        return e->settings->format == CLI_FORMAT_MANIFESTS
                   ? NULL
                   : "may have several volumes; use the URLs in its status, or --format "
                     "manifests";
    return !export || dc_json_text_is(export, "spec.source.name", e->claim)
               ? NULL
               : "exports another volume";
}

static int create_export(struct cli_export *e, json_t **ret, struct dc_err *err)
{
    dc_autojson json_t *body = make_export(e);

    if (!body)
        return cli_fail_invalid_text(err, "an argument");
    if (cli_require_object(e->session, DC_KUBE_PVC, e->claim, err) != 0)
        return -1;
    e->created = send_request(e, DC_KUBE_CREATE, DC_KUBE_VOLUMEEXPORT, NULL, body, ret, err) ==
                 DC_KUBE_DONE;
    return e->created ? 0 : -1;
}

static int export_clone(struct cli_export *e, struct dc_err *err)
{
    dc_autojson json_t *export = NULL;

    (void)snprintf(e->name, sizeof e->name, "%.230s-snapshot-download", e->claim);
    if (read_export(e, &export, err) != 0 || (!export && create_export(e, &export, err) != 0))
        return -1;
    const char *cloned = dc_json_annotation(export, CLI_ANNOTATION_CLONE_OF);
    if (!cloned || strcmp(cloned, e->claim) != 0)
        return dc_fail(err, DC_PRECONDITION, 0, "VolumeExport %s/%s exports another volume",
                       e->ns, e->name);
    if (!e->created)
        cli_notify(e->session, "continuing with the snapshot from %s",
                   dc_json_text_or_empty(export, "metadata.creationTimestamp"));
    /*
     * Delete the export afterwards even if an earlier run created it, so that the next download
     * gets current data.
     */
    e->created = true;
    cli_renewal_start(&e->renewal, e->session, export);
    return cli_provide_download_clone(e->session, e->claim, export, err);
}

int cli_export_find_or_create(struct cli_export *e, struct dc_err *err)
{
    dc_autojson json_t *found = NULL;

    if (e->settings->from_snapshot)
        return export_clone(e, err);
    (void)snprintf(e->name, sizeof e->name, "%s", e->claim);
    if (read_export(e, &found, err) != 0)
        return -1;
    if (find_mismatch(e, found) &&
        cli_require_object(e->session, DC_KUBE_PVC, e->claim, &(struct dc_err){0}) == 0) {
        json_decref(dc_steal(found));
        (void)snprintf(e->name, sizeof e->name, "%.240s-download", e->claim);
        if (read_export(e, &found, err) != 0)
            return -1;
    }
    const char *mismatch = find_mismatch(e, found);
    if (mismatch)
        return dc_fail(err, DC_PRECONDITION, 0, "VolumeExport %s/%s %s", e->ns, e->name,
                       mismatch);
    e->created = is_left_behind(e, found);
    if (!found && create_export(e, &found, err) != 0)
        return -1;
    cli_renewal_start(&e->renewal, e->session, found);
    return 0;
}

/* --- Waiting until the export is ready --- */

const char *cli_export_url(const json_t *export, const char *format, const char **ret_ca)
{
    const json_t *links = dc_json_at(export, "status.links");
    const json_t *link = json_object_get(links, "external");

    link = link ? link : json_object_get(links, "internal");
    const json_t *volume = json_array_get(json_object_get(link, "volumes"), 0);
    *ret_ca = dc_json_text_or_empty(link, "cert");
    if (strcmp(format, "manifests") == 0)
        return dc_json_str(dc_json_find(json_object_get(link, "manifests"), "type", "all"),
                           "url");
    return dc_json_str(dc_json_find(json_object_get(volume, "formats"), "format", format),
                       "url");
}

static void free_url_and_token(struct cli_export *e)
{
    dc_secret_free(&e->token);
    free(e->url);
    free(e->ca);
    e->url = e->ca = NULL;
}

/* Returns a new string: the export's `link`, with the gateway's address from --url if set. */
static char *make_download_url(const struct cli_export *e, const char *link)
{
    dc_autofree char *prefix = dc_xasprintf("/v1/export/%s/%s/", e->ns, e->name);
    const char *path = strstr(link, prefix);

    return e->settings->url && path ? cli_route_make_url(e->settings, path) : dc_xstrdup(link);
}

static int read_url_and_token(struct cli_export *e, const json_t *export, struct dc_err *err)
{
    const char *secret = dc_json_text_or_empty(export, "status.tokenSecretRef"), *ca;
    const bool has_files = cli_export_url(export, "tar", &ca) != NULL;
    const char *format = has_files ? e->formats.files : e->formats.disk;
    const char *url = format ? cli_export_url(export, format, &ca) : NULL;
    dc_autojson json_t *found = NULL;

    if (!url)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "PVC %s contains %s, which cannot be saved in this format. Run: kubectl "
                       "decant download %s --to %s.%s %s",
                       e->claim, has_files ? "files" : "a disk", e->claim, e->claim,
                       has_files ? "tar.gz" : "qcow2", e->session->kubectl_options);
    if (!e->url && !has_files && e->formats.misnames_disk)
        cli_notify(e->session,
                   "warning: %s will be a raw disk image, despite its name. For another "
                   "format, use .qcow2, .img.gz or .img.zst",
                   e->settings->file);
    if (!e->url && e->settings->format == CLI_FORMAT_MANIFESTS &&
        !dc_json_at(export, "status.links.external"))
        cli_notify(e->session,
                   "warning: the URLs in these manifests work only inside this cluster. Expose "
                   "the gateway, and set the Helm value gateway.url");
    if (send_request(e, DC_KUBE_GET, DC_KUBE_SECRET, secret, NULL, &found, err) != DC_KUBE_DONE)
        return dc_wrap(err, "the token of the export");
    const char *coded = dc_json_text_or_empty(json_object_get(found, "data"), "token");
    free_url_and_token(e);
    if (dc_base64_decode(coded, &e->token, NULL, err) != 0)
        return dc_wrap(err, "Secret %s/%s", e->ns, secret);
    e->token[strcspn(e->token, "\r\n")] = '\0';
    e->url = make_download_url(e, url);
    e->ca = ca[0] ? dc_xstrdup(ca) : NULL;
    return 0;
}

/*
 * Print what the export omits. Do so only the first time that it is ready, not after each
 * retry.
 */
static void print_omissions(const struct cli_export *e, const json_t *export)
{
    const json_t *content;
    size_t i;

    if (e->url)
        return;
    json_array_foreach (dc_json_at(export, "status.contents"), i, content) {
        dc_autobuf struct dc_buf clean = DC_BUF(4 * DC_KIB);

        cli_text_add_sanitized(&clean, dc_json_text_or_empty(content, "leftOut"));
        if (clean.len > 0)
            fprintf(stderr, "decant download: left out of %s: %s\n",
                    dc_json_text_or_empty(content, "name"), clean.data);
    }
}

static uint64_t sum_volume_sizes(const json_t *export)
{
    const json_t *volume;
    uint64_t bytes = 0;
    size_t i;

    json_array_foreach (dc_json_at(export, "status.links.internal.volumes"), i, volume)
        bytes += (uint64_t)dc_json_int(json_array_get(json_object_get(volume, "formats"), 0),
                                       "size");
    return bytes;
}

/* Tells the user, once, how to download the PVC without stopping its pods by hand. */
static void advise_on_used_claim(struct cli_export *e, const char *message)
{
    dc_autojson json_t *claim = NULL;

    if (e->has_advised)
        return;
    e->has_advised = true;
    (void)cli_get(e->session, DC_KUBE_PVC, e->claim, &claim, &(struct dc_err){0});
    if (!cli_claim_lacks_csi(e->session, claim) && !cli_lacks_snapshot_classes(e->session)) {
        cli_notify(e->session, "%s. To download it while it is in use, add --snapshot",
                   message);
        return;
    }
    cli_notify(
        e->session,
        "%s. Its storage has no snapshots, so the download begins when you stop those pods",
        message);
    cli_advise_stopped_copy(e->session,
                            &(struct cli_copy_advice){.claim = e->claim,
                                                      .waiting_kind = "volumeexport",
                                                      .waiting_name = e->name});
}

static enum cli_progress check_export(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct cli_export *e = arg;
    dc_autojson json_t *export = NULL;

    if (cli_get(e->session, DC_KUBE_VOLUMEEXPORT, e->name, &export, err) != DC_KUBE_DONE)
        return CLI_FAILED;
    if (dc_json_has_condition(export, "Ready")) {
        print_omissions(e, export);
        e->bytes = sum_volume_sizes(export);
        e->expires_s = dc_time_s(export, "status.ttlExpirationTime");
        return read_url_and_token(e, export, err) == 0 ? CLI_DONE : CLI_FAILED;
    }
    if (dc_json_text_is(export, "status.phase", "Terminated") &&
        !cli_renewal_outdates_status(&e->renewal, export)) {
        (void)dc_fail(err, DC_PRECONDITION, 0,
                      "VolumeExport %s has expired. Try again after running: kubectl delete "
                      "volumeexport %s %s",
                      e->name, e->name, e->session->kubectl_options);
        return CLI_FAILED;
    }
    const json_t *ready = dc_json_condition(export, "Ready");
    if (dc_json_text_is(ready, "reason", "Unsupported") ||
        dc_json_text_is(ready, "reason", "ReaderBlocked") ||
        dc_json_text_is(ready, "reason", "ReaderDenied")) {
        e->refused = true;
        (void)dc_fail(err, DC_PRECONDITION, 0, "%s", dc_json_text_or_empty(ready, "message"));
        return CLI_FAILED;
    }
    const bool is_in_use = dc_json_text_is(ready, "reason", "SourceInUse");
    const uint64_t listed = (uint64_t)dc_json_int(export, "status.listedFiles");

    if (dc_track_progress(&e->listing, listed))
        cli_note_progress(e->session);
    if (is_in_use)
        advise_on_used_claim(e, dc_json_text_or_empty(ready, "message"));
    if (listed > 0 && dc_json_text_is(ready, "reason", "Starting"))
        cli_describe_listing(listed, state);
    else if (!ready || is_in_use || dc_json_text_is(ready, "reason", "Starting"))
        cli_describe_step(state, ready ? dc_json_text_or_empty(ready, "message")
                                       : "waiting for the controller");
    else
        cli_describe_condition(ready, state);
    return CLI_WAITS;
}

int cli_export_await(struct cli_export *e, uint64_t until_ns, struct dc_err *err)
{
    return cli_wait(e->session, check_export, e, until_ns, err) == CLI_DONE ? 0 : -1;
}

void cli_export_hand_over(struct cli_export *e)
{
    const int64_t expires_s = cli_renewal_hand_over(&e->renewal, e->bytes);

    if (expires_s > 0)
        e->expires_s = expires_s;
}

/*
 * A new export would repeat the agent's scan, and a new clone would have other data than the
 * partial file. An export that was never ready has nothing to lose.
 */
static bool can_resume(const struct cli_export *e, const struct dc_err *outcome)
{
    return e->session->interrupted ||
           (e->url && (outcome->kind == DC_TIMEOUT || outcome->kind == DC_UNAVAILABLE));
}

void cli_export_end(struct cli_export *e, const struct dc_err *outcome)
{
    dc_autojson json_t *deleted = NULL;
    struct dc_err ignored = {0};

    cli_renewal_stop(&e->renewal);
    if (e->created && can_resume(e, outcome))
        cli_set_interrupt_message(
            e->session,
            "VolumeExport %s remains until it expires, and on some storage it keeps pods from "
            "using the PVC. Run the same command to "
            "continue, or cancel with:\n  kubectl delete volumeexport %s %s\n",
            e->name, e->name, e->session->kubectl_options);
    else if (e->created)
        (void)send_request(e, DC_KUBE_DELETE, DC_KUBE_VOLUMEEXPORT, e->name, NULL, &deleted,
                           &ignored);
    free_url_and_token(e);
}
