// SPDX-License-Identifier: Apache-2.0
/*
 * profiles/config.h - the objects CDI and CDIConfig. Pure functions.
 *
 * People write the CDI object, whatever its name, and clients read the CDIConfig named "config", whose spec is a copy
 * of CDI.spec.config.
 */
#pragma once
#include <stdbool.h>

#include "base/json.h"

#define DC_CDI_CONFIG_NAME "config"
#define DC_CDI_NAME        "cdi" /* of the CDI object that Decant creates where there is none */

/*
 * The release of CDI whose API is served. Forklift chooses by it how to name virtual machines, and takes 4.0 to
 * 4.20.15 for releases of OpenShift (pkg/controller/plan/adapter/vsphere/builder.go, canUseInstanceUUID).
 */
#define DC_CDI_VERSION "v1.66.0"

/* What a file system needs of its volume, in thousandths: from a CDIConfig, which may be NULL. */
unsigned dc_cdi_overhead(const json_t *config, const char *class_name);

/* {"spec", "status"} of the CDIConfig. classes: their names. upload_url: of decant-gateway; NULL: none. */
json_t *dc_cdi_config_make(const json_t *cdi, const json_t *classes, const char *upload_url);

/* The status of a CDI object; only one counts. */
json_t *dc_cdi_status_make(const json_t *cdi, bool counts, const char *now);
/* The one that Decant has created, and nobody has written to. */
bool dc_cdi_is_spare(const json_t *cdi);
/* Whether cdi counts rather than the one before, which may be NULL: spare ones do last, the oldest first. */
bool dc_cdi_prefers(const json_t *cdi, const json_t *before);
