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
    const char **headers;               /* NULL-terminated. */
};

/*
 * Validates and copies a request. Fails with DC_BAD_INPUT for an invalid field, or
 * DC_UNSUPPORTED. If `local` is set, the volume is already attached and its CSI fields are
 * optional.
 */
int dc_request_new(const Decant__V1alpha1__StartFillRequest *req, bool local,
                   struct dc_request **ret, struct dc_err *err);
int dc_request_new_export(const Decant__V1alpha1__StartExportRequest *req, bool local,
                          struct dc_request **ret, struct dc_err *err);
void dc_request_free(struct dc_request *r); /* Accepts NULL. */

bool dc_request_is_archive(Decant__V1alpha1__ContentType type);

/* Returns the name of the checksum file, pointing into `req`, or NULL if there is none. */
const char *dc_request_checksum_file(const Decant__V1alpha1__StartFillRequest *req);

/*
 * Converts a Source message to a spec that points into `msg`. The size of a blank source is
 * left unset. `*ret_headers` is NULL or an array that the spec uses: free it when done with the
 * spec.
 */
int dc_request_source(const Decant__V1alpha1__Source *msg, Decant__V1alpha1__ContentType type,
                      struct dc_source_spec *ret, const char ***ret_headers,
                      struct dc_err *err);
