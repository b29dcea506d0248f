// SPDX-License-Identifier: Apache-2.0
/* cli/protect/space_checks.c - inspects a PVC's files while its workload runs. */
#include "cli/protect/space_checks.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "base/volume/claim_size.h"
#include "cli/common/wait.h"
#include "cli/protect/operation.h"
#include "kube/get_text.h"
#include "kube/object.h"
#include "kube/pod_exec.h"
#include "runtime/move_names.h"
#include "runtime/storage/storage_class.h"
#include "runtime/storage/traits.h"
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
        output->text = dc_xstrdup(text);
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
    return dc_json_text_is(pod, "status.phase", "Running") &&
           dc_workload_pod_uses_pvc(pod, claim);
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

/* --- Paths --- */

/*
 * Prints the start of a path below $0 that Decant cannot copy: one with over 4,092 bytes after
 * "./", or a name with over 255. The find of BusyBox reports such a path only as an error.
 */
#define FIND_LONG_PATH                                                                        \
    "cd \"$0\" && export LC_ALL=C && find . -xdev 2>&1 | awk -F/ '/^find: .*name too long$/ " \
    "|| "                                                                                     \
    "/^[.]/ && (length > 4094 || length($NF) > 255) "                                         \
    "{ sub(/^find: /, \"\"); print \"long \" substr($0, 1, 120); exit }'"

static int check_paths(struct cli_session *s, const json_t *pod, const char *claim,
                       struct dc_err *err)
{
    static const char *const program[] = {"sh", "-c", FIND_LONG_PATH};
    dc_autofree char *text = pod ? run_on_mount(s, pod, claim, program) : NULL;
    char shown[256];

    if (!text || !dc_starts_with(text, "long "))
        return 0;
    text[strcspn(text, "\n")] = '\0';
    (void)dc_escape_unprintable(text + strlen("long "), shown, sizeof shown);
    return dc_fail(
        err, DC_PRECONDITION, 0,
        "PVC %s has a path of more than 4092 bytes or a name of more than 255, which "
        "Decant cannot copy. Shorten the path that begins with %s",
        claim, shown);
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

/* In bytes and inodes. Each is 0 if it could not be measured. */
struct usage {
    uint64_t bytes, inodes;
};

static bool is_shared(struct disk disk, const json_t *claim)
{
    return disk.total > dc_json_quantity(claim, "status.capacity.storage") + DC_GIB;
}

/* du is slow, so df counts the inodes of a file system that has no other files. */
static uint64_t count_inodes(struct cli_session *s, const json_t *pod, const json_t *claim)
{
    return is_shared(measure_disk(s, pod, dc_name(claim), &space), claim)
               ? measure_files(s, pod, dc_name(claim), &inodes)
               : measure_disk(s, pod, dc_name(claim), &inodes).used;
}

static struct usage measure_usage(struct cli_session *s, const json_t *pods,
                                  const json_t *claim, uint64_t size)
{
    const json_t *pod, *user = NULL;
    size_t i;

    json_array_foreach (pods, i, pod) {
        if (!has_mounted(pod, dc_name(claim)))
            continue;
        const uint64_t bytes = measure_files(s, pod, dc_name(claim), &space);

        if (bytes > 0)
            return (struct usage){bytes, count_inodes(s, pod, claim)};
        user = pod;
    }
    if (!user || size >= dc_json_quantity(claim, "status.capacity.storage"))
        return (struct usage){0};
    const uint64_t bytes = ask_kubelet(s, user, claim);

    if (bytes <= size)
        cli_notify(s,
                   "warning: du cannot run in pod %s, so whether the files of PVC %s fit "
                   "is certain only after the workload has stopped",
                   dc_name(user), dc_name(claim));
    return (struct usage){bytes, 0};
}

/* Returns the file system that the class is known to create, with its default inodes, or "". */
static const char *find_file_system(const json_t *class)
{
    const char *key;
    json_t *value;

    json_object_foreach (json_object_get(class, "parameters"), key, value)
        if (strcasestr(key, "inode") || strcasestr(key, "mkfs"))
            return "";
    return dc_class_formats_disks(class) ? dc_class_fs_type(class) : "";
}

static int check_chosen_size(const json_t *volume, const json_t *classes, struct usage usage,
                             struct dc_err *err)
{
    const json_t *spec = dc_json_at(volume, "claim.spec");
    const char *name = dc_json_text_or_empty(volume, "claimName");
    const char *text = dc_json_text_or_empty(spec, "resources.requests.storage");
    const uint64_t size = dc_json_quantity(spec, "resources.requests.storage");
    const char *type = find_file_system(dc_json_find(
        classes, "metadata.name", dc_json_text_or_empty(spec, "storageClassName")));
    const uint64_t least = type[0] ? dc_claim_min_bytes(usage.bytes, false) : usage.bytes;
    const uint64_t counted = strcmp(type, "ext4") == 0 ? usage.inodes : 0;
    const unsigned long long enough_mib =
        (dc_claim_fit_files(size, usage.bytes, counted) + DC_MIB - 1) / DC_MIB;

