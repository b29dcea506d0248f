// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/backup_tool.c - the rules are from Velero's pkg/restore/restore.go, and the
 * order from pkg/cmd/server/config/config.go: storage first, and custom resources by name.
 */
#include "sim/neighbours/backup_tool.h"

#include "base/num.h"

const json_t *sim_back_up_namespace(const char *ns)
{
    static const int kinds[] = {DC_KUBE_SNAPSHOT,        DC_KUBE_PVC,
                                DC_KUBE_SECRET,          DC_KUBE_POD,
                                DC_KUBE_CLONE,           DC_KUBE_IMPORT,
                                DC_KUBE_POPULATION,      SIM_ROLEBINDING,
                                DC_KUBE_UPLOAD,          DC_KUBE_VOLUMEEXPORT,
                                DC_KUBE_WORKLOADRESTORE, DC_KUBE_WORKLOADSNAPSHOT};
    json_t *backup = sim_keep(json_array());

    for (size_t i = 0; i < DC_LEN(kinds); i++)
        sim_each (object, kinds[i], ns)
            if (!dc_json_label(object, "velero.io/exclude-from-backup") &&
                !dc_json_is_deleting(object))
                assert_int_equal(json_array_append_new(backup, json_deep_copy(object)), 0);
    return backup;
}

json_t *sim_strip_object(const json_t *saved)
{
    static const char *const assigned[] = {"uid", "resourceVersion", "generation",
                                           "creationTimestamp", "ownerReferences"};
    json_t *object = sim_keep(json_deep_copy(saved));

    for (size_t i = 0; i < DC_LEN(assigned); i++)
        (void)json_object_del(json_object_get(object, "metadata"), assigned[i]);
    (void)json_object_del(object, "status");
    return object;
}

const json_t *sim_restore_object(json_t *stripped)
{
    if (sim_get(sim_kind(stripped), sim_namespace(stripped), sim_name(stripped)))
        return NULL;
    assert_true(dc_json_put(dc_json_object_at(json_object_get(stripped, "metadata"), "labels"),
                            "velero.io/restore-name", json_string("restore")));
    return sim_create("%s", sim_dump(stripped));
}
