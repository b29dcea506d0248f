// SPDX-License-Identifier: Apache-2.0
/*
 * net/user_header.c - validates user-supplied HTTP headers. See RFC 9110 sections 5.1, 7.2,
 * 7.6.1, 13.1 and 14.2, and RFC 9112 section 6.
 */
#include "net/user_header.h"

#include <string.h>
#include <strings.h>

#include "base/num.h"

#define FRAMING "Decant controls how the request is sent, and sends no body; remove the header"
#define HOP     "Decant manages the connection itself; remove the header"
#define PARTS   "Decant requests the ranges that it needs; remove the header"

static const struct {
    const char *name, *instead;
} refused[] = {
    {"Host", "the host is taken from the url; set it there"},
    {"Content-Length", FRAMING},
    {"Transfer-Encoding", FRAMING},
    {"Trailer", FRAMING},
    {"TE", FRAMING},
    {"Expect", FRAMING},
    {"Connection", HOP},
    {"Proxy-Connection", HOP},
    {"Keep-Alive", HOP},
    {"Upgrade", HOP},
    {"HTTP2-Settings", HOP},
    {"Proxy-Authorization",
     "it is for a proxy; put its user and password into the proxy's url"},
    {"Range", PARTS},
    {"If-Range", PARTS},
    {"If-Match", PARTS},
    {"If-None-Match", PARTS},
    {"If-Modified-Since", PARTS},
    {"If-Unmodified-Since", PARTS},
};

int dc_header_check(const char *line, struct dc_err *err)
{
    /* The characters allowed in a header name: tchar in RFC 9110, section 5.6.2. */
    size_t len = strspn(line, "!#$%&'*+-.^_`|~0123456789"
                              "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ");

    if (len == 0 || line[len] != ':' || strpbrk(line, "\r\n"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "not a header line; expected \"Name: value\", in one line");
    for (size_t i = 0; i < DC_LEN(refused); i++)
        if (strlen(refused[i].name) == len && strncasecmp(line, refused[i].name, len) == 0)
            return dc_fail(err, DC_BAD_INPUT, 0, "the header %s cannot be set: %s",
                           refused[i].name, refused[i].instead);
    return 0;
}
