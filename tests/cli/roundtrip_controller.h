// SPDX-License-Identifier: Apache-2.0
/* roundtrip_controller.h - the controller's part of roundtrip_agent. */
#pragma once
#include "proto/decant.pb-c.h"
#include "shared/source_spec/credentials.h"

/*
 * Returns a new request to store the volume "data" of the export. The volume field is left
 * unset.
 */
Decant__V1alpha1__StartExportRequest *make_push_request(const json_t *export,
                                                        const struct dc_credentials *login);
/* Updates the export's status from the agent's report, and returns that status. */
const json_t *record_export_status(json_t *export,
                                   const Decant__V1alpha1__ExportStatus *status);
