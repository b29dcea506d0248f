// SPDX-License-Identifier: Apache-2.0
/*
 * cli/status/kept_volumes.c - lists the PVs that Decant has kept instead of deleting them, with
 * the command that frees each.
 */
#include "cli/common/find_installation.h"
#include "cli/common/pvc_status.h"
#include "cli/common/text_output.h"
#include "cli/common/wait.h"
#include "cli/doctor/check.h"
#include "kube/object.h"
#include "runtime/storage/kept_volume.h"

enum { MAX_FINDINGS = 10, INDENT = 4 };

static json_t *describe_volume(const json_t *volume, enum dc_kept_reason reason)
{
    const struct dc_kept_description *text = &dc_kept_reasons[reason];
    const char *owner = dc_json_annotation(volume, DC_ANNOTATION_KEPT_FOR);
    dc_autofree char *command = dc_kept_volume_command(volume, reason);
    dc_autofree char *message =
        dc_asprintf("PV %s%s%s is kept because %s", dc_name(volume), owner ? " of PVC " : "",
                    owner ? owner : "", text->cause);

    return json_pack("{ss ss* ss ss ss ss}", "name", dc_name(volume), "pvc", owner, "reason",
                     text->name, "message", message, "remedy", text->remedy, "command",
                     command);
}

/* Describe each kept PV. Returns a new array, or NULL if out of memory. */
static json_t *describe_kept_volumes(const json_t *volumes, const char *volumes_ns)
{
    dc_autojson json_t *items = json_array();
    enum dc_kept_reason reason;
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume)
        if (dc_volume_is_kept(volume, volumes_ns, &reason) &&
            json_array_append_new(items, describe_volume(volume, reason)) != 0)
            return NULL;
    return dc_steal(items);
}

int cli_list_kept_volumes(struct cli_session *s, json_t **ret, struct dc_err *err)
{
    const struct dc_kube_request list_volumes = {.ref.kind = DC_KUBE_PV};
    const struct dc_kube_request list_controllers = {.ref.kind = DC_KUBE_DEPLOYMENT,
                                                     .label_selector = CLI_CONTROLLER_SELECTOR};
    dc_autojson json_t *volumes = NULL, *controllers = NULL;
    struct dc_err ignored = {0};

    if (cli_list(s, &list_volumes, &volumes, err) != DC_KUBE_DONE) {
        if (err->kind == DC_CANCELLED)
            return -1;
        cli_notify(s, "kept PVs are not shown: %s", err->msg);
        dc_err_clear(err);
        return 0;
    }
    (void)cli_list(s, &list_controllers, &controllers, &ignored);
    *ret = describe_kept_volumes(volumes, cli_get_volumes_ns(json_array_get(controllers, 0)));
    return *ret ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "status");
}

void cli_format_kept_volumes(const struct cli_text *how, const json_t *items,
                             struct dc_buf *out)
{
    const json_t *item;
    size_t i;

    json_array_foreach (items, i, item) {
        dc_autofree char *text =
            dc_asprintf("%s. %s:", dc_json_str(item, "message"), dc_json_str(item, "remedy"));

        (void)dc_buf_adds(out, "\n");
        cli_text_wrap(out, text ? text : "", 0, how->columns);
        /* Do not wrap the command, so that it can be copied. */
        cli_text_wrap(out, dc_json_text_or_empty(item, "command"), INDENT, 0);
    }
}

void cli_check_kept_volumes(const struct cli_observation *s, struct cli_findings *f)
{
    const json_t *item;
    size_t i;

    if (!cli_check_response(&s->list[CLI_VOLUMES], "volumes", "PVs", "", f))
        return;
    dc_autojson json_t *items = describe_kept_volumes(s->list[CLI_VOLUMES].body, s->volumes_ns);
    if (!items)
        cli_add_finding(f, CLI_SKIPPED, "volumes", NULL, "out of memory");
    else if (json_array_size(items) == 0)
        cli_add_finding(f, CLI_OK, "volumes", NULL, "no PV waits for an administrator");
    json_array_foreach (items, i, item) {
        dc_autofree char *advice =
            dc_asprintf("%s: %s", dc_json_str(item, "remedy"), dc_json_str(item, "command"));

        if (i == MAX_FINDINGS) {
            cli_add_finding(f, CLI_NOTE, "volumes", "run decant status -A to list them",
                            "%zu PVs are kept in total", json_array_size(items));
            break;
        }
        /* Every restore keeps its old PVs for a while, so that it can be undone. */
        const bool is_routine =
            dc_json_text_is(item, "reason", dc_kept_reasons[DC_KEPT_REPLACED].name);

        cli_add_finding(f, is_routine ? CLI_OK : CLI_NOTE, "volumes",
                        is_routine ? NULL : advice, "%s", dc_json_str(item, "message"));
    }
}
