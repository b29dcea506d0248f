// SPDX-License-Identifier: Apache-2.0
/*
 * workload_parts - what a snapshot takes, leaves out and refers to, of the workload on its
 * standard input, as JSON.
 */
#include <stdio.h>

#include "workloads/workload.h"

int main(void)
{
    dc_autojson json_t *workload = json_loadf(stdin, 0, NULL), *claims = json_array();
    dc_autojson json_t *source = json_pack("{sO}", "kind", json_object_get(workload, "kind"));
    DC_AUTO(dc_workload_volumes_done) struct dc_workload_volumes found = {0};

    if (!source)
        return 1;
    dc_workload_find_volumes(source, workload, claims, &found);
    dc_autojson json_t *parts =
        json_pack("{sO sO so}", "claims", found.claims, "excluded", found.excluded,
                  "references", dc_workload_find_all_references(workload));
    return json_dumpf(parts, stdout, 0) == 0 ? 0 : 1;
}
