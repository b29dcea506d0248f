// SPDX-License-Identifier: Apache-2.0
/* node/request.h - a StartFillRequest or StartExportRequest, checked, kept, and in the types of attach/ and fill/. */
#pragma once
#include "attach/attach.h"
#include "decant/err.h"
#include "decant/source.h"
#include "net/temporary_login.h"
#include "node/jobs/table.h"
#include "proto/decant.pb-c.h"

/* Owns the message and the lists that point into it. Holds secrets: freed when the job ends. */
struct dc_request {
    enum dc_job_kind kind;
    Decant__V1alpha1__StartFillRequest *msg;      /* NULL: it is an export */
    Decant__V1alpha1__StartExportRequest *export; /* NULL: it is none      */
    const char *id, *claim;
    int64_t generation;
    struct dc_csi_volume volume; /* that is filled; driver NULL: none, or it comes later */
    struct dc_csi_volume
        source_volume; /* that is copied or exported; driver NULL: none        */
    struct dc_source_spec
        destination; /* of a push or chain                                   */
    struct dc_source_spec source;
    struct dc_login login[DC_LOGINS_MAX]; /* header NULL: it is not a temporary one */
    struct dc_kv *pairs, *source_pairs;   /* of all maps */
    const char **headers;                 /* NULL-terminated    */
};

/*
 * DC_BAD_INPUT names the field; DC_UNSUPPORTED says what is not done yet. local: the volume is
 * attached already, so that what a driver would have to know may be missing.
 */
int dc_request_new(const Decant__V1alpha1__StartFillRequest *req, bool local,
                   struct dc_request **ret, struct dc_err *err);
int dc_request_new_export(const Decant__V1alpha1__StartExportRequest *req, bool local,
                          struct dc_request **ret, struct dc_err *err);
void dc_request_free(struct dc_request *r); /* NULL is allowed */

bool dc_request_is_archive(Decant__V1alpha1__ContentType type);

/* The name of the file that has its checksum; NULL: there is none. Borrowed. */
const char *dc_request_checksum_file(const Decant__V1alpha1__StartFillRequest *req);

/*
 * A source in the engine's words; of a blank one the size comes later, with the volume; borrowed from msg.
 * *ret_headers is NULL or from malloc: the spec points to it, and the caller frees it after the spec.
 */
int dc_request_source(const Decant__V1alpha1__Source *msg, Decant__V1alpha1__ContentType type,
                      struct dc_source_spec *ret, const char ***ret_headers,
                      struct dc_err *err);
