// SPDX-License-Identifier: Apache-2.0
/*
 * exports/serve.h - a VolumeExport without a destination, whose volumes people download through decant-gateway.
 *
 *     the claim can be exported -> the token is read, or made -> an agent attaches the volume -> the links are in the status
 *         -> it expires -> the agent lets go -> an hour later the export is deleted
 */
#pragma once
#include "exports/volume.h"

enum dc_ex_token {
    DC_EX_TOKEN_UNREAD,
    DC_EX_TOKEN_MISSING, /* there is no such Secret */
    DC_EX_TOKEN_EMPTY,   /* ... or no token in it   */
    DC_EX_TOKEN_READY,
};

/* What is true of all its volumes. Texts are borrowed. */
struct dc_ex_serving {
    int64_t expires_s;
    const char *url; /* of decant-gateway; NULL: nobody has said */
    const char *ns;  /* its namespace */
    const char *ca;  /* PEM: who has signed its certificate; NULL: clients know it */

    const char *secret;
    bool makes_token;    /* the Secret is ours to make */
    const char *refusal; /* why the API server has not let it be made; "", NULL: it has */
    enum dc_ex_token token;
    int64_t token_s; /* when it is to be read again */
};

/* Pure. For one volume; and the status, by the plans of all. */
void dc_ex_plan_serve(const struct dc_ex_observed *o, const struct dc_ex_serving *s,
                      struct dc_ex_plan *ret);
void dc_ex_report_serve(const struct dc_ex_export *x, const struct dc_ex_serving *s,
                        struct dc_outcome *out);
