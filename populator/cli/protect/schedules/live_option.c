// SPDX-License-Identifier: Apache-2.0
/* cli/protect/schedules/live_option.c - refuses what a live backup cannot read. */
#include "cli/protect/schedules/live_option.h"

#include "cli/common/object_name.h"
#include "cli/protect/schedules/schedule_options.h"
#include "kube/object.h"
#include "schedules/live_backup.h"

static int refuse_vm(struct dc_err *err)
{
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "--live cannot read the disks of a VM. Use --stop instead");
}

int cli_check_live_source(const char *argument, struct dc_err *err)
{
    enum dc_kube_kind kind;

    return cli_split_workload(argument, &kind) && kind == DC_KUBE_VIRTUALMACHINE
               ? refuse_vm(err)
               : 0;
}

int cli_check_live_pvcs(struct cli_session *s, const json_t *source, struct dc_err *err)
{
    dc_autojson json_t *claims = NULL;
    const json_t *claim;
    size_t i;

    if (cli_list_included_pvcs(s, source, &claims, err) != 0)
        return -1;
    json_array_foreach (claims, i, claim)
        if (dc_explain_no_live_backup(claim))
            return dc_fail(err, DC_UNSUPPORTED, 0, "PVC %s cannot be backed up live: %s",
                           dc_name(claim), dc_explain_no_live_backup(claim));
    return 0;
}

int cli_check_live_schedule(struct cli_session *s, const json_t *schedule, bool has_bucket,
                            struct dc_err *err)
{
    if (dc_json_text_is(schedule, "spec.source.kind", "VirtualMachine"))
        return refuse_vm(err);
    if (!has_bucket)
        return dc_fail(
            err, DC_PRECONDITION, 0,
            "a live backup exists only in a bucket, and schedule %s has none. Remove "
            "it with --remove, and set it up again with --to",
            dc_name(schedule));
    return cli_check_live_pvcs(s, dc_json_at(schedule, "spec.source"), err);
}

json_t *cli_make_live_patch(void)
{
    return json_pack("{ss sn sn sn}", "consistency", "Live", "storageClassName", "rolling",
                     "keep");
}
