// SPDX-License-Identifier: Apache-2.0
/* cli/protect/space_checks.c - measures a PVC's files while its workload runs. */
#include "cli/protect/space_checks.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "cli/common/wait.h"
#include "cli/protect/operation.h"
#include "kube/get_text.h"
#include "kube/object.h"
#include "kube/pod_exec.h"
#include "runtime/storage/storage_class.h"
#include "workloads/workload.h"

#define POLL_MS 50

/* --- Commands in the workload's pods --- */

struct output {
    bool done;
    char *text;
};

static void store_output(void *arg, int exit_code, const char *text, const struct dc_err *err)
{
    struct output *output = arg;

    output->done = true;
    /* With exit code 1, du reports only what it could read, which is still a lower limit. */
    if (err->kind == DC_OK && exit_code <= 1)
        output->text = strdup(text);
}

/*
 * Runs a command on the PVC's mount path, in the first container that can run it. Returns its
 * output, which the caller frees, or NULL.
 */
static char *run_on_mount(struct cli_session *s, const json_t *pod, const char *claim,
                          const char *const program[3])
{
    const json_t *volume = dc_json_find(dc_json_at(pod, "spec.volumes"),
                                        "persistentVolumeClaim.claimName", claim),
                 *container;
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.containers"), i, container) {
        const json_t *mount = dc_json_find(json_object_get(container, "volumeMounts"), "name",
                                           dc_json_text_or_empty(volume, "name"));
        const char *const command[] = {program[0], program[1], program[2],
                                       dc_json_str(mount, "mountPath"), NULL};
        const struct dc_kube_exec_spec spec = {s->ns, dc_name(pod),
                                               dc_json_str(container, "name"), command, 0};
        struct dc_kube_exec *exec = NULL;
        struct dc_err ignored = {0};
        struct output output = {0};

        if (!mount ||
            dc_kube_exec_start(s->kube, &spec, store_output, &output, &exec, &ignored) != 0)
            continue;
        while (!output.done && cli_pause(s, POLL_MS, &ignored) == 0)
            continue;
        if (!output.done)
            dc_kube_exec_cancel(exec);
        if (output.text)
            return output.text;
    }
    return NULL;
}

static bool has_mounted(const json_t *pod, const char *claim)
{
    return dc_json_text_is(pod, "status.phase", "Running") && dc_ws_pod_uses_pvc(pod, claim);
}

/* How to measure a resource of a file system. Only the du of GNU can count inodes. */
struct resource {
    const char *du[3], *df[3];
    uint64_t unit;
};

static const struct resource space = {{"du", "-sx", "-k"}, {"df", "-P", "-k"}, 1024};
static const struct resource inodes = {{"du", "-sx", "--inodes"}, {"df", "-P", "-i"}, 1};

/* Returns the bytes or inodes that the PVC's files take, or 0 if du cannot run. */
static uint64_t measure_files(struct cli_session *s, const json_t *pod, const char *claim,
                              const struct resource *r)
{
    dc_autofree char *text = run_on_mount(s, pod, claim, r->du);
    uint64_t most = 0;

    for (const char *line = text; line && line[0]; line = strchr(line + 1, '\n')) {
        const uint64_t amount = strtoull(line, NULL, 10) * r->unit;

        most = DC_MAX(most, amount);
    }
    return most;
}

/* In bytes or inodes. All are 0 if df cannot run. */
struct disk {
    uint64_t total, used, available;
};

/* POSIX specifies a header, and then "FILESYSTEM TOTAL USED AVAILABLE PERCENT% PATH". */
static struct disk measure_disk(struct cli_session *s, const json_t *pod, const char *claim,
                                const struct resource *r)
{
    dc_autofree char *text = run_on_mount(s, pod, claim, r->df);
    char *line = text ? strchr(text, '\n') : NULL;
    char *rest = line ? strchr(line, ' ') : NULL;
    uint64_t columns[4] = {0};

    for (size_t i = 0; rest && i < DC_LEN(columns); i++)
        columns[i] = strtoull(rest, &rest, 10);
    if (!rest || rest[0] != '%')
        return (struct disk){0};
    return (struct disk){columns[0] * r->unit, columns[1] * r->unit, columns[2] * r->unit};
}

