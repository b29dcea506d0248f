// SPDX-License-Identifier: Apache-2.0
/* roundtrip_controller.h - the controller's part of roundtrip_agent. */
#pragma once
#include "proto/decant.pb-c.h"
#include "shared/source_spec/credentials.h"

/* What the agent is told to store the volume "data" of export, but for the volume. From malloc. */
Decant__V1alpha1__StartExportRequest *make_push_request(const json_t *export,
                                                        const struct dc_credentials *login);
/* Give export the status that follows from what the agent lists. Answers it. */
const json_t *report_listed(json_t *export, const Decant__V1alpha1__FillStatus *listed);
