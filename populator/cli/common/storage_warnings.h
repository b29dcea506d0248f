// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/storage_warnings.h - warns about StorageClasses whose snapshots are missing or
 * unreliable, or whose backups leave PVs behind.
 */
#pragma once
#include "cli/common/cluster_session.h"
#include "runtime/storage/snapshot_trust.h"

struct cli_storage_warnings {
    struct {
        char text[DC_LOSS_TEXT_SIZE];
        /* Running DC_CLASS_TEST_COMMAND would show whether the warning applies. */
        bool needs_test;
    } item[2];
    size_t n;
};

/*
 * Returns the warnings about backing up volumes of this StorageClass. `csi_driver` is its
 * CSIDriver object, or NULL.
 */
struct cli_storage_warnings cli_find_storage_warnings(const json_t *class,
                                                      const json_t *csi_driver, bool block);

/*
 * Prints the warnings for a PVC or volumeClaimTemplate, as far as the user may read its class.
 */
void cli_warn_about_storage(struct cli_session *s, const json_t *claim);

/* How to copy a PVC that is in use, on storage without snapshots. */
struct cli_copy_advice {
    const char *claim;
    /* The name of the copy, or NULL for a temporary one that the user then downloads. */
    const char *to;
    /* The object that waits for the PVC, and has to be deleted first, or NULL. */
    const char *waiting_kind, *waiting_name;
};

/* Prints the commands that copy a PVC while its pods are stopped. */
void cli_advise_stopped_copy(const struct cli_session *s, const struct cli_copy_advice *a);

/* Like dc_class_may_keep_copies(), but reads the CSIDriver. */
bool cli_class_may_keep_copies(struct cli_session *s, const json_t *class);
