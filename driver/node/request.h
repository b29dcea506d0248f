// SPDX-License-Identifier: Apache-2.0
/*
 * node/request.h - a validated copy of a StartFillRequest or StartExportRequest, converted to
 * the types of attach/ and fill/.
 */
#pragma once
#include "attach/attach.h"
#include "decant/err.h"
#include "decant/source.h"
#include "net/temporary_credentials.h"
#include "node/jobs/table.h"
#include "node/request_source.h"
#include "proto/decant.pb-c.h"

/*
 * Owns the message and the lists that point into it. It contains secrets, so it is freed when
 * the job ends.
 */
struct dc_request {
    enum dc_job_kind kind;
    Decant__V1alpha1__StartFillRequest *msg;      /* NULL for an export. */
    Decant__V1alpha1__StartExportRequest *export; /* NULL unless this is an export. */
    const char *id, *claim;
    int64_t generation;
    /* The target volume. Its `driver` is NULL if there is none yet, or none at all. */
    struct dc_csi_volume volume;
    /* The volume to clone or export. Its `driver` is NULL if there is none. */
    struct dc_csi_volume source_volume;
    struct dc_source_spec destination; /* The bucket or registry that an export is pushed to. */
    struct dc_source_spec source;
    /* Temporary credentials. Unused entries have a NULL `header`. */
    struct dc_session_credentials credentials[DC_CREDENTIALS_MAX];
    struct dc_kv *pairs, *source_pairs; /* Storage for the map entries of both volumes. */
    struct dc_packed storage;           /* Holds the strings of `source` or `destination`. */
};

/*
 * Validates and copies a request. Fails with DC_BAD_INPUT for an invalid field, or
 * DC_UNSUPPORTED. If `local` is set, the volume is already attached and its CSI fields are
 * optional. The source or destination is subject to `policy`, as in dc_request_source().
 */
int dc_request_new(const Decant__V1alpha1__StartFillRequest *req, bool local,
                   const struct dc_address_policy *policy, struct dc_request **ret,
                   struct dc_err *err);
int dc_request_new_export(const Decant__V1alpha1__StartExportRequest *req, bool local,
                          const struct dc_address_policy *policy, struct dc_request **ret,
                          struct dc_err *err);
void dc_request_free(struct dc_request *r); /* Accepts NULL. */

/* Returns the name of the checksum file, pointing into `req`, or NULL if there is none. */
const char *dc_request_checksum_file(const Decant__V1alpha1__StartFillRequest *req);

/* Returns the request's `chain` or `live_chain`, or NULL. */
const Decant__V1alpha1__ChainExport *dc_request_get_chain(
    const Decant__V1alpha1__StartExportRequest *req);
