// SPDX-License-Identifier: Apache-2.0
/* cli/protect/move_fit.c - measures a PVC's files while its workload runs. */
#include "cli/protect/move.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "cli/common/wait.h"
#include "kube/get_text.h"
#include "kube/object.h"
#include "kube/pod_exec.h"
#include "snapshots/workload.h"

#define POLL_MS 50

struct usage {
    bool done;
    uint64_t bytes;
};

static void store_usage(void *arg, int exit_code, const char *output, const struct dc_err *err)
{
    struct usage *usage = arg;

    (void)exit_code;
    usage->done = true;
    /* After an error, du reports only what it could read, which is still a lower limit. */
    for (const char *line = err->kind == DC_OK ? output : NULL; line;
         line = strchr(line + 1, '\n')) {
        const uint64_t bytes = strtoull(line, NULL, 10) * 1024;

        usage->bytes = DC_MAX(usage->bytes, bytes);
        if (!line[0])
            break;
    }
}

/* Runs du in a container of the pod that mounts the PVC. Returns 0 if that is not possible. */
static uint64_t measure_files(struct cli_session *s, const json_t *pod, const char *claim)
{
    const json_t *volume = dc_json_find(dc_json_at(pod, "spec.volumes"),
                                        "persistentVolumeClaim.claimName", claim),
                 *container;
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.containers"), i, container) {
        const json_t *mount = dc_json_find(json_object_get(container, "volumeMounts"), "name",
                                           dc_json_text_or_empty(volume, "name"));
        const char *const command[] = {"du", "-skx", dc_json_str(mount, "mountPath"), NULL};
        const struct dc_kube_exec_spec spec = {s->ns, dc_name(pod),
                                               dc_json_str(container, "name"), command, 0};
        struct dc_kube_exec *exec = NULL;
        struct dc_err ignored = {0};
        struct usage usage = {0};

        if (!mount ||
            dc_kube_exec_start(s->kube, &spec, store_usage, &usage, &exec, &ignored) != 0)
            continue;
        while (!usage.done && cli_pause(s, POLL_MS, &ignored) == 0)
            continue;
        if (!usage.done)
            dc_kube_exec_cancel(exec);
        if (usage.bytes > 0)
            return usage.bytes;
    }
    return 0;
}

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
        if (bytes > 0 || !dc_json_text_is(pod, "status.phase", "Running") ||
            !dc_ws_pod_uses_pvc(pod, name))
            continue;
        user = pod;
        bytes = measure_files(s, pod, name);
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
