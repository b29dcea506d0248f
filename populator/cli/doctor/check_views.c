// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/check_views.c - finds users' PVCs that earlier versions populated with a read-only
 * view of a snapshot (see runtime/storage/views.h).
 */
#include "cli/doctor/check.h"

#include <string.h>

#include "base/text/text_list.h"
#include "kube/object.h"
#include "runtime/storage/snapshot_trust.h"
#include "runtime/storage/traits.h"
#include "runtime/storage/views.h"

#define CEPHFS_PATH "spec.csi.volumeAttributes.subvolumePath"
#define ADVICE                                                 \
    "delete the PVC and create it again from its source; see " \
    "deploy/docs/reference/storage.md#cephfs"

/* The path of a CephFS view is the beginning of its source's path. */
static bool has_source(const struct cli_observation *s, const json_t *view)
{
    const char *prefix = dc_json_text_or_empty(view, CEPHFS_PATH);
    const json_t *volume;
    size_t i;

    json_array_foreach (s->list[CLI_VOLUMES].body, i, volume) {
        const char *path = dc_json_text_or_empty(volume, CEPHFS_PATH);

        if (prefix[0] && strlen(path) > strlen(prefix) &&
            strncmp(path, prefix, strlen(prefix)) == 0)
            return true;
    }
    return false;
}

static bool was_restored_by_driver(const struct cli_observation *s, const json_t *volume)
{
    const char *uid = dc_json_text_or_empty(volume, "spec.claimRef.uid");
    const json_t *population;
    size_t i;

    json_array_foreach (s->list[CLI_POPULATIONS].body, i, population)
        if (dc_json_find(dc_json_at(population, "metadata.ownerReferences"), "uid", uid))
            return dc_json_text_is(population, "status.strategy", "csi");
    return false;
}

/*
 * Guess whether a PV of a driver other than CephFS mounts a snapshot in place, which such a PV
 * does not show. A writable restore would have DC_ANNOTATION_NOT_PRESERVED.
 */
static bool is_probable_view(const struct cli_observation *s, const json_t *volume)
{
    const json_t *modes = dc_json_at(volume, "spec.accessModes");
    const json_t *class = dc_json_find(s->list[CLI_CLASSES].body, "metadata.name",
                                       dc_json_text_or_empty(volume, "spec.storageClassName"));
    const struct dc_storage_traits traits =
        dc_volume_traits(volume, class, s->list[CLI_DRIVERS].body);

    return json_array_size(modes) == 1 && dc_json_strings_contain(modes, "ReadOnlyMany") &&
           !dc_json_at(volume, CEPHFS_PATH) &&
           !dc_json_annotation(volume, DC_ANNOTATION_NOT_PRESERVED) &&
           dc_should_read_through_view(&traits, true) && was_restored_by_driver(s, volume);
}

void cli_check_views(const struct cli_observation *s, struct cli_findings *f)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (s->list[CLI_VOLUMES].body, i, volume) {
        const char *ns = dc_json_text_or_empty(volume, "spec.claimRef.namespace");
        const char *name = dc_json_text_or_empty(volume, "spec.claimRef.name");

        if (!dc_json_text_is(volume, "status.phase", "Bound") ||
            strcmp(ns, s->volumes_ns) == 0 || dc_json_annotation(volume, DC_ANNOTATION_VIEW_OF))
            continue;
        if (dc_is_view(volume) && !has_source(s, volume))
            cli_add_finding(f, CLI_WRONG, "volumes", ADVICE,
                            "PVC %s/%s is a read-only view of a deleted volume. Its pods can "
                            "see other namespaces' files instead of its own",
                            ns, name);
        else if (dc_is_view(volume) || is_probable_view(s, volume))
            cli_add_finding(
                f, CLI_NOTE, "volumes", ADVICE,
                "PVC %s/%s %s a read-only view of a snapshot. A view cannot be snapshotted, "
                "and can show other volumes' files once its source volume is deleted",
                ns, name, dc_is_view(volume) ? "is" : "is probably");
    }
}
