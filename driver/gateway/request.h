// SPDX-License-Identifier: Apache-2.0
/* gateway/request.h - one request of a client: what it wants, its body, and the answer. */
#pragma once
#include <civetweb.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/text/json.h"
#include "gateway/agent_upload.h"

#define DC_GW_NAME_MAX 512

/* What all requests share. */
struct dc_gw {
    struct dc_gw_agents *agents;
    struct dc_gw_metrics *metrics;
    const struct dc_gw_objects *objects; /* NULL: no API server */
    const char *allow_origin;            /* CORS; NULL: pages of others may not send */
};

enum dc_gw_protocol { DC_GW_PLAIN, DC_GW_TUS, DC_GW_VIRTCTL, DC_GW_EXPORT, DC_GW_API };

struct dc_gw_request {
    struct dc_gw *gw;
    struct mg_connection *conn;
    const struct mg_request_info *info;
    const char *method;
    enum dc_gw_protocol protocol;
    char upload[DC_GW_NAME_MAX];    /* "namespace/name"                                    */
    char fill_id[128];              /* that the token is for; "": whichever                */
    struct dc_gw_location location; /* where that is, as the token says it                 */
    bool replied;
    uint64_t body_read; /* bytes of the body so far          */
    uint64_t sent;      /* of an exported file               */
    bool body_over;
    bool continued; /* a client that waits to be asked for the body has been */
    int status;
    char error[512]; /* The message of a 5xx response, for the log. */
};

/* Whether the first len bytes of s can be the name of an object or namespace. */
bool dc_gw_is_name(const char *s, size_t len);
/* NULL: not there. */
const char *dc_gw_header(const struct dc_gw_request *r, const char *name);
/* A header that is a number; false: it is not there, or none (*ret_wrong then). */
bool dc_gw_number(const struct dc_gw_request *r, const char *name, uint64_t *ret,
                  bool *ret_wrong);

/* A client that waits for it (Expect: 100-continue) is asked for the body. Once is enough. */
void dc_gw_want_body(struct dc_gw_request *r);
/*
 * Bytes of the body, as they come: 0 at its end, -1 when the client has gone or the body is damaged.
 */
int dc_gw_body(struct dc_gw_request *r, void *to, size_t cap);
/* The way to the agent; *s must be closed, whatever comes of it. */
int dc_gw_open(const struct dc_gw_request *r, struct dc_gw_sender *s, struct dc_err *err);
/* Hand all of the body, or at most `max` bytes, to the sender. DC_CANCELLED: the client has gone. */
int dc_gw_pass_on(struct dc_gw_request *r, struct dc_gw_sender *s, uint64_t max,
                  struct dc_err *err);

/* Answer with a text (JSON for those who accept only that). headers: whole lines with CRLF, or NULL. */
void dc_gw_reply(struct dc_gw_request *r, int status, const char *reason, const char *headers,
                 const char *fmt, ...) __attribute__((format(printf, 5, 6)));
/* The same for a failure: status and advice by its kind. s may be NULL; else it tells its offset. */
void dc_gw_refuse(struct dc_gw_request *r, const struct dc_gw_sender *s,
                  const struct dc_err *err);
/* Answer with an object. */
void dc_gw_reply_json(struct dc_gw_request *r, int status, const char *headers,
                      const json_t *j);
/* Answer with a text of any length; type: as in Content-Type. */
void dc_gw_reply_document(struct dc_gw_request *r, const char *type, const char *text);
/* Answer without a body. */
void dc_gw_reply_empty(struct dc_gw_request *r, int status, const char *headers);

/* The protocols. The request is authorized. */
void dc_gw_plain(struct dc_gw_request *r);
/* The token is looked at there. False: the path is none of an export. */
bool dc_gw_download(struct dc_gw_request *r);
void dc_gw_tus(struct dc_gw_request *r);
void dc_gw_tus_options(struct dc_gw_request *r); /* needs no authorization */
void dc_gw_virtctl(struct dc_gw_request *r, bool async, bool form);
