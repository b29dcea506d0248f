// SPDX-License-Identifier: Apache-2.0
/* shared/volumes/operation_copy.h - finds the snapshot or restore for which a PVC is a copy. */
#pragma once
#include "runtime/frame/view.h"

struct dc_operation_copy {
    const json_t *operation; /* The PVC's owner, or NULL. */
    const json_t *volume;    /* The PVC's entry in the owner's status.volumes, or NULL. */
};

/*
 * `kind` is WorkloadSnapshot or WorkloadRestore. Users can forge an owner reference, so only
 * `volume` shows that the PVC is a copy. The result is borrowed from the view.
 */
struct dc_operation_copy dc_find_operation_copy(struct dc_view *v, const json_t *claim,
                                                enum dc_kube_kind kind);

/* Whether the status of a WorkloadSnapshot or WorkloadRestore asks for the fence. */
bool dc_stop_is_held(const json_t *operation);
