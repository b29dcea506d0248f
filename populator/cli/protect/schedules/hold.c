// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/schedules/hold.c - decant hold: protects a snapshot or backup from deletion,
 * through spec.hold of a WorkloadSnapshot or spec.holds of a VolumeExport.
 */
#include "cli/commands.h"

#include <stdio.h>
#include <string.h>

#include "cli/common/backup_names.h"
#include "cli/common/object_name.h"
#include "snapshots/holds.h"

#define MAX_TRIES 5 /* Maximum attempts when the update conflicts with another writer. */
#define TEXT_SIZE 640

struct hold {
    struct cli_session session;
    const char *ns, *name;
    bool release;
};

json_t *cli_holds_make(const json_t *export, const char *backup, bool release)
{
    dc_autojson json_t *holds = json_array();
    json_t *name;
    size_t i;

    json_array_foreach (dc_json_at(export, "spec.holds"), i, name)
        if (strcmp(json_string_value(name), backup) != 0)
            (void)json_array_append(holds, name);
    return release || json_array_append_new(holds, json_string(backup)) == 0 ? dc_steal(holds)
                                                                             : NULL;
}

static enum dc_kube_answer hold_snapshot(struct hold *h, struct dc_err *err)
{
    const struct dc_kube_request get = {
        .verb = DC_KUBE_GET, .ref = {DC_KUBE_WORKLOADSNAPSHOT, h->ns, h->name, NULL}};
    dc_autojson json_t *snapshot = NULL;
    const enum dc_kube_answer answer = cli_send_request(&h->session, &get, &snapshot, err);

    if (answer != DC_KUBE_DONE)
        return answer;
    if (dc_json_is_deleting(snapshot)) {
        (void)dc_fail(err, DC_NOT_FOUND, 0, "WorkloadSnapshot %s is being deleted", h->name);
        return DC_KUBE_NOT_FOUND;
    }
    if (!h->release && dc_json_text_is(snapshot, "status.copy.phase", "Stored")) {
        (void)dc_fail(err, DC_NOT_FOUND, 0,
                      "the data of this snapshot is only in the bucket. Hold backup/%s instead",
                      h->name);
        return DC_KUBE_NOT_FOUND;
    }
    return cli_set_spec(&h->session, DC_KUBE_WORKLOADSNAPSHOT, snapshot, "hold",
                        json_boolean(!h->release), err);
}

static const json_t *find_backup(const struct hold *h, const json_t *export)
{
    return dc_json_find(dc_json_at(export, "status.snapshots"), "name", h->name);
}

static enum dc_kube_answer list_exports(struct hold *h, json_t **ret, struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_VOLUMEEXPORT, .ns = h->ns}};

    return cli_list(&h->session, &list, ret, err);
}

static enum dc_kube_answer fail_backup_not_found(const struct hold *h, struct dc_err *err)
{
    (void)dc_fail(
        err, DC_NOT_FOUND, 0,
        "no VolumeExport in namespace %s has a backup %s. If a removed schedule stored it, it "
        "must be adopted first. To list the backups, run: kubectl decant backups list %s",
        h->ns, h->name, h->session.kubectl_options);
    return DC_KUBE_NOT_FOUND;
}

/*
 * Update spec.holds of each VolumeExport that has the backup. A hold can also be released if
 * its backup is gone.
 */
static enum dc_kube_answer hold_backup(struct hold *h, struct dc_err *err)
{
    dc_autojson json_t *exports = NULL;
    enum dc_kube_answer answer = list_exports(h, &exports, err);
    size_t found = 0;

    for (size_t i = 0; i < json_array_size(exports) && answer == DC_KUBE_DONE; i++) {
        const json_t *export = json_array_get(exports, i);
        dc_autojson json_t *holds = cli_holds_make(export, h->name, h->release);

        if (!find_backup(h, export) &&
            json_array_size(holds) >= json_array_size(dc_json_at(export, "spec.holds")))
            continue;
        found++;
        answer = cli_set_spec(&h->session, DC_KUBE_VOLUMEEXPORT, export, "holds",
                              dc_steal(holds), err);
        if (answer == DC_KUBE_DONE)
            cli_notify(&h->session, "VolumeExport %s updated",
                       dc_json_text_or_empty(export, "metadata.name"));
    }
    return answer == DC_KUBE_DONE && found == 0 ? fail_backup_not_found(h, err) : answer;
}

/*
 * Check the hold in the status of each VolumeExport. Sets *ret_waits if a bucket does not
 * reflect the change yet.
 */
static int check_hold_status(struct hold *h, bool *ret_waits, struct dc_err *err)
{
    dc_autojson json_t *exports = NULL;
    const json_t *export;
    size_t i, found = 0;

    *ret_waits = false;
    if (list_exports(h, &exports, err) != DC_KUBE_DONE)
        return -1;
    json_array_foreach (exports, i, export) {
        const json_t *backup = find_backup(h, export);

        if (!backup)
            continue;
        found++;
        if (h->release && dc_json_text_is(backup, "hold", "Foreign"))
            return dc_fail(err, DC_EXISTS, 0,
                           "backup %s is held directly in the bucket. Remove its legal hold, "
                           "or the object .decant-hold under its prefix",
                           h->name);
        if (!h->release && dc_json_text_is(backup, "hold", "Incomplete"))
            return dc_fail(err, DC_NOT_FOUND, 0,
                           "objects of backup %s were deleted; hold another backup", h->name);
        *ret_waits |= h->release ? dc_json_str(backup, "hold") != NULL
                                 : !dc_json_text_is(backup, "hold", "Marked");
    }
    if (found > 0 || h->release)
        return 0;
    (void)fail_backup_not_found(h, err);
    return -1;
}

