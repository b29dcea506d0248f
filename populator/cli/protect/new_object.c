// SPDX-License-Identifier: Apache-2.0
/* cli/protect/new_object.c - the name and manifest of a new snapshot or restore. */
#include "cli/protect/new_object.h"

#include <stdio.h>
#include <time.h>

const char *cli_make_timestamped_name(const char *from, int64_t now_ms,
                                      char ret[CLI_NEW_NAME_SIZE])
{
    const time_t now = (time_t)(now_ms / 1000);
    char text[32] = "";
    struct tm tm;

    if (gmtime_r(&now, &tm))
        (void)strftime(text, sizeof text, "%Y%m%d-%H%M%S", &tm);
    (void)snprintf(ret, CLI_NEW_NAME_SIZE, "%.200s-%s", from, text);
    return ret;
}

json_t *cli_make_object(enum dc_kube_kind kind, const char *ns, const char *name, json_t *spec)
{
    const struct dc_kube_resource *r = dc_kube_resource(kind);

    return json_pack("{ss ss s{ss ss} so}", "apiVersion", r->api_version, "kind", r->kind,
                     "metadata", "name", name, "namespace", ns, "spec", spec);
}