    if (least > size)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "the files of PVC %s take at least %lluMi, and do not fit into %s; "
                       "specify --size %lluMi or more",
                       name, (unsigned long long)((usage.bytes + DC_MIB - 1) / DC_MIB), text,
                       enough_mib);
    if (counted > dc_claim_count_ext4_inodes(size))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "PVC %s has %llu files, but an ext4 volume of %s has only %llu inodes; "
                       "specify --size %lluMi or more",
                       name, (unsigned long long)counted, text,
                       (unsigned long long)dc_claim_count_ext4_inodes(size), enough_mib);
    return 0;
}

static void record_usage(json_t *move, const json_t *all)
{
    dc_autofree char *text = dc_json_text(all);

    (void)dc_json_put(dc_json_object_at(json_object_get(move, "metadata"), "annotations"),
                      DC_WR_ANNOTATION_MEASURED_USAGE, json_string(text));
}

/*
 * Even a volume of the same size can be too small: local-path enforces no sizes, and files that
 * share blocks become separate copies.
 */
int cli_check_fit(struct cli_session *s, json_t *move, const json_t *volumes,
                  const struct dc_wr_findings *f, struct dc_err *err)
{
    dc_autojson json_t *all = json_object();
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume) {
        const char *name = dc_json_text_or_empty(volume, "claimName");
        const struct usage usage =
            measure_usage(s, f->pods, dc_json_find(f->claims, "metadata.name", name),
                          dc_json_quantity(volume, "claim.spec.resources.requests.storage"));

        if (check_paths(s, find_running_user(f->pods, name), name, err) != 0)
            return -1;
        if (dc_json_at(move, "spec.move.size")) {
            if (check_chosen_size(volume, f->classes, usage, err) != 0)
                return -1;
        } else if (usage.bytes > 0) {
            (void)dc_json_put(all, name,
                              json_pack("{sI sI}", "bytes", (json_int_t)usage.bytes, "inodes",
                                        (json_int_t)usage.inodes));
        }
    }
    if (json_object_size(all) > 0)
        record_usage(move, all);
    return 0;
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
    char needed[DC_SIZE_TEXT], available[DC_SIZE_TEXT];

    if (!is_shared(disk, claim))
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

/* A backup reads the files of every PVC. A snapshot copies only those of some storage. */
static bool are_files_read(const struct cli_session *s, const json_t *classes,
                           const json_t *csi_drivers, const json_t *claim)
{
    const json_t *class = dc_json_find(classes, "metadata.name",
                                       dc_json_text_or_empty(claim, "spec.storageClassName"));

    if (s->settings->url || lacks_csi_driver(classes, claim))
        return true;
    const struct dc_storage_traits traits = dc_class_traits(class, csi_drivers);

    /* The traits of an untested class are known only from its PVs. */
    return traits.exact_restores == DC_LOSSY;
}

int cli_check_files_of_snapshot(struct cli_session *s, const json_t *spec, struct dc_err *err)
{
    const json_t *source = json_object_get(spec, "source");
    const bool keeps_class =
        !s->settings->storage_class && !dc_json_at(spec, "copy.storageClassName");
    dc_autojson json_t *csi_drivers = cli_try_list(s, DC_KUBE_CSIDRIVER);
    dc_autojson json_t *claims = cli_try_list(s, DC_KUBE_PVC), *workload = NULL;
    dc_autojson json_t *classes = cli_try_list(s, DC_KUBE_STORAGECLASS);
    dc_autojson json_t *pods = cli_try_list(s, DC_KUBE_POD);
    DC_AUTO(dc_workload_volumes_done) struct dc_workload_volumes used = {0};
    enum dc_kube_kind kind;
    const json_t *name;
    size_t i;

    if (dc_workload_parse_source_kind(source, &kind) && kind != DC_KUBE_PVC &&
        cli_get(s, kind, dc_json_str(source, "name"), &workload, &(struct dc_err){0}) !=
            DC_KUBE_DONE)
        return 0;
    dc_workload_find_volumes(source, workload, claims, &used);
    json_array_foreach (used.claims, i, name) {
        const json_t *claim = dc_json_find(claims, "metadata.name", json_string_value(name));
        const json_t *pod = find_running_user(pods, json_string_value(name));

        if (!pod || !are_files_read(s, classes, csi_drivers, claim))
            continue;
        if (check_paths(s, pod, dc_name(claim), err) != 0)
            return -1;
        /* A volume with a CSI driver may get a VolumeSnapshot instead of a copy. */
        if (keeps_class && lacks_csi_driver(classes, claim) &&
            check_disk(s, pod, claim, err) != 0)
            return -1;
    }
    return 0;
}
