// SPDX-License-Identifier: Apache-2.0
/*
 * claims/sources/uploads.h - publishes the URL and the token for an Upload.
 *
 * When a fill is ready, the token is written to a Secret, and then the Upload's status is
 * updated. The token is renewed at half its lifetime. It is cleared once the PVC is populated,
 * or a few seconds after the PVC is deleted.
 *
 * The Secret is named "upload-UID", is owned by the Upload, and is never read back. A token is
 * signed with the controller's TLS key. It is valid only for one Upload, fill and node.
 */
#pragma once
#include "claims/context.h"

extern const struct dc_reconciler dc_upload_reconciler, dc_upload_health_reconciler;

/* Queues an update of the PVC's Upload. It can be called for a PVC with any kind of source. */
void dc_upload_report(struct dc_claims *c, struct dc_view *view, struct dc_entry *e,
                      const struct dc_observation *s, const struct dc_report *report);
/* Closes the Upload, because its PVC has been populated or deleted. */
void dc_upload_end(struct dc_claims *c, struct dc_entry *e, bool filled, uint64_t now_ms);
