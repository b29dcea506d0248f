// SPDX-License-Identifier: Apache-2.0
/* restores/move_command.c - turns the spec of a move into the options of decant move. */
#include "restores/move_command.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "restores/repeats.h"
#include "schedules/snapshot_losses.h"

static void add_option(struct dc_buf *command, const char *option, const char *value)
{
    if (value)
        (void)dc_buf_addf(command, " --%s %s", option, value);
}

/* Writes the options that describe the new volumes. Returns false if there are no such. */
static bool add_destination(struct dc_buf *command, const json_t *spec)
{
    const json_t *modes = dc_json_at(spec, "move.accessModes");
    const char *size = dc_json_str(spec, "move.size");
    const size_t len = command->len;

    add_option(command, "storage-class", dc_json_str(spec, "storageClassName"));
    if (size && (strchr(size, '.') || !strchr(size, 'i')))
        (void)dc_buf_addf(command, " --size %" PRIu64, dc_json_quantity(spec, "move.size"));
    else
        add_option(command, "size", size);
    add_option(command, "node", dc_json_str(spec, "move.nodeName"));
    add_option(command, "access-mode", json_string_value(json_array_get(modes, 0)));
    return command->len > len && json_array_size(modes) <= 1;
}

bool dc_wr_format_move_command(const json_t *restore, unsigned losses, struct dc_buf *command)
{
    const json_t *spec = json_object_get(restore, "spec"), *claim;
    const char *name = dc_json_str(spec, "target.name");
    enum dc_kube_kind kind;
    const bool is_workload = dc_wr_get_workload_kind(restore, &kind);
    char names[DC_LOSSES_TEXT];
    size_t i;

    if (!name)
        return false;
    (void)dc_buf_adds(command, "kubectl decant move ");
    for (const char *at = is_workload ? dc_kube_resource(kind)->kind : "pvc"; *at; at++)
        (void)dc_buf_addf(command, "%c", tolower((unsigned char)*at));
    (void)dc_buf_addf(command, "/%s", name);
    json_array_foreach (is_workload ? json_object_get(spec, "claimNames") : NULL, i, claim)
        add_option(command, "pvc", json_string_value(claim));
    if (!add_destination(command, spec))
        return false;
    if (dc_json_text_is(spec, "targetReadinessPolicy", "StopTarget"))
        (void)dc_buf_adds(command, " --stop");
    losses |= dc_losses_from_json(json_object_get(spec, "acceptedLosses"));
    add_option(command, "accept-loss", losses ? dc_losses_format(losses, names) : NULL);
    /* Without a name, the command leaves PVCs alone that are at the destination. */
    if (dc_wr_is_copied_again(json_array_get(dc_json_at(restore, "status.volumes"), 0)))
        add_option(command, "name", dc_name(restore));
    return !command->failed;
}
