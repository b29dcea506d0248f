// SPDX-License-Identifier: Apache-2.0
/*
 * cli/populate/verify_content.c - checks that a Bound PVC has the data that a command
 * requested.
 */
#include "cli/populate/verify_content.h"

#include "base/time/clock.h"
#include "cli/common/pvc_status.h"
#include "kube/object.h"
#include "kube/patch.h"
#include "shared/source_spec/content_record.h"

#define REMEDY "Decant never overwrites a PVC, so choose another name for --to"

enum cli_progress cli_verify_content(struct cli_session *s, const json_t *claim,
                                     enum dc_kube_kind kind, json_t *spec, bool was_bound,
                                     struct dc_err *err)
{
    dc_autojson json_t *record = cli_read_content(claim), *source = NULL;
    dc_autojson json_t *wanted = json_pack("{sO}", "spec", spec);

    if (dc_compare_content(record, wanted) == DC_CONTENT_CURRENT)
        return CLI_DONE;
    if (record) {
        (void)dc_fail(err, DC_EXISTS, 0, "PVC %s contains other data, from %.250s. " REMEDY,
                      dc_name(claim), dc_json_str(record, "source"));
        return CLI_FAILED;
    }
    if (cli_get_optional(s, kind, dc_name(claim), &source, err) != 0)
        return CLI_FAILED;
    const bool same_spec = json_equal(json_object_get(source, "spec"), spec);
    const bool never_changed = dc_json_int(source, "metadata.generation") == 1 &&
                               dc_time_s(source, "metadata.creationTimestamp") <=
                                   dc_time_s(claim, "metadata.creationTimestamp");

    if (same_spec && never_changed)
        return CLI_DONE;
    if (dc_kube_has_finalizer(claim, DC_CLAIM_FINALIZER))
        return CLI_WAITS;
    /* Older controllers write no record. */
    if (same_spec && !was_bound)
        return CLI_DONE;
    (void)dc_fail(err, DC_EXISTS, 0,
                  "PVC %s may contain other data, because its %s has changed. " REMEDY,
                  dc_name(claim), dc_kube_resource(kind)->kind);
    return CLI_FAILED;
}

/* --- The server's current version --- */

struct probe {
    struct cli_session *session;
    json_t *import;
    uint64_t until_ns;
};

static enum cli_progress check_probe(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct probe *p = arg;
    json_t *import = NULL;

    if (cli_get(p->session, DC_KUBE_IMPORT, dc_name(p->import), &import, err) != DC_KUBE_DONE)
        return CLI_FAILED;
    json_decref(p->import);
    p->import = import;
    cli_describe_step(state, "checking whether the source has changed");
    return dc_json_condition(import, "Probed") || dc_clock_ns() > p->until_ns ? CLI_DONE
                                                                              : CLI_WAITS;
}

/*
 * Decant inspects each Import only once, so create a second one. The PVC owns it, in case this
 * command is interrupted. Returns a new reference, or NULL.
 */
static json_t *probe_again(struct cli_session *s, const json_t *claim, const json_t *spec)
{
    dc_autojson json_t *deleted = NULL;
    dc_autojson json_t *manifest =
        json_pack("{ss ss s{ss s[o]} so}", "apiVersion", DC_KUBE_GROUP "/v1alpha1", "kind",
                  "Import", "metadata", "generateName", "version-check-", "ownerReferences",
                  dc_owner_ref(DC_KUBE_PVC, claim, false), "spec", json_deep_copy(spec));
    const struct dc_kube_request create = {
        .verb = DC_KUBE_CREATE, .ref = {.kind = DC_KUBE_IMPORT, .ns = s->ns}, .body = manifest};
    struct probe p = {.session = s,
                      .until_ns = dc_clock_ns() + CLI_FIRST_REPORT_S * DC_NS_PER_S};

    if (!manifest ||
        cli_send_request(s, &create, &p.import, &(struct dc_err){0}) != DC_KUBE_DONE)
        return NULL;
    (void)cli_wait(s, check_probe, &p, 0, &(struct dc_err){0});
    /* Holds no data: an Import that no PVC references. */
    const struct dc_kube_request delete = {.verb = DC_KUBE_DELETE,
                                           .ref = dc_ref_of(DC_KUBE_IMPORT, p.import),
                                           .uid = dc_uid(p.import)};
    (void)cli_send_request(s, &delete, &deleted, &(struct dc_err){0});
    return p.import;
}

int cli_verify_version(struct cli_session *s, const json_t *claim, const json_t *spec,
                       struct dc_err *err)
{
    if (dc_json_str(spec, "checksum"))
        return 0;
    dc_autojson json_t *record = cli_read_content(claim);
    dc_autojson json_t *import =
        dc_json_str(record, "version") ? probe_again(s, claim, spec) : NULL;

    if (s->interrupted)
        return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    const enum dc_content_match match = dc_compare_content(record, import);
    if (match == DC_CONTENT_OTHER_VERSION)
        return dc_fail(err, DC_EXISTS, 0,
                       "the source has changed since PVC %s was populated at %.30s. " REMEDY,
                       dc_name(claim), dc_json_text_or_empty(record, "time"));
    if (match == DC_CONTENT_UNKNOWN || !dc_json_text_or_empty(import, "status.validator")[0])
        cli_notify(
            s,
            "warning: cannot check whether the source has changed since the PVC was populated");
    return 0;
}

int cli_verify_published_version(struct cli_session *s, const json_t *claim, struct dc_err *err)
{
    dc_autojson json_t *record = cli_read_content(claim), *clone = NULL;

    if (cli_get(s, DC_KUBE_CLONE, dc_name(claim), &clone, err) != DC_KUBE_DONE)
        return -1;
    if (dc_compare_content(record, clone) != DC_CONTENT_OTHER_VERSION)
        return 0;
    return dc_fail(err, DC_EXISTS, 0,
                   "PVC %s is outdated, because %.130s publishes %.130s. " REMEDY,
                   dc_name(claim), dc_json_str(record, "source"),
                   dc_json_text_or_empty(clone, "status.version"));
}
