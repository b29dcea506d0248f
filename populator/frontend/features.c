// SPDX-License-Identifier: Apache-2.0
/* frontend/features.c - the table of the gateway's optional features. */
#include "frontend/features.h"

const struct dc_gw_features dc_gw_features = {
#if DC_WITH_PROTECTION
    .handle_download = dc_gw_handle_download,
    .handle_manifests = dc_gw_handle_manifests,
#endif
#if DC_WITH_CDI
    .handle_virtctl = dc_gw_handle_virtctl,
    .start_api = dc_gw_api_start,
#else
    NULL,
#endif
};
