// SPDX-License-Identifier: Apache-2.0
/* datasources/objects.c - see objects.h. */
#include "datasources/objects.h"

#include <string.h>

#include "runtime/condition.h"
#include "runtime/names.h"

static json_t *make_source(const struct dc_ds_ref *origin)
{
    if (origin->kind == DC_DS_NOTHING)
        return json_object();
    return json_pack("{s{ss ss}}", origin->kind == DC_DS_CLAIM ? "pvc" : "snapshot",
                     "namespace", origin->ns, "name", origin->name);
}

json_t *dc_ds_status_make(const struct dc_ds_plan *plan, const json_t *previous,
                          const char *now)
{
    return json_pack("{so s[o]}", "source", make_source(&plan->origin), "conditions",
                     dc_condition_make("Ready", plan->ready, plan->reason, plan->message,
                                       json_object_get(previous, "conditions"), now));
}

bool dc_ds_is_for_clients(const char *label)
{
    static const char domain[] = "kubevirt.io";
    const size_t length = strlen(domain), prefix = strcspn(label, "/");

    if (label[prefix] != '/' || prefix < length ||
        strncmp(label + prefix - length, domain, length) != 0)
        return false;
    return (prefix == length || label[prefix - length - 1] == '.') &&
           strcmp(label, DC_DS_LABEL_CRON) != 0 &&
           strncmp(label, DC_PREFIX, strlen(DC_PREFIX)) != 0;
}

json_t *dc_ds_labels_make(const json_t *datasource, const json_t *origin)
{
    dc_autojson json_t *missing = json_object();
    const char *label;
    json_t *value;

    json_object_foreach (dc_json_at(origin, "metadata.labels"), label, value) {
        const char *has = dc_json_label(datasource, label);

        if (dc_ds_is_for_clients(label) && (!has || strcmp(has, json_string_value(value)) != 0))
            (void)json_object_set(missing, label, value);
    }
    return json_object_size(missing) > 0 ? json_incref(missing) : NULL;
}
