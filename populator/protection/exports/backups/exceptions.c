// SPDX-License-Identifier: Apache-2.0
/* exports/backups/exceptions.c - tests a schedule's destination, and reports its exceptions. */
#include "exports/backups/exceptions.h"

#include <stdio.h>

#include "base/num.h"
#include "exports/backups/backup_list.h"
#include "shared/volumes/upgrade_exception.h"

void dc_ex_report_exceptions(struct dc_view *v, const json_t *export, const json_t *child,
                             struct dc_outcome *out)
{
    const json_t *stored = dc_ex_has_stored(child) ? child : NULL;
    const struct dc_exception_findings findings = {
        .volumes = dc_json_at(stored, "status.servers"),
        .run =
            json_array_size(dc_json_at(stored, "status.push.missingVolumes")) ? NULL : stored};

    dc_report_upgrade_exceptions(v, export, &findings, out);
}
