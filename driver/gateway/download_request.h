// SPDX-License-Identifier: Apache-2.0
/* gateway/download_request.h - parses the path, range and token of a download request. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "gateway/request.h"

/*
 * A parsed "/v1/export/NAMESPACE/EXPORT/volumes/VOLUME/disk.img". The file names match
 * KubeVirt's exports.
 */
struct dc_gw_file {
    char export[DC_GW_NAME_MAX]; /* "namespace/name" */
    char volume[254];
    const char *format; /* Static string for ReadExportRequest.format. */
    bool checksum;      /* The request is for the file's .sha256 checksum. */
    /* The client accepts a body of extents, and their checksum. */
    bool wants_extents;
    const char *name; /* Static file name, such as "disk.img". */
    /* For a URL under dir/, the path within the volume. Otherwise NULL. Borrowed. */
    const char *path;
};
bool dc_gw_file_parse(const char *path, struct dc_gw_file *ret);
/* Returns the file name for a format, or NULL if the format is unknown. */
const char *dc_gw_file_name(const char *format);

/* A parsed "/v1/export/NAMESPACE/EXPORT/{internal,external}/manifests/{all,secret}". */
struct dc_gw_manifest_path {
    char export[DC_GW_NAME_MAX]; /* "namespace/name" */
    const char *name;            /* Points to the name within `export`. */
    const char *where;           /* Static key in status.links: "internal" or "external". */
    bool secret;                 /* Only the Secret with the token is requested. */
};
bool dc_gw_manifest_parse(const char *path, struct dc_gw_manifest_path *ret);

enum dc_gw_part {
    DC_GW_WHOLE,
    DC_GW_PART,
    DC_GW_RANGE_UNSATISFIABLE, /* The range is outside the file (HTTP 416). */
};
/*
 * Parses an optional Range header for a file of `total` bytes. Invalid and multiple ranges are
 * ignored, as RFC 9110 section 14.2 allows. `*ret_end` is exclusive.
 */
enum dc_gw_part dc_gw_range_parse(const char *range, uint64_t total, uint64_t *ret_first,
                                  uint64_t *ret_end);

/*
 * Returns true if the header is "*" or lists `etag`, which is given without quotes. Uses strong
 * comparison.
 */
bool dc_gw_etag_listed(const char *header, const char *etag);

/* --- Export tokens and error responses --- */

/*
 * Name of both the header and the query parameter, as in KubeVirt's
 * pkg/storage/export/virt-exportserver.
 */
#define DC_GW_EXPORT_TOKEN     "x-kubevirt-export-token"
#define DC_GW_EXPORT_TOKEN_MAX 4096

/*
 * Gets the token from its header, the query string or the Authorization header. If there is
 * none, responds with 401 and returns false.
 */
bool dc_gw_export_token(struct dc_gw_request *r, char ret[DC_GW_EXPORT_TOKEN_MAX]);

/* How far the agent has got in reading the whole volume, in bytes. Zeros if unknown. */
struct dc_gw_scan {
    uint64_t done, total;
};
/* Sends an error response. A 503 includes the scan, so that clients see why to keep waiting. */
void dc_gw_export_refuse(struct dc_gw_request *r, int status, struct dc_gw_scan scan,
                         const struct dc_err *err);
