// SPDX-License-Identifier: Apache-2.0
/*
 * shared/reader_pod/reader_spec.h - builds a reader pod. The policy decant-readers admits no
 * other spec, so change the two together.
 */
#pragma once
#include "shared/reader_pod/reader_request.h"

struct dc_reader_spec {
    const json_t
        *template; /* The PodTemplate decant-worker, for the image and the placement. */
    const json_t *anchor, *claim;
    const struct dc_reader_request *request;
    bool is_root;
    bool needs_limits; /* The namespace's quota demands a limit for CPU and memory. */
};

/*
 * Returns the pod, placed where it can mount the PVC, or NULL if the request, the template or a
 * node's taint is malformed.
 */
json_t *dc_reader_make_pod(struct dc_view *view, const struct dc_reader_spec *spec);
/* Whether the reader pod keeps a ReadWriteOnce volume from a user's pod on another node. */
bool dc_reader_holds_volume_back(struct dc_view *view, const json_t *pod, const json_t *claim);
/* Returns the name of the TLS Secret that a reader pod mounts, or "". */
const char *dc_reader_get_secret_name(const json_t *pod);
