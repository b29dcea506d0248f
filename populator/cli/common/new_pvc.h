// SPDX-License-Identifier: Apache-2.0
/* cli/common/new_pvc.h - the PVC that import, upload and clone create. */
#pragma once
#include "cli/common/cluster_session.h"

/* Settings of the PVC to create. Its Import, Clone or Upload has the same name as the PVC. */
struct cli_new_pvc {
    enum dc_kube_kind source_kind;
    char storage_class[DC_CLASS_NAME_SIZE]; /* "" for the cluster's default. */
    bool block;
    uint64_t bytes; /* Requested size, or 0 if not known yet. */
    bool lacks_csi; /* Its StorageClass has no CSI driver. */
};

/*
 * Choose the StorageClass, volume mode and size from the options. `class`, which may be NULL,
 * and pvc->block are the defaults. Storage without CSI uses Decant's companion StorageClass
 * (front class), and defaults to Filesystem mode.
 */
int cli_plan_pvc(struct cli_session *s, const char *class, struct cli_new_pvc *pvc,
                 struct dc_err *err);
/*
 * Return the PVC size in bytes for this much data, rounded up to whole GiB, or 0 if
 * `data_bytes` is 0.
 */
uint64_t cli_choose_pvc_size(uint64_t data_bytes, bool block);
/* Return a new PVC manifest, or NULL if a name is not valid UTF-8. */
json_t *cli_make_pvc(const struct cli_settings *s, const char *ns,
                     const struct cli_new_pvc *pvc);
/*
 * If *source belongs to a deleted PVC of the same name, wait for the garbage collector to
 * remove it, and set *source to NULL. Otherwise it would disappear from under the new PVC.
 */
int cli_await_orphan_deletion(struct cli_session *s, enum dc_kube_kind kind, json_t **source,
                              struct dc_err *err);