/* --- Moves --- */

static uint64_t subtract_overhead(const json_t *stats, const json_t *claim)
{
    const uint64_t size = (uint64_t)dc_json_int(stats, "capacityBytes");
    const uint64_t used = (uint64_t)dc_json_int(stats, "usedBytes");
    /* XFS counts space that it reserves for metadata as used. */
    const uint64_t overhead = size / 32 + 32 * DC_MIB;

    /* A file system of another size than the volume is shared, as with NFS. */
    if (size > dc_json_quantity(claim, "status.capacity.storage") ||
        size < dc_json_quantity(claim, "status.capacity.storage") / 4 * 3)
        return 0;
    return used - DC_MIN(used, overhead);
}

/* The fields are from k8s.io/kubelet, pkg/apis/stats/v1alpha1. */
uint64_t cli_estimate_used_bytes(const json_t *summary, const json_t *claim)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (json_object_get(summary, "pods"), i, pod) {
        const json_t *stats =
            dc_json_find(json_object_get(pod, "volume"), "pvcRef.name", dc_name(claim));

        if (dc_json_text_is(stats, "pvcRef.namespace", dc_namespace(claim)))
            return subtract_overhead(stats, claim);
    }
    return 0;
}

/* Needs the permission to get nodes/proxy. Returns 0 without it. */
static uint64_t ask_kubelet(struct cli_session *s, const json_t *pod, const json_t *claim)
{
    dc_autobuf struct dc_buf text = DC_BUF(16 * DC_MIB);
    dc_autojson json_t *summary = NULL;
    struct dc_err ignored = {0};
    char path[320];

    (void)snprintf(path, sizeof path, "/api/v1/nodes/%s/proxy/stats/summary",
                   dc_json_text_or_empty(pod, "spec.nodeName"));
    if (dc_kube_get_text(s->kube, path, &s->interrupted, &text, &ignored) != 0 ||
        dc_json_parse(text.data, text.len, &summary, &ignored) != 0)
        return 0;
    return cli_estimate_used_bytes(summary, claim);
}

/* Even a volume of the same size can be too small, because local-path enforces no sizes. */
int cli_check_fit(struct cli_session *s, const json_t *volume, const struct dc_wr_findings *f,
                  struct dc_err *err)
{
    const char *name = dc_json_text_or_empty(volume, "claimName");
    const json_t *claim = dc_json_find(f->claims, "metadata.name", name);
    const json_t *requests = dc_json_at(volume, "claim.spec.resources.requests"), *pod,
                 *user = NULL;
    const uint64_t size = dc_json_quantity(requests, "storage");
    uint64_t bytes = 0;
    size_t i;

    json_array_foreach (f->pods, i, pod) {
        if (bytes > 0 || !has_mounted(pod, name))
            continue;
        user = pod;
        bytes = measure_files(s, pod, name, &space);
    }
    if (user && bytes == 0 && size < dc_json_quantity(claim, "status.capacity.storage")) {
        bytes = ask_kubelet(s, user, claim);
        if (bytes <= size)
            cli_notify(s,
                       "warning: du cannot run in pod %s, so whether the files of PVC %s fit "
                       "is certain only after the workload has stopped",
                       dc_name(user), name);
    }
    if (bytes <= size)
        return 0;
    return dc_fail(err, DC_PRECONDITION, 0,
                   "the files of PVC %s take at least %lluMi, and do not fit into %s; specify "
                   "a larger --size",
                   name, (unsigned long long)((bytes + DC_MIB - 1) / DC_MIB),
                   dc_json_text_or_empty(requests, "storage"));
}

