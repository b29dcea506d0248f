// SPDX-License-Identifier: Apache-2.0
/*
 * exports/export/legacy_agent.h - fallbacks for calls that version 0.1 agents lack, used during
 * an upgrade.
 */
#pragma once
#include "exports/export/bucket_calls.h"
#include "rpc/legacy_export.h"

/*
 * Sends StartFill instead of StartExport. Convert the response with
 * dc_export_status_from_legacy().
 */
void dc_ex_legacy_start_export(const struct dc_view *v, const struct dc_agent_pod *agent,
                               const Decant__V1alpha1__StartExportRequest *request,
                               uint32_t timeout_ms, struct dc_outcome *out);

/*
 * The fallback for ReserveFolder: probes the prefix for another writer's objects, without
 * writing an owner marker. `probes` counts from 1, and is reset to 0 at the end.
 *
 * These agents cannot read manifests back, so status.push.storingManifests tells a restarted
 * controller that existing manifests are ours. Any later writer is stopped by our volume
 * objects.
 */
void dc_ex_legacy_probe_prefix(struct dc_view *v, const json_t *export,
                               struct dc_ex_bucket *bucket, unsigned probes,
                               struct dc_ex_failure *failure, struct dc_outcome *out);
/*
 * Handles a probe's response. Returns the name of a conflicting object, "" if the prefix is
 * free, or NULL if probing continues or has failed.
 */
const char *dc_ex_legacy_handle_probe(struct dc_view *v, const json_t *export,
                                      struct dc_ex_bucket *bucket, unsigned *probes,
                                      struct dc_ex_failure *failure);
