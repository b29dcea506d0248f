// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/storage_warnings.h - warns about StorageClasses whose snapshots are unreliable, or
 * whose backups leave PVs behind.
 */
#pragma once
#include "cli/common/cluster_session.h"
#include "runtime/storage/snapshot_trust.h"

#define CLI_CLASS_TEST_COMMAND "kubectl decant doctor --storage-class %s --record"

struct cli_storage_warnings {
    struct {
        char text[DC_LOSS_TEXT_SIZE];
        /* Running CLI_CLASS_TEST_COMMAND would show whether the warning applies. */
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

/* Like dc_class_may_keep_copies(), but reads the CSIDriver. */
bool cli_class_may_keep_copies(struct cli_session *s, const json_t *class);
