// SPDX-License-Identifier: Apache-2.0
/* cli/snapshots.c - decant snapshots: snapshots of workloads, and whether they can be restored. */
#include <stdio.h>

#include "base/clock.h"
#include "cli/claim_list.h"
#include "cli/cluster_session.h"
#include "cli/commands.h"
#include "cli/snapshot_list.h"

#define PAGE_MAX (16u << 20)

static int print_text(const json_t *snapshots, const json_t *exports, const char *ns,
                      struct dc_err *err)
{
    dc_autobuf struct dc_buf page = DC_BUF(PAGE_MAX);
    struct ctl_text how = {.namespaces = !ns};

    ctl_terminal(&how.columns, &how.lines);
    if (json_array_size(snapshots) > 0)
        ctl_snapshots_table(&how, snapshots, exports, dc_clock_wall_ms(), &page);
    else if (ns)
        (void)dc_buf_addf(&page, "namespace %s has no WorkloadSnapshot\n", ns);
    else
        (void)dc_buf_adds(&page, "there is no WorkloadSnapshot\n");
    return page.failed ? dc_fail(err, DC_NO_MEMORY, 0, "snapshots") : ctl_print(page.data, err);
}

static int print_json(const json_t *snapshots, const json_t *exports, struct dc_err *err)
{
    dc_autojson json_t *all = ctl_snapshots_json(snapshots, exports, dc_clock_wall_ms());
    dc_autofree char *text = all ? dc_json_text(all) : NULL;
    dc_autofree char *line = text ? dc_asprintf("%s\n", text) : NULL;

    return line ? ctl_print(line, err) : dc_fail(err, DC_NO_MEMORY, 0, "snapshots");
}

/* NULL: they cannot be listed. The snapshots are shown all the same. */
static json_t *list_exports(struct ctl_session *s, const char *ns)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_VOLUMEEXPORT, .ns = ns}};
    dc_autojson json_t *exports = NULL;
    struct dc_err err = {0};
    const enum dc_kube_answer answer = ctl_list(s, &list, &exports, &err);

    if (answer != DC_KUBE_DONE && answer != DC_KUBE_NOT_FOUND)
        fprintf(stderr, "decant snapshots: backups are not shown: %s\n", err.msg);
    return answer == DC_KUBE_DONE ? dc_steal(exports) : NULL;
}

static int print_snapshots(struct ctl_session *s, const char *ns, unsigned output,
                           struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {.kind = DC_KUBE_WORKLOADSNAPSHOT, .ns = ns}};
    dc_autojson json_t *snapshots = NULL;
    enum dc_kube_answer answer = ctl_list(s, &list, &snapshots, err);

    if (answer == DC_KUBE_NOT_FOUND) {
        dc_err_clear(err);
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "this cluster does not serve WorkloadSnapshots; install deploy/crds");
    }
    if (answer != DC_KUBE_DONE)
        return -1;
    dc_autojson json_t *exports = list_exports(s, ns);
    return output == CTL_OUTPUT_JSON ? print_json(snapshots, exports, err)
                                     : print_text(snapshots, exports, ns, err);
}

enum cli_exit ctl_snapshots(const struct ctl_settings *settings)
{
    struct ctl_session s = {0};
    struct dc_err err = {0};

    if (settings->everywhere && settings->ns) {
        fprintf(stderr, "decant snapshots: --all-namespaces does not go with --namespace\n");
        return CLI_USAGE;
    }
    if (ctl_session_open(&s, settings, &err) == 0) {
        const char *ns = settings->ns ? settings->ns : s.config.ns;

        (void)print_snapshots(&s, settings->everywhere ? NULL : ns, settings->output, &err);
    }
    ctl_session_close(&s);
    if (err.kind == DC_OK)
        return CLI_OK;
    fprintf(stderr, "decant snapshots: %s\n", err.msg);
    return ctl_exit_of(&err);
}
