// SPDX-License-Identifier: Apache-2.0
/* cli/protect/restores/move_in_parts.c - what happens before and after each part of a move. */
#include "cli/protect/restores/move_in_parts.h"

#include <string.h>

#include "base/num.h"
#include "cli/common/manifests.h"
#include "cli/common/wait.h"
#include "cli/protect/operation.h"
#include "kube/object.h"
#include "restores/move_command.h"
#include "restores/objects.h"
#include "workloads/groups.h"
#include "workloads/lock.h"

#define TEXT_MAX 1800

/* --- Before the next part --- */

struct next_part {
    struct cli_session *session;
    const json_t *move;
};

static bool is_given_up(const json_t *other, const json_t *move)
{
    return dc_json_at(other, "spec.move") &&
           (dc_json_is_deleting(other) || dc_json_text_is(other, "status.phase", "Failed")) &&
           dc_json_text_is(other, "spec.target.kind",
                           dc_json_text_or_empty(move, "spec.target.kind")) &&
           dc_json_text_is(other, "spec.target.name",
                           dc_json_text_or_empty(move, "spec.target.name"));
}

/* Without its finalizer, a move has nothing left to do. */
static bool is_in_the_way(const json_t *other, const json_t *move)
{
    if (!is_given_up(other, move))
        return false;
    if (dc_json_is_deleting(other) && dc_json_text_is(other, "metadata.name", dc_name(move)))
        return true;
    return dc_lock_is_held(other) && dc_json_at(other, "metadata.finalizers");
}

static enum cli_progress check_ending_moves(void *arg, struct dc_buf *state, struct dc_err *err)
{
    const struct next_part *next = arg;
    dc_autojson json_t *restores = cli_try_list(next->session, DC_KUBE_WORKLOADRESTORE);
    const json_t *other;
    size_t i;

    (void)err;
    json_array_foreach (restores, i, other) {
        if (!is_in_the_way(other, next->move))
            continue;
        (void)dc_buf_addf(state, "waiting for WorkloadRestore %s to end", dc_name(other));
        return CLI_WAITS;
    }
    return CLI_DONE;
}

int cli_await_ending_moves(struct cli_session *s, const json_t *move, struct dc_err *err)
{
    struct next_part next = {s, move};

    return s->settings->dry_run || cli_wait(s, check_ending_moves, &next, 0, err) == CLI_DONE
               ? 0
               : -1;
}

/* Its undo snapshot outlives it. */
int cli_remove_failed_move(struct cli_session *s, const json_t *move, struct dc_err *err)
{
    dc_autojson json_t *earlier = NULL;

    if (!s->settings->name || s->settings->dry_run ||
        cli_get(s, DC_KUBE_WORKLOADRESTORE, dc_name(move), &earlier, &(struct dc_err){0}) !=
            DC_KUBE_DONE ||
        !is_given_up(earlier, move))
        return 0;
    cli_notify(s, "replacing WorkloadRestore %s, which has failed", dc_name(move));
    /* The failed move stays if the API server would reject the new one for another reason. */
    dc_autojson json_t *unnamed = json_deep_copy(move);
    json_t *metadata = json_object_get(unnamed, "metadata");

    (void)json_object_del(metadata, "name");
    (void)dc_json_put(metadata, "generateName", json_string("move-"));
    if (cli_validate_manifest(s, (struct cli_manifest){DC_KUBE_WORKLOADRESTORE, unnamed},
                              err) != 0 ||
        cli_delete_object(s, DC_KUBE_WORKLOADRESTORE, earlier, err) != 0)
        return -1;
    return cli_await_ending_moves(s, move, err);
}

/* --- After a part --- */

static void add_name(struct dc_buf *list, const char *name)
{
    (void)dc_buf_addf(list, "%s%s", list->len > 0 ? ", " : "", name);
}

/* A move labels its new PVCs and its undo snapshot with its UID. */
static bool keeps_old_volume(const json_t *snapshot, const json_t *names, const json_t *claims)
{
    const char *uid = dc_json_label(snapshot, DC_WR_LABEL_UID);
    const json_t *name;
    size_t i;

    if (!uid || !dc_json_at(snapshot, "spec.undo") || dc_json_is_deleting(snapshot))
        return false;
    json_array_foreach (names, i, name) {
        const char *creator = dc_json_label(
            dc_json_find(claims, "metadata.name", json_string_value(name)), DC_WR_LABEL_UID);

        if (creator && strcmp(creator, uid) == 0)
            return true;
    }
    return false;
}

json_t *cli_find_earlier_parts(struct cli_session *s, const json_t *move)
{
    const json_t *names = dc_json_at(move, "status.alreadyMoved");

    if (!names)
        return NULL;
    dc_autojson json_t *claims = cli_try_list(s, DC_KUBE_PVC);
    json_t *snapshots = cli_try_list(s, DC_KUBE_WORKLOADSNAPSHOT);

    for (size_t i = json_array_size(snapshots); i-- > 0;)
        if (!keeps_old_volume(json_array_get(snapshots, i), names, claims))
            (void)json_array_remove(snapshots, i);
    return snapshots;
}

void cli_advise_on_earlier_parts(const struct cli_session *s, const json_t *snapshots)
{
    const json_t *snapshot, *volume;
    size_t i, k;

    json_array_foreach (snapshots, i, snapshot) {
        dc_autobuf struct dc_buf names = DC_BUF(TEXT_MAX / 2);

        json_array_foreach (dc_json_at(snapshot, "status.volumes"), k, volume)
            add_name(&names, dc_json_text_or_empty(volume, "claimName"));
        cli_notify(s,
                   "an earlier part of the move has replaced PVC %s. To undo that part, run: "
                   "kubectl decant restore %s --stop %s",
                   names.data ? names.data : "", dc_name(snapshot), s->kubectl_options);
    }
}

void cli_report_partial_move(struct cli_session *s, const json_t *move)
{
    const json_t *status = json_object_get(move, "status"), *each;
    dc_autobuf struct dc_buf moved = DC_BUF(TEXT_MAX / 2), left = DC_BUF(TEXT_MAX / 2);
    dc_autobuf struct dc_buf command = DC_BUF(TEXT_MAX);
    size_t i;

    json_array_foreach (json_object_get(status, "alreadyMoved"), i, each)
        add_name(&moved, json_string_value(each));
    json_array_foreach (json_object_get(status, "volumes"), i, each)
        add_name(dc_group_get_turn(status, each) == DC_GROUP_DONE ? &moved : &left,
                 dc_json_text_or_empty(each, "claimName"));
    /* A swap that has failed halfway reports its own remedy. */
    if (!moved.data || !left.data || dc_json_bool(status, "replacing"))
        return;
    cli_notify(s, "moved: %s. Not moved: %s", moved.data, left.data);
    if (dc_wr_format_move_command(move, 0, &command))
        cli_notify(s, "to continue once the problem is solved, run: %s %s", command.data,
                   s->kubectl_options);
    if (dc_group_get_current(status) > 0)
        cli_notify(s, "to go back to the old volumes, run: kubectl decant undo %s --stop %s",
                   dc_name(move), s->kubectl_options);
}
