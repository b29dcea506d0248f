// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/download.h - a VolumeExport without a destination, whose volumes users
 * download through decant-gateway.
 *
 * Once the PVC is ready and the token is read or generated, an agent attaches the volume and
 * the links appear in the status. On expiry the volume is detached, and an hour later the
 * export is deleted.
 */
#pragma once
#include "exports/reader/volume.h"

enum dc_ex_token {
    DC_EX_TOKEN_UNREAD,
    DC_EX_TOKEN_MISSING, /* The Secret does not exist. */
    DC_EX_TOKEN_EMPTY,   /* The Secret contains no token. */
    DC_EX_TOKEN_READY,
};

/* State shared by all volumes of a download. Strings are borrowed. */
struct dc_ex_serving {
    int64_t expires_s;
    const char *url; /* The gateway's URL, or NULL if it is not configured. */
    const char *ns;  /* The gateway's namespace. */
    const char *ca;  /* The gateway's CA in PEM, or NULL if clients already trust it. */

    const char *secret;
    bool makes_token;    /* Decant generates the token Secret. */
    const char *refusal; /* The error from creating the Secret; otherwise "" or NULL. */
    enum dc_ex_token token;
    int64_t token_s; /* When to read the token again. */
};

/*
 * dc_ex_plan_serve() plans one volume, and dc_ex_report_serve() builds the status from all
 * plans. Both are pure.
 */
void dc_ex_plan_serve(const struct dc_ex_observed *o, const struct dc_ex_serving *s,
                      struct dc_ex_plan *ret);
void dc_ex_report_serve(const struct dc_ex_export *x, const struct dc_ex_serving *s,
                        struct dc_outcome *out);
