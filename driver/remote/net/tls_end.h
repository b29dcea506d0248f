// SPDX-License-Identifier: Apache-2.0
/*
 * net/tls_end.h - whether a TLS connection was closed or cut.
 *
 * A body with neither a length nor chunks ends with its connection. RFC 8446 section 6.1 has the server announce
 * that by a close_notify alert, which nobody else on the way can send; RFC 9112 section 9.8 calls such a body
 * incomplete without it. libcurl reports both alike.
 */
#pragma once
#include "net/request.h"

/* Have the connections that this request opens note their alerts in req->http. */
CURLcode http_watch_tls_end(struct dc_http_req *req);
/* The head is complete: note which connection it came by. Only from a callback of curl. */
void http_note_tls(struct dc_http_req *req);
/* The transfer has ended well, says curl: was its body cut? */
bool http_is_cut(const struct dc_http_req *req);
