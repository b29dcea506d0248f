// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/download_clone.h - the temporary clone that decant download --snapshot exports.
 * Its VolumeExport owns it, so it is deleted even if the command is interrupted.
 */
#pragma once
#include "cli/common/cluster_session.h"

/* On the VolumeExport: the name of the PVC that was cloned. */
#define CLI_ANNOTATION_CLONE_OF DC_KUBE_GROUP "/clone-of"

/* Create the export's source PVC as a clone of `claim`, unless it exists, and wait for it. */
int cli_provide_download_clone(struct cli_session *s, const char *claim, const json_t *export,
                               struct dc_err *err);
