// SPDX-License-Identifier: Apache-2.0
/*
 * package/worker_pods.c - reads a PodTemplate from standard input, and prints each kind of pod
 * that the controller creates from it, one on each line.
 */
#include <stdio.h>

#include "shared/worker_pod/worker_pod.h"

enum {
    BLOCK = 1 << 0,
    ARCHIVE = 1 << 1,
    DEVICE_NODES = 1 << 2,
    COPIES = 1 << 3,
    REPLAYS = 1 << 4,
    EXPORTS = 1 << 5,
    PULLS = 1 << 6,
    MOUNTS_IMAGE = 1 << 7,
    SHARED = 1 << 8,
    COMBINATIONS = 1 << 9,
};

static int print_pod(const json_t *template, unsigned is, struct dc_err *err)
{
    dc_autojson json_t *hidden = json_pack("{s{ss ss ss}}", "metadata", "namespace", "hidden",
                                           "name", "prime-1", "uid", "1");
    dc_autojson json_t *volume =
        json_pack("{s{ss}}", "spec", "volumeMode", is & BLOCK ? "Block" : "Filesystem");
    dc_autojson json_t *others = json_pack("[O]", hidden);
    dc_autojson json_t *pod = NULL;
    struct dc_worker_spec spec = {.template = template,
                                  .temporary_pvc = hidden,
                                  .block = is & BLOCK,
                                  .archive = is & ARCHIVE,
                                  .device_nodes = is & DEVICE_NODES,
                                  .source_pv = is & (COPIES | EXPORTS) ? volume : NULL,
                                  .replays_journal = is & REPLAYS,
                                  .serves_source = is & EXPORTS,
                                  .mounts_image = is & MOUNTS_IMAGE,
                                  .additional_pvcs = is & SHARED ? others : NULL};

    (void)snprintf(spec.image, sizeof spec.image, "%s", is & PULLS ? "r.example/disk" : "");
    if (dc_worker_make_pod(&spec, &pod, err) != 0)
        return -1;
    if (json_dumpf(pod, stdout, JSON_COMPACT) != 0 || putchar('\n') == EOF)
        return dc_fail(err, DC_DEVICE, 0, "cannot write");
    return 0;
}

int main(void)
{
    dc_autojson json_t *template = json_loadf(stdin, 0, NULL);
    struct dc_err err = {0};

    for (unsigned is = 0; is < COMBINATIONS; is++)
        if (print_pod(template, is, &err) != 0) {
            fprintf(stderr, "worker_pods: %s\n", err.msg);
            return 1;
        }
    return 0;
}
