// SPDX-License-Identifier: Apache-2.0
/* cli/doctor/check_schedules.c - finds schedules that depend on an upgrade exception. */
#include "cli/doctor/check.h"

#include "base/num.h"
#include "cli/common/wait.h"
#include "kube/object.h"
#include "shared/volumes/upgrade_exception.h"

static void check_kind(struct cli_session *session, enum dc_kube_kind kind,
                       struct cli_findings *f)
{
    static const char *const types[] = {DC_EXCEPTION_CONDITIONS};
    const struct dc_kube_request list = {.ref.kind = kind};
    dc_autojson json_t *objects = NULL;
    const json_t *object;
    size_t i;

    /* Other checks report a missing CRD. */
    (void)cli_list(session, &list, &objects, &(struct dc_err){0});
    json_array_foreach (objects, i, object)
        for (size_t k = 0; k < DC_LEN(types); k++) {
            const json_t *condition = dc_json_condition(object, types[k]);

            if (condition)
                cli_add_finding(
                    f, CLI_NOTE, "schedules", "see deploy/docs/tasks/upgrade-exceptions.md",
                    "%s %s/%s has the condition %s: %s", dc_kube_resource(kind)->kind,
                    dc_namespace(object), dc_name(object), types[k],
                    dc_json_text_or_empty(condition, "message"));
        }
}

void cli_check_upgrade_exceptions(struct cli_session *session, struct cli_findings *f)
{
    check_kind(session, DC_KUBE_WORKLOADSNAPSHOT, f);
    check_kind(session, DC_KUBE_VOLUMEEXPORT, f);
}
