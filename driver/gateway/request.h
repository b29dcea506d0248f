// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/request.h - an HTTP request: reading its headers and body, and sending the response.
 */
#pragma once
#include <civetweb.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/text/json.h"
#include "gateway/agent_upload.h"

#define DC_GW_NAME_MAX 512

/* State shared by all requests. */
struct dc_gw {
    struct dc_gw_agents *agents;
    struct dc_gw_metrics *metrics;
    const struct dc_gw_objects *objects; /* NULL without an API server. */
    const char *allow_origin;            /* Allowed CORS origin, or NULL for the default. */
};

enum dc_gw_protocol { DC_GW_PLAIN, DC_GW_TUS, DC_GW_VIRTCTL, DC_GW_EXPORT, DC_GW_API };

struct dc_gw_request {
    struct dc_gw *gw;
    struct mg_connection *conn;
    const struct mg_request_info *info;
    const char *method;
    enum dc_gw_protocol protocol;
    char upload[DC_GW_NAME_MAX];    /* The Upload or VolumeExport, as "namespace/name". */
    char fill_id[128];              /* From the token. Empty matches any fill. */
    struct dc_gw_location location; /* The fill's location, from the token. */
    bool replied;
    uint64_t body_read; /* Request body bytes read so far. */
    uint64_t sent;      /* Download bytes sent so far. */
    bool body_over;
    bool continued; /* "100 Continue" was sent, if the client expected it. */
    int status;
    char error[512]; /* The message of a 5xx response, for the log. */
};

/*
 * Returns true if the first `len` bytes of `s` have the length and characters of a Kubernetes
 * name.
 */
bool dc_gw_is_name(const char *s, size_t len);
/* Returns a header's value, or NULL if it is missing. */
const char *dc_gw_header(const struct dc_gw_request *r, const char *name);
/*
 * Parses a numeric header. Returns false if it is missing or invalid, and sets `*ret_wrong` if
 * it is invalid.
 */
bool dc_gw_parse_number_header(const struct dc_gw_request *r, const char *name, uint64_t *ret,
                               bool *ret_wrong);

/* Returns true if the body has the type DC_EXTENTS_TYPE. */
bool dc_gw_has_extents(const struct dc_gw_request *r);
/* Sends "100 Continue" if the client expects it. Safe to call repeatedly. */
void dc_gw_send_continue(struct dc_gw_request *r);
/*
 * Reads from the request body. Returns the byte count, 0 at the end, or -1 if the body is
 * truncated or malformed.
 */
int dc_gw_read_body(struct dc_gw_request *r, void *to, size_t cap);
/* Opens a sender to the request's agent. Close `s` even on failure. */
int dc_gw_open_upload(const struct dc_gw_request *r, struct dc_gw_sender *s,
                      struct dc_err *err);
/*
 * Forwards the request body to the agent. Fails with DC_BAD_INPUT if it exceeds `max` bytes, or
 * DC_CANCELLED if the client disconnects.
 */
int dc_gw_forward_body(struct dc_gw_request *r, struct dc_gw_sender *s, uint64_t max,
                       struct dc_err *err);
/*
 * Forwards a body of type DC_EXTENTS_TYPE. Fails with DC_BAD_INPUT unless its records cover the
 * upload from the sender's offset to `end`, or with DC_CANCELLED if the client disconnects.
 */
int dc_gw_forward_extents(struct dc_gw_request *r, struct dc_gw_sender *s, uint64_t end,
                          struct dc_err *err);

/*
 * Responds with a message, as JSON if the Accept header lists that. `headers` is NULL or
 * CRLF-terminated header lines.
 */
void dc_gw_reply(struct dc_gw_request *r, int status, const char *reason, const char *headers,
                 const char *fmt, ...) __attribute__((format(printf, 5, 6)));
/*
 * Responds with an error, choosing the status by its kind. Adds Upload-Offset from `s`, which
 * may be NULL.
 */
void dc_gw_reply_error(struct dc_gw_request *r, const struct dc_gw_sender *s,
                       const struct dc_err *err);
/* Responds with a JSON body. */
void dc_gw_reply_json(struct dc_gw_request *r, int status, const char *headers,
                      const json_t *j);
/* Responds with 200 and a body of any length. `type` is its Content-Type. */
void dc_gw_reply_document(struct dc_gw_request *r, const char *type, const char *text);
/* Responds without a body. */
void dc_gw_reply_empty(struct dc_gw_request *r, int status, const char *headers);

/*
 * Handles a plain HTTP upload. This and the other upload handlers require an authorized
 * request.
 */
void dc_gw_handle_plain_upload(struct dc_gw_request *r);
/*
 * Handles a download, including its token check. Returns false if the path is not an exported
 * file.
 */
bool dc_gw_handle_download(struct dc_gw_request *r);
void dc_gw_handle_tus(struct dc_gw_request *r);
void dc_gw_tus_options(struct dc_gw_request *r); /* Needs no authorization. */
void dc_gw_handle_virtctl(struct dc_gw_request *r, bool async, bool form);
