// SPDX-License-Identifier: Apache-2.0
/* workloads/inline_volumes.c - finds data that a workload keeps outside its PVCs. */
#include "workloads/inline_volumes.h"

#include <string.h>

#include "base/num.h"
#include "base/text/text.h"

/*
 * Whether the path holds the node's configuration, devices, sockets or logs. Most manifests set
 * no type for them.
 */
static bool is_system_path(const char *path)
{
    static const char *const directories[] = {"/boot",
                                              "/dev",
                                              "/etc",
                                              "/lib/modules",
                                              "/proc",
                                              "/run",
                                              "/sys",
                                              "/usr/bin",
                                              "/usr/lib",
                                              "/usr/share/zoneinfo",
                                              "/var/lib/containerd",
                                              "/var/lib/docker",
                                              "/var/lib/kubelet",
                                              "/var/log",
                                              "/var/run"};

    for (size_t i = 0; i < DC_LEN(directories); i++) {
        const size_t len = strlen(directories[i]);

        if (strncmp(path, directories[i], len) == 0 && (!path[len] || path[len] == '/'))
            return true;
    }
    return strcmp(path, "/") == 0 || dc_ends_with(path, ".sock");
}

static bool is_data_directory(const json_t *host_path)
{
    const char *type = dc_json_text_or_empty(host_path, "type");

    return (!type[0] || dc_starts_with(type, "Directory")) &&
           !is_system_path(dc_json_text_or_empty(host_path, "path"));
}

/* Inline CSI volumes are meant to be ephemeral, and gitRepo is an emptyDir. */
static bool can_hold_data(const json_t *volume)
{
    const char *key;
    json_t *source;

    json_object_foreach ((json_t *)volume, key, source)
        if (dc_json_bool(source, "readOnly") || strcmp(key, "csi") == 0 ||
            strcmp(key, "gitRepo") == 0 ||
            (strcmp(key, "hostPath") == 0 && !is_data_directory(source)))
            return false;
    return true;
}

static bool has_writable_mount(const json_t *containers, const char *name)
{
    const json_t *container, *mount;
    size_t i, j;

    json_array_foreach (containers, i, container)
        json_array_foreach (json_object_get(container, "volumeMounts"), j, mount)
            if (dc_json_text_is(mount, "name", name) && !dc_json_bool(mount, "readOnly"))
                return true;
    return false;
}

static bool is_writable_disk(const json_t *disk)
{
    return disk && !json_object_get(disk, "cdrom") && !dc_json_bool(disk, "disk.readonly") &&
           !dc_json_bool(disk, "lun.readonly");
}

bool dc_workload_stores_data_in(const json_t *workload, const char *name)
{
    const json_t *template = dc_json_at(workload, "spec.template");
    const json_t *spec = json_object_get(template ? template : workload, "spec");

    return can_hold_data(dc_json_find(json_object_get(spec, "volumes"), "name", name)) &&
           (has_writable_mount(json_object_get(spec, "containers"), name) ||
            has_writable_mount(json_object_get(spec, "initContainers"), name) ||
            is_writable_disk(
                dc_json_find(dc_json_at(spec, "domain.devices.disks"), "name", name)));
}
