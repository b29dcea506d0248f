// SPDX-License-Identifier: Apache-2.0
/* cli/common/stale_failure.c - recognizes a failure that predates the user's correction. */
#include "cli/common/stale_failure.h"

#include <string.h>

#include "runtime/names.h"
#include "shared/source_spec/credentials.h"

static bool have_secrets_changed(struct cli_session *s, const json_t *source,
                                 const char *before)
{
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];
    const size_t n = dc_list_source_credential_refs(json_object_get(source, "spec"), needs);
    char versions[DC_VERSIONS_SIZE] = "";

    for (size_t i = 0; i < n; i++) {
        const struct dc_kube_request get = {
            .ref = {dc_ref_is_config_map(&needs[i]) ? DC_KUBE_CONFIGMAP : DC_KUBE_SECRET, s->ns,
                    needs[i].name, NULL},
            .metadata_only = true};
        dc_autojson json_t *object = NULL;

        if (cli_send_request(s, &get, &object, &(struct dc_err){0}) != DC_KUBE_DONE)
            return false;
        dc_add_secret_version(versions, object);
    }
    return strcmp(versions, before) != 0;
}

bool cli_failure_is_stale(struct cli_session *s, const json_t *claim, const json_t *population)
{
    const json_t *inputs = dc_json_at(population, "status.failedWith");
    const char *retry = dc_json_annotation(claim, DC_ANNOTATION_RETRY);
    const char *secrets = dc_json_str(inputs, "secretVersions");
    dc_autojson json_t *source = NULL;
    const enum dc_kube_kind kind = dc_takes_upload(claim) ? DC_KUBE_UPLOAD
                                   : strcmp(dc_claim_source_kind(claim), "Clone") == 0
                                       ? DC_KUBE_CLONE
                                       : DC_KUBE_IMPORT;

    if (!inputs || !claim || dc_json_str(claim, "spec.volumeName"))
        return false;
    if (!dc_json_text_is(inputs, "retry", retry ? retry : ""))
        return true;
    if (!dc_json_text_is(claim, "spec.dataSourceRef.kind", dc_kube_resource(kind)->kind) ||
        cli_get(s, kind, dc_claim_source_name(claim), &source, &(struct dc_err){0}) !=
            DC_KUBE_DONE)
        return false;
    return dc_json_int(source, "metadata.generation") !=
               dc_json_int(inputs, "sourceGeneration") ||
           (secrets && have_secrets_changed(s, source, secrets));
}

struct skip {
    struct cli_session *session;
    bool has_waited;
};

static enum cli_progress check_failure(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct skip *skip = arg;
    struct cli_session *s = skip->session;
    dc_autojson json_t *claim = NULL, *population = NULL;

    /* Ignore errors: the user may be allowed to watch these objects, but not to get them. */
    (void)err;
    (void)cli_get(s, DC_KUBE_PVC, s->settings->claim, &claim, &(struct dc_err){0});
    (void)cli_get(s, DC_KUBE_POPULATION, s->settings->claim, &population, &(struct dc_err){0});
    if (dc_is_our_claim(claim) && population &&
        !dc_json_text_is(population, "status.phase", "Failed"))
        return CLI_DONE;
    if (!cli_failure_is_stale(s, claim, population))
        return skip->has_waited ? CLI_DONE : CLI_FAILED;
    skip->has_waited = true;
    (void)dc_buf_adds(state, CLI_AWAITS_ATTEMPT);
    return CLI_WAITS;
}

bool cli_skip_stale_failure(struct cli_session *s, struct dc_err *err)
{
    return cli_wait(s, check_failure, &(struct skip){.session = s}, 0, err) == CLI_DONE;
}