static enum cli_progress check_hold(void *arg, struct dc_buf *state, struct dc_err *err)
{
    bool waits;

    if (check_hold_status(arg, &waits, err) != 0)
        return CLI_FAILED;
    (void)dc_buf_adds(state, "waiting for the VolumeExport to record the change in the bucket");
    return waits ? CLI_WAITS : CLI_DONE;
}

static int change_hold(struct hold *h, bool is_backup, struct dc_err *err)
{
    enum dc_kube_answer answer = DC_KUBE_CONFLICT;

    for (int i = 0; i < MAX_TRIES && answer == DC_KUBE_CONFLICT; i++) {
        dc_err_clear(err);
        answer = is_backup ? hold_backup(h, err) : hold_snapshot(h, err);
    }
    return answer == DC_KUBE_DONE ? 0 : -1;
}

/* The controller detaches the data of a held snapshot from it, so that nothing deletes it. */
static enum cli_progress check_snapshot_hold(void *arg, struct dc_buf *state,
                                             struct dc_err *err)
{
    struct hold *h = arg;
    dc_autojson json_t *snapshot = NULL;

    if (cli_get_optional(&h->session, DC_KUBE_WORKLOADSNAPSHOT, h->name, &snapshot, err) != 0)
        return CLI_FAILED;
    if (!snapshot && h->release)
        return CLI_DONE;
    if (!snapshot) {
        (void)dc_fail(err, DC_NOT_FOUND, 0, "WorkloadSnapshot %s was deleted", h->name);
        return CLI_FAILED;
    }
    cli_describe_step(state, "waiting for the controller");
    return dc_ws_is_hold_settled(snapshot) ? CLI_DONE : CLI_WAITS;
}

static int await_hold(struct hold *h, bool is_backup, struct dc_err *err)
{
    const char *type = is_backup ? "backup" : "snapshot";

    if (h->session.settings->no_wait) {
        cli_notify(&h->session, CLI_UNFINISHED "kubectl decant hold %s/%s%s %s", type, h->name,
                   h->release ? " --release" : "", h->session.kubectl_options);
        return 0;
    }
    cli_set_interrupt_message(&h->session,
                              "Decant keeps trying to apply the change. To revert it:\n  "
                              "kubectl decant hold %s/%s%s %s\n",
                              type, h->name, h->release ? "" : " --release",
                              h->session.kubectl_options);
    return cli_wait(&h->session, is_backup ? check_hold : check_snapshot_hold, h, 0, err) ==
                   CLI_DONE
               ? 0
               : -1;
}

static enum cli_progress check_hold_adopted(void *arg, struct dc_buf *state, struct dc_err *err)
{
    struct hold *h = arg;
    dc_autojson json_t *exports = NULL;
    const json_t *export;
    size_t i;

    if (list_exports(h, &exports, err) != DC_KUBE_DONE)
        return CLI_FAILED;
    (void)dc_buf_adds(state, "waiting for the VolumeExport to take over the hold");
    json_array_foreach (exports, i, export)
        if (dc_json_text_is(find_backup(h, export), "hold", "Foreign") ||
            (!h->release && dc_json_text_is(find_backup(h, export), "hold", "Pending")))
            return CLI_WAITS;
    return CLI_DONE;
}

/*
 * If a hold exists only in the bucket, as after a recovery, add it to spec.holds first. A
 * VolumeExport releases a hold only when it sees it removed from that list.
 */
static int adopt_hold(struct hold *h, struct dc_err *err)
{
    dc_autobuf struct dc_buf state = DC_BUF(TEXT_SIZE);

    if (check_hold_adopted(h, &state, err) != CLI_WAITS)
        return err->kind == DC_OK ? 0 : -1;
    h->release = false;
    cli_set_interrupt_message(&h->session,
                              "The backup is still held. Run the same command again.\n");
    if (change_hold(h, true, err) != 0)
        return -1;
    (void)cli_wait(&h->session, check_hold_adopted, h, 0, err);
    h->release = true;
    return err->kind == DC_OK ? 0 : -1;
}

enum copy_exit cli_hold(const struct cli_settings *settings)
{
    const char *what = settings->object, *slash = strchr(what, '/');
    bool is_backup = cli_strip_backup_prefix(what) != what;
    struct hold h = {.name = slash ? slash + 1 : what, .release = settings->release};
    struct dc_err err = {0};
    char text[TEXT_SIZE];

    if (!h.name[0] ||
        (!is_backup && cli_strip_kind(what, DC_KUBE_WORKLOADSNAPSHOT) != h.name)) {
        fprintf(stderr,
                "decant hold: \"%s\" cannot be used; expected snapshot/NAME or backup/NAME\n",
                what);
        return COPY_EXIT_USAGE;
    }
    int rc = cli_session_open(&h.session, settings, &err);
    h.ns = settings->ns ? settings->ns : h.session.config.ns;
    if (rc == 0 && !slash) {
        dc_autojson json_t *matches = NULL;

        rc = cli_resolve_backups(&h.session, what, &matches, &err);
        is_backup = dc_json_find(matches, "backup", what) != NULL;
    }
    (void)snprintf(text, sizeof text, "%s/%s is %s%s", is_backup ? "backup" : "snapshot",
                   h.name, settings->no_wait ? "being " : "", h.release ? "released" : "held");
    if (rc == 0 && is_backup && h.release)
        rc = adopt_hold(&h, &err);
    if (rc == 0)
        rc = change_hold(&h, is_backup, &err);
    if (rc == 0)
        rc = await_hold(&h, is_backup, &err);
    if (rc == 0)
        (void)cli_print_result(settings->output, h.name, text, &err);
    return cli_finish(&h.session, COPY_EXIT_OK, &err);
}