/* --- Snapshots with --stop --- */

#define CHOOSE_STORAGE ". Choose other storage for the copy with --storage-class"

static bool lacks_csi_driver(const json_t *classes, const json_t *claim)
{
    const char *class = dc_json_text_or_empty(claim, "spec.storageClassName");
    char front[DC_CLASS_NAME_SIZE];

    dc_front_name(class, front);
    return dc_get_real_class_name(dc_json_find(classes, "metadata.name", class)) ||
           dc_get_real_class_name(dc_json_find(classes, "metadata.name", front));
}

static const json_t *find_running_user(const json_t *pods, const char *claim)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (pods, i, pod)
        if (has_mounted(pod, claim))
            return pod;
    return NULL;
}

/* Returns what a copy needs if that exceeds what is available, and otherwise 0. */
static uint64_t measure_excess(struct cli_session *s, const json_t *pod, const json_t *claim,
                               const struct resource *r, struct disk disk)
{
    /* du is slow, and any copy fits on a disk that is at most half full. */
    const uint64_t needed =
        disk.used > disk.available ? measure_files(s, pod, dc_name(claim), r) : 0;

    return needed > disk.available ? needed : 0;
}

static int check_disk(struct cli_session *s, const json_t *pod, const json_t *claim,
                      struct dc_err *err)
{
    struct disk disk = measure_disk(s, pod, dc_name(claim), &space);
    const bool is_shared =
        disk.total > dc_json_quantity(claim, "status.capacity.storage") + DC_GIB;
    char needed[DC_SIZE_TEXT], available[DC_SIZE_TEXT];

    if (!is_shared)
        return 0;
    const uint64_t bytes = measure_excess(s, pod, claim, &space, disk);

    if (bytes > 0)
        return dc_fail(
            err, DC_PRECONDITION, 0,
            "a copy of PVC %s needs %s, but its disk has only %s free" CHOOSE_STORAGE,
            dc_name(claim), dc_size_text(bytes, needed),
            dc_size_text(disk.available, available));
    disk = measure_disk(s, pod, dc_name(claim), &inodes);
    const uint64_t files = measure_excess(s, pod, claim, &inodes, disk);

    if (files > 0)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "a copy of PVC %s needs %llu inodes, but its disk has only %llu "
                       "free" CHOOSE_STORAGE,
                       dc_name(claim), (unsigned long long)files,
                       (unsigned long long)disk.available);
    return 0;
}

int cli_check_room_for_copies(struct cli_session *s, const json_t *source, struct dc_err *err)
{
    dc_autojson json_t *claims = cli_try_list(s, DC_KUBE_PVC), *workload = NULL;
    dc_autojson json_t *classes = cli_try_list(s, DC_KUBE_STORAGECLASS);
    dc_autojson json_t *pods = cli_try_list(s, DC_KUBE_POD);
    DC_AUTO(dc_ws_volumes_done) struct dc_ws_volumes used = {0};
    enum dc_kube_kind kind;
    const json_t *name;
    size_t i;

    if (dc_ws_parse_source_kind(source, &kind) && kind != DC_KUBE_PVC &&
        cli_get(s, kind, dc_json_str(source, "name"), &workload, &(struct dc_err){0}) !=
            DC_KUBE_DONE)
        return 0;
    if (!dc_ws_find_volumes(source, workload, claims, &used))
        return dc_fail(err, DC_NO_MEMORY, 0, "PVCs");
    json_array_foreach (used.claims, i, name) {
        const json_t *claim = dc_json_find(claims, "metadata.name", json_string_value(name));
        const json_t *pod = find_running_user(pods, json_string_value(name));

        /* A volume with a CSI driver may get a VolumeSnapshot instead of a copy. */
        if (pod && lacks_csi_driver(classes, claim) && check_disk(s, pod, claim, err) != 0)
            return -1;
    }
    return 0;
}
