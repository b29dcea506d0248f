// SPDX-License-Identifier: Apache-2.0
/* restores/kept_volume_reports.h - reports the kept PVs of each namespace. */
#pragma once
#include "runtime/frame/controller.h"

/* Maintains DC_ANNOTATION_KEPT_VOLUMES and the metrics by namespace. Takes no settings. */
extern const struct dc_controller dc_kept_volumes_controller;
