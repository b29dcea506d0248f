// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/download_request.h - which file of an export is asked for, which part of it, and with which token.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "gateway/request.h"

/* "/v1/export/NAMESPACE/EXPORT/volumes/VOLUME/disk.img": below VOLUME as KubeVirt's exports have it. */
struct dc_gw_file {
    char export[DC_GW_NAME_MAX]; /* "namespace/name" */
    char volume[254];
    const char *format; /* as in ReadExportRequest; static */
    bool checksum;      /* not the file, but a line for sha256sum --check */
    const char *name;   /* "disk.img"; static */
    const char *path;   /* below dir/: of a file in the volume, borrowed; NULL: it is none */
};
bool dc_gw_file_parse(const char *path, struct dc_gw_file *ret);
/* The file with this format, as dc_gw_file_parse() has it; NULL: there is none. */
const char *dc_gw_file_name(const char *format);

/* "/v1/export/NAMESPACE/EXPORT/internal/manifests/all", or external, or secret. */
struct dc_gw_manifest_path {
    char export[DC_GW_NAME_MAX]; /* "namespace/name" */
    const char *name;            /* of the export: behind the slash */
    const char *where;           /* member of status.links; static */
    bool secret;                 /* nothing but the Secret with the token */
};
bool dc_gw_manifest_parse(const char *path, struct dc_gw_manifest_path *ret);

enum dc_gw_part {
    DC_GW_WHOLE,
    DC_GW_PART,
    DC_GW_BEYOND, /* 416: nothing of it is in the file */
};
/*
 * RFC 9110, section 14.2, of a file of total bytes. range: the header, or NULL. What is wrong, or asks for several
 * ranges, is ignored, as it may be. *ret_end is the byte behind the part.
 */
enum dc_gw_part dc_gw_range_parse(const char *range, uint64_t total, uint64_t *ret_first,
                                  uint64_t *ret_end);

/* Whether a header of entity tags names this one, which has no quotes, or any. Strong comparison. */
bool dc_gw_etag_listed(const char *header, const char *etag);

/* --- The token of a request for an export, and the answer when it may not or cannot have it --- */

/* pkg/storage/export/virt-exportserver of KubeVirt: header and query have one name. */
#define DC_GW_EXPORT_TOKEN     "x-kubevirt-export-token"
#define DC_GW_EXPORT_TOKEN_MAX 4096

/* From that header, the query, or a bearer token. False: there is none, and that was answered. */
bool dc_gw_export_token(struct dc_gw_request *r, char ret[DC_GW_EXPORT_TOKEN_MAX]);
void dc_gw_export_refuse(struct dc_gw_request *r, int status, const struct dc_err *err);
