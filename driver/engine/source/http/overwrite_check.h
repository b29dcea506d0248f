// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/overwrite_check.h - requests a file's date again after its download.
 *
 * If a file is overwritten in place, a running response continues with the new content, under
 * the headers of the old. Only a later response can reveal that.
 *
 * The check is normally one HEAD request, for which a proxy needs no data. If that is rejected
 * or shows a change, GET requests for one byte follow. A server that rejects both methods shows
 * nothing, since its link may have expired.
 */
#pragma once
#include "net/http.h"
#include "source/http/overwrite_evidence.h"
#include "source/source.h"

struct http_overwrite_check {
    /* From the response with which the download began, or last restarted. */
    struct http_file_status before;
    struct dc_http_req *req; /* The request in flight, or NULL. */
    unsigned requests;       /* Number of requests so far. */
    struct dc_loop_timer settling_timer;
    bool has_settled;
    enum overwrite_evidence evidence;
    bool is_server_busy; /* A request timed out, or was answered with Retry-After. */
};

/* Implements dc_source_check_unchanged() for an HTTP source. */
enum dc_pull http_overwrite_check_step(struct dc_source *src, struct dc_err *err);
void http_overwrite_check_cancel(struct http_overwrite_check *check, struct dc_loop *loop);
