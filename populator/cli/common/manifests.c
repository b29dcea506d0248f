// SPDX-License-Identifier: Apache-2.0
/* cli/common/manifests.c - the objects that a command creates, or prints for --dry-run. */
#include "cli/common/manifests.h"

#include "cli/common/text_output.h"
#include "cli/common/wait.h"
#include "kube/object.h"

static int post_manifest(struct cli_session *s, struct cli_manifest m, bool dry_run,
                         json_t **ret, struct dc_err *err)
{
    const struct dc_kube_request create = {.verb = DC_KUBE_CREATE,
                                           .ref = {.kind = m.kind, .ns = s->ns},
                                           .body = m.object,
                                           .dry_run = dry_run};
    dc_autojson json_t *unused = NULL;

    if (!m.object)
        return cli_fail_invalid_text(err, "an argument");
    if (s->interrupted)
        return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    return cli_send_request(s, &create, ret ? ret : &unused, err) == DC_KUBE_DONE ? 0 : -1;
}

int cli_validate_manifest(struct cli_session *s, struct cli_manifest m, struct dc_err *err)
{
    return post_manifest(s, m, true, NULL, err);
}

int cli_create_manifest(struct cli_session *s, struct cli_manifest m, json_t **ret,
                        struct dc_err *err)
{
    if (post_manifest(s, m, false, ret, err) != 0)
        return -1;
    if (m.kind == DC_KUBE_PVC)
        cli_notify(s, "PVC %s created (%s, %s)", dc_name(m.object),
                   dc_json_text_or_empty(m.object, "spec.resources.requests.storage"),
                   dc_json_text_or_empty(m.object, "spec.volumeMode"));
    else
        cli_notify(s, "%s %s created", dc_kube_resource(m.kind)->kind, dc_name(m.object));
    return 0;
}

int cli_print_manifests(struct cli_session *s, const struct cli_manifest *m, size_t n,
                        struct dc_err *err)
{
    for (size_t i = 0; i < n && s->settings->dry_run == CLI_DRY_RUN_SERVER; i++)
        if (cli_validate_manifest(s, m[i], err) != 0)
            return -1;
    return cli_print_validated_manifests(s, m, n, err);
}

int cli_print_validated_manifests(const struct cli_session *s, const struct cli_manifest *m,
                                  size_t n, struct dc_err *err)
{
    dc_autojson json_t *items = json_array();

    for (size_t i = 0; i < n; i++)
        if (json_array_append_new(items, json_deep_copy(m[i].object)) != 0)
            return cli_fail_invalid_text(err, "an argument");
    if (s->settings->output == CLI_OUTPUT_JSON && !cli_uses_yaml())
        return cli_print_json(
            json_pack("{ss ss sO}", "apiVersion", "v1", "kind", "List", "items", items), err);
    cli_use_yaml();
    for (size_t i = 0; i < n; i++)
        if (cli_print_json(json_incref(json_array_get(items, i)), err) != 0)
            return -1;
    return 0;
}

int cli_patch_object(struct cli_session *s, enum dc_kube_kind kind, const char *name,
                     json_t *patch, struct dc_err *err)
{
    dc_autojson json_t *body = patch, *after = NULL;
    const struct dc_kube_request request = {
        .verb = DC_KUBE_MERGE_PATCH, .ref = {kind, s->ns, name, NULL}, .body = body};

    if (!body)
        return cli_fail_invalid_text(err, "an argument");
    return cli_send_request(s, &request, &after, err) == DC_KUBE_DONE ? 0 : -1;
}

int cli_delete_object(struct cli_session *s, enum dc_kube_kind kind, const json_t *object,
                      struct dc_err *err)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_DELETE, .ref = dc_ref_of(kind, object), .uid = dc_uid(object)};
    dc_autojson json_t *response = NULL;
    const enum dc_kube_answer answer = cli_send_request(s, &request, &response, err);

    if (answer != DC_KUBE_DONE && answer != DC_KUBE_NOT_FOUND)
        return -1;
    dc_err_clear(err);
    return 0;
}
